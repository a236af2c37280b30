//! `apply`: frames of a hundred sites into the replicated state on one core, with all rules on; what a snapshot of it
//! costs, and how long it takes to find whom 144 advisories mean.

use std::hint::black_box;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use wardmesh_benches::cluster::option;
use wardmesh_benches::hundred::{Feeds, Node, TENANT_DEVICES};
use wardmesh_benches::process::Usage;
use wardmesh_benches::report::{Report, Target};
use wardmesh_benches::stopwatch::{memcpy_per_second, quickest};
use wardmesh_common::id::TenantId;
use wardmesh_common::wire::frame::Frame;
use wardmesh_common::wire::v1;
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::deviations::LEARNING;
use wardmesh_inventory::classify::Knowledge;
use wardmesh_raft::proposer::JOINED_EVENTS_MAX;
use wardmesh_vulnerabilities::exposures::{Catalogue, Surveyor};

/// Devices, turns of all of them that are measured once they are known, and events a second that are wanted.
const NETWORKS: [(u64, u64, f64); 3] =
    [(2_000, 100, 500_000.0), (100_000, 4, 500_000.0), (1_000_000, 1, 250_000.0)];

/// Commands after a clone of each kind; the longest counts.
const ROUNDS: u64 = 9;

/// What one command may take, and what a snapshot may hold it up, ms.
const HELD_MAX: Target = Target::AtMost(50.0);

pub(crate) fn run() -> anyhow::Result<()> {
    let mut report = Report::new("apply");
    let most = option("--devices", u64::MAX)?;
    let mut rates = Vec::new();
    for (devices, turns, wanted) in NETWORKS.into_iter().filter(|(devices, ..)| *devices <= most) {
        report.section(format!("{devices} devices at 100 sites"));
        rates.push(measure(&mut report, devices, (turns, wanted))?);
    }
    report.summary("events_per_s", rates.first().copied().unwrap_or(0.0).round());
    // Each receipt was looked at: another than that the batch was applied ends the bench.
    report.summary("verified", true);
    Ok(report.print()?)
}

fn resident() -> u64 {
    Usage::of(std::process::id()).map_or(0, |usage| usage.resident_bytes)
}

/// One network; events a second of devices that are known.
fn measure(report: &mut Report, devices: u64, (turns, wanted): (u64, f64)) -> anyhow::Result<f64> {
    let mut feeds = Feeds::default();
    // Ten turns bring every kind of event to every device.
    let introduce = feeds.frames(0..10 * devices, devices)?;
    // By then the sites are learned, and what is new is news.
    let learned = feeds.at.plus(LEARNING + Duration::from_hours(24));
    feeds.at = learned;
    let known = feeds.frames(10 * devices..(10 + turns) * devices, devices)?;
    let (opening, ()) = quickest(|| open(&known))?;
    let mut node = Node::founded()?;
    // Compiled once for the process, and no cost of a device.
    black_box(Knowledge::built_in());
    let before = resident();
    let first = node.apply(&introduce)?;
    let (classifying, _) = node.classify(&[], "ct-scanner")?;
    let held = resident().saturating_sub(before) as f64 / devices as f64;
    node.now = learned;
    let again = node.apply(&known)?;
    let limit = ((turns * devices) as f64 / opening, "opening frames");
    report.figure("opening frames only", limit.0, "events/s");
    report.against("apply, devices known", again.rate, "events/s", limit);
    report.target("the same", again.rate, "events/s", Target::AtLeast(wanted));
    report.against("apply, from nothing", first.rate, "events/s", limit);
    report.target("longest command", first.longest.max(again.longest) * 1e3, "ms", HELD_MAX);
    report.target("longest tick", first.tick.max(again.tick) * 1e3, "ms", HELD_MAX);
    report.target("memory for a device", held, "bytes", Target::AtMost(3_072.0));
    report.figure("classifying, from nothing", devices as f64 / classifying, "devices/s");
    drop((introduce, known));
    let (cloning, copy) = quickest(|| Ok(node.state.picture()))?;
    report.figure("clone", cloning * 1e6, "µs");
    let more = feeds.frames(0..devices.min(50_000), devices)?;
    let beside = node.apply(&more)?;
    report.against("apply beside a clone", beside.rate, "events/s", (again.rate, "apply"));
    // What a snapshot costs apply, the clone included.
    report.target("longest command beside a clone", beside.longest * 1e3, "ms", HELD_MAX);
    drop(copy);
    reclassify(report, &mut node, &mut feeds, devices)?;
    worst_after_clone(report, &mut node, &mut feeds, devices)?;
    survey(report, &mut node, devices)?;
    snapshot(report, &node.state)?;
    Ok(again.rate)
}

