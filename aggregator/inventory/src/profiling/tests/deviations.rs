//! What is new is told once, after it settled: when it fires, when it just does not, late events, and after a restart.

use wardmesh_common::event::{Counter, Event, EventKind, Peer};
use wardmesh_domain::mud::Allowed;
use wardmesh_domain::state::State;
use wardmesh_domain::state::command::{Action, UpdateFinding};
use wardmesh_domain::state::detection::findings::{Finding, Status};
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::labels::{Label, Speaker};
use wardmesh_domain::state::resources::v1::policies::Policy;
use wardmesh_domain::state::testkit::*;

use crate::testkit::{fleet_at, fleet_of_version};

pub(super) const DAY: u64 = 86_400;
pub(super) const PUMP: &str = "00:03:b1:00:00:01";
const OTHER: &str = "00:03:b1:00:00:02";

/// A site that has been watched since the first day, and its feed.
pub(super) fn watched() -> (Fleet, Feed) {
    watch(fleet_at(&["east", "west"]))
}

/// The same at the last version whose `apply` raises `new-service` and `new-outside-peer`.
pub(super) fn watched_at_v4() -> (Fleet, Feed) {
    watch(fleet_of_version(4, &["east", "west"]))
}

fn watch(mut fleet: Fleet) -> (Fleet, Feed) {
    fleet.now = at(60);
    let mut feed = fleet.feed(1);
    fleet.hear(&mut feed, &[pump(PUMP, 1)]);
    (fleet, feed)
}

/// An infusion pump that says what it is.
pub(super) fn pump(station: &str, seconds: u64) -> Event {
    from_ip(says(station, seconds, &["alaris.server=x"]), [10, 0, 0, 1])
}

/// Time passes until all that was heard has settled.
pub(super) fn settle(fleet: &mut Fleet) {
    for _ in 0..3 {
        fleet.now = fleet.now.plus(std::time::Duration::from_secs(100));
        fleet.apply(Action::Tick);
    }
}

pub(super) fn hear(fleet: &mut Fleet, feed: &mut Feed, event: Event) {
    fleet.now = fleet.now.max(event.observed_at);
    fleet.hear(feed, &[event]);
}

pub(super) fn found<'a>(fleet: &'a Fleet, rule: &str) -> Option<&'a Finding> {
    fleet.findings().into_iter().find(|finding| finding.rule == rule)
}

#[track_caller]
pub(super) fn expect(fleet: &Fleet, rule: &str, count: u64) {
    assert_eq!(found(fleet, rule).map_or(0, |finding| finding.count), count, "{rule}");
}

#[test]
fn a_device_is_new_once_a_site_is_known() {
    // (days after the first event, what is said of it late) → told
    let cases = [(9, None, 1), (7, None, 0), (9, Some(5), 0), (9, Some(9), 1)];
    for (day, late, count) in cases {
        let (mut fleet, mut feed) = watched();
        hear(&mut fleet, &mut feed, pump(OTHER, day * DAY));
        expect(&fleet, "new-device", 0);
        if let Some(late) = late {
            fleet.hear(&mut feed, &[pump(OTHER, late * DAY)]);
        }
        settle(&mut fleet);
        expect(&fleet, "new-device", count);
        settle(&mut fleet);
        expect(&fleet, "new-device", count);
    }
}

#[test]
fn who_has_seen_one_new_device_has_not_seen_the_next() {
    let (mut fleet, mut feed) = watched();
    hear(&mut fleet, &mut feed, pump(OTHER, 9 * DAY));
    settle(&mut fleet);
    fleet.apply(Action::UpdateFinding(UpdateFinding {
        tenant: tenant(),
        finding: found(&fleet, "new-device").unwrap().id,
        expected: vec![],
        status: Some(Status::Ack),
        assignee: None,
        note: None,
        by: "admin".to_owned(),
    }));
    settle(&mut fleet);
    assert_eq!(found(&fleet, "new-device").unwrap().status, Status::Ack);
    hear(&mut fleet, &mut feed, pump("00:03:b1:00:00:03", 10 * DAY));
    settle(&mut fleet);
    assert_eq!(found(&fleet, "new-device").unwrap().status, Status::Open);
}

