//! Summing steady flows saves events and changes no answer.

use std::time::Duration;

use serde_json::Value;
use wardmesh_common::event::{Event, EventKind};
use wardmesh_sensor::pipeline::Settings;
use wardmesh_simulator::{Episode, Scenario, View};

use super::cluster::{Cluster, Sensor};
use crate::inspected::capture;

/// The events of 25 minutes around a full hour, without and with summaries.
fn events(view: View) -> [Vec<Event>; 2] {
    let usual = Scenario::of_site("a", 1);
    let scenario =
        Scenario { minutes: 25, start: usual.start.minus(Duration::from_mins(13)), ..usual };
    let file = capture(scenario.view_with(view, &[Episode::Worm, Episode::Hl7Leak]));
    [false, true].map(|summarises| {
        let mut settings = Settings::default();
        settings.pipeline.summarise_flows = Some(summarises);
        Sensor::Current.read_with(file.path(), settings)
    })
}

/// Some members of each row of a list, sorted.
fn table(cluster: &Cluster, path: &str, members: &str) -> Vec<String> {
    let line = |row: &Value| {
        let cell = |member| row.pointer(member).unwrap_or_else(|| panic!("no {member} in {row}"));
        members.split(' ').map(cell).cloned().collect::<Value>().to_string()
    };
    let mut lines: Vec<_> = cluster.list(path).iter().map(line).collect();
    assert!((1..1_000).contains(&lines.len()), "{path}");
    lines.sort();
    lines
}

fn traffic(cluster: &Cluster) -> Vec<String> {
    let members = "/first_seen /last_seen /local/ip /remote/ip /port /protocol /answered /flows /packets /bytes_sent /bytes_received";
    table(cluster, "flows?by=hour&since=2026-01-01T00:00:00Z&limit=1000", members)
}

#[test]
fn inventory_findings_and_hourly_traffic_stay_the_same() {
    for view in [View::Flat, View::Routed] {
        let events = events(view);
        let [(all, others), (fewer, same)] = events.each_ref().map(|events| {
            events.iter().partition::<Vec<_>, _>(|event| event.kind == EventKind::Flow)
        });
        assert!(fewer.len() < all.len() * 2 / 3, "{} of {}", fewer.len(), all.len());
        assert_eq!(others, same);
        let [full, summed] = events.map(|events| Cluster::of(&events));
        assert_eq!(traffic(&full), traffic(&summed));
        for (path, members) in [
            ("devices?limit=1000", "/macs /ips /class /vendor /model /first_seen /last_seen"),
            ("findings", "/rule /severity /title"),
        ] {
            assert_eq!(table(&full, path, members), table(&summed, path, members));
        }
    }
}

#[test]
fn sensors_on_both_sides_of_a_router_send_summaries_that_count_once() {
    let [servers, clients] = [View::SplitServers, View::SplitClients].map(events);
    let [full, summed] = [0, 1].map(|variant| {
        let (mut cluster, mut all) = (Cluster::new(), Vec::new());
        for events in [&servers[variant], &clients[variant]] {
            let sensor = cluster.add_sensor("a");
            all.extend(events.iter().map(|event| (sensor, event.clone())));
        }
        all.retain(|(_, event)| event.kind == EventKind::Flow);
        all.sort_by_key(|(_, event)| event.observed_at);
        all.into_iter().for_each(|(sensor, event)| cluster.ingest(sensor, &[event]));
        traffic(&cluster)
    });
    assert_eq!(full, summed);
}
