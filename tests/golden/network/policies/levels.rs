//! The three levels against care that 21 days of history lack. The expected results are model-labelled.

use std::path::Path;

use wardmesh_common::event::Event;

use super::acl::{Acl, flow};
use super::*;
use crate::network::field::lab_events;

const PUMP: &str = "10.20.1.21";

pub(super) fn events(file: &str) -> Vec<Event> {
    Sensor::Current.read(
        &Path::new(env!("CARGO_MANIFEST_DIR")).join("golden/network/policies/cases").join(file),
    )
}

pub(super) fn replay(ward: &mut Cluster, events: &[Event]) {
    ward.offline.advance(
        events.iter().map(|event| event.observed_at).max().unwrap().plus(Duration::from_mins(1)),
    );
    let sensor = ward.offline.sensor(&"a".parse().unwrap()).unwrap();
    ward.ingest(sensor, events);
}

fn replayed(history: &[Event]) -> Cluster {
    let mut ward = Cluster::at(history[0].observed_at);
    replay(&mut ward, history);
    ward
}

/// A cluster with the history of a case.
pub(super) fn with_history(case: &str) -> Cluster {
    let file = format!("{case}-history.pcap.gz");
    Cluster::prepared(&file, || replayed(&events(&file)))
}

pub(super) fn learned_from(history: &[Event], class: &str, level: &str) -> (Cluster, Value) {
    approved(replayed(history), class, level)
}

/// An approved policy `p`, and its simulation.
fn approved(ward: Cluster, class: &str, level: &str) -> (Cluster, Value) {
    assert_eq!(
        ward.ok("POST policies/p/learn", json!({"class": class, "level": level}))["level"],
        level
    );
    let simulation = ward.approve_twice("p");
    (ward, simulation)
}

pub(super) fn learned(case: &str, class: &str, level: &str) -> (Cluster, Value) {
    approved(with_history(case), class, level)
}

pub(super) fn deployed(case: &str, class: &str, level: &str) -> Cluster {
    let ward = learned(case, class, level).0;
    ward.ok("POST policies/p/confirm", json!({"site": "a", "format": "nftables"}));
    ward
}

pub(super) fn need<'a>(simulation: &'a Value, name: &str) -> &'a Value {
    simulation["sites"][0]["needs"]
        .as_array()
        .unwrap()
        .iter()
        .find(|one| one["need"] == name)
        .unwrap()
}

#[test]
fn at_boundary_care_passes_and_strangers_and_administration_do_not() {
    for (case, class, later) in [
        ("alarm-to-alarm-manager", "infusion-pump", flow(PUMP, "10.20.0.47", "tcp", 2_580)),
        ("new-unit-of-same-model", "patient-monitor", flow("10.20.4.60", PUMP, "tcp", 4_601)),
        ("second-archive", "ct-scanner", flow("10.20.2.21", "10.20.8.20", "tcp", 104)),
        ("monthly-drug-library", "infusion-pump", flow("10.20.0.20", PUMP, "tcp", 8_443)),
        ("discovery-after-restart", "patient-monitor", flow(PUMP, "239.255.255.250", "udp", 3_702)),
    ] {
        let (ward, simulation) = learned(case, class, "boundary");
        for format in ["cisco-acl", "radius-dacl"] {
            let acl = Acl::of(&ward, format);
            assert!(acl.passes(later), "{case}, {format}: {}", simulation["sites"][0]["bindings"]);
            let device = &acl.devices()[0].to_string();
            for stopped in [
                flow("10.20.9.9", device, "tcp", 23),
                flow("10.20.3.31", device, "tcp", 4_601),
                flow("10.20.0.20", device, "tcp", 3_389),
                flow("10.20.0.20", device, "udp", 161),
                flow("10.20.0.10", device, "tcp", 443),
                flow(device, "10.20.0.20", "tcp", 445),
                flow(device, "10.20.0.20", "udp", 161),
                flow(device, "198.19.7.66", "tcp", 443),
            ] {
                assert!(!acl.passes(stopped), "{case}, {format}: {stopped:?}");
            }
        }
        let levels = &simulation["sites"][0]["levels"];
        let reach = [
            &levels[0]["hosts_before"],
            &levels[0]["hosts_after"],
            &levels[1]["hosts_after"],
            &levels[2]["hosts_after"],
        ];
        assert!(
            reach.map(|one| one.as_u64().unwrap()).is_sorted_by(|one, next| one >= next)
                && reach[0] != reach[1],
            "{levels}"
        );
        ward.refuses(
            "GET policies/p/export?site=a&format=mud",
            Value::Null,
            "cannot hold the level boundary",
        );
    }
}

