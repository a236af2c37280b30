//! `cargo bench -p wardmesh-benches`: the sensor beside other tools that read captures, and what flows and
//! devices cost it in memory. Tools that are not installed are left out with a word.

use std::convert::Infallible;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use wardmesh_benches::captures::Pace;
use wardmesh_benches::flood::Flood;
use wardmesh_benches::report::{Report, Target};
use wardmesh_benches::{captures, process, throng};
use wardmesh_common::id::SensorId;
use wardmesh_sensor::batch::Archive;
use wardmesh_sensor::capture::CaptureFile;
use wardmesh_sensor::dissect::DISSECTORS;
use wardmesh_sensor::flow::HashKey;
use wardmesh_sensor::inspect::{self, Format};
use wardmesh_sensor::reader::{Outlet, Reader};

/// Bytes of the mix of shared captures.
const MIX_BYTES: u64 = 217 << 20;

/// A generated site of this size, for so long, is 84 MB.
const DEVICES: u32 = 200;
const MINUTES: u32 = 30;

/// Rounds of each process; the quickest counts.
const ROUNDS: usize = 5;

/// Seconds after which one round says enough.
const LONG: f64 = 5.0;

/// The arguments by which this program does the work of one process: what is measured is a process, as
/// the peers are.
const INSPECT: &str = "--inspect";
const SLICE: &str = "--slice";
const THRONG: &str = "--throng";
const READ: &str = "--read";

/// Before the path of a `wardmesh-sensor` that is measured instead of what this program was built with.
const SENSOR: &str = "--sensor";

/// Three times what the table of flows holds.
const SYNS: u32 = 3 << 20;

/// A capture of 400 MB, more than the memory target.
const FRAGMENTS: u32 = 1 << 18;

/// Another tool over a capture.
struct Peer {
    name: &'static str,
    program: &'static str,
    arguments: &'static [&'static str],
    /// How many times as quick the sensor should be.
    times: f64,
}

const PEERS: &[Peer] = &[
    Peer { name: "ndpiReader -q", program: "ndpiReader", arguments: &["-q", "-i"], times: 1.0 },
    Peer {
        name: "suricata without rules",
        program: "suricata",
        arguments: &["--runmode", "single", "-S", "/dev/null", "-l", "/tmp", "-r"],
        times: 2.0,
    },
    Peer {
        name: "tshark -T fields",
        program: "tshark",
        arguments: &["-T", "fields", "-e", "frame.protocols", "-r"],
        times: 30.0,
    },
];

impl Peer {
    fn is_there(&self) -> bool {
        Command::new(self.program).arg("--version").output().is_ok()
    }
}

/// The peers that are not installed here.
fn left_out() -> String {
    let missing = PEERS.iter().filter(|peer| !peer.is_there());
    missing.map(|peer| format!("; LEFT OUT, not installed: {}", peer.program)).collect()
}

fn main() -> anyhow::Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [INSPECT, path] => return render(Path::new(path)),
        [SLICE, path] => return slice(Path::new(path)),
        [THRONG, devices, flows] => return crowd(devices.parse()?, flows.parse()?),
        [READ, path] => return read(Path::new(path)),
        _ => {}
    }
    let mut named = arguments.iter().skip_while(|argument| *argument != SENSOR);
    let sensor = named.nth(1).map(String::as_str);
    let folder = tempfile::tempdir()?;
    let mut report = Report::new("sensor");
    let shared = captures::all_shared();
    if shared.is_empty() {
        report.section("the shared captures are not beside this checkout: left out");
    } else {
        let path = folder.path().join("mix.pcap");
        for (pace, how) in [
            (Pace::Captured, "each when the conversations before it are over"),
            (Pace::Link, "500,000 packets a second"),
        ] {
            captures::mix(&shared, MIX_BYTES, pace, &path)?;
            report.section(format!("a mix of the shared captures, {how}{}", left_out()));
            compare(&mut report, &path, sensor)?;
        }
    }
    let path = folder.path().join("generated.pcap");
    captures::generate(&path, "a", DEVICES, MINUTES)?;
    report.section(format!("generated: {DEVICES} devices, {MINUTES} minutes{}", left_out()));
    compare(&mut report, &path, sensor)?;
    report.section("memory of a sensor's reader");
    for (devices, flows, mib) in [(1_000, 100_000, 64.0), (50_000, 1_000_000, 256.0)] {
        weigh(&mut report, devices, flows, mib)?;
    }
    report.section("under a flood");
    for (what, flood, frames) in [
        ("SYNs of as many stations", Flood::Syns, SYNS),
        ("fragments without a first", Flood::Fragments, FRAGMENTS),
    ] {
        flood.save(frames, &path)?;
        read_flood(&mut report, what, frames, &path)?;
    }
    Flood::save_answered_syns(SYNS, &path)?;
    read_flood(&mut report, "the SYNs with their answers", 2 * SYNS, &path)?;
    Ok(report.print()?)
}

