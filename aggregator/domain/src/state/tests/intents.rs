//! What people decide outweighs what is seen, survives it, and can be taken back.

use wardmesh_common::id::DeviceId;

use super::super::State;
use super::super::command::Action;
use super::super::intents::{Decision, Intent};
use super::super::receipt::Receipt;
use super::super::testkit::*;
use crate::state::detection::suppressions::{SUPPRESSIONS_MAX, Scope, Suppress};
use crate::state::detection::v1::hunts::{Hit, Progress, Quarry};
use crate::state::inventory::assets::{ASSETS_MAX, Listed};
use crate::state::inventory::evidence::Field;
use crate::state::inventory::labels::{Label, Speaker};
use crate::state::inventory::merging::Assembly;
use crate::state::inventory::v1::assets::Listing;

const CARD: &str = "00:03:b1:00:00:01";
const RADIO: &str = "00:40:9d:00:00:02";

fn decide(fleet: &mut Fleet, intent: Intent) -> Receipt {
    let (by, reason) = ("admin".to_owned(), "seen on the ward".to_owned());
    fleet.apply(Action::Decide(Decision { tenant: tenant(), by, reason, intent })).receipt
}

fn label(device: DeviceId, expected: Vec<u64>, field: Field, value: &str) -> Intent {
    let values = vec![(field, value.to_owned())];
    Intent::Label(Label { device, expected, speaker: Speaker::People, values })
}

/// Two interfaces of one pump.
fn pump() -> (Fleet, Feed, [DeviceId; 2]) {
    let mut fleet = Fleet::at(&["east", "west"]);
    let mut feed = fleet.feed(1);
    let named = says(CARD, 5, &["dhcp.hostname=pump-7", "dhcp.vendor_class=Cisco AP"]);
    fleet.hear(&mut feed, &[named, from_ip(sighting(RADIO, 9), [10, 0, 0, 9])]);
    let ids = [CARD, RADIO].map(|station| fleet.device(station).id);
    (fleet, feed, ids)
}

#[test]
fn an_event_cannot_speak_for_people() {
    let (mut fleet, mut feed, _) = pump();
    fleet.hear(&mut feed, &[says(CARD, 9, &["people.said=infusion-pump", "link.mac=x"])]);
    assert!(fleet.device(CARD).evidence.iter().all(|known| !known.source.is_given()));
}

#[test]
fn devices_that_are_one_are_shown_as_one_until_they_are_split() {
    let (mut fleet, mut feed, [device, part]) = pump();
    let assembly = || Assembly { device, parts: vec![part] };
    assert_eq!(decide(&mut fleet, Intent::Merge(assembly())), Receipt::Accepted);
    fleet.hear(&mut feed, &[from_ip(says(RADIO, 20, &["arp.ip=10.0.0.10"]), [10, 0, 0, 10])]);
    let shown = |state: &State| {
        let tenant = tenant();
        let devices = state.devices(&tenant, None).filter_map(|device| state.shown(device));
        devices.map(|device| (device.macs().count(), device.ips.len())).collect::<Vec<_>>()
    };
    assert_eq!(shown(&fleet.state), [(2, 2)]);
    assert_eq!(fleet.state.whole_of(part), device);
    let mut bytes = Vec::new();
    fleet.state.write(&mut bytes).unwrap();
    let copy = State::read(&mut bytes.as_slice()).unwrap();
    assert_eq!(shown(&copy), [(2, 2)], "it survives a snapshot");
    // What is said of a part is said of the whole.
    decide(&mut fleet, label(part, vec![], Field::Name, "Pump 7"));
    assert_eq!(fleet.device(CARD).value(Field::Name), Some("Pump 7"));
    let nested = Assembly { device: part, parts: vec![device] };
    assert!(matches!(decide(&mut fleet, Intent::Merge(nested)), Receipt::Refused(_)));
    assert_eq!(decide(&mut fleet, Intent::Split(assembly())), Receipt::Accepted);
    assert_eq!(shown(&fleet.state), [(1, 0), (1, 2)]);
    assert!(matches!(decide(&mut fleet, Intent::Split(assembly())), Receipt::Refused(_)));
}