#[test]
fn an_open_need_names_the_hosts_that_serve_it_for_others() {
    for (case, class, name, hosts) in [
        ("alarm-to-alarm-manager", "infusion-pump", "alarms", json!(["10.20.0.47"])),
        ("second-archive", "ct-scanner", "second-archive", json!(["10.20.8.20"])),
        ("monthly-drug-library", "infusion-pump", "drug-libraries", json!([])),
    ] {
        let simulation = learned(case, class, "services").1;
        assert_eq!(
            [&need(&simulation, name)["status"], &need(&simulation, name)["hosts"]],
            [&json!("open"), &hosts]
        );
        assert!(
            simulation["sites"][0]["forecast"]["risks"].to_string().contains(name),
            "{simulation}"
        );
        assert_eq!(need(&learned(case, class, "boundary").1, name)["status"], "allowed");
    }
}

#[test]
fn an_approval_records_its_answers_and_the_rest_as_open() {
    let ward = learned("monthly-drug-library", "infusion-pump", "peers").0;
    let approve = |answers: Value| accepting(json!({"site": "a", "answers": answers}));
    ward.refuses("POST policies/p/approve", approve(json!({"coffee": "covered"})), "unknown need");
    ward.refuses("POST policies/p/approve", approve(json!({"alarms": "yes"})), "not-needed");
    let token = ward.token_for("another", "network-engineer", &[]);
    let answers = approve(json!({"alarms": "not-needed"}));
    assert_eq!(ward.request_as(Some(&token), "POST policies/p/approve", &answers).0, 200);
    let policy = ward.get("policies/p");
    let needs = &policy["sites"][0]["needs"];
    assert_eq!(
        [&needs[0]["need"], &needs[0]["answer"], &needs[1]["answer"]],
        ["alarms", "not-needed", "open"]
    );
    assert!(
        ward.ok("GET policies/p/export?site=a&format=nftables&enforce=true", Value::Null)
            .as_str()
            .unwrap()
            .contains(": not-needed.")
    );

    ward.ok("DELETE policies/p", Value::Null);
    ward.ok("POST policies/p/learn", json!({"class": "infusion-pump", "level": "services"}));
    ward.approve_twice("p");
    assert_eq!(ward.get("policies/p")["sites"][0]["needs"][0]["answer"], "open");
}

#[test]
fn a_cut_is_a_finding_and_its_traffic_can_be_allowed() {
    for (case, class, cut, severity) in [
        (
            "alarm-to-alarm-manager",
            "infusion-pump",
            flow(PUMP, "10.20.0.47", "tcp", 2_580),
            "critical",
        ),
        (
            "monthly-drug-library",
            "infusion-pump",
            flow("10.20.0.20", PUMP, "tcp", 8_443),
            "critical",
        ),
        ("second-archive", "ct-scanner", flow("10.20.2.21", "10.20.8.20", "tcp", 104), "high"),
    ] {
        let mut ward = deployed(case, class, "services");
        ward.call(cut, false);
        let finding = ward.checked("policy-interruption").expect(case);
        assert!(
            finding["severity"] == severity
                && finding["title"].as_str().unwrap().contains("policy 'p'"),
            "{finding}"
        );
        assert_eq!(ward.checked("policy-violated"), None, "{case}");

        ward.ok(&format!("POST findings/{}/allow", finding["id"].as_str().unwrap()), json!({}));
        assert_eq!(ward.approve_twice("p")["blocked"], json!([]), "{case}");
        let (acl, next_port) = (
            Acl::of(&ward, "cisco-acl"),
            acl::Flow { server: (cut.server.0, cut.server.1 + 1), ..cut },
        );
        assert!(acl.passes(cut) && !acl.passes(next_port), "{case}");
    }
}

