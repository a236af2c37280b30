//! One site's state and rollups, built from two tables, for the tests of single rules.
//!
//! A host is `NAME ADDRESS CLASS [MODEL]`. A row of the rollups is `DAYS CLIENT SERVER SERVICE [KEY=VALUE]...`:
//!
//! ```text
//! 0-9  admin  files          tcp/3389  protocol=rdp
//! 10   pc-1   10.0.9.1-60    tcp/445   reply=none
//! 10   pc-1   controller     !password-spray  sent=60 received=12
//! ```
//!
//! - `DAYS` is a day or a range, from 0. Each of them gets the row.
//! - An end is a host's name, several with commas, an address, or a range in an address's last part.
//! - `SERVICE` is `tcp/PORTS` or `udp/PORTS`, or `!` and a behaviour that sensors count, whose two measures are `sent` and `received`.
//! - The keys are `protocol`, `name` (of the server, or the behaviour's object), `flows`, `sent` and `received` in bytes, `reply=none`, and
//!   `reply=probe` for connections without data.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::ops::RangeInclusive;

use wardmesh_common::calls::NO_DATA;
use wardmesh_common::event::{Attribute, Counter, Event, EventKind, Party, Peer, Service};
use wardmesh_common::net::{MacAddress, Transport};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;
use wardmesh_domain::state::command::{Action, Command};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::labels::{Label, Speaker};
use wardmesh_domain::state::testkit::{Feed, at, tenant};
use wardmesh_store::rollups::{DAY, HOUR, Rollups};

use crate::profiling::Profiler;
use crate::testkit::fleet_at;

pub const SITE: &str = "a";

pub struct Ward {
    pub state: State,
    pub rollups: Rollups,
    hosts: BTreeMap<String, Party>,
    feed: Feed,
    now: Timestamp,
}

/// One line of a table of rows.
struct Line<'a> {
    days: RangeInclusive<u16>,
    clients: &'a str,
    servers: &'a str,
    service: &'a str,
    options: BTreeMap<&'a str, &'a str>,
}

fn range(text: &str) -> RangeInclusive<u16> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    first.parse().unwrap()..=last.parse().unwrap()
}

fn words(table: &str) -> impl Iterator<Item = Vec<&str>> {
    table
        .lines()
        .map(|line| Vec::from_iter(line.split_whitespace()))
        .filter(|words| !words.is_empty())
}

/// The time of a day's traffic.
fn morning(day: u16) -> Timestamp {
    at(0).plus(DAY * (u32::from(day) + 1) + HOUR)
}

fn attribute(key: &'static str, value: impl ToString) -> Attribute {
    Attribute { key: key.into(), values: vec![value.to_string()] }
}

fn sighting(device: Party, observed_at: Timestamp) -> Event {
    Event {
        observed_at,
        kind: EventKind::Sighting,
        interface: 0,
        device,
        peer: None,
        service: None,
        attributes: Vec::new(),
        counters: Vec::new(),
    }
}

