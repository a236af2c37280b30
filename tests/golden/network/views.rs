//! Property: every view of a simulated hospital gives the same devices, once each, and no wrong class.

use std::collections::BTreeSet;

use wardmesh_common::event::Event;
use wardmesh_common::random::SplitMix64;
use wardmesh_common::testkit::sized;
use wardmesh_simulator::{Scenario, View};

use super::cluster::{Cluster, Inventory, Sensor};
use crate::inspected::capture;

/// The correct classes of a role. A device that identifies itself has one; `None` is unknown.
fn classes(name: &str) -> &'static [Option<&'static str>] {
    match name.split('-').next().unwrap() {
        "ct" => &[Some("ct-scanner")],
        "mr" => &[Some("mr-scanner")],
        "us" => &[Some("ultrasound")],
        "pump" => &[Some("infusion-pump")],
        "mon" => &[Some("patient-monitor")],
        "vent" => &[Some("ventilator")],
        "lab" => &[Some("lab-analyser")],
        "poc" => &[Some("point-of-care-analyser")],
        "pacs" => &[Some("pacs")],
        "hl7" => &[Some("interface-engine")],
        "gw" => &[Some("router")],
        "sw" => &[Some("switch")],
        "prn" => &[Some("printer")],
        "cam" => &[Some("camera"), None],
        "ns" => &[Some("server"), None],
        "ehr" => &[Some("clinical-server"), Some("server"), None],
        "pumps" => &[Some("device-gateway"), Some("clinical-server"), None],
        // With a single monitor behind it, nothing shows that it is a gateway.
        "central" => &[
            Some("central-station"),
            Some("device-gateway"),
            Some("medical-device-reporter"),
            None,
        ],
        "reading" => &[Some("imaging-workstation"), Some("dicom-node"), Some("workstation")],
        "research" => &[Some("workstation"), Some("computer"), Some("dicom-node"), None],
        "pc" => &[Some("workstation"), Some("computer"), None],
        _ => panic!("{name} has no expected class"),
    }
}

/// The differences between an inventory and the simulated devices.
fn faults(scenario: &Scenario, inventory: &Inventory) -> Vec<String> {
    let (mut faults, mut matched) = (Vec::new(), BTreeSet::new());
    for device in scenario.roster() {
        let (name, rows) = (&device.name, inventory.all("ips", &device.ip.to_string()));
        let [row] = rows[..] else {
            faults.push(format!("{name} is listed {} times", rows.len()));
            continue;
        };
        if !matched.insert(row["id"].as_str())
            || inventory.all("macs", &device.mac.to_string()) != rows
        {
            faults.push(format!("{name} has the MAC addresses {}", row["macs"]));
        }
        if !classes(name).contains(&row["class"].as_str()) {
            faults.push(format!("{name} has the class {}", row["class"]));
        }
    }
    let extra = inventory.0.iter().filter(|row| !matched.contains(&row["id"].as_str()));
    faults.extend(
        extra.map(|row| format!("extra row {}", Inventory(vec![row.clone()]).to_string().trim())),
    );
    faults
}

/// Delivers the events of several sensors in random turns and batch sizes.
fn deliver(streams: &[Vec<Event>], random: &mut SplitMix64) -> Cluster {
    let mut cluster = Cluster::new();
    let mut pending: Vec<_> =
        streams.iter().map(|events| (cluster.add_sensor("a"), events.as_slice())).collect();
    while !pending.is_empty() {
        let turn = random.below(pending.len() as u64) as usize;
        let (sensor, events) = &mut pending[turn];
        let size = events.len().min(1 + random.below(400) as usize);
        cluster.ingest(*sensor, events.split_off(..size).unwrap());
        pending.retain(|(_, events)| !events.is_empty());
    }
    cluster
}

/// Checks a site with one sensor for each view, both before and after the periodic rules run.
fn check(views: &[View]) {
    let mut report = Vec::new();
    for seed in 0..sized(1, 6) {
        let mut random = SplitMix64::new(seed);
        let site = ["a", "b", "c"][seed as usize % 3];
        let devices = 18 + random.below(24) as u32;
        let scenario = Scenario { devices, minutes: 1, ..Scenario::of_site(site, seed) };
        let captures: Vec<_> = views.iter().map(|view| capture(scenario.view(*view))).collect();
        for sensor in [Sensor::Current, Sensor::Released] {
            let streams: Vec<_> = captures.iter().map(|file| sensor.read(file.path())).collect();
            let mut cluster = deliver(&streams, &mut random);
            let mut found = BTreeSet::from_iter(faults(&scenario, &cluster.inventory()));
            cluster.offline.settle();
            found.extend(faults(&scenario, &cluster.inventory()));
            found.extend(cluster.findings().iter().map(|rule| format!("finding {rule}")));
            report.extend(found.iter().map(|fault| format!("seed {seed}, {sensor:?}: {fault}")));
        }
    }
    assert!(report.is_empty(), "{}", report.join("\n"));
}

#[test]
fn flat() {
    check(&[View::Flat]);
}

#[test]
fn routed() {
    check(&[View::Routed]);
}

#[test]
fn mirrored_twice() {
    check(&[View::MirroredTwice]);
}

#[test]
fn tunnelled() {
    check(&[View::Tunnelled]);
}

#[test]
fn split_over_two_sensors() {
    check(&[View::SplitServers, View::SplitClients]);
}

#[test]
fn the_capture_without_a_view_lists_each_device_once() {
    let file = capture(Scenario::of_site("a", 1).traffic());
    let inventory = Cluster::of(&Sensor::Current.read(file.path())).inventory();
    inventory.assert_len(27);
    for row in &inventory.0 {
        if let Some(name) = row["hostnames"][0].as_str() {
            // Without a view, the engine forwards nothing.
            let is_engine = name.starts_with("hl7-") && row["class"] == "clinical-server";
            assert!(
                is_engine || classes(name).contains(&row["class"].as_str()),
                "{name}:{inventory}"
            );
        }
    }
}
