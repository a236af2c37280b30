//! `doctor` finds what is wrong with a mirror, a node or a certificate, and disturbs nobody.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::{self, Command};

use serde_json::Value;
use wardmesh_cli::local::{CLUSTER, Child};
use wardmesh_common::encryption::Encryption;
use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_common::tls::authority::Authority;
use wardmesh_common::tls::{Principal, Validity};

use crate::harness::firewall::set_uplink;
use crate::harness::volume::on_a_network;
use crate::harness::{NODES, PROGRAM, Site, World, large_scenario, wait_until};
use crate::live_capture::{SHORT_RING_MIB, TAP, WIRE, lay_wire, listen};

/// Sends the frames of a pcap file over and over; of each pair of stations only one's where that is asked.
const PLAYER: &str = r#"
import socket, struct, sys, time
wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
wire.bind((sys.argv[1], 0))
while True:
    with open(sys.argv[2], 'rb') as file:
        file.read(24)
        while header := file.read(16):
            frame = file.read(struct.unpack('<IIII', header)[2])
            if sys.argv[3] == 'both' or frame[:6] < frame[6:12]:
                wire.send(frame)
            time.sleep(0.0005)
"#;

/// A mirror that goes on until it is dropped.
struct Mirror(process::Child);

impl Mirror {
    fn of(capture: &Path, directions: &str) -> Self {
        let mut player = Command::new("python3");
        player.args(["-c", PLAYER, WIRE]).arg(capture).arg(directions);
        Self(player.spawn().unwrap())
    }
}

impl Drop for Mirror {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Its exit code, and what it says: by check and of what, the verdict and the words.
fn examine(site: &Site, seconds: &str) -> (Option<i32>, BTreeMap<String, String>) {
    let mut doctor = Command::new(PROGRAM);
    doctor.args(["sensor", "doctor", "-o", "json", "--seconds", seconds, "--config"]);
    let output = doctor.arg(&site.files.config).output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|cause| {
        panic!("{cause}: {}", String::from_utf8_lossy(&output.stderr));
    });
    assert_eq!(report["healthy"], output.status.success());
    let text = |finding: &Value, key: &str| finding[key].as_str().unwrap_or_default().to_owned();
    let findings = report["findings"].as_array().unwrap().iter().map(|finding| {
        let [check, of, verdict, says] =
            ["check", "of", "verdict", "says"].map(|k| text(finding, k));
        (format!("{check} {of}").trim().to_owned(), format!("{verdict}: {says}"))
    });
    (output.status.code(), findings.collect())
}

/// Gives the sensor another file of its identity.
fn identify(site: &Site, key: &str, text: &str) {
    let path = site.files.config.with_file_name(format!("other-{key}.pem"));
    std::fs::write(&path, text).unwrap();
    let config = std::fs::read_to_string(&site.files.config).unwrap();
    let mut config: toml::Table = config.parse().unwrap();
    config["identity"][key] = path.to_str().unwrap().into();
    std::fs::write(&site.files.config, config.to_string()).unwrap();
}

#[test]
fn a_doctor_finds_the_fault_and_disturbs_nobody() {
    if !on_a_network("doctor::a_doctor_finds_the_fault_and_disturbs_nobody") {
        return;
    }
    lay_wire();
    let mut world = World::found();
    let site = world.site(&large_scenario("a", 40, 10, 2));
    listen(&site, SHORT_RING_MIB);
    let sensor = world.mesh.start_sensor(&site.files, &["run".into()]).unwrap();
    let log = || std::fs::read_to_string(sensor.log()).unwrap_or_default();
    wait_until("the sensor is online", || log().contains("online"));
    let addresses: Vec<_> = world
        .mesh
        .nodes()
        .iter()
        .map(|node| format!("aggregator {}", node.ingest_address))
        .collect();

    let both = Mirror::of(&site.capture, "both");
    let (code, found) = examine(&site, "3");
    assert_eq!(code, Some(0), "{found:#?}");
    for check in
        ["capture", "certificate", "clock", &format!("interface {TAP}"), &format!("mirror {TAP}")]
    {
        assert!(found[check].starts_with("good"), "{check}: {found:#?}");
    }
    for address in &addresses {
        assert_eq!(found[address], "good: it serves this sensor at site a");
        assert_eq!(found[&address.replace("aggregator", "transport")], "good: QUIC");
    }
    drop(both);
    assert_eq!(log().matches("online").count(), 1, "the sensor had to begin anew: {}", log());
    Child::stop_all(vec![sensor]).unwrap();

    let one = Mirror::of(&site.capture, "one");
    world.kill(NODES - 1);
    let (code, found) = examine(&site, "3");
    assert_eq!(code, Some(1));
    let mirror = &found[&format!("mirror {TAP}")];
    assert!(mirror.starts_with("bad") && mirror.contains("one direction only"), "{found:#?}");
    assert!(found[&addresses[NODES - 1]].contains("nobody listens"), "{found:#?}");
    assert!(found[&addresses[0]].starts_with("good"), "{found:#?}");
    drop(one);

    let config = std::fs::read_to_string(&site.files.config).unwrap();
    for transport in ["auto", "tcp"] {
        std::fs::write(&site.files.config, &config).unwrap();
        set_uplink(&site.files.config, "transport", transport);
        distrust(&world, &site, &addresses[0]);
    }
}

/// First the node is not believed, then it does not believe.
fn distrust(world: &World, site: &Site, address: &str) {
    let principal = Principal::Sensor {
        cluster: CLUSTER.to_owned(),
        tenant: TenantId::default_tenant(),
        sensor: site.files.sensor,
    };
    let day = |day: u64| Timestamp::from_parts(day * 86_400, 0);
    let past = Validity { from: day(20_000), until: day(20_100) };
    let other = Authority::new("other").unwrap().issue(&principal).unwrap();
    let expired = world.mesh.ingest_authority().issue_for(&principal, Some(past)).unwrap();
    let config = std::fs::read_to_string(&site.files.config).unwrap();
    let cases: [(&[(&str, &str)], &str); 3] = [
        (&[("authority", &other.authority)], "another authority signed its certificate"),
        (
            &[("certificate", &other.certificate), ("key", &other.key)],
            "another authority signed it",
        ),
        (&[("certificate", &expired.certificate), ("key", &expired.key)], "it has expired"),
    ];
    for (files, cause) in cases {
        std::fs::write(&site.files.config, &config).unwrap();
        files.iter().for_each(|(key, text)| identify(site, key, text));
        let (code, found) = examine(site, "1");
        assert_eq!(code, Some(1));
        assert!(found[address].contains(cause), "{cause}: {found:#?}");
        assert!(found[&format!("mirror {TAP}")].contains("not a frame came"), "{found:#?}");
    }
    assert_eq!(examine(site, "1").1["certificate"], "bad: it expired on 2025-01-12");
}

#[test]
fn each_node_reports_the_encryption_of_its_volume() {
    let world = World::found();
    let server = format!("http://{}", world.mesh.nodes()[0].http_address);
    let arguments = ["doctor", "-o", "json", "--server", &server];
    let expected = Encryption::of(&world.data(0, "")).as_str();
    let verdict = if expected == Encryption::DmCrypt.as_str() { "good" } else { "unknown" };
    wait_until("a check for each node", || {
        let output = Command::new(PROGRAM).args(arguments).output().unwrap();
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        let findings = report["findings"].as_array().unwrap().iter();
        let passed = findings
            .filter(|one| one["check"] == "encryption" && one["verdict"] == verdict)
            .filter(|one| one["figures"]["state"] == expected);
        passed.count() == NODES
    });
}
