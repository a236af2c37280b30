//! A scanner's connection without data makes no device and no session.

use super::*;

/// The severity and rule of each alarm after a scan.
fn alarms_after(before: &str, scan: &str) -> Vec<String> {
    let mut cluster = learned(&[], &events(before));
    let sessions = cluster.list("remote-access?since=2020-01-01T00:00:00Z").len();
    play(&mut cluster, &events(scan));
    play(&mut cluster, &[]);
    cluster.offline.settle();
    assert_eq!(cluster.list("remote-access?since=2020-01-01T00:00:00Z").len(), sessions);
    let short =
        cluster.alarms().into_iter().map(|line| Vec::from_iter(line.split(' ').take(2)).join(" "));
    short.collect()
}

#[test]
fn reading_banners_is_a_scan_and_no_session() {
    assert_eq!(alarms_after("ordinary", "banner-scan"), ["high host-scan"]);
}

#[test]
fn completed_handshakes_are_a_scan_and_no_session() {
    assert_eq!(alarms_after("network-scanner-before", "network-scanner-run"), ["high host-scan"]);
}

#[test]
fn a_firewall_that_completes_handshakes_makes_no_device_and_hides_no_scan() {
    let cluster = Cluster::of(&events("syn-proxy"));
    assert_eq!(cluster.list("devices?ip=10.85.9.0/24").len(), 5);
    assert_eq!(cluster.alarms(), ["medium host-scan a 10.85.0.99"]);
}
