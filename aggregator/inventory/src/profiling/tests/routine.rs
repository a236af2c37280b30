//! Each routine operation beside the same act by a stranger.

use wardmesh_common::event::{Event, EventKind, Peer};
use wardmesh_domain::correlate::host_role::HostRole;
use wardmesh_domain::state::detection::findings::Severity::{
    self, High, Informational, Low, Medium,
};
use wardmesh_domain::state::detection::settings::Authorisation;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::labels::{Label, Speaker};
use wardmesh_domain::state::testkit::*;

use super::deviations::{DAY, PUMP, expect, found, hear, settle, speaks, watched};
use crate::testkit::fleet_at;

const STRANGER: &str = "00:14:22:00:00:66";
const FIREWALL: &str = "00:09:0f:09:00:02";
const DOCK: &str = "00:e0:4c:68:00:07";

/// A signal from 10.0.0.9.
fn signal(station: &str, rule: &str, said: &[&str]) -> Event {
    let name = format!("signal.name={rule}");
    let event = says(station, 100, &[&[name.as_str()], said].concat());
    Event { kind: EventKind::Signal, ..from_ip(event, [10, 0, 0, 9]) }
}

fn severity(fleet: &Fleet, rule: &str) -> Option<Severity> {
    found(fleet, rule).map(|finding| finding.severity)
}

fn authorisation(at: &str, role: HostRole, prefix: &str) -> Authorisation {
    Authorisation { site: Some(site(at)), role, prefix: prefix.parse().unwrap() }
}

#[test]
fn an_authorisation_covers_one_role_address_and_site_until_it_is_revoked() {
    for (rule, said, role) in [
        ("host-scan", "signal.targets=10.1.0.1", HostRole::Monitoring),
        ("host-scan", "signal.targets=8.8.8.8", HostRole::Proxy),
        ("port-scan", "signal.ports=1-200", HostRole::Scanner),
        ("second-dhcp-server", "dhcp.server=10.0.0.9", HostRole::DhcpServer),
        ("other-dns-servers", "dhcp.dns_servers=10.0.0.9", HostRole::DnsServer),
    ] {
        let (mut fleet, mut feed) = watched();
        let right = authorisation("east", role, "10.0.0.9/32");
        for host in [
            right.clone(),
            authorisation("west", role, "10.0.0.9/32"),
            authorisation("east", role, "10.0.0.8/32"),
            authorisation("east", HostRole::PumpServer, "10.0.0.9/32"),
        ] {
            fleet.decide(Intent::AuthoriseHost(host));
        }
        fleet.hear(&mut feed, &[signal(STRANGER, rule, &[said])]);
        assert_eq!(severity(&fleet, rule), Some(Informational), "{role}");
        fleet.decide(Intent::RevokeHost(right));
        fleet.hear(&mut feed, &[signal(STRANGER, rule, &[said])]);
        let expected = if rule == "host-scan" { Severity::Medium } else { High };
        assert_eq!(severity(&fleet, rule), Some(expected), "{role}");
    }
}

#[test]
fn answering_an_authorised_scanner_is_no_new_service() {
    let (mut fleet, mut feed) = super::deviations::watched_at_v4();
    fleet.decide(Intent::AuthoriseHost(authorisation("east", HostRole::Scanner, "10.0.0.9/32")));
    for (client, count) in [(9, 0), (66, 1)] {
        let peer =
            Some(Peer { mac: None, ip: Some([10, 0, 0, client].into()), port: Some(50_000) });
        hear(&mut fleet, &mut feed, Event { peer, ..speaks(9 * DAY, "ssh", [0; 4]) });
        settle(&mut fleet);
        expect(&fleet, "new-service", count);
    }
}

#[test]
fn circumstances_decide_the_severity() {
    let laptop = "00:1b:21:00:00:05";
    let [from_laptop, from_pump, from_firewall] =
        [laptop, PUMP, FIREWALL].map(|mac| format!("signal.other_mac={mac}"));
    let before = "signal.before=10.0.0.2 10.0.0.3";
    let cases: [(_, _, &[&str], _); 12] = [
        (FIREWALL, "arp-scan", &[], Some(Low)),
        (STRANGER, "arp-scan", &["signal.answered=100", "signal.address=10.0.0.9"], Some(Medium)),
        (DOCK, "address-conflict", &[&from_laptop], Some(Low)),
        (DOCK, "address-conflict", &[&from_laptop, "signal.contested=true"], Some(Medium)),
        (DOCK, "address-conflict", &[&from_pump], Some(Medium)),
        (STRANGER, "address-conflict", &[&from_laptop], Some(Medium)),
        ("00:09:0f:aa:00:01", "address-conflict", &[&from_firewall], Some(Low)),
        (STRANGER, "address-conflict", &[&from_firewall], Some(Medium)),
        (STRANGER, "other-dns-servers", &[before, "dhcp.dns_servers=10.0.0.3|10.0.0.2"], None),
        (
            STRANGER,
            "other-dns-servers",
            &[before, "dhcp.dns_servers=10.0.0.3|10.0.0.4"],
            Some(High),
        ),
        (STRANGER, "suricata-alert", &["alert.severity=2"], Some(Medium)),
        (STRANGER, "suricata-alert", &["alert.severity=3"], Some(Low)),
    ];
    for (station, rule, said, expected) in cases {
        let (mut fleet, mut feed) = watched();
        fleet.hear(&mut feed, &[sighting(laptop, 50), signal(station, rule, said)]);
        assert_eq!(severity(&fleet, rule), expected, "{station} {rule} {said:?}");
    }
}

