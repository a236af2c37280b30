//! Drawn wards are put behind relays and pools, and compared with the same wards on addresses of their own.

use std::collections::BTreeSet;

use wardmesh_common::event::{Attribute, EventKind};
use wardmesh_common::testkit::sized;
use wardmesh_tests::draw::Draw;

use super::*;

fn seeds() -> u64 {
    sized(4, 12)
}

const ARCHIVE: &str = "10.0.0.10";
const RELAY: &str = "10.0.5.50";
const RELAY_MAC: [u8; 6] = [0x00, 0x1b, 0x21, 9, 9, 9];

const MODALITIES: [(&str, &str); 3] = [("6.1", "Echo"), ("2", "Helix"), ("4", "Magna")];

/// A modality, or a pump that reports about itself.
#[derive(Clone, Copy, Debug)]
struct Unit {
    number: u8,
    modality: Option<usize>,
}

impl Unit {
    fn ward(draw: &mut Draw) -> Vec<Self> {
        let numbers = 1..=2 + draw.below(4) as u8;
        numbers.map(|number| Self { number, modality: draw.below(5).checked_sub(2) }).collect()
    }

    fn ip(self) -> String {
        format!("10.0.5.{}", 100 + self.number)
    }

    fn on_own_address(self, traffic: Traffic) -> Traffic {
        traffic.on_link(End::Client, &self.ip())
    }

