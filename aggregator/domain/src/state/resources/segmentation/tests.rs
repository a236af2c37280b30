//! The stored form of policies, and the move of a version 1 policy.

use std::net::IpAddr;

use wardmesh_common::id::{DeviceId, MintedId};

use super::*;
use crate::mud::Allowed;
use crate::state::actor::Actor;
use crate::state::intents::Intent;
use crate::state::inventory::evidence::Field;
use crate::state::resources::v1::policies::Policy;
use crate::state::storage::record::Record;
use crate::state::testkit::{Fleet, at, site, tenant};
use crate::state::{Feature, Stored};

fn draft() -> Draft {
    let entry = Entry::new(Verdict::Allow, Direction::Inbound, Peer::role("pacs"))
        .on(Protocol::TCP, Some(Ports::one(104)));
    Draft {
        definition: Definition { entries: vec![entry], ..Definition::default() },
        ..Draft::default()
    }
}

/// One of each intent, for the fixture of the command codec.
pub(in crate::state) fn intents() -> [Intent; 7] {
    let (device, ip) = (DeviceId(MintedId(7)), IpAddr::from([10, 0, 0, 5]));
    let change =
        |step| Intent::ChangePolicy(PolicyChange { name: "p".into(), expected: Some(1), step });
    [
        change(Step::Save(Some(Box::new(draft())))),
        change(Step::Simulate((site("a"), Box::default()))),
        change(Step::Approve((site("a"), Approve { revision: 2, is_clinical: true }))),
        change(Step::Confirm((
            site("a"),
            Confirm { revision: 2, networks: vec![ip.into()], protected: vec![device] },
        ))),
        change(Step::Withdraw(site("a"))),
        Intent::Exempt(Exemption { site: site("a"), add: vec![ip.into()], remove: Vec::new() }),
        Intent::ReportDrift(Drift {
            name: "p".into(),
            site: site("a"),
            confirmed_at: at(0),
            unprotected: vec![device],
            moved: vec![ip],
        }),
    ]
}

#[test]
fn every_kind_of_peer_is_read_back_as_written() {
    for text in [
        "any",
        "internal",
        "external",
        "same-vendor",
        "role:A_1",
        "dns:Pacs.Example..",
        "::/0",
        "::ffff:10.0.0.1",
        "10.0.0.1/32",
    ] {
        let (peer, mut bytes) = (text.parse::<Peer>().unwrap(), Vec::new());
        peer.write(&mut bytes);
        assert_eq!(Peer::read(&mut bytes.as_slice()), Some(peer));
    }
}

#[test]
fn a_version_1_policy_becomes_revision_1_of_its_successor() {
    let (mut state, tenant) = (crate::state::State::default(), tenant());
    let actor = Actor { tenant: &tenant, by: "admin", reason: "" };
    let allowed = vec![Allowed { protocol: Some(6), port: Some(104), outside: None }];
    state.set_policy(
        &actor,
        &Policy { name: "p".into(), applies: vec![(Field::Class, "pacs".into())], allowed },
    );
    let before = state.policy_revisions(&tenant, "p");
    assert_eq!(state.save_revision(&actor, "p", &draft()), Ok(2));
    assert_eq!(state.policy_revisions(&tenant, "p")[..1], before);
    assert_eq!((state.policies(&tenant).count(), state.policy_count()), (0, 1));
}

#[test]
fn only_an_upgrade_from_version_4_records_igmp_in_approvals() {
    for (version, allows_igmp) in [(2, false), (3, false), (4, true)] {
        let mut fleet = Fleet::of_version(version, &["a"]);
        let simulation = Simulation { revision: 1, flows: 1, ..Simulation::default() };
        for step in [
            Step::Save(Some(Box::new(draft()))),
            Step::Simulate((site("a"), Box::new(simulation))),
            Step::Approve((site("a"), Approve { revision: 1, is_clinical: true })),
        ] {
            fleet.decide(Intent::ChangePolicy(PolicyChange {
                name: "p".into(),
                expected: None,
                step,
            }));
        }
        assert_eq!(fleet.state.implies_igmp(), allows_igmp, "{version}");
        fleet.decide(Intent::Upgrade(5));
        fleet.restart();
        assert!(fleet.state.has(Feature::RecordedIgmp) && !fleet.state.implies_igmp());
        let rollout = Rollout::all(&fleet.state).next().unwrap();
        let approved = &rollout.approval.as_ref().unwrap().simulation.resolution;
        assert_eq!(approved.records_igmp(), allows_igmp, "{version}");
        assert_eq!(*approved, rollout.simulation.resolution, "a second approver must still count");
    }
}
