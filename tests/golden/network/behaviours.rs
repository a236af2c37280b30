//! Each behaviour of an intrusion after fourteen ordinary days, which hold its harmless relatives. Model-labelled.

use std::path::Path;
use std::sync::LazyLock;
use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_common::event::{Event, EventKind, Party};
use wardmesh_common::net::is_public;

use super::cluster::{Cluster, Sensor};

/// Each capture with its rule and the host that is named.
const CASES: [(&str, &str, &str); 15] = [
    ("slow-scan", "host-scan", "10.20.3.31"),
    ("udp-sweep", "host-scan", "10.20.3.31"),
    ("admin-share", "remote-administration", "10.20.3.31"),
    ("rdp-from-office", "remote-administration", "10.20.3.34"),
    ("password-spray", "password-attack", "10.20.3.31"),
    ("llmnr-poisoning", "name-spoofing", "10.20.3.35"),
    ("laptop-takes-pump-mac", "device-impersonation", "10.20.1.23"),
    ("beacon-from-archive", "beacon", "10.20.0.20"),
    ("beacon-through-proxy", "beacon", "10.20.2.21"),
    ("dns-tunnel", "dns-tunnel", "10.20.1.21"),
    ("remote-tool-on-archive", "remote-control-tool", "10.20.0.20"),
    ("archive-uploads", "unusual-upload", "10.20.0.20"),
    ("dicom-query-harvest", "dicom-harvesting", "10.20.3.99"),
    ("hl7-unknown-sender", "hl7-impersonation", "10.20.3.99"),
    ("ward-goes-silent", "devices-silent", "10.20.1.21"),
];

static BASELINE: LazyLock<Vec<Event>> = LazyLock::new(|| events("baseline"));

fn events(name: &str) -> Vec<Event> {
    Sensor::Current.read(
        &Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("golden/behaviours/{name}.pcap.gz")),
    )
}

fn learned() -> Cluster {
    Cluster::prepared("behaviours/baseline", || {
        let mut cluster = Cluster::of(&BASELINE);
        cluster.offline.end_learning();
        cluster.offline.follow_behaviours().unwrap();
        cluster
    })
}

pub(super) fn play(cluster: &mut Cluster, events: &[Event]) {
    let (sensor, now) =
        (cluster.offline.sensor(&"a".parse().unwrap()).unwrap(), cluster.offline.state().at());
    cluster.offline.advance(now.plus(Duration::from_mins(1)));
    cluster.ingest(sensor, events);
    cluster.offline.follow_behaviours().unwrap();
}

pub(super) fn later(events: &[Event], by: Duration) -> Vec<Event> {
    events
        .iter()
        .map(|event| Event { observed_at: event.observed_at.plus(by), ..event.clone() })
        .collect()
}

#[test]
fn each_behaviour_is_one_finding_that_names_its_host_and_says_what_is_normal() {
    let mut faults = Vec::new();
    for (name, rule, host) in CASES {
        let mut cluster = learned();
        play(&mut cluster, &events(name));
        let live = cluster.alarms();
        cluster.offline.settle();
        let (alarms, found) = (
            cluster.alarms(),
            cluster.list(&format!("findings?rule={rule}&severity=medium&severity=high")),
        );
        let is_explained = |one: &Value| {
            one["detail"]["evidence"].is_string()
                && one["detail"]["normal"].is_string()
                && one["techniques"][0].is_string()
        };
        if !matches!(&alarms[..], [one] if one.split(' ').any(|word| word == host))
            || live != alarms
            || !found.first().is_some_and(is_explained)
        {
            faults.push(format!(
                "{name}: {live:?} then {alarms:?}: {:?}",
                found.first().map(|one| &one["detail"])
            ));
        }
    }
    assert!(faults.is_empty(), "{faults:#?}");
}

#[test]
fn the_silence_of_devices_that_are_out_of_service_is_expected() {
    let silence = events(CASES[14].0);
    let end = silence.iter().map(|event| event.observed_at).max().unwrap();
    for (from, expected) in [(end, 0), (end.plus(Duration::from_hours(240_000)), 1)] {
        let mut cluster = learned();
        for device in cluster.list("devices?category=medical") {
            let request = format!("PUT devices/{}/service-state", device["id"].as_str().unwrap());
            let away = json!({"state": "out-of-service", "reason": "Recall", "from": from.to_rfc3339_millis()});
            assert_eq!(cluster.request_as(None, &request, &away).0 / 100, 2);
        }
        let now = cluster.offline.state().at();
        cluster.offline.advance(end.max(now));
        play(&mut cluster, &silence);
        assert_eq!(cluster.list("findings?rule=devices-silent").len(), expected);
    }
}

