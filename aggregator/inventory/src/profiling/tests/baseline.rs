//! The learning period, new routed devices, and the ageing of first-seen rows.

use wardmesh_common::event::Event;
use wardmesh_domain::state::command::{Action, Command};
use wardmesh_domain::state::detection::baseline::BASELINE_MAX;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::settings::LearningPeriod;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::testkit::*;

use super::deviations::{DAY, PUMP, expect, found, hear, pump, settle, speaks, watched_at_v4};
use crate::testkit::fleet_of_version;

const RULE: &str = "new-outside-peer";

fn call(fleet: &mut Fleet, feed: &mut Feed, day: u64, ip: [u8; 4], said: &[&str]) {
    let attributes = says(PUMP, 0, said).attributes;
    hear(fleet, feed, Event { attributes, ..speaks(day * DAY, "tls", ip) });
    settle(fleet);
}

#[test]
fn a_sites_learning_period_overrides_the_general_one() {
    for (general, own, day, count) in
        [(Some(1), None, 3, 1), (Some(1), Some(30), 20, 0), (None, None, 3, 0)]
    {
        let (mut fleet, mut feed) = watched_at_v4();
        for (site, days) in [(None, general), (Some(site("east")), own)] {
            fleet.decide(Intent::SetLearningPeriod(LearningPeriod {
                site,
                seconds: days.map(|days| days * DAY),
            }));
        }
        hear(&mut fleet, &mut feed, sighting("00:03:b1:00:00:02", day * DAY));
        call(&mut fleet, &mut feed, day, [8, 8, 8, 8], &[]);
        for rule in ["new-device", "new-service", RULE] {
            expect(&fleet, rule, count);
        }
    }
}

#[test]
fn a_routed_device_is_new_once() {
    let (mut fleet, mut feed) = watched_at_v4();
    for (day, host, count) in [(1, 1, 0), (1, 2, 0), (9, 1, 0), (9, 3, 1), (12, 3, 1)] {
        let attributes = says(PUMP, 0, &["ip.hops=1"]).attributes;
        let seen = from_ip(sighting("00:1b:54:00:00:01", day * DAY), [10, 7, 0, host]);
        hear(&mut fleet, &mut feed, Event { attributes, ..seen });
        settle(&mut fleet);
        expect(&fleet, "new-device", count);
    }
    let id = found(&fleet, "new-device").unwrap().devices[0];
    assert!(fleet.state.device(&tenant(), id).unwrap().has_ip([10, 7, 0, 3].into()));
}

#[test]
fn a_flood_of_addresses_neither_stops_detection_nor_erases_the_baseline() {
    let (mut fleet, mut feed) = watched_at_v4();
    [1, 3].into_iter().for_each(|day| call(&mut fleet, &mut feed, day, [8, 8, 8, 8], &[]));
    fleet.now = at(4 * DAY);
    for network in 0..12 {
        let flood: Vec<_> =
            (0..=255).map(|host| speaks(4 * DAY, "tls", [23, network, host, 1])).collect();
        fleet.hear(&mut feed, &flood);
    }
    fleet.restart();
    call(&mut fleet, &mut feed, 9, [8, 8, 8, 8], &[]);
    expect(&fleet, RULE, 0);
    call(&mut fleet, &mut feed, 9, [9, 9, 9, 9], &[]);
    expect(&fleet, RULE, 1);
    assert!(fleet.baseline_rows() <= BASELINE_MAX);
    assert_eq!(fleet.state.findings_refused(), 0);
}

#[test]
fn a_host_is_new_again_after_half_a_year_without_contact() {
    let (mut fleet, mut feed) = watched_at_v4();
    for (day, count) in [(1, 0), (150, 0), (300, 0), (490, 1)] {
        call(&mut fleet, &mut feed, day, [8, 8, 8, 8], &[]);
        expect(&fleet, RULE, count);
    }
}

#[test]
fn a_nameless_pool_is_low_and_another_network_is_not() {
    let (mut fleet, mut feed) = watched_at_v4();
    for (day, host) in [(1, 1), (2, 2), (9, 3)] {
        call(&mut fleet, &mut feed, day, [23, 0, 0, host], &[]);
    }
    assert_eq!(found(&fleet, RULE).unwrap().severity, Severity::Low);
    call(&mut fleet, &mut feed, 10, [23, 0, 1, 3], &[]);
    assert_eq!(found(&fleet, RULE).unwrap().severity, Severity::Medium);
}

#[test]
fn the_upgrade_keeps_the_baseline_and_what_was_about_to_be_reported() {
    let mut fleet = fleet_of_version(1, &["east"]);
    let mut feed = fleet.feed(1);
    fleet.hear(&mut feed, &[pump(PUMP, 1)]);
    call(&mut fleet, &mut feed, 2, [8, 8, 8, 8], &[]);
    hear(&mut fleet, &mut feed, speaks(9 * DAY, "tls", [9, 9, 9, 9]));
    let upgrade = Command { apply_version: 2, at: fleet.now, action: Action::Tick };
    fleet.state.apply(fleet.state.applied() + 1, &upgrade);
    fleet.restart();
    for ip in [[8, 8, 8, 8], [23, 0, 0, 1]] {
        call(&mut fleet, &mut feed, 10, ip, &["peer.name=updates.example"]);
    }
    expect(&fleet, RULE, 1);
    assert_eq!(found(&fleet, RULE).unwrap().detail["latest"], "9.9.9.9");
    call(&mut fleet, &mut feed, 11, [23, 0, 0, 1], &["tls.sni=Other.example"]);
    assert_eq!(found(&fleet, RULE).unwrap().detail["latest"], "other.example (23.0.0.1)");
}