#[test]
fn an_arp_scan_by_a_medical_device_is_high() {
    let (mut fleet, mut feed) = watched();
    fleet.hear(&mut feed, &[from_ip(signal(PUMP, "arp-scan", &[]), [10, 0, 0, 1])]);
    assert_eq!(severity(&fleet, "arp-scan"), Some(High));
}

#[test]
fn only_a_known_domain_controller_may_stand_in_for_the_dhcp_server() {
    for (class, day, expected) in
        [("domain-controller", 9, Low), ("domain-controller", 1, High), ("server", 9, High)]
    {
        let (mut fleet, mut feed) = watched();
        hear(&mut fleet, &mut feed, sighting(STRANGER, 60));
        let values = vec![(Field::Class, class.to_owned())];
        let device = fleet.device(STRANGER).id;
        fleet.decide(Intent::Label(Label {
            device,
            expected: vec![],
            speaker: Speaker::People,
            values,
        }));
        let offer = signal(STRANGER, "second-dhcp-server", &[]);
        hear(&mut fleet, &mut feed, Event { observed_at: at(day * DAY), ..offer });
        assert_eq!(severity(&fleet, "second-dhcp-server"), Some(expected), "{class} {day}");
    }
}

#[test]
fn only_a_known_server_that_is_answered_counts_as_monitoring() {
    for (day, port, answered, expected) in [
        (0, 10_050, 98, Low),
        (9, 10_050, 98, Severity::Medium),
        (0, 10_050, 20, Severity::Medium),
        (0, 445, 98, High),
    ] {
        let (mut fleet, mut feed) = watched();
        let mut poll = signal(STRANGER, "host-scan", &[&format!("signal.answered={answered}")]);
        poll.service.as_mut().unwrap().port = Some(port);
        hear(&mut fleet, &mut feed, Event { observed_at: at(day * DAY), ..poll });
        assert_eq!(severity(&fleet, "host-scan"), Some(expected), "{day} {port} {answered}");
    }
}

#[test]
fn a_virtual_or_dock_mac_at_two_sites_is_no_clone() {
    for (station, expected) in [(FIREWALL, Low), (DOCK, Low), (PUMP, High)] {
        let mut fleet = fleet_at(&["east", "west"]);
        for number in [1, 2] {
            fleet.hear(&mut fleet.feed(number), &[sighting(station, 10), sighting(station, 300)]);
        }
        assert_eq!(fleet.findings()[0].severity, expected, "{station}");
    }
}

#[test]
fn another_computer_on_a_dock_is_low_and_a_pump_that_changes_is_not() {
    let (mut fleet, mut feed) = watched();
    hear(&mut fleet, &mut feed, says(DOCK, DAY, &["dhcp.hostname=LAPTOP-AB12CD3"]));
    settle(&mut fleet);
    for (station, said, expected) in
        [(DOCK, "dhcp.hostname=iPad", Low), (PUMP, "medibus.model=Evita XL", Medium)]
    {
        hear(&mut fleet, &mut feed, says(station, 10 * DAY, &[said]));
        settle(&mut fleet);
        assert_eq!(severity(&fleet, "class-changed"), Some(expected), "{station}");
    }
}

#[test]
fn an_alert_on_an_internet_servers_answer_names_the_receiver() {
    for (router, receiver) in [(None, [10, 0, 0, 1]), (Some(mac(FIREWALL)), [10, 0, 0, 77])] {
        let (mut fleet, mut feed) = watched();
        let mut alert =
            from_ip(signal(FIREWALL, "suricata-alert", &["alert.severity=1"]), [93, 184, 216, 34]);
        alert.device.mac = router;
        alert.peer = Some(Peer {
            mac: router.map(|_| mac(DOCK)),
            ip: Some(receiver.into()),
            port: Some(50_000),
        });
        fleet.hear(&mut feed, &[alert]);
        let finding = found(&fleet, "suricata-alert").unwrap();
        assert_eq!(finding.severity, High);
        assert!(finding.title.starts_with("10.0.0."), "{}", finding.title);
        assert!(fleet.state.device(&tenant(), finding.devices[0]).unwrap().has_ip(receiver.into()));
    }
}
