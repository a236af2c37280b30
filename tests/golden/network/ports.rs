//! A device's port is right or absent. The expected results are model-labelled.

use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_common::event::Event;
use wardmesh_simulator::End;

use super::cluster::Cluster;
use super::field::events;
use super::traffic::{CLIENT, Traffic, dhcp};

/// The MAC address of `CLIENT`.
const STATION: &str = "00-1B-21-00-00-09";

pub(super) const START: u8 = 1;
pub(super) const STOP: u8 = 2;
pub(super) const INTERIM: u8 = 3;

fn attribute(kind: u8, value: &[u8]) -> Vec<u8> {
    [&[kind, value.len() as u8 + 2], value].concat()
}

/// A RADIUS Accounting-Request of a wireless controller, for a session that began `age` seconds before.
pub(super) fn accounting(
    station: &str,
    (status, session, age): (u8, &str, u32),
    place: &[u8],
) -> Vec<u8> {
    let body = [
        attribute(40, &[0, 0, 0, status]),
        attribute(44, session.as_bytes()),
        attribute(46, &age.to_be_bytes()),
        attribute(4, &[10, 9, 0, 2]),
        attribute(61, &[0, 0, 0, 19]),
        attribute(31, station.as_bytes()),
        place.to_vec(),
    ]
    .concat();
    [&[4, 1][..], &(body.len() as u16 + 20).to_be_bytes(), &[0; 16], &body].concat()
}

/// Aruba's attributes for an access point, with the controller's own address as the called station.
pub(super) fn aruba(access_point: &str) -> Vec<u8> {
    let vendor = |kind, text: &str| {
        attribute(26, &[&14_823_u32.to_be_bytes()[..], &attribute(kind, text.as_bytes())].concat())
    };
    [attribute(30, b"000B86F00000"), vendor(6, access_point), vendor(5, "MED")].concat()
}

fn reported(packet: &[u8]) -> Vec<Event> {
    Traffic::new()
        .routed(End::Client, "10.9.0.2")
        .routed(End::Server, "10.9.0.3")
        .udp(1_813, packet)
        .events()
}

fn pump() -> Vec<Event> {
    Traffic::local(CLIENT, "10.0.0.10").own_report(9, "Model 7").events()
}

fn place(cluster: &Cluster) -> Value {
    cluster.detail(cluster.inventory().one("ips", CLIENT))["attachment"].clone()
}

fn attachments(cluster: &Cluster) -> Vec<Value> {
    let places =
        cluster.inventory().0.into_iter().map(|row| cluster.detail(&row)["attachment"].clone());
    places.filter(|place| !place.is_null()).collect()
}

#[test]
fn a_circuit_with_many_addresses_is_an_uplink() {
    let places = attachments(&Cluster::of(&events("circuit-names-uplink")));
    assert!(places.iter().all(|place| !place.to_string().contains("ae0")), "{places:#?}");
}

#[test]
fn the_session_that_started_last_places_a_device() {
    let places = attachments(&Cluster::of(&events("roam-late-interim")));
    assert_eq!(places.len(), 1, "{places:#?}");
    assert!(places[0]["access_point"].as_str().unwrap().ends_with("b0:00:01"), "{places:#?}");
    assert_eq!(places[0]["ended"], false);
}

#[test]
fn an_old_stop_ends_no_newer_session_at_the_same_place() {
    let mut traffic =
        Traffic::new().routed(End::Client, "10.9.0.2").routed(End::Server, "10.9.0.3");
    for report in [(INTERIM, "old", 900), (START, "new", 0), (STOP, "old", 901)] {
        traffic = traffic.udp(1_813, &accounting(STATION, report, &aruba("ICU-3")));
    }
    assert_eq!(place(&Cluster::of(&[pump(), traffic.events()].concat()))["ended"], false);
}

#[test]
fn a_vendors_attributes_outrank_the_called_station() {
    let report = reported(&accounting(STATION, (START, "s", 0), &aruba("ICU-3-AP07")));
    let place = place(&Cluster::of(&[pump(), report].concat()));
    assert_eq!([&place["access_point"], &place["ssid"]], ["ICU-3-AP07", "MED"]);
}

