//! The composition root: identity, spool, uplink and readers, put together and taken down in order.

use std::fs::File;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::Context;
use serde::Serialize;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use wardmesh_common::space::{Limits, Space};
use wardmesh_common::tls::Principal;
use wardmesh_common::tls::keeper::{Keeper, Origin};
use wardmesh_common::{clock, random};

use crate::batch::Batcher;
use crate::config::{Config, SourceConfig, Speed, SpoolConfig};
use crate::enrolment::{Papers, renew_in_time};
use crate::intake::{Intake, Losses};
use crate::ledger::Ledger;
use crate::pipeline::Settings;
use crate::reader::Outlet;
use crate::reader::Read;
use crate::snmp;
use crate::spool::{Spool, SpoolError, frame_bytes_within};
use crate::uplink::dial::Dialler;
use crate::uplink::route::Route;
use crate::uplink::{Uplink, UplinkStatus};
use crate::vitals::{Heartbeat, INTERVAL, Totals, Vitals};
use crate::worker::{Import, Kind, Logs, Source, Ward, WorkerError};
use wardmesh_common::event::Event;

/// What a replay came to, printed as one JSON object.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Summary {
    /// What was read.
    #[serde(flatten)]
    pub read: Read,
    /// Captures that this sensor had read before.
    pub skipped: u64,
    /// Events refused by the spool.
    pub refused: u64,
    /// Events that are durable in the spool.
    pub events_emitted: u64,
    /// Events that the aggregator acknowledged, those of earlier starts included.
    pub events_acked: u64,
    /// Events that the aggregator will never take.
    pub events_dead: u64,
}

/// Capture files to read, in their order.
#[derive(Clone, Debug)]
pub struct Captures {
    /// Their paths.
    pub files: Vec<PathBuf>,
    /// The speed of the replay.
    pub speed: Speed,
    /// Whether content that was read before is read again.
    pub again: bool,
}

/// A running sensor.
pub struct Sensor {
    spool: Spool,
    ward: Ward,
    vitals: Vitals,
    stop: watch::Sender<bool>,
    uplink: JoinHandle<()>,
    uplink_status: Arc<UplinkStatus>,
    imports: Vec<Import>,
}

/// What the process ends with when its disk fails: `EX_IOERR` of sysexits.h.
pub const EXIT_IO: u8 = 74;

/// How often the end of draining is looked at.
const DRAIN_POLL: Duration = Duration::from_millis(20);

/// How long files and logs wait for the site's guest networks. Without an answer, those of the last session apply.
const GUESTS_WITHIN: Duration = Duration::from_secs(2);

