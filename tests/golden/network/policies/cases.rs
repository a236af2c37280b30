//! Rules that are learned from 21 days of generated traffic, against a later connection that differs from all of it.
//!
//! Each later capture also has connections with a stranger. `tests/system/protect` sends the same through nftables and Suricata.

use std::collections::BTreeSet;
use std::path::Path;

use wardmesh_common::time::Timestamp;

use super::*;
use crate::inspected::shared;

/// 2026-12-20 08:00 UTC, an hour before the later captures.
const APPROVED_AT: Timestamp = Timestamp::from_parts(1_797_753_600, 0);

const STRANGER_IP: &str = "10.20.9.9";

struct Case {
    ward: Cluster,
    file: &'static str,
    policy: &'static str,
}

impl Case {
    fn new(file: &'static str, policy: &'static str) -> Self {
        let mut case = Self { ward: Cluster::at(APPROVED_AT), file, policy };
        case.replay("history.pcap.gz");
        case
    }

    fn replay(&mut self, part: &str) {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("golden/network/policies/cases");
        let sensor = self.ward.offline.sensor(&"a".parse().unwrap()).unwrap();
        self.ward
            .ingest(sensor, &Sensor::Current.read(&folder.join(format!("{}-{part}", self.file))));
    }

    fn then(&mut self, part: &str) {
        self.ward.offline.advance(APPROVED_AT.plus(Duration::from_mins(61)));
        self.replay(part);
        self.ward.offline.check_policies().unwrap();
    }

    fn learned(file: &'static str, class: &str) -> Self {
        let case = Self::new(file, "p");
        case.ward.ok("POST policies/p/learn", json!({"class": class, "level": "services"}));
        case.approved()
    }

    fn patched(file: &'static str, advisory: &'static str) -> Option<Self> {
        let name = format!("{}.json", advisory.to_lowercase());
        let document = std::fs::read(shared("csaf/icsma/2022", &name)?.join(name)).unwrap();
        let case = Self::new(file, advisory);
        case.ward.ok("POST advisories/import", serde_json::from_slice(&document).unwrap());
        case.ward.ok("POST patches", json!({"advisory": advisory}));
        Some(case.approved())
    }

    fn approved(self) -> Self {
        assert_eq!(self.ward.approve_twice(self.policy)["blocked"], json!([]), "{}", self.file);
        self
    }

    fn step(&self, step: &str, body: Value) -> Value {
        self.ward.ok(&format!("POST policies/{}/{step}", self.policy), body)
    }

    fn export(&self, format: &str) -> (u16, String) {
        let line =
            format!("GET policies/{}/export?site=a&format={format}&enforce=true", self.policy);
        self.ward.request_as(None, &line, &Value::Null)
    }

    /// The peers whose later traffic the rules block.
    fn blocks_later(mut self) -> Vec<String> {
        self.then("later.pcap");
        let blocked = self.step("simulate", json!({"site": "a"}))["blocked"].take();
        let peers =
            blocked.as_array().unwrap().iter().map(|one| one["peer"].as_str().unwrap().to_owned());
        Vec::from_iter(peers.collect::<BTreeSet<_>>())
    }

    fn is_mitigated(&self) -> bool {
        !self.ward.list("exposures?state=mitigated").is_empty()
    }
}

#[test]
fn the_next_connection_and_the_standby_pass_and_the_stranger_does_not() {
    for (file, class) in [
        ("rpc-port-after-reboot", "ct-scanner"),
        ("ftp-passive", "patient-monitor"),
        ("tftp", "patient-monitor"),
        ("discovery-reply", "patient-monitor"),
        ("connection-open-before-server-first", "patient-monitor"),
        ("second-dns-server", "infusion-pump"),
        ("standby-in-dns-answer", "infusion-pump"),
        ("second-domain-controller", "ct-scanner"),
        ("ftp-server-beyond-router", "patient-monitor"),
    ] {
        assert_eq!(Case::learned(file, class).blocks_later(), [STRANGER_IP], "{file}");
    }
}

