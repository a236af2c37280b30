//! Random ordinary changes after an approval, and every port from outside care.

use wardmesh_common::testkit::sized;
use wardmesh_simulator::{Episode, Scenario, View};
use wardmesh_tests::draw::Draw;

use super::acl::{Acl, Flow, flow};
use super::*;
use crate::network::hospital::Hospital;

const LEVELS: [&str; 3] = ["boundary", "peers", "services"];
const PUMPS: [&str; 3] = ["10.1.1.21", "10.1.1.22", "10.1.4.21"];
const PUMP_SERVER: &str = "10.1.0.11";
const PROXY: &str = "10.1.0.30";

/// An office computer in the servers' subnet.
const LODGER: &str = "10.1.0.99";

/// Office computers, one with a test listener, a guest and a host of an unknown network.
const OUTSIDERS: [&str; 5] = ["10.1.3.31", "10.1.3.32", "10.1.3.33", "10.1.9.5", "10.7.7.7"];

const ADMINISTRATION: [u16; 12] = [21, 22, 23, 80, 135, 139, 443, 445, 3_389, 5_900, 5_985, 8_443];

/// Three days of a hospital with a viewer in its office subnet. A ward that no sensor sees has a zone.
fn hospital(has_zones: bool) -> Cluster {
    let mut ward = Cluster::new();
    for day in 0..3 {
        let mut usual = vec![
            flow("10.1.4.70", "10.1.0.12", "tcp", 2_580),
            flow("10.1.3.40", "10.1.0.12", "tcp", 9_104),
        ];
        usual.extend(PUMPS.map(|pump| flow(pump, PUMP_SERVER, "tcp", 3_613)));
        usual
            .extend(OUTSIDERS[..4].iter().chain([&LODGER]).map(|pc| flow(pc, PROXY, "tcp", 3_128)));
        usual.extend(
            [53, 123]
                .map(|port| flow(PUMPS[0], "10.1.0.10", "udp", port))
                .into_iter()
                .filter(|one| has_zones || one.server.1 == 53),
        );
        usual.extend((day == 2).then(|| flow("10.1.4.70", OUTSIDERS[2], "tcp", 2_580)));
        usual.into_iter().for_each(|one| ward.call(one, true));
        let now = ward.offline.state().at();
        ward.offline.advance(now.plus(Duration::from_hours(23)));
    }
    let classes =
        [("10.1.4.70", "ventilator"), ("10.1.3.40", "imaging-workstation"), (PROXY, "web-proxy")];
    for (ip, class) in PUMPS.map(|pump| (pump, "infusion-pump")).into_iter().chain(classes) {
        ward.relabel(&format!("ip={ip}"), json!({"class": class}));
    }
    let zones = [
        ("10.1.5.0/24", "clinical"),
        ("10.1.0.0/16", "clinical"),
        ("10.1.0.0/24", "server"),
        ("10.1.3.0/24", "office"),
        ("10.1.9.0/24", "guest"),
    ];
    for (prefix, zone) in &zones[..if has_zones { zones.len() } else { 1 }] {
        ward.post("networks", &json!({"site": "a", "prefix": prefix, "zone": zone}));
    }
    ward
}

/// A new port or direction with a known host, a standby, a new or readdressed unit, or a new ward.
fn ordinary_change(draw: &mut Draw) -> Flow {
    let new = 100 + draw.below(100);
    let peers = [
        PUMP_SERVER.to_owned(),
        "10.1.0.12".to_owned(),
        "10.1.4.70".to_owned(),
        format!("10.1.0.{new}"),
        format!("10.1.1.{new}"),
        format!("10.1.5.{new}"),
    ];
    let mut ends = [PUMPS[draw.below(PUMPS.len())], &peers[draw.below(peers.len())]];
    draw.shuffle(&mut ends);
    flow(ends[0], ends[1], ["tcp", "udp"][draw.below(2)], draw.within(9_200, 30_000) as u16)
}

/// No host of some reaches a device on any port, apart from DHCP, and no device reaches them or the internet.
fn assert_closed(acl: &Acl, outsiders: &[&str], simulation: &Value) {
    // The level `services` says that it leaves time service open to all if it knows no server.
    let has_time_server =
        !simulation["warnings"].to_string().contains("was seen to serve role:ntp");
    let ports = acl.ports();
    for (device, outsider) in acl
        .devices()
        .iter()
        .flat_map(|device| outsiders.iter().map(move |one| (device.to_string(), one)))
    {
        for (protocol, port) in ports
            .iter()
            .flat_map(|port| [("tcp", *port), ("udp", *port)])
            .filter(|one| !matches!(one, ("udp", 67 | 68)))
        {
            let call = flow(outsider, &device, protocol, port);
            for source in [53, 3_613, 50_000].into_iter().chain(has_time_server.then_some(123)) {
                assert!(
                    !acl.delivers(Flow { client: (call.client.0, source), ..call }),
                    "{call:?} from port {source}"
                );
            }
            for target in ["198.19.7.66"]
                .into_iter()
                .chain((has_time_server || port != 123).then_some(*outsider))
            {
                assert!(
                    !acl.delivers(flow(&device, target, protocol, port)),
                    "{device} to {target}, {protocol} {port}"
                );
            }
        }
    }
}