    fn report(self, traffic: Traffic) -> Traffic {
        let Some((class, model)) = self.modality.map(|at| MODALITIES[at]) else {
            return traffic.own_report(self.number, &format!("Flow {}", self.number));
        };
        let mut stream = store(class, ["Acme", model, &format!("D1000{}", self.number)]);
        // The last character of the calling AE title.
        stream[30] = b'0' + self.number;
        traffic.tcp(104, &stream, &[])
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Layout {
    Direct,
    Nat,
    RoutedNat,
    Bridge,
    Balancer,
}

/// Rounds of five hours, in each of which every unit reports once.
fn play(units: &[Unit], layout: Layout, rounds: usize, draw: &mut Draw) -> Vec<Event> {
    let mut traffic = Traffic::new().on_link(End::Server, ARCHIVE);
    let mut units = units.to_vec();
    for _ in 0..rounds {
        draw.shuffle(&mut units);
        for unit in &units {
            traffic = traffic.after(Duration::from_secs(draw.within(2, 400)));
            traffic = unit.report(match layout {
                Layout::Direct => unit.on_own_address(traffic),
                Layout::Nat => traffic.client(RELAY_MAC, RELAY, 63),
                Layout::RoutedNat => traffic.routed(End::Client, RELAY),
                Layout::Bridge => traffic.client(RELAY_MAC, &unit.ip(), 64),
                Layout::Balancer => unit
                    .report(unit.on_own_address(traffic).on_link(End::Server, RELAY))
                    .on_link(End::Client, RELAY)
                    .on_link(End::Server, ARCHIVE),
            });
        }
        traffic = traffic.after(Duration::from_hours(5));
    }
    traffic.events()
}

/// Delivers batches of any size, in which urgent events overtake. After some, a new leader evaluates everything.
fn deliver(cluster: &mut Cluster, mut events: &[Event], draw: &mut Draw) {
    let most = events.len().div_ceil(3);
    while !events.is_empty() {
        let (batch, rest) = events.split_at(events.len().min(1 + draw.below(most)));
        cluster.live(batch);
        if draw.below(2) == 0 {
            cluster.offline.settle();
        }
        events = rest;
    }
    cluster.settle_fully();
}

fn run(events: &[Event], draw: &mut Draw) -> Cluster {
    let mut cluster = Cluster::at(events[0].observed_at);
    deliver(&mut cluster, events, draw);
    cluster
}

/// The values by which advisories match each identified device.
fn records(cluster: &Cluster) -> Vec<String> {
    let rows = cluster.inventory().0.into_iter();
    let units = rows.filter(|row| !row["serial"].is_null() || !row["model"].is_null());
    let mut all =
        Vec::from_iter(units.map(|row| line(&row, &["class", "model", "serial", "firmware"])));
    all.sort();
    all
}

#[test]
fn each_unit_behind_a_nat_or_a_bridge_is_one_device() {
    for seed in 0..seeds() {
        let draw = &mut Draw::new(seed);
        let units = Unit::ward(draw);
        let expected = records(&run(&play(&units, Layout::Direct, 4, draw), draw));
        assert_eq!(expected.len(), units.len());
        for layout in [Layout::Nat, Layout::RoutedNat, Layout::Bridge] {
            let cluster = run(&play(&units, layout, 4, draw), draw);
            assert_eq!(
                records(&cluster),
                expected,
                "seed {seed}, {layout:?}:{}",
                cluster.inventory()
            );
        }
    }
}

/// A modality that has just left a shared address has no precise class until its next association.
fn describes(record: &str, unit: &str) -> bool {
    let (class, rest) = record.split_once(' ').unwrap();
    let is_unclassified = ["-", "dicom-node"].contains(&class);
    record == unit || is_unclassified && unit.split_once(' ').unwrap().1 == rest
}

#[test]
fn at_no_time_does_a_device_combine_two_units() {
    for seed in 0..seeds() {
        let draw = &mut Draw::new(seed);
        let units = Unit::ward(draw);
        let real = BTreeSet::from_iter(records(&run(&play(&units, Layout::Direct, 1, draw), draw)));
        for layout in [Layout::Nat, Layout::RoutedNat, Layout::Bridge, Layout::Balancer] {
            let events = play(&units, layout, 2, draw);
            let mut cluster = Cluster::at(events[0].observed_at);
            for batch in events.chunks(8 + draw.below(20)) {
                cluster.live(batch);
                cluster.offline.settle();
                for record in records(&cluster) {
                    assert!(
                        real.iter().any(|unit| describes(&record, unit)),
                        "seed {seed}, {layout:?}: {record}:{}",
                        cluster.inventory()
                    );
                }
            }
        }
    }
}

#[test]
fn a_balancer_changes_no_clients_record() {
    for seed in 0..seeds() {
        let draw = &mut Draw::new(seed);
        let units = Unit::ward(draw);
        let [direct, balanced] = [Layout::Direct, Layout::Balancer].map(|layout| {
            let cluster = run(&play(&units, layout, 4, draw), draw);
            let inventory = cluster.inventory();
            let clients = units.iter().map(|unit| inventory.one("ips", &unit.ip()));
            let clients = clients
                .map(|row| format!("{} {}", row["ips"], line(row, &["display_name", "serial"])));
            [clients.collect(), records(&cluster), cluster.alarms()]
        });
        assert_eq!(balanced, direct, "seed {seed}");
    }
}

#[test]
fn a_failover_adds_no_alarm_and_no_actor_in_any_batches() {
    let [failover, intrusion] = ["balancer-failover", "balancer-intrusion"].map(lab_events);
    for seed in 0..seeds() / 2 {
        let draw = &mut Draw::new(seed);
        let mut baseline = lab_events("balancer-baseline");
        // The virtual address may be the first that a sensor sees of its machine.
        if seed % 2 == 1 {
            let claim = failover.iter().find(|one| one.values("arp.ip") == [SERVICE]).unwrap();
            baseline.insert(0, Event { observed_at: baseline[0].observed_at, ..claim.clone() });
        }
        let mut cluster = lab_from(&baseline, 8);
        deliver(&mut cluster, &failover, draw);
        assert_quiet_failover(&cluster);
        deliver(&mut cluster, &intrusion, draw);
        assert_only_the_intruder_acts(&cluster);
        assert_only_the_intruder_is_blocked(&cluster);
        assert_eq!(cluster.inventory().one("ips", SERVICE)["ips"], json!([SERVICE]), "seed {seed}");
    }
}

/// A working day of one of four hosts at a routed address.
fn hold(mut traffic: Traffic, holder: usize) -> Traffic {
    const PLATFORMS: [&str; 2] =
        ["Windows NT 10.0; Win64; x64", "Macintosh; Intel Mac OS X 10_15_7"];
    for _ in 0..4 {
        traffic = match PLATFORMS.get(holder) {
            Some(platform) => {
                let request =
                    format!("GET / HTTP/1.1\r\nUser-Agent: Mozilla/5.0 ({platform})\r\n\r\n");
                traffic.tcp(80, request.as_bytes(), &[])
            }
            None => {
                Unit { number: holder as u8, modality: (holder == 2).then_some(0) }.report(traffic)
            }
        };
        traffic = traffic.after(Duration::from_hours(2));
    }
    traffic.after(Duration::from_hours(16))
}

#[test]
fn a_pool_address_has_the_record_of_its_current_holder() {
    for seed in 0..seeds() * 2 {
        let draw = &mut Draw::new(seed);
        let holders = Vec::from_iter((0..2 + draw.below(4)).map(|_| draw.below(4)));
        let [pooled, alone] = [&holders[..], &holders[holders.len() - 1..]].map(|holders| {
            let start = Traffic::new().on_link(End::Server, ARCHIVE).routed(End::Client, RELAY);
            let events = holders.iter().copied().fold(start, hold).events();
            let mut cluster = Cluster::at(events[0].observed_at);
            cluster.add_sensor("a");
            cluster.declare("10.0.5.0/24", "pool");
            deliver(&mut cluster, &events, draw);
            line(
                cluster.inventory().one("ips", RELAY),
                &["display_name", "class", "model", "serial", "os"],
            )
        });
        assert_eq!(pooled, alone, "seed {seed}: {holders:?}");
    }
}

const SCANNER: &str = "10.0.7.7";

/// The events of a mammography unit in a subnet of its own, over one day.
fn scanner() -> Vec<Event> {
    let study = store("13.1.3", ["Acme", "Tomo 3", "T30003"]);
    let examine =
        |traffic: Traffic, _| traffic.tcp(104, &study, &[]).after(Duration::from_hours(5));
    (0..5).fold(Traffic::local(SCANNER, ARCHIVE), examine).events()
}

#[test]
fn no_unit_brings_its_relay_into_care_or_lets_it_be_blocked_unasked() {
    for seed in 0..seeds() {
        let draw = &mut Draw::new(seed);
        let mut units = Unit::ward(draw);
        units.truncate(1 + draw.below(3));
        let layout = [Layout::Nat, Layout::RoutedNat][draw.below(units.len().min(2))];
        let mut cluster = run(&[scanner(), play(&units, layout, 4, draw)].concat(), draw);
        cluster.boundary("mammography");
        assert!(cluster.admits(ARCHIVE, SCANNER), "seed {seed}");
        assert!(!cluster.admits(RELAY, SCANNER), "seed {seed}, {layout:?}:{}", cluster.inventory());
        cluster.accuse(RELAY);
        cluster.refuses(&cluster.block_request("port-scan"), json!({}), "has a shared address");
    }
}

#[test]
fn one_forged_sign_changes_no_record_finding_or_rule() {
    let signs = [
        ("relay.sign", "repeated-call"),
        ("relay.sign", "hop-counts"),
        ("relay.sign", "tcp-stacks"),
        ("service.address", SCANNER),
        ("service.address", ARCHIVE),
        ("unit.key", "dicom:OTHER"),
    ];
    for seed in 0..seeds() {
        let draw = &mut Draw::new(seed);
        let events = [scanner(), play(&Unit::ward(draw), Layout::Direct, 4, draw)].concat();
        let mut cluster = run(&events, draw);
        cluster.boundary("mammography");
        cluster.accuse(SCANNER);
        let snapshot = |cluster: &Cluster| {
            let admitted =
                [ARCHIVE, "10.0.5.101", "10.9.9.9"].map(|ip| cluster.admits(ip, SCANNER));
            format!("{} {:?} {admitted:?}", cluster.inventory(), cluster.alarms())
        };
        let before = snapshot(&cluster);
        let (key, value) = signs[seed as usize % signs.len()];
        let victim = [SCANNER, "10.0.5.101"][seed as usize / signs.len() % 2];
        let is_report = |one: &&Event| {
            one.kind == EventKind::Observation
                && one.device.ip == victim.parse().ok()
                && !one.values("unit.key").is_empty()
        };
        let mut forged = events.iter().find(is_report).unwrap().clone();
        forged.observed_at = cluster.offline.state().at();
        forged.attributes = vec![Attribute { key: key.into(), values: vec![value.to_owned()] }];
        cluster.then(&[forged]);
        assert_eq!(snapshot(&cluster), before, "seed {seed}");
        assert!(key != "relay.sign" || cluster.use_of(victim) == "suspected relay", "seed {seed}");
    }
}
