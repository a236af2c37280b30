//! Follows logs with a confined reader. The sensor process opens the files and sends their lines in
//! chunks ([`Portion`]s), which the reader parses without opening any file.
//!
//! ```text
//! Tail ── portion ─► reader ── archives ─► spool, atomically with the read positions
//! ```
//!
//! The next portion is sent only after the reader has answered the previous one. A crashed reader
//! is replaced, and reading resumes at the stored positions. The lines of the portion that was in
//! progress are then sent one at a time.

use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use sha2::{Digest, Sha256};
use wardmesh_common::id::SensorId;

use wardmesh_common::event::Counter;

use super::leases::Leases;
use super::talk::{self, Kind, Message};
use super::{POLL_INTERVAL, RESTART_DELAY, Source, Ward, WorkerError, end, is_readable};
use crate::batch::Archive;
use crate::config::SourceConfig;
use crate::intake::Intake;
use crate::logs::Portion;
use crate::reader::TICK;
use crate::spool::{Mark, Spool, SpoolError};
use crate::tail::{Piece, Place, Tail};
use crate::vitals::Vitals;

/// Timeout for a reader to process one [`Portion`], which normally takes milliseconds.
const ANSWER_MAX: Duration = Duration::from_secs(60);

/// Maximum archives in a reader's answer to one [`Portion`], and in one spool commit. This many fit
/// into the smallest spool together.
pub(super) const ARCHIVES_MAX: usize = 8;

/// Maximum archives in a stopping reader's final flush. If it sends more, all are discarded.
const LAST_ARCHIVES_MAX: usize = 1_024;

/// Begins the name of every source's marks. So many bytes of the hash of its path follow.
const LOG_MARKS: &[u8] = b"log ";
const SOURCE_BYTES: usize = 8;

/// How a reader ended.
enum Ended {
    /// The sensor is stopping.
    Well,
    /// The reader crashed, hung or violated the protocol. Holds the lines that it was processing,
    /// if any.
    Over(Option<Piece>),
}

/// The logs of one or more sources that may name the same files.
pub(crate) struct Logs {
    /// The first of those sources. Its path names the events' interface and the marks.
    source: SourceConfig,
    place: Place,
}

impl Logs {
    /// Joins the sources that overlap, so that each file has one reader. One whose folder is gone is logged.
    pub(crate) fn of(sources: impl IntoIterator<Item = SourceConfig>) -> Vec<Self> {
        let mut all: Vec<Self> = Vec::new();
        for source in sources {
            match Place::of(source.tool, &source.path) {
                Err(cause) => tracing::error!(%cause, "logs are not followed"),
                Ok(place) => {
                    let others = all.extract_if(.., |other| other.place.overlaps(&place));
                    let mut joined = Vec::from_iter(others);
                    joined.push(Self { source, place });
                    all.extend(joined.into_iter().reduce(|first, next| Self {
                        place: first.place.joined(next.place),
                        ..first
                    }));
                }
            }
        }
        all
    }
}

impl Ward {
    /// Follows logs until the sensor stops.
    ///
    /// # Errors
    /// [`WorkerError`] if the spool failed, or no reader can be started.
    pub(crate) fn follow(
        &self,
        Logs { source: config, place }: Logs,
        spool: &Spool,
        mut intake: Intake,
    ) -> Result<(), WorkerError> {
        let name = config.path.display().to_string();
        let marked = marks_of(&config.path);
        let mut tail = Tail::new(place, marked.clone(), &spool.marks(&marked)?);
        let others = spool.marks(LOG_MARKS)?.into_iter().filter_map(|(name, value)| {
            let (source, log) = name.split_at_checked(SOURCE_BYTES)?;
            (!marked.ends_with(source)).then(|| (log.to_vec(), value))
        });
        tail.inherit(&Vec::from_iter(others));
        if let logs @ 1.. = tail.count_vanished() {
            tracing::warn!(
                source = name,
                logs,
                "logs were rotated away while the sensor was stopped: their last lines may be missing"
            );
            let lost = Counter { key: "dropped.logs.unfinished".into(), value: logs as u64 };
            Vitals::new(self.sensor, spool.clone(), Arc::clone(&self.losses)).report(vec![lost])?;
        }
        keep(&mut tail, &mut intake, &[], Vec::new())?;
        tracing::info!(source = name, "following logs");
        loop {
            let failed = |cause| WorkerError::Start { name: name.clone(), cause };
            let leases = Leases::load(spool, &marked)?;
            let (lines, feed) = UnixStream::pair().map_err(failed)?;
            // A stalled reader takes no lines.
            feed.set_write_timeout(Some(ANSWER_MAX)).map_err(failed)?;
            let (kind, open) = (Kind::Logs(config.tool), OwnedFd::from(lines));
            let source = Source { name: name.clone(), kind, open };
            let (mut child, stream) = self.start(&source).map_err(failed)?;
            // Close this copy of the reader's end, so that writes fail once the reader exits.
            drop(source);
            let ended = self.feed(&stream, feed, leases, &mut tail, &mut intake);
            drop(stream);
            let status = end(&mut child);
            let Ended::Over(piece) = ended? else { return Ok(()) };
            if self.is_stopped() {
                return Ok(());
            }
            self.losses.crashes.fetch_add(1, Ordering::AcqRel);
            tracing::error!(source = name, %status, "a reader ended by itself: starting another");
            if tail.go_back(piece.as_ref()) {
                keep(&mut tail, &mut intake, &[], Vec::new())?;
            }
            std::thread::sleep(RESTART_DELAY);
        }
    }

