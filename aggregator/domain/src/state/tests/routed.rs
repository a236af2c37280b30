//! Devices behind routers, address bindings and site networks.

use wardmesh_common::event::{Counter, Event, EventKind, Peer};

use crate::state::command::Action;
use crate::state::intents::Intent;
use crate::state::inventory::bindings::AddressTable;
use crate::state::inventory::devices::{Device, SITES_MAX};
use crate::state::inventory::networks::{Network, NetworkChange, SiteNetwork};
use crate::state::receipt::Receipt;
use crate::state::testkit::*;
use crate::state::{DEVICES_MAX, NAMELESS_MAX, Stored};

const ROUTER: &str = "00:00:0c:00:00:01";
const ONE: &str = "00:03:b1:00:00:01";
const TWO: &str = "00:03:b1:00:00:02";

fn from(station: &str, ip: &str, seconds: u64, what: &[&str]) -> Event {
    let mut event = says(station, seconds, what);
    event.device.ip = Some(ip.parse().unwrap());
    event
}

/// A DICOM request, whose title shows which row got the host's facts.
fn calls(station: &str, ip: &str, seconds: u64, title: &str) -> Event {
    from(station, ip, seconds, &["dicom.role=scu", &format!("dicom.calling_ae={title}")])
}

fn hops(station: &str, ip: &str, seconds: u64, hops: u8) -> Event {
    let event = from(station, ip, seconds, &[&format!("ip.hops={hops}")]);
    Event { kind: EventKind::Sighting, service: None, ..event }
}

fn arp(station: &str, ip: &str, seconds: u64, operation: &str) -> Event {
    let what = [format!("arp.ip={ip}"), format!("arp.operation={operation}")];
    let mut event = to(from(station, ip, seconds, &[&what[0], &what[1]]), TWO);
    event.service.as_mut().unwrap().transport = wardmesh_common::net::Transport::Link;
    event
}

fn ack(client: &str, ip: &str, seconds: u64) -> Event {
    let (client, ip) = (format!("dhcp.client_mac={client}"), format!("dhcp.your_ip={ip}"));
    says(
        ROUTER,
        seconds,
        &[
            "dhcp.message_type=ack",
            &client,
            &ip,
            "dhcp.lease_seconds=3600",
            "dhcp.subnet_mask=255.255.255.0",
        ],
    )
}

fn towards(event: Event, ip: &str) -> Event {
    let peer = Peer { mac: Some(mac(ROUTER)), ip: ip.parse().ok(), port: Some(104) };
    Event { peer: Some(peer), ..event }
}

fn heard(events: &[Event]) -> Fleet {
    let mut fleet = Fleet::at(&["east"]);
    fleet.hear(&mut fleet.feed(1), events);
    fleet.restart();
    fleet
}

fn sweep(fleet: &mut Fleet) {
    for _ in 0..3 {
        fleet.apply(Action::Tick);
    }
}

/// Each device as it is shown: station, addresses and DICOM titles, with `*` for a router.
fn inventory(fleet: &Fleet) -> Vec<String> {
    let line = |device: &Device| {
        let names = [(ROUTER, "router"), (ONE, "one"), (TWO, "two")];
        let name = names.iter().find(|(station, _)| device.mac() == Some(mac(station)));
        let name = name.map_or(device.identity.kind().as_str(), |(_, name)| name);
        let mut words = vec![format!("{name}{}", if device.router { "*" } else { "" })];
        words.extend(device.ips.iter().map(|address| address.ip.to_string()));
        words.extend(device.ae_titles().into_iter().map(str::to_owned));
        words.join(" ")
    };
    let shown = fleet.devices().into_iter().filter_map(|device| fleet.state.shown(device));
    let mut lines: Vec<_> = shown.filter(|one| !one.is_external()).map(|one| line(&one)).collect();
    lines.sort();
    lines
}

fn rules(fleet: &Fleet) -> Vec<&str> {
    fleet.findings().iter().map(|finding| finding.rule.as_str()).collect()
}

fn network(name: &str, prefix: &str, shared: bool) -> Intent {
    let set = vec![Network { shared, ..Network::new(site(name), prefix.parse().unwrap()) }];
    Intent::ChangeNetworks(NetworkChange { set, remove: Vec::new() })
}

