//! Who is let in, who is not, and who has to wait: by tokens and keys, whatever certificates say.

use std::time::Duration;

use wardmesh_common::id::SensorId;
use wardmesh_common::wire::message::Reason;

use super::super::command::Action;
use super::super::intents::{Decision, Intent};
use super::super::receipt::{Admitted, Receipt};
use super::super::testkit::*;
use crate::state::sensing::enrolment::{GRACE, Invite, Redeem, Rekey};

const DAY: Duration = Duration::from_hours(24);

fn decide(fleet: &mut Fleet, intent: Intent) -> Receipt {
    let (by, reason) = ("somebody".to_owned(), String::new());
    fleet.apply(Action::Decide(Decision { tenant: tenant(), by, reason, intent })).receipt
}

/// Makes a token for the east, good for an hour; returns its number.
fn invite(fleet: &mut Fleet, uses: u32, replaces: Option<SensorId>) -> u64 {
    let until = fleet.now.plus(Duration::from_hours(1));
    let (site, name, approval) = (site("east"), "pump room".to_owned(), false);
    let invite = Invite { site, name, key: [1; 32], until, uses, replaces, approval };
    assert_eq!(decide(fleet, Intent::Invite(invite)), Receipt::Accepted);
    fleet.state.applied()
}

fn redeem(fleet: &mut Fleet, token: u64, key: u8, drawn: u8) -> Result<SensorId, String> {
    let (key, sensor, name) = ([key; 32], sensor(drawn), "machine".to_owned());
    match decide(fleet, Intent::Redeem(Redeem { token, key, sensor, name })) {
        Receipt::Admitted(Admitted { sensor, .. }) => Ok(sensor),
        Receipt::Refused(why) => Err(why),
        other => panic!("{other:?}"),
    }
}

fn rekey(fleet: &mut Fleet, sensor: SensorId, from: u8, to: u8) -> Receipt {
    decide(fleet, Intent::Rekey(Rekey { sensor, from: [from; 32], to: [to; 32] }))
}

fn refusal(fleet: &Fleet, id: SensorId, key: u8) -> Option<Reason> {
    let refused = fleet.state.sensor(id).unwrap().refusal(Some([key; 32]));
    refused.map(|(reason, _)| reason)
}

fn rules(fleet: &Fleet) -> Vec<&str> {
    fleet.findings().iter().map(|finding| finding.rule.as_str()).collect()
}

/// Security checklist C4.
#[test]
fn a_token_admits_as_many_as_it_says_and_the_same_machine_again() {
    let mut fleet = Fleet::at(&["east"]);
    let token = invite(&mut fleet, 2, None);
    assert_eq!(redeem(&mut fleet, token, 1, 11), Ok(sensor(11)));
    assert_eq!(redeem(&mut fleet, token, 1, 12), Ok(sensor(11)), "its answer was lost");
    assert_eq!(redeem(&mut fleet, token, 2, 13), Ok(sensor(13)));
    assert_eq!(rules(&fleet), [""; 0]);
    assert!(redeem(&mut fleet, token, 3, 14).unwrap_err().contains("another machine"));
    assert_eq!(rules(&fleet), ["token-reused"]);
    assert!(redeem(&mut fleet, token + 1, 3, 14).unwrap_err().contains("not known"));
    let late = invite(&mut fleet, 1, None);
    fleet.now = fleet.now.plus(Duration::from_hours(2));
    assert!(redeem(&mut fleet, late, 4, 15).unwrap_err().contains("expired"));
    let taken = invite(&mut fleet, 1, None);
    assert_eq!(decide(&mut fleet, Intent::Withdraw(taken)), Receipt::Accepted);
    assert!(redeem(&mut fleet, taken, 4, 15).unwrap_err().contains("withdrawn"));
}

