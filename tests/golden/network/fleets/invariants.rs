//! The invariants of answers, on random wards. `docs/develop/inventory-internals.md` lists them.

use std::collections::BTreeSet;
use std::time::Duration;

use wardmesh_common::event::{Attribute, EventKind, Party};
use wardmesh_common::net::MacAddress;
use wardmesh_common::random::SplitMix64;
use wardmesh_common::testkit::sized;
use wardmesh_common::time::Timestamp;
use wardmesh_simulator::{End, Exchange};

use super::*;
use crate::inspected::capture;

/// Laird, silex and Digi.
const PREFIXES: [[u8; 3]; 3] = [[0xc0, 0xee, 0x40], [0x00, 0x80, 0x92], [0x00, 0x40, 0x9d]];

/// Each port with the class of its answer.
const FLEETS: [(u16, &str); 3] =
    [(7_410, "infusion-pump"), (7_420, "hospital-bed"), (7_430, "ventilator")];

const HOSTS: u8 = 36;
const START: Timestamp = Timestamp::from_parts(1_799_990_000, 0);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Trait {
    Plain,
    /// It also calls the next fleet's port.
    OfTwoFleets,
    Unanswered,
    Probing,
    Talkative,
    Labelled,
    StatesItsClass,
}

#[derive(Debug)]
struct Host {
    number: u8,
    mac: MacAddress,
    fleet: usize,
    kind: Trait,
}

impl Host {
    fn random(number: u8, dice: &mut SplitMix64) -> Self {
        let mut roll = |sides: usize| dice.below(sides as u64) as usize;
        let rare = [
            Trait::OfTwoFleets,
            Trait::Unanswered,
            Trait::Probing,
            Trait::Talkative,
            Trait::Labelled,
            Trait::StatesItsClass,
        ];
        let [a, b, c] = PREFIXES[roll(PREFIXES.len())];
        Self {
            number,
            mac: MacAddress([a, b, c, 0, 0, number]),
            fleet: roll(FLEETS.len()),
            kind: rare.get(roll(18)).copied().unwrap_or(Trait::Plain),
        }
    }

    fn party(&self) -> Party {
        Party { mac: Some(self.mac), ip: Some([10, 20, 1, self.number].into()), vlan: None }
    }

    fn connection(
        &self,
        server: u8,
        port: u16,
        at: Timestamp,
        kind: Trait,
    ) -> Vec<(Timestamp, Vec<u8>)> {
        let mut exchange = Exchange::new(at);
        exchange.place(End::Client, self.mac, [10, 20, 1, self.number].into(), 64);
        exchange.place(
            End::Server,
            MacAddress([0, 0x1b, 0x54, 0, 0, 1]),
            [10, 9, 1, server].into(),
            62,
        );
        let data: &[(End, &[u8])] = &[(End::Client, &[0xa5; 200]), (End::Server, &[0xa6; 200])];
        exchange.connection(port, if kind == Trait::Probing { &[] } else { data }, 1_460);
        exchange.frames().take(if kind == Trait::Unanswered { 1 } else { usize::MAX }).collect()
    }

    fn browsing(&self, at: Timestamp) -> Vec<(Timestamp, Vec<u8>)> {
        (100..106).flat_map(|server| self.connection(server, 443, at, Trait::Plain)).collect()
    }

    /// The fleets whose servers have answered its data.
    fn fleets(&self) -> Vec<usize> {
        match self.kind {
            Trait::Unanswered | Trait::Probing => Vec::new(),
            Trait::OfTwoFleets => vec![self.fleet, (self.fleet + 1) % FLEETS.len()],
            _ => vec![self.fleet],
        }
    }

    fn traffic(&self, at: Timestamp) -> Vec<(Timestamp, Vec<u8>)> {
        let mut frames = if self.kind == Trait::Talkative { self.browsing(at) } else { Vec::new() };
        let fleets = BTreeSet::from_iter(self.fleets().into_iter().chain([self.fleet]));
        let later = at.plus(Duration::from_secs(20));
        frames.extend(
            fleets
                .into_iter()
                .flat_map(|fleet| self.connection(1, FLEETS[fleet].0, later, self.kind)),
        );
        frames
    }
}

