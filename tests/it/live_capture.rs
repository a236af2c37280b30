//! A sensor on an interface says what `inspect` says of the same frames, sends none itself, and may do
//! nothing but read.

use std::collections::BTreeMap;
use std::process::Command;

use serde_json::Value;
use wardmesh_cli::local::Child;
use wardmesh_common::testkit::sized;
use wardmesh_simulator::{Episode, View, save_as};

use crate::harness::volume::on_a_network;
use crate::harness::{PROGRAM, Site, World, scenario, wait_until};

/// Where the sensor listens, and the other end, from which frames come.
pub(crate) const TAP: &str = "tap0";
pub(crate) const WIRE: &str = "wire0";

/// Nobody's number on any machine, as in the images.
const USER: &str = "65532";

/// Sends the frames of a pcap file (LINKTYPE_ETHERNET, little-endian), some thousand a second.
pub(crate) const PLAYER: &str = r#"
import socket, struct, sys, time
wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
wire.bind((sys.argv[1], 0))
with open(sys.argv[2], 'rb') as file:
    file.read(24)
    sent = 0
    while header := file.read(16):
        wire.send(file.read(struct.unpack('<IIII', header)[2]))
        sent += 1
        if sent % 100 == 0:
            time.sleep(0.02)
"#;

pub(crate) fn sh(command: &str) {
    let done = Command::new("sh").args(["-ec", command]).output().unwrap();
    assert!(done.status.success(), "{command}: {}", String::from_utf8_lossy(&done.stderr));
}

/// A wire between the two interfaces on which the kernel itself says nothing.
pub(crate) fn lay_wire() {
    sh(&format!("ip link set lo up; ip link add {TAP} type veth peer name {WIRE}"));
    for end in [TAP, WIRE] {
        sh(&format!(
            "sysctl -qw net.ipv6.conf.{end}.disable_ipv6=1; ip link set {end} mtu 9000 up"
        ));
    }
}

/// Packets that an interface received and sent (proc_pid_net(5); /sys would show another namespace's).
fn packets(interface: &str) -> (u64, u64) {
    let interfaces = std::fs::read_to_string("/proc/thread-self/net/dev").unwrap();
    let named =
        |line: &str| Some(line.trim().strip_prefix(interface)?.strip_prefix(':')?.to_owned());
    let counts = interfaces.lines().find_map(named).unwrap();
    let count = |column| counts.split_whitespace().nth(column).unwrap().parse().unwrap();
    (count(1), count(9))
}

/// The kernel uses a block every 50 ms, so the default ring holds 3 s of a replay. An unoptimised reader
/// on a busy machine falls further behind than that. This ring holds 50 s.
const LONG_RING_MIB: i64 = 256;

/// This one holds 6 s. The kernel clears a whole ring at each start, which takes time.
pub(crate) const SHORT_RING_MIB: i64 = 32;

/// The sensor's configuration, with an interface instead of its capture.
pub(crate) fn listen(site: &Site, ring_mib: i64) {
    let text = std::fs::read_to_string(&site.files.config).unwrap();
    let mut config: toml::Table = text.parse().unwrap();
    let capture = config["capture"].as_table_mut().unwrap();
    capture.insert("interfaces".into(), toml::Value::from(vec![TAP]));
    capture.insert("files".into(), toml::Value::Array(Vec::new()));
    capture.insert("ring_bytes".into(), (ring_mib << 20).into());
    std::fs::write(&site.files.config, config.to_string()).unwrap();
}