    /// Sends lines to a reader and spools the resulting archives, until the reader fails or the
    /// sensor stops.
    fn feed(
        &self,
        stream: &UnixStream,
        mut feed: UnixStream,
        (mut leases, restored): (Leases, Vec<Portion>),
        tail: &mut Tail,
        intake: &mut Intake,
    ) -> Result<Ended, SpoolError> {
        if restored.into_iter().any(|portion| portion.write(&mut feed).is_err()) {
            return Ok(Ended::Over(None));
        }
        let mut told = Instant::now();
        while !self.is_stopped() {
            let piece = tail.next(Instant::now());
            if piece.is_none() && told.elapsed() < TICK {
                std::thread::sleep(POLL_INTERVAL);
                continue;
            }
            told = Instant::now();
            let nothing = Portion::default();
            let portion = piece.as_ref().map_or(&nothing, |piece| &piece.portion);
            let sent = portion.write(&mut feed);
            let Some(archives) = sent.ok().and_then(|()| answer(stream, self.sensor, ARCHIVES_MAX))
            else {
                return Ok(Ended::Over(piece));
            };
            piece.iter().for_each(|piece| tail.pass(piece));
            // Store the read position only together with archives. The reader may still buffer
            // events of lines that produced no archive, so those lines must be read again after a
            // crash.
            if !archives.is_empty() && !keep(tail, intake, &archives, leases.marks(&archives))? {
                return Ok(Ended::Well);
            }
        }
        drop(feed);
        for archives in
            answer(stream, self.sensor, LAST_ARCHIVES_MAX).unwrap_or_default().chunks(ARCHIVES_MAX)
        {
            if !keep(tail, intake, archives, leases.marks(archives))? {
                tracing::warn!("the spool is full: how often some lines came again is not told");
                break;
            }
        }
        Ok(Ended::Well)
    }
}

/// The name prefix of a source's marks, derived from its path.
fn marks_of(path: &Path) -> Vec<u8> {
    // Normalise the path: drop a trailing slash and inner `.` components.
    let path: PathBuf = path.components().collect();
    let digest = Sha256::digest(path.as_os_str().as_encoded_bytes());
    [LOG_MARKS, digest.get(..SOURCE_BYTES).unwrap_or_default()].concat()
}

/// Stores archives atomically with the read positions and leases. Returns false if the sensor
/// stopped while the spool was full.
fn keep(
    tail: &mut Tail,
    intake: &mut Intake,
    archives: &[Archive],
    leases: Vec<Mark>,
) -> Result<bool, SpoolError> {
    let marks = tail.marks();
    let kept = intake.commit(archives, &[marks.clone(), leases].concat())?;
    if kept {
        tail.keep(&marks);
    }
    Ok(kept)
}

/// Collects the archives that a reader produces for one portion, or in its final flush. Returns
/// `None` if the reader exits, fails, times out, violates the protocol or sends more than `most`.
fn answer(stream: &UnixStream, sensor: SensorId, most: usize) -> Option<Vec<Archive>> {
    let (asked, mut archives) = (Instant::now(), Vec::new());
    while asked.elapsed() < ANSWER_MAX && archives.len() <= most {
        if !is_readable(stream) {
            continue;
        }
        match talk::receive(stream, sensor) {
            Ok(Some(Message::Archive(archive))) => archives.push(archive),
            Ok(Some(Message::Settled)) => return Some(archives),
            Ok(Some(Message::Read(_) | Message::Clues(_) | Message::Alive) | None) => return None,
            Ok(Some(Message::Failed(cause))) => {
                tracing::error!(cause, "logs cannot be read");
                return None;
            }
            Err(cause) => {
                tracing::error!(%cause, "a reader is not to be trusted any more");
                return None;
            }
        }
    }
    None
}