#[test]
fn after_a_restart_nothing_is_told_twice_or_forgotten() {
    let (mut fleet, mut feed) = watched();
    hear(&mut fleet, &mut feed, pump(OTHER, 9 * DAY));
    for _ in 0..4 {
        let mut bytes = Vec::new();
        fleet.state.write(&mut bytes).unwrap();
        fleet.state = State::read(&mut bytes.as_slice()).unwrap();
        fleet.now = fleet.now.plus(std::time::Duration::from_secs(60));
        fleet.apply(Action::Tick);
    }
    expect(&fleet, "new-device", 1);
}

#[test]
fn a_labelled_device_is_expected() {
    let (mut fleet, mut feed) = watched();
    hear(&mut fleet, &mut feed, pump(OTHER, 9 * DAY));
    let device = fleet.device(OTHER).id;
    let values = vec![(Field::Lifecycle, "approved".to_owned())];
    let label = Label { device, expected: vec![], speaker: Speaker::People, values };
    decide(&mut fleet, Intent::Label(label));
    settle(&mut fleet);
    expect(&fleet, "new-device", 0);
}

fn decide(fleet: &mut Fleet, intent: Intent) {
    let (by, reason) = ("admin".to_owned(), String::new());
    fleet.apply(Action::Decide(Decision { tenant: tenant(), by, reason, intent }));
}

/// A pump speaks over a service.
pub(super) fn speaks(seconds: u64, protocol: &'static str, peer: [u8; 4]) -> Event {
    let mut event = pump(PUMP, seconds);
    event.attributes.clear();
    event.service.as_mut().unwrap().protocol = Some(protocol.into());
    event.peer =
        Some(wardmesh_common::event::Peer { mac: None, ip: Some(peer.into()), port: None });
    event
}

#[test]
fn a_pump_that_speaks_in_a_new_way_is_news_and_a_server_is_none() {
    let (mut fleet, mut feed) = watched_at_v4();
    hear(&mut fleet, &mut feed, speaks(2 * DAY, "http", [10, 0, 0, 2]));
    settle(&mut fleet);
    hear(&mut fleet, &mut feed, speaks(9 * DAY, "http", [10, 0, 0, 3]));
    settle(&mut fleet);
    expect(&fleet, "new-service", 0);
    hear(&mut fleet, &mut feed, speaks(10 * DAY, "telnet", [10, 0, 0, 2]));
    settle(&mut fleet);
    expect(&fleet, "new-service", 1);
    // Within a day no more of it.
    hear(&mut fleet, &mut feed, speaks(10 * DAY + 600, "ftp", [10, 0, 0, 2]));
    settle(&mut fleet);
    expect(&fleet, "new-service", 1);
    // Days later it is, also of who says something new all the time.
    for minute in 0..5 {
        let restless = format!("dhcp.hostname=pump-{minute}");
        let mut event = speaks(12 * DAY + minute * 60, "ssh", [10, 0, 0, 2]);
        event.attributes = says(PUMP, 1, &[&restless]).attributes;
        hear(&mut fleet, &mut feed, event);
        fleet.apply(Action::Tick);
    }
    expect(&fleet, "new-service", 2);
    let told = &found(&fleet, "new-service").unwrap().detail["latest"];
    assert!(told.starts_with("ssh"), "{told}");
    let values = vec![(Field::Class, "pacs".to_owned())];
    let device = fleet.device(PUMP).id;
    let label = Label { device, expected: vec![], speaker: Speaker::People, values };
    decide(&mut fleet, Intent::Label(label));
    hear(&mut fleet, &mut feed, speaks(20 * DAY, "rdp", [10, 0, 0, 2]));
    settle(&mut fleet);
    expect(&fleet, "new-service", 2);
}