/// Whoever was restored from a snapshot sees the same device behind each part.
#[test]
fn whatever_is_merged_and_split_a_snapshot_says_the_same() {
    let mut fleet = Fleet::at(&["east"]);
    let mut feed = fleet.feed(1);
    let stations = (1..=7).map(|n| sighting(&format!("00:03:b1:00:00:{n:02x}"), n));
    fleet.hear(&mut feed, &stations.collect::<Vec<_>>());
    let ids: Vec<_> = fleet.devices().iter().map(|device| device.id).collect();
    let mut dice = Dice::new(5);
    let mut accepted = [0; 2];
    for _ in 0..400 {
        let [device, part] = [(); 2].map(|()| ids[dice.roll(7) as usize]);
        let splits = dice.roll(2) as usize;
        let parts = if splits == 1 && dice.roll(3) == 0 { vec![] } else { vec![part] };
        let assembly = Assembly { device, parts };
        let intent = [Intent::Merge, Intent::Split][splits](assembly);
        accepted[splits] += u32::from(decide(&mut fleet, intent) == Receipt::Accepted);
        let mut bytes = Vec::new();
        fleet.state.write(&mut bytes).unwrap();
        let copy = State::read(&mut bytes.as_slice()).unwrap();
        let wholes = |state: &State| ids.iter().map(|id| state.whole_of(*id)).collect::<Vec<_>>();
        assert_eq!(wholes(&fleet.state), wholes(&copy));
        let devices = fleet.devices();
        let shown: Vec<_> = devices.iter().filter_map(|device| fleet.state.shown(device)).collect();
        let macs = shown.iter().map(|device| device.macs().count()).sum::<usize>();
        assert_eq!(macs, ids.len(), "each is shown once");
    }
    assert!(accepted.iter().all(|count| *count > 20), "{accepted:?}");
}

#[test]
fn what_was_known_then_is_told_by_its_evidence() {
    let (mut fleet, mut feed, _) = pump();
    fleet.hear(&mut feed, &[says(CARD, 4_000, &["lldp.system_name=pump-8"])]);
    let device = fleet.device(CARD);
    assert_eq!(device.value(Field::Hostname), Some("pump-8"));
    let then = device.as_of(at(100)).unwrap();
    assert_eq!((then.value(Field::Hostname), then.last_seen), (Some("pump-7"), at(5)));
    assert_eq!(device.as_of(at(4)), None);
    let changes = device.history();
    assert_eq!(
        (changes[0].at, changes[0].what, &*changes[0].value),
        (at(4_000), "hostname", "pump-8")
    );
    assert!(changes.iter().any(|change| change.what == "site" && change.value == "east"));
}

#[test]
fn what_people_said_then_is_remembered() {
    let (mut fleet, _, _) = pump();
    let id = fleet.device(CARD).id;
    let begun = fleet.now;
    let at = |hour| begun.plus(std::time::Duration::from_hours(hour));
    // Saying it again changes nothing, and an empty value takes it back.
    for (hour, name) in [(1, "Pump 7"), (2, "Pump 8"), (3, "Pump 8"), (4, "")] {
        fleet.now = at(hour);
        decide(&mut fleet, label(id, vec![], Field::Name, name));
    }
    let device = fleet.device(CARD);
    let name = |hour| device.as_of(at(hour)).unwrap().value(Field::Name).map(str::to_owned);
    let names: Vec<_> = (0..=4).map(name).collect();
    let name = |name: &str| Some(name.to_owned());
    assert_eq!(names, [None, name("Pump 7"), name("Pump 8"), name("Pump 8"), None]);
    let changes = device.history();
    let said: Vec<_> = changes.iter().filter(|change| change.what == "name").collect();
    let said: Vec<_> = said.iter().map(|change| (change.at, &*change.value)).collect();
    assert_eq!(said, [(at(2), "Pump 8"), (at(1), "Pump 7")]);
    for hour in 5..90 {
        fleet.now = at(hour);
        decide(&mut fleet, label(id, vec![], Field::Name, &format!("Pump {hour}")));
    }
    assert!(fleet.device(CARD).history().len() < 50, "it is bounded");
}

#[test]
fn what_is_suppressed_is_counted_and_comes_back() {
    let (mut fleet, mut feed, _) = pump();
    let mut west = fleet.feed(2);
    fleet.hear(&mut west, &[sighting(CARD, 40_000)]);
    let shown = |fleet: &Fleet| {
        let finding = fleet.findings()[0];
        (fleet.state.status_of(finding).as_str(), fleet.state.pending_finding_count())
    };
    assert_eq!(shown(&fleet), ("open", 1));
    let until = fleet.now.plus(std::time::Duration::from_secs(60));
    let suppress = |scope| Intent::Suppress(Suppress { scope, until });
    assert!(matches!(decide(&mut fleet, suppress(Scope::default())), Receipt::Refused(_)));
    let east = Scope { site: Some(site("east")), ..Scope::default() };
    decide(&mut fleet, suppress(east));
    assert_eq!(shown(&fleet), ("open", 1), "it is about the west too");
    let rule = Scope { rule: Some("identity-moved".to_owned()), ..Scope::default() };
    decide(&mut fleet, suppress(rule.clone()));
    assert_eq!(shown(&fleet), ("suppressed", 0));
    fleet.hear(&mut feed, &[sighting(CARD, 80_000)]);
    assert_eq!(fleet.findings()[0].count, 3, "it is counted on");
    let number = fleet.state.suppressions(&tenant()).last().unwrap().number;
    assert_eq!(decide(&mut fleet, Intent::Lift(number)), Receipt::Accepted);
    assert_eq!(shown(&fleet), ("open", 1));
    decide(&mut fleet, suppress(rule));
    fleet.now = until;
    fleet.apply(Action::Tick);
    assert_eq!(shown(&fleet), ("open", 1), "it has ended");
}

