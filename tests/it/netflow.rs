//! A confined sensor collects the exports of a real softflowd.

use std::collections::BTreeMap;
use std::fs;
use std::net::UdpSocket;
use std::process::{Command, Stdio};

use serde_json::Value;
use wardmesh_cli::local::Child;

use crate::harness::{PROGRAM, Site, World, left_out, scenario, wait_until};

/// Packets to and from the server, by client, server and TCP port.
fn totals(events: &[Value]) -> BTreeMap<String, [u64; 2]> {
    let mut totals = BTreeMap::<_, [u64; 2]>::new();
    for flow in events
        .iter()
        .filter(|event| event["kind"] == "flow" && event["service"]["transport"] == "tcp")
    {
        let key =
            format!("{} {} {}", flow["device"]["ip"], flow["peer"]["ip"], flow["peer"]["port"]);
        for (sum, name) in
            totals.entry(key).or_default().iter_mut().zip(["packets", "peer_packets"])
        {
            *sum += flow["counters"][name].as_u64().unwrap();
        }
    }
    totals
}

/// Starts a sensor that accepts exports from 127.0.0.1 at the returned address.
fn collector(world: &World, site: &Site) -> (Child, String) {
    let address = UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    let mut config: toml::Table = fs::read_to_string(&site.files.config).unwrap().parse().unwrap();
    config.remove("capture");
    let source =
        format!("[[source]]\ntype = 'netflow'\nlisten = '{address}'\nexporters = ['127.0.0.1/32']");
    fs::write(&site.files.config, format!("{config}\n{source}")).unwrap();
    let sensor = world.mesh.start_sensor(&site.files, &["run".into()]).unwrap();
    wait_until("the sensor listens", || {
        fs::read_to_string(sensor.log()).unwrap().contains("started")
    });
    (sensor, address)
}

#[test]
fn every_version_gives_the_connections_of_the_capture() {
    if Command::new("softflowd").arg("-h").output().is_err() {
        return left_out("netflow", "softflowd is not installed");
    }
    let world = World::found_small();
    let versions = [("a", "-v 5"), ("b", "-v 9"), ("c", "-v 10"), ("d", "-v 10 -b -A nano")];
    let sites = versions.map(|(name, flags)| {
        let site = world.site(&scenario(name, 18, 1, 1));
        let (sensor, address) = collector(&world, &site);
        let mut softflowd = Command::new("softflowd");
        softflowd.current_dir(world.folder()).args(["-d", "-c", "none", "-n", &address, "-r"]);
        softflowd.arg(site.capture.file_name().unwrap()).args(flags.split(' '));
        assert!(softflowd.stdin(Stdio::null()).output().unwrap().status.success());
        (name, site, sensor, flags)
    });
    for (name, site, _sensor, flags) in sites {
        let inspected =
            Command::new(PROGRAM).args(["sensor", "inspect"]).arg(&site.capture).output().unwrap();
        let events = serde_json::Deserializer::from_slice(&inspected.stdout).into_iter();
        let expected = totals(&events.map(Result::unwrap).collect::<Vec<_>>());
        assert!(expected.len() > 3, "{expected:?}");
        let collected = || totals(&world.events(0, site.files.sensor).0);
        wait_until(flags, || collected().len() >= expected.len());
        assert_eq!(collected(), expected, "{flags}");
        let devices = world.get(0, "/api/v1/devices", &[("site", name)])["data"].to_string();
        for (key, [_, answers]) in &expected {
            let server = key.split(' ').nth(1).unwrap();
            let is_due = *answers > 0 && server.starts_with("\"10.");
            assert!(!is_due || devices.contains(server), "{flags}: {server} is not listed");
        }
    }
}

