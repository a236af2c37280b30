//! `behaviours`: the behaviour rules on an hour of a fleet, and of one a tenth its size.

use std::time::Duration;

use anyhow::{Context, ensure};
use wardmesh_benches::cluster::option;
use wardmesh_benches::events::event_of;
use wardmesh_benches::offline::ingest;
use wardmesh_benches::process::{Usage, forget_peak};
use wardmesh_benches::report::{Report, Target};
use wardmesh_benches::stopwatch::Stopwatch;
use wardmesh_common::event::{Event, Peer, Service};
use wardmesh_common::id::TenantId;
use wardmesh_common::map::HashKey;
use wardmesh_common::time::Timestamp;
use wardmesh_node::offline::Offline;

const START: Timestamp = Timestamp::from_parts(1_767_571_200, 0);

/// The first stations of each site are its servers.
const PER_SITE: u64 = 3_000;
const SERVERS: u64 = 4;

/// A leader's longest pause between two rounds, and the rounds of an hour.
const PAUSE: Duration = Duration::from_secs(45);
const ROUNDS: u64 = 80;

/// Each device has a flow in one of this many rounds: every six minutes.
const TURN: u64 = 8;

/// A node writes its rollups every ten minutes, whatever the size of the fleet.
const ROUNDS_PER_FLUSH: u64 = 13;

/// New leaders of each fleet.
const STARTS: usize = 5;

/// The kinds of [`event_of`].
const SIGHTING: u64 = 0;
const FLOW: u64 = 3;

/// A fleet, and the CPU time that the measured hour has taken so far.
struct Fleet {
    devices: u64,
    offline: Offline,
    ingest: f64,
    rounds: f64,
    _folder: tempfile::TempDir,
}

/// The two fleets take turns, so that a change in the machine's speed affects both.
pub(crate) fn run() -> anyhow::Result<()> {
    let devices = option("--devices", 300_000)?.max(10_000);
    let (mut small, mut large) = (Fleet::learn(devices / 10)?, Fleet::learn(devices)?);
    (0..ROUNDS).try_for_each(|round| small.follow(round).and_then(|()| large.follow(round)))?;
    small.verify()?;
    large.verify()?;
    // Measured before the flush, whose freed memory would hide the growth.
    forget_peak();
    let before = usage()?.resident_bytes;
    large.start()?;
    let mib = usage()?.peak_bytes.saturating_sub(before) as f64 / 1_048_576.0;
    // A new leader reads files.
    small.offline.flush_rollups()?;
    large.offline.flush_rollups()?;
    let pairs = (0..STARTS).map(|_| anyhow::Ok((large.start()?, small.start()?)));
    let mut pairs = pairs.collect::<anyhow::Result<Vec<_>>>()?;
    pairs.sort_by(|a, b| (a.0 / a.1).total_cmp(&(b.0 / b.1)));
    let (from_cold, of_tenth) = pairs[STARTS / 2];
    let (mut report, scaling) = (Report::new("behaviours"), Target::AtMost(12.0));
    let what = format!("a new leader evaluates {devices} devices");
    report.target(what, from_cold, "s", Target::AtMost(60.0));
    report.target("its additional memory", mib, "MiB", Target::AtMost(300.0));
    report.target("against a tenth of the fleet", from_cold / of_tenth, "x", scaling);
    report.figure("CPU time to apply the hour's events", large.ingest, "s");
    report.figure("CPU time of a running leader's rounds in that hour", large.rounds, "s");
    report.target("against a tenth of the fleet", large.rounds / small.rounds, "x", scaling);
    report.summary("from_cold_s", from_cold);
    report.summary("memory_mib", mib);
    report.summary("verified", true);
    Ok(report.print()?)
}

fn flow(station: u64, to: Peer, at: Timestamp) -> Event {
    let event = event_of(station, FLOW, 1 + station % 50, at);
    let protocol = Some(if to.port == Some(3_389) { "rdp" } else { "tls" }.into());
    let service =
        event.service.clone().map(|service| Service { port: to.port, protocol, ..service });
    Event { peer: Some(to), service, ..event }
}

