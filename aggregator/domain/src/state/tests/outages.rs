//! Silence is found, ends by itself, and is never taken for peace.
//!
//! These tests check apply version 4. Those of later versions count messages, in `sinks/tests/outages.rs` of the connectors.

use std::time::Duration;

use wardmesh_common::event::{Counter, Event, EventKind};

use super::super::command::Action;
use super::super::intents::Intent;
use super::super::receipt::Receipt;
use super::super::testkit::*;
use crate::state::sensing::enrolment::Invite;

fn health(frames: u64, seconds: u64) -> Event {
    let counters = vec![Counter { key: "frames".into(), value: frames }];
    Event { kind: EventKind::Health, counters, ..sighting("00:03:b1:00:00:01", seconds) }
}

/// Some minutes with a tick every ten seconds; one tick at least.
fn pass(fleet: &mut Fleet, minutes: u64) {
    for _ in 0..(6 * minutes).max(1) {
        fleet.now = fleet.now.plus(Duration::from_secs(10));
        fleet.apply(Action::Tick);
    }
}

fn told(fleet: &Fleet) -> Vec<String> {
    let told = fleet.findings().into_iter();
    let mut told: Vec<_> =
        told.map(|one| format!("{} {} {}", one.rule, one.status, one.count)).collect();
    told.sort();
    told
}

#[test]
fn a_silent_sensor_and_a_site_without_any_are_told_until_they_are_heard() {
    let mut fleet = Fleet::of_version(4, &["east", "west"]);
    fleet.enrol(3, "east");
    fleet.open(3, 3, &[]);
    let mut feeds = [fleet.feed(1), fleet.feed(3)];
    feeds.iter_mut().for_each(|feed| fleet.hear(feed, &[health(1, 5)]));
    pass(&mut fleet, 5);
    assert_eq!(told(&fleet), [""; 0], "not yet, and nobody was ever heard in the west");
    fleet.hear(&mut feeds[0], &[health(1, 9)]);
    pass(&mut fleet, 1);
    assert_eq!(told(&fleet), ["sensor-silent open 1"]);
    pass(&mut fleet, 5);
    assert_eq!(told(&fleet), ["sensor-silent open 1", "sensor-silent open 1", "site-blind open 2"]);
    fleet.hear(&mut feeds[1], &[health(1, 10)]);
    pass(&mut fleet, 0);
    assert_eq!(
        told(&fleet),
        ["sensor-silent open 1", "sensor-silent resolved 1", "site-blind resolved 1"]
    );
    pass(&mut fleet, 6);
    assert!(told(&fleet).contains(&"sensor-silent open 2".to_owned()), "it is opened again");
}

#[test]
fn a_sensor_without_frames_is_blind() {
    let mut fleet = Fleet::of_version(4, &["east"]);
    let mut feed = fleet.feed(1);
    fleet.hear(&mut feed, &[health(1, 5)]);
    for minute in 0..16 {
        pass(&mut fleet, 1);
        fleet.hear(&mut feed, &[health(0, 10 + minute)]);
    }
    pass(&mut fleet, 0);
    assert_eq!(told(&fleet), ["sensor-blind open 1", "site-blind open 1"]);
    fleet.hear(&mut feed, &[health(7, 30)]);
    pass(&mut fleet, 0);
    assert_eq!(told(&fleet), ["sensor-blind resolved 1", "site-blind resolved 0"]);
}

#[test]
fn a_sensor_that_is_replaced_leaves_no_outage_behind() {
    let mut fleet = Fleet::of_version(4, &["east"]);
    let mut feed = fleet.feed(1);
    fleet.hear(&mut feed, &[health(1, 5)]);
    pass(&mut fleet, 6);
    assert_eq!(told(&fleet), ["sensor-silent open 1", "site-blind open 1"]);
    fleet.apply(Action::Revoke(sensor(1)));
    assert_eq!(told(&fleet), ["sensor-silent resolved 1", "site-blind resolved 0"]);
    fleet.enrol(2, "east");
    fleet.open(2, 2, &[]);
    let mut next = Feed::new(sensor(2), 2);
    fleet.hear(&mut next, &[health(0, 400)]);
    pass(&mut fleet, 14);
    for minute in 0..3 {
        fleet.hear(&mut next, &[health(0, 1_300 + minute)]);
        pass(&mut fleet, 1);
    }
    let told = told(&fleet);
    assert!(told.contains(&"sensor-blind open 1".to_owned()), "it never heard a frame: {told:?}");
}