#[test]
fn a_list_says_what_is_there_and_the_next_one_takes_its_place() {
    let (mut fleet, _, [device, _]) = pump();
    let entry = |tag: &str, device| Listed {
        asset_tag: tag.to_owned(),
        said: vec![(Field::Location, "ward 7".to_owned())],
        device,
        ..Listed::default()
    };
    let list = |list, assets| Intent::List(Listing { list, assets });
    decide(&mut fleet, list(1, vec![entry("T-1", Some(device)), entry("T-2", None)]));
    let known = fleet.device(CARD);
    assert_eq!(
        (known.value(Field::Location), known.value(Field::AssetTag)),
        (Some("ward 7"), Some("T-1"))
    );
    assert_eq!(fleet.state.assets(&tenant()).len(), 2);
    decide(&mut fleet, label(device, vec![], Field::Location, "ward 8"));
    decide(&mut fleet, list(2, vec![entry("T-1", Some(device))]));
    assert_eq!(fleet.device(CARD).value(Field::Location), Some("ward 8"), "people outweigh lists");
    assert_eq!(fleet.state.assets(&tenant()).len(), 1);
}

#[test]
fn former_lists_make_room() {
    let mut fleet = Fleet::at(&["east"]);
    let entries = |names: std::ops::Range<usize>| {
        names.map(|n| Listed { serial: format!("S-{n}"), ..Listed::default() }).collect()
    };
    let mut list = |number, names| {
        let listing = Listing { list: number, assets: entries(names) };
        let receipt = decide(&mut fleet, Intent::List(listing));
        let known = fleet.state.assets(&tenant()).len();
        (receipt == Receipt::Accepted, known)
    };
    assert_eq!(list(1, 0..ASSETS_MAX), (true, ASSETS_MAX));
    // Numbered by a clock that was ahead by years.
    assert_eq!(list(u64::MAX / 2, 4..ASSETS_MAX + 4), (true, ASSETS_MAX));
    assert!(!list(u64::MAX / 2, ASSETS_MAX + 4..ASSETS_MAX + 5).0, "it has no former entry left");
}

#[test]
fn what_has_ended_makes_room_and_one_tenant_leaves_some_to_the_others() {
    let mut fleet = Fleet::at(&["east"]);
    let until = fleet.now.plus(std::time::Duration::from_secs(3_600));
    let scope = Scope { rule: Some("identity-moved".to_owned()), ..Scope::default() };
    let suppress = Intent::Suppress(Suppress { scope, until });
    let mut held = 0;
    while decide(&mut fleet, suppress.clone()) == Receipt::Accepted {
        held += 1;
    }
    assert_eq!(held, SUPPRESSIONS_MAX / 4);
    let first = fleet.state.suppressions(&tenant()).next().unwrap().number;
    decide(&mut fleet, Intent::Lift(first));
    assert_eq!(decide(&mut fleet, suppress), Receipt::Accepted);
    assert_eq!(fleet.state.suppressions(&tenant()).count(), held);
}

#[test]
fn what_a_hunt_met_is_one_finding_for_each_sign() {
    let (mut fleet, _, [device, part]) = pump();
    let indicators = vec!["203.0.113.7".parse().unwrap()];
    decide(&mut fleet, Intent::Hunt(Quarry { indicators: indicators.clone(), since: None }));
    let hunt = fleet.state.applied();
    let hit = |place: &str, device| Hit {
        indicator: indicators[0].clone(),
        site: site(place),
        count: 3,
        first_seen: at(5),
        last_seen: at(9),
        devices: vec![device],
        evidence: Default::default(),
    };
    let report = |hits, done| Intent::Report(Progress { hunt, events: 10, hits, done });
    decide(&mut fleet, report(vec![hit("east", device)], false));
    fleet.define("north");
    let hits = vec![hit("east", device), hit("west", part), hit("north", device)];
    decide(&mut fleet, report(hits, true));
    let found = |rule| fleet.findings().into_iter().find(|finding| finding.rule == rule).unwrap();
    let finding = found("indicator-seen");
    assert_eq!(finding.count, 9);
    assert_eq!(
        finding.title,
        "Indicator 203.0.113.7 matched traffic of 2 devices at east, north, west"
    );
    assert!(found("campaign").title.starts_with("203.0.113.7 at 3 sites: first"));
    assert!(
        matches!(decide(&mut fleet, report(vec![], true)), Receipt::Refused(_)),
        "it has ended"
    );
    let known = fleet.state.hunts(&tenant()).next().unwrap();
    assert!(known.progress.done && known.progress.hits.len() == 3);
}
