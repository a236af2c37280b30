//! The list of faults: what it says of a mirror, the feeds and the mail.

use std::path::Path;
use std::time::Duration;

use serde_json::Value;
use wardmesh_common::event::{Counter, Event};

use super::cluster::{Cluster, Sensor};

fn events(name: &str) -> Vec<Event> {
    let golden = Path::new(env!("CARGO_MANIFEST_DIR")).join("golden/detection");
    Sensor::Current.read(&golden.join(format!("{name}.pcap.gz")))
}

fn messages(cluster: &Cluster, check: &str) -> Vec<String> {
    let faults = cluster.get("faults");
    let faults = faults["faults"].as_array().unwrap().iter().filter(|one| one["check"] == check);
    faults.map(|one| one["message"].as_str().unwrap().to_owned()).collect()
}

fn health(cluster: &Cluster, counts: &[(&'static str, u64)]) -> [Event; 1] {
    let counters = counts.iter().map(|(key, value)| Counter { key: (*key).into(), value: *value });
    [Event::health(cluster.offline.state().at(), counters.collect())]
}

#[test]
fn cut_frames_name_their_host_and_a_loss_is_a_share_until_the_mirror_is_repaired() {
    let mut cluster = Cluster::new();
    let sensor = cluster.replay("a", &events("cut-and-lossy"));
    assert!(messages(&cluster, "truncated").concat().contains("10.40.20.21"));
    assert!(messages(&cluster, "mirror").concat().contains("packets are lost before they reach"));
    let faults = cluster.list("sensors").remove(0)["mirror_faults"].take();
    let shares = faults.as_array().unwrap().iter().filter_map(|one| one["percent"].as_f64());
    assert!(shares.clone().count() > 0 && shares.clone().all(|share| share < 6.0), "{faults}");

    let later = cluster.offline.state().at().plus(Duration::from_mins(3));
    cluster.offline.advance(later);
    cluster.ingest(sensor, &health(&cluster, &[("frames", 900), ("capture.unicast", 800)]));
    assert_eq!(cluster.list("sensors")[0]["mirror_faults"], Value::Array(Vec::new()));
}

#[test]
fn a_loss_that_the_sensors_own_drops_explain_is_not_blamed_on_the_mirror() {
    let mut cluster = Cluster::new();
    let sensor = cluster.replay("a", &events("cut-and-lossy"));
    cluster.ingest(sensor, &health(&cluster, &[("frames", 950), ("dropped.capture.kernel", 50)]));
    assert_eq!(
        messages(&cluster, "drops"),
        ["the sensor is too slow, and drops 5.0% of its packets"]
    );
    assert!(!messages(&cluster, "mirror").concat().contains("lost"));
}

#[test]
fn a_healthy_mirror_has_no_fault_but_missing_mail_and_feeds_are_warnings() {
    let mut cluster = Cluster::new();
    cluster.replay("a", &events("baseline"));
    let faults = cluster.get("faults");
    let faults = faults["faults"].as_array().unwrap();
    let checks = Vec::from_iter(faults.iter().map(|one| one["check"].as_str().unwrap()));
    assert_eq!(checks, ["learning", "feeds", "sinks"]);
    assert!(faults.iter().all(|one| one["failed"] == false));
}

#[test]
fn a_joined_retransmission_fills_all_of_its_bytes() {
    let cluster = Cluster::of(&events("joined-retransmission"));
    assert_eq!(messages(&cluster, "mirror"), [""; 0]);
}
