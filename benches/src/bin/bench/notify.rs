//! `notify`: the time from a finding's commit to its webhook, during full-speed ingest and beside a sink that hangs.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::mpsc::{self, Sender};
use std::time::{Duration, Instant};

use anyhow::Context;
use serde_json::{Value, json};
use wardmesh_benches::client::{Enrolled, Session, enrol, socket};
use wardmesh_benches::cluster::{self, Cluster, option};
use wardmesh_benches::events::{event_of, mixed};
use wardmesh_benches::latencies::Latencies;
use wardmesh_benches::report::{Report, Target};
use wardmesh_common::clock;
use wardmesh_common::event::{Attribute, Event, EventKind};
use wardmesh_common::time::Timestamp;
use wardmesh_tests::forge::Forge;

const RULE: &str = "host-scan";
const DEVICES: u64 = 10_000;
const BATCH: u64 = 128;
const WINDOW: usize = 32;

/// The least time between two findings.
const PACE: Duration = Duration::from_millis(20);

pub(crate) fn run() -> anyhow::Result<()> {
    let findings = option("--findings", 1_000)?;
    let cluster = Cluster::found()?;
    let sensor = enrol(&cluster.mesh, "ward", 1, 1)?.remove(0);
    let (live, hanging) = (TcpListener::bind("127.0.0.1:0")?, TcpListener::bind("127.0.0.1:0")?);
    let leader = &cluster.mesh.nodes()[cluster.leader()?];
    for (name, listener) in [("live", &live), ("hanging", &hanging)] {
        let url = format!("http://{}", listener.local_addr()?);
        leader
            .client()
            .post("/api/v1/sinks", &json!({"name": name, "type": "webhook", "url": url}))?;
    }
    let (arrived, arrivals) = mpsc::channel();
    // A closed connection is the error that ends `receive`.
    std::thread::spawn(move || {
        live.incoming().flatten().for_each(|stream| drop(receive(stream, &arrived)))
    });

    let (runtime, began) =
        (tokio::runtime::Builder::new_current_thread().enable_all().build()?, Instant::now());
    let acks = runtime.block_on(ingest(&sensor, &leader.ingest_address, findings))?;
    let (events, seconds) = (acks.len() as u64 * BATCH, began.elapsed().as_secs_f64());
    let mut first = BTreeMap::new();
    while (first.len() as u64) < findings {
        let (id, took) =
            arrivals.recv_timeout(Duration::from_mins(1)).context("a finding was not delivered")?;
        first.entry(id).or_insert(took);
    }
    let mut delays = Latencies::default();
    first.into_values().for_each(|took| delays.push(took));
    cluster::verify(&cluster.mesh, &[(sensor.sensor, events)])?;

    let mut report = Report::new("notify");
    report.section(format!("{findings} findings on three nodes"));
    report.figure("ingest", events as f64 / seconds, "events/s");
    report.figure("send to ack, p99", acks.millis(990), "ms");
    report.figure("commit to webhook, p50", delays.millis(500), "ms");
    report.target("commit to webhook, p99", delays.millis(990), "ms", Target::AtMost(1_000.0));
    report.summary("p50_ms", delays.millis(500));
    report.summary("p99_ms", delays.millis(990));
    report.summary("ratio", delays.millis(990) / acks.millis(990));
    report.summary("verified", true);
    report.print()?;
    cluster.mesh.stop()
}

/// Keeps the window full until all scans are sent. Returns each batch's time to its acknowledgement.
async fn ingest(sensor: &Enrolled, address: &str, findings: u64) -> anyhow::Result<Latencies> {
    let endpoint = socket()?;
    let mut session = Session::open(&endpoint, sensor, address, 1).await?;
    let (mut batches, mut acks) = (Forge::new(sensor.sensor, 1), Latencies::default());
    let (mut sent, mut scans, mut due) = (0, 0, Instant::now());
    while scans < findings || session.under_way() > 0 {
        if scans == findings || session.under_way() >= WINDOW {
            let receipt = session.receipt().await?;
            session.act(receipt).await?.into_iter().for_each(|took| acks.push(took));
            continue;
        }
        let now = clock::now();
        let mut events: Vec<_> =
            (sent..sent + BATCH).map(|number| mixed(number, DEVICES, now)).collect();
        if Instant::now() >= due {
            let attributes =
                vec![Attribute { key: "signal.name".into(), values: vec![RULE.to_owned()] }];
            events[0] =
                Event { kind: EventKind::Signal, attributes, ..event_of(scans, 3, sent, now) };
            (scans, due) = (scans + 1, Instant::now() + PACE);
        }
        session.send(batches.batch_of(events)?).await?;
        sent += BATCH;
    }
    session.close();
    Ok(acks)
}

/// Reports each scan's ID and age. The leader stamps a command before replicating it, so the age includes the commit.
fn receive(stream: TcpStream, arrived: &Sender<(String, Duration)>) -> anyhow::Result<()> {
    let mut stream = BufReader::new(stream);
    loop {
        let head: Vec<_> = stream
            .by_ref()
            .lines()
            .map_while(Result::ok)
            .take_while(|line| !line.is_empty())
            .collect();
        let length = head
            .iter()
            .find_map(|line| line.strip_prefix("content-length: "))
            .context("no request")?;
        let message: Value = serde_json::from_reader(stream.by_ref().take(length.parse()?))?;
        let at: Timestamp = message["timestamp"].as_str().context("no timestamp")?.parse()?;
        if message["rule"] == RULE {
            arrived.send((message["id"].to_string(), clock::now().since(at)))?;
        }
        stream.get_mut().write_all(b"HTTP/1.1 204 No Content\r\n\r\n")?;
    }
}
