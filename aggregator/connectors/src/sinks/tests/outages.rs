//! The messages that a webhook gets while sensors fail and recover.

use std::time::Duration;

use wardmesh_common::event::{Counter, Event, EventKind};
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::command::{Action, Command, UpdateFinding, newest_version};
use wardmesh_domain::state::detection::findings::Status;
use wardmesh_domain::state::detection::sinks::Sink;
use wardmesh_domain::state::testkit::{Feed, at, sensor, sighting};
use wardmesh_inventory::testkit::fleet_of_version;

use super::*;
use crate::sinks::message::Kind;
use crate::sinks::worker::Worker;

struct Site {
    fleet: Fleet,
    feeds: Vec<Feed>,
    worker: Worker,
}

impl Site {
    fn new(version: u16, sensors: u8) -> Self {
        let mut fleet = fleet_of_version(version, &vec!["north"; sensors.into()]);
        fleet.decide(Intent::AddSink(sink(SinkType::Webhook, Format::Json, Topic::Findings)));
        let worker = Worker::new(Sink::all(&fleet.state).next().unwrap(), String::new());
        let feeds = (1..=sensors).map(|number| fleet.feed(number)).collect();
        let mut site = Self { fleet, feeds, worker };
        site.play(&format!("{}:2", "u".repeat(sensors.into())));
        site
    }

    /// Plays steps such as `usb:6`: for six minutes, one sensor is up, one silent and one blind. Returns the messages.
    fn play(&mut self, steps: &str) -> String {
        let mut messages = Vec::new();
        for step in steps.split_whitespace() {
            let (sensors, minutes) = step.split_once(':').unwrap();
            for turn in 0..3 * minutes.parse::<usize>().unwrap() {
                self.fleet.now = self.fleet.now.plus(Duration::from_secs(20));
                match sensors.as_bytes().get(turn % 3) {
                    Some(b'u') => self.report(turn % 3, 9),
                    Some(b'b') => self.report(turn % 3, 0),
                    _ => {}
                }
                self.fleet.apply_alone(Action::Tick);
                self.worker.step(
                    || &self.fleet.state,
                    |batch| {
                        messages.extend_from_slice(batch);
                        Ok(())
                    },
                );
            }
            self.fleet.restart();
        }
        let line = |message: &Message| {
            let Kind::Finding(transition) = message.kind else { panic!("{message:?}") };
            format!("{} {}", message.rule, transition.as_str().trim_start_matches("finding."))
        };
        messages.iter().map(line).collect::<Vec<_>>().join(", ")
    }

    fn report(&mut self, sensor: usize, frames: u64) {
        let counters = vec![Counter { key: "frames".into(), value: frames }];
        let event = sighting("00:03:b1:00:00:01", self.fleet.now.since(at(0)).as_secs());
        self.fleet
            .hear(&mut self.feeds[sensor], &[Event { kind: EventKind::Health, counters, ..event }]);
    }
}

#[test]
fn one_outage_is_one_message_and_a_series_is_four() {
    for (sensors, outage, recovery, rule) in [
        (1, "s:6", "u:2", "site-blind"),
        (1, "b:16", "u:20", "site-blind"),
        (1, "b:16 s:6", "b:1 u:2", "site-blind"),
        (3, "sss:6", "ssu:1 uuu:2", "site-blind"),
        (3, "bbb:16", "uuu:2", "site-blind"),
        (2, "us:6", "uu:2", "sensor-silent"),
        (2, "us:20", "ub:1 uu:2", "sensor-silent"),
        (2, "ub:16", "uu:2", "sensor-blind"),
        (2, "ub:16 us:6", "uu:2", "sensor-blind"),
    ] {
        let mut site = Site::new(newest_version(), sensors);
        assert_eq!(site.play(outage), format!("{rule} created"), "{outage}");
        assert_eq!(site.play(recovery), format!("{rule} resolved"), "{outage}");
        let series = format!("{outage} {recovery} ").repeat(7);
        assert_eq!(site.play(&series), format!("{rule} reopened"), "{outage}");

        let [finding] = site.fleet.findings()[..] else { panic!("{outage}: several findings") };
        assert!(finding.title.ends_with("again, but is not yet steady after 8 outages"));
        for live in (1..=sensors).map(|number| site.fleet.state.sensor(sensor(number)).unwrap()) {
            assert!(!live.is_silent(site.fleet.now) && live.blind.is_none_or(|one| !one.lasts));
        }
        let steady = format!("{}:60", "u".repeat(sensors.into()));
        assert_eq!(site.play(&steady), format!("{rule} resolved"), "{outage}");
    }
}

