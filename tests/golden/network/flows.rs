//! An analyst sees whom a device talks to, and a network engineer which groups talk, in one request each.

use serde_json::Value;
use wardmesh_common::event::{Event, EventKind};
use wardmesh_simulator::{Scenario, View};

use super::cluster::{Cluster, Sensor};
use crate::inspected::capture;

fn hospital() -> (Cluster, Vec<Event>) {
    let scenario = Scenario { devices: 26, minutes: 2, ..Scenario::of_site("a", 1) };
    let events = Sensor::Current.read(capture(scenario.view(View::MirroredTwice)).path());
    (Cluster::of(&events), events)
}

fn bytes<'a>(events: impl Iterator<Item = &'a Event>) -> u64 {
    let flows = events.filter(|event| event.kind == EventKind::Flow);
    flows.flat_map(|event| ["bytes", "peer_bytes"].map(|name| event.count(name).unwrap())).sum()
}

fn sizes(rows: &[Value]) -> Vec<u64> {
    rows.iter().map(|row| row["bytes"].as_u64().unwrap()).collect()
}

#[test]
fn a_servers_peers_are_named_with_a_direction_and_the_largest_first() {
    let (cluster, events) = hospital();
    let inventory = cluster.inventory();
    let pacs = inventory.one("class", "pacs");
    let (id, ip) = (pacs["id"].as_str().unwrap(), pacs["ips"][0].as_str().unwrap().parse().ok());
    let rows = cluster.list(&format!("flows?device={id}&sort=bytes&since=2026-01-01T00:00:00Z"));
    assert!(sizes(&rows).iter().rev().is_sorted());
    let own = events
        .iter()
        .filter(|event| event.device.ip == ip || event.peer.is_some_and(|peer| peer.ip == ip));
    assert_eq!(sizes(&rows).iter().sum::<u64>(), bytes(own));
    assert!(rows.iter().all(|row| row["local"]["id"] == id && row["remote"]["id"] != id));
    let study = rows.iter().find(|row| row["remote"]["class"] == "ct-scanner").unwrap();
    assert!(study["direction"] == "inbound" && study["protocol"] == "dicom", "{study}");
    assert_ne!(study["remote"]["name"], study["remote"]["ip"]);
    let dependents = cluster.list(&format!("devices/{id}/dependents"));
    assert!(dependents.iter().any(|one| one["id"] == study["remote"]["id"] && one["site"] == "a"));
    assert!(dependents.iter().all(|one| one["class"] != "infusion-pump"));
    let recent = cluster.get(&format!("flows?device={id}"));
    assert!(
        recent["data"][0].is_null()
            && recent["meta"]["since"].as_str().unwrap().starts_with("2027-01-14")
    );
}

#[test]
fn the_matrix_shows_which_classes_and_vlans_talk() {
    let (cluster, events) = hospital();
    let [classes, vlans, ..] = ["class", "vlan", "zone", "site"].map(|by| {
        let cells = cluster.list(&format!("flows/matrix?by={by}"));
        assert_eq!(sizes(&cells).iter().sum::<u64>(), bytes(events.iter()), "{by}");
        cells
    });
    let has_dicom = |cells: &[Value], from: &str, to: &str| {
        cells.iter().any(|cell| {
            cell["from"] == from
                && cell["to"] == to
                && cell["services"].to_string().contains("dicom tcp/")
        })
    };
    assert!(
        has_dicom(&classes, "ct-scanner", "pacs") && !has_dicom(&classes, "infusion-pump", "pacs")
    );
    let inventory = cluster.inventory();
    let [from, to] = ["ct-scanner", "pacs"]
        .map(|class| cluster.detail(inventory.all("class", class)[0])["vlans"][0].to_string());
    assert!(from != to && has_dicom(&vlans, &from, &to), "{from} {to} {vlans:?}");
}
