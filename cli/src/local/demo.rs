//! `wardmesh demo`: a simulated hospital group on this machine, with real nodes, sensors and certificates.
//!
//! Without `--keep` it leaves nothing behind, however it ends.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use wardmesh_common::time::Timestamp;
use wardmesh_common::{clock, shutdown, telemetry};
use wardmesh_simulator::{DemoGroup, Site};

use crate::api::Client;
use crate::commands::prelude::*;
use crate::local::{Child, Mesh, Plan, SensorFiles, ensure_running};

mod contacts;
mod feeds;
mod fleets;
mod people;
mod protection;
mod records;
mod report;
mod sign_in;
mod trend;

use report::Report;

/// The facilities: the name in URLs, the name for people, and the simulator's site.
const SITES: [(&str, &str, Site); 4] = [
    ("st-adalbert", "St Adalbert General", Site::North),
    ("birch-lane", "Birch Lane Clinic", Site::Clinic),
    ("harbour", "Harbour Children's Hospital", Site::South),
    ("data-centre", "Group Data Centre", Site::Centre),
];

/// What is wrong with a product of the simulated hospitals; made up, and says so.
const ADVISORY: &str = include_str!("../../demo/advisory.json");

/// Aggregator nodes.
const NODES: usize = 3;

/// The history of the demo that stays.
const HISTORY_DAYS: u32 = 30;

/// The end of that history, which comes after the learning period and has the intrusion.
const AFTER_LEARNING: Duration = Duration::from_hours(4);
/// The length of the usual traffic that ends about now, and of each week's sample.
const RECENT_MINUTES: u32 = 5;

/// How long the inventory may take to be complete.
const PATIENCE: Duration = Duration::from_secs(120);

/// How often progress is looked at.
const POLL: Duration = Duration::from_millis(200);

/// Run a local demo with three nodes, four sites and synthetic traffic
#[derive(clap::Args, Debug)]
pub struct Args {
    /// Exit with a JSON summary once all replayed events are committed
    #[arg(long)]
    once: bool,
    /// Keep certificates, captures, logs and data in this new or empty directory
    #[arg(long, value_name = "FOLDER")]
    keep: Option<PathBuf>,
    /// Set the log filter of nodes and sensors; use --keep to retain their logs
    #[arg(long, value_name = "FILTER", default_value = telemetry::DEFAULT_FILTER)]
    log: String,
    /// Require sign-in, with the `[http.oidc]` section of this TOML file
    #[arg(long, value_name = "FILE")]
    oidc: Option<PathBuf>,
}

/// What `--help` ends with.
pub(crate) const EXAMPLES: &str = "Examples:\n  wardmesh demo\n  wardmesh demo --once | jq .findings\n  \
    wardmesh demo --keep ./demo --log debug";

/// Runs the demo.
///
/// # Errors
/// Where a process, port or folder cannot be had; the message names it. [`Failure::Interrupted`]
/// where `--once` was stopped before it could answer.
pub fn run(args: &Args) -> Result<(), Failure> {
    let stopped = stop_flag()?;
    let temporary = tempfile::Builder::new().prefix("wardmesh-demo-").tempdir();
    let temporary = temporary.context("a temporary folder")?;
    let folder = match &args.keep {
        None => temporary.path().to_owned(),
        Some(folder) => new_folder(folder)?,
    };
    match show(args, &folder, &stopped) {
        Err(_) if stopped.load(Ordering::Acquire) => match args.once {
            true => Err(Failure::Interrupted),
            // Ctrl-C is the way to end it.
            false => Ok(()),
        },
        Err(cause) if args.keep.is_none() => Err(Failure::Other(anyhow::anyhow!(
            "{cause:#}\nthe demo's folder is gone with its logs: --keep FOLDER keeps them"
        ))),
        done => Ok(done?),
    }
}

