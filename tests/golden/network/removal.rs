//! Removing the devices of an excluded network.

use std::path::Path;
use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_common::event::Event;
use wardmesh_common::map::HashKey;
use wardmesh_domain::state::State;
use wardmesh_node::offline::Offline;
use wardmesh_simulator::End;

use super::cluster::{Cluster, NOW};
use super::traffic::{CLIENT, Traffic};

/// The site that only the first phone visits.
const SECRET: &str = "qzxjvk";

fn phone(number: u8, ip: &str) -> Vec<Event> {
    let host = if number == 1 { SECRET } else { "www" };
    let request = format!("GET / HTTP/1.1\r\nHost: {host}.example\r\n\r\n");
    let traffic = Traffic::new().client([0x02, 1, 2, 3, 4, number], ip, 64);
    let traffic = traffic.routed(End::Server, "93.184.216.34");
    traffic.tcp(80, request.as_bytes(), b"HTTP/1.1 204 OK\r\n\r\n").events()
}

/// Five phones on the guest network, and then a pump. Phone 4 was also on the staff network, and phone 5 has a label.
fn with_guests(mut cluster: Cluster) -> Cluster {
    let mut events = Vec::from_iter((1..=5).flat_map(|at| phone(at, &format!("10.99.0.{at}"))));
    events.extend(phone(4, "10.1.0.4"));
    events.extend(Traffic::local(CLIENT, "10.0.0.10").own_report(9, "Model 7").events());
    cluster.replay("a", &events);
    cluster.offline.settle();
    cluster.post("devices/labels?ip=10.99.0.5", &json!({"labels": {"owner": "Facilities"}}));
    cluster
}

fn remove(cluster: &Cluster, dry_run: bool) -> Value {
    let body = json!({"site": "a", "subnet": "10.99.0.0/16", "dry_run": dry_run});
    let (status, answer) = cluster.request_as(None, "POST devices/removal", &body);
    assert_eq!(status, 200, "{answer}");
    serde_json::from_str(&answer).unwrap()
}

fn mentions(cluster: &Cluster, ip: &str) -> [bool; 3] {
    let ip = format!("{ip}\"");
    ["devices", "flows?since=2020-01-01T00:00:00Z", "findings"]
        .map(|path| cluster.get(path).to_string().contains(&ip))
}

#[test]
fn visitors_go_with_their_traffic_and_every_other_device_stays() {
    let mut cluster = with_guests(Cluster::new());
    let before = cluster.inventory().0.len();
    assert_eq!(remove(&cluster, true)["removed"], 3);
    assert_eq!(mentions(&cluster, "10.99.0.1")[..2], [true; 2]);

    let answer = remove(&cluster, false);
    assert_eq!([&answer["removed"], &answer["kept"]], [3, 2]);
    assert_eq!(mentions(&cluster, "10.99.0.1"), [false; 3]);
    for ip in ["10.99.0.4", "10.99.0.5", CLIENT] {
        assert_eq!(mentions(&cluster, ip)[..2], [true; 2], "{ip}");
    }
    assert_eq!(cluster.inventory().0.len(), before - 3);
    assert_eq!(cluster.list("sites")[0]["devices"], before - 3);
    assert!(cluster.get("audit").to_string().contains("10.99.0.0/16 at a"));

    // The pump's row has moved. Its next report must find it, also on a replica that starts from a snapshot.
    let again = Traffic::local(CLIENT, "10.0.0.10").after(Duration::from_mins(20));
    cluster.replay("a", &[again.own_report(9, "Model 7").events(), phone(1, "10.99.0.1")].concat());
    cluster.offline.settle();
    assert_eq!(cluster.inventory().0.len(), before - 2, "a phone that is heard again is new");
    let mut snapshot = Vec::new();
    cluster.offline.state().write(&mut snapshot).unwrap();
    let copy = State::read(&mut snapshot.as_slice()).unwrap();
    assert_eq!(copy.device_count(), cluster.offline.state().device_count());
    assert_eq!(copy.digest(), cluster.offline.state().digest());
}

fn has_secret(folder: &Path) -> bool {
    let files = std::fs::read_dir(folder).unwrap().map(|file| std::fs::read(file.unwrap().path()));
    files.flatten().any(|bytes| String::from_utf8_lossy(&bytes).contains(SECRET))
}

#[test]
fn their_traffic_leaves_the_disk() {
    let folder = tempfile::tempdir().unwrap();
    let offline = Offline::on_disk(HashKey([7; 16]), NOW, folder.path()).unwrap();
    let cluster = with_guests(Cluster::around(offline));
    cluster.offline.flush_rollups().unwrap();
    assert!(has_secret(folder.path()));
    remove(&cluster, false);
    (0..2).for_each(|_| cluster.offline.flush_rollups().unwrap());
    assert!(!has_secret(folder.path()));
    assert!(mentions(&cluster, CLIENT)[1] && mentions(&cluster, "10.99.0.5")[1]);
}

#[test]
fn a_wrong_site_or_prefix_removes_nothing() {
    let cluster = with_guests(Cluster::new());
    for (site, subnet, status) in [("b", "10.99.0.0/16", 404), ("a", "10.99.0.1/16", 400)] {
        let body = json!({"site": site, "subnet": subnet});
        assert_eq!(cluster.request_as(None, "POST devices/removal", &body).0, status);
    }
    assert!(mentions(&cluster, "10.99.0.1")[0]);
}
