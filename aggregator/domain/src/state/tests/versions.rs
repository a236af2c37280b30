//! The steps from one apply version to the next.

use wardmesh_common::id::{FindingId, MintedId};

use crate::mud::Allowed;
use crate::state::command::{Action, Command, ReportCertificate};
use crate::state::detection::findings::{FINDINGS_MAX, Finding, Status};
use crate::state::intents::{Decision, Intent, Note};
use crate::state::inventory::evidence::Field;
use crate::state::receipt::Receipt;
use crate::state::resources::v1::policies::{POLICIES_MAX, Policy};
use crate::state::storage::record::Record;
use crate::state::testkit::*;
use crate::state::vulnerabilities::device_dispositions::{Remedy, TREATMENTS_MAX, Treat};

const PUMP: &str = "00:1b:21:a0:00:04";

fn policy(number: usize, services: usize) -> Intent {
    Intent::Allow(Policy {
        name: format!("p{number}"),
        applies: vec![(Field::Class, "ct-scanner".to_owned())],
        allowed: vec![Allowed { protocol: Some(6), port: Some(104), outside: None }; services],
    })
}

#[test]
fn deleted_policies_count_only_until_the_upgrade() {
    let churn = |fleet: &mut Fleet, from| {
        for number in from..from + POLICIES_MAX - 1 {
            assert_eq!(fleet.decide(policy(number, 1)), Receipt::Accepted);
            assert_eq!(fleet.decide(policy(number, 0)), Receipt::Accepted);
        }
        fleet.decide(policy(99_999, 1))
    };
    let mut fleet = Fleet::of_version(1, &["east"]);
    fleet.decide(policy(0, 1));
    let full = "cannot create policy 'p99999': the limit of 4096 is reached";
    assert_eq!(churn(&mut fleet, 1), Receipt::Refused(full.to_owned()));
    fleet.decide(Intent::Upgrade(2));
    assert_eq!(churn(&mut fleet, 10_000), Receipt::Accepted);
    fleet.restart();
    let names: Vec<_> =
        fleet.state.policies(&tenant()).map(|set| set.policy.name.clone()).collect();
    assert_eq!(names, ["p0", "p99999"]);
}

#[test]
fn closed_findings_make_room_after_the_upgrade() {
    let late =
        |node| Action::ReportCertificate(ReportCertificate { node, name: "n".into(), late: true });
    let mut fleet = Fleet::of_version(1, &[]);
    fleet.apply(late(1));
    let open = fleet.findings()[0].clone();
    let id = |number| FindingId(MintedId(number as u128));
    for number in 1..FINDINGS_MAX {
        let status = if number == 1 { Status::Suppressed } else { Status::Resolved };
        let mut closed = Finding { id: id(number), status, ..open.clone() };
        closed.cause.subject = format!("closed-{number}");
        fleet.state.tables.findings.insert(closed);
    }
    fleet.apply(late(2));
    assert_eq!((fleet.state.pending_finding_count(), fleet.state.findings_refused()), (1, 1));
    fleet.decide(Intent::Upgrade(2));
    fleet.apply(late(3));
    assert_eq!((fleet.state.pending_finding_count(), fleet.state.findings_refused()), (2, 1));
    let is_kept = |id| fleet.state.finding(&tenant(), id).is_some();
    assert_eq!(
        [open.id, id(1), id(2), id(FINDINGS_MAX - 1)].map(is_kept),
        [true, true, false, true]
    );
}

#[test]
fn ended_dispositions_make_room_from_version_2() {
    for version in [1, 2] {
        let mut fleet = Fleet::of_version(version, &["north"]);
        fleet.hear(&mut fleet.feed(1), &[sighting(PUMP, 1)]);
        let (device, past) = (fleet.device(PUMP).id, Some(fleet.state.at()));
        let mut treat = |number: usize, remedy, until| {
            fleet.decide(Intent::Treat(Treat {
                device,
                advisory: number.to_string(),
                remedy,
                until,
            })) == Receipt::Accepted
        };
        let accepted = Some(Remedy::Accepted);
        assert_eq!(
            (0..=TREATMENTS_MAX).filter(|number| treat(*number, accepted, None)).count(),
            TREATMENTS_MAX
        );
        assert!(treat(0, None, None) && treat(1, accepted, past));
        assert_eq!(
            [900, 901, 902].map(|number| treat(number, accepted, None)),
            [version == 2, version == 2, false]
        );
    }
}

#[test]
fn a_carried_intent_has_its_own_tag_and_version() {
    let note = Note { what: "test".into(), about: "carrier".into(), detail: String::new() };
    let (mut expected, mut bytes) = (vec![255], Vec::new());
    note.write(&mut expected);
    let intent = Intent::TestNote(note);
    intent.write(&mut bytes);
    assert_eq!(bytes, expected);

    let (by, reason) = ("admin".to_owned(), String::new());
    let action = Action::Decide(Decision { tenant: tenant(), by, reason, intent: intent.clone() });
    let command = Command::new(at(0), action);
    assert_eq!(command.apply_version, 3);
    assert_eq!(Command::decode(command.encode().unwrap()), Ok(command));

    let mut fleet = Fleet::of_version(2, &[]);
    let refusal = fleet.decide(intent.clone());
    assert!(matches!(&refusal, Receipt::Refused(why) if why.contains("needs apply version 3")));
    assert_eq!((fleet.state.apply_version(), fleet.state.core.deeds), (2, 0));
    fleet.decide(Intent::Upgrade(3));
    assert_eq!(fleet.decide(intent), Receipt::Accepted);
    fleet.restart();
    assert_eq!((fleet.state.apply_version(), fleet.state.core.deeds), (3, 2));
}
