//! Addresses outside a site's networks are peers, never devices, and every rule agrees on which they are.

use wardmesh_common::id::TenantId;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::inventory::networks::{Network, NetworkChange};
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_simulator::End::{Client, Server};

use super::cluster::Cluster;
use super::traffic::{CLIENT, Traffic};

const OWN_PUBLIC: &str = "131.99.4.10";
const INTERNET: &str = "104.16.0.7";
const RESULT: &str = "OBX|1|NM|6690-2^WBC^LN||5.1\r";

#[test]
fn two_thousand_internet_servers_add_no_device() {
    let mut traffic = Traffic::new().on_link(Client, CLIENT);
    for server in 0..2_000 {
        let ip = format!("104.{}.{}.7", server / 250, server % 250);
        let request = format!("GET / HTTP/1.1\r\nHost: web-{server}.example\r\n\r\n");
        let response = b"HTTP/1.1 200 OK\r\nServer: nginx\r\nContent-Length: 0\r\n\r\n";
        traffic = traffic.routed(Server, &ip).tcp(80, request.as_bytes(), response);
    }
    let cluster = Cluster::of(&traffic.events());
    let inventory = cluster.inventory();
    inventory.assert_len(2);
    assert_ne!(inventory.one("class", "router"), inventory.one("ips", CLIENT));
    cluster.assert_no_findings();
}

#[test]
fn hl7_to_a_neighbour_with_a_public_address_stays_inside() {
    let cluster = Cluster::of(&Traffic::local(CLIENT, OWN_PUBLIC).oru("", RESULT).events());
    cluster.inventory().one("ips", OWN_PUBLIC);
    cluster.assert_no_findings();
}

#[test]
fn hl7_to_the_internet_is_a_finding_from_any_inside_address() {
    for sender in [CLIENT, OWN_PUBLIC] {
        let traffic = Traffic::new().on_link(Client, sender).routed(Server, INTERNET);
        let cluster = Cluster::of(&traffic.oru("", RESULT).events());
        assert_eq!(cluster.findings(), ["clinical-data-in-clear"], "{sender}");
        assert!(cluster.inventory().all("ips", INTERNET).is_empty());
    }
}

#[test]
fn a_configured_public_prefix_is_inside_behind_a_router() {
    let traffic = Traffic::new().on_link(Client, CLIENT).routed(Server, OWN_PUBLIC);
    let events = traffic.oru("", RESULT).events();
    assert_eq!(Cluster::of(&events).findings(), ["clinical-data-in-clear"]);

    let mut cluster = Cluster::new();
    let sensor = cluster.add_sensor("a");
    let mut change = NetworkChange::default();
    change.set.push(Network::new("a".parse().unwrap(), "131.99.0.0/16".parse().unwrap()));
    let (tenant, intent) = (TenantId::default_tenant(), Intent::ChangeNetworks(change));
    let decision = Decision { tenant, by: "admin".to_owned(), reason: String::new(), intent };
    assert_eq!(cluster.offline.apply(Action::Decide(decision)), Receipt::Accepted);
    cluster.ingest(sensor, &events);
    cluster.offline.settle();
    cluster.inventory().one("ips", OWN_PUBLIC);
    cluster.assert_no_findings();
}