#[test]
fn no_outage_hides_behind_another() {
    for (steps, messages) in [
        ("ss:6 us:3", "site-blind created, site-blind resolved, sensor-silent created"),
        ("bb:16 ss:6 us:5", "site-blind created, site-blind resolved, sensor-silent created"),
        ("us:6 ss:6", "sensor-silent created, site-blind created"),
        ("us:1 ss:4 us:1", "sensor-silent created"),
        ("us:20 ub:3", "sensor-silent created, sensor-silent resolved, sensor-blind created"),
    ] {
        assert_eq!(Site::new(newest_version(), 2).play(steps), messages, "{steps}");
    }
}

#[test]
fn an_outage_of_the_cluster_neither_raises_nor_resolves() {
    let mut site = Site::new(newest_version(), 1);
    for (hours_away, steps, messages) in [
        (2, "s:4", ""),
        (0, "s:2", "site-blind created"),
        (2, "s:2", ""),
        (0, "u:1", "site-blind resolved"),
        // A day later, an outage is no repeat.
        (25, "s:6 u:1", "site-blind reopened, site-blind resolved"),
        (0, "s:6 u:1", "site-blind reopened"),
        (2, "u:59", ""),
        (0, "u:2", "site-blind resolved"),
    ] {
        site.fleet.now = site.fleet.now.plus(Duration::from_hours(hours_away));
        assert_eq!(site.play(steps), messages, "{steps}");
    }
}

#[test]
fn a_finding_that_a_person_resolved_reopens_only_with_the_next_outage() {
    let mut site = Site::new(newest_version(), 1);
    site.play("s:6");
    let finding = site.fleet.findings()[0];
    assert!(finding.detail["sensors"].ends_with("(silent)"));
    let update = UpdateFinding {
        tenant: tenant(),
        finding: finding.id,
        expected: Vec::new(),
        status: Some(Status::Resolved),
        assignee: None,
        note: None,
        by: "jo".to_owned(),
    };
    site.fleet.apply(Action::UpdateFinding(update));
    assert_eq!(site.play("s:6 u:1"), "site-blind resolved");
    assert_eq!(site.play("s:6"), "site-blind reopened");
}

#[test]
fn revocation_and_retirement_end_a_series_at_once() {
    let mut north = Site::new(newest_version(), 3);
    north.play("uus:6 uuu:1 uus:6 uuu:1");
    north.fleet.apply(Action::Revoke(sensor(3)));
    assert_eq!(north.play("uu:6"), "sensor-silent resolved");
    north.play("ss:6 uu:1 ss:6");
    north.fleet.decide(Intent::RetireSite(site("north")));
    assert_eq!(north.play("ss:6"), "site-blind resolved");
}

#[test]
fn findings_from_before_the_upgrade_resolve_on_recovery() {
    let mut site = Site::new(4, 1);
    assert_eq!(site.play("s:6"), "site-blind created, sensor-silent created");
    let upgrade = Command { apply_version: 5, at: site.fleet.now, action: Action::Tick };
    site.fleet.state.apply(site.fleet.state.applied() + 1, &upgrade);
    assert_eq!(site.play("s:6"), "");
    assert_eq!(site.play("u:1"), "site-blind resolved, sensor-silent resolved");
}
