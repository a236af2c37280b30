//! An answer that says "none" names the sites and periods without data.

use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_common::event::{Counter, Event, EventKind};
use wardmesh_common::id::SensorId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::testkit::Dice;

use super::cluster::{Cluster, NOW};
use super::traffic::{CLIENT, Traffic};

const STEP: Duration = Duration::from_mins(10);

/// The time some steps before the present.
fn ago(steps: u32) -> Timestamp {
    NOW.minus(STEP * steps)
}

/// Ingests a pump's report in each of some steps before the present, the earliest first.
fn report(cluster: &mut Cluster, sensor: SensorId, steps: impl DoubleEndedIterator<Item = u32>) {
    let mut events = Traffic::local(CLIENT, "10.0.0.10").own_report(9, "Model 7").events();
    events.retain(|event| event.kind != EventKind::Health);
    let moved = steps.rev().flat_map(|step| {
        events.iter().map(move |event| Event { observed_at: ago(step), ..event.clone() })
    });
    cluster.ingest(sensor, &Vec::from_iter(moved));
}

fn hunt(cluster: &Cluster, since: Timestamp) -> Value {
    let new = json!({"indicators": ["203.0.113.77"], "lookup": true, "since": since.to_string()});
    cluster.post("hunts", &new);
    cluster.get(&format!("hunts/{}", cluster.list("hunts")[0]["id"]))["unsearched"].take()
}

/// The site and cause of each period that includes a time.
fn causes(periods: &Value, at: Timestamp) -> Vec<String> {
    let time = |value: &Value| value.as_str().map(|text| text.parse::<Timestamp>().unwrap());
    let all = periods.as_array().into_iter().flatten();
    let own = all.filter(|one| time(&one["from"]) <= Some(at) && Some(at) < time(&one["until"]));
    own.map(|one| format!("{} {}", one["site"], one["cause"]).replace('"', "")).collect()
}

/// The periods that each kind of answer names.
fn answers(cluster: &Cluster, since: Timestamp) -> Vec<(String, Value)> {
    let device = cluster.list(&format!("devices?ip={CLIENT}"))[0]["id"].take();
    let device = device.as_str().unwrap();
    cluster.post("policies/p/learn", &json!({"class": "infusion-pump", "level": "services"}));
    let simulation = cluster.request_as(None, "POST policies/p/simulate", &json!({})).1;
    let simulation: Value = serde_json::from_str(&simulation).unwrap();
    let lists = [
        format!("flows?since={since}"),
        format!("flows/pairs?since={since}&peer=203.0.113.77"),
        format!("flows/matrix?since={since}"),
        format!("devices/{device}/dependents?since={since}"),
        "lists/connections?filter=time:%3C1d".to_owned(),
    ];
    let lists = lists.map(|path| (cluster.get(&path)["meta"]["without_data"].take(), path));
    let others = [
        (hunt(cluster, since), "hunt"),
        (cluster.get(&format!("impact?of={device}"))["without_data"].take(), "impact"),
        (simulation["without_data"].clone(), "simulation"),
    ];
    let others = others.map(|(periods, name)| (periods, name.to_owned()));
    lists.into_iter().chain(others).map(|(periods, name)| (name, periods)).collect()
}

#[test]
fn a_hunt_names_an_outage_and_a_site_without_events() {
    let mut cluster = Cluster::new();
    let sensor = cluster.add_sensor("a");
    cluster.add_sensor("b");
    report(&mut cluster, sensor, [0, 20 * 144].into_iter());
    let periods = hunt(&cluster, ago(15 * 144));
    assert_eq!(causes(&periods, ago(144)), ["a not-seen", "b not-begun"], "{periods}");

    // Late events fill the period for the next hunt.
    report(&mut cluster, sensor, 0..200);
    assert_eq!(causes(&hunt(&cluster, ago(190)), ago(144)), ["b not-begun"]);
}

#[test]
fn a_blind_mirror_and_a_full_spool_are_periods_without_data() {
    let mut cluster = Cluster::new();
    let sensor = cluster.add_sensor("a");
    for step in (0..30).rev() {
        let counts = [
            ("frames", 900),
            (wardmesh_common::doctor::MIRRORED, if (20..26).contains(&step) { 0 } else { 800 }),
            ("dropped.spool.full", u64::from(step == 5)),
        ];
        let counters = counts.map(|(key, value)| Counter { key: key.into(), value });
        cluster.ingest(sensor, &[Event::health(ago(step), counters.into())]);
        report(&mut cluster, sensor, [step].into_iter());
    }
    let periods = hunt(&cluster, ago(29));
    let found = [23, 12, 5].map(|step| causes(&periods, ago(step)).concat());
    assert_eq!(found, ["a not-seen", "", "a incomplete"], "{periods}");
}

#[test]
fn no_answer_is_an_unqualified_none_about_a_period_whose_events_are_removed() {
    const STEPS: u32 = 60;
    for seed in 0..6 {
        let mut dice = Dice::new(seed);
        let last = 1 + dice.roll(40) as u32;
        let removed = last..last + 2 + dice.roll(12) as u32;
        let mut cluster = Cluster::new();
        let sensor = cluster.add_sensor("a");
        report(&mut cluster, sensor, (0..=STEPS).filter(|step| !removed.contains(step)));
        cluster.offline.settle();
        for (name, periods) in answers(&cluster, ago(STEPS)) {
            for step in 0..=STEPS {
                let is_named = !causes(&periods, ago(step)).is_empty();
                assert_eq!(is_named, removed.contains(&step), "seed {seed}, {name}: {periods}");
            }
        }
    }
}
