//! Commands as bytes: frozen, whole, and nothing but them.

use wardmesh_common::id::{DeviceId, TenantId};

use super::*;
use crate::correlate::host_role::HostRole;
use crate::mud::Allowed;
use crate::state::detection::alerts::{Alert, AlertKey, Alerts};
use crate::state::detection::findings::{Severity, Triage};
use crate::state::detection::hunts::{NewSearch, SearchReport};
use crate::state::detection::settings::{Authorisation, LearningPeriod};
use crate::state::detection::suppressions::{Scope, Suppress};
use crate::state::detection::v1::hunts::{Hit, Progress, Quarry};
use crate::state::detection::{announced, sinks};
use crate::state::intents::{Intent, Note};
use crate::state::inventory::assets::Listed;
use crate::state::inventory::bindings::AddressTable;
use crate::state::inventory::cmms::{Join, Joins, ListChange, Locator};
use crate::state::inventory::evidence::Field;
use crate::state::inventory::labels::{CategoryLabel, Label, Speaker};
use crate::state::inventory::merging::Assembly;
use crate::state::inventory::networks::{Network, NetworkChange};
use crate::state::inventory::profile::{Category, Traits};
use crate::state::inventory::source::Source;
use crate::state::inventory::v1::assets::Listing;
use crate::state::inventory::verdicts::{Outcome, Value, Verdicts};
use crate::state::resources::credentials::{Grant, Role};
use crate::state::resources::packs::Pack;
use crate::state::resources::v1::policies::Policy;
use crate::state::resources::weights::Factor;
use crate::state::sensing::enrolment::{Invite, Redeem, Rekey};
use crate::state::vulnerabilities::advisories::{AdvisedProduct, Notice};
use crate::state::vulnerabilities::device_dispositions::{Remedy, Treat};
use crate::state::vulnerabilities::dispositions::{Dispose, Target};
use crate::state::vulnerabilities::epss::Scores;
use crate::state::vulnerabilities::feeds::{Check, Feed};
use crate::state::vulnerabilities::publications::{
    Details, ProductDetails, Publication, Remediation, Score,
};
use crate::state::vulnerabilities::recalls::Recall;
use crate::state::vulnerabilities::sboms::Sbom;

mod version_3;

fn samples() -> Vec<Action> {
    let sensor = SensorId([7; 16]);
    let frame = |bytes: &'static [u8]| Submission {
        sensor,
        clock_offset: -5,
        frame: Bytes::from_static(bytes),
    };
    let (tenant, site) = ("default".parse().unwrap(), "st-jude".parse().unwrap());
    vec![
        Action::Found { cluster: ClusterId([1; 16]), key: HashKey([2; 16]), admin_token: [3; 32] },
        Action::Ingest(vec![frame(b"one"), frame(b""), frame(b"three")]),
        Action::OpenEpoch(OpenEpoch {
            sensor,
            tenant: TenantId::clone(&tenant),
            epoch: 9,
            held: vec![1, 2],
            lane: Lane::Bulk,
            tails: vec![3, 4, 0],
            remote: "192.0.2.7:4433".into(),
            version: "1".into(),
        }),
        Action::Skip(Skip {
            sensor,
            epoch: 9,
            lane: Lane::Bulk,
            seq: 4,
            chain: 5,
            events: 6,
            reason: "malformed".into(),
        }),
        Action::DefineSite(DefineSite {
            tenant: TenantId::clone(&tenant),
            site,
            title: "St Jude".into(),
        }),
        Action::Enrol(Enrol { sensor, tenant, site: "st-jude".parse().unwrap(), name: "s".into() }),
    ]
}

