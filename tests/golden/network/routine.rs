//! Captures of daily operation, each beside a true alarm of the same rule.

use std::path::Path;
use std::time::Duration;

use serde_json::json;
use wardmesh_common::event::Event;
use wardmesh_common::time::Timestamp;
use wardmesh_sensor::capture::CaptureFile;
use wardmesh_simulator::{Episode, Scenario, View};

use super::cluster::{Cluster, Sensor};
use super::field::events;
use super::traffic::{CLIENT, Traffic};
use crate::inspected::capture;

/// A field capture followed, a minute later, by a copy of its last frames in which some bytes are replaced.
fn with_forgery(name: &str, last: usize, edits: &[(&[u8], &[u8])]) -> Vec<Event> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("golden/field/{name}.pcap"));
    let (mut file, mut frames) = (CaptureFile::open(&path).unwrap(), Vec::<(Timestamp, _)>::new());
    while let Some(frame) = file.next_frame().unwrap() {
        frames.push((frame.at, frame.bytes.to_vec()));
    }
    let count = frames.len();
    frames.extend_from_within(count - last..);
    for (at, bytes) in &mut frames[count..] {
        *at = at.plus(Duration::from_mins(1));
        for (old, new) in edits {
            while let Some(start) = bytes.windows(old.len()).position(|window| window == *old) {
                bytes[start..start + old.len()].copy_from_slice(new);
            }
        }
    }
    Sensor::Current.read(capture(frames).path())
}

#[test]
fn suppressed_scanners_leave_no_campaign_and_a_stranger_is_reported() {
    let mut cluster = Cluster::new();
    for site in ["a", "b", "c"] {
        cluster.replay(site, &events(&format!("scanner-{site}")));
    }
    assert!(cluster.alarms()[0].starts_with("critical campaign"));
    for scan in cluster.list("findings?rule=host-scan") {
        let body = json!({"device": scan["devices"][0], "until": "2027-06-01T00:00:00Z", "reason": "our scanner"});
        cluster.post("suppressions", &body);
    }
    cluster.offline.settle();
    assert_eq!(cluster.alarms(), [""; 0]);
    let edits: [(&[u8], &[u8]); 2] =
        [(&[10, 80, 0, 20], &[10, 80, 0, 66]), (&[0, 0x50, 0x56], &[0, 0x14, 0x22])];
    cluster.replay("a", &with_forgery("scanner-a", 120, &edits));
    assert_eq!(cluster.alarms(), ["high host-scan a 10.80.0.66"]);
    cluster.offline.advance("2027-06-02T00:00:00Z".parse().unwrap());
    cluster.offline.settle();
    assert!(cluster.alarms()[0].starts_with("critical campaign"), "the suppressions have expired");
}

#[test]
fn dhcp_failover_is_low_and_a_server_beside_the_relay_is_high() {
    assert_eq!(Cluster::of(&events("dhcp-failover")).alarms(), [""; 0]);
    let rogue = &[10, 20, 1, 66];
    let edits: [(&[u8], &[u8]); 3] =
        [(&[10, 0, 1, 67], rogue), (&[10, 20, 1, 1], rogue), (&[0, 0x1b, 0x54], &[0, 0x14, 0x22])];
    let alarms = Cluster::of(&with_forgery("dhcp-failover", 1, &edits)).alarms();
    assert_eq!(alarms, ["high second-dhcp-server a 10.20.1.66"]);
}

#[test]
fn each_dhcp_scope_has_its_own_dns_servers() {
    Cluster::of(&events("dhcp-two-scopes")).assert_no_findings();
    let alarms =
        Cluster::of(&with_forgery("dhcp-two-scopes", 1, &[(&[10, 0, 1, 53], &[10, 66, 6, 6])]))
            .alarms();
    assert!(
        matches!(&alarms[..], [one] if one.starts_with("high other-dns-servers")),
        "{alarms:?}"
    );
}

#[test]
fn a_name_with_rotating_addresses_is_one_peer() {
    let (first, ninth) = (events("rotating-day-1"), events("rotating-day-9"));
    let after = |events: &[Event]| events[0].observed_at.plus(Duration::from_hours(12));
    let mut cluster = Cluster::at(after(&first));
    let sensor = cluster.replay("a", &first);
    cluster.offline.settle();
    cluster.offline.advance(after(&ninth));
    cluster.ingest(sensor, &ninth);
    cluster.offline.settle();
    // A device's regular calls are noted from the first day, and listed when learning ends.
    let mut noted = cluster.findings();
    noted.sort_by_key(ToString::to_string);
    assert_eq!(noted, ["beacon", "risky-habits"]);
    assert_eq!(cluster.alarms(), [""; 0]);
    cluster.inventory().assert_len(3);
    cluster.ingest(sensor, &with_forgery("rotating-day-9", 20, &[(b"maker", b"other")]));
    cluster.offline.settle();
    assert_eq!(cluster.alarms(), ["medium new-outside-peer a 10.20.1.21"]);
}

#[test]
fn smb_1_is_reported_without_its_negotiation_and_smb_2_is_not() {
    // A read request and its reply.
    let message = |version: u8, flags: u8| {
        [&[0, 0, 0, 64, version][..], b"SMB\x2e\0\0\0\0", &[flags, 0, 0, 8], &[0; 51]].concat()
    };
    for (version, expected) in [(0xff, vec!["legacy-protocol"]), (0xfe, vec![])] {
        let traffic = Traffic::local(CLIENT, "10.0.0.2").tcp(
            445,
            &message(version, 0x18),
            &message(version, 0x98),
        );
        assert_eq!(Cluster::of(&traffic.events()).findings(), expected);
    }
}

#[test]
fn an_arp_sweep_of_an_excluded_network_leaves_no_signal() {
    let scenario = Scenario { minutes: 1, rate_per_mille: 1, ..Scenario::of_site("a", 1) };
    let file = capture(scenario.view_with(View::Routed, &[Episode::ArpRefresh]));
    for (excluded, expected) in [("10.20.0.0/24", false), ("10.99.0.0/24", true)] {
        let settings = serde_json::from_value(json!({"privacy": {"exclude_networks": [excluded]}}));
        let events = Sensor::Current.read_with(file.path(), settings.unwrap());
        assert_eq!(
            events.iter().any(|event| event.values("signal.name") == ["arp-scan"]),
            expected
        );
    }
}