/// The calls to the internet in a capture, as if another host had made them.
fn from_host(name: &str, was: &str, now: &str) -> Vec<Event> {
    let mut events = from_host_to_any(name, was, now);
    events.retain(|event| event.peer.and_then(|peer| peer.ip).is_none_or(|ip| is_public(&ip)));
    events
}

fn from_host_to_any(name: &str, was: &str, now: &str) -> Vec<Event> {
    let [was, now] = [was, now].map(|ip| ip.parse().ok());
    let own = events(name).into_iter().filter(|event| {
        event.device.ip == was
            && event.kind != EventKind::Sighting
            && event.values("tcp.syn").is_empty()
    });
    own.map(|event| Event { device: Party { mac: None, ip: now, vlan: None }, ..event }).collect()
}

#[test]
fn devices_of_different_kinds_that_begin_to_beacon_together_are_no_rollout() {
    let (mut cluster, hosts) =
        (learned(), ["10.20.0.20", "10.20.1.21", "10.20.1.44", "10.20.2.21"]);
    play(
        &mut cluster,
        &hosts.map(|host| from_host("beacon-from-archive", hosts[0], host)).concat(),
    );
    let alarms = cluster.alarms();
    assert!(
        hosts.iter().all(|host| alarms.contains(&format!("medium beacon a {host}"))),
        "{alarms:?}"
    );
    assert_eq!(cluster.list("findings?rule=incident").len(), 0, "one tactic is no incident");
    play(&mut cluster, &from_host_to_any("admin-share", "10.20.3.31", hosts[0]));
    assert_eq!(cluster.list("findings?rule=incident").len(), 1);
    for finding in cluster.list("findings?rule=beacon&rule=remote-administration") {
        cluster.post(
            &format!("findings/{}/expect", finding["id"].as_str().unwrap()),
            &json!({"reason": "new agent"}),
        );
    }
    assert_eq!(cluster.list("findings?rule=incident")[0]["status"], "resolved");
}

#[test]
fn two_computers_that_poll_one_site_are_no_incident() {
    let mut cluster = learned();
    let calls = ["10.20.3.31", "10.20.3.34"]
        .map(|host| from_host("beacon-from-archive", "10.20.0.20", host))
        .concat();
    play(&mut cluster, &calls);
    assert_eq!(cluster.alarms(), [""; 0], "it may be a meeting");
    play(&mut cluster, &later(&calls, Duration::from_hours(24)));
    assert_eq!(cluster.alarms(), ["medium beacon a 10.20.3.31", "medium beacon a 10.20.3.34"]);
}

#[test]
fn the_second_ordinary_week_is_quiet_after_the_first() {
    let middle = BASELINE
        .iter()
        .map(|event| event.observed_at)
        .min()
        .unwrap()
        .plus(Duration::from_hours(7 * 24));
    let (first, second): (Vec<_>, Vec<_>) =
        BASELINE.iter().cloned().partition(|event| event.observed_at < middle);
    let mut cluster = Cluster::of(&first);
    cluster.offline.end_learning();
    play(&mut cluster, &second);
    cluster.offline.settle();
    assert_eq!(cluster.alarms(), [""; 0]);
}

