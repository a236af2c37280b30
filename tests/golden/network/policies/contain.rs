//! The level `contain`, which closes only the usual paths of ransomware.

use super::acl::{Acl, flow};
use super::care::{OFFICE_PC, PUMP, has, hospital};
use super::*;

const CLOSED: [u16; 8] = [22, 23, 135, 139, 445, 3_389, 5_900, 5_985];

#[test]
fn it_closes_its_ports_and_passes_the_rest_also_as_a_downloadable_list() {
    let ward = hospital("infusion-pump", "contain").0;
    assert!(has(&ward.review()["cautions"], "kind", "no-office-zone"));
    ward.zone("10.20.3.0/24", "office");
    (0..20).for_each(|number| ward.zone(&format!("10.30.{}.0/24", 2 * number), "guest"));
    ward.approve_twice("p");
    assert!(has(&ward.review()["cautions"], "kind", "first-step"));
    for format in ["cisco-acl", "radius-dacl"] {
        let acl = Acl::of(&ward, format);
        for port in acl.ports().into_iter().filter(|port| *port > 0).chain(CLOSED) {
            let is_open =
                !matches!(port, 22 | 23 | 135..=139 | 445 | 3_389 | 5_900..=5_909 | 5_985 | 5_986);
            for (client, server, passes) in [
                (OFFICE_PC, PUMP, is_open),
                ("10.20.108.99", PUMP, is_open),
                (PUMP, OFFICE_PC, is_open),
                (PUMP, "10.30.38.9", is_open),
                (PUMP, "198.19.7.66", is_open),
                (PUMP, "10.20.108.99", true),
                (PUMP, "10.30.37.9", true),
            ] {
                let call = flow(client, server, "tcp", port);
                assert_eq!(acl.passes(call), passes, "{format}: {call:?}");
            }
        }
    }
}

#[test]
fn a_host_keeps_the_closed_service_that_it_used_in_that_direction() {
    let mut ward = Cluster::ward("lab-analyser");
    ward.talk(SERVER, DEVICE, 3_389);
    let policy =
        ward.ok("POST policies/p/learn", json!({"class": "lab-analyser", "level": "contain"}));
    let entries = policy["definition"]["entries"].as_array().unwrap();
    let learned = entries.iter().filter(|one| one["support"].is_object());
    assert_eq!(learned.map(|one| one["ports"].clone()).collect::<Value>(), json!(["3389"]));
    let simulation = ward.approve_twice("p");
    assert!(ward.passes("10.0.0.5", "10.0.0.10", 3_389));
    assert!(
        !ward.passes("10.0.0.5", "10.0.0.10", 22) && !ward.passes("10.0.0.6", "10.0.0.10", 3_389)
    );
    assert_eq!(column(&simulation["sites"][0]["levels"], "blocked"), json!([0, 0, 0, 0]));

    ward.answer(json!({"10.0.0.0/24": "network"}));
    ward.approve_twice("p");
    assert!(ward.passes("10.0.0.6", "10.0.0.10", 3_389));
}

#[test]
fn it_is_counted_apart_and_excuses_no_violation_of_an_allow_list() {
    let mut ward = Cluster::ward("lab-analyser");
    let figures = |ward: &Cluster| {
        let all = ward.list("figures");
        ["contained", "segmented"]
            .map(|key| all.iter().find(|one| one["key"] == key).unwrap()["value"].clone())
    };
    ward.ok("POST policies/first/learn", json!({"class": "lab-analyser", "level": "contain"}));
    ward.deploy("first");
    assert_eq!(figures(&ward), [1, 0]);
    ward.ok("POST policies/strict/learn", json!({"class": "lab-analyser", "level": "services"}));
    ward.deploy("strict");
    assert_eq!(figures(&ward), [0, 1]);

    ward.talk(DEVICE, STRANGER, 4_444);
    let violated = ward.raised("policy-violated");
    assert!(
        violated.len() == 1 && violated[0]["title"].to_string().contains("'strict'"),
        "{violated:?}"
    );
}