#[test]
fn a_router_recognised_late_leaves_the_first_host_its_row() {
    for (sign, others) in [
        (hops(ROUTER, "10.1.0.5", 2, 1), vec!["router*"]),
        (hops(ROUTER, "23.1.1.1", 2, 9), vec!["router*"]),
        (arp(ROUTER, "10.0.0.1", 2, "request"), vec!["router* 10.0.0.1"]),
        (calls(ROUTER, "10.1.0.6", 2, "MR"), vec!["address 10.1.0.6 MR", "router*"]),
    ] {
        let mut fleet = Fleet::at(&["east"]);
        let mut feed = fleet.feed(1);
        fleet.hear(&mut feed, &[calls(ROUTER, "10.1.0.5", 1, "CT")]);
        let id = fleet.device(ROUTER).id;
        fleet.hear(&mut feed, &[sign]);
        let expected = [vec!["address 10.1.0.5 CT"], others].concat();
        assert_eq!(inventory(&fleet), expected);
        assert_eq!(fleet.state.device(&tenant(), id).unwrap().ae_titles(), ["CT"]);
        assert_eq!(
            fleet.state.site(&tenant(), &site("east")).unwrap().devices,
            expected.len() as u64
        );
    }
}

#[test]
fn proxy_arp_gives_a_router_no_address() {
    let host = |ip, title| {
        [arp(ROUTER, ip, 1, "reply"), hops(ROUTER, ip, 1, 1), calls(ROUTER, ip, 1, title)]
    };
    let internet = [
        arp(ROUTER, "23.1.1.1", 2, "reply"),
        hops(ROUTER, "23.1.1.1", 2, 9),
        arp(ROUTER, "10.0.0.1", 3, "request"),
    ];
    let fleet = heard(&[host("10.0.0.5", "CT"), host("10.0.0.6", "MR"), internet].concat());
    assert_eq!(
        inventory(&fleet),
        ["address 10.0.0.5 CT", "address 10.0.0.6 MR", "router* 10.0.0.1"]
    );
}

#[test]
fn a_host_seen_on_both_sides_of_a_router_is_one_device_in_any_order() {
    let mut events = [
        arp(ONE, "10.1.0.5", 1, "request"),
        hops(ONE, "10.1.0.5", 1, 0),
        hops(ROUTER, "10.1.0.5", 1, 1),
        calls(ROUTER, "10.1.0.5", 1, "CT"),
        arp(ROUTER, "10.0.0.1", 1, "request"),
    ];
    let mut dice = Dice::new(1);
    for round in 0..200 {
        events.swap(round % 5, dice.roll(5) as usize);
        assert_eq!(
            inventory(&heard(&events)),
            ["one 10.1.0.5 CT", "router* 10.0.0.1"],
            "round {round}"
        );
    }
}

#[test]
fn traffic_goes_to_the_holder_of_the_lease_at_its_time() {
    let ip = "131.99.4.5";
    let fleet = heard(&[
        arp(ROUTER, "10.0.0.1", 0, "request"),
        ack(ONE, ip, 10),
        ack(TWO, ip, 5_000),
        calls(ROUTER, ip, 5_010, "SECOND"),
        calls(ROUTER, ip, 20, "FIRST"),
        calls(ROUTER, ip, 50_000, "EXPIRED"),
        calls(ROUTER, "131.99.4.6", 1, "STATIC"),
        calls(ROUTER, "131.99.5.6", 1, "OUTSIDE"),
    ]);
    assert_eq!(
        inventory(&fleet),
        [
            "address 131.99.4.5 EXPIRED",
            "address 131.99.4.6 STATIC",
            "one 131.99.4.5 FIRST",
            "router* 10.0.0.1",
            "two 131.99.4.5 SECOND"
        ]
    );
}

#[test]
fn an_imported_table_gives_hosts_their_mac_before_or_after_they_are_seen() {
    let mut fleet = Fleet::at(&["east"]);
    let mut feed = fleet.feed(1);
    fleet.hear(&mut feed, &[hops(ROUTER, "10.1.0.5", 1, 1)]);
    let entries =
        [("10.1.0.5", ONE), ("10.1.0.6", TWO)].map(|(ip, to)| (ip.parse().unwrap(), mac(to)));
    let table = AddressTable { site: site("east"), entries: entries.to_vec() };
    assert_eq!(fleet.decide(Intent::BindAddresses(table)), Receipt::Accepted);
    sweep(&mut fleet);
    assert_eq!(inventory(&fleet), ["one 10.1.0.5", "router*"]);
    fleet.hear(&mut feed, &[calls(ROUTER, "10.1.0.6", 2, "MR")]);
    assert_eq!(inventory(&fleet), ["one 10.1.0.5", "router*", "two 10.1.0.6 MR"]);
}