/// The longest command while a clone that was just taken holds all that is written to: of new devices,
/// and of known ones from all over.
fn worst_after_clone(
    report: &mut Report,
    node: &mut Node,
    feeds: &mut Feeds,
    devices: u64,
) -> anyhow::Result<()> {
    let all = JOINED_EVENTS_MAX as u64;
    let cases = [
        (500, TENANT_DEVICES, "500 new devices"),
        (all, TENANT_DEVICES, "2,048 new devices"),
        (all, devices, "2,048 events of known devices"),
    ];
    for (count, of, what) in cases {
        let mut longest = 0.0_f64;
        for round in 0..ROUNDS {
            let base = if of == devices { round * count } else { devices + (round + 10) * count };
            let frames = feeds.frames(base..base + count, of)?;
            longest = longest.max(node.after_clone(&frames)?);
        }
        report.target(format!("command after a clone: {what}"), longest * 1e3, "ms", HELD_MAX);
    }
    Ok(())
}

/// A pack changes the class of every device, while the same core applies an event of each.
fn reclassify(
    report: &mut Report,
    node: &mut Node,
    feeds: &mut Feeds,
    devices: u64,
) -> anyhow::Result<()> {
    node.import_pack()?;
    let (seconds, held) = node.classify(&feeds.frames(0..devices, devices)?, "ultrasound")?;
    report.target("reclassifying all devices beside ingest", seconds, "s", Target::AtMost(60.0));
    report.target("longest hold of the state meanwhile", held * 1e3, "ms", HELD_MAX);
    Ok(())
}

/// Whom 144 advisories mean.
fn survey(report: &mut Report, node: &mut Node, devices: u64) -> anyhow::Result<()> {
    node.publish(144)?;
    let tenant = TenantId::default_tenant();
    let (reading, catalogue) =
        quickest(|| Ok(Arc::new(Catalogue::of(&node.state.published(), &tenant))))?;
    let treatments = node.state.treatments();
    let (seconds, found) = quickest(|| {
        let (mut surveyor, mut after) = (Surveyor::new(&catalogue, &treatments), None);
        loop {
            let (some, last) = node.state.shared_devices(&tenant, after, 5_000);
            some.iter().for_each(|device| surveyor.look(device));
            after = last;
            if after.is_none() {
                return Ok(surveyor.finish().ranked(None).count());
            }
        }
    })?;
    report.figure("reading 144 advisories", reading * 1e3, "ms");
    report.target("holding them against all devices", seconds, "s", Target::AtMost(10.0));
    report.figure("exposures for a thousand devices", found as f64 * 1e3 / devices as f64, "");
    Ok(())
}

fn snapshot(report: &mut Report, state: &State) -> anyhow::Result<()> {
    let (writing, bytes) = quickest(|| {
        let mut bytes = Vec::new();
        state.write(&mut bytes)?;
        Ok(bytes)
    })?;
    let (reading, _) = quickest(|| Ok(State::read(&mut bytes.as_slice())?))?;
    let (size, copy) = (bytes.len() as f64 / 1e6, (memcpy_per_second() / 1e6, "copying memory"));
    report.figure("snapshot", size, "MB");
    report.against("snapshot, writing", size / writing, "MB/s", copy);
    report.against("snapshot, reading", size / reading, "MB/s", copy);
    Ok(())
}

fn open(frames: &[(usize, Bytes)]) -> anyhow::Result<()> {
    let mut scratch = Vec::new();
    for (_, bytes) in frames {
        let frame = Frame::open(bytes)?;
        black_box(v1::open(frame.archive(&mut scratch)?, frame.header.events)?);
    }
    Ok(())
}
