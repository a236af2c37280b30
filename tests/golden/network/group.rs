//! The properties of one network that is counted once, on the simulator's hospital group.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::LazyLock;
use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_common::event::{Counter, Event, EventKind, Party};
use wardmesh_common::id::TenantId;
use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::testkit::{self, Dice};
use wardmesh_simulator::{Group, Overlap, Sensor, Site};

use super::cluster::{self, Cluster};

/// 2027-01-14T09:45:00Z, so that the captures cross the end of an hour.
pub(super) const START: Timestamp = Timestamp::from_parts(1_799_919_900, 0);
const FLOWS: &str = "flows?since=2026-01-01T00:00:00Z&limit=1000";

type Captures = Vec<(&'static str, Vec<Event>)>;

pub(super) fn captures(group: &Group) -> Captures {
    let read = |sensor: Sensor| {
        let file = tempfile::NamedTempFile::new().unwrap();
        wardmesh_simulator::save_as(file.path(), group.capture(sensor)).unwrap();
        (sensor.site().name(), cluster::Sensor::Current.read(file.path()))
    };
    group.sensors().into_iter().map(read).collect()
}

fn group(seed: u64) -> Group {
    Group { scan_minute: Some(20), ..Group::new(seed, 40, 30, START) }
}

/// The centre, north and south, with a scan.
static PLAIN: LazyLock<Captures> = LazyLock::new(|| captures(&group(1)));
static EXPECTED: LazyLock<Outcome> = LazyLock::new(|| Outcome::of(&in_turn(&PLAIN)));

/// Each sensor's events in one piece, after which the homes are learned.
fn in_turn(captures: &Captures) -> Cluster {
    let mut cluster = Cluster::new();
    let sensors = Vec::from_iter(captures.iter().map(|(site, _)| cluster.add_sensor(site)));
    sensors
        .into_iter()
        .zip(captures)
        .for_each(|(sensor, (_, events))| cluster.ingest(sensor, events));
    cluster.offline.settle();
    cluster
}

/// Batches of random sizes from sensors that take turns at random, with the leader's work between them.
fn shuffled(captures: &Captures, seed: u64) -> Cluster {
    let (mut cluster, mut dice) = (Cluster::new(), Dice::new(seed));
    let mut rest = Vec::from_iter(
        captures.iter().map(|(site, events)| (cluster.add_sensor(site), &events[..])),
    );
    while !rest.is_empty() {
        let at = dice.roll(rest.len() as u64) as usize;
        let (sensor, events) = &mut rest[at];
        let most = [60, 600, 6_000][dice.roll(3) as usize];
        let batch = events.split_off(..events.len().min(1 + dice.roll(most) as usize)).unwrap();
        cluster.ingest(*sensor, batch);
        rest.retain(|(_, events)| !events.is_empty());
        if dice.roll(3) == 0 {
            cluster.offline.learn_homes().unwrap();
        }
    }
    cluster.offline.settle();
    cluster
}

fn packets(flows: &[Value]) -> u64 {
    flows.iter().map(|row| row["packets"].as_u64().unwrap()).sum()
}

fn texts(list: &Value) -> Vec<&str> {
    list.as_array().unwrap().iter().map(|text| text.as_str().unwrap()).collect()
}

/// What must not depend on the sensors or on the order of their batches.
#[derive(Debug, PartialEq)]
struct Outcome {
    homes: BTreeSet<String>,
    devices: Vec<String>,
    packets: u64,
    alarms: Vec<String>,
}

impl Outcome {
    fn of(cluster: &Cluster) -> Self {
        let homes = cluster.offline.state().shared_networks(&TenantId::default_tenant());
        let device = |row: &Value| {
            let sorted = |member| BTreeSet::from_iter(texts(&row[member]));
            format!("{:?} {:?} {}", sorted("ips"), sorted("sites"), row["class"])
        };
        let mut devices = Vec::from_iter(cluster.inventory().0.iter().map(device));
        devices.sort();
        Self {
            homes: homes
                .iter()
                .map(|one| format!("{} {} {:?}", one.prefix, one.home, one.far))
                .collect(),
            devices,
            packets: packets(&cluster.all(FLOWS)),
            alarms: cluster.alarms(),
        }
    }

    #[track_caller]
    fn assert_same(&self, other: &Self, why: &str) {
        let only = |one: &Self, other: &Self| {
            Vec::from_iter(one.devices.iter().filter(|row| !other.devices.contains(row)).cloned())
        };
        assert_eq!((only(self, other), only(other, self)), (vec![], vec![]), "{why}");
        assert_eq!(self, other, "{why}");
    }
}

/// Each host that has a record has one, at its own site or at the centre if that has no sensor.
#[track_caller]
fn assert_each_host_once(group: &Group, cluster: &Cluster) {
    let inventory = cluster.inventory();
    for host in group.hosts() {
        let site = if host.site == Site::Clinic { Site::Centre } else { host.site }.name();
        let is_host = |row: &&Value| {
            let is_here = row["sites"] == json!([site])
                || (host.site == Site::West) == (row["sites"] == json!(["west"]));
            is_here
                && texts(&row["ips"])
                    .iter()
                    .any(|ip| host.ips.iter().any(|own| own.to_string() == *ip))
        };
        let rows = Vec::from_iter(inventory.0.iter().filter(is_host));
        let sites = Vec::from_iter(rows.iter().map(|row| texts(&row["sites"])));
        assert!(
            sites == [[site]] || sites.is_empty() && host.site == Site::Clinic,
            "{} {:?} is at {sites:?}",
            host.name,
            host.ips
        );
    }
}

/// The scans and campaigns among some alarms.
fn scans(alarms: &[String]) -> Vec<&str> {
    let is_scan = |line: &&str| matches!(line.split(' ').nth(1), Some("host-scan" | "campaign"));
    alarms.iter().map(String::as_str).filter(is_scan).collect()
}

/// The packets of the conversations that any sensor saw.
fn true_packets(group: &Group) -> u64 {
    let seen = group.conversations().into_iter().filter(|one| !one.seen_at.is_empty());
    seen.map(|one| one.sent.packets + one.received.packets).sum()
}

#[track_caller]
fn assert_near(counted: u64, truth: u64, percent: u64) {
    assert!(counted.abs_diff(truth) * 100 <= truth * percent, "{counted} packets for {truth}");
}

#[test]
fn each_host_connection_and_scan_counts_once() {
    let (group, cluster) = (group(1), in_turn(&PLAIN));
    assert_each_host_once(&group, &cluster);
    assert_near(EXPECTED.packets, true_packets(&group), 1);
    let scanner = group.scanner().ips[0];
    assert_eq!(scans(&EXPECTED.alarms), [format!("high host-scan south centre north {scanner}")]);
    let rules = cluster.findings();
    assert!(
        !rules
            .iter()
            .any(|rule| rule == "campaign" || rule.as_str().unwrap().starts_with("identity")),
        "{rules:?}"
    );
    let cells = cluster.list("flows/matrix?by=site&since=2026-01-01T00:00:00Z");
    assert!(
        cells
            .iter()
            .any(|cell| (&cell["from"], &cell["to"]) == (&json!("north"), &json!("centre")))
    );
}

#[test]
fn loss_skew_a_split_mirror_and_a_reused_range_change_little() {
    let group = group(2).imperfect();
    let cluster = shuffled(&captures(&group), 2);
    assert_each_host_once(&group, &cluster);
    // Behind NAT, west's traffic to the centre also counts under the NAT's address.
    let translated = group
        .conversations()
        .into_iter()
        .filter(|one| one.client.site == Some(Site::West) && one.seen_at.len() > 1);
    let translated: u64 = translated.map(|one| one.sent.packets + one.received.packets).sum();
    assert_near(packets(&cluster.all(FLOWS)), true_packets(&group) + translated, 3);
    assert_eq!(
        scans(&cluster.alarms()),
        [format!("high host-scan south centre north {}", group.scanner().ips[0])]
    );
}

#[test]
fn any_order_of_batches_ends_the_same() {
    for seed in 0..6 {
        Outcome::of(&shuffled(&PLAIN, seed)).assert_same(&EXPECTED, &format!("seed {seed}"));
    }
}

#[test]
fn a_sensor_that_sees_only_copies_changes_nothing() {
    let group = Group { second_sensor: Some(Overlap::Copies), ..group(1) };
    let all = captures(&group);
    for seed in 0..2 {
        Outcome::of(&shuffled(&all, seed)).assert_same(&EXPECTED, &format!("seed {seed}"));
    }
}

#[test]
fn sensors_that_each_see_one_direction_count_whole_connections() {
    let group = Group { second_sensor: Some(Overlap::Directions), ..group(1) };
    let outcome = Outcome::of(&shuffled(&captures(&group), 1));
    assert_near(outcome.packets, EXPECTED.packets, 1);
    Outcome { packets: EXPECTED.packets, ..outcome }.assert_same(&EXPECTED, "two directions");
}

#[test]
fn sensors_that_divide_the_connections_are_added() {
    let (_, north) = PLAIN.iter().find(|(site, _)| *site == "north").unwrap();
    let flow = north
        .iter()
        .find(|event| event.kind == EventKind::Flow && event.count("client_port").is_some())
        .unwrap();
    let (mut dice, mut halves) = (Dice::new(3), [Vec::new(), Vec::new()]);
    for number in 0..2_000_u64 {
        let mut event = flow.clone();
        event.observed_at = START.plus(Duration::from_secs(number * 7));
        event.device.ip = Some(IpAddr::from([10, 20, 1, 100 + dice.roll(10) as u8]));
        event.counters[5].value = 30_000 + number;
        halves[dice.roll(2) as usize].push(event);
    }
    let total = 2_000 * (flow.count("packets").unwrap() + flow.count("peer_packets").unwrap());
    let all = halves.concat();
    let [one, other] = halves;
    for sensors in
        [vec![one.clone(), other.clone()], vec![one.clone(), other, all.clone()], vec![one, all]]
    {
        let count = sensors.len();
        let cluster = in_turn(&sensors.into_iter().map(|events| ("north", events)).collect());
        assert_eq!(packets(&cluster.all(FLOWS)), total, "{count} sensors");
    }
}

#[test]
fn a_call_whose_ends_each_site_takes_for_the_client_counts_once() {
    let mut all = PLAIN.clone();
    let phones = [[10, 20, 77, 5], [10, 21, 77, 6]].map(IpAddr::from);
    for (site, own) in [("north", 0), ("south", 1)] {
        let (_, events) = all.iter_mut().find(|(name, _)| *name == site).unwrap();
        let ports = [20_000, 30_000];
        for (phone, hops) in [(own, "ip.hops=0"), (1 - own, "ip.hops=3")] {
            let device = Party { ip: Some(phones[phone]), ..Party::default() };
            let seen = testkit::says("02:00:00:00:00:01", 0, &[hops]);
            events.push(Event {
                kind: EventKind::Sighting,
                service: None,
                observed_at: START,
                device,
                ..seen
            });
        }
        let [client, server] =
            [own, 1 - own].map(|phone| Party { ip: Some(phones[phone]), ..Party::default() });
        let mut call =
            Event { observed_at: START, ..testkit::flow(client, server, ports[1 - own], 0, 900) };
        call.service.as_mut().unwrap().transport = Transport::Udp;
        (call.counters[0].value, call.counters[2].value) = ([50, 70][own], [70, 50][own]);
        call.counters.push(Counter { key: "client_port".into(), value: ports[own].into() });
        events.push(call);
    }
    let outcome = Outcome::of(&in_turn(&all));
    assert_eq!(
        (outcome.packets, outcome.devices.len()),
        (EXPECTED.packets + 120, EXPECTED.devices.len() + 2)
    );
}

/// Phones of north's voice network that register at the centre every two minutes, as a site sees them.
fn registrations(hops: u8, delay: impl Fn(u64) -> u64) -> Vec<Event> {
    let at = |ip: [u8; 4]| Party { ip: Some(ip.into()), ..Party::default() };
    let mut events = Vec::new();
    for number in 0..10 {
        let (phone, hops) = (at([10, 20, 77, 10 + number as u8]), format!("ip.hops={hops}"));
        let seen = testkit::says("02:00:00:00:00:01", 0, &[&hops]);
        let kind = EventKind::Sighting;
        events.push(Event { kind, service: None, observed_at: START, device: phone, ..seen });
        for round in 0..10 {
            let observed_at = START.plus(Duration::from_secs(120 * round + delay(number)));
            let mut flow = testkit::flow(phone, at([10, 9, 0, 3]), 5_060, 0, 900);
            flow.service.as_mut().unwrap().transport = Transport::Udp;
            flow.counters.push(Counter { key: "client_port".into(), value: 5_060 });
            events.push(Event { observed_at, ..flow });
        }
    }
    events
}

#[test]
fn phones_that_use_only_equal_ports_are_the_same_if_their_times_are() {
    let chance: fn(u64) -> u64 = |number| if number < 2 { 7 * number } else { 7 * number + 30 };
    for (at_centre, rows) in [((|number| 7 * number) as fn(u64) -> u64, 10), (chance, 20)] {
        let mut all = PLAIN.clone();
        for (site, events) in &mut all {
            match *site {
                "north" => events.extend(registrations(0, |number| 7 * number)),
                "centre" => events.extend(registrations(3, at_centre)),
                _ => {}
            }
        }
        assert_eq!(in_turn(&all).inventory().0.len(), EXPECTED.devices.len() + rows);
    }
}

#[test]
fn a_visitors_renewal_at_the_centre_is_no_second_device() {
    let mut cluster = in_turn(&PLAIN);
    let before = cluster.inventory().0.len();
    let request = ["dhcp.message_type=request", "dhcp.via=00:00:0c:da:44:cf"];
    for (site, said) in [("north", &request[..1]), ("centre", &request[..])] {
        let mut event = testkit::says("4a:0b:52:ff:ea:27", 0, said);
        (event.observed_at, event.device.ip) = (START, Some([10, 20, 3, 200].into()));
        let sensor = cluster.offline.sensor(&site.parse().unwrap()).unwrap();
        cluster.ingest(sensor, &[event]);
    }
    cluster.inventory().assert_len(before + 1);
}

#[test]
fn traffic_without_marks_counts_once_when_later_twins_show_both_homes() {
    let scanner = Some(IpAddr::from(group(1).scanner().ips[0]));
    let is_early = |event: &mut Event| {
        event.device.ip == scanner || event.peer.is_some_and(|peer| peer.ip == scanner)
    };
    let (mut cluster, mut all) = (Cluster::new(), PLAIN.clone());
    // A tenant's only sensor gets no marks, like those of earlier releases.
    let (_, north) = all.iter_mut().find(|(site, _)| *site == "north").unwrap();
    let first = cluster.replay("north", &Vec::from_iter(north.extract_if(.., is_early)));
    for (site, events) in &all {
        let sensor = if *site == "north" { first } else { cluster.add_sensor(site) };
        cluster.ingest(sensor, events);
    }
    cluster.offline.settle();
    Outcome::of(&cluster).assert_same(&EXPECTED, "an unmarked scan");
}

#[test]
fn a_retired_sites_pumps_leave_the_count_although_the_centre_reported_them() {
    let cluster = in_turn(&PLAIN);
    let pumps = |filter: &str| cluster.list(&format!("devices?class=infusion-pump{filter}")).len();
    let (all, own) = (pumps(""), pumps("&site=south"));
    cluster.post("sites/south/retire", &json!({"equipment": "moved"}));
    assert!(own > 0);
    assert_eq!(pumps(""), all - own);
}

#[test]
fn a_scan_from_behind_nat_is_one_actor_of_a_campaign() {
    let mut all = captures(&Group { has_west: true, ..group(1) });
    let is_scan = |event: &&Event| event.values("signal.name") == ["host-scan"];
    let scan = PLAIN.iter().flat_map(|(_, events)| events).find(is_scan).unwrap();
    for (site, source) in [("west", [10, 20, 3, 200]), ("centre", [10, 23, 0, 1])] {
        let (_, events) = all.iter_mut().find(|(name, _)| *name == site).unwrap();
        events.push(Event {
            device: Party { ip: Some(source.into()), ..Party::default() },
            ..scan.clone()
        });
    }
    let alarms = in_turn(&all).alarms();
    let scans = scans(&alarms);
    assert!(
        scans.len() == 3 && scans.iter().all(|one| one.starts_with("high host-scan")),
        "{alarms:?}"
    );
}

#[test]
fn a_failed_sensor_loses_nothing_that_another_saw() {
    let by_conversation = |cluster: &Cluster| {
        let mut all = BTreeMap::<_, u64>::new();
        for row in cluster.all(FLOWS) {
            // The centre alone takes all DHCP relays for its own router.
            let client = if row["port"] == 67 { &Value::Null } else { &row["local"]["ip"] };
            let key = [client, &row["remote"]["ip"], &row["port"]].map(Value::to_string);
            *all.entry(key).or_default() += packets(&[row]);
        }
        all
    };
    for failed in 0..PLAIN.len() {
        let mut all = PLAIN.clone();
        all[failed].1.retain(|event| event.observed_at < START.plus(Duration::from_mins(8)));
        let counted = by_conversation(&shuffled(&all, failed as u64));
        for (site, events) in &all {
            for (key, seen) in by_conversation(&Cluster::of(events)) {
                assert!(
                    counted.get(&key) >= Some(&seen),
                    "{key:?} as {site} saw it, without {}",
                    all[failed].0
                );
            }
        }
    }
}

#[test]
fn a_clock_that_is_minutes_off_changes_no_home() {
    for (sensor, seconds) in [(Sensor::Centre, 240), (Sensor::North, -170)] {
        let group = Group { clock_offsets: [(sensor, seconds * 1_000)].into(), ..group(1) };
        let outcome = Outcome::of(&in_turn(&captures(&group)));
        assert_eq!(
            (&outcome.homes, &outcome.alarms),
            (&EXPECTED.homes, &EXPECTED.alarms),
            "{sensor:?}"
        );
    }
}

#[test]
fn sites_without_crossing_twins_share_no_device() {
    let (_, north) = PLAIN.iter().find(|(site, _)| *site == "north").unwrap();
    let anonymous = |hops: u8| {
        let mut events = north.clone();
        events.retain(|event| matches!(event.kind, EventKind::Flow | EventKind::Sighting));
        for event in &mut events {
            event.device.mac = None;
            event.peer.iter_mut().for_each(|peer| peer.mac = None);
            for distance in event.attributes.iter_mut().filter(|one| one.key == "ip.hops") {
                distance.values[0] = (distance.values[0].parse::<u8>().unwrap() + hops).to_string();
            }
        }
        events
    };
    let alone = Cluster::of(&anonymous(0));
    for hops in [0, 2] {
        let cluster = in_turn(&vec![("north", anonymous(0)), ("west", anonymous(hops))]);
        cluster.inventory().assert_len(2 * alone.inventory().0.len());
        assert_eq!(packets(&cluster.all(FLOWS)), 2 * packets(&alone.all(FLOWS)));
    }
}

#[test]
fn one_sensor_has_the_answers_that_it_has_beside_a_silent_site() {
    let north = PLAIN.iter().find(|(site, _)| *site == "north").unwrap();
    let alone = in_turn(&vec![north.clone()]);
    Outcome::of(&alone)
        .assert_same(&Outcome::of(&in_turn(&vec![north.clone(), ("south", Vec::new())])), "north");
    let sent = north.1.iter().filter(|event| event.kind == EventKind::Flow);
    let sent: u64 = sent
        .flat_map(|event| ["packets", "peer_packets"].map(|name| event.count(name).unwrap()))
        .sum();
    assert_eq!(packets(&alone.all(FLOWS)), sent);
}

#[test]
fn a_viewer_sees_its_devices_and_what_reaches_them() {
    let cluster = shuffled(&PLAIN, 7);
    let (inventory, all) = (cluster.inventory(), cluster.all(FLOWS));
    for site in ["centre", "north", "south"] {
        let id = |row: &Value| row["id"].as_str().unwrap().to_owned();
        let own = BTreeSet::from_iter(inventory.all("sites", site).into_iter().map(id));
        let read = |path| cluster.get_at(site, path).1;
        let [devices, findings] =
            ["devices?limit=1000", "findings?status=open&rule=host-scan"].map(read);
        let flows = json!({"data": cluster::pages(FLOWS, |path| cluster.get_at(site, path).1)});
        assert_eq!(
            BTreeSet::from_iter(devices["data"].as_array().unwrap().iter().map(id)),
            own,
            "{site}"
        );
        assert_eq!(findings["data"].as_array().unwrap().len(), 1, "{site}");
        let text = format!("{flows} {findings}");
        assert!(
            !inventory.0.iter().map(id).any(|other| !own.contains(&other) && text.contains(&other)),
            "{site}"
        );
        let reaches = |row: &&Value| {
            [&row["local"], &row["remote"]]
                .iter()
                .any(|end| end["id"].as_str().is_some_and(|id| own.contains(id)))
        };
        let of_own =
            |rows: &[Value]| packets(&Vec::from_iter(rows.iter().filter(reaches).cloned()));
        assert!(of_own(&all) > 0);
        assert_eq!(of_own(flows["data"].as_array().unwrap()), of_own(&all), "{site}");
    }
}