#[test]
fn an_expected_behaviour_stays_quiet_for_its_source_alone_until_it_is_withdrawn() {
    let (mut cluster, hours) = (learned(), Duration::from_hours);
    let rdp = events("rdp-from-office");
    play(&mut cluster, &rdp);
    let finding = cluster.list("findings?rule=remote-administration&severity=medium").remove(0);
    let expect = format!("POST findings/{}/expect", finding["id"].as_str().unwrap());
    assert_eq!(cluster.request_as(None, &expect, &json!({})).0, 400);
    assert_eq!(cluster.request_as(None, &expect, &json!({"reason": "new engineer"})).0, 204);
    play(&mut cluster, &later(&rdp, hours(2)));
    cluster.offline.check_behaviours().unwrap();
    assert_eq!(cluster.alarms(), [""; 0]);
    assert!(cluster.list("audit").iter().any(|entry| entry.to_string().contains("new engineer")));

    play(&mut cluster, &later(&events("admin-share"), hours(3)));
    assert_eq!(cluster.alarms(), ["high remote-administration a 10.20.3.31"]);
    cluster.post(
        &format!("detection/expected/{}/withdraw", cluster.list("detection/expected")[0]["id"]),
        &json!({}),
    );
    play(&mut cluster, &later(&rdp, hours(4)));
    assert!(cluster.alarms().contains(&"medium remote-administration a 10.20.3.34".to_owned()));
}

#[test]
fn a_site_without_its_traffic_history_is_learning_again() {
    let of_kind = |kind| Vec::from_iter(BASELINE.iter().filter(|one| one.kind == kind).cloned());
    let flows = of_kind(EventKind::Flow);
    let others = of_kind(EventKind::Sighting);
    let mut cluster = Cluster::of(&others);
    let next_month = cluster.offline.state().at().plus(Duration::from_hours(30 * 24));
    cluster.offline.advance(next_month);
    cluster.offline.settle();
    let latest = flows.iter().map(|one| one.observed_at).max().unwrap();
    play(
        &mut cluster,
        &Vec::from_iter(
            flows
                .into_iter()
                .filter(|one| latest.since(one.observed_at) < Duration::from_hours(24)),
        ),
    );
    let rows = cluster.list("detection/coverage?site=a");
    assert_eq!(rows.iter().find(|row| row["behaviour"] == "Beacons").unwrap()["state"], "learning");
    let faults = cluster.get("faults")["faults"].take();
    assert!(faults[0]["check"] == "learning" && faults[0]["failed"] == false, "{faults}");
    let mut cluster = learned();
    play(&mut cluster, &others[..1]);
    assert!(!cluster.get("faults").to_string().contains("learning"));
}

#[test]
fn a_port_that_was_never_a_mirror_fails_the_check_at_its_first_report() {
    for (unicast, is_failed) in [(0, true), (1, false)] {
        let counters = [("frames", 30), (wardmesh_common::doctor::MIRRORED, unicast)];
        let counters =
            counters.map(|(key, value)| wardmesh_common::event::Counter { key: key.into(), value });
        let mut cluster = Cluster::new();
        cluster.add_sensor("a");
        play(&mut cluster, &[Event::health(BASELINE[0].observed_at, counters.into())]);
        let faults = cluster.get("faults")["faults"].take();
        assert_eq!(faults.to_string().contains("hears only broadcasts"), is_failed, "{faults}");
    }
}

#[test]
fn coverage_says_what_is_watched_and_why_the_rest_is_not() {
    let state = |cluster: &Cluster, behaviour: &str| {
        let row = cluster
            .list("detection/coverage?site=a")
            .into_iter()
            .find(|row| row["behaviour"] == behaviour)
            .unwrap();
        format!("{}: {}", row["state"].as_str().unwrap(), row["reason"].as_str().unwrap())
    };
    assert!(
        state(&Cluster::of(&BASELINE), "Beacons")
            .starts_with("learning: the learning period ends at")
    );
    assert!(state(&learned(), "Beacons").starts_with("watched"));

    let mut flows = BASELINE.clone();
    flows.retain(|event| event.kind == EventKind::Flow);
    flows
        .iter_mut()
        .flat_map(|event| &mut event.service)
        .for_each(|service| service.protocol = None);
    let cluster = Cluster::of(&flows);
    assert!(state(&cluster, "Scans and sweeps").starts_with("watched"));
    assert!(state(&cluster, "DNS tunnels").starts_with("not_visible: the site sends NetFlow only"));
}

#[test]
fn dicomweb_and_fhir_that_leave_in_clear_are_reported() {
    for name in ["dicomweb", "fhir"] {
        let alarms = Cluster::of(&super::field::events(name)).alarms();
        assert!(
            matches!(&alarms[..], [one] if one.starts_with("medium clinical-data-in-clear")),
            "{name}: {alarms:?}"
        );
    }
}
