//! The access that a restore ends, and the access that it leaves.

#![allow(clippy::unwrap_used)]

use super::*;
use crate::documents::find;
use crate::state::resources::credentials::Grant;
use crate::state::testkit::{Fleet, sensor, site, tenant};

fn grant(fleet: &mut Fleet, number: u8) -> u64 {
    let until = fleet.now.plus(Duration::from_hours(1));
    let grant = Grant {
        hash: [number; 32],
        role: Role::Viewer,
        sites: Vec::new(),
        name: number.to_string(),
        until,
    };
    fleet.decide(Intent::Grant(grant.clone()));
    grant.id()
}

fn put(fleet: &mut Fleet, id: &str, person: &Person) {
    fleet.decide(Intent::WriteDocuments(Batch::new(
        None,
        vec![Change::put(id, Vec::new(), person)],
    )));
}

#[test]
fn a_restore_ends_what_had_ended_and_nothing_else() {
    let mut fleet = Fleet::at(&["north", "south"]);
    let [revoked, _] = [1, 2].map(|number| grant(&mut fleet, number));
    let admin = Person { roles: vec![Role::Admin], ..Person::default() };
    ["left", "moved", "stayed", "back"].iter().for_each(|id| put(&mut fleet, id, &admin));
    let (mut backup, mut known) = (fleet.state.clone(), Revocations::default());
    assert!(known.follow(&fleet.state) && !known.follow(&fleet.state));

    fleet.decide(Intent::Rescind(revoked));
    fleet.apply(Action::Revoke(sensor(1)));
    let disabled = Person { is_disabled: true, generation: 1, ..admin.clone() };
    ["left", "back"].iter().for_each(|id| put(&mut fleet, id, &disabled));
    let moved = Person {
        roles: vec![Role::Analyst],
        sites: Some(vec![site("south")]),
        generation: 1,
        ..admin.clone()
    };
    put(&mut fleet, "moved", &moved);
    known.follow(&fleet.state);
    put(&mut fleet, "back", &Person { generation: 2, ..admin.clone() });
    known.follow(&fleet.state);
    assert!(!known.follow(&backup), "an earlier state of the cluster changes nothing");

    let file = known.encode();
    assert_eq!(Revocations::decode(&file[..file.len() - 1]), None);
    assert_eq!(Revocations::decode(&file).unwrap().carry_over(&mut backup).len(), 5);
    let valid = backup.credentials().filter(|one| one.holds(backup.at()));
    assert_eq!(Vec::from_iter(valid.map(|one| one.grant.name.as_str())), ["2"]);
    assert_eq!(
        [1, 2].map(|number| backup.sensor(sensor(number)).unwrap().revoked_at.is_some()),
        [true, false]
    );
    let person = |id| find::<Person>(&backup, &tenant(), id).unwrap().unwrap().value;
    assert_eq!(
        [person("left"), person("moved"), person("stayed")],
        [disabled, moved, admin.clone()]
    );
    assert_eq!(person("back"), Person { generation: 1, ..admin });
}