impl Sensor {
    /// Opens the spool and starts the uplink; what is read comes after it.
    ///
    /// # Errors
    /// Where the identity is no sensor's, or the spool cannot be opened.
    pub(crate) fn start(
        config: &Config,
        route: Route,
        ledger: Option<PathBuf>,
    ) -> anyhow::Result<Self> {
        let keeper = Arc::new(Keeper::open(Origin::Files(config.identity.clone()), clock::now())?);
        let principal = keeper.identity().principal().context("identity.certificate")?;
        let Principal::Sensor { cluster, sensor, .. } = principal else {
            anyhow::bail!("identity.certificate: {principal} is no sensor's name");
        };
        let ledger = ledger
            .map(|path| Ledger::open(&path).with_context(|| path.display().to_string()))
            .transpose()?;
        let (folder, budget) = (&config.spool.folder, frame_bytes_within(config.spool.budget()));
        let (spool, aside) = Spool::open(folder, budget, random::u64(), ledger)?;
        spool.watch(Arc::new(volume(config)));
        let spool_events = AtomicU64::new(spool.counts().lost.load(Ordering::Acquire));
        let spool_bytes = AtomicU64::new(aside.as_ref().map_or(0, |aside| aside.bytes));
        if let Some(aside) = aside {
            let (path, bytes) = (aside.path.display(), aside.bytes);
            tracing::error!(%path, bytes, cause = aside.cause, "the spool was broken: set aside");
        }
        let losses = Arc::new(Losses { spool_events, spool_bytes, ..Losses::default() });
        let (nodes, addresses) = watch::channel(config.nodes());
        tracing::info!(%sensor, cluster, addresses = ?*addresses.borrow(), "started");
        let dialler = Dialler::new(cluster, keeper, route.clone());
        let uplink = Uplink::over(config.uplink.clone(), sensor, dialler, spool.clone());
        let uplink = uplink.following(addresses);
        let (stop, stopping) = watch::channel(false);
        if let Some(papers) = Papers::kept(&config.identity) {
            let are_configured = !config.uplink.addresses.is_empty();
            tokio::spawn(renew_in_time(
                papers.via(route),
                (nodes, are_configured),
                stopping.clone(),
            ));
        }
        let uplink_status = uplink.status();
        let uplink = tokio::spawn(uplink.run(stopping));
        let vitals = Vitals::new(sensor, spool.clone(), Arc::clone(&losses));
        let (log, stopped) = (config.log.clone(), Arc::new(AtomicBool::new(false)));
        let ward = Ward {
            sensor,
            log,
            settings: Settings {
                privacy: config.privacy.clone(),
                pipeline: config.pipeline.clone(),
            },
            losses,
            stop: stopped,
            hub: Arc::default(),
        };
        Ok(Self { spool, ward, vitals, stop, uplink, uplink_status, imports: Vec::new() })
    }

    /// Adds captures that [`run_until`](Self::run_until) reads exactly once, across restarts.
    pub(crate) fn importing(self, imports: Vec<Import>) -> Self {
        Self { imports, ..self }
    }

    /// Polls switches until the result is dropped. Like an interface, they do not wait for a full spool.
    pub(crate) async fn poll(
        &self,
        sources: Vec<snmp::Source>,
    ) -> anyhow::Result<tokio::task::JoinSet<()>> {
        let (ward, spool) = (self.ward.clone(), self.spool.clone());
        let deliver = move |events: Vec<Event>| {
            let mut intake =
                Intake::new(spool.clone(), false, Arc::clone(&ward.losses), Arc::clone(&ward.stop));
            let mut batcher = Batcher::new(ward.sensor, vec!["snmp".to_owned()]);
            let mut archives: Vec<_> =
                events.into_iter().filter_map(|event| batcher.push(event, clock::now())).collect();
            archives.extend(std::iter::from_fn(|| batcher.drain()));
            if let Err(cause) = archives
                .into_iter()
                .try_for_each(|archive| intake.take(archive))
                .and_then(|()| intake.settle())
            {
                tracing::error!(%cause, "cannot keep the result of a poll");
            }
        };
        snmp::start(sources, &self.ward.settings.privacy, Arc::new(deliver)).await
    }

    /// Reads capture files and waits until everything is acknowledged, then stops.
    ///
    /// # Errors
    /// Where a file is no capture, or the spool failed.
    pub async fn drain(self, captures: Captures) -> anyhow::Result<Summary> {
        let Self { spool, ward, vitals, stop, uplink, .. } = self;
        let _ = tokio::time::timeout(GUESTS_WITHIN, spool.knows_guests()).await;
        let (reader, intake) = (ward.clone(), spool.clone());
        let reading = move || {
            let read = read_files(&reader, &intake, &captures);
            vitals.last_words()?;
            read
        };
        let (read, skipped) = tokio::task::spawn_blocking(reading).await??;
        while !spool.is_drained() {
            anyhow::ensure!(!spool.has_failed(), SpoolFailed);
            tokio::time::sleep(DRAIN_POLL).await;
        }
        shutdown(&ward.stop, &stop, uplink).await;
        let counts = spool.counts();
        let count = |count: &AtomicU64| count.load(Ordering::Acquire);
        Ok(Summary {
            read,
            skipped,
            refused: count(&counts.refused),
            events_emitted: count(&counts.emitted),
            events_acked: count(&counts.acked),
            events_dead: count(&counts.dead),
        })
    }