fn show(args: &Args, folder: &Path, stopped: &Arc<AtomicBool>) -> anyhow::Result<()> {
    let begun = Instant::now();
    let program = std::env::current_exe()?;
    let plan = Plan { folder: folder.to_owned(), program, nodes: NODES, log: args.log.clone() };
    let mut mesh = Mesh::prepare(plan)?;
    mesh.stop_at(Arc::clone(stopped));
    mesh.enable_enrolment()?;
    if let Some(path) = &args.oidc {
        sign_in::configure(&mut mesh, path)?;
    }
    sign_in::enable_accounts(&mesh)?;
    note("making the traffic of four sites, their certificates and configurations");
    let [history, recent] = captures(folder, if args.once { 0 } else { HISTORY_DAYS }, stopped)?;
    note("starting three aggregator nodes and initialising the cluster");
    mesh.found()?;
    if !args.once {
        sign_in::print_address(&mesh, &mut io::stdout())?;
    }
    let advisory = serde_json::from_str(ADVISORY)?;
    mesh.nodes()[0].client().post("/api/v1/advisories/import", &advisory)?;
    note("starting one sensor for each site; they replay their captures");
    let files = add_sensors(&mesh)?;
    let mut emitted = replay(&mesh, &files, &history, stopped)?;
    if !args.once {
        let learned = serde_json::json!({"period": "0s", "reason": "The history has been learned"});
        mesh.send_anywhere(|client| client.put("/api/v1/detection/learning-period", &learned))?;
    }
    emitted += replay(&mesh, &files, &recent, stopped)?;
    let staff = (!args.once).then(|| people::Staff::enter(&mesh)).transpose()?;
    let host = mesh.nodes()[0].client();
    let mut report =
        finish(&mesh, staff.as_ref().map_or(&host, |staff| &staff.network), emitted, stopped)?;
    report.elapsed = begun.elapsed();
    if let Some(staff) = staff {
        records::enter(&staff)?;
        protection::deploy(&staff)?;
        report.read_findings(&staff.admin)?;
        trend::import(&staff.admin)?;
        watch(&mesh, &files, &report, stopped)?;
    } else {
        writeln!(io::stdout(), "{}", serde_json::to_string(&report.summary())?)?;
    }
    mesh.stop()
}

/// Turns true at Ctrl-C or SIGTERM: whoever waits looks at it and unwinds, which ends the children.
fn stop_flag() -> anyhow::Result<Arc<AtomicBool>> {
    let stopped = Arc::new(AtomicBool::new(false));
    let seen = Arc::clone(&stopped);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    std::thread::Builder::new().name("signals".to_owned()).spawn(move || {
        runtime.block_on(shutdown::signal());
        seen.store(true, Ordering::Release);
    })?;
    Ok(stopped)
}

fn new_folder(folder: &Path) -> anyhow::Result<PathBuf> {
    std::fs::create_dir_all(folder).with_context(|| folder.display().to_string())?;
    let empty = std::fs::read_dir(folder)?.next().is_none();
    anyhow::ensure!(empty, "{}: is not empty; name a new folder", folder.display());
    Ok(folder.canonicalize()?)
}

/// The captures of each site: its history, and the hours until about now, so that the inventory looks as a live one does.
fn captures(folder: &Path, days: u32, stopped: &AtomicBool) -> anyhow::Result<[Vec<PathBuf>; 2]> {
    let start = clock::now().minus(Duration::from_mins(RECENT_MINUTES.into()));
    // Only the demo that stays has anonymous fleets. Nobody would name them under `--once`.
    let group = DemoGroup::new(start, RECENT_MINUTES, days > 0);
    let mut all = [Vec::new(), Vec::new()];
    for (name, _, site) in SITES {
        let (history, recent) = (group.history(site, days), group.with_intruders(site));
        let mut frames = history.chain(recent).peekable();
        if days > 0 {
            let (path, end) =
                (folder.join(format!("{name}-history.pcap")), start.minus(AFTER_LEARNING));
            save_capture(
                &path,
                std::iter::from_fn(|| frames.next_if(|(at, _)| *at < end)),
                stopped,
            )?;
            all[0].push(path);
        }
        let path = folder.join(format!("{name}.pcap"));
        save_capture(&path, frames, stopped)?;
        all[1].push(path);
    }
    Ok(all)
}

/// Generating traffic takes seconds, so a stop request ends it early, with an error.
fn save_capture(
    path: &Path,
    frames: impl Iterator<Item = (Timestamp, Vec<u8>)>,
    stopped: &AtomicBool,
) -> anyhow::Result<()> {
    wardmesh_simulator::save_as(path, frames.take_while(|_| !stopped.load(Ordering::Acquire)))?;
    ensure_running(stopped)
}

fn add_sensors(mesh: &Mesh) -> anyhow::Result<Vec<SensorFiles>> {
    let add = |(site, title, ..): &(&str, &str, Site)| {
        mesh.add_site(site, title)?;
        mesh.send_anywhere(|client| contacts::set(client, site))?;
        mesh.add_sensor(&format!("sensor-{site}"), site, &[])
    };
    SITES.iter().map(add).collect()
}