fn read(mut frames: Vec<(Timestamp, Vec<u8>)>) -> Vec<Event> {
    frames.sort_by_key(|(at, _)| *at);
    Sensor::Current.read(capture(frames).path())
}

struct Ward {
    cluster: Cluster,
    hosts: Vec<Host>,
    /// Each fleet and MAC prefix that an answer covers.
    covered: BTreeSet<(usize, [u8; 3])>,
}

fn prefix(mac: MacAddress) -> [u8; 3] {
    [mac.0[0], mac.0[1], mac.0[2]]
}

impl Ward {
    fn arrive(&mut self, hosts: Vec<Host>, at: Timestamp) {
        let mut events = read(hosts.iter().flat_map(|host| host.traffic(at)).collect());
        for host in hosts.iter().filter(|host| host.kind == Trait::StatesItsClass) {
            let attributes = vec![Attribute {
                key: "hl7.system_type".into(),
                values: vec!["MDC_DEV_MON_PHYSIO_MULTI_PARAM_MDS".to_owned()],
            }];
            events.push(Event {
                kind: EventKind::Observation,
                device: host.party(),
                attributes,
                ..Event::health(at, Vec::new())
            });
        }
        play(&mut self.cluster, &events);
        for host in hosts.iter().filter(|host| host.kind == Trait::Labelled) {
            let id = self.cluster.get(&format!("devices/{}", host.mac))["id"].clone();
            self.cluster
                .post("devices/labels", &json!({"ids": [id], "labels": {"class": "ecg-recorder"}}));
        }
        self.hosts.extend(hosts);
    }

    /// Answers each fleet's question for some of the registrants that it shows.
    fn answer(&mut self, dice: &mut SplitMix64) {
        for question in self.cluster.fleet_questions() {
            let service = text(&question["group"]["service"]);
            let Some(fleet) = FLEETS.iter().position(|(port, _)| service == format!("tcp/{port}"))
            else {
                continue;
            };
            let groups = question["group"]["registrants"].as_array().unwrap();
            let chosen = &groups[..1 + dice.below(groups.len() as u64) as usize];
            for group in chosen {
                let unit = self.cluster.get(&format!("devices/{}", text(&group["samples"][0])));
                self.covered.insert((fleet, prefix(text(&unit["macs"][0]).parse().unwrap())));
            }
            let names = Vec::from_iter(chosen.iter().map(|group| text(&group["name"])));
            let mut body = wardmesh_console::answers::bodies(&question, &[FLEETS[fleet].1], &names)
                .unwrap()
                .remove(0);
            body["vendor"] = json!("Flux");
            body["model"] = json!(format!("Model {fleet}"));
            self.cluster.post("look-alikes", &body);
        }
    }

