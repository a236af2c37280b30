//! `look_alikes`: the list of questions about a large inventory, and the time until an answer has named its largest fleet.

use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use serde_json::json;
use wardmesh_benches::client::{Session, enrol, socket};
use wardmesh_benches::cluster::{Cluster, option};
use wardmesh_benches::events::event_of;
use wardmesh_benches::offline::ingest;
use wardmesh_benches::process::Usage;
use wardmesh_benches::report::{Report, Target};
use wardmesh_common::calls::{PORT, WEB};
use wardmesh_common::clock;
use wardmesh_common::event::{Attribute, Event, EventKind};
use wardmesh_common::map::HashKey;
use wardmesh_node::offline::Offline;
use wardmesh_tests::forge::Forge;

/// Stations in a batch. Each has at most six events.
const BATCH: u64 = 80;

/// One station in so many is a pump, as in a hospital. The others form 200 smaller fleets.
const PUMP_ONE_IN: u64 = 8;
const FLEETS: u64 = 200;

/// Radio modules, whose prefixes give no class.
const PREFIXES: [[u8; 3]; 2] = [[0xc0, 0xee, 0x40], [0x00, 0x80, 0x92]];

const WAIT_MAX: Duration = Duration::from_mins(10);

pub(crate) fn run() -> anyhow::Result<()> {
    let devices = option("--devices", 300_000)?;
    let cluster = Cluster::found()?;
    let client = cluster.mesh.nodes()[cluster.leader()?].client();
    let questions = || client.get("/api/v1/questions", &[("kind", "look-alikes".to_owned())]);
    let count = |filter: &str| -> anyhow::Result<u64> {
        let counted = client.get(
            "/api/v1/lists/devices",
            &[("filter", filter.to_owned()), ("limit", "1".to_owned())],
        )?;
        counted["summary"]["total"].as_u64().context("the list has no total")
    };
    let stations = Stations { cluster: &cluster, devices };
    stations.send(1, |station| vec![sighting(station)])?;
    wait_until(|| Ok(count("")? == devices))?;
    stations.send(2, calls)?;
    let pumps = devices.div_ceil(PUMP_ONE_IN);
    wait_until(|| Ok(questions()?["data"][0]["devices"] == pumps))?;
    // The leader classifies the changed devices.
    std::thread::sleep(Duration::from_micros(devices * 100));

    let mut slowest = Duration::ZERO;
    for _ in 0..5 {
        let begun = Instant::now();
        questions()?;
        slowest = slowest.max(begun.elapsed());
    }
    let question = questions()?["data"][0].clone();
    let registrants = Vec::from_iter(
        question["subjects"].as_array().into_iter().flatten().map(|one| &one["key"]),
    );
    let begun = Instant::now();
    client.post("/api/v1/look-alikes", &json!({"service": question["group"]["service"], "registrants": registrants, "answer": "infusion-pump"}))?;
    wait_until(|| Ok(count("class:infusion-pump")? == pumps))?;
    let named = begun.elapsed();

    let mut report = Report::new("look_alikes");
    report.section(format!("{devices} devices, {pumps} of them in the largest fleet"));
    report.target("list the questions", slowest.as_secs_f64(), "s", Target::AtMost(1.0));
    report.target("an answer names the fleet", named.as_secs_f64(), "s", Target::AtMost(10.0));
    let bytes = bytes_per_device(devices.min(50_000))?;
    report.target("services of one device", bytes, "B", Target::AtMost(500.0));
    report.summary("questions_s", slowest.as_secs_f64());
    report.summary("answer_s", named.as_secs_f64());
    report.summary("device_bytes", bytes);
    report.summary("verified", true);
    cluster.mesh.stop()?;
    Ok(report.print()?)
}

fn wait_until(is_done: impl Fn() -> anyhow::Result<bool>) -> anyhow::Result<()> {
    let begun = Instant::now();
    while !is_done()? {
        ensure!(begun.elapsed() < WAIT_MAX, "the inventory has not followed within {WAIT_MAX:?}");
        std::thread::sleep(Duration::from_millis(250));
    }
    Ok(())
}

fn sighting(station: u64) -> Event {
    let mut event = event_of(station, 0, 1, clock::now());
    let prefix = PREFIXES[usize::from(station.is_multiple_of(3))];
    event.device.mac.iter_mut().for_each(|mac| mac.0[..3].copy_from_slice(&prefix));
    event
}

/// Its fleet's port and web server, and a port that drifts.
fn calls(station: u64) -> Vec<Event> {
    let fleet =
        if station.is_multiple_of(PUMP_ONE_IN) { 0 } else { 1 + station / PUMP_ONE_IN % FLEETS };
    let services = [
        (PORT, format!("tcp/{}", 7_000 + fleet)),
        (PORT, format!("udp/{}", 10_000 + station % 997)),
        (WEB, format!("tcp/443 fleet-{fleet}.hospital.example")),
    ];
    let observation = |(key, service): (&'static str, String)| Event {
        kind: EventKind::Observation,
        attributes: vec![Attribute { key: key.into(), values: vec![service] }],
        counters: Vec::new(),
        ..sighting(station)
    };
    services.map(observation).into()
}

/// The growth of a replica's memory by its devices' services.
fn bytes_per_device(devices: u64) -> anyhow::Result<f64> {
    let mut offline = Offline::new(HashKey([1; 16]), clock::now());
    let sensor = offline.sensor(&"ward".parse()?)?;
    let resident = || {
        Usage::of(std::process::id())
            .map(|usage| usage.resident_bytes)
            .context("memory is measured on Linux only")
    };
    ingest(&mut offline, sensor, (0..devices).map(sighting))?;
    let before = resident()?;
    ingest(&mut offline, sensor, (0..devices).flat_map(calls))?;
    Ok(resident()?.saturating_sub(before) as f64 / devices as f64)
}

struct Stations<'a> {
    cluster: &'a Cluster,
    devices: u64,
}

impl Stations<'_> {
    /// Sends the events of all stations from a new sensor.
    fn send(&self, sensor: u8, events: impl Fn(u64) -> Vec<Event>) -> anyhow::Result<()> {
        let enrolled = enrol(&self.cluster.mesh, "ward", sensor, 1)?.remove(0);
        let address = &self.cluster.mesh.nodes()[self.cluster.leader()?].ingest_address;
        tokio::runtime::Runtime::new()?.block_on(async {
            let endpoint = socket()?;
            let mut session = Session::open(&endpoint, &enrolled, address, 1).await?;
            let mut batches = Forge::new(enrolled.sensor, 1);
            for first in (0..self.devices).step_by(BATCH as usize) {
                let stations = first..self.devices.min(first + BATCH);
                session.send(batches.batch_of(stations.flat_map(&events))?).await?;
                if session.under_way() >= 16 {
                    session.settle().await?;
                }
            }
            while session.under_way() > 0 {
                session.settle().await?;
            }
            session.close();
            Ok(())
        })
    }
}