/// Actions that came after these.
fn later_samples() -> Vec<Action> {
    vec![
        Action::Revoke(SensorId([7; 16])),
        Action::Tick,
        Action::UpdateFinding(UpdateFinding {
            tenant: "default".parse().unwrap(),
            finding: FindingId(MintedId(7)),
            expected: vec![3],
            status: Some(Status::Resolved),
            assignee: None,
            note: Some("cable".into()),
            by: "admin".into(),
        }),
        Action::ReportNode(ReportNode {
            node: 2,
            name: "node-2".to_owned(),
            path: "/data".to_owned(),
            free: 1,
            enough: false,
            short: true,
        }),
        Action::ReportClock(ReportClock {
            node: 3,
            name: "agg-3".into(),
            offset: -7_200_000_000_000,
            off: true,
        }),
        Action::ReportCertificate(ReportCertificate { node: 3, name: "agg-3".into(), late: true }),
        Action::Publish {
            tenant: "default".parse().unwrap(),
            notice: Notice {
                id: "ICSMA-22-174-01".into(),
                title: "OFFIS DCMTK".into(),
                cves: vec!["CVE-2022-2119".into()],
                products: vec![AdvisedProduct {
                    vendor: "OFFIS".into(),
                    name: "DCMTK".into(),
                    versions: "<3.6.7".into(),
                    understood: true,
                }],
            },
        },
        Action::ListExploited {
            tenant: "default".parse().unwrap(),
            version: "2025.08.25".into(),
            cves: vec!["CVE-2017-0144".into()],
        },
    ]
}

/// What people decide, a sample of each.
fn decisions() -> Vec<Action> {
    let (device, at) = (DeviceId(MintedId(7)), Timestamp::from_nanos(9));
    let assembly = || Assembly { device, parts: vec![DeviceId(MintedId(8))] };
    let values = vec![(Field::Name, "Pump 7".to_owned()), (Field::Owner, String::new())];
    let hit = Hit {
        indicator: "203.0.113.7".parse().unwrap(),
        site: "st-jude".parse().unwrap(),
        count: 3,
        first_seen: at,
        last_seen: at,
        devices: vec![device],
        evidence: Default::default(),
    };
    let scope = Scope { rule: Some("new-device".into()), ..Scope::default() };
    let allowed = vec![Allowed { protocol: Some(6), port: Some(104), outside: None }];
    let applies = vec![(Field::Class, "ct-scanner".to_owned())];
    let listed = Listed { asset_tag: "T-1".into(), device: Some(device), ..Listed::default() };
    let scores = vec![(2119, 430)];
    let intents = [
        Intent::Label(Label { device, expected: vec![1], speaker: Speaker::People, values }),
        Intent::Merge(assembly()),
        Intent::Split(assembly()),
        Intent::Treat(Treat {
            device,
            advisory: "ICSMA-22-174-01".into(),
            remedy: Some(Remedy::Accepted),
            until: Some(at),
        }),
        Intent::Score(Scores { year: 2022, version: "2025-08-25".into(), scores }),
        Intent::Suppress(Suppress { scope, until: at }),
        Intent::Lift(412),
        Intent::Allow(Policy { name: "ct".into(), applies, allowed }),
        Intent::Hunt(Quarry { indicators: vec!["evil.example".parse().unwrap()], since: Some(at) }),
        Intent::Report(Progress { hunt: 412, events: 10, hits: vec![hit], done: true }),
        Intent::List(Listing { list: 5, assets: vec![listed] }),
        Intent::Register(vec![("0040F5".into(), "Acme".into())]),
        Intent::Upgrade(1),
        Intent::Grant(Grant {
            hash: [5; 32],
            role: Role::Auditor,
            sites: vec!["st-jude".parse().unwrap()],
            name: "grafana".into(),
            until: at,
        }),
        Intent::Rescind(412),
        Intent::Use(412),
        Intent::Note(Note { what: "denied".into(), about: "x".into(), detail: "2 times".into() }),
    ];
    intents.into_iter().map(decide).collect()
}

fn decide(intent: Intent) -> Action {
    let (tenant, by, reason) = (TenantId::default_tenant(), "admin".into(), "seen".into());
    Action::Decide(Decision { tenant, by, reason, intent })
}