#[test]
fn a_moving_address_is_forecast_and_its_blocked_calls_are_a_cut() {
    let mut case = Case::learned("cloud-address-changes", "infusion-pump");
    assert!(case.export("nftables").1.contains("may move to others: telemetry.vendor.example"));
    case.step("confirm", json!({"site": "a", "format": "nftables"}));
    case.ward.offline.check_policies().unwrap();
    assert!(case.ward.raised("policy-interruption").is_empty());
    case.then("between.pcap");
    let found = case.ward.raised("policy-interruption").remove(0);
    let finding = case.ward.get(&format!("findings/{}", found["id"].as_str().unwrap())).to_string();
    for part in ["\"critical\"", "198.19.113.201 is not among the addresses", "nft delete table"] {
        assert!(finding.contains(part), "{part}: {finding}");
    }
}

#[test]
fn a_port_acl_is_refused_for_a_subnet_that_no_sensor_sees() {
    let case = Case::learned("own-subnet-not-mirrored", "patient-monitor");
    for format in ["radius-dacl", "ise-dacl"] {
        let (status, text) = case.export(format);
        assert!(status == 409 && text.contains("within 10.20.1.0/24"), "{text}");
    }
    assert_eq!(case.export("cisco-acl").0, 200);
    assert_eq!(Case::learned("tftp", "patient-monitor").export("ise-dacl").0, 200);
}

#[test]
fn a_host_that_claims_to_be_a_central_station_widens_no_approved_export() {
    let mut case = Case::learned("claims-central-station", "patient-monitor");
    case.then("between.pcap");
    let text = case.export("nftables").1;
    let naming: Vec<_> = text.lines().filter(|line| line.contains("10.20.3.66")).collect();
    assert!(matches!(naming[..], [line] if line.starts_with("# Warning")), "{text}");
    case.ward.ok("POST sites/a/do-not-block", json!({"add": ["10.20.3.66"]}));
    assert!(
        case.export("nftables")
            .1
            .lines()
            .any(|line| !line.starts_with('#') && line.contains("10.20.3.66"))
    );
}

#[test]
fn a_format_that_cannot_stop_a_datagram_is_refused_and_mitigates_nothing() {
    let Some(case) = Case::patched("patch-for-udp-flaw", "ICSMA-22-244-01") else { return };
    let (status, text) = case.export("cisco-acl");
    assert!(status == 409 && text.contains("CVE-2022-38100"), "{text}");
    for (format, is_mitigated) in [("cisco-acl", false), ("nftables", true)] {
        case.step("confirm", json!({"site": "a", "format": format}));
        assert_eq!(case.is_mitigated(), is_mitigated, "{format}");
    }
    assert_eq!(case.blocks_later(), ["10.20.3.66", STRANGER_IP]);
}

#[test]
fn a_patch_that_covers_some_cves_mitigates_nothing() {
    let Some(case) = Case::patched("patch-covers-some-cves", "ICSMA-22-251-01") else { return };
    let reasons =
        case.step("confirm", json!({"site": "a", "format": "nftables"}))["sites"][0]["not_mitigated"].to_string();
    assert!(reasons.contains("CVE-2022-26392") && !case.is_mitigated(), "{reasons}");
}

#[test]
fn a_ping_admits_only_ping() {
    let Some(case) = Case::patched("patch-peer-only-pinged", "ICSMA-22-244-01") else { return };
    assert_eq!(case.blocks_later(), ["10.20.3.66", STRANGER_IP]);
}

#[test]
fn a_connection_on_a_one_way_mirror_is_answered_once_it_carries_data() {
    let capture = Path::new(env!("CARGO_MANIFEST_DIR")).join("golden/field/one-way-mirror.pcap");
    let flows =
        Cluster::of(&Sensor::Current.read(&capture)).list("flows?since=2026-12-24T00:00:00Z");
    let sent: Vec<_> =
        flows.iter().filter(|one| one["protocol"] == "dicom" && one["bytes"] != 0).collect();
    assert!(sent.len() >= 3 && sent.iter().all(|one| one["answered"] == true), "{flows:?}");
}