#[test]
fn a_blocked_need_is_a_cut_even_if_it_was_declined_but_a_logon_is_maintenance() {
    let mut ward = deployed("monthly-drug-library", "infusion-pump", "boundary");
    ward.answer(json!({"vendor-service": "not-needed", "drug-libraries": "not-needed"}));
    ward.call(flow("10.20.0.20", PUMP, "tcp", 22), false);
    assert_eq!(ward.checked("policy-interruption"), None);
    assert_eq!(ward.checked("policy-violated").unwrap()["severity"], "low");
    ward.call(flow("10.20.0.77", PUMP, "tcp", 8_443), false);
    assert_eq!(ward.checked("policy-interruption").unwrap()["severity"], "critical");
}

#[test]
fn blocked_administration_is_a_violation_and_a_stranger_is_nothing() {
    let mut ward = deployed("monthly-drug-library", "infusion-pump", "boundary");
    ward.call(flow("10.20.3.31", PUMP, "tcp", 9_000), false);
    assert_eq!(ward.checked("policy-violated"), None);
    ward.call(flow("10.20.0.20", PUMP, "tcp", 445), false);
    assert!(ward.checked("policy-violated").is_some());
    assert_eq!(ward.checked("policy-interruption"), None);
}

#[test]
fn a_new_unit_is_cut_off_with_a_finding_until_it_is_approved() {
    let mut ward = deployed("new-unit-of-same-model", "patient-monitor", "services");
    replay(&mut ward, &events("new-unit-of-same-model-between.pcap"));
    let view = flow("10.20.4.60", PUMP, "tcp", 4_601);
    assert!(!Acl::of(&ward, "cisco-acl").passes(view));
    ward.call(view, false);
    let finding = ward.checked("policy-interruption").unwrap();
    ward.refuses(
        &format!("POST findings/{}/allow", finding["id"].as_str().unwrap()),
        json!({}),
        "simulate and approve it again",
    );
    ward.approve_twice("p");
    assert!(Acl::of(&ward, "cisco-acl").passes(view));
}

#[test]
fn a_late_nameless_internet_peer_of_one_unit_needs_a_decision() {
    for level in ["boundary", "services"] {
        let (ward, simulation) = learned("intruder-during-learning", "ct-scanner", level);
        assert_eq!(column(&simulation["sites"][0]["decisions"], "address"), json!(["198.19.7.66"]));
        assert!(!Acl::of(&ward, "cisco-acl").passes(flow(
            "10.20.2.22",
            "198.19.7.66",
            "tcp",
            8_443
        )));
    }
}

#[test]
fn igmp_passes_to_any_group() {
    let ward = learned("multicast-other-group", "patient-monitor", "services").0;
    for format in ["cisco-acl", "radius-dacl"] {
        let acl = Acl::of(&ward, format);
        let monitor = &acl.devices()[0].to_string();
        assert!(
            acl.passes(flow(monitor, "239.9.9.9", "2", 0))
                && acl.passes(flow(monitor, "224.0.0.22", "2", 0)),
            "{format}"
        );
        assert!(!acl.passes(flow(monitor, "10.20.0.77", "tcp", 445)), "{format}");
    }
}

#[test]
fn an_sdc_session_of_real_programs_survives_a_restart() {
    let mut ward = learned_from(&lab_events("sdc-learn"), "patient-monitor", "services").0;
    replay(&mut ward, &lab_events("sdc-restart"));
    let blocked = ward.ok("POST policies/p/simulate", json!({"site": "a"}))["blocked"].take();
    assert!(blocked.as_array().unwrap().iter().all(|one| one["protocol"] != "tcp"), "{blocked}");
}

#[test]
fn a_server_lists_the_policies_that_name_it() {
    let ward = deployed("monthly-drug-library", "infusion-pump", "services");
    for (ip, count) in [("10.20.0.20", 1), ("10.20.0.10", 1), ("10.20.3.31", 0)] {
        let id = ward.inventory().one("ips", ip)["id"].as_str().unwrap().to_owned();
        assert_eq!(ward.list(&format!("policies?peer={id}")).len(), count, "{ip}");
    }
}