    /// Reads capture files and interfaces and follows logs until `signal` completes; what is unacknowledged
    /// stays in the spool.
    ///
    /// # Errors
    /// Where the spool failed; a source that cannot be read is logged, and the rest goes on.
    pub async fn run_until(
        self,
        interfaces: Vec<Source>,
        captures: Captures,
        logs: Vec<SourceConfig>,
        signal: impl Future<Output = ()>,
    ) -> anyhow::Result<()> {
        let Self { spool, ward, vitals, stop, uplink, uplink_status, imports } = self;
        let mut reading = tokio::task::JoinSet::new();
        let heartbeat = Heartbeat::new(INTERVAL, Instant::now(), totals(uplink_status));
        let stopped = Arc::clone(&ward.stop);
        reading
            .spawn_blocking(move || vitals.run(heartbeat, &stopped).map_err(anyhow::Error::from));
        for source in interfaces {
            let (ward, spool) = (ward.clone(), spool.clone());
            reading.spawn_blocking(move || read_interface(&ward, spool, &source));
        }
        if !(logs.is_empty() && imports.is_empty() && captures.files.is_empty()) {
            let _ = tokio::time::timeout(GUESTS_WITHIN, spool.knows_guests()).await;
        }
        for logs in Logs::of(logs) {
            let (ward, spool) = (ward.clone(), spool.clone());
            reading.spawn_blocking(move || follow_logs(&ward, &spool, logs));
        }
        let (reader, intake) = (ward.clone(), spool.clone());
        reading.spawn_blocking(move || {
            for import in imports {
                let imported = reader.import(import, Speed::Max, &intake);
                give_up(imported.map(drop), "cannot import a capture")?;
            }
            let read = read_files(&reader, &intake, &captures);
            // What is no capture was logged, and the rest is on its way.
            read.map(drop)
                .or_else(|cause| if is_of_the_spool(&cause) { Err(cause) } else { Ok(()) })
        });
        let failed = async {
            while let Some(ended) = reading.join_next().await {
                ended??;
            }
            std::future::pending::<anyhow::Result<()>>().await
        };
        let ended = tokio::select! {
            () = signal => Ok(()),
            () = spool.failed() => Ok(()),
            ended = failed => ended,
        };
        ward.stop.store(true, Ordering::Release);
        while reading.join_next().await.is_some() {}
        shutdown(&ward.stop, &stop, uplink).await;
        anyhow::ensure!(!spool.has_failed(), SpoolFailed);
        ended
    }
}

/// Reads one file; `None` if its content was read before. A pipe cannot be recognised.
fn read_file(
    ward: &Ward,
    spool: &Spool,
    path: &Path,
    &Captures { speed, again, .. }: &Captures,
) -> anyhow::Result<Option<Read>> {
    if !again && path.is_file() {
        return Ok(ward.import(Import::open(path)?, speed, spool)?);
    }
    let open = File::open(path).with_context(|| format!("{}: cannot be read", path.display()))?;
    let name = path.file_name().unwrap_or(path.as_os_str()).to_string_lossy().into_owned();
    let kind = Kind::File { path: path.to_owned(), speed };
    let source = Source { name, kind, open: OwnedFd::from(open) };
    let (losses, stop) = (Arc::clone(&ward.losses), Arc::clone(&ward.stop));
    Ok(Some(ward.read(&source, &mut Intake::new(spool.clone(), true, losses, stop))?))
}

