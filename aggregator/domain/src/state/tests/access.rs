//! Who may ask, who did what, and what of a device is seen at some sites only.

use std::borrow::Cow;
use std::time::Duration;

use wardmesh_common::event::{Counter, Event};
use wardmesh_common::id::TenantId;

use super::super::audit::BEGINNING;
use super::super::command::{Action, Command, Signed};
use super::super::intents::{Decision, Intent, Note};
use super::super::receipt::Receipt;
use super::super::testkit::*;
use crate::state::inventory::devices::Device;
use crate::state::resources::credentials::{CREDENTIALS_MAX, Grant, Role};

fn decide(fleet: &mut Fleet, tenant: &TenantId, intent: Intent) -> Receipt {
    let (tenant, by, reason) = (tenant.clone(), "admin".to_owned(), String::new());
    fleet.apply(Action::Decide(Decision { tenant, by, reason, intent })).receipt
}

fn grant(number: u64, until: u64) -> Intent {
    let mut hash = [0; 32];
    hash[..8].copy_from_slice(&number.to_be_bytes());
    let (role, sites, name) = (Role::Viewer, vec![site("east")], "x".to_owned());
    Intent::Grant(Grant { hash, role, sites, name, until: at(until) })
}

/// Security checklist C31: each tenant's entries are a chain, whatever others do in between.
#[test]
fn every_entry_has_the_hash_of_the_one_before() {
    let mut fleet = Fleet::at(&["east"]);
    let other: TenantId = "other".parse().unwrap();
    let note = |about: u8| {
        Intent::Note(Note {
            what: "denied".into(),
            about: about.to_string(),
            detail: String::new(),
        })
    };
    for about in 0..6 {
        let whose = if about % 3 == 0 { other.clone() } else { tenant() };
        decide(&mut fleet, &whose, note(about));
    }
    let (by, from) = ("jo".to_owned(), "192.0.2.7".to_owned());
    let action = Action::Revoke(sensor(1));
    fleet.apply(Action::Signed(Box::new(Signed { tenant: tenant(), by, from, action })));
    let latest = fleet.state.audit_entries(&tenant(), None).next().unwrap();
    assert_eq!((latest.what.as_str(), latest.from.as_str()), ("revoke", "192.0.2.7"));
    for (whose, count) in [(tenant(), 5), (other, 2)] {
        let mut deeds: Vec<_> = fleet.state.audit_entries(&whose, None).collect();
        deeds.reverse();
        assert_eq!(
            deeds.iter().map(|deed| deed.place).collect::<Vec<_>>(),
            (1..=count).collect::<Vec<_>>()
        );
        assert_eq!(deeds[0].previous, BEGINNING);
        assert!(deeds.windows(2).all(|pair| pair[1].previous == pair[0].hash()));
        assert_eq!(fleet.state.audit_entries(&whose, Some(2)).count(), 1);
    }
}

#[test]
fn credentials_that_ended_make_room() {
    let mut fleet = Fleet::at(&["east"]);
    for number in 1..=CREDENTIALS_MAX as u64 {
        assert_eq!(decide(&mut fleet, &tenant(), grant(number, 90_000)), Receipt::Accepted);
    }
    assert!(
        matches!(decide(&mut fleet, &tenant(), grant(1, 90_000)), Receipt::Refused(_)),
        "twice"
    );
    let one_more = grant(9_999, 200_000);
    assert!(matches!(decide(&mut fleet, &tenant(), one_more.clone()), Receipt::Refused(_)));
    assert_eq!(
        decide(&mut fleet, &"other".parse().unwrap(), Intent::Rescind(7)),
        Receipt::NotFound
    );
    assert_eq!(decide(&mut fleet, &tenant(), Intent::Rescind(7)), Receipt::Accepted);
    assert_eq!(decide(&mut fleet, &tenant(), one_more), Receipt::Accepted);
    assert_eq!(fleet.state.credentials().count(), CREDENTIALS_MAX);
    fleet.now = fleet.now.plus(Duration::from_hours(24));
    assert_eq!(fleet.state.credentials().filter(|one| one.holds(fleet.now)).count(), 1);
    let mut bytes = Vec::new();
    fleet.state.write(&mut bytes).unwrap();
    let read = super::super::State::read(&mut bytes.as_slice()).unwrap();
    assert_eq!(read.credentials().count(), CREDENTIALS_MAX);
    let bytes = Command::new(fleet.now, Action::Tick).encode().unwrap();
    assert!(Command::decode(bytes).is_ok());
}

/// Security checklist C14.
#[test]
fn of_a_device_that_travelled_only_what_was_seen_here_is_shown() {
    const PUMP: &str = "00:03:b1:00:00:01";
    let mut fleet = Fleet::at(&["east", "west"]);
    let (mut feed, mut west) = (fleet.feed(1), fleet.feed(2));
    let said = |seconds, name: &str, ip| from_ip(says(PUMP, seconds, &[name]), ip);
    fleet.hear(&mut feed, &[said(10, "dhcp.hostname=east-7", [10, 1, 0, 1])]);
    fleet.hear(&mut west, &[said(9_000, "dhcp.hostname=west-7", [10, 2, 0, 1])]);
    let device = fleet.device(PUMP);
    let shown = |name| Device::within(Cow::Borrowed(device), &[site(name)]);
    let east = shown("east").unwrap();
    assert_eq!((east.hostnames(), east.ips.len(), east.events), (vec!["east-7"], 1, 1));
    let west = shown("west").unwrap();
    assert_eq!((west.hostnames(), west.first_site.as_str()), (vec!["west-7"], "west"));
    assert_eq!((west.first_seen, west.first_sensor), (at(9_000), sensor(2)));
    assert!(!format!("{west:?}").contains("east"));
    let tag = fleet.state.hash_of(&west);
    let seen = west.into_owned();
    assert!(shown("north").is_none());
    let both = Device::within(Cow::Borrowed(device), &[site("east"), site("west")]);
    assert!(matches!(both, Some(Cow::Borrowed(_))));
    // Nor does a tag of the answer tell when it does something elsewhere.
    let flows =
        [("bytes", 9_000), ("packets", 9)].map(|(key, value)| Counter { key: key.into(), value });
    let busy =
        Event { counters: flows.to_vec(), ..said(10, "dhcp.hostname=east-7", [10, 1, 0, 1]) };
    fleet.hear(&mut feed, &[busy]);
    let west = Device::within(Cow::Borrowed(fleet.device(PUMP)), &[site("west")]).unwrap();
    assert_eq!(*west, seen);
    assert_eq!(fleet.state.hash_of(&west), tag);
}