/// A device reports to two servers, and calls one of 5,000 internet hosts once an hour.
/// In the attack, one of a thousand also opens RDP on a server.
fn events(
    stations: std::ops::Range<u64>,
    round: u64,
    at: Timestamp,
    is_attack: bool,
) -> impl Iterator<Item = Event> {
    let first = stations.start;
    let server = move |number: u64, port| {
        let host = event_of(first + number % SERVERS, SIGHTING, 0, at).device;
        Peer { mac: host.mac, ip: host.ip, port: Some(port) }
    };
    let servers = (first..first + SERVERS).map(move |station| event_of(station, SIGHTING, 0, at));
    let devices = stations
        .skip(SERVERS as usize)
        .filter(move |station| (station + round).is_multiple_of(TURN));
    servers.chain(devices.flat_map(move |station| {
        let [.., high, low] = (station % 5_000).to_be_bytes();
        let internet = Peer { mac: None, ip: Some([8, 8, high, low].into()), port: Some(443) };
        let peers = [
            Some(server(station, 443)),
            Some(server(station + 1, 2_575)),
            (round < TURN).then_some(internet),
            (is_attack && round >= ROUNDS - TURN && station % 1_000 == 999)
                .then(|| server(0, 3_389)),
        ];
        peers.into_iter().flatten().map(move |to| flow(station, to, at))
    }))
}

fn usage() -> anyhow::Result<Usage> {
    Usage::of(std::process::id()).context("cannot read /proc")
}

fn seconds(work: impl FnOnce() -> anyhow::Result<()>) -> anyhow::Result<f64> {
    let watch = Stopwatch::start();
    work()?;
    Ok(watch.elapsed().as_secs_f64())
}

fn deliver(
    offline: &mut Offline,
    devices: u64,
    (hour, round): (Timestamp, u64),
    is_attack: bool,
) -> anyhow::Result<()> {
    let at = hour.plus(PAUSE * round as u32);
    offline.advance(at.plus(PAUSE));
    if round.is_multiple_of(ROUNDS_PER_FLUSH) {
        offline.flush_rollups()?;
    }
    (0..devices).step_by(PER_SITE as usize).try_for_each(|first| {
        let sensor = offline.sensor(&format!("site-{}", first / PER_SITE).parse()?)?;
        ingest(offline, sensor, events(first..devices.min(first + PER_SITE), round, at, is_attack))
    })
}

impl Fleet {
    /// One hour is the baseline.
    fn learn(devices: u64) -> anyhow::Result<Self> {
        let folder = tempfile::tempdir()?;
        let mut offline = Offline::on_disk(HashKey([7; 16]), START, folder.path())?;
        (0..ROUNDS).try_for_each(|round| deliver(&mut offline, devices, (START, round), false))?;
        Ok(Self { devices, offline, ingest: 0.0, rounds: 0.0, _folder: folder })
    }

    /// A round of the measured hour, nine days later.
    fn follow(&mut self, round: u64) -> anyhow::Result<()> {
        let (offline, hour) = (&mut self.offline, START.plus(Duration::from_hours(9 * 24)));
        self.ingest += seconds(|| deliver(offline, self.devices, (hour, round), true))?;
        self.rounds += seconds(|| Ok(offline.follow_behaviours()?))?;
        Ok(())
    }

    /// The CPU time of a new leader, which must raise no finding again.
    fn start(&mut self) -> anyhow::Result<f64> {
        let time = seconds(|| Ok(self.offline.check_behaviours()?))?;
        self.verify().map(|()| time)
    }

    fn verify(&self) -> anyhow::Result<()> {
        let (state, tenant) = (self.offline.state(), TenantId::default_tenant());
        let all = state.findings(&tenant, None);
        let found = all.filter(|one| one.rule == "remote-administration").count() as u64;
        ensure!(found == self.devices / 1_000, "{found} findings for {} devices", self.devices);
        Ok(())
    }
}
