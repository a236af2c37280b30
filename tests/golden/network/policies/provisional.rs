//! An intruder's PC that queries the archive gains nothing from its new class. The captures are of real programs.

use super::*;
use crate::network::field::lab_events;

pub(super) const INTRUDER: &str = "10.20.30.163";

/// A site in which the PC has swept the clinical subnet, tried a password on 20 accounts and fetched studies.
pub(super) fn attacked() -> Cluster {
    after(&["baseline", "sweep", "one-move"])
}

fn after(captures: &[&str]) -> Cluster {
    let mut ward = Cluster::at(lab_events("baseline")[0].observed_at);
    let sensor = ward.add_sensor("a");
    for &name in captures {
        let events = lab_events(name);
        ward.offline.advance(events.iter().map(|event| event.observed_at).max().unwrap());
        ward.ingest(sensor, &events);
        if name == "baseline" { ward.offline.end_learning() } else { ward.offline.settle() }
    }
    ward
}

#[test]
fn a_query_after_its_attacks_does_not_shield_the_intruder_from_a_block() {
    let ward = attacked();
    for rule in ["host-scan", "password-attack", "incident"] {
        let propose =
            format!("POST findings/{}/block", ward.raised(rule)[0]["id"].as_str().unwrap());
        let block = ward.ok(&propose, json!({"duration": "4h"}));
        assert_eq!(
            block["definition"]["bindings"]["a"]["role:offender"],
            json!([INTRUDER]),
            "{rule}: {block}"
        );
    }
}

#[test]
fn an_attacker_that_a_person_calls_a_viewer_is_blocked_only_by_choice() {
    let ward = attacked();
    let id = ward.inventory().one("ips", INTRUDER)["id"].as_str().unwrap().to_owned();
    let question = &ward.list("questions?kind=provisional-class")[0];
    let path = question["write"]["path"].as_str().unwrap().trim_start_matches('/');
    for body in
        wardmesh_console::answers::bodies(question, &["imaging-workstation"], &[&id]).unwrap()
    {
        ward.ok(&format!("POST {path}"), body);
    }
    let finding = &ward.raised("password-attack")[0]["id"];
    let propose = format!("POST findings/{}/block", finding.as_str().unwrap());
    ward.refuses(&propose, json!({}), &format!("--peer {INTRUDER}"));
    ward.ok(&propose, json!({"peer": INTRUDER}));
}

#[test]
fn before_its_query_the_intruder_is_blocked_by_its_incident_and_no_victim_is() {
    let ward = after(&["baseline", "sweep"]);
    for rule in ["host-scan", "password-attack", "incident"] {
        let block = ward.ok(
            &format!("POST findings/{}/block", ward.raised(rule)[0]["id"].as_str().unwrap()),
            json!({}),
        );
        assert_eq!(
            block["definition"]["bindings"]["a"]["role:offender"],
            json!([INTRUDER]),
            "{rule}"
        );
    }
}

#[test]
fn no_learned_policy_admits_the_intruder() {
    let ward = attacked();
    for level in ["boundary", "peers", "services"] {
        ward.ok("POST policies/p/learn", json!({"class": "pacs", "level": level}));
        let simulation = ward.approve_twice("p");
        assert_eq!(
            column(&simulation["sites"][0]["decisions"], "address"),
            json!([INTRUDER]),
            "{level}"
        );
        let acl = acl::Acl::of(&ward, "cisco-acl");
        for call in [
            acl::flow(INTRUDER, "10.20.10.20", "tcp", 4_242),
            acl::flow("10.20.10.20", INTRUDER, "tcp", 11_112),
        ] {
            assert!(!acl.passes(call), "{level}: {call:?}");
        }
    }
}
