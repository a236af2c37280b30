//! Findings from apply version 2: all devices, capacity, suppressed sources and the upgrade.

use wardmesh_common::event::{Event, EventKind};
use wardmesh_common::id::{DeviceId, FindingId, MintedId};

use crate::state::command::{Action, UpdateFinding};
use crate::state::detection::alerts::{Alert, AlertKey, Alerts};
use crate::state::detection::findings::{FINDINGS_MAX, Finding, Severity, Status};
use crate::state::detection::suppressions::{Scope, Suppress};
use crate::state::intents::Intent;
use crate::state::testkit::*;

fn station(number: u8) -> String {
    format!("00:14:22:00:00:{number:02x}")
}

fn signal(name: &str, number: u8, seconds: u64) -> Event {
    Event {
        kind: EventKind::Signal,
        ..says(&station(number), seconds, &[&format!("signal.name={name}")])
    }
}

fn set(fleet: &mut Fleet, finding: FindingId, status: Status, note: &str) {
    let (status, assignee, note) = (Some(status), Some("soc".to_owned()), Some(note.to_owned()));
    let (tenant, expected, by) = (tenant(), Vec::new(), "admin".to_owned());
    fleet.apply(Action::UpdateFinding(UpdateFinding {
        tenant,
        finding,
        expected,
        status,
        assignee,
        note,
        by,
    }));
}

fn of_rule(fleet: &Fleet, rule: &str) -> Vec<Finding> {
    fleet.findings().into_iter().filter(|one| one.rule == rule).cloned().collect()
}

fn alert(key: impl ToString, severity: Severity, seconds: u64) -> Alert {
    Alert::new(test_key(&key.to_string()), severity, "title".to_owned(), at(seconds))
}

fn raise(fleet: &mut Fleet, alerts: impl IntoIterator<Item = Alert>) {
    fleet.apply(
        Alerts { raise: alerts.into_iter().collect(), clear: Vec::new() }.into_action(tenant()),
    );
}

#[test]
fn a_71st_device_reopens_an_acknowledged_finding() {
    let mut fleet = Fleet::at(&["north"]);
    let mut feed = fleet.feed(1);
    let seventy: Vec<_> = (1..=70).map(|number| signal("legacy-protocol", number, 1)).collect();
    fleet.hear(&mut feed, &seventy);
    let id = fleet.findings()[0].id;
    set(&mut fleet, id, Status::Ack, "");
    fleet.restart();
    fleet.hear(&mut feed, &seventy);
    assert_eq!(fleet.findings()[0].status, Status::Ack);
    fleet.hear(&mut feed, &[signal("legacy-protocol", 71, 2)]);
    let finding = fleet.findings()[0];
    assert_eq!(finding.title, "71 devices at north used an insecure legacy protocol");
    assert_eq!((finding.status, fleet.state.devices_of(finding).len()), (Status::Open, 71));
    assert_eq!(fleet.state.open_devices(finding, None).len(), 71);

    set(&mut fleet, id, Status::Resolved, "");
    fleet.hear(&mut feed, &[signal("legacy-protocol", 3, 9)]);
    let open = fleet.findings().into_iter().flat_map(|one| fleet.state.open_devices(one, None));
    assert!(open.eq([fleet.device(&station(3)).id]));
}

#[test]
fn a_repeated_report_neither_counts_nor_reopens() {
    let mut fleet = Fleet::at(&[]);
    let first = alert("a", Severity::High, 5);
    raise(&mut fleet, [first.clone()]);
    fleet.decide(Intent::Alerts(Alerts { raise: Vec::new(), clear: vec![first.key.clone()] }));
    raise(&mut fleet, [first]);
    assert_eq!((fleet.findings()[0].status, fleet.findings()[0].count), (Status::Resolved, 1));
    raise(&mut fleet, [alert("a", Severity::High, 6)]);
    assert_eq!((fleet.findings()[0].status, fleet.findings()[0].count), (Status::Open, 2));
}

#[test]
fn closed_and_less_severe_findings_make_room() {
    let mut fleet = Fleet::at(&[]);
    let has =
        |fleet: &Fleet, key: &str| fleet.state.finding_of(&tenant(), &test_key(key)).is_some();
    raise(&mut fleet, [alert(0, Severity::Informational, 1)]);
    fleet.now = at(90_000);
    raise(&mut fleet, (1..34_000).map(|key| alert(key, Severity::Informational, 1)));
    raise(
        &mut fleet,
        (0..FINDINGS_MAX / 2).map(|key| alert(format!("low {key}"), Severity::Low, 1)),
    );
    assert_eq!(fleet.findings().len(), FINDINGS_MAX);
    let closed = fleet.state.finding_of(&tenant(), &test_key("low 0")).unwrap().id;
    set(&mut fleet, closed, Status::Resolved, "");
    raise(&mut fleet, [alert("next", Severity::Low, 1)]);
    assert!(has(&fleet, "next") && has(&fleet, "0") && !has(&fleet, "low 0"));
    raise(&mut fleet, [alert("severe", Severity::High, 1)]);
    assert!(has(&fleet, "severe") && !has(&fleet, "0") && has(&fleet, "low 1"));
    fleet.apply(Action::Tick);
    let titles: Vec<_> = of_rule(&fleet, "capacity-low").into_iter().map(|one| one.title).collect();
    assert!(
        titles.contains(&"Capacity for findings is 99% used (limit 65536)".to_owned()),
        "{titles:?}"
    );

    let clear = (0..12_000).map(|key| alert(key, Severity::Low, 1).key).collect();
    fleet.decide(Intent::Alerts(Alerts { raise: Vec::new(), clear }));
    fleet.apply(Action::Tick);
    assert!(of_rule(&fleet, "capacity-low").iter().all(|one| one.status == Status::Resolved));
}