#[test]
fn an_unlisted_exporter_is_named_in_the_log() {
    let world = World::found_small();
    let (sensor, address) = collector(&world, &world.site(&scenario("a", 18, 1, 1)));
    UdpSocket::bind("127.0.0.2:0").unwrap().send_to(&[0, 5], address).unwrap();
    wait_until("the warning", || {
        let log = fs::read_to_string(sensor.log()).unwrap();
        log.lines().any(|line| line.contains("not in 'exporters'") && line.contains("127.0.0.2"))
    });
}

/// A version 5 export of 30 connections that differ from those of every other `number`.
fn export(number: u32) -> Vec<u8> {
    let seconds = (wardmesh_common::clock::now().as_millis() / 1_000) as u32;
    let header = [5 << 16 | 30, 60_000, seconds, 0, number * 30, 0];
    let records = (number * 30..number * 30 + 30).flat_map(|flow| {
        let noise = flow.wrapping_mul(2_654_435_761);
        let (client, ports) =
            (0x0a00_0100 + flow % 200, (20_000 + flow % 40_000) << 16 | (1 + noise % 9_000));
        [
            client,
            0x0a00_0200 + (noise >> 26),
            0,
            0,
            5,
            500 + noise % 50_000,
            1_000,
            2_000,
            ports,
            0x001b_0600,
            0,
            0,
        ]
    });
    header.into_iter().chain(records).flat_map(u32::to_be_bytes).collect()
}

#[test]
fn events_that_a_full_spool_refused_are_a_fault_and_a_finding() {
    let mut world = World::found_small();
    let site = world.site(&scenario("a", 18, 1, 1));
    let mut config: toml::Table = fs::read_to_string(&site.files.config).unwrap().parse().unwrap();
    config["spool"].as_table_mut().unwrap().insert("budget_bytes".to_owned(), (2 << 20).into());
    fs::write(&site.files.config, config.to_string()).unwrap();
    let (sensor, address) = collector(&world, &site);
    world.kill(0);
    let (exporter, mut numbers) = (UdpSocket::bind("127.0.0.1:0").unwrap(), 0..);
    wait_until("the spool is full", || {
        numbers
            .by_ref()
            .take(40)
            .for_each(|number| _ = exporter.send_to(&export(number), &address).unwrap());
        fs::read_to_string(sensor.log()).unwrap().contains("refuses new events")
    });
    world.start(0);
    wait_until("the fault", || {
        let faults = world.try_get(0, "/api/v1/faults", &[]).unwrap_or_default();
        faults["faults"]
            .as_array()
            .into_iter()
            .flatten()
            .any(|one| one["check"] == "spool" && one["failed"] == true)
    });
    let finding =
        world.get(0, "/api/v1/findings", &[("rule", "sensor-disk-full")])["data"][0].take();
    assert!(finding["title"].as_str().unwrap().contains(" events from 20"), "{finding}");
}

#[test]
fn a_stalled_reader_is_replaced() {
    let world = World::found_small();
    let site = world.site(&scenario("a", 18, 1, 1));
    let (sensor, address) = collector(&world, &site);
    let readers = || {
        Command::new("pgrep").args(["--parent", &sensor.id().to_string()]).output().unwrap().stdout
    };
    wait_until("the reader", || !readers().is_empty());
    let stalled = String::from_utf8(readers()).unwrap();
    assert!(Command::new("kill").args(["-STOP", stalled.trim()]).status().unwrap().success());
    // A thread that the signal has woken but not yet stopped would still take the export.
    wait_until("the reader to stop", || {
        let states = Command::new("ps").args(["-L", "-o", "state=", "-p", stalled.trim()]).output();
        String::from_utf8(states.unwrap().stdout).unwrap().lines().all(|state| state == "T")
    });
    UdpSocket::bind("127.0.0.1:0").unwrap().send_to(&export(1), address).unwrap();
    wait_until("the stall", || fs::read_to_string(sensor.log()).unwrap().contains("has stalled"));
    wait_until("the connections", || totals(&world.events(0, site.files.sensor).0).len() == 30);
}
