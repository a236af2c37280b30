//! The changes that enter the feed, and its filters.

use wardmesh_common::event::{Event, EventKind};
use wardmesh_domain::state::command::{Action, UpdateFinding};
use wardmesh_domain::state::detection::changes::{Changed, Transition};
use wardmesh_domain::state::detection::findings::Status;
use wardmesh_domain::state::detection::suppressions::{Scope, Suppress};
use wardmesh_domain::state::testkit::{from_ip, says};
use wardmesh_domain::state::vulnerabilities::advisories::{AdvisedProduct, Notice};
use wardmesh_inventory::testkit::fleet_at;
use wardmesh_vulnerabilities::exposures::Catalogue;

use super::*;
use crate::sinks::exposures::differences;

fn kinds(reader: &mut Reader, fleet: &Fleet) -> Vec<&'static str> {
    drain(reader, fleet).iter().map(|message| message.kind.as_str()).collect()
}

fn acknowledge(fleet: &mut Fleet) {
    fleet.apply(Action::UpdateFinding(UpdateFinding {
        tenant: tenant(),
        finding: fleet.findings()[0].id,
        expected: Vec::new(),
        status: Some(Status::Ack),
        assignee: None,
        note: None,
        by: "admin".to_owned(),
    }));
}

#[test]
fn a_message_links_to_its_finding_in_the_console() {
    let mut fleet = fleet_at(&["north"]);
    raise(&mut fleet, "a", Severity::Low);
    let message = drain(&mut reader(Topic::Findings), &fleet).remove(0);
    assert_eq!(message.link, format!("/console/findings/{}", message.id));
}

#[test]
fn each_transition_is_one_change_and_survives_a_restart() {
    let mut fleet = fleet_at(&["north"]);
    for severity in [Severity::Low, Severity::Low, Severity::High] {
        raise(&mut fleet, "a", severity);
    }
    resolve(&mut fleet, "a");
    fleet.restart();
    raise(&mut fleet, "a", Severity::High);
    let all = ["finding.created", "finding.escalated", "finding.resolved", "finding.reopened"];
    assert_eq!(kinds(&mut reader(Topic::Findings), &fleet), all);

    let [mut severe, mut elsewhere, mut stranger] = [Topic::Findings; 3].map(reader);
    severe.filter.min_severity = Severity::High;
    elsewhere.filter.sites = Some(vec![site("south")]);
    stranger.tenant = "other".parse().unwrap();
    assert_eq!(kinds(&mut severe, &fleet), all[1..]);
    assert!(kinds(&mut elsewhere, &fleet).is_empty() && kinds(&mut stranger, &fleet).is_empty());
}

#[test]
fn a_scan_is_announced_again_when_it_reaches_medical_devices() {
    let (mut fleet, mut reader) = (fleet_at(&["north"]), reader(Topic::Findings));
    let mut feed = fleet.feed(1);
    let host = |number: u8, said: &[&str]| {
        from_ip(says(&format!("00:1b:21:00:00:{number:02x}"), 1, said), [10, 0, 0, number])
    };
    let monitor = ["hl7.manufacturer=Philips", "hl7.model=IntelliVue MX450"];
    fleet.hear(
        &mut feed,
        &[host(9, &[]), host(1, &[]), host(2, &monitor), host(3, &monitor), host(4, &monitor)],
    );
    for (target, is_acknowledged, expected) in [
        (1, false, &["finding.created"][..]),
        (2, false, &["finding.escalated"]),
        (3, false, &[]),
        (3, true, &["finding.updated"]),
        (4, false, &["finding.reopened"]),
    ] {
        if is_acknowledged {
            acknowledge(&mut fleet);
        }
        let scan = host(9, &["signal.name=host-scan", &format!("signal.probed=10.0.0.{target}")]);
        fleet.hear(&mut feed, &[Event { kind: EventKind::Signal, ..scan }]);
        assert_eq!(kinds(&mut reader, &fleet), expected, "{target}");
    }
}