impl<'a> Line<'a> {
    fn read(words: &[&'a str]) -> Self {
        let [days, clients, servers, service, options @ ..] = words else { panic!("{words:?}") };
        let options: BTreeMap<_, _> =
            options.iter().map(|one| one.split_once('=').unwrap()).collect();
        let known = ["protocol", "name", "flows", "sent", "received", "reply"];
        assert!(options.keys().all(|key| known.contains(key)), "{words:?}");
        Self { days: range(days), clients, servers, service, options }
    }

    fn number(&self, key: &str, default: u64) -> u64 {
        self.options.get(key).map_or(default, |text| text.parse().unwrap())
    }

    /// The events from which a node makes this row for two ends.
    fn events(&self, client: Party, server: Party, time: Timestamp) -> Vec<Event> {
        let peer = |port| Some(Peer { mac: server.mac, ip: server.ip, port });
        let name = self.options.get("name");
        if let Some(behaviour) = self.service.strip_prefix('!') {
            let attributes = vec![
                attribute("signal.behaviour", behaviour),
                attribute("signal.object", name.unwrap_or(&"")),
                attribute("signal.count", self.number("sent", 1)),
                attribute("signal.amount", self.number("received", 0)),
            ];
            let kind = EventKind::Observation;
            return vec![Event { kind, peer: peer(None), attributes, ..sighting(client, time) }];
        }
        let (transport, ports) = self.service.split_once('/').unwrap();
        let transport = if transport == "udp" { Transport::Udp } else { Transport::Tcp };
        let flows = self.number("flows", 1);
        let counters = match self.options.get("reply") {
            Some(&"none") => [flows, 60 * flows, 0, 0],
            Some(&"probe") => [4 * flows, 272 * flows, 3 * flows, 250 * flows],
            _ => {
                [9 * flows, self.number("sent", 20_000), 9 * flows, self.number("received", 20_000)]
            }
        };
        let keys = ["packets", "bytes", "peer_packets", "peer_bytes", "times"];
        let mark = (self.options.get("reply") == Some(&"probe")).then_some((NO_DATA, 1));
        let counters = keys.into_iter().zip(counters.into_iter().chain([flows])).chain(mark);
        let protocol = self.options.get("protocol").map(|name| (*name).to_owned().into());
        let flow = |port| Event {
            kind: EventKind::Flow,
            peer: peer(Some(port)),
            service: Some(Service { transport, port: Some(port), protocol: protocol.clone() }),
            attributes: Vec::from_iter(name.map(|name| attribute("peer.name", name))),
            counters: counters
                .clone()
                .map(|(key, value)| Counter { key: key.into(), value })
                .collect(),
            ..sighting(client, time)
        };
        range(ports).map(flow).collect()
    }
}

impl Ward {
    /// A site with labelled hosts and their traffic. The clock stands an hour after the last row.
    pub fn new(hosts: &str, rows: &str) -> Self {
        let fleet = fleet_at(&[SITE]);
        let mut ward = Self {
            feed: fleet.feed(1),
            now: fleet.now,
            state: fleet.state,
            rollups: Rollups::default(),
            hosts: BTreeMap::new(),
        };
        for (number, host) in (1..).zip(words(hosts)) {
            ward.add_host(number, &host);
        }
        let lines = Vec::from_iter(words(rows).map(|words| Line::read(&words)));
        for day in 0..=lines.iter().map(|line| *line.days.end()).max().unwrap_or(0) {
            let mut events =
                Vec::from_iter(ward.hosts.values().map(|host| sighting(*host, morning(day))));
            for line in lines.iter().filter(|line| line.days.contains(&day)) {
                for client in ward.ends(line.clients) {
                    for server in ward.ends(line.servers) {
                        events.extend(line.events(client, server, morning(day)));
                    }
                }
            }
            ward.now = morning(day).plus(HOUR);
            ward.hear(&events);
        }
        ward
    }

    fn add_host(&mut self, number: u8, words: &[&str]) {
        let [name, address, class, model @ ..] = words else { panic!("{words:?}") };
        let mac = MacAddress([0, 0x1b, 0x21, 0, 0, number]);
        let host = Party { mac: Some(mac), ip: Some(address.parse().unwrap()), vlan: None };
        self.hear(&[sighting(host, self.now)]);
        let mut values = vec![(Field::Class, (*class).to_owned())];
        values.extend(model.first().map(|model| (Field::Model, (*model).to_owned())));
        let device = self.state.devices_by_mac(&tenant(), mac)[0].id;
        let label = Label { device, expected: Vec::new(), speaker: Speaker::People, values };
        self.apply(Intent::Label(label).into_action(tenant()));
        self.hosts.insert((*name).to_owned(), host);
    }

    /// The address of a named host, or the address that is given.
    pub fn address(&self, end: &str) -> IpAddr {
        self.hosts.get(end).and_then(|host| host.ip).unwrap_or_else(|| end.parse().unwrap())
    }

    /// The name of the host with an address, or else the address.
    pub fn name(&self, address: IpAddr) -> String {
        let named = self.hosts.iter().find(|(_, host)| host.ip == Some(address));
        named.map_or_else(|| address.to_string(), |(name, _)| name.clone())
    }

    fn ends(&self, text: &str) -> Vec<Party> {
        let each = text.split(',').flat_map(|end| match self.hosts.get(end) {
            Some(host) => vec![*host],
            None => {
                let (network, hosts) =
                    end.rsplit_once('.').unwrap_or_else(|| panic!("no host '{end}'"));
                let addresses = range(hosts).map(|host| format!("{network}.{host}").parse().ok());
                addresses.map(|ip| Party { mac: None, ip, vlan: None }).collect()
            }
        });
        each.collect()
    }

    fn hear(&mut self, events: &[Event]) {
        self.feed.sealed_at = self.now;
        let frame = self.feed.batch(events);
        self.apply(Action::Ingest(vec![self.feed.submission(frame)]));
    }

    pub fn apply(&mut self, action: Action) {
        let command = Command::new(self.now, action);
        self.rollups
            .record(&mut self.state, |state| Profiler::following(state).apply(state, &command));
    }
}