#[test]
fn a_shared_network_has_one_device_for_all_sites_and_an_unseen_one_is_a_blind_spot() {
    for is_early in [true, false] {
        let mut fleet = Fleet::at(&["east", "west", "centre"]);
        fleet.decide(network("centre", "10.9.0.0/16", is_early));
        fleet.decide(network("east", "10.7.0.0/16", false));
        for number in [1, 2] {
            let events = ["10.9.0.5", "10.1.0.5"].map(|ip| hops("00:00:5e:00:01:01", ip, 1, 1));
            fleet.hear(&mut fleet.feed(number), &events);
        }
        fleet.decide(network("centre", "10.9.0.0/16", true));
        sweep(&mut fleet);
        assert_eq!(
            inventory(&fleet),
            [
                "address 10.1.0.5",
                "address 10.1.0.5",
                "address 10.9.0.5",
                "local-mac*",
                "local-mac*"
            ]
        );
        let blind: Vec<_> =
            SiteNetwork::all(&fleet.state).map(|row| fleet.state.is_blind_spot(row)).collect();
        assert_eq!(blind, [Some(false), Some(true)]);
    }
}

#[test]
fn networks_wait_for_the_upgrade_which_marks_internet_hosts_and_merges_duplicates() {
    let mut fleet = Fleet::of_version(1, &["east"]);
    let mut feed = fleet.feed(1);
    let events = [("23.1.1.1", 1), ("10.1.0.5", 1), ("10.1.0.5", 2)].map(|(ip, vlan)| {
        let mut event = calls(ROUTER, ip, 1, "CT");
        (event.device.mac, event.device.vlan) = (None, Some(vlan));
        event
    });
    fleet.hear(&mut feed, &events);
    let refusal = fleet.decide(network("east", "23.1.1.0/24", false));
    assert!(matches!(refusal, Receipt::Refused(why) if why.contains("wardmesh cluster upgrade")));
    assert_eq!(fleet.state.apply_version(), 1);
    fleet.decide(Intent::Upgrade(2));
    sweep(&mut fleet);
    fleet.restart();
    fleet.hear(&mut feed, &events);
    assert_eq!(
        (inventory(&fleet), fleet.devices().len()),
        (vec!["address 10.1.0.5 CT".to_owned()], 3)
    );
    assert_eq!(fleet.decide(network("east", "23.1.1.0/24", false)), Receipt::Accepted);
    fleet.restart();
    sweep(&mut fleet);
    assert_eq!(inventory(&fleet), ["address 10.1.0.5 CT", "address 23.1.1.1 CT"]);
}

#[test]
fn signals_follow_the_sites_definition_of_inside() {
    let local = arp(ONE, "131.99.4.10", 0, "request");
    let sends = |station, ip, peer| towards(calls(station, ip, 1, "CT"), peer);
    assert!(rules(&heard(&[sends(TWO, "10.0.0.9", "131.99.4.10"), local.clone()])).is_empty());
    assert_eq!(
        rules(&heard(&[local.clone(), sends(ONE, "131.99.4.10", "23.1.1.1")])),
        ["clinical-data-in-clear"]
    );
    for (target, answered, raised) in
        [("23.1.1.1", 95, 0), ("23.1.1.1", 5, 1), ("131.99.4.10", 95, 1)]
    {
        let (target, answered) =
            (format!("signal.targets={target}"), format!("signal.answered={answered}"));
        let scan = from(TWO, "10.0.0.9", 1, &["signal.name=host-scan", &target, &answered]);
        assert_eq!(
            rules(&heard(&[local.clone(), Event { kind: EventKind::Signal, ..scan }])).len(),
            raised
        );
    }
    let scan = Event {
        kind: EventKind::Signal,
        ..from(ROUTER, "23.1.1.1", 1, &["signal.name=port-scan"])
    };
    let fleet = heard(&[hops(ROUTER, "23.1.1.1", 1, 9), scan]);
    assert_eq!(
        (fleet.findings()[0].detail["latest"].as_str(), inventory(&fleet).len()),
        ("23.1.1.1", 1)
    );
}