#[test]
fn a_site_hears_of_a_finding_when_it_arrives_there_and_not_of_further_sites() {
    let mut fleet = fleet_at(&["north"]);
    raise(&mut fleet, "a", Severity::High);
    let mut change = fleet
        .state
        .changes_after(0)
        .find(|one| matches!(one.subject, Changed::Finding(_)))
        .unwrap()
        .clone();
    let mut north = reader(Topic::Findings);
    north.filter.sites = Some(vec![site("north")]);
    for (before, expected) in [("south", Some("finding.created")), ("north", None)] {
        let Changed::Finding(finding) = &mut change.subject else { unreachable!() };
        (finding.transition, finding.sites) =
            (Transition::Escalated, vec![site("north"), site("south")]);
        finding.former = Some((Severity::High, vec![site(before)]));
        let kind =
            |reader: &Reader| reader.render(&fleet.state, &change).map(|one| one.kind.as_str());
        assert_eq!(
            (kind(&north), kind(&reader(Topic::Findings))),
            (expected, Some("finding.escalated"))
        );
    }
}

#[test]
fn a_suppressed_finding_is_announced_once_when_the_suppression_ends() {
    let (mut fleet, mut reader) = (fleet_at(&["north"]), reader(Topic::Findings));
    let scope = Scope { rule: None, site: Some(site("north")), device: None, subject: None };
    fleet.decide(Intent::Suppress(Suppress { scope, until: fleet.now.shifted(4_000_000_000) }));
    raise(&mut fleet, "a", Severity::High);
    for expected in [&[][..], &["finding.reopened"], &[]] {
        wait(&mut fleet, 2);
        fleet.apply(Action::Tick);
        assert_eq!(kinds(&mut reader, &fleet), expected);
    }
}

#[test]
fn an_exposure_is_announced_once_and_again_when_it_is_exploited() {
    let (mut fleet, mut reader) = (fleet_at(&["north"]), reader(Topic::Exposures));
    let mut announce = |fleet: &mut Fleet| {
        let catalogue = Catalogue::of(&fleet.state.published(), &tenant());
        let deltas = differences(|| &fleet.state, &catalogue, &tenant(), &Default::default());
        for delta in deltas.iter().chain(&deltas) {
            fleet.decide(Intent::AnnounceExposures(delta.clone()));
        }
        fleet.restart();
        assert_eq!(differences(|| &fleet.state, &catalogue, &tenant(), &Default::default()), []);
        drain(&mut reader, fleet)
            .iter()
            .map(|one| (one.severity, one.devices.len()))
            .collect::<Vec<_>>()
    };
    let station = |number: u8, version: &str| {
        let name = format!("dicom.implementation_version_name=OFFIS_DCMTK_{version}");
        says(&format!("02:00:00:00:00:{number:02x}"), 1, &[&name])
    };
    let product = AdvisedProduct {
        vendor: "OFFIS".into(),
        name: "DCMTK".into(),
        versions: "<3.6.7".into(),
        understood: true,
    };
    let cves = vec!["CVE-2022-2119".to_owned()];
    let notice =
        Notice { id: "A".into(), title: "A".into(), cves: cves.clone(), products: vec![product] };
    fleet.apply(Action::Publish { tenant: tenant(), notice });
    let mut feed = fleet.feed(1);
    fleet.hear(&mut feed, &(1..=70).map(|number| station(number, "362")).collect::<Vec<_>>());
    assert_eq!(announce(&mut fleet), [(Severity::Low, 64), (Severity::Low, 6)]);
    fleet.hear(&mut feed, &[station(71, "362"), station(72, "367")]);
    assert_eq!(announce(&mut fleet), [(Severity::Low, 1)]);
    fleet.apply(Action::ListExploited { tenant: tenant(), version: "1".into(), cves });
    assert_eq!(announce(&mut fleet), [(Severity::High, 64), (Severity::High, 7)]);
}
