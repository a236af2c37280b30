//! Single rules of learning and of the levels, each with a table of cases. [`wardmesh_inventory::ward`] explains the rows.

use wardmesh_domain::state::resources::segmentation::{Definition, Direction, Protocol};
use wardmesh_domain::state::testkit::{site, tenant};
use wardmesh_inventory::ward::{SITE, Ward};
use wardmesh_store::rollups::Query;

use crate::learn::learn;
use crate::level::Level::{self, Boundary, Contain, Peers, Services};
use crate::resolve::resolve;
use crate::ruleset::Ruleset;
use crate::site::Site;
use crate::traffic::Traffic;

const HOSTS: &str = "
    ct-1     10.0.1.1   ct-scanner
    ct-2     10.0.1.2   ct-scanner
    pacs     10.0.0.30  pacs
    archive  10.0.0.31  pacs
    balancer 10.0.0.40  load-balancer
    pc-1     10.0.3.1   workstation
    pc-2     10.0.3.2   workstation
";

/// The traffic of every case.
const ORDINARY: &str = "0-5 ct-1,ct-2 pacs tcp/104 protocol=dicom\n";

/// The rules of a policy for the CT scanners that is learned from some rows.
struct Learned {
    ward: Ward,
    rules: Ruleset,
}

impl Learned {
    fn from(rows: &str, level: Level) -> Self {
        let ward = Ward::new(HOSTS, &format!("{ORDINARY}{}", rows.replace(';', "\n")));
        let sites = Site::read(|| &ward.state, &tenant(), &[site(SITE)]);
        let selector = Definition { class: Some("ct-scanner".to_owned()), ..Definition::default() };
        let mut traffic = Traffic::default();
        let scanned = ward.rollups.scan(
            &Query::all(tenant()),
            || &ward.state,
            |row| {
                traffic.survey(row);
                traffic.add(row);
            },
        );
        traffic.finish(&sites[0], &scanned.unwrap());
        let histories = [traffic
            .history(&sites[0], crate::selection::Selection::by(&sites[0], &selector))
            .among(&sites)];
        let mut definition = learn(selector, &histories).unwrap().definition;
        level.apply(&mut definition);
        let rules = Ruleset::new(&definition, &resolve(&definition, &histories[0]).0);
        Self { ward, rules }
    }

    /// Whether a new connection passes: `CLIENT SERVER SERVICE`, with `ct-1` at one end.
    fn passes(&self, connection: &str) -> bool {
        let [client, server, service] = Vec::from_iter(connection.split(' '))[..] else {
            panic!("{connection}")
        };
        let (direction, peer) = if client == "ct-1" {
            (Direction::Outbound, server)
        } else {
            (Direction::Inbound, client)
        };
        let (transport, port) = service.split_once('/').unwrap();
        let protocol = if transport == "udp" { Protocol::UDP } else { Protocol::TCP };
        self.rules
            .blocker(direction, self.ward.address(peer), protocol, port.parse().unwrap())
            .is_none()
    }
}

/// Each case has its reason, its rows with `;` between them, a later connection, and whether that passes at the level `services`.
#[track_caller]
fn check(cases: &[(&str, &str, &str, bool)]) {
    let faults = cases.iter().filter(|(_, rows, connection, expected)| {
        Learned::from(rows, Services).passes(connection) != *expected
    });
    assert_eq!(Vec::from_iter(faults), Vec::<&(_, _, _, _)>::new());
}

#[test]
#[rustfmt::skip]
fn a_learned_service_keeps_its_peer_port_and_direction() {
    check(&[
        ("as it was seen", "", "ct-1 pacs tcp/104", true),
        ("another peer", "", "ct-1 archive tcp/104", false),
        ("another port", "", "ct-1 pacs tcp/2575", false),
        ("another transport", "", "ct-1 pacs udp/104", false),
        ("the other direction", "", "pacs ct-1 tcp/2575", false),
        ("what another unit uses", "3 ct-2 archive tcp/2575 protocol=hl7", "ct-1 archive tcp/2575", true),
    ]);
}

#[test]
#[rustfmt::skip]
fn unanswered_tcp_is_not_learned() {
    check(&[
        ("answered", "0-5 ct-1 archive tcp/8443", "ct-1 archive tcp/8443", true),
        ("unanswered", "0-5 ct-1 archive tcp/8443 reply=none", "ct-1 archive tcp/8443", false),
        ("syslog has no answer", "0-5 ct-1 archive udp/514 protocol=syslog reply=none", "ct-1 archive udp/514", true),
    ]);
}