#[test]
fn a_cluster_that_was_away_blames_no_sensor() {
    let mut fleet = Fleet::of_version(4, &["east"]);
    let mut feed = fleet.feed(1);
    fleet.hear(&mut feed, &[health(1, 5)]);
    pass(&mut fleet, 1);
    fleet.now = fleet.now.plus(Duration::from_hours(2));
    pass(&mut fleet, 4);
    assert_eq!(told(&fleet), [""; 0], "it has five minutes to come back");
    pass(&mut fleet, 2);
    assert_eq!(told(&fleet), ["sensor-silent open 1", "site-blind open 1"]);
}

#[test]
fn an_outage_of_the_cluster_resolves_nothing() {
    let mut fleet = Fleet::of_version(4, &["east"]);
    let mut feed = fleet.feed(1);
    for minute in 0..17 {
        fleet.hear(&mut feed, &[health(0, minute)]);
        pass(&mut fleet, 1);
    }
    pass(&mut fleet, 6);
    let all = ["sensor-blind open 1", "sensor-silent open 1", "site-blind open 1"];
    assert_eq!(told(&fleet), all);
    fleet.now = fleet.now.plus(Duration::from_mins(10));
    pass(&mut fleet, 1);
    assert_eq!(told(&fleet), all);
    fleet.hear(&mut feed, &[health(3, 30)]);
    pass(&mut fleet, 0);
    assert!(told(&fleet).iter().all(|one| one.contains("resolved")));
}

#[test]
fn a_site_past_its_end_date_is_retired_and_never_blind() {
    let mut fleet = Fleet::of_version(4, &["fair", "main"]);
    for number in [1, 2] {
        fleet.hear(&mut fleet.feed(number), &[sighting(&format!("00:03:b1:00:00:0{number}"), 5)]);
    }
    let end = fleet.now.plus(Duration::from_mins(2));
    let invite = Intent::Invite(Invite {
        site: site("fair"),
        name: String::new(),
        key: [1; 32],
        until: at(999_999),
        uses: 1,
        replaces: None,
        approval: false,
    });
    assert_eq!(fleet.decide(invite.clone()), Receipt::Accepted);
    fleet.decide(Intent::SetSiteEnd((site("fair"), Some(end))));
    fleet.restart();
    pass(&mut fleet, 10);
    assert_eq!(fleet.state.sensor(sensor(1)).unwrap().revoked_at, Some(end));
    assert!(fleet.state.tokens(&tenant()).all(|token| token.withdrawn));
    assert_eq!(told(&fleet), ["sensor-silent open 1", "site-blind open 1"]);
    assert!(fleet.findings().iter().all(|one| one.sites == [site("main")]));
    assert_eq!(fleet.devices().len(), 2);
    assert!(matches!(fleet.decide(invite), Receipt::Refused(_)));
    assert!(matches!(fleet.enrol(3, "fair"), Receipt::Refused(_)));

    fleet.decide(Intent::RetireSite(site("main")));
    assert!(
        fleet.findings().iter().all(|one| !one.status.is_pending() && !one.title.contains("again"))
    );
    fleet.decide(Intent::ReopenSite(site("fair")));
    pass(&mut fleet, 1);
    assert_eq!(fleet.enrol(3, "fair"), Receipt::Accepted);
}

#[test]
fn broadcasts_alone_are_no_sight_from_version_6() {
    for (version, unicast, is_blind) in [(6, 0, true), (6, 1, false), (5, 0, false)] {
        let mut fleet = Fleet::of_version(version, &["east"]);
        let mut feed = fleet.feed(1);
        for minute in 0..18 {
            let mut report = health(30, minute * 60);
            report
                .counters
                .push(Counter { key: wardmesh_common::doctor::MIRRORED.into(), value: unicast });
            fleet.hear(&mut feed, &[sighting("00:03:b1:00:00:02", minute * 60), report]);
            pass(&mut fleet, 1);
        }
        let told = told(&fleet);
        assert_eq!(told.iter().any(|one| one.contains("blind open")), is_blind, "{told:?}");
    }
}

#[test]
fn a_retired_sites_sensor_delivers_its_spool_and_nothing_later() {
    use wardmesh_common::wire::message::Reason;

    use crate::state::receipt::BatchReceipt;

    let mut fleet = Fleet::at(&["main"]);
    let mut feed = fleet.feed(1);
    feed.sealed_at = fleet.now;
    let spooled = feed.batch(&[sighting("00:03:b1:00:00:01", 0)]);
    fleet.decide(Intent::RetireSite(site("main")));
    assert_eq!(fleet.state.connection_refusal(sensor(1), None), None);
    assert_eq!(fleet.submit(&feed, spooled), BatchReceipt::Applied);
    feed.sealed_at = fleet.now.plus(std::time::Duration::from_secs(1));
    let later = feed.batch(&[sighting("00:03:b1:00:00:02", 0)]);
    assert_eq!(fleet.submit(&feed, later), BatchReceipt::Rejected(Reason::Revoked));
    assert!(fleet.state.connection_refusal(sensor(1), None).is_some());
}