fn read_flood(report: &mut Report, what: &str, frames: u32, path: &Path) -> anyhow::Result<()> {
    let (seconds, peak) = said(&[READ, &path.to_string_lossy()])?;
    report.figure(what, f64::from(frames) / seconds, "packets/s");
    report.target("peak memory", peak / f64::from(1 << 20), "MiB", Target::AtMost(256.0));
    Ok(())
}

/// A process over a capture, and the seconds on a core that each round took.
struct Contender<'a> {
    program: &'a str,
    arguments: &'a [&'a str],
    rounds: Vec<f64>,
}

impl<'a> Contender<'a> {
    fn new(program: &'a str, arguments: &'a [&'a str]) -> Self {
        Self { program, arguments, rounds: Vec::new() }
    }

    /// The quickest of the first rounds, so that who ran once is held against one round.
    fn best_of(&self, rounds: usize) -> f64 {
        self.rounds.iter().take(rounds).copied().fold(f64::MAX, f64::min).max(0.01)
    }
}

/// Packets a second of time on a core, of this program and its peers.
fn compare(report: &mut Report, path: &Path, sensor: Option<&str>) -> anyhow::Result<()> {
    let packets = count(path)?;
    report.figure("packets", packets, "packets");
    let own = std::env::current_exe()?;
    let own = own.to_string_lossy();
    let ours = match sensor {
        Some(sensor) => Contender::new(sensor, &["inspect"]),
        None => Contender::new(&own, &[INSPECT]),
    };
    let peers: Vec<&Peer> = PEERS.iter().filter(|peer| peer.is_there()).collect();
    let theirs = peers.iter().map(|peer| Contender::new(peer.program, peer.arguments));
    let mut contenders = vec![Contender::new(&own, &[SLICE]), ours];
    contenders.extend(theirs);
    race(&mut contenders, path)?;
    let [slicing, ours, theirs @ ..] = contenders.as_slice() else { return Ok(()) };
    let ceiling = (packets / slicing.best_of(ROUNDS), "slicing");
    report.figure("reading and slicing headers (etherparse)", ceiling.0, "packets/s");
    report.against("wardmesh-sensor inspect", packets / ours.best_of(ROUNDS), "packets/s", ceiling);
    for (Peer { name, times, .. }, peer) in peers.into_iter().zip(theirs) {
        let seconds = peer.best_of(ROUNDS);
        report.figure(*name, packets / seconds, "packets/s");
        let ratio = seconds / ours.best_of(peer.rounds.len());
        report.target(format!("inspect over {name}"), ratio, "x", Target::AtLeast(*times));
    }
    Ok(())
}

/// Lets them run in turns, since a machine changes its pace; one that takes long runs once.
fn race(contenders: &mut [Contender<'_>], path: &Path) -> anyhow::Result<()> {
    for round in 0..ROUNDS {
        for contender in contenders.iter_mut() {
            if round == 0 || contender.best_of(ROUNDS) < LONG {
                let mut command = pinned(contender.program, contender.arguments, path);
                contender.rounds.push(process::cpu_seconds(&mut command)?);
            }
        }
    }
    Ok(())
}

/// A command over a capture on the first core alone.
fn pinned(program: &str, arguments: &[&str], path: &Path) -> Command {
    let mut command = Command::new("taskset");
    command.args(["-c", "0", program]).args(arguments).arg(path);
    command
}

fn count(path: &Path) -> anyhow::Result<f64> {
    let (mut file, mut packets) = (CaptureFile::open(path)?, 0_u32);
    while let Ok(Some(_)) = file.next_frame() {
        packets += 1;
    }
    Ok(packets.into())
}

/// What `wardmesh-sensor inspect` does.
fn render(path: &Path) -> anyhow::Result<()> {
    let (mut out, mut warn) = (std::io::stdout().lock(), std::io::stderr());
    let (paths, key) = ([PathBuf::from(path)], HashKey([7; 16]));
    inspect::inspect(&paths, Format::Ndjson, DISSECTORS, key, &mut out, &mut warn)?;
    Ok(())
}

/// The least that any reader of packets does.
fn slice(path: &Path) -> anyhow::Result<()> {
    let mut file = CaptureFile::open(path)?;
    while let Ok(Some(frame)) = file.next_frame() {
        let _ = std::hint::black_box(etherparse::SlicedPacket::from_ethernet(frame.bytes));
    }
    Ok(())
}

/// Follows so many devices and flows at once and says what is resident.
fn crowd(devices: u32, flows: u32) -> anyhow::Result<()> {
    let pipeline = throng::follow(devices, flows);
    let usage = process::Usage::of(std::process::id()).unwrap_or_default();
    Ok(writeln!(std::io::stdout(), "{} {}", pipeline.load().0, usage.resident_bytes)?)
}

/// An outlet that keeps nothing.
struct Discard;

impl Outlet for Discard {
    type Error = Infallible;

    fn take(&mut self, _: Archive) -> Result<(), Infallible> {
        Ok(())
    }

    fn settle(&mut self) -> Result<(), Infallible> {
        Ok(())
    }
}

/// Runs a sensor's reader to the end of a capture, and prints its CPU-seconds and peak memory.
fn read(path: &Path) -> anyhow::Result<()> {
    let source = (SensorId::from_random([1; 16]), "flood");
    let reader = Reader::new(source, HashKey([7; 16]), Discard, Arc::default());
    reader.repeatable(CaptureFile::open(path)?)?;
    let usage = process::Usage::of(std::process::id()).unwrap_or_default();
    Ok(writeln!(std::io::stdout(), "{} {}", usage.cpu_seconds, usage.peak_bytes)?)
}

/// The two figures that this program says of such work in a process of its own.
fn said(arguments: &[&str]) -> anyhow::Result<(f64, f64)> {
    let output = Command::new(std::env::current_exe()?).args(arguments).output()?;
    let text = String::from_utf8(output.stdout)?;
    let (first, second) = text.trim().split_once(' ').unwrap_or_default();
    Ok((first.parse()?, second.parse()?))
}

fn weigh(report: &mut Report, devices: u32, flows: u32, mib: f64) -> anyhow::Result<()> {
    let throng =
        |devices: u32, flows: u32| said(&[THRONG, &devices.to_string(), &flows.to_string()]);
    let (followed, resident) = throng(devices, flows)?;
    let what = format!("{devices} devices, {followed} live flows");
    report.target(what, resident / f64::from(1 << 20), "MiB", Target::AtMost(mib));
    let ((fewer, without), (_, of_one)) = (throng(devices, devices)?, throng(1, devices)?);
    report.figure("each flow more", (resident - without) / (followed - fewer).max(1.0), "bytes");
    report.figure("each device more", (without - of_one) / f64::from(devices), "bytes");
    Ok(())
}
