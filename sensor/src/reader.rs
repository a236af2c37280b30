//! Reads one source and turns its input into archives (encoded event batches).
//!
//! A [`Reader`] feeds a capture file, a live interface, log lines or NetFlow through the
//! [`Pipeline`], batches the resulting events and passes each [`Archive`] to an [`Outlet`]. It has
//! no access to the sensor's keys, spool or uplink, so it can run in the confined process that
//! [`crate::worker`] supervises. At the end of its input, or when stopped, it closes all flows and
//! flushes every batch.
//!
//! This file has the loops for frames. In `reader/`, `logs.rs` and `netflow.rs` have the other
//! loops, `pace.rs` sets the replay speed, and `repeatable.rs` reads a capture deterministically.
//! `ARCHITECTURE.md`, "Terms", defines the internal terms.

use std::hash::{BuildHasher, RandomState};
use std::io;
use std::ops::AddAssign;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use wardmesh_common::clock;
use wardmesh_common::event::{Counter, Event};
use wardmesh_common::id::SensorId;
use wardmesh_common::map::HashKey;
use wardmesh_common::time::Timestamp;

use crate::batch::{Archive, Batcher};
use crate::capture::live::LiveCapture;
use crate::capture::{CaptureFile, Frame};
use crate::config::Speed;
use crate::dissect::DISSECTORS;
use crate::flow::{INTERVAL, Limits};
use crate::pipeline::{Pipeline, Settings};

mod logs;
mod netflow;
mod pace;
mod repeatable;

pub use logs::TICK;
use pace::Pace;

/// How long a reader waits for input, or sleeps during a paced replay, before it checks for a stop
/// request.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// How often the kernel's count of dropped frames is read. Also the pause after a capture error.
const LOSSES_EVERY: Duration = Duration::from_secs(1);

/// How long a stopping reader waits for the kernel to release a partly filled block of the capture
/// ring.
const LAST_BLOCK_WAIT: Duration = Duration::from_millis(150);

/// Maximum number of frames read from an interface before the pipeline is flushed.
const FRAMES_AT_ONCE: usize = 256;

/// Number of frames read from an interface between two checks of the elapsed time.
const FRAMES_UNTIMED: usize = 16;

/// Maximum wait to fill a batch of clues (see [`Outlet::take_clues`]). Batching saves wake-ups of
/// the sensor's main process, whose detectors allow one second for a clue to arrive.
const CLUES_LINGER: Duration = Duration::from_millis(100);

/// The destination of a reader's archives.
///
/// # Example
///
/// An outlet that only counts events:
///
/// ```
/// use std::convert::Infallible;
///
/// use wardmesh_sensor::batch::Archive;
/// use wardmesh_sensor::reader::Outlet;
///
/// struct EventCount(u64);
///
/// impl Outlet for EventCount {
///     type Error = Infallible;
///
///     fn take(&mut self, archive: Archive) -> Result<(), Infallible> {
///         self.0 += u64::from(archive.events);
///         Ok(())
///     }
///
///     fn settle(&mut self) -> Result<(), Infallible> {
///         Ok(())
///     }
/// }
/// ```
pub trait Outlet {
    /// The error that stops the outlet from accepting more archives.
    type Error;

    /// Accepts an archive. May block to slow the reader down.
    ///
    /// # Errors
    /// Any error ends the reader.
    fn take(&mut self, archive: Archive) -> Result<(), Self::Error>;

    /// Blocks until every accepted archive has been stored, passed on or counted as lost.
    ///
    /// # Errors
    /// As [`take`](Self::take).
    fn settle(&mut self) -> Result<(), Self::Error>;

    /// Accepts clues: the handshakes, observations and flow reports that must be evaluated together
    /// for all readers of one interface. Only a reader that shares its interface calls this. The
    /// default implementation discards them.
    ///
    /// # Errors
    /// As [`take`](Self::take).
    fn take_clues(&mut self, _clues: Archive) -> Result<(), Self::Error> {
        Ok(())
    }

    /// Shows that the loop of a live source still turns. Called about once a second.
    ///
    /// # Errors
    /// As [`take`](Self::take).
    fn report_alive(&mut self) -> Result<(), Self::Error> {
        Ok(())
    }
}

/// An [`Outlet`] that discards every archive.
#[cfg(test)]
pub(crate) struct Discard;

#[cfg(test)]
impl Outlet for Discard {
    type Error = io::Error;

    fn take(&mut self, _: Archive) -> io::Result<()> {
        Ok(())
    }

