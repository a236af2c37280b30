//! A sample of each intent of apply version 3. Neighbouring fields differ, so that a change of their order shows.

use wardmesh_common::id::{DeviceId, FindingId, MintedId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::publication;
use crate::state::detection::findings::{Severity, Triage};
use crate::state::detection::handling::Verdict;
use crate::state::detection::notices::{Notice, Occasion};
use crate::state::detection::views;
use crate::state::detection::work::{self, Edit, NewWork, Task, Tracked, Unit, WorkChange};
use crate::state::intents::Intent;
use crate::state::inventory::annotations::{AnnotationChange, CustomField, LabelRule, Values};
use crate::state::inventory::attachments::{Attachment, PortTable};
use crate::state::inventory::evidence::Field;
use crate::state::inventory::networks::Network;
use crate::state::resources::connectors;
use crate::state::resources::segmentation::{
    Enforcement, GroupChange, GroupSettings, GroupUpdate, Member,
};
use crate::state::resources::site_rates::SiteCounts;
use crate::state::vulnerabilities::descriptions::Descriptions;
use crate::state::vulnerabilities::feeds::{self, Feed};
use crate::state::vulnerabilities::imports::{Part, PartImport};
use crate::state::vulnerabilities::records::{
    self, Configuration, CveRecord, Form, Product, ProductKind, Span,
};

const DEVICE: DeviceId = DeviceId(MintedId(7));

const fn at(nanos: u64) -> Timestamp {
    Timestamp::from_nanos(nanos)
}

fn site() -> SiteId {
    "a".parse().unwrap()
}

fn some(text: &str) -> Option<String> {
    Some(text.to_owned())
}

pub(super) fn intents() -> Vec<Intent> {
    [vulnerabilities(), protection(), context(), connectors(), work(), views()].concat()
}

fn vulnerabilities() -> Vec<Intent> {
    let span =
        Span { form: Form::FromBefore, from: "1".into(), to: "2".into(), is_unaffected: true };
    let product = |key: &str, kind| Product {
        key: key.into(),
        kind,
        scope: "x64".into(),
        spans: vec![span.clone()],
    };
    let record = CveRecord {
        id: "CVE-2099-1".into(),
        origin: records::Origin::Osv,
        published: Some(at(1)),
        modified: Some(at(2)),
        is_withdrawn: true,
        cves: vec!["CVE-2099-2".into()],
        summary: "overflow".into(),
        cvss: Some((98, "AV:N".into())),
        configurations: vec![Configuration {
            products: vec![product("acme:viewer", ProductKind::Application)],
            platforms: vec![product("acme:cart", ProductKind::Hardware)],
        }],
    };
    let part = Part { feed: Feed::Nvd, name: "2099".into(), generation: 3, as_of: at(4) };
    let descriptions = Descriptions { summary: "s".into(), vulnerabilities: vec!["v".into()] };
    vec![
        Intent::StoreRecords(vec![record]),
        Intent::WatchProducts(vec!["acme:viewer".into()]),
        Intent::RecordFeedPart(PartImport { part, filtered_out: vec![(2099, 5)] }),
        Intent::UpdateFeed(feeds::Progress { feed: Feed::Osv, cursor: some("c"), left: Some(6) }),
        Intent::PublishDescribed(Box::new((publication(), descriptions))),
    ]
}

fn protection() -> Vec<Intent> {
    let group = GroupSettings {
        name: "pumps".into(),
        site: Some(site()),
        policy: some("policy"),
        filter: "class=pump".into(),
        hash: [1; 32],
        until: at(2),
    };
    let member =
        Member { joins_at: at(1), has_joined: true, leaves_at: Some(at(2)), is_medical: false };
    let finding = FindingId(MintedId(8));
    vec![
        Intent::ChangeGroup(GroupChange::Create(group.clone())),
        Intent::ChangeGroup(GroupChange::Renew(group.clone())),
        Intent::ChangeGroup(GroupChange::Remove(group)),
        Intent::UpdateGroup(GroupUpdate {
            name: "pumps".into(),
            members: vec![(DEVICE, Some(member))],
            fetched_by: some("192.0.2.1"),
        }),
        Intent::DescribeDeployment(Enforcement {
            name: "pumps".into(),
            site: site(),
            confirmed_at: at(3),
            format: some("nftables"),
            not_mitigated: vec!["local".into()],
        }),
        Intent::ExpectBehaviour((site(), finding)),
        Intent::WithdrawExpectation((site(), 4)),
        Intent::SetPacketLink((site(), some("https://packets.example"))),
        Intent::Conclude((
            Triage { findings: vec![finding], ..Triage::default() },
            Verdict::Benign,
        )),
    ]
}

fn context() -> Vec<Intent> {
    let (tenant, mac) = (TenantId::default_tenant(), "00:03:b1:00:00:02".parse().unwrap());
    let values = Values { tags: vec!["tag".into()], fields: [("f".into(), "v".into())].into() };
    let attachment = Attachment {
        source: "snmp".into(),
        switch: "sw".into(),
        switch_address: "192.0.2.2".into(),
        port: "Gi1".into(),
        access_point: "ap".into(),
        ssid: "ward".into(),
        vlan: Some(1),
        shared: 2,
        first_seen: at(3),
        last_seen: at(4),
        has_ended: true,
    };
    vec![
        Intent::ImportPorts(PortTable {
            site: site(),
            stations: vec![(mac, attachment)],
            complete: vec![("sw".into(), at(5))],
        }),
        Intent::LocateSwitch((site(), ("sw".into(), "ICU".into()))),
        Intent::Annotate(AnnotationChange {
            device: DEVICE,
            set: values.clone(),
            remove_tags: vec!["old".into()],
            note: "note".into(),
            remove_note: Some(6),
        }),
        Intent::ListValues(vec![("T-1".into(), values.clone())]),
        Intent::DefineField(CustomField {
            tenant: tenant.clone(),
            name: "f".into(),
            kind: "choice".into(),
            choices: vec!["v".into()],
        }),
        Intent::RemoveField("f".into()),
        Intent::SetLabelRule(LabelRule {
            tenant,
            name: "rule".into(),
            site: Some(site()),
            subnet: "10.2.0.0/23".parse().ok(),
            vlan: Some(7),
            class: "pump".into(),
            owner: "biomed".into(),
            location: "ICU".into(),
            care_area: "critical".into(),
            values,
        }),
        Intent::RemoveLabelRule("rule".into()),
        Intent::LabelMany((vec![DEVICE], vec![(Field::Owner, "biomed".into())])),
        Intent::Undo((8, vec![site()])),
    ]
}

fn connectors() -> Vec<Intent> {
    let settings = connectors::Settings {
        name: "ipam".into(),
        source: connectors::Source::NetBox,
        url: some("https://ipam.example"),
        url_file: some("url"),
        secret_file: some("token"),
        username: some("sync"),
        ca: some("ca"),
        interval_seconds: 1,
        site: Some(site()),
        sites: vec![("A".into(), site())],
        columns: vec!["tag=T".into()],
        sheet: some("sheet"),
        writes_back: true,
        stages: false,
    };
    let network = Network {
        site: site(),
        prefix: "10.2.0.0/23".parse().unwrap(),
        name: "ICU".into(),
        vlan: Some(2),
        zone: "clinical".into(),
        shared: true,
    };
    vec![
        Intent::AddConnector((Box::new(settings), true)),
        Intent::RemoveConnector("ipam".into()),
        Intent::RequestSync(("ipam".into(), true)),
        Intent::EndSync(connectors::Synced {
            name: "ipam".into(),
            request: 3,
            result: some("done"),
            failure: some("failed"),
            networks: Some(vec![network]),
        }),
    ]
}

fn work() -> Vec<Intent> {
    let units = vec![Unit {
        device: DEVICE,
        is_seen: true,
        name: "pump".into(),
        site: Some(site()),
        version: "1.0".into(),
        progress: work::Progress::Deferred,
        reason: "in use".into(),
        by: "biomed".into(),
        at: at(1),
    }];
    let edit = Edit {
        title: some("title"),
        owner: some("owner"),
        due: Some(at(2)),
        ticket: some("T-1"),
        ticket_url: some("https://tickets.example"),
        note: some("note"),
        closes: Some(true),
        units: vec![(DEVICE, false)],
    };
    let task = Task {
        origin: work::Origin::Recall,
        subject: "Z-1".into(),
        sites: vec![site()],
        severity: Severity::High,
        fixed_version: "2.0".into(),
    };
    let counts = SiteCounts {
        devices: 1,
        segmented: 2,
        medical: 3,
        without_model: 4,
        unlisted: 5,
        exposed: 6,
        unchecked: 7,
        overdue_work: 8,
    };
    vec![
        Intent::CreateWork(Box::new(NewWork { task, units: units.clone(), edit: edit.clone() })),
        Intent::ChangeWork(Box::new(WorkChange { number: 3, sites: vec![site()], edit })),
        Intent::TrackWork(Tracked { number: 3, revision: 4, units, untracked: 5 }),
        Intent::RecordRates(vec![(site(), counts)]),
    ]
}

fn views() -> Vec<Intent> {
    let notice = Notice {
        occasion: Occasion::WorkOverdue,
        id: "id".into(),
        title: "title".into(),
        severity: Severity::Low,
        sites: vec![site()],
        sink: some("mail"),
        path: "/work".into(),
        facts: vec![("due".into(), "today".into())],
    };
    let runs = views::Runs {
        sent: Some((at(1), vec![("devices".into(), 2)])),
        members: Some(vec![DEVICE]),
        failure: some("failed"),
    };
    vec![
        Intent::Remind(vec![(("key".into(), at(3)), notice.clone())]),
        Intent::SaveView(Box::new(views::Settings {
            name: "pumps".into(),
            listing: views::Listing::Findings,
            query: "q=pump".into(),
            is_shared: true,
            sites: vec![site()],
            sink: some("mail"),
            schedule: Some(views::Schedule { weekday: Some(4), hour: 5, zone: "UTC".into() }),
            notifies: false,
        })),
        Intent::RemoveView(("pumps".into(), vec![site()])),
        Intent::DeliverView(Box::new(views::Delivery {
            name: "pumps".into(),
            saved_at: at(6),
            runs,
            notices: vec![notice],
            file: Some(("pumps.csv".into(), "name".into())),
        })),
    ]
}