#[test]
fn the_first_of_a_fleet_that_speaks_to_somebody_outside_is_told() {
    let (mut fleet, mut feed) = watched_at_v4();
    hear(&mut fleet, &mut feed, speaks(DAY, "http", [8, 8, 8, 8]));
    settle(&mut fleet);
    hear(&mut fleet, &mut feed, speaks(9 * DAY, "http", [8, 8, 8, 8]));
    settle(&mut fleet);
    expect(&fleet, "new-outside-peer", 0);
    hear(&mut fleet, &mut feed, speaks(9 * DAY, "http", [8, 8, 4, 4]));
    settle(&mut fleet);
    expect(&fleet, "new-outside-peer", 1);
    hear(&mut fleet, &mut feed, speaks(10 * DAY, "http", [8, 8, 4, 4]));
    settle(&mut fleet);
    expect(&fleet, "new-outside-peer", 1);
    expect(&fleet, "new-site-peer", 0);
    // Another site has been watched for as long, and comes to speak to it.
    let mut west = fleet.feed(2);
    let elsewhere = |day: u64, peer| {
        let party = speaks(day * DAY, "http", peer);
        Event { device: pump(OTHER, 1).device, attributes: pump(OTHER, 1).attributes, ..party }
    };
    hear(&mut fleet, &mut west, elsewhere(10, [8, 8, 8, 8]));
    settle(&mut fleet);
    for _ in 0..2 {
        hear(&mut fleet, &mut west, elsewhere(19, [8, 8, 4, 4]));
        settle(&mut fleet);
    }
    expect(&fleet, "new-outside-peer", 1);
    expect(&fleet, "new-site-peer", 1);
    let site = &found(&fleet, "new-site-peer").unwrap().sites[0];
    assert_eq!(site.as_str(), "west");
}

#[test]
fn who_turns_into_something_else_or_comes_back_is_told() {
    let (mut fleet, mut feed) = watched();
    settle(&mut fleet);
    hear(&mut fleet, &mut feed, says(PUMP, 9 * DAY, &["medibus.model=Evita XL"]));
    settle(&mut fleet);
    expect(&fleet, "class-changed", 1);
    let values = vec![(Field::Lifecycle, "retired".to_owned())];
    let device = fleet.device(PUMP).id;
    let label = Label { device, expected: vec![], speaker: Speaker::People, values };
    decide(&mut fleet, Intent::Label(label));
    hear(&mut fleet, &mut feed, pump(PUMP, 9 * DAY + 3_600));
    settle(&mut fleet);
    expect(&fleet, "retired-device", 0);
    hear(&mut fleet, &mut feed, pump(PUMP, 12 * DAY));
    settle(&mut fleet);
    expect(&fleet, "retired-device", 1);
}

/// Its address names who registered the block; then it says who made it, in one spelling and in another.
#[test]
fn who_is_known_better_has_not_changed() {
    let (mut fleet, mut feed) = watched();
    settle(&mut fleet);
    for (day, maker) in [(9, "Philips"), (20, "Phillips Healthcare")] {
        let said = format!("lldp.inventory_manufacturer={maker}");
        hear(&mut fleet, &mut feed, says(PUMP, day * DAY, &[&said]));
        settle(&mut fleet);
        expect(&fleet, "class-changed", 0);
    }
}

#[test]
fn what_a_policy_does_not_allow_is_told() {
    let (mut fleet, mut feed) = watched();
    let allowed = vec![Allowed { protocol: Some(6), port: Some(104), outside: Some(false) }];
    let applies = vec![(Field::Class, "Infusion-Pump".to_owned())];
    let policy = Policy { name: "pumps".into(), applies, allowed };
    decide(&mut fleet, Intent::Allow(policy.clone()));
    hear(&mut fleet, &mut feed, speaks(3 * DAY, "x", [10, 0, 0, 2]));
    settle(&mut fleet);
    expect(&fleet, "policy-violated", 0);
    hear(&mut fleet, &mut feed, speaks(4 * DAY, "x", [8, 8, 8, 8]));
    settle(&mut fleet);
    expect(&fleet, "policy-violated", 1);
    // One that comes later holds for what was seen before.
    let (mut fleet, mut feed) = watched();
    hear(&mut fleet, &mut feed, speaks(4 * DAY, "x", [8, 8, 8, 8]));
    settle(&mut fleet);
    decide(&mut fleet, Intent::Allow(policy));
    settle(&mut fleet);
    expect(&fleet, "policy-violated", 1);
}