    fn settle(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Generates a random key for a pipeline's hash tables.
#[must_use]
pub fn random_key() -> HashKey {
    // The standard library gets its seed from a system call. In a static glibc build, the getrandom
    // crate opens `/dev/urandom` instead, which a confined reader cannot do.
    let secret = RandomState::new();
    HashKey((u128::from(secret.hash_one(0)) << 64 | u128::from(secret.hash_one(1))).to_le_bytes())
}

/// Totals for one source.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub struct Read {
    /// Frames read. Zero for log and NetFlow sources.
    pub frames: u64,
    /// Bytes read. Frames count with their length on the wire.
    pub bytes: u64,
    /// Events that the pipeline produced.
    pub events: u64,
    /// Events dropped because they exceed the maximum batch size.
    pub oversized: u64,
}

impl AddAssign for Read {
    fn add_assign(&mut self, other: Self) {
        self.frames += other.frames;
        self.bytes += other.bytes;
        self.events += other.events;
        self.oversized += other.oversized;
    }
}

/// Reads one source for a sensor.
pub struct Reader<O> {
    outlet: O,
    stop: Arc<AtomicBool>,
    pipeline: Pipeline,
    batcher: Batcher,
    /// Batches the input for [`Outlet::take_clues`]. `None` unless [`Self::share`] was called.
    clues: Option<Batcher>,
    events: Vec<Event>,
    read: Read,
    /// The clock that decides when a partly filled batch is sealed.
    clock: fn() -> Timestamp,
}

impl<O: Outlet> Reader<O> {
    /// Creates a reader for the named source. Setting `stop` ends every kind of reading except
    /// [`logs`](Self::logs).
    #[must_use]
    pub fn new(
        (sensor, source): (SensorId, &str),
        key: HashKey,
        outlet: O,
        stop: Arc<AtomicBool>,
    ) -> Self {
        Self {
            outlet,
            stop,
            pipeline: Pipeline::new(DISSECTORS, key, Limits::default()),
            batcher: Batcher::new(sensor, vec![source.to_owned()]),
            clues: None,
            events: Vec::new(),
            read: Read::default(),
            clock: clock::now,
        }
    }

    /// Replaces the pipeline with one that has these settings and a new random hash key. Call this
    /// before anything is read.
    #[must_use]
    pub fn with_settings(self, settings: &Settings) -> Self {
        Self {
            pipeline: Pipeline::with_settings(
                DISSECTORS,
                random_key(),
                Limits::default(),
                settings,
            ),
            ..self
        }
    }

    /// Makes the reader pass the input of cross-flow detection to [`Outlet::take_clues`] instead of
    /// evaluating it, because other readers see part of the same source.
    pub(crate) fn share(&mut self, sensor: SensorId, source: &str) {
        self.pipeline.forward_clues();
        let batcher = Batcher::new(sensor, vec![source.to_owned()]);
        self.clues = Some(batcher.lingering_at_most(CLUES_LINGER));
    }

    fn forward_clues(&mut self) -> Result<(), O::Error> {
        let Some(batcher) = &mut self.clues else { return Ok(()) };
        batcher
            .feed(self.pipeline.take_clues(), (self.clock)())
            .into_iter()
            .try_for_each(|clues| self.outlet.take_clues(clues))
    }

    /// Reads a capture file at the given speed, until it ends or the reader is stopped.
    ///
    /// # Errors
    /// Any error of the outlet. A damaged capture is not an error: reading ends at the damage, with
    /// a warning.
    pub fn file(mut self, mut file: CaptureFile, speed: Speed) -> Result<Read, O::Error> {
        let mut pace = Pace::of(speed);
        if speed == Speed::Max {
            self.batcher.keep_signals_in_order();
        }
        while !self.is_stopped() {
            let frame = match file.next_frame() {
                Ok(Some(frame)) => frame,
                Ok(None) => break,
                Err(truncated) => {
                    tracing::warn!(%truncated, "the capture ends early");
                    break;
                }
            };
            if let Some(pace) = &mut pace {
                self.wait_for(pace, frame.at)?;
            }
            self.push(&frame)?;
        }
        self.finish()
    }

    /// Reads a live interface until the reader is stopped.
    ///
    /// # Errors
    /// Any error of the outlet, or an [`io::Error`] if this socket can never capture from the
    /// interface again. After other capture errors, the reader waits and retries.
    pub fn interface(mut self, mut capture: LiveCapture) -> Result<Read, O::Error>
    where
        O::Error: From<io::Error>,
    {
        let (mut asked, mut before, mut idle) = (Instant::now(), 0, Duration::ZERO);
        self.pipeline.listen_as(capture.address());
        while !self.is_stopped() {
            self.some_frames(&mut capture)?;
            self.forward_clues()?;
            self.hand_over()?;
            if asked.elapsed() < LOSSES_EVERY {
                continue;
            }
            let since = std::mem::replace(&mut asked, Instant::now());
            self.outlet.report_alive()?;
            self.count_losses(&mut capture);
            idle = if self.read.frames > before { Duration::ZERO } else { idle + since.elapsed() };
            before = self.read.frames;
            if idle >= INTERVAL {
                // Report the idle time, because an unplugged mirror port looks like a quiet
                // network.
                let seconds = std::mem::take(&mut idle).as_secs();
                let counter = Counter { key: "capture.idle_seconds".into(), value: seconds };
                self.events.push(Event::health(clock::now(), vec![counter]));
            }
        }
        self.remaining_frames(&mut capture)?;
        self.count_losses(&mut capture);
        self.finish()
    }