#[test]
#[rustfmt::skip]
fn a_probe_is_learned_only_where_care_needs_it() {
    check(&[
        ("a monitoring server", "0-5 archive ct-1 tcp/8443 reply=probe", "archive ct-1 tcp/8443", false),
        ("a client that also sends data", "0-5 archive ct-1 tcp/8443 reply=probe; 0-5 archive ct-1 tcp/8443", "archive ct-1 tcp/8443", true),
        ("a balancer's health check", "0-5 balancer ct-1 tcp/8443 reply=probe", "balancer ct-1 tcp/8443", true),
        ("the device tests its standby", "0-5 ct-1 archive tcp/8443 reply=probe", "ct-1 archive tcp/8443", true),
    ]);
}

#[test]
#[rustfmt::skip]
fn a_scan_is_not_learned() {
    check(&[
        ("a scanner found an open port", "3 pc-1 ct-1 tcp/1001-1016 reply=none; 3 pc-1 ct-1 tcp/8443", "pc-1 ct-1 tcp/8443", false),
        ("a client tried a few ports", "3 pc-1 ct-1 tcp/1001-1015 reply=none; 3 pc-1 ct-1 tcp/8443", "pc-1 ct-1 tcp/8443", true),
    ]);
}

#[test]
#[rustfmt::skip]
fn a_late_nameless_internet_peer_of_one_unit_is_not_learned() {
    const CALL: &str = "ct-1 93.184.216.34 tcp/443";
    check(&[
        ("late, nameless and of one unit", "5 ct-1 93.184.216.34 tcp/443", CALL, false),
        ("from the start", "0-5 ct-1 93.184.216.34 tcp/443", CALL, true),
        ("with a name", "5 ct-1 93.184.216.34 tcp/443 name=service.example", CALL, true),
        ("of two units", "5 ct-1,ct-2 93.184.216.34 tcp/443", CALL, true),
    ]);
}

#[test]
#[rustfmt::skip]
fn a_range_of_ports_follows_from_its_protocol_and_opens_no_administration() {
    const RPC: &str = "0-5 ct-1 archive tcp/135 protocol=dcerpc";
    const MANY: &str = "0-5 ct-1 archive tcp/7001-7016";
    check(&[
        ("the dynamic ports of RPC", RPC, "ct-1 archive tcp/50000", true),
        ("only on that server", RPC, "ct-1 pacs tcp/50000", false),
        ("an unknown protocol with many ports", MANY, "ct-1 archive tcp/7100", true),
        ("fewer ports", "0-5 ct-1 archive tcp/7001-7015", "ct-1 archive tcp/7100", false),
        ("RDP within the range", MANY, "ct-1 archive tcp/3389", false),
    ]);
}

#[test]
fn each_level_allows_what_the_manual_says() {
    let levels = [Contain, Boundary, Peers, Services];
    let learned = levels.map(|level| Learned::from("", level));
    for (connection, expected) in [
        ("ct-1 pacs tcp/104", [true, true, true, true]),
        ("ct-1 pacs tcp/2575", [true, true, true, false]),
        ("ct-1 10.0.0.99 tcp/104", [true, true, false, false]),
        ("pc-1 ct-1 tcp/104", [true, false, false, false]),
        ("ct-1 93.184.216.34 tcp/443", [true, false, false, false]),
        ("pacs ct-1 tcp/3389", [false, false, false, false]),
        ("pc-1 ct-1 tcp/445", [false, false, false, false]),
    ] {
        assert_eq!(learned.each_ref().map(|one| one.passes(connection)), expected, "{connection}");
    }
}

#[test]
fn contain_keeps_a_path_of_ransomware_only_for_the_hosts_that_used_it() {
    let learned = Learned::from("0-5 pc-1 ct-1 tcp/3389 protocol=rdp", Contain);
    for (connection, expected) in
        [("pc-1 ct-1 tcp/3389", true), ("pc-2 ct-1 tcp/3389", false), ("pc-1 ct-1 tcp/22", false)]
    {
        assert_eq!(learned.passes(connection), expected, "{connection}");
    }
}