#[test]
fn evicted_devices_mark_their_finding() {
    let mut fleet = Fleet::at(&[]);
    let with = |key, count| Alert {
        devices: (1..=count).map(|id| DeviceId(MintedId(id))).collect(),
        ..alert(key, Severity::Low, key)
    };
    raise(&mut fleet, [with(1, 4_000)]);
    fleet.now = at(90_000);
    raise(&mut fleet, [with(2, 200)]);
    let shown = |one: &Finding| {
        (fleet.state.devices_of(one).len(), fleet.state.context_of(one).unwrap().is_truncated)
    };
    assert_eq!(
        fleet.findings().into_iter().map(shown).collect::<Vec<_>>(),
        [(3_872, true), (200, false)]
    );
}

#[test]
fn a_suppressed_source_feeds_no_campaign_and_a_stranger_does() {
    let mut fleet = Fleet::at(&["north", "south", "west"]);
    let [mut north, mut south, mut west] = [1, 2, 3].map(|number| fleet.feed(number));
    fleet.hear(&mut north, &[signal("host-scan", 1, 1)]);
    let scanner = fleet.device(&station(1)).id;
    let scope = Scope { device: Some(scanner), ..Scope::default() };
    fleet.decide(Intent::Suppress(Suppress { scope, until: at(900_000) }));
    fleet.hear(&mut south, &[signal("host-scan", 2, 2)]);
    fleet.hear(&mut west, &[signal("host-scan", 3, 3)]);
    assert_eq!(of_rule(&fleet, "campaign"), []);
    fleet.hear(&mut north, &[signal("host-scan", 4, 4)]);
    let sources = fleet.state.devices_of(&of_rule(&fleet, "campaign")[0]);
    assert!(sources.len() == 3 && !sources.contains(&scanner));
}

#[test]
fn the_campaign_of_an_outbreak_is_raised_at_the_next_tick_even_after_a_restart() {
    let mut fleet = Fleet::at(&["north", "south", "west"]);
    let [mut north, mut south, mut west] = [1, 2, 3].map(|number| fleet.feed(number));
    let outbreak: Vec<_> = (3..200).map(|number| signal("host-scan", number, 1)).collect();
    fleet.hear(&mut north, &outbreak);
    fleet.hear(&mut south, &[signal("host-scan", 1, 2)]);
    fleet.hear(&mut west, &[signal("host-scan", 2, 3)]);
    assert_eq!(of_rule(&fleet, "campaign"), []);
    fleet.restart();
    fleet.apply(Action::Tick);
    assert_eq!(of_rule(&fleet, "campaign")[0].sites.len(), 3);
    assert_eq!(fleet.state.tables.due_campaigns.len(), 0);
}

#[test]
fn triage_survives_the_upgrade() {
    let mut fleet = Fleet::of_version(1, &["north"]);
    let mut feed = fleet.feed(1);
    let signals = |seconds| {
        [("host-scan", 1), ("host-scan", 2), ("port-scan", 3), ("legacy-protocol", 4)]
            .map(|(name, number)| signal(name, number, seconds))
    };
    fleet.hear(&mut feed, &signals(1));
    let all = |fleet: &Fleet| fleet.findings().into_iter().cloned().collect::<Vec<_>>();
    all(&fleet).iter().for_each(|one| set(&mut fleet, one.id, Status::Ack, "known"));
    let before = all(&fleet);
    fleet.decide(Intent::Upgrade(2));
    fleet.restart();
    assert_eq!((fleet.state.apply_version(), &all(&fleet)), (2, &before));

    fleet.hear(&mut feed, &signals(9_000));
    assert_eq!(all(&fleet).len(), 5, "only the two grouped scanners get findings of their own");
    for one in all(&fleet) {
        assert_eq!((one.status, &*one.assignee, &*one.note), (Status::Ack, "soc", "known"));
    }
    fleet.hear(&mut feed, &[signal("host-scan", 5, 9_001)]);
    let open = all(&fleet).into_iter().filter(|one| one.status == Status::Open);
    assert!(open.flat_map(|one| one.devices).eq([fleet.device(&station(5)).id]));
    set(&mut fleet, before[0].id, Status::Resolved, "split");
    assert!(fleet.state.notes_of(&before[0]).iter().map(|note| &note.text).eq(["known", "split"]));
}

fn test_key(key: &str) -> AlertKey {
    AlertKey { rule: "test".into(), site: None, key: key.into() }
}