#[test]
fn a_controllers_own_address_is_no_access_point() {
    let report = reported(&accounting(STATION, (START, "s", 0), &attribute(30, b"10.9.0.2")));
    assert_eq!(place(&Cluster::of(&[pump(), report].concat()))["access_point"], Value::Null);
}

#[test]
fn accounting_that_is_mirrored_at_another_site_places_a_device() {
    let mut cluster = Cluster::of(&pump());
    cluster.replay("centre", &reported(&accounting(STATION, (START, "s", 0), &aruba("ICU-3"))));
    let place = place(&cluster);
    assert_eq!([&place["access_point"], &place["site"]], ["ICU-3", "a"]);
}

#[test]
fn ciscos_binary_circuit_id_is_not_shown_as_a_port() {
    let request = dhcp(
        [1, 3],
        [0, 0x1b, 0x21, 0, 0, 9],
        [0; 4],
        &[82, 18, 1, 6, 0, 4, 0, 20, 1, 3, 2, 8, 0, 6, 0, 0x1b, 0x54, 0, 0, 7],
    );
    let relayed = Traffic::new()
        .routed(End::Client, "10.0.0.1")
        .routed(End::Server, "10.9.0.3")
        .udp(67, &request);
    let place = place(&Cluster::of(&[pump(), relayed.events()].concat()));
    assert_eq!([&place["port"], &place["circuit_id"]], [&Value::Null, &json!("1/3")], "{place}");
}

#[test]
fn impact_counts_and_lists_a_host_without_a_class() {
    let events = Traffic::local(CLIENT, "10.0.0.10").udp(40_000, b"x").events();
    let mut cluster = Cluster::at(events[0].observed_at.plus(Duration::from_mins(5)));
    cluster.replay("a", &events);
    cluster.upload(
        "networks/ports/import",
        "sw#show mac address-table\n 1 001b.2100.0009 DYNAMIC Gi1/0/7",
    );
    let impact = cluster.get("impact?of=sw");
    assert_eq!(
        impact["unidentified"][0]["id"],
        cluster.inventory().one("ips", CLIENT)["id"],
        "{impact}"
    );
    assert!(impact["not_checked"].to_string().contains("not identified"), "{impact}");
}

#[test]
fn a_switch_that_restarts_ends_its_sessions() {
    let request = |body: Vec<u8>| {
        [&[4, 1][..], &(body.len() as u16 + 20).to_be_bytes(), &[0; 16], &body].concat()
    };
    let from = |switch: u8, status: u8| {
        [attribute(40, &[0, 0, 0, status]), attribute(4, &[10, 9, 0, switch])].concat()
    };
    let start = request(
        [from(2, START), attribute(31, STATION.as_bytes()), attribute(87, b"Gi1/0/5")].concat(),
    );
    for (restarted, has_ended) in [(2, true), (7, false)] {
        let traffic =
            Traffic::new().routed(End::Client, "10.9.0.2").routed(End::Server, "10.9.0.3");
        let events = traffic
            .udp(1_813, &start)
            .after(Duration::from_mins(5))
            .udp(1_813, &request(from(restarted, 7)))
            .events();
        assert_eq!(place(&Cluster::of(&[pump(), events].concat()))["ended"], has_ended);
    }
}

#[test]
fn a_circuit_id_is_a_port_only_if_it_names_an_interface() {
    for (circuit, is_port) in [
        ("Gi1/0/7", true),
        ("ge-0/0/7.0:ward-3", true),
        ("ether7", true),
        ("00-e0-fc-4a-58-a0;MED", false),
        ("Room 12", false),
    ] {
        let agent = [&[1, circuit.len() as u8], circuit.as_bytes()].concat();
        let request = dhcp(
            [1, 3],
            [0, 0x1b, 0x21, 0, 0, 9],
            [0; 4],
            &[&[82, agent.len() as u8], &agent[..]].concat(),
        );
        let relayed = Traffic::new()
            .routed(End::Client, "10.0.0.1")
            .routed(End::Server, "10.9.0.3")
            .udp(67, &request);
        let place = place(&Cluster::of(&[pump(), relayed.events()].concat()));
        assert_eq!(place[if is_port { "port" } else { "circuit_id" }], circuit, "{place}");
    }
}