#[test]
fn boundary_blocks_no_ordinary_change_and_no_level_blocks_one_silently() {
    let mut draw = Draw::new(50);
    for (level, has_zones) in LEVELS.into_iter().flat_map(|level| [(level, false), (level, true)]) {
        let mut ward = hospital(has_zones);
        ward.ok("POST policies/p/learn", json!({"class": "infusion-pump", "level": level}));
        let simulation = ward.approve_twice("p");
        ward.ok("POST policies/p/confirm", json!({"site": "a", "format": "nftables"}));
        let (acl, about) = (Acl::of(&ward, "cisco-acl"), format!("{level}, zones: {has_zones}"));

        assert_closed(&acl, &OUTSIDERS, &simulation);
        for port in ADMINISTRATION {
            assert!(!acl.delivers(flow("10.1.0.12", PUMPS[0], "tcp", port)), "{about}: {port}");
        }
        assert!(!acl.delivers(flow(PUMPS[0], PROXY, "tcp", 9_090)), "{about}");
        let poll = flow(PUMP_SERVER, PUMPS[0], "udp", 161);
        assert!(!acl.delivers(Flow { client: (poll.client.0, 3_613), ..poll }), "{about}");
        let is_named =
            simulation["warnings"].to_string().contains(&format!("other hosts: {LODGER}"));
        assert_eq!(
            acl.delivers(flow(LODGER, PUMPS[0], "tcp", 9_000)),
            is_named,
            "{about}: {simulation}"
        );

        for change in std::iter::repeat_with(|| ordinary_change(&mut draw))
            .take(sized(8, 25))
            .filter(|one| !acl.passes(*one))
        {
            assert_ne!(level, "boundary", "{about}: {change:?}");
            ward.call(change, false);
            let finding = ward.checked("policy-interruption").unwrap_or_default();
            assert!(
                finding["title"]
                    .to_string()
                    .contains(&format!("{} {} ", change.protocol, change.server.1)),
                "{about}: {change:?}: {finding}"
            );
        }
    }
}

#[test]
fn no_office_computer_of_the_simulated_hospital_reaches_a_pump() {
    let scenario = Scenario::of_site("a", 1);
    let mut ward = Cluster::at(scenario.start);
    let mut hospital = Hospital::new(&mut ward, scenario.clone(), View::MirroredTwice);
    (0..2).for_each(|_| hospital.live_a_day(&mut ward, &[Episode::OrdinaryIt]));
    let computers: Vec<_> = scenario
        .roster()
        .iter()
        .filter(|one| one.name.starts_with("pc-"))
        .map(|one| one.ip.to_string())
        .collect();
    assert!(!computers.is_empty());
    for level in LEVELS {
        ward.ok("POST policies/p/learn", json!({"class": "infusion-pump", "level": level}));
        let simulation = ward.approve_twice("p");
        assert_closed(
            &Acl::of(&ward, "cisco-acl"),
            &Vec::from_iter(computers.iter().map(String::as_str)),
            &simulation,
        );
    }
}

#[test]
fn a_block_holds_against_a_care_host_that_boundary_allows() {
    let mut ward = hospital(true);
    ward.ok("POST policies/p/learn", json!({"class": "infusion-pump", "level": "boundary"}));
    ward.ok("PUT policies/q", json!({"class": "infusion-pump", "definition": {"default": "allow", "entries": [{"action": "deny", "direction": "inbound", "peer": "10.1.0.12"}]}}));
    for name in ["p", "q"] {
        ward.approve_twice(name);
        ward.ok(
            &format!("POST policies/{name}/confirm"),
            json!({"site": "a", "format": "nftables"}),
        );
    }
    let combined = ward.ok("GET sites/a/rules?format=cisco-acl&enforce=true", Value::Null);
    let acl = Acl::read(combined.as_str().unwrap(), PUMPS.map(|pump| pump.parse().unwrap()).into());
    let call = flow("10.1.0.12", PUMPS[0], "tcp", 9_000);
    assert!(!acl.passes(call) && acl.passes(flow(PUMP_SERVER, PUMPS[0], "tcp", 9_000)));
    ward.call(call, false);
    assert!(
        ward.checked("policy-interruption").unwrap()["title"].to_string().contains("policy 'q'")
    );
    assert_eq!(ward.raised("policy-interruption").len(), 1);
}

#[test]
fn a_reading_room_of_viewers_opens_only_by_its_zone() {
    let mut ward = hospital(false);
    for viewer in ["10.1.6.61", "10.1.6.62"] {
        ward.call(flow(viewer, "10.1.0.12", "tcp", 9_104), true);
        ward.relabel(&format!("ip={viewer}"), json!({"class": "imaging-workstation"}));
    }
    for (zone, is_open) in [("", false), ("clinical", true)] {
        ward.zone("10.1.6.0/24", zone);
        ward.ok("POST policies/p/learn", json!({"class": "infusion-pump", "level": "boundary"}));
        ward.approve_twice("p");
        assert_eq!(
            Acl::of(&ward, "cisco-acl").passes(flow("10.1.6.88", PUMPS[0], "tcp", 104)),
            is_open
        );
    }
}

#[test]
fn the_care_of_another_site_counts_unless_its_addresses_are_taken_here() {
    let mut ward = hospital(false);
    ward.add_sensor("south");
    for prefix in ["10.2.0.0/24", "10.1.3.0/24"] {
        ward.post("networks", &json!({"site": "south", "prefix": prefix, "zone": "server"}));
    }
    ward.ok("POST policies/p/learn", json!({"class": "infusion-pump", "level": "boundary"}));
    let simulation = ward.approve_twice("p");
    let acl = Acl::of(&ward, "cisco-acl");
    assert!(acl.passes(flow(PUMPS[0], "10.2.0.20", "tcp", 2_575)));
    assert_closed(&acl, &OUTSIDERS, &simulation);
}