fn enrolments() -> Vec<Action> {
    let sensor = SensorId([7; 16]);
    let intents = [
        Intent::Invite(Invite {
            site: "st-jude".parse().unwrap(),
            name: "icu".into(),
            key: [4; 32],
            until: Timestamp::from_nanos(9),
            uses: 2,
            replaces: Some(sensor),
            approval: true,
        }),
        Intent::Withdraw(412),
        Intent::Redeem(Redeem { token: 412, key: [5; 32], sensor, name: "icu".into() }),
        Intent::Rekey(Rekey { sensor, from: [5; 32], to: [6; 32] }),
        Intent::Quarantine(sensor),
        Intent::Approve(sensor),
    ];
    intents.into_iter().map(decide).collect()
}

/// Something that was asked for over HTTP.
fn signed() -> Action {
    let (tenant, by, from) = (TenantId::default_tenant(), "jo".into(), "192.0.2.7".into());
    let action = Action::Revoke(SensorId([7; 16]));
    Action::Signed(Box::new(Signed { tenant, by, from, action }))
}

fn all() -> Vec<Action> {
    [samples(), later_samples(), decisions(), vec![signed()], enrolments()].concat()
}

#[test]
fn a_signature_has_no_other_in_it() {
    let Action::Signed(outer) = signed() else { panic!() };
    let nested = Action::Signed(Box::new(Signed { action: signed(), ..*outer }));
    let bytes = Command::new(Timestamp::EPOCH, nested).encode().unwrap();
    assert_eq!(Command::decode(bytes), Err(NotACommand::Layout));
}

#[test]
fn commands_are_frozen() {
    let at = Timestamp::from_nanos(77);
    let encode = |action| match action {
        Action::Found { .. } => Command { apply_version: 1, at, action }.encode().unwrap(),
        _ => Command::new(at, action).encode().unwrap(),
    };
    let encoded: Vec<_> = all().into_iter().map(encode).collect();
    let samples: Vec<_> = encoded.iter().map(|bytes| ("command", bytes.as_ref())).collect();
    let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../golden/command-v1.hex");
    wardmesh_common::golden::check(&path, &samples);
}