#[test]
fn a_routed_server_is_known_by_its_answers_and_a_closed_port_is_not() {
    let flow = |ip, bytes| {
        let counts = [("packets", 3), ("bytes", bytes), ("peer_packets", 3), ("peer_bytes", 180)];
        let counters = counts.map(|(key, value)| Counter { key: key.into(), value }).to_vec();
        let mut flow = towards(from(ONE, "10.0.0.9", 1, &[]), ip);
        flow.service.as_mut().unwrap().protocol = None;
        Event { kind: EventKind::Flow, counters, ..flow }
    };
    let fleet =
        heard(&[hops(ROUTER, "23.1.1.1", 1, 9), flow("10.1.0.5", 3_000), flow("10.1.0.6", 222)]);
    assert_eq!(inventory(&fleet), ["address 10.1.0.5", "one 10.0.0.9", "router*"]);
    let server = fleet.state.devices_by_ip(&tenant(), [10, 1, 0, 5].into()).next().unwrap();
    assert_eq!(server.services[0].to_string(), "tcp 104 as server");
}

#[test]
fn a_switch_is_one_device_and_two_with_one_name_are_two() {
    let ports = |block: u8, id: &str| -> Vec<_> {
        (1..=48)
            .map(|port| says(&format!("00:00:0c:00:{block:02x}:{port:02x}"), 1, &[id]))
            .collect()
    };
    let switches = [
        ports(1, "lldp.chassis_id=00:00:0c:00:01:00"),
        ports(2, "cdp.device_id=Switch"),
        ports(3, "cdp.device_id=Switch"),
    ];
    assert_eq!(inventory(&heard(&switches.concat())), ["mac"; 3]);
    let port = says(ONE, 1, &["lldp.chassis_id=x208", &format!("lldp.chassis_mac={TWO}")]);
    assert_eq!(inventory(&heard(&[port, sighting(TWO, 2)])), ["two"]);
}

#[test]
fn hl7_units_are_listed_once_whoever_passes_them_on() {
    let own = |station, unit: &str| {
        says(station, 1, &[&format!("hl7.unit_id={unit}^^{unit}^EUI-64"), "hl7.model=M"])
    };
    let (first, second) = ("0003B10000000001", "0003B10000000002");
    let mut events = [own(ONE, first), own(TWO, first), own(TWO, second)];
    for _ in 0..3 {
        events.rotate_left(1);
        let fleet = heard(&events);
        assert_eq!(inventory(&fleet), ["equipment", "one", "two"]);
        assert_eq!(
            [ONE, TWO].map(|station| fleet.state.parts_of(fleet.device(station)).len()),
            [1, 0]
        );
    }
    let mut fleet = Fleet::at(&["east", "west"]);
    for (number, gateway) in [(1, ONE), (2, TWO)] {
        fleet.hear(
            &mut fleet.feed(number),
            &[says(gateway, 1, &["hl7.unit_id=MON01^^^|P7^^2.25.9^ISO"])],
        );
    }
    assert_eq!(inventory(&fleet), ["equipment", "equipment", "equipment", "one", "two"]);
}

#[test]
fn a_medical_device_finds_room_in_a_full_inventory() {
    let mut fleet = Fleet::at(&["east"]);
    let mut feed = fleet.feed(1);
    let station = |n: usize| {
        let block = if n < NAMELESS_MAX { "02:00:00" } else { "00:00:0c" };
        sighting(&format!("{block}:00:{:02x}:{:02x}", n >> 8, n & 255), 1)
    };
    let events: Vec<_> = (0..=DEVICES_MAX).map(station).collect();
    events.chunks(500).for_each(|events| fleet.hear(&mut feed, events));
    assert_eq!((rules(&fleet), fleet.state.devices_refused()), (vec!["inventory-full"], 1));
    fleet.hear(&mut feed, &[calls(ONE, "10.1.0.5", 2, "CT")]);
    assert_eq!((fleet.device(ONE).ae_titles(), fleet.devices().len()), (vec!["CT"], DEVICES_MAX));
}

#[test]
fn the_longest_unseen_site_and_service_make_room_and_are_counted() {
    let names: Vec<_> = (0..SITES_MAX + 2).map(|n| format!("s{n}")).collect();
    let mut fleet = Fleet::at(&names.iter().map(String::as_str).collect::<Vec<_>>());
    for number in 1..=names.len() as u8 {
        let events = [0, 100].map(|port| {
            let mut event = says(ONE, u64::from(number) * 3_000, &[]);
            event.service.as_mut().unwrap().port = Some(port + u16::from(number));
            event
        });
        fleet.hear(&mut fleet.feed(number), &events);
    }
    let device = fleet.device(ONE);
    assert_eq!(["s1", "s2", "s17"].map(|name| device.is_at(&site(name))), [false, true, true]);
    assert_eq!((device.sites_dropped(), device.services_dropped()), (2, 4));
}

