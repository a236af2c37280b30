//! Events in, committed classifications out.

#![allow(clippy::unwrap_used)]

use std::time::Duration;

use wardmesh_common::event::{Event, Peer};
use wardmesh_domain::mud::Allowed;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::labels::{Label, Speaker};
use wardmesh_domain::state::inventory::merging::Assembly;
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::resources::packs::Pack;
use wardmesh_domain::state::resources::v1::policies::Policy;
use wardmesh_domain::state::testkit::*;

use super::*;
use crate::testkit::fleet_of_version;

mod baseline;
mod deviations;
mod devices;
mod routine;

const DAY: u64 = 86_400;
/// Its registrant suggests no class.
const STATION: &str = "00:1b:1b:00:00:01";
const OTHER: &str = "00:03:b1:00:00:02";
const PUMP: &str = "alaris.server=10.0.0.7";

/// A site that has been watched since the first day.
fn watched(version: u16) -> (Fleet, Feed) {
    let mut fleet = fleet_of_version(version, &["east"]);
    let mut feed = fleet.feed(1);
    fleet.hear(&mut feed, &[sighting(STATION, 1)]);
    (fleet, feed)
}

fn hear(fleet: &mut Fleet, feed: &mut Feed, day: u64, said: &[&str]) {
    fleet.now = at(day * DAY);
    fleet.hear(feed, &[says(STATION, day * DAY, said)]);
}

fn hear_unclassified(fleet: &mut Fleet, feed: &mut Feed, event: Event) -> Effects {
    let frame = feed.batch(&[event]);
    fleet.apply_alone(Action::Ingest(vec![feed.submission(frame)]))
}

/// What a new leader would commit first.
fn recheck(fleet: &Fleet) -> Vec<Action> {
    Profiler::default().take(&fleet.state).map(Work::run).unwrap_or_default()
}

fn settled_rules(fleet: &mut Fleet) -> Vec<String> {
    for _ in 0..3 {
        fleet.now = fleet.now.plus(Duration::from_secs(100));
        fleet.apply_alone(Action::Tick);
    }
    fleet.findings().iter().map(|finding| finding.rule.clone()).collect()
}

fn class(fleet: &Fleet) -> Option<&str> {
    fleet.device(STATION).value(Field::Class)
}

fn import(claims: &str) -> Intent {
    let text = format!(
        "version = 2\n[[rule]]\nkeys = ['acme.product']\nconfidence = 950\nsource = 'test'\n\
         cases = [{{ match = '^V', {claims}, example = 'V1' }}]"
    );
    Intent::ImportPack(Pack::new("acme".to_owned(), text).unwrap())
}

fn policy(field: Field, value: &str) -> Intent {
    let allowed = vec![Allowed { protocol: Some(6), port: Some(443), outside: None }];
    Intent::Allow(Policy { name: "p".into(), applies: vec![(field, value.to_owned())], allowed })
}

#[test]
fn apply_records_facts_and_stale_answers_are_dropped() {
    let (mut fleet, mut feed) = watched(2);
    hear_unclassified(&mut fleet, &mut feed, says(STATION, 2, &[PUMP]));
    let stale = recheck(&fleet).remove(0);
    hear_unclassified(&mut fleet, &mut feed, says(STATION, 3, &["acme.product=V1"]));
    assert_eq!(fleet.apply_alone(stale).refaceted.len(), 1, "it is queued again");
    assert_eq!(class(&fleet), None);
    fleet.apply_alone(recheck(&fleet).remove(0));
    assert_eq!(class(&fleet), Some("infusion-pump"));
    assert_eq!(fleet.state.audit_entries(&tenant(), None).count(), 0);
    let again = hear_unclassified(&mut fleet, &mut feed, says(STATION, 4, &[PUMP]));
    assert!(again.refaceted.is_empty() && recheck(&fleet).is_empty());
}

#[test]
fn a_pack_reclassifies_without_findings_and_survives_a_restart() {
    let (mut fleet, mut feed) = watched(2);
    hear(&mut fleet, &mut feed, 1, &[PUMP]);
    hear(&mut fleet, &mut feed, 2, &["acme.product=P1"]);
    fleet.now = at(20 * DAY);
    fleet.hear(&mut feed, &[says("02:00:00:00:00:01", 20 * DAY, &["acme.product=V1"])]);
    hear(&mut fleet, &mut feed, 20, &["acme.product=V1"]);
    // An unrelated fact arrives in the same round as the pack.
    hear_unclassified(&mut fleet, &mut feed, says(STATION, 20 * DAY + 9, &["acme.unit=1"]));
    fleet.decide(import("class = 'ventilator', vendor = 'Acme', model = 'Breeze'"));
    fleet.restart();
    assert_eq!(class(&fleet), Some("ventilator"));
    assert_eq!(fleet.device(STATION).class().unwrap().source.as_str(), "acme.product");
    assert!(recheck(&fleet).is_empty());
    assert_eq!(settled_rules(&mut fleet), [""; 0]);
    assert_eq!(fleet.decide(Intent::RemovePack("acme".to_owned())), Receipt::Accepted);
    assert_eq!(class(&fleet), Some("infusion-pump"));
    assert_eq!(settled_rules(&mut fleet), [""; 0]);
}