fn version_2() -> Vec<Action> {
    let scanner = Authorisation {
        site: "a".parse().ok(),
        role: HostRole::Scanner,
        prefix: "10.0.0.9/32".parse().unwrap(),
    };
    let vendor =
        crate::state::resources::remote_access::VendorKey { name: "acme".into(), site: None };
    let (device, category) = (DeviceId(MintedId(7)), Some(Category::Medical));
    let class = Value {
        field: Field::Class,
        text: "ventilator".into(),
        source: Source::named("upnp.model_name"),
        confidence: 900,
        since: Timestamp::from_nanos(9),
        is_turn: true,
    };
    let outcome = Outcome {
        traits: Traits { category, criticality: 800, fixed_function: true },
        values: vec![class],
    };
    let label = Label { device, expected: vec![1], speaker: Speaker::People, values: Vec::new() };
    let intents = [
        Intent::Classify(Verdicts::pack([
            (device, 5, Some(outcome)),
            (DeviceId(MintedId(8)), 6, None),
        ])),
        Intent::ImportPack(Pack::new("own".into(), "version = 2".into()).unwrap()),
        Intent::RemovePack("own".into()),
        Intent::ChangeWeights([(Factor::Internet, Some(5)), (Factor::Kev, None)].into()),
        Intent::ChangeList(ListChange {
            list: "site:a".into(),
            site: "a".parse().ok(),
            import: 3,
            base: 2,
            remove: vec!["T-0".into()],
            set: vec![(
                Locator {
                    key: "T-1".into(),
                    site: "b".parse().ok(),
                    other_macs: vec!["00:03:b1:00:00:02".parse().unwrap()],
                    ip: Some([10, 2, 0, 5].into()),
                },
                Listed { asset_tag: "T-1".into(), ..Listed::default() },
            )],
        }),
        Intent::JoinEntries(Joins {
            list: "default".into(),
            base: 2,
            entries: vec![Join { key: "T-1".into(), device, serial: "007".into() }],
        }),
        Intent::CheckFeed(Check { feed: Feed::Kev, cursor: "c".into(), complete: true }),
        Intent::SetLearningPeriod(LearningPeriod { site: None, seconds: Some(60) }),
        Intent::AuthoriseHost(scanner.clone()),
        Intent::RevokeHost(scanner),
        Intent::SetSiteEnd(("a".parse().unwrap(), Some(Timestamp::from_nanos(9)))),
        Intent::SignIn(crate::state::resources::sessions::Login {
            hash: [1; 32],
            token: Some([2; 32]),
            roles: vec![crate::state::resources::credentials::Role::Analyst],
            sites: Some(vec!["a".parse().unwrap()]),
            until: Timestamp::from_nanos(9),
        }),
        Intent::SignOut(7),
        Intent::RetireSite("a".parse().unwrap()),
        Intent::ReopenSite("a".parse().unwrap()),
        Intent::PublishAdvisory(Box::new(publication())),
        Intent::AttachSbom(Box::new(Sbom {
            components: vec![Default::default()],
            statements: vec![Default::default()],
            ..Sbom::default()
        })),
        Intent::RemoveSbom("acme:aerolo:all".into()),
        Intent::ImportRecalls(vec![Recall { id: "Z-1".into(), class: 2, ..Recall::default() }]),
        Intent::Dispose(Box::new(Dispose {
            advisory: "A".into(),
            target: Target::Entry(device),
            site: None,
            remedy: None,
            until: None,
        })),
        Intent::ApproveVendor(crate::state::resources::remote_access::Vendor {
            key: vendor.clone(),
            sources: vec!["198.51.100.0/24".parse().unwrap()],
            windows: vec!["Tue 02:00-04:00".into()],
            tools: vec!["rdp".into()],
            classes: Vec::new(),
            manufacturers: vec!["Acme".into()],
        }),
        Intent::RemoveVendor(vendor),
        Intent::AddSink(crate::state::testkit::sink(
            sinks::SinkType::Syslog,
            sinks::Format::Cef,
            sinks::Topic::Audit,
        )),
        Intent::RemoveSink("siem".into()),
        Intent::CheckpointSinks(sinks::Checkpoint { sinks: vec![(7, sinks::Progress::default())] }),
        Intent::AnnounceExposures(announced::ExposureDelta {
            began: Vec::new(),
            ended: vec![(1, vec![2])],
        }),
        Intent::Alerts(Alerts {
            raise: vec![Alert::new(
                AlertKey { rule: "a".into(), site: None, key: "b".into() },
                Severity::High,
                "c".into(),
                Timestamp::EPOCH,
            )],
            clear: vec![AlertKey { rule: "d".into(), site: "a".parse().ok(), key: String::new() }],
        }),
        Intent::Triage(Triage {
            findings: vec![Default::default()],
            note: Some("seen".into()),
            ..Triage::default()
        }),
        Intent::StartSearch(NewSearch { options: Default::default(), list: "192.0.2.0/24".into() }),
        Intent::ReportSearch(SearchReport { hunt: 7, events: 9, ..SearchReport::default() }),
        Intent::StopWatch(7),
        Intent::RecordShipped(crate::state::resources::shipped::Span {
            first: 3,
            last: 7,
            events: 9,
            ..Default::default()
        }),
        Intent::ExpireShipped(7),
        Intent::Categorise(CategoryLabel { label, category }),
        Intent::ChangeNetworks(NetworkChange {
            set: vec![Network {
                site: "a".parse().unwrap(),
                prefix: "10.2.0.0/23".parse().unwrap(),
                name: "ICU".into(),
                vlan: Some(120),
                zone: "clinical".into(),
                shared: true,
            }],
            remove: vec![("b".parse().unwrap(), "fd00::/64".parse().unwrap())],
        }),
        Intent::BindAddresses(AddressTable {
            site: "a".parse().unwrap(),
            entries: vec![([10, 2, 0, 5].into(), "00:03:b1:00:00:01".parse().unwrap())],
        }),
    ];
    intents
        .into_iter()
        .chain(crate::state::resources::segmentation::tests::intents())
        .chain(training())
        .map(decide)
        .collect()
}