#[test]
fn arp_poisoning_takes_no_address_from_its_holder() {
    let fleet = heard(&[
        arp(ONE, "10.1.0.5", 1, "request"),
        arp(TWO, "10.1.0.6", 1, "request"),
        arp(TWO, "10.1.0.5", 2, "request"),
        arp(TWO, "10.1.0.5", 2, "reply"),
        hops(ROUTER, "10.1.0.5", 3, 1),
        calls(ROUTER, "10.1.0.5", 3, "CT"),
    ]);
    assert_eq!(inventory(&fleet), ["one 10.1.0.5 CT", "router*", "two 10.1.0.6"]);
}

#[test]
fn a_scanner_with_arbitrary_ttls_is_no_router() {
    let fleet = heard(&[
        hops(ONE, "10.1.0.5", 1, 17),
        calls(ONE, "10.1.0.5", 1, "SCAN"),
        hops(ONE, "10.1.0.5", 2, 0),
    ]);
    assert_eq!(inventory(&fleet), ["one 10.1.0.5 SCAN"]);
}

/// A host behind a firewall that does not lower the TTL.
fn behind_firewall(ip: &str, title: &str) -> Vec<Event> {
    vec![hops(ROUTER, ip, 1, 0), calls(ROUTER, ip, 1, title), calls(ROUTER, ip, 2, title)]
}

#[test]
fn a_firewall_that_keeps_the_ttl_absorbs_no_host_in_any_order() {
    let mut parts = [
        vec![arp(ROUTER, "10.0.0.1", 1, "request")],
        behind_firewall("10.1.0.5", "CT"),
        behind_firewall("10.2.0.5", "MR"),
        vec![hops(ROUTER, "23.1.1.1", 1, 9)],
    ];
    assert_eq!(
        inventory(&heard(&parts[..2].concat())),
        ["address 10.1.0.5 CT", "router* 10.0.0.1"]
    );
    let mut dice = Dice::new(1);
    for round in 0..100 {
        parts.swap(round % 4, dice.roll(4) as usize);
        assert_eq!(
            inventory(&heard(&parts.concat())),
            ["address 10.1.0.5 CT", "address 10.2.0.5 MR", "router* 10.0.0.1"]
        );
    }
}

#[test]
fn aliases_are_one_device_and_hosts_behind_proxy_arp_are_several() {
    let own = vec![arp(ROUTER, "10.0.0.1", 0, "request")];
    let aliases = ["10.0.0.5", "10.0.0.6"].map(|ip| hops(ROUTER, ip, 1, 0)).to_vec();
    assert_eq!(inventory(&heard(&[own.clone(), aliases.clone(), aliases].concat())).len(), 1);
    let hosts = [own, behind_firewall("10.0.0.5", "CT"), behind_firewall("10.0.0.6", "MR")];
    assert_eq!(
        inventory(&heard(&hosts.concat())),
        ["address 10.0.0.5 CT", "address 10.0.0.6 MR", "router* 10.0.0.1"]
    );
}

#[test]
fn a_first_lease_identifies_a_host_that_was_silent_for_less_than_half_of_it() {
    let count =
        |at| inventory(&heard(&[hops(ROUTER, "10.1.0.5", 0, 1), ack(ONE, "10.1.0.5", at)])).len();
    assert_eq!([1_700, 1_900].map(count), [2, 3]);
}

#[test]
fn a_switch_owns_the_management_address_that_it_announces() {
    let mut events = [
        says(ONE, 1, &["lldp.chassis_id=icu", "lldp.management_address=10.9.0.2"]),
        hops(ROUTER, "10.9.0.2", 1, 1),
    ];
    for _ in 0..2 {
        events.reverse();
        assert_eq!(inventory(&heard(&events)), ["one 10.9.0.2", "router*"]);
    }
}

#[test]
fn a_proxy_that_keeps_the_ttl_gives_back_the_first_address_it_answered_for() {
    let ips = ["10.0.0.5", "10.0.0.6", "10.0.0.7", "10.0.0.8"];
    let hosts =
        ips.map(|ip| [vec![arp(ROUTER, ip, 1, "reply")], behind_firewall(ip, "CT")].concat());
    let expected = [ips.map(|ip| format!("address {ip} CT")).to_vec(), vec!["router*".to_owned()]];
    assert_eq!(inventory(&heard(&hosts.concat())), expected.concat());
}
