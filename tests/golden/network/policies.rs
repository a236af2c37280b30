//! Segmentation policies and virtual patches, from packets to findings.

use std::net::Ipv4Addr;
use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;
use wardmesh_simulator::{End, Exchange};

use super::cluster::{Cluster, Sensor};
use crate::inspected::capture;

mod acl;
mod approvals;
mod blocks;
mod care;
mod cases;
mod changes;
mod contain;
mod evidence;
mod groups;
mod learning;
mod levels;
mod lifecycle;
mod networks;
mod outages;
mod patches;
mod provisional;
mod questions;
mod reach;
mod shared;
mod situations;
mod standing;

/// The last bytes of a host's MAC address and of its address in 10.0.0.0/24.
type Host = (u8, u8);

const DEVICE: Host = (10, 10);
const SERVER: Host = (5, 5);
const STRANGER: Host = (66, 66);

impl Cluster {
    /// Site `a` with one device of a class, which calls its server on 3613 and is called back on 8000.
    fn ward(class: &str) -> Self {
        let mut ward = Self::new();
        ward.talk(DEVICE, SERVER, 3613);
        ward.talk(SERVER, DEVICE, 8000);
        ward.relabel(
            "ip=10.0.0.10",
            json!({"class": class, "vendor": "Glucolux", "model": "DropGas 2"}),
        );
        ward
    }

    /// An answered TCP connection at site `a`, followed by a check of the policies.
    fn talk(&mut self, client: Host, server: Host, port: u16) {
        self.play(client, server, |exchange| {
            exchange.connection(port, &[(End::Client, &[7; 300]), (End::Server, &[7; 300])], 1_460);
        });
    }

    fn play(&mut self, client: Host, server: Host, traffic: impl FnOnce(&mut Exchange)) {
        let start = self.offline.state().at().plus(Duration::from_mins(10));
        let mut exchange = Exchange::new(start);
        for (end, (mac, ip)) in [(End::Client, client), (End::Server, server)] {
            exchange.place(
                end,
                MacAddress([0x00, 0x1b, 0x21, 0, 0, mac]),
                Ipv4Addr::new(10, 0, 0, ip),
                64,
            );
            exchange.announce(end);
        }
        traffic(&mut exchange);
        self.offline.advance(start.plus(Duration::from_mins(10)));
        let sensor = self.offline.sensor(&"a".parse().unwrap()).unwrap();
        self.ingest(sensor, &Sensor::Current.read(capture(exchange.frames()).path()));
        self.offline.check_policies().unwrap();
    }

    /// Sends `METHOD path`. An answer that is not JSON becomes a string.
    #[track_caller]
    fn ok(&self, request: &str, body: Value) -> Value {
        let (status, text) = self.request_as(None, request, &body);
        assert!(status < 300, "{request}: {text}");
        serde_json::from_str(&text).unwrap_or(Value::String(text))
    }

    #[track_caller]
    fn refuses(&self, request: &str, body: Value, reason: &str) {
        let (status, text) = self.request_as(None, request, &body);
        assert!((400..500).contains(&status) && text.contains(reason), "{request}: {text}");
    }

    fn relabel(&self, filter: &str, labels: Value) {
        self.ok(
            &format!(
                "PATCH devices/{}",
                self.list(&format!("devices?{filter}"))[0]["id"].as_str().unwrap()
            ),
            labels,
        );
    }

    fn token_for(&self, name: &str, role: &str, sites: &[&str]) -> String {
        self.ok("POST credentials", json!({"name": name, "role": role, "sites": sites}))["token"]
            .as_str()
            .unwrap()
            .to_owned()
    }

    fn deploy(&self, name: &str) {
        self.sign(name);
        self.ok(
            &format!("POST policies/{name}/confirm"),
            json!({"site": "a", "format": "nftables"}),
        );
    }

    /// Simulates a policy at site `a`, and approves it as a network engineer. Returns the simulation.
    fn sign(&self, name: &str) -> Value {
        let simulation = self.ok(&format!("POST policies/{name}/simulate"), json!({"site": "a"}));
        self.approve_as(name, "network", "network-engineer");
        simulation
    }

    #[track_caller]
    fn approve_as(&self, policy: &str, name: &str, role: &str) {
        let token = self.token_for(name, role, &[]);
        let request = format!("POST policies/{policy}/approve");
        let (status, text) =
            self.request_as(Some(&token), &request, &accepting(json!({"site": "a"})));
        assert_eq!(status, 200, "{text}");
    }

    /// Simulates a policy at site `a`, and approves it twice. Returns the simulation.
    fn approve_twice(&self, name: &str) -> Value {
        let simulation = self.sign(name);
        self.approve_as(name, "biomed", "clinical-engineer");
        simulation
    }

    /// Plays a connection between routed hosts of site `a` a minute from now, or only its first packet.
    fn call(&mut self, flow: acl::Flow, is_answered: bool) {
        self.send(flow, |frames| frames.truncate(if is_answered { usize::MAX } else { 1 }));
    }

    /// The same with any change to the connection's frames.
    fn send(&mut self, flow: acl::Flow, change: impl FnOnce(&mut Vec<(Timestamp, Vec<u8>)>)) {
        let start = self.offline.state().at().plus(Duration::from_mins(1));
        let mut exchange = Exchange::new(start);
        for (end, ip) in [(End::Client, flow.client.0), (End::Server, flow.server.0)] {
            exchange.place(end, MacAddress([0x00, 0x1b, 0x54, 0, 0, 1]), ip, 61);
        }
        match flow.protocol {
            "tcp" => exchange.connection(
                flow.server.1,
                &[(End::Client, &[7; 300]), (End::Server, &[7; 300])],
                1_460,
            ),
            _ => exchange.datagrams(flow.server.1, &[7; 40], &[7; 40]),
        }
        self.offline.advance(start.plus(Duration::from_mins(1)));
        let sensor = self.offline.sensor(&"a".parse().unwrap()).unwrap();
        let mut frames = Vec::from_iter(exchange.frames());
        change(&mut frames);
        self.ingest(sensor, &Sensor::Current.read(capture(frames).path()));
    }

    /// The open finding of a rule, after a check of the policies.
    fn checked(&mut self, rule: &str) -> Option<Value> {
        self.offline.check_policies().unwrap();
        self.raised(rule)
            .first()
            .map(|one| self.get(&format!("findings/{}", one["id"].as_str().unwrap())))
    }

    fn raised(&self, rule: &str) -> Vec<Value> {
        self.list(&format!("findings?rule={rule}"))
    }
}

/// An approval that accepts the short history and the open needs of a test's traffic.
fn accepting(mut approval: Value) -> Value {
    approval["accept"] = json!(["short-history", "open-needs"]);
    approval
}

/// One member of each item of a list.
fn column(list: &Value, member: &str) -> Value {
    list.as_array().unwrap().iter().map(|item| item[member].clone()).collect()
}
