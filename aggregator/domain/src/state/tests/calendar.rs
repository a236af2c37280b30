//! Steps of the calendar: nothing is deleted, revived or left in the future.

use std::time::Duration;

use super::super::calendar::CONFIRMED_AFTER;
use super::super::command::Action;
use super::super::intents::Intent;
use super::super::testkit::*;
use crate::documents::{Invitation, Kind};
use crate::state::Stored;
use crate::state::resources::credentials::{Grant, Role};
use crate::state::resources::documents::{Batch, Change};
use crate::state::resources::risk_history::RiskHistory;

const PUMP: &str = "00:03:b1:00:00:01";
const MONITOR: &str = "00:03:b1:00:00:02";
const HOUR: i64 = 3_600;
const YEAR: i64 = 365 * 24 * HOUR;

fn run(fleet: &mut Fleet, span: Duration) {
    fleet.now = fleet.now.plus(span);
    fleet.apply(Action::Tick);
}

fn see(fleet: &mut Fleet, feed: &mut Feed, station: &str) {
    // An event from the future counts as seen now.
    fleet.hear(feed, &[sighting(station, 100 * YEAR as u64)]);
}

fn grant(fleet: &mut Fleet, number: u8, life: Duration) {
    let until = fleet.state.at().plus(life);
    let name = String::new();
    fleet.decide(Intent::Grant(Grant {
        hash: [number; 32],
        role: Role::Viewer,
        sites: Vec::new(),
        name,
        until,
    }));
}

fn is_valid(fleet: &Fleet, number: u8) -> bool {
    fleet.state.credential(&[number; 32]).unwrap().holds(fleet.state.at())
}

fn invite(fleet: &mut Fleet, key: &str) {
    let until = fleet.state.at().plus(Duration::from_hours(72));
    let change = Change::put(key, Vec::new(), &Invitation::default()).expiring(until);
    fleet.decide(Intent::WriteDocuments(Batch::new(None, vec![change])));
}

#[test]
fn a_step_that_is_undone_leaves_dates_and_credentials_right() {
    for step in [600, 10 * HOUR, 30 * YEAR, -600, -10 * HOUR, -YEAR] {
        let mut fleet = Fleet::at(&["north"]);
        let mut feed = fleet.feed(1);
        let began = fleet.state.at();
        see(&mut fleet, &mut feed, PUMP);
        grant(&mut fleet, 1, Duration::from_hours(1));
        grant(&mut fleet, 2, Duration::ZERO);
        invite(&mut fleet, "early");

        fleet.step_clock(step);
        run(&mut fleet, Duration::from_secs(45));
        see(&mut fleet, &mut feed, MONITOR);
        invite(&mut fleet, "late");
        assert_eq!(is_valid(&fleet, 1), step < HOUR, "{step}");
        fleet.restart();
        fleet.step_clock(-step);

        let now = began.plus(Duration::from_secs(45));
        let times = fleet.state.times();
        assert_eq!([times.calendar, times.steady], [now; 2], "{step}");
        assert_eq!(fleet.device(PUMP).last_seen, began, "{step}");
        see(&mut fleet, &mut feed, MONITOR);
        assert_eq!(fleet.device(MONITOR).last_seen, now, "{step}");
        assert_eq!(fleet.state.credential(&[2; 32]).unwrap().grant.until, began, "{step}");
        let until = fleet.state.credential(&[1; 32]).unwrap().grant.until;
        assert_eq!(until, began.plus(Duration::from_hours(1)), "{step}");
        assert!(fleet.state.document(&tenant(), Invitation::NAME, "early").is_some(), "{step}");
        fleet.restart();
    }
}

#[test]
fn a_credential_never_outlives_its_date_or_its_running_time() {
    for seed in 0..20 {
        let mut dice = Dice::new(seed);
        let mut fleet = Fleet::at(&[]);
        let mut ran = Duration::ZERO;
        let mut ends = Vec::new();
        for number in 0..40 {
            let life = Duration::from_hours(1 + dice.roll(60));
            grant(&mut fleet, number, life);
            ends.push((fleet.state.at().plus(life), ran + life));
            let log = fleet.state.times().log;
            fleet.step_clock((dice.roll(81) as i64 - 40) * HOUR);
            assert!(fleet.state.times().log >= log);
            let span = Duration::from_mins(dice.roll(600));
            run(&mut fleet, span);
            ran += span;
            for (own, (date, running)) in (0..).zip(&ends) {
                let may_be_valid = fleet.state.at() < *date && ran < *running;
                let is_right = is_valid(&fleet, own) == may_be_valid;
                assert!(is_right || may_be_valid && own < number, "seed {seed}: {own} at {number}");
            }
        }
    }
}

#[test]
fn a_credential_that_expired_in_a_confirmed_outage_stays_expired() {
    let mut fleet = Fleet::at(&[]);
    grant(&mut fleet, 1, Duration::from_hours(30 * 24));
    fleet.step_clock(YEAR);
    run(&mut fleet, CONFIRMED_AFTER);
    fleet.step_clock(-YEAR);
    assert!(!is_valid(&fleet, 1));
}

#[test]
fn deletion_waits_for_a_day_of_running_time() {
    let mut fleet = Fleet::at(&["north"]);
    let record = |fleet: &mut Fleet| {
        fleet.decide(Intent::RecordRisk([(None, Default::default())].into()));
        RiskHistory::all(&fleet.state).next().unwrap().days[0].0
    };
    let first = record(&mut fleet);
    fleet.decide(Intent::SetSiteEnd((site("north"), Some(first.plus(30 * CONFIRMED_AFTER)))));
    fleet.step_clock(20 * YEAR);
    // A server that is switched off each night gets there too.
    for is_confirmed in [false, false, true] {
        run(&mut fleet, Duration::from_hours(8));
        assert_eq!(fleet.state.is_site_retired(&tenant(), &site("north")), is_confirmed);
        assert_eq!(record(&mut fleet) != first, is_confirmed);
        fleet.step_clock(16 * HOUR);
    }
}

#[test]
fn history_is_redated_only_once_a_doubtful_setback_has_lasted() {
    let mut fleet = Fleet::at(&["north"]);
    let mut feed = fleet.feed(1);
    see(&mut fleet, &mut feed, PUMP);
    let seen = fleet.device(PUMP).last_seen;
    fleet.step_clock(-YEAR);
    run(&mut fleet, CONFIRMED_AFTER / 2);
    assert_eq!(fleet.device(PUMP).last_seen, seen);
    assert!(fleet.state.sensor(sensor(1)).unwrap().is_silent(fleet.state.at()));
    run(&mut fleet, CONFIRMED_AFTER / 2);
    assert_eq!(fleet.device(PUMP).last_seen, fleet.state.at());
}