fn publication() -> Publication {
    let cves = vec!["CVE-2099-0001".to_owned()];
    let product = AdvisedProduct {
        vendor: "Example Medical".into(),
        name: "Aerolo".into(),
        versions: "<3.0.0".into(),
        understood: true,
    };
    let vector = "CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H".into();
    let details = Details {
        tracking_id: "EX-10".into(),
        publisher: "Example Medical".into(),
        namespace: "https://example.com".into(),
        revision: "1".into(),
        released_at: Some(crate::state::testkit::at(0)),
        vulnerabilities: cves.clone(),
        scores: vec![Score { vulnerability: 0, base: 98, vector }],
        remediations: vec![Remediation {
            category: "vendor_fix".into(),
            details: "Install service kit 12.".into(),
            url: None,
        }],
        products: vec![ProductDetails {
            vulnerabilities: vec![0],
            scores: vec![0],
            remediations: vec![0],
            ..ProductDetails::default()
        }],
        ..Details::default()
    };
    let (id, title) = ("EX-10".into(), "Example advisory".into());
    Publication { notice: Notice { id, title, cves, products: vec![product] }, details }
}

fn training() -> [Intent; 4] {
    use crate::state::resources::contacts::{Contact, Team};
    use crate::state::resources::drills::{DrillAnswer, DrillStart};
    use crate::state::resources::risk_history::RiskTally;

    let desk =
        Contact { team: Team::Network, name: "desk".into(), phone: Some("1".into()), email: None };
    let tally = RiskTally { levels: vec![0, 2, 0, 0, 0], score_sum: 9, max_score: 5 };
    [
        Intent::SetContacts(("a".parse().unwrap(), vec![desk])),
        Intent::RecordRisk(vec![("a".parse().ok(), tally)]),
        Intent::StartDrill(DrillStart { exercise: "ransomware".into(), sites: Vec::new() }),
        Intent::DrillAnswer(DrillAnswer { drill: 7, step: 1, choice: 2 }),
    ]
}