#[test]
fn refining_a_generic_class_is_history_and_no_finding() {
    let (mut fleet, mut feed) = watched(2);
    hear(&mut fleet, &mut feed, 2, &["hl7.system_type=MDC_DEV_UNHEARD_OF_MDS"]);
    hear(&mut fleet, &mut feed, 20, &["hl7.system_type=MDC_DEV_SYS_PT_VENT_MDS"]);
    assert_eq!(settled_rules(&mut fleet), [""; 0]);
    for (day, expected) in [(1, None), (3, Some("medical-device")), (21, Some("ventilator"))] {
        let then = fleet.device(STATION).as_of(at(day * DAY)).unwrap();
        assert_eq!(then.value(Field::Class), expected, "day {day}");
    }
    let history = fleet.device(STATION).history();
    let classes = history.iter().filter(|change| change.what == "class");
    assert!(classes.map(|change| &*change.value).eq(["ventilator", "medical-device"]));
}

#[test]
fn rules_wait_for_the_answer() {
    let (mut fleet, mut feed) = watched(2);
    fleet.decide(policy(Field::Class, "infusion-pump"));
    fleet.now = at(20 * DAY);
    let peer = Some(Peer { mac: None, ip: Some([8, 8, 4, 4].into()), port: None });
    let event = Event { peer, ..from_ip(says(OTHER, 20 * DAY, &[PUMP]), [10, 0, 0, 1]) };
    hear_unclassified(&mut fleet, &mut feed, event);
    assert_eq!(settled_rules(&mut fleet), [""; 0]);
    fleet.restart();
    fleet.apply_alone(recheck(&fleet).remove(0));
    let rules = settled_rules(&mut fleet);
    for rule in ["new-device", "new-outside-peer", "policy-violated"] {
        assert!(rules.iter().any(|raised| raised == rule), "{rule}: {rules:?}");
    }
}

#[test]
fn an_upgrade_keeps_evidence_classes_and_policies() {
    let (mut fleet, mut feed) = watched(1);
    hear(&mut fleet, &mut feed, 1, &["hl7.system_type=MDC_DEV_PUMP_INFUS_MDS", "dhcp.hostname=p7"]);
    let registrant = fleet.device(STATION).vendor().unwrap().value.clone();
    assert!(registrant.starts_with("Siemens AG"));
    fleet.decide(policy(Field::Vendor, &registrant));
    assert!(recheck(&fleet).is_empty());
    assert!(matches!(fleet.decide(import("class = 'printer'")), Receipt::Refused(_)));
    let before = fleet.device(STATION).evidence.clone();
    fleet.now = at(20 * DAY);
    fleet.decide(Intent::Upgrade(2));
    let device = fleet.device(STATION);
    assert_eq!(
        (class(&fleet), device.category()),
        (Some("infusion-pump"), Some(Category::Medical))
    );
    assert_eq!((device.value(Field::Vendor), &device.evidence), (Some("Siemens"), &before));
    assert_eq!(settled_rules(&mut fleet), ["policy-violated"]);
}

#[test]
fn labels_apply_and_end_without_the_classifier() {
    let (mut fleet, mut feed) = watched(2);
    hear(&mut fleet, &mut feed, 1, &[PUMP]);
    for (label, shown, category) in
        [("printer", "printer", Category::It), ("", "infusion-pump", Category::Medical)]
    {
        let (device, values) = (fleet.device(STATION).id, vec![(Field::Class, label.to_owned())]);
        let intent =
            Intent::Label(Label { device, expected: vec![], speaker: Speaker::People, values });
        fleet.apply_alone(intent.into_action(tenant()));
        assert_eq!(class(&fleet), Some(shown));
        fleet.apply_alone(recheck(&fleet).remove(0));
        assert_eq!(fleet.device(STATION).category(), Some(category));
    }
}

#[test]
fn a_merged_device_is_classified_as_a_whole() {
    let (mut fleet, mut feed) = watched(2);
    fleet.hear(&mut feed, &[sighting(OTHER, 2)]);
    let assembly =
        Assembly { device: fleet.device(STATION).id, parts: vec![fleet.device(OTHER).id] };
    fleet.decide(Intent::Merge(assembly.clone()));
    fleet.hear(&mut feed, &[says(OTHER, 3, &[PUMP])]);
    assert_eq!(class(&fleet), Some("infusion-pump"));
    fleet.decide(Intent::Split(assembly));
    assert_eq!(
        (class(&fleet), fleet.device(OTHER).value(Field::Class)),
        (None, Some("infusion-pump"))
    );
}