/// Has each sensor replay its capture, and returns the number of their events.
fn replay(
    mesh: &Mesh,
    files: &[SensorFiles],
    captures: &[PathBuf],
    stopped: &AtomicBool,
) -> anyhow::Result<u64> {
    let start = |(files, capture): (_, &PathBuf)| {
        mesh.start_sensor(files, &["replay".into(), capture.into()])
    };
    let (sensors, mut emitted) =
        (files.iter().zip(captures).map(start).collect::<anyhow::Result<Vec<_>>>()?, 0);
    for mut sensor in sensors {
        let begun = Instant::now();
        while sensor.is_running()? {
            ensure_running(stopped)?;
            anyhow::ensure!(begun.elapsed() < PATIENCE, "a sensor does not drain in time");
            std::thread::sleep(POLL);
        }
        let summary: Value = serde_json::from_str(&sensor.finish()?)?;
        emitted += summary["events_emitted"].as_u64().context("events_emitted")?;
    }
    Ok(emitted)
}

/// Reads the report. Exposures and traffic totals follow the commits, and a busy machine may change leaders.
fn finish(
    mesh: &Mesh,
    author: &Client,
    emitted: u64,
    stopped: &AtomicBool,
) -> anyhow::Result<Report> {
    let begun = Instant::now();
    loop {
        let report =
            await_classification(mesh, stopped).and_then(|()| Report::read(mesh, author, emitted));
        if report.is_ok() || stopped.load(Ordering::Acquire) || begun.elapsed() > PATIENCE {
            return report;
        }
        std::thread::sleep(POLL);
    }
}

/// The leader classifies and merges devices after their events are committed. Waits until the inventory is stable.
fn await_classification(mesh: &Mesh, stopped: &AtomicBool) -> anyhow::Result<()> {
    let (client, begun, mut last) = (mesh.nodes()[0].client(), Instant::now(), Vec::new());
    loop {
        let devices = client.whole("/api/v1/devices")?.items;
        let has_pump = |site: &str| {
            let query = [("site", site.to_owned()), ("class", "infusion-pump".to_owned())];
            client.get("/api/v1/devices", &query).is_ok_and(|page| page["data"][0].is_object())
        };
        // Every simulated device shows its MAC address, so a row without one has yet to be merged,
        // or is a copy from a sensor at the other end of its traffic.
        let is_merged = devices.iter().all(|device| device["macs"][0].is_string());
        let mut hospitals = SITES.iter().filter(|(.., site)| *site != Site::Centre);
        if is_merged && devices == last && hospitals.all(|(name, ..)| has_pump(name)) {
            return Ok(());
        }
        ensure_running(stopped)?;
        anyhow::ensure!(begun.elapsed() < PATIENCE, "the devices were not classified in time");
        last = devices;
        std::thread::sleep(2 * POLL);
    }
}

/// A sensor's files, and its row of [`SITES`].
type LiveSite<'a> = (&'a SensorFiles, (&'a str, &'a str, Site));

/// Starts the sensors on traffic that begins now.
fn go_live(
    mesh: &Mesh,
    sensors: &[LiveSite<'_>],
    stopped: &AtomicBool,
) -> anyhow::Result<Vec<Child>> {
    let group = DemoGroup::live(clock::now());
    let path = |name: &str| mesh.folder().join(format!("{name}-live.pcap"));
    for (_, (name, _, site)) in sensors {
        save_capture(&path(name), group.with_pump_reports(*site), stopped)?;
    }
    let replay = |(files, (name, ..)): &LiveSite<'_>| {
        mesh.start_sensor(
            files,
            &["replay".into(), path(name).into(), "--speed".into(), "1x".into()],
        )
    };
    sensors.iter().map(replay).collect()
}

/// Prints the report, and keeps the hospitals' traffic going until Ctrl-C.
fn watch(
    mesh: &Mesh,
    files: &[SensorFiles],
    report: &Report,
    stopped: &AtomicBool,
) -> anyhow::Result<()> {
    let mut live = Vec::from_iter(files.iter().zip(SITES));
    let mut sensors = go_live(mesh, &live, stopped)?;
    report.print(mesh, &mut io::stdout().lock())?;
    while !stopped.load(Ordering::Acquire) {
        std::thread::sleep(POLL);
        // Two sites see each packet between them, so all sensors go on together. One that failed stays away.
        let ends = sensors.iter_mut().map(Child::end).collect::<anyhow::Result<Vec<_>>>()?;
        if let Some(ends) = ends.into_iter().collect::<Option<Vec<_>>>()
            && !ends.is_empty()
            && !stopped.load(Ordering::Acquire)
        {
            let ended = live.into_iter().zip(ends);
            live = ended.filter_map(|(site, end)| end.success().then_some(site)).collect();
            sensors = go_live(mesh, &live, stopped)?;
        }
    }
    note("stopping");
    Child::stop_all(sensors)
}