    fn answers_about(&self, host: &Host) -> Vec<&'static str> {
        let fleets = host
            .fleets()
            .into_iter()
            .filter(|fleet| self.covered.contains(&(*fleet, prefix(host.mac))));
        fleets.map(|fleet| FLEETS[fleet].1).collect()
    }

    /// Invariants 1, 2, 4 and 5.
    #[track_caller]
    fn check(&self, seed: u64) {
        let inventory = self.cluster.inventory();
        let conflicts = json!(self.cluster.list("questions?kind=conflict")).to_string();
        for host in &self.hosts {
            let row = inventory.one("macs", &host.mac.to_string());
            let answers = self.answers_about(host);
            let expected = match (host.kind, &answers[..]) {
                (Trait::Labelled, _) => "ecg-recorder",
                (Trait::StatesItsClass, _) => "patient-monitor",
                (Trait::Talkative, _) => "",
                (_, [only]) => only,
                _ => "",
            };
            assert_eq!(text(&row["class"]), expected, "seed {seed}: {host:?}");
            assert_eq!(
                conflicts.contains(text(&row["id"])),
                answers.len() > 1,
                "seed {seed}: {host:?}"
            );
            let is_named = FLEETS.iter().any(|(_, class)| *class == expected);
            assert_eq!(text(&row["model"]).starts_with("Model"), is_named, "seed {seed}: {row}");
            assert!(row["firmware"].is_null() && row["serial"].is_null(), "seed {seed}: {row}");
        }
        assert_eq!(
            self.cluster.list("devices?assessment=checked"),
            [Value::Null; 0],
            "seed {seed}"
        );
    }

    /// An approved policy for one labelled pump, and its export.
    fn approve_policy(&self) -> impl Fn(&Cluster) -> String + use<> {
        let site = json!({"site": "a"});
        let id = self.cluster.get("devices/10.20.1.200")["id"].clone();
        self.cluster
            .post("devices/labels", &json!({"ids": [id], "labels": {"class": "infusion-pump"}}));
        self.cluster
            .post("policies/pumps/learn", &json!({"class": "infusion-pump", "level": "services"}));
        self.cluster.post("policies/pumps/simulate", &site);
        let accept = ["short-history", "open-needs", "no-second-approver"];
        self.cluster.post("policies/pumps/approve", &json!({"site": "a", "accept": accept}));
        |cluster| {
            let (status, rules) = cluster.request_as(
                None,
                "GET policies/pumps/export?site=a&format=nftables&enforce=true",
                &Value::Null,
            );
            assert_eq!(status, 200, "{rules}");
            Vec::from_iter(rules.lines().filter(|line| !line.starts_with('#'))).join("\n")
        }
    }
}

#[test]
fn answers_keep_their_invariants() {
    for seed in 0..sized(4, 40) {
        let mut dice = SplitMix64::new(seed);
        let hosts = Vec::from_iter((1..=HOSTS).map(|number| Host::random(number, &mut dice)));
        let labelled = Host {
            number: 200,
            mac: MacAddress([0, 0x17, 0x23, 0, 0, 200]),
            fleet: 0,
            kind: Trait::Plain,
        };
        let mut ward = Ward {
            cluster: Cluster::of(&read(labelled.traffic(START))),
            hosts: Vec::new(),
            covered: BTreeSet::new(),
        };
        ward.cluster.set_zone("10.20.1.0/24", "clinical");
        ward.arrive(hosts, START);
        let export = ward.approve_policy();
        ward.cluster.offline.end_learning();
        let settle = |cluster: &mut Cluster| {
            cluster.offline.settle();
            cluster.offline.check_behaviours().unwrap();
            cluster.offline.check_policies().unwrap();
            (cluster.findings(), export(cluster))
        };
        let before = settle(&mut ward.cluster);
        ward.check(seed);

        ward.answer(&mut dice);
        assert!(!ward.covered.is_empty(), "seed {seed}");
        ward.check(seed);
        assert_eq!(settle(&mut ward.cluster), before, "seed {seed}: invariant 6");

        let now = ward.cluster.offline.state().at();
        ward.arrive(Vec::from_iter((101..=112).map(|number| Host::random(number, &mut dice))), now);
        ward.check(seed);

        // Invariant 3: restarted sensors report further ports, until the fleet's own has lost its place in the row.
        for round in 1..=3 {
            let at = ward.cluster.offline.state().at().plus(Duration::from_mins(1));
            ward.cluster.offline.advance(at);
            let named = ward.hosts.iter().filter(|host| host.kind == Trait::Plain);
            let frames = named.flat_map(|host| {
                let ports = (0..4).map(|port| 2_000 + 10 * round + port);
                ports
                    .flat_map(move |port| host.connection(2, port, at, Trait::Plain))
                    .chain(host.browsing(at))
            });
            play(&mut ward.cluster, &read(frames.collect()));
        }
        ward.check(seed);

        for answer in ward.cluster.list("look-alikes") {
            ward.cluster.undo_fleet_answer(text(&answer["id"]));
        }
        ward.covered.clear();
        ward.check(seed);
    }
}