/// What was seen, whenever that was and wherever the intervals of flows were cut: events once, sums of counts.
fn seen(events: impl Iterator<Item = Value>) -> BTreeMap<String, BTreeMap<String, u64>> {
    let mut seen: BTreeMap<String, BTreeMap<String, u64>> = BTreeMap::new();
    // Minutes of use and a settled link partner follow from the time between frames.
    let is_timed = |event: &Value| {
        !event["attributes"]["usage.observed_minutes"].is_null()
            || event["attributes"]["attachment.source"] == "lldp"
    };
    for event in events.filter(|event| event["kind"] != "health" && !is_timed(event)) {
        let said =
            ["kind", "device", "peer", "service", "attributes"].map(|key| event[key].to_string());
        let sums = seen.entry(said.join(" ")).or_default();
        for (key, value) in event["counters"].as_object().into_iter().flatten() {
            // The number of sightings, and of reports in a flow summary, depends on the replay's speed.
            // So does whether a flow is one connection, which alone has a client port.
            let is_timed = matches!(key.as_str(), "duration_ms" | "client_port")
                || event["kind"] == "sighting"
                || (event["kind"] == "flow" && key == "times");
            if !is_timed {
                *sums.entry(key.clone()).or_default() += value.as_u64().unwrap();
            }
        }
    }
    seen
}

fn counted(seen: &BTreeMap<String, BTreeMap<String, u64>>) -> u64 {
    seen.values().filter_map(|counts| counts.get("packets")).sum()
}

/// The events that one reader makes of a site's capture.
fn inspected(site: &Site) -> Vec<Value> {
    let output = Command::new(PROGRAM)
        .args(["sensor", "inspect"])
        .arg(&site.capture)
        .output()
        .unwrap()
        .stdout;
    serde_json::Deserializer::from_slice(&output).into_iter().map(Result::unwrap).collect()
}

/// Makes a VXLAN tunnel across the wire, and returns its interface.
fn lay_tunnel() -> &'static str {
    sh(&format!("ip address add 192.0.2.1/24 dev {WIRE}; ip neighbour add 192.0.2.2 lladdr 02:00:00:00:00:02 dev {WIRE}
        ip link add mirror type vxlan id 1 remote 192.0.2.2 dstport 4789 dev {WIRE}
        sysctl -qw net.ipv6.conf.mirror.disable_ipv6=1; ip link set mirror up"));
    "mirror"
}

/// The fields of a process's status that say what it may do (proc(5)).
fn rights(pid: &str) -> Vec<String> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let fields = ["Uid:", "Groups:", "CapPrm:", "CapEff:", "CapAmb:", "NoNewPrivs:", "Seccomp:"];
    let lines = status.lines().filter(|line| fields.iter().any(|field| line.starts_with(field)));
    lines
        .map(|line| line.split_whitespace().nth(1).unwrap_or("").trim_matches('0').to_owned())
        .collect()
}

/// The processes that a process started, by whichever of its threads.
fn children(pid: u32) -> String {
    let threads = std::fs::read_dir(format!("/proc/{pid}/task")).unwrap();
    let children =
        |thread: std::fs::DirEntry| std::fs::read_to_string(thread.path().join("children"));
    threads.map(|thread| children(thread.unwrap()).unwrap_or_default()).collect()
}

/// Has the sensor run as somebody who may do nothing, to whom its folder belongs.
fn give_away(world: &World, site: &Site) {
    let text = std::fs::read_to_string(&site.files.config).unwrap();
    let mut config: toml::Table = text.parse().unwrap();
    config.insert("user".into(), format!("{USER}:{USER}").into());
    std::fs::write(&site.files.config, config.to_string()).unwrap();
    let given = Command::new("chown").args(["-R", USER]).arg(world.folder()).status();
    assert!(given.unwrap().success());
}