fn version_4() -> Vec<Action> {
    use crate::state::detection::exceptions::Applied;
    use crate::state::detection::suppression_terms::Terms;
    use crate::state::detection::suppressions::{Scope, Suppress};
    use crate::state::inventory::belief::{Belief, Beliefs};
    use crate::state::inventory::evidence::{Evidence, Field};
    use crate::state::inventory::links::{Ground, Link, Regrouping};
    use crate::state::inventory::source::Source;
    use crate::state::resources::documents::{Batch, Change, Content};

    let sites = vec!["a".parse().unwrap()];
    let expires_at = Some(Timestamp::from_nanos(1));
    let content = Some(Content { sites: sites.clone(), expires_at, version: 2, body: vec![3] });
    let changes =
        vec![Change { kind: "kind".into(), key: "key".into(), expected: Some(4), content }];
    let [one, other] =
        [1, 2].map(|number| wardmesh_common::id::DeviceId(wardmesh_common::id::MintedId(number)));
    let belief = Belief::new([("dicom.model", Timestamp::from_nanos(5))].into_iter(), Vec::new());
    let beliefs =
        Beliefs { changed: [(one, belief)].into(), lasted: vec![other], ..Beliefs::default() };
    let grounds = [Ground::Lease, Ground::Modality, Ground::Team, Ground::SoleUnit];
    let merges = grounds.map(|ground| Regrouping::Merge((one, Link { to: other, ground })));
    let regroupings =
        [&merges[..], &[Regrouping::Release(one), Regrouping::Separate(one)]].concat();
    let scope = Scope {
        rule: Some("port-scan".into()),
        site: sites.first().cloned(),
        device: Some(one),
        subject: Some("subject".into()),
    };
    let suppress = Suppress { scope, until: Timestamp::from_nanos(7) };
    let terms = Terms {
        from: Some(Timestamp::from_nanos(6)),
        hosts: vec!["10.0.0.0/8".parse().unwrap(), "fd00::/8".parse().unwrap()],
        target: Some("example.org".into()),
    };
    let conflict = Evidence {
        field: Field::Model,
        value: "CT".into(),
        source: Source::named("dicom.model"),
        weight: 900,
        first_seen: Timestamp::from_nanos(5),
        last_seen: Timestamp::from_nanos(6),
        sightings: 2,
        sensor: crate::state::testkit::sensor(1),
    };
    let belief = Belief::new(std::iter::empty(), vec![conflict]);
    let with_conflict = Beliefs { changed: [(one, belief)].into(), ..Beliefs::default() };
    [
        Intent::WriteDocuments(Batch::new(Some(sites), changes)),
        Intent::Believe(beliefs),
        Intent::Regroup(regroupings),
        Intent::SuppressWithTerms((suppress, terms)),
        Intent::CountExceptions(vec![Applied { id: "sup_7".into(), at: Timestamp::from_nanos(8) }]),
        Intent::Believe(with_conflict),
    ]
    .map(decide)
    .into()
}

/// The commands of each apply version after the first.
fn later_versions() -> [(u16, Vec<Action>); 6] {
    let version_3 = version_3::intents().into_iter().map(decide).collect();
    let revision = crate::state::detection::hunts::ListRevision {
        hunt: 7,
        removed: vec!["a.example".into()],
        lines: vec!["b.example 1..2".into()],
        watch_until: Timestamp::from_nanos(9),
    };
    let version_5 = vec![
        decide(Intent::SetCalendar(Timestamp::from_nanos(9))),
        decide(rearrangement()),
        decide(Intent::ReviseSearch(revision)),
    ];
    let removal = crate::state::inventory::removal::Removal {
        site: "a".parse().unwrap(),
        prefix: "10.99.0.0/16".parse().unwrap(),
        devices: vec![wardmesh_common::id::DeviceId::default()],
    };
    let version_6 = vec![decide(Intent::RemoveDevices(removal))];
    let alone = crate::state::resources::segmentation::SoleApproval {
        name: "p".into(),
        site: "a".parse().unwrap(),
        revision: 2,
    };
    let version_7 = vec![decide(learned_homes()), decide(Intent::ApproveAlone(alone))];
    [
        (2, version_2()),
        (3, version_3),
        (4, version_4()),
        (5, version_5),
        (6, version_6),
        (7, version_7),
    ]
}

fn learned_homes() -> Intent {
    use crate::state::inventory::homes::{Basis, Division, Home, Learned};
    use crate::state::testkit::{site, tenant};

    let (prefix, at) = ("10.1.1.0/24".parse().unwrap(), Timestamp::from_nanos(9));
    let home = |basis: &Basis| Home {
        tenant: tenant(),
        site: site("a"),
        prefix,
        nearest: site("b"),
        basis: *basis,
        day: at,
        since: at,
    };
    let division =
        Division { tenant: tenant(), site: site("a"), networks: (prefix, prefix), sensors: (1, 2) };
    Intent::LearnHomes(Learned {
        homes: Basis::ALL.iter().map(home).collect(),
        withdrawn: vec![(site("b"), prefix)],
        divisions: vec![(division, true)],
    })
}

