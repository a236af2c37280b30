//! `year`: an accelerated year of twenty hospitals through the state machine, the classifier and the rollups.
//!
//! It fails if memory does not level off below 2 GiB, if anything is refused, or if detection has stopped by the last day.

use std::time::Duration;

use anyhow::{Context, ensure};
use wardmesh_benches::cluster::option;
use wardmesh_benches::offline::{all_pages, ingest};
use wardmesh_benches::process::own_peak;
use wardmesh_benches::report::{Report, Target};
use wardmesh_common::id::{SensorId, TenantId};
use wardmesh_common::map::HashKey;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::command::{Action, UpdateFinding};
use wardmesh_domain::state::detection::findings::Status;
use wardmesh_node::offline::Offline;

mod group;

const START: Timestamp = Timestamp::from_parts(1_767_571_200, 0);
const DEVICES: u64 = 300_000;
const DAYS: u64 = 365;

/// Ticks after each site's events. A sweep of 500,000 rows then takes about eight days.
const TICKS: usize = 3;

const MIB: f64 = (1 << 20) as f64;
const PEAK_MIB_MAX: f64 = 2_048.0;

/// Growth of peak memory in the last quarter of the run.
const GROWTH_PERCENT_MAX: f64 = 3.0;

pub(crate) fn run() -> anyhow::Result<()> {
    bench(option("--devices", DEVICES)?, option("--days", DAYS)?)
}

fn bench(devices: u64, days: u64) -> anyhow::Result<()> {
    ensure!(devices >= 200 && days >= 8, "the least is --devices 200 --days 8");
    let (folder, mut report) = (tempfile::tempdir()?, Report::new("year"));
    let mut node = Offline::on_disk(HashKey([7; 16]), START, folder.path())?;
    let sensors = (0..group::SITES).map(|site| node.sensor(&format!("site-{site}").parse()?));
    let sensors = sensors.collect::<anyhow::Result<Vec<_>>>()?;
    let (mut peaks, mut resolved) = (Vec::new(), 0);
    report.section(format!("{devices} devices at {} sites", group::SITES));
    for day in 0..days {
        run_day(&mut node, &sensors, devices, day)?;
        if day % 7 == 6 {
            resolved += resolve_findings(&mut node)?;
        }
        let (rows, peak) = (node.state().device_rows(), own_peak() as f64 / MIB);
        peaks.push(peak);
        if day % 30 == 0 {
            report.figure(format!("day {day}: {rows} devices and phones"), peak, "MiB");
        }
    }
    let peak = peaks[peaks.len() - 1];
    let growth = (peak / peaks[peaks.len() * 3 / 4] - 1.0) * 100.0;
    // A smaller run ends before phones are evicted.
    let must_level = devices >= DEVICES && days >= DAYS;
    report.target("peak memory", peak, "MiB", Target::AtMost(PEAK_MIB_MAX));
    report.figure("growth in the last quarter", growth, "%");
    report.figure("findings resolved", resolved as f64, "");
    let verdict = check_last_day(&mut node, sensors[0], devices).and_then(|()| {
        ensure!(peak < PEAK_MIB_MAX, "memory reached {peak:.0} MiB");
        ensure!(!must_level || growth <= GROWTH_PERCENT_MAX, "memory does not level off");
        Ok(())
    });
    report.summary("peak_mib", peak);
    report.summary("findings_resolved", resolved);
    report.summary("verified", verdict.is_ok());
    report.print()?;
    verdict
}

fn run_day(node: &mut Offline, sensors: &[SensorId], devices: u64, day: u64) -> anyhow::Result<()> {
    for (site, sensor) in (0..).zip(sensors) {
        let at = START.plus(Duration::from_hours(day * 24 + site));
        node.advance(at);
        ingest(node, *sensor, group::events(devices, site, day, at))?;
        for _ in 0..TICKS {
            node.apply(Action::Tick);
        }
    }
    Ok(())
}

/// Resolves every pending finding. Returns their number.
fn resolve_findings(node: &mut Offline) -> anyhow::Result<usize> {
    let (tenant, state) = (TenantId::default_tenant(), node.state());
    let pending = state.findings(&tenant, None).filter(|one| one.status != Status::Resolved);
    let pending: Vec<_> = pending.map(|one| one.id).collect();
    drop(state);
    for finding in &pending {
        let receipt = node.apply(Action::UpdateFinding(UpdateFinding {
            tenant: tenant.clone(),
            finding: *finding,
            expected: Vec::new(),
            status: Some(Status::Resolved),
            assignee: None,
            note: Some("Checked with the site.".to_owned()),
            by: "analyst".to_owned(),
        }));
        let status = node.state().finding(&tenant, *finding).map(|one| one.status);
        ensure!(status == Some(Status::Resolved), "{finding} was not resolved: {receipt:?}");
    }
    Ok(pending.len())
}

/// Checks through the API that a new pump is listed and that its scan is reported.
fn check_last_day(node: &mut Offline, sensor: SensorId, station: u64) -> anyhow::Result<()> {
    let at = node.state().at();
    let pump = group::pump(station, at);
    let (mac, scan) = (pump.device.mac.context("a MAC address")?, group::scan(pump.device, at));
    ingest(node, sensor, [pump, scan])?;
    let runtime = tokio::runtime::Runtime::new()?;
    let api = runtime.block_on(async { node.api() });
    let pumps = all_pages(&api, &format!("devices?class=infusion-pump&mac={mac}"))?;
    let id =
        pumps.first().and_then(|pump| pump["id"].as_str()).context("the new pump is not listed")?;
    let scans = all_pages(&api, &format!("findings?rule=host-scan&status=open&device={id}"))?;
    ensure!(!scans.is_empty(), "the new attack is not reported");
    let warnings = all_pages(&api, "findings?rule=capacity-low&status=open")?;
    ensure!(warnings.is_empty(), "a table is nearly full: {warnings:?}");
    let state = node.state();
    let (devices, findings) = (state.devices_refused(), state.findings_refused());
    ensure!(devices + findings == 0, "{devices} devices and {findings} findings were refused");
    Ok(())
}