/// Reads files in their order, and counts the skipped ones. One that is no capture is passed over and told of at the end.
fn read_files(ward: &Ward, spool: &Spool, captures: &Captures) -> anyhow::Result<(Read, u64)> {
    let (mut all, mut skipped, mut failed) = (Read::default(), 0, None);
    for path in &captures.files {
        if ward.stop.load(Ordering::Acquire) {
            break;
        }
        match read_file(ward, spool, path, captures) {
            Ok(Some(read)) => all += read,
            Ok(None) => skipped += 1,
            Err(cause) if is_of_the_spool(&cause) => return Err(cause),
            Err(cause) => {
                tracing::error!(cause = format!("{cause:#}"), "passed over");
                failed.get_or_insert(cause);
            }
        }
    }
    tracing::info!(frames = all.frames, events = all.events, "the captures are read");
    failed.map_or(Ok((all, skipped)), Err)
}

fn read_interface(ward: &Ward, spool: Spool, source: &Source) -> anyhow::Result<()> {
    let (losses, stop) = (Arc::clone(&ward.losses), Arc::clone(&ward.stop));
    let read = ward.read(source, &mut Intake::new(spool, false, losses, stop));
    if let (Err(cause @ WorkerError::Source(_)), true) = (&read, source.is_shared()) {
        // Its sockets cannot be bound again, and the right to open others was given up.
        anyhow::bail!("{}: {cause}; the sensor has to be started again", source.name);
    }
    give_up(read.map(drop), "an interface is not read any more")
}

fn follow_logs(ward: &Ward, spool: &Spool, logs: Logs) -> anyhow::Result<()> {
    let (losses, stop) = (Arc::clone(&ward.losses), Arc::clone(&ward.stop));
    let followed = ward.follow(logs, spool, Intake::new(spool.clone(), true, losses, stop));
    give_up(followed, "logs are not followed any more")
}

/// Goes on without a source that cannot be read, but not without the spool.
fn give_up(read: Result<(), WorkerError>, what: &'static str) -> anyhow::Result<()> {
    match read {
        Err(failed @ WorkerError::Spool(_)) => Err(failed.into()),
        Err(cause) => {
            tracing::error!(%cause, "{what}");
            Ok(())
        }
        Ok(()) => Ok(()),
    }
}

/// Whether the spool's disk failed, and not something else.
pub(crate) fn is_of_the_spool(cause: &anyhow::Error) -> bool {
    let spool = match cause.downcast_ref::<WorkerError>() {
        Some(WorkerError::Spool(spool)) => Some(spool),
        _ => cause.downcast_ref::<SpoolError>(),
    };
    let failed = matches!(spool, Some(SpoolError::Io { .. } | SpoolError::Closed));
    failed || cause.is::<SpoolFailed>()
}

/// The spool failed, for the reason in the log: the process ends with [`EXIT_IO`].
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("the spool has failed; see the log above")]
pub(crate) struct SpoolFailed;

pub(crate) fn volume(config: &Config) -> Space {
    let SpoolConfig { folder, reserve_bytes, .. } = &config.spool;
    Space::new(folder.clone(), Limits { low: *reserve_bytes, reserve: *reserve_bytes })
}

/// Waits until the spool's volume has room: a sensor that finds none would fail over and over.
pub async fn wait_for_room(config: &Config) {
    let say = |obstacle: &str| tracing::error!(obstacle, "the start waits for room");
    volume(config).wait_for_room(say).await;
}

/// What a sign of life reports of the uplink.
fn totals(uplink: Arc<UplinkStatus>) -> Totals {
    Box::new(move || {
        let (sessions, failures) = (&uplink.sessions, &uplink.failures);
        vec![
            ("uplink.sessions", sessions.load(Ordering::Relaxed)),
            ("uplink.failures", failures.load(Ordering::Relaxed)),
        ]
    })
}

async fn shutdown(stopped: &AtomicBool, stop: &watch::Sender<bool>, uplink: JoinHandle<()>) {
    stopped.store(true, Ordering::Release);
    // The uplink holds the other end until it has stopped.
    let _ = stop.send(true);
    let _ = uplink.await;
}
