//! `traffic`: queries over the rollup files of a fleet and of one a tenth its size, through the API in process.

use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use serde_json::{Value, json};
use wardmesh_api::http::LocalApi;
use wardmesh_benches::cluster::option;
use wardmesh_benches::events::event_of;
use wardmesh_benches::latencies::Latencies;
use wardmesh_benches::offline::{get, ingest};
use wardmesh_benches::process::folder_bytes;
use wardmesh_benches::report::{Report, Target};
use wardmesh_common::event::{Event, Peer};
use wardmesh_common::map::HashKey;
use wardmesh_common::time::Timestamp;
use wardmesh_node::offline::Offline;

/// Midnight UTC.
const START: Timestamp = Timestamp::from_parts(1_767_571_200, 0);

/// Each device talks to each of these first stations in every hour.
const SERVERS: u64 = 4;

/// Devices whose flows are queried.
const SAMPLED: u64 = 25;

/// The kinds of [`event_of`].
const SIGHTING: u64 = 0;
const FLOW: u64 = 3;

pub(crate) fn run() -> anyhow::Result<()> {
    let (devices, days) = (option("--devices", 5_000)?.max(10), option("--days", 30)?.max(1));
    let mut report = Report::new("traffic");
    let small = measure(&mut report, devices / 10, days)?;
    let large = measure(&mut report, devices, days)?;
    let [small, large] = alternate([small, large])?;
    report.target(
        "one device's flows, against a tenth of the fleet",
        large / small,
        "x",
        Target::AtMost(2.0),
    );
    report.summary("device_ms", large);
    report.summary("fleet_ratio", large / small);
    report.summary("verified", true);
    Ok(report.print()?)
}

/// A filled fleet, with the queries for some of its devices' flows.
struct Fleet {
    api: LocalApi,
    queries: Vec<String>,
    _held: (tokio::runtime::Runtime, tempfile::TempDir),
}

/// The median milliseconds of each fleet's queries. They take turns, so that both meet the same machine.
fn alternate(fleets: [Fleet; 2]) -> anyhow::Result<[f64; 2]> {
    let mut times = [Latencies::default(), Latencies::default()];
    for turn in 0..4 * SAMPLED as usize {
        for (fleet, times) in fleets.iter().zip(&mut times) {
            times.push(get(&fleet.api, &fleet.queries[turn % fleet.queries.len()])?.1);
        }
    }
    Ok(times.each_mut().map(|times| times.millis(500)))
}

fn flow(station: u64, server: u64, hour: Timestamp) -> Event {
    let number =
        (hour.as_millis() ^ (station * SERVERS + server)).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 52;
    let to = event_of(server, SIGHTING, 0, hour).device;
    let peer = Some(Peer { mac: to.mac, ip: to.ip, port: Some(443) });
    Event {
        peer,
        ..event_of(SERVERS + station, FLOW, number, hour.plus(Duration::from_secs(number % 3_000)))
    }
}

fn fill(offline: &mut Offline, devices: u64, days: u64) -> anyhow::Result<()> {
    let sensor = offline.sensor(&"ward".parse()?)?;
    for hour in (0..days * 24).map(|hour| START.plus(Duration::from_hours(hour))) {
        offline.advance(hour.plus(Duration::from_hours(1)));
        let flows =
            (0..devices * SERVERS).map(|number| flow(number / SERVERS, number % SERVERS, hour));
        let servers = (0..SERVERS).map(|server| event_of(server, SIGHTING, 0, hour));
        ingest(offline, sensor, servers.chain(flows))?;
    }
    Ok(())
}

/// Learns one policy for the whole fleet, which has one vendor, and simulates it on the same flows.
fn measure_policy(
    report: &mut Report,
    api: &LocalApi,
    days: u64,
    flows: u64,
) -> anyhow::Result<()> {
    let vendor = get(api, "devices?limit=1")?.0.first().context("a device")?["vendor"].clone();
    let mut timed = |step: &str, body: Value| {
        let began = Instant::now();
        let response = api.post(&format!("/api/v1/policies/fleet/{step}"), &body)?;
        report.target(
            format!("{step} a policy on {days} days"),
            began.elapsed().as_secs_f64(),
            "s",
            Target::AtMost(10.0),
        );
        let answer: Value = serde_json::from_slice(response.body())?;
        ensure!(response.status().is_success(), "{step}: {answer}");
        Ok(answer)
    };
    let since = format!("-{days}d");
    timed("learn", json!({"vendor": vendor, "since": since}))?;
    let result = timed("simulate", json!({"since": since}))?;
    let (seen, blocked) = (&result["sites"][0]["flows"], &result["sites"][0]["blocked"]);
    ensure!(
        *seen == flows && *blocked == 0,
        "{blocked} of {seen} flows are blocked, not 0 of {flows}"
    );
    Ok(())
}

fn measure(report: &mut Report, devices: u64, days: u64) -> anyhow::Result<Fleet> {
    let (folder, runtime) = (tempfile::tempdir()?, tokio::runtime::Runtime::new()?);
    let mut offline = Offline::on_disk(HashKey([7; 16]), START, folder.path())?;
    fill(&mut offline, devices, days)?;
    let api = runtime.block_on(async { offline.api() });
    let id = |station| {
        let ip = event_of(station, SIGHTING, 0, START).device.ip.context("an address")?;
        let (found, _) = get(&api, &format!("devices?ip={ip}"))?;
        anyhow::Ok(
            found.first().and_then(|device| device["id"].as_str()).context("a device")?.to_owned(),
        )
    };
    let counted = |path: &str, expected: u64| {
        let (rows, took) = get(&api, path)?;
        let flows: u64 = rows.iter().filter_map(|row| row["flows"].as_u64()).sum();
        ensure!(flows == expected, "{path} counts {flows} flows, not {expected}");
        Ok(took)
    };
    let stations = (0..SAMPLED).map(|turn| SERVERS + turn * devices / SAMPLED);
    let queries =
        stations.map(|station| anyhow::Ok(format!("flows?device={}&since=-{days}d", id(station)?)));
    let queries = queries.collect::<anyhow::Result<Vec<_>>>()?;
    let median = |by| {
        let mut all = Latencies::default();
        for query in &queries {
            all.push(counted(&format!("{query}&by={by}"), days * 24 * SERVERS)?);
        }
        anyhow::Ok(all.millis(500))
    };
    let (daily, recent) = (median("day")?, days.min(14));
    report.section(format!("{devices} devices, {days} days"));
    report.target("one device's flows by day", daily, "ms", Target::AtMost(50.0));
    report.target("one device's flows by hour", median("hour")?, "ms", Target::AtMost(50.0));
    let matrix =
        counted(&format!("flows/matrix?since=-{recent}d"), recent * 24 * SERVERS * devices)?;
    report.target(
        format!("matrix of {recent} days (a full scan)"),
        matrix.as_secs_f64(),
        "s",
        Target::AtMost(5.0),
    );
    measure_policy(report, &api, recent, recent * 24 * SERVERS * devices)?;
    let dependents =
        counted(&format!("devices/{}/dependents", id(0)?), days * 24 * devices.min(1_000))?;
    report.figure("a server's dependents", dependents.as_secs_f64() * 1e3, "ms");
    report.figure(
        "files, for each device and day",
        folder_bytes(folder.path()) as f64 / (devices * days) as f64,
        "bytes",
    );
    Ok(Fleet { api, queries, _held: (runtime, folder) })
}