    fn count_losses(&mut self, capture: &mut LiveCapture) {
        let dropped = capture.counts().map_or(0, |counts| counts.dropped)
            + std::mem::take(&mut capture.lost_at_start);
        if dropped > 0 {
            self.pipeline.count_dropped("capture.kernel", dropped);
        }
    }

    /// Reads the frames that arrived before the stop and are still in the ring.
    fn remaining_frames(&mut self, capture: &mut LiveCapture) -> Result<(), O::Error> {
        let stopped_at = clock::now();
        while let Ok(Some(frame)) = capture.next_frame(LAST_BLOCK_WAIT)
            && frame.at <= stopped_at
        {
            self.push(&frame)?;
            self.forward_clues()?;
        }
        Ok(())
    }

    /// Reads up to `FRAMES_AT_ONCE` frames, without reading the clock for each one.
    fn some_frames(&mut self, capture: &mut LiveCapture) -> Result<(), O::Error>
    where
        O::Error: From<io::Error>,
    {
        let begun = Instant::now();
        for count in 1..=FRAMES_AT_ONCE {
            // Limit the time too, or a slow, steady stream of frames would delay its events.
            if count % FRAMES_UNTIMED == 0 && begun.elapsed() >= POLL_INTERVAL {
                break;
            }
            match capture.next_frame(POLL_INTERVAL) {
                Ok(Some(frame)) => self.push(&frame)?,
                Ok(None) => {
                    let now = clock::now();
                    self.catch_up(now)?;
                    self.pipeline.tick(now, &mut self.events);
                    return Ok(());
                }
                Err(cause) if cause.kind() == io::ErrorKind::NotConnected => {
                    return Err(cause.into());
                }
                Err(cause) => {
                    tracing::error!(%cause, "the interface cannot be read now");
                    std::thread::sleep(LOSSES_EVERY);
                    return Ok(());
                }
            }
        }
        self.pipeline.flush(&mut self.events);
        Ok(())
    }

    fn push(&mut self, frame: &Frame<'_>) -> Result<(), O::Error> {
        self.read.frames += 1;
        self.read.bytes += u64::from(frame.wire_length);
        self.catch_up(frame.at)?;
        self.pipeline.push(frame, &mut self.events);
        // `hand_over` reads the clock, so skip it if the frame produced no event.
        if self.events.is_empty() { Ok(()) } else { self.hand_over() }
    }

    /// If many flows are due at `at`, as after a clock jump, closes and batches them in chunks to
    /// limit memory use. The caller's next frame or tick closes the remainder.
    #[inline]
    fn catch_up(&mut self, at: Timestamp) -> Result<(), O::Error> {
        while self.pipeline.catch_up_part(at, &mut self.events) {
            self.forward_clues()?;
            self.hand_over()?;
        }
        Ok(())
    }

    fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Acquire)
    }

    /// Sleeps until the frame with timestamp `at` is due, or the reader is stopped. Meanwhile,
    /// passes overdue batches to the outlet.
    fn wait_for(&mut self, pace: &mut Pace, at: Timestamp) -> Result<(), O::Error> {
        while !self.is_stopped()
            && let Some(pause) = pace.pause(at, Instant::now())
        {
            self.pipeline.flush(&mut self.events);
            self.hand_over()?;
            std::thread::sleep(pause.min(POLL_INTERVAL));
        }
        Ok(())
    }

    /// Batches the pending events, and passes each full or overdue batch to the outlet.
    fn hand_over(&mut self) -> Result<(), O::Error> {
        let now = (self.clock)();
        for mut event in self.events.drain(..) {
            // A source counts as one interface, even if its capture file lists several.
            event.interface = 0;
            self.read.events += 1;
            if let Some(archive) = self.batcher.push(event, now) {
                self.outlet.take(archive)?;
            }
        }
        while let Some(archive) = self.batcher.poll(now) {
            self.outlet.take(archive)?;
        }
        let oversized = self.batcher.take_oversized();
        if oversized > 0 {
            self.read.oversized += oversized;
            self.pipeline.count_dropped("batch.oversized_events", oversized);
        }
        Ok(())
    }

    /// Closes every flow and flushes all remaining events to the outlet.
    fn finish(mut self) -> Result<Read, O::Error> {
        while self.pipeline.finish_part(&mut self.events) {
            self.forward_clues()?;
            self.hand_over()?;
        }
        self.pipeline.finish(&mut self.events);
        self.forward_clues()?;
        self.hand_over()?;
        self.drain()?;
        self.outlet.settle()?;
        Ok(self.read)
    }

    /// Passes all open batches to the outlet, full or not.
    fn drain(&mut self) -> Result<(), O::Error> {
        while let Some(clues) = self.clues.as_mut().and_then(Batcher::drain) {
            self.outlet.take_clues(clues)?;
        }
        while let Some(archive) = self.batcher.drain() {
            self.outlet.take(archive)?;
        }
        Ok(())
    }
}