#[test]
fn firmware_follows_an_update_and_a_rollback() {
    let (mut fleet, mut feed) = watched(2);
    let mut profiler = Profiler::following(&fleet.state);
    for (day, version) in (1..).zip(["1.0", "2.0", "1.0", "3.0"]) {
        for hour in [0, 7, 14] {
            let seconds = day * DAY + hour * 3_600;
            let frame =
                feed.batch(&[says(STATION, seconds, &[&format!("sdc.firmware={version}")])]);
            profiler.apply(
                &mut fleet.state,
                &Command::new(at(seconds), Action::Ingest(vec![feed.submission(frame)])),
            );
        }
        assert_eq!(fleet.device(STATION).firmware(), Some(version), "day {day}");
    }
    assert_eq!(fleet.device(STATION).as_of(at(3 * DAY - 1)).unwrap().firmware(), Some("2.0"));
}

#[test]
fn facts_are_bounded_and_leave_out_sessions_people_and_relayed_values() {
    let (mut fleet, mut feed) = watched(2);
    let names = "dns.query=a.example.org|x.local|1.in-addr.arpa|b.org|c.org|d.org|e.org";
    hear(&mut fleet, &mut feed, 1, &[names, "kerberos.client=jo", "people.said=x", "tls.ja4=t13"]);
    hear(&mut fleet, &mut feed, 1, &["relay.kind=mdns", "mdns.hostname=far", "mdns.txt=md=X"]);
    let syntaxes = "dicom.abstract_syntax=1.2.840.10008.5.1.4.1.1.2|1.2.840.10008.1.1|1.3.6|1.2.840.10008.5.1.4.31";
    hear(&mut fleet, &mut feed, 1, &["dicom.role=scu", syntaxes]);
    let device = fleet.device(STATION);
    let values: Vec<_> = device.profile().facts.iter().map(|fact| fact.value()).collect();
    assert_eq!(values, ["example.org", "b.org", "c.org", "d.org", "mdns", "d5.1.4.31 s2"]);
    assert!(device.hostnames().is_empty());
    for day in 2..50 {
        hear(&mut fleet, &mut feed, day, &[&format!("acme.k{day}=a|{}|c", "é".repeat(200))]);
    }
    let facts = &fleet.device(STATION).profile().facts;
    assert_eq!((facts.len(), facts[63].key(), facts[63].value().len()), (64, "acme.k49", 256));
}

#[test]
fn a_recheck_reaches_every_device_in_bounded_rounds() {
    let (mut fleet, mut feed) = watched(2);
    for high in 0..9 {
        let events =
            (0..256).map(|low| says(&format!("00:03:b1:01:{high:02x}:{low:02x}"), 2, &[PUMP]));
        let frame = feed.batch(&events.collect::<Vec<_>>());
        fleet.apply_alone(Action::Ingest(vec![feed.submission(frame)]));
    }
    let (mut profiler, mut sizes) = (Profiler::default(), Vec::new());
    while let Some(work) = profiler.take(&fleet.state) {
        for action in work.run() {
            sizes.push(Command::new(fleet.now, action.clone()).length());
            fleet.apply_alone(action);
        }
    }
    assert!(fleet.devices().iter().all(|device| device.is_classified()));
    assert!(sizes.len() == 2 && sizes[0] < 100 * RECHECKED_MAX, "{sizes:?}");
}

/// Release 0.3.0 accepted a version at its first report.
#[test]
fn a_new_leader_keeps_an_accepted_update_until_the_old_version_is_reported_again() {
    for version in [3, 5] {
        let (mut fleet, mut feed) = watched(version);
        for day in 1..5 {
            hear(&mut fleet, &mut feed, day, &["hl7.firmware=1.0.0"]);
        }
        hear(&mut fleet, &mut feed, 5, &["hl7.firmware=90.0.0"]);
        let device = fleet.device(STATION);
        assert_eq!(device.firmware(), Some("1.0.0"));
        let is_updated = |device: &wardmesh_domain::state::inventory::devices::Device| {
            let said = |version| device.evidence.iter().find(|one| &*one.value == version).unwrap();
            device.has_accepted_update(said("1.0.0"), said("90.0.0"))
        };
        assert!(!is_updated(device));
        let knowledge = &Library::default().compile(&tenant(), Vec::new()).knowledge;
        let mut accepted = outcome::of(knowledge, device, Occasion::Relearning, None).outcome;
        let firmware = accepted.values.iter_mut().find(|one| one.field == Field::Software).unwrap();
        (firmware.text, firmware.since) = ("90.0.0".to_owned(), at(5 * DAY));
        let verdict = (device.id, device.input_hash(), Some(accepted));
        fleet.apply_alone(Intent::Classify(Verdicts::pack(vec![verdict])).into_action(tenant()));
        for action in recheck(&fleet) {
            fleet.apply(action);
        }
        assert_eq!(fleet.device(STATION).firmware(), Some("90.0.0"), "{version}");
        assert!(is_updated(fleet.device(STATION)), "{version}");
        hear(&mut fleet, &mut feed, 6, &["hl7.firmware=1.0.0"]);
        assert!(!is_updated(fleet.device(STATION)), "{version}");
        for action in recheck(&fleet) {
            fleet.apply(action);
        }
        assert_eq!(fleet.device(STATION).firmware(), Some("1.0.0"), "{version}");
    }
}