/// Security checklist C3.
#[test]
fn only_the_keys_that_are_known_are_served() {
    let mut fleet = Fleet::at(&["east"]);
    let token = invite(&mut fleet, 1, None);
    let id = redeem(&mut fleet, token, 1, 11).unwrap();
    assert_eq!((refusal(&fleet, id, 1), refusal(&fleet, id, 2)), (None, Some(Reason::OtherKey)));
    assert!(matches!(rekey(&mut fleet, id, 2, 3), Receipt::Refused(_)));
    for _ in 0..2 {
        assert!(matches!(rekey(&mut fleet, id, 1, 3), Receipt::Admitted(_)));
    }
    assert_eq!((refusal(&fleet, id, 1), refusal(&fleet, id, 3)), (None, None));
    rekey(&mut fleet, id, 3, 4);
    assert_eq!(refusal(&fleet, id, 1), Some(Reason::OtherKey));
    let token = invite(&mut fleet, 1, Some(id));
    assert_eq!(redeem(&mut fleet, token, 5, 12), Ok(id), "its place is taken");
    assert_eq!((refusal(&fleet, id, 4), refusal(&fleet, id, 5)), (Some(Reason::OtherKey), None));
    decide(&mut fleet, Intent::Quarantine(id));
    assert_eq!(refusal(&fleet, id, 5), Some(Reason::Quarantined));
    decide(&mut fleet, Intent::Approve(id));
    assert_eq!(refusal(&fleet, id, 5), None);
    fleet.apply(Action::Revoke(id));
    assert_eq!(refusal(&fleet, id, 5), Some(Reason::Revoked));
    assert!(matches!(rekey(&mut fleet, id, 5, 6), Receipt::Refused(_)));
}

#[test]
fn who_does_not_renew_is_told_of_and_may_come_back_for_a_season() {
    let mut fleet = Fleet::at(&["east"]);
    let token = invite(&mut fleet, 1, None);
    let id = redeem(&mut fleet, token, 1, 11).unwrap();
    let pass = |fleet: &mut Fleet, days: u32| {
        fleet.now = fleet.now.plus(DAY * days);
        fleet.apply(Action::Tick);
    };
    pass(&mut fleet, 24);
    assert_eq!(rules(&fleet), [""; 0]);
    pass(&mut fleet, 2);
    assert_eq!(rules(&fleet), ["certificate-ends"]);
    fleet.now = fleet.now.plus(GRACE);
    assert!(matches!(rekey(&mut fleet, id, 1, 2), Receipt::Admitted(_)), "four days are left");
    pass(&mut fleet, 0);
    assert_eq!(fleet.findings()[0].status.to_string(), "resolved");
    fleet.now = fleet.now.plus(GRACE + 31 * DAY);
    assert!(matches!(rekey(&mut fleet, id, 2, 3), Receipt::Refused(_)));
}

#[test]
fn an_enrolled_sensor_that_runs_twice_has_to_wait_for_somebody() {
    let mut fleet = Fleet::at(&["east"]);
    let token = invite(&mut fleet, 1, None);
    let id = redeem(&mut fleet, token, 1, 11).unwrap();
    let (mut one, mut two) = (Feed::new(id, 10), Feed::new(id, 20));
    fleet.hello(&one, &[], "192.0.2.1:5000");
    fleet.hear(&mut one, &[sighting("00:03:b1:00:00:01", 1)]);
    fleet.hello(&two, &[], "192.0.2.2:6000");
    fleet.hear(&mut two, &[sighting("00:03:b1:00:00:01", 2)]);
    assert_eq!(refusal(&fleet, id, 1), None);
    fleet.hello(&one, &[&two], "192.0.2.1:5001");
    fleet.hear(&mut one, &[sighting("00:03:b1:00:00:01", 3)]);
    fleet.hear(&mut two, &[sighting("00:03:b1:00:00:01", 4)]);
    assert_eq!(rules(&fleet), ["sensor-cloned"]);
    assert_eq!(refusal(&fleet, id, 1), Some(Reason::Quarantined));
}