#[test]
fn one_of_many_equal_devices_that_differs_is_found_and_let_go() {
    let mut fleet = fleet_at(&["east", "west"]);
    let mut feeds = [fleet.feed(1), fleet.feed(2)];
    let equal = |number: u64, seconds, protocol: &'static str| {
        let station = format!("00:03:b1:00:01:{number:02x}");
        let said = ["sdc.manufacturer=BD", "sdc.model_name=PCU 8015", "sdc.firmware=12.1"];
        let mut event = says(&station, seconds, &said);
        event.service.as_mut().unwrap().protocol = Some(protocol.into());
        event
    };
    let count = |fleet: &Fleet| found(fleet, "unlike-its-kind").map(|finding| finding.status);
    for number in 0..4 {
        fleet.hear(&mut feeds[number as usize % 2], &[equal(number, 5, "sdc")]);
    }
    fleet.hear(&mut feeds[0], &[equal(0, 9, "telnet")]);
    settle(&mut fleet);
    assert_eq!(count(&fleet), None, "four are no kind");
    fleet.hear(&mut feeds[1], &[equal(5, 9, "sdc")]);
    settle(&mut fleet);
    let finding = found(&fleet, "unlike-its-kind").unwrap().clone();
    assert_eq!(finding.devices, [fleet.device("00:03:b1:00:01:00").id]);
    assert!(finding.title.contains("1 outlier among 5 BD PCU 8015 12.1"), "{}", finding.title);
    assert!(finding.title.contains("telnet"), "{}", finding.title);
    for number in 1..4 {
        fleet.hear(&mut feeds[number as usize % 2], &[equal(number, 20, "telnet")]);
    }
    settle(&mut fleet);
    assert_eq!(count(&fleet).map(|status| status.as_str()), Some("resolved"), "all do it now");
}

#[test]
fn equal_devices_differ_by_their_role_and_by_what_they_move_of_late() {
    let mut fleet = fleet_at(&["east", "west"]);
    let mut feeds = [fleet.feed(1), fleet.feed(2)];
    let station = |number: u64| format!("00:03:b1:00:01:{number:02x}");
    let flow = |number: u64, seconds, megabytes: u64| {
        let said = ["sdc.manufacturer=BD", "sdc.model_name=PCU 8015", "sdc.firmware=12.1"];
        let value = megabytes * 1_000_000;
        let counters = vec![Counter { key: "bytes".into(), value }];
        Event { kind: EventKind::Flow, counters, ..says(&station(number), seconds, &said) }
    };
    let mut hear = |fleet: &mut Fleet, day: u64, number: u64, event| {
        fleet.now = at(day * DAY + 60);
        fleet.hear(&mut feeds[number as usize % 2], &[event]);
    };
    for number in 0..6 {
        hear(&mut fleet, 0, number, flow(number, 5, 1));
    }
    settle(&mut fleet);
    assert!(found(&fleet, "unlike-its-kind").is_none());
    // A month's average would hide it.
    hear(&mut fleet, 30, 3, flow(3, 30 * DAY, 200));
    settle(&mut fleet);
    let title = found(&fleet, "unlike-its-kind").unwrap().title.clone();
    assert!(title.contains("moves 200 MB a day where the others move 1"), "{title}");
    // The client's port is another than the service's: this one is the server.
    let mut served = flow(4, 31 * DAY, 0);
    let ip = served.peer.and_then(|peer| peer.ip);
    served.peer = Some(Peer { mac: None, ip, port: Some(50_000) });
    served.service.as_mut().unwrap().port = Some(23);
    served.service.as_mut().unwrap().protocol = Some("telnet".into());
    hear(&mut fleet, 31, 4, served);
    settle(&mut fleet);
    let title = found(&fleet, "unlike-its-kind").unwrap().title.clone();
    assert!(title.contains("speaks telnet as server"), "{title}");
}