/// Security checklist C27 and C41.
#[test]
fn an_interface_gives_what_its_capture_gives_and_nothing_is_sent() {
    const TEST: &str =
        "live_capture::an_interface_gives_what_its_capture_gives_and_nothing_is_sent";
    if !on_a_network(TEST) {
        return;
    }
    lay_wire();
    let world = World::found_small();
    let site = world.site(&sized(scenario("a", 18, 3, 1), scenario("a", 40, 10, 2)));
    listen(&site, LONG_RING_MIB);
    give_away(&world, &site);
    let sensor = world.mesh.start_sensor(&site.files, &["run".into()]).unwrap();
    let log = || std::fs::read_to_string(sensor.log()).unwrap_or_default();
    wait_until("the sensor listens", || log().contains("listening"));
    let readers = children(sensor.id());
    let [reader] = readers.split_whitespace().collect::<Vec<_>>()[..] else { panic!("{readers}") };
    for pid in [reader, &sensor.id().to_string()] {
        let expected = [USER, USER, "", "", "", "1", "2"];
        assert_eq!(
            rights(pid),
            expected,
            "user, groups, capabilities, NoNewPrivs, Seccomp of {pid}"
        );
    }
    let played = Command::new("python3").args(["-c", PLAYER, WIRE]).arg(&site.capture).status();
    assert!(played.unwrap().success());

    let expected = seen(inspected(&site).into_iter());
    // What it ends, it reports; the next start sends what is left.
    Child::stop_all(vec![sensor]).unwrap();
    listen(&site, SHORT_RING_MIB);
    let sensor = world.mesh.start_sensor(&site.files, &["run".into()]).unwrap();
    let found = || seen(world.events(0, site.files.sensor).0.into_iter());
    // The parts of a flow come one after the other.
    wait_until("everything has arrived", || {
        let found = found();
        found.len() >= expected.len() && counted(&found) >= counted(&expected)
    });
    let found = found();
    for (said, counts) in &expected {
        assert_eq!(found.get(said), Some(counts), "{said}");
    }
    assert_eq!(found.len(), expected.len());
    let (received, sent) = packets(TAP);
    assert_eq!(sent, 0, "it sent something");
    assert!(received > 1_000, "{received}");
    Child::stop_all(vec![sensor]).unwrap();
}

/// The kernel divides these attacks among the readers by their addresses.
#[test]
fn four_readers_of_a_tunnel_give_the_signals_and_flows_of_one() {
    if !on_a_network("live_capture::four_readers_of_a_tunnel_give_the_signals_and_flows_of_one") {
        return;
    }
    lay_wire();
    let world = World::found_small();
    let scenario = scenario("a", 18, 1, 1);
    let site = world.site(&scenario);
    let attacks = [Episode::Scanner, Episode::RogueDhcp, Episode::TitleSweep];
    save_as(&site.capture, scenario.view_with(View::Routed, &attacks)).unwrap();
    listen(&site, LONG_RING_MIB);
    let mut config: toml::Table =
        std::fs::read_to_string(&site.files.config).unwrap().parse().unwrap();
    config["capture"].as_table_mut().unwrap().insert("readers".into(), 4.into());
    std::fs::write(&site.files.config, config.to_string()).unwrap();
    let sensor = world.mesh.start_sensor(&site.files, &["run".into()]).unwrap();
    let log = || std::fs::read_to_string(sensor.log()).unwrap_or_default();
    wait_until("all readers listen", || log().matches("listening").count() >= 4);

    let played =
        Command::new("python3").args(["-c", PLAYER, lay_tunnel()]).arg(&site.capture).status();
    assert!(played.unwrap().success());
    for expected in [
        "host-scan",
        "10.20.1.2-10.20.1.111",
        "port-scan",
        "second-dhcp-server",
        "dicom-title-sweep",
    ] {
        wait_until(expected, || {
            let (events, _) = world.events(0, site.files.sensor);
            events.iter().any(|event| {
                event["kind"] == "signal" && event["attributes"].to_string().contains(expected)
            })
        });
    }
    Child::stop_all(vec![sensor]).unwrap();
    listen(&site, SHORT_RING_MIB);
    let sensor = world.mesh.start_sensor(&site.files, &["run".into()]).unwrap();
    let flows = |events: Vec<Value>| {
        seen(
            events
                .into_iter()
                .filter(|one| one["kind"] == "flow" && !one.to_string().contains("192.0.2.2\"")),
        )
    };
    let expected = flows(inspected(&site));
    let found = || flows(world.events(0, site.files.sensor).0);
    wait_until("every flow has arrived", || counted(&found()) >= counted(&expected));
    let found = found();
    let differing =
        Vec::from_iter(expected.iter().filter(|(flow, counts)| found.get(*flow) != Some(counts)));
    assert!(differing.is_empty() && found.len() == expected.len(), "{differing:?}");
    Child::stop_all(vec![sensor]).unwrap();
}