fn rearrangement() -> Intent {
    use crate::state::inventory::sharing::{Pair, Parting, Rearrangement, Share, Sharing};

    let [row, host] =
        [1, 2].map(|id| wardmesh_common::id::DeviceId(wardmesh_common::id::MintedId(id)));
    let pair = Pair { row, host };
    let parting = Parting { pair, leaving: vec![row] };
    let shares = Sharing::ALL.iter().map(|one| Share {
        row: host,
        sharing: Some(*one),
        resident: Some(row),
    });
    let others = [
        Rearrangement::Separate(parting.clone()),
        Rearrangement::Vacate(parting),
        Rearrangement::Join(pair),
    ];
    Intent::Rearrange(shares.map(Rearrangement::Share).chain(others).collect())
}

fn of_every_version() -> impl Iterator<Item = Action> {
    all().into_iter().chain(later_versions().into_iter().flat_map(|(_, actions)| actions))
}

#[test]
fn commands_match_the_fixture_of_their_version() {
    let encode = |action| Command::new(Timestamp::from_nanos(77), action).encode().unwrap();
    for (version, actions) in later_versions() {
        let encoded: Vec<_> = actions.into_iter().map(encode).collect();
        let samples: Vec<_> = encoded.iter().map(|bytes| ("command", bytes.as_ref())).collect();
        let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../golden");
        wardmesh_common::golden::check(&folder.join(format!("command-v{version}.hex")), &samples);
    }
}

/// Tags from 200 on belong to version 4 or later.
#[test]
fn every_intent_from_version_4_on_has_a_sample_of_its_version() {
    let mut sampled = std::collections::BTreeMap::new();
    for (version, actions) in later_versions().into_iter().filter(|(version, _)| *version >= 4) {
        for action in actions {
            let Action::Decide(decision) = &action else { panic!("no intent") };
            let mut bytes = Vec::new();
            decision.intent.write(&mut bytes);
            assert_eq!(Command::new(Timestamp::EPOCH, action).apply_version, version);
            sampled.insert(bytes[0], version);
        }
    }
    let released = [
        (200, 4),
        (201, 4),
        (202, 4),
        (203, 4),
        (204, 4),
        (220, 5),
        (230, 5),
        (240, 5),
        (241, 6),
        (242, 7),
        (243, 7),
    ];
    assert_eq!(sampled, released.into());
    // Zeros are a valid body of each of these intents.
    let is_known = |tag: &u8| Intent::read(&mut &[&[*tag][..], &[0; 256]].concat()[..]).is_some();
    // Tag 255 exists only in tests.
    assert_eq!(Vec::from_iter((205..u8::MAX).filter(is_known)), [220, 230, 240, 242]);
}

#[test]
fn all_34_intents_of_version_3_have_a_sample() {
    let mut tags = std::collections::BTreeSet::new();
    for intent in version_3::intents() {
        let mut bytes = Vec::new();
        intent.write(&mut bytes);
        tags.insert(bytes[0]);
        assert_eq!(Command::new(Timestamp::EPOCH, decide(intent)).apply_version, 3);
    }
    assert_eq!(tags.len(), 34);
}

#[test]
fn commands_round_trip() {
    for action in of_every_version() {
        let command = Command::new(Timestamp::from_nanos(77), action);
        assert_eq!(Command::decode(command.encode().unwrap()), Ok(command));
    }
}

#[test]
fn refuses_every_truncation_and_any_trailing_byte() {
    for action in of_every_version() {
        let bytes = Command::new(Timestamp::EPOCH, action).encode().unwrap();
        for length in 0..bytes.len() {
            assert!(Command::decode(bytes.slice(..length)).is_err(), "{length}");
        }
        let mut longer = bytes.to_vec();
        longer.push(0);
        assert!(Command::decode(longer.into()).is_err());
    }
}

#[test]
fn names_the_version_that_is_missing() {
    let newer = Command { apply_version: 99, at: Timestamp::EPOCH, action: Action::Tick };
    assert_eq!(Command::decode(newer.encode().unwrap()), Err(NotACommand::Newer(99)));
}
