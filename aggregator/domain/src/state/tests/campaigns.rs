//! The same at several sites within a day is one campaign, in whatever order it is told.

use wardmesh_common::event::{Event, EventKind};

use super::super::State;
use super::super::command::{Action, UpdateFinding};
use super::super::testkit::*;
use crate::state::detection::findings::{Finding, Severity, Status};

const HOUR: u64 = 3_600;

fn signal(name: &str, seconds: u64) -> Event {
    let said = format!("signal.name={name}");
    Event { kind: EventKind::Signal, ..says("00:09:fb:00:00:01", seconds, &[&said]) }
}

/// The campaigns that come of signals at these sites, in this order of arrival.
fn campaigns(told: &[(u8, &str, u64)]) -> (Fleet, Vec<String>) {
    let mut fleet = Fleet::at(&["north", "south", "west", "east"]);
    fleet.now = at(100 * HOUR);
    let mut feeds: Vec<_> = (1..=4).map(|number| fleet.feed(number)).collect();
    for (site, name, hours) in told {
        fleet.hear(&mut feeds[usize::from(*site) - 1], &[signal(name, hours * HOUR)]);
    }
    let titles = fleet.findings().into_iter().filter(|finding| finding.rule == "campaign");
    let titles = titles.map(|finding| finding.title.clone()).collect();
    (fleet, titles)
}

#[test]
fn three_sites_within_a_day_are_one_campaign_with_its_order() {
    let scan = "host-scan";
    let title = "host-scan at 3 sites: first south, then north, then west";
    let (fleet, titles) = campaigns(&[(2, scan, 1), (1, scan, 5), (3, scan, 20)]);
    assert_eq!(titles, [title]);
    assert!(
        fleet
            .findings()
            .iter()
            .any(|one| one.detail.get("not_seen_at").is_some_and(|at| at == "east"))
    );
    let (fleet, titles) =
        campaigns(&[(4, "all is well", 1), (2, scan, 1), (1, scan, 5), (3, scan, 20)]);
    assert_eq!(titles, [title]);
    let found: Vec<&Finding> = fleet.findings();
    let campaign = found.iter().find(|finding| finding.rule == "campaign").unwrap();
    assert_eq!((campaign.severity, campaign.count), (Severity::Critical, 3));
    assert_eq!(campaign.detail["not_at"], "east");
    // Who may look at the three sites alone learns nothing of the fourth.
    let seen = campaign.of_its_sites();
    assert_eq!(seen.title, title);
    assert!(!format!("{:?}", (&seen.title, &seen.detail)).contains("east"));
    assert_eq!(found.iter().filter(|finding| finding.rule == scan).count(), 3, "one for each site");
    // A late batch tells of the site where it began.
    let late = [(2, scan, 2), (1, scan, 5), (3, scan, 20), (4, scan, 1)];
    assert!(campaigns(&late).1[0].contains("4 sites: first east, then south"));
}

#[test]
fn less_apart_in_time_or_no_act_is_none() {
    let scan = "host-scan";
    let none: &[&[(u8, &str, u64)]] = &[
        &[(1, scan, 1), (2, scan, 2), (1, scan, 3)],
        &[(1, scan, 1), (2, scan, 13), (3, scan, 26)],
        &[(1, scan, 1), (2, "port-scan", 2), (3, scan, 3)],
        // Each has its own day, again and again.
        &[(1, scan, 1), (2, scan, 30), (3, scan, 60), (1, scan, 90)],
        &[(1, "legacy-protocol", 1), (2, "legacy-protocol", 2), (3, "legacy-protocol", 3)],
        &[
            (1, "from-a-newer-sensor", 1),
            (2, "from-a-newer-sensor", 2),
            (3, "from-a-newer-sensor", 3),
        ],
    ];
    for told in none {
        assert_eq!(campaigns(told).1, [""; 0], "{told:?}");
    }
}

#[test]
fn each_campaign_is_news_and_an_ordinary_scan_is_none() {
    let (mut fleet, titles) =
        campaigns(&[(1, "host-scan", 1), (2, "host-scan", 2), (3, "host-scan", 3)]);
    assert_eq!(titles.len(), 1);
    let campaign = |fleet: &Fleet| {
        let found = fleet.findings().into_iter().find(|finding| finding.rule == "campaign");
        found.cloned().unwrap()
    };
    let id = campaign(&fleet).id;
    fleet.apply(Action::UpdateFinding(UpdateFinding {
        tenant: tenant(),
        finding: id,
        expected: Vec::new(),
        status: Some(Status::Resolved),
        assignee: None,
        note: None,
        by: "admin".to_owned(),
    }));
    // The next start of each sensor.
    let mut feeds: Vec<_> = (1..=3_u8).map(|number| Feed::new(sensor(number), 100)).collect();
    for feed in &feeds {
        fleet.hello(feed, &[], "");
    }
    let mut again = |fleet: &mut Fleet, site: usize, hours: u64| {
        fleet.hear(&mut feeds[site - 1], &[signal("host-scan", hours * HOUR)]);
    };
    again(&mut fleet, 1, 60);
    let after = campaign(&fleet);
    assert_eq!((after.status, after.count), (Status::Resolved, 3), "one site alone is no campaign");
    again(&mut fleet, 2, 70);
    again(&mut fleet, 3, 80);
    let after = campaign(&fleet);
    assert_eq!(
        (after.id, after.status, after.count),
        (id, Status::Open, 3),
        "the same sites again"
    );
    assert_eq!(after.first_seen, at(60 * HOUR));
}

#[test]
fn who_was_not_accepted_opens_a_finding_again() {
    let mut fleet = Fleet::of_version(1, &["north"]);
    let mut feed = fleet.feed(1);
    fleet.hear(&mut feed, &[signal("host-scan", 1)]);
    let found = fleet.findings()[0].clone();
    fleet.apply(Action::UpdateFinding(UpdateFinding {
        tenant: tenant(),
        finding: found.id,
        expected: Vec::new(),
        status: Some(Status::Ack),
        assignee: None,
        note: None,
        by: "admin".to_owned(),
    }));
    fleet.hear(&mut feed, &[signal("host-scan", 9_000)]);
    assert_eq!(fleet.findings()[0].status, Status::Ack, "the scanner that is known");
    let other =
        Event { device: sighting("00:14:22:00:00:09", 0).device, ..signal("host-scan", 9_001) };
    fleet.hear(&mut feed, &[other]);
    assert_eq!(fleet.findings()[0].status, Status::Open);
}

#[test]
fn a_replica_from_a_snapshot_goes_on_where_it_was() {
    let (mut fleet, titles) = campaigns(&[(1, "arp-scan", 1), (2, "arp-scan", 2)]);
    assert_eq!(titles, [""; 0]);
    let mut bytes = Vec::new();
    fleet.state.write(&mut bytes).unwrap();
    let state = State::read(&mut bytes.as_slice()).unwrap();
    let mut copy = Fleet { state, now: fleet.now, step: fleet.step };
    for fleet in [&mut fleet, &mut copy] {
        let mut feed = fleet.feed(3);
        fleet.hear(&mut feed, &[signal("arp-scan", 3 * HOUR)]);
        assert_eq!(fleet.findings().iter().filter(|finding| finding.rule == "campaign").count(), 1);
    }
    assert_eq!(copy.findings(), fleet.findings());
}
