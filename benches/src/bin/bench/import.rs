//! Compares the import and reconciliation of a long equipment list with those of a tenth of it.

use std::fmt::Write;
use std::process::{Command, Stdio};
use std::time::Instant;

use anyhow::ensure;
use wardmesh_benches::client::{Session, enrol, socket};
use wardmesh_benches::cluster::{Cluster, option};
use wardmesh_benches::events::event_of;
use wardmesh_benches::report::{Report, Target};
use wardmesh_common::clock;
use wardmesh_tests::forge::Forge;

/// Rows for each device on the network. Half of the devices are listed.
const ROWS_PER_DEVICE: u64 = 5;

const BATCH: u64 = 500;

pub(crate) fn run() -> anyhow::Result<()> {
    let rows = option("--rows", 500_000)?;
    let mut report = Report::new("import");
    let (short, long) = (measure(&mut report, rows / 10)?, measure(&mut report, rows)?);
    report.target("ten times the rows", long / short, "times as long", Target::AtMost(12.0));
    report.summary("ratio", long / short);
    report.summary("rows_per_s", rows as f64 / long);
    // `measure` fails on a wrong reconciliation.
    report.summary("verified", true);
    Ok(report.print()?)
}

/// The seconds that a new cluster takes to import and reconcile a list.
fn measure(report: &mut Report, rows: u64) -> anyhow::Result<f64> {
    let cluster = Cluster::found()?;
    let devices = rows / ROWS_PER_DEVICE;
    let (unlisted, matched) = (devices / 2, devices - devices / 2);
    introduce(&cluster, devices)?;
    let file = cluster.folder().join("equipment.csv");
    std::fs::write(&file, list(unlisted..unlisted + rows)?)?;
    let node = &cluster.mesh.nodes()[cluster.leader()?];
    let import = || {
        let (begun, server) = (Instant::now(), format!("http://{}", node.http_address));
        let mut command = Command::new(std::env::current_exe()?);
        command.args(["devices", "import", "--site", "ward", "--server", &server]).arg(&file);
        let output = command.stdout(Stdio::null()).output()?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(begun.elapsed().as_secs_f64())
    };
    let (imported, begun) = (import()?, Instant::now());
    let (mut unseen_found, mut unlisted_found) = (0, 0);
    for page in node.client().pages("/api/v1/devices/reconciliation", Vec::new(), usize::MAX) {
        for row in page?.items {
            unseen_found += u64::from(row["kind"] == "unseen");
            unlisted_found += u64::from(row["kind"] == "unlisted");
        }
    }
    let reconciled = begun.elapsed().as_secs_f64();
    ensure!(
        (unseen_found, unlisted_found) == (rows - matched, unlisted),
        "wrong result: {unseen_found} unseen, {unlisted_found} unlisted"
    );
    report.section(format!("{rows} rows, {devices} devices"));
    report.figure("import", imported, "s");
    report.figure("reconciliation, all pages", reconciled, "s");
    report.figure("the same import again", import()?, "s");
    let resident = cluster.usages().iter().map(|usage| usage.resident_bytes).max().unwrap_or(0);
    report.figure("largest node, resident", (resident >> 20) as f64, "MiB");
    cluster.mesh.stop()?;
    Ok(imported + reconciled)
}

fn introduce(cluster: &Cluster, devices: u64) -> anyhow::Result<()> {
    let enrolled = enrol(&cluster.mesh, "ward", 1, 1)?.remove(0);
    let address = &cluster.mesh.nodes()[cluster.leader()?].ingest_address;
    tokio::runtime::Runtime::new()?.block_on(async {
        let endpoint = socket()?;
        let mut session = Session::open(&endpoint, &enrolled, address, 1).await?;
        let mut batches = Forge::new(enrolled.sensor, 1);
        for first in (0..devices).step_by(BATCH as usize) {
            let stations = first..devices.min(first + BATCH);
            session
                .send(
                    batches
                        .batch_of(stations.map(|station| event_of(station, 0, 1, clock::now())))?,
                )
                .await?;
            session.settle().await?;
        }
        session.close();
        Ok(())
    })
}

/// One row for each station, with tags in no particular order.
fn list(stations: std::ops::Range<u64>) -> anyhow::Result<String> {
    let mut text =
        "Asset Tag,Serial No.,MAC Address,Manufacturer,Model,Software Rev,Location\n".to_owned();
    for station in stations {
        let (tag, model, ward) = (station * 7_919 % 10_000_000, station % 9, station % 40);
        writeln!(
            text,
            "CE-{tag:07},DE{station:08},0009fb{station:06x},Philips,MX{model}50,M.04.00,Ward {ward}"
        )?;
    }
    Ok(text)
}
