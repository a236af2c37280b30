//! Passes a source's archives (serialised batches) to the spool, and counts the data lost on the
//! way.
//!
//! When the spool is full, an [`Intake`] for a file blocks its reader until there is space. A live
//! interface cannot wait, so its batches are refused and counted in [`Losses`].

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use wardmesh_common::clock;
use wardmesh_common::event::Counter;

use crate::batch::Archive;
use crate::reader::Outlet;
use crate::spool::{Answer, Kept, Mark, Spool, SpoolError};

/// Maximum archives that may await their sync while reading continues: 32 are at most 3.5 MiB.
const UNSYNCED_MAX: usize = 32;

/// How often a blocked source checks for spool space or a stop request.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The health counter that dates refused events: the seconds from the first refusal to the report.
const REFUSING_SECONDS: &str = "spool.refusing_seconds";

/// Counts of lost data, reader crashes and stalls since the last health report.
#[derive(Debug, Default)]
pub struct Losses {
    /// Events that a full spool refused.
    pub refused: AtomicU64,
    /// The time of the first of those refusals, in milliseconds since the Unix epoch; 0 if there was none.
    pub refused_since: AtomicU64,
    /// Bytes of a broken spool that was set aside.
    pub spool_bytes: AtomicU64,
    /// Events that the ledger lists as emitted but that are missing from the spool.
    pub spool_events: AtomicU64,
    /// Crashes of reader processes, whether the reader was restarted or its file was abandoned.
    pub crashes: AtomicU64,
    /// Milliseconds that reading waited for free disk space. Each batch that is refused while the
    /// volume is full adds one, so that sources which cannot wait report the full disk too.
    pub starved: AtomicU64,
}

impl Losses {
    /// Returns the non-zero counts as health counters, and resets them.
    pub(crate) fn take(&self) -> Vec<Counter> {
        let all = [
            ("dropped.spool.refused_events", &self.refused),
            ("dropped.spool.set_aside_bytes", &self.spool_bytes),
            ("dropped.spool.lost_events", &self.spool_events),
            ("reader.crashes", &self.crashes),
        ];
        let taken = all.map(|(key, count)| (key, count.swap(0, Ordering::AcqRel)));
        // Round up, so that any wait is reported as at least one second.
        let starved = self.starved.swap(0, Ordering::AcqRel).div_ceil(1_000);
        let refusing = match self.refused_since.swap(0, Ordering::AcqRel) {
            0 => 0,
            since => clock::now().as_millis().saturating_sub(since) / 1_000 + 1,
        };
        let spans = [("spool.disk_full_seconds", starved), (REFUSING_SECONDS, refusing)];
        let counters = taken.into_iter().chain(spans);
        let some = counters.filter(|(_, value)| *value > 0);
        some.map(|(key, value)| Counter { key: key.into(), value }).collect()
    }

    /// Restores counts from `take` whose report could not be spooled. Ignores other counters.
    pub(crate) fn restore(&self, counters: &[Counter]) {
        for Counter { key, value } in counters {
            let (count, value) = match &**key {
                "dropped.spool.refused_events" => (&self.refused, *value),
                "dropped.spool.set_aside_bytes" => (&self.spool_bytes, *value),
                "dropped.spool.lost_events" => (&self.spool_events, *value),
                "reader.crashes" => (&self.crashes, *value),
                "spool.disk_full_seconds" => (&self.starved, value.saturating_mul(1_000)),
                REFUSING_SECONDS => {
                    let since = clock::now().as_millis().saturating_sub(value * 1_000);
                    self.refused_since.store(since, Ordering::Release);
                    continue;
                }
                _ => continue,
            };
            count.fetch_add(value, Ordering::AcqRel);
        }
    }

    /// Counts the events of a refused batch.
    fn refuse(&self, events: u32) {
        self.refused.fetch_add(events.into(), Ordering::AcqRel);
        let now = clock::now().as_millis();
        if self.refused_since.compare_exchange(0, now, Ordering::AcqRel, Ordering::Acquire).is_ok()
        {
            tracing::warn!("the spool is full, and refuses new events");
        }
    }

    /// Whether the spool or its disk was full since the last `take`. This is reported as soon as the spool has
    /// space, without waiting for the next heartbeat.
    pub(crate) fn is_urgent(&self) -> bool {
        self.starved.load(Ordering::Acquire) > 0 || self.refused.load(Ordering::Acquire) > 0
    }
}

/// Writes one source's archives to the spool.
pub struct Intake {
    spool: Spool,
    /// Whether a full spool blocks the source, instead of refusing its batches.
    waits: bool,
    losses: Arc<Losses>,
    stop: Arc<AtomicBool>,
    unsynced: VecDeque<Answer>,
}

impl Intake {
    /// Creates an intake. If `waits` is set, a full spool blocks it until there is space or `stop`
    /// becomes true.
    #[must_use]
    pub fn new(spool: Spool, waits: bool, losses: Arc<Losses>, stop: Arc<AtomicBool>) -> Self {
        Self { spool, waits, losses, stop, unsynced: VecDeque::new() }
    }

    /// Blocks until at most `most` archives remain that the spool has neither synced nor refused.
    /// Counts the events of refused archives.
    fn settle_to(&mut self, most: usize) -> Result<(), SpoolError> {
        while self.unsynced.len() > most {
            let Some(answer) = self.unsynced.pop_front() else { break };
            if let Kept::Refused(events) = answer.wait()? {
                self.losses.refuse(events);
                if !self.spool.has_disk_room(0) {
                    self.losses.starved.fetch_add(1, Ordering::AcqRel);
                }
            }
        }
        Ok(())
    }

    /// Stores the archives of a re-readable source atomically with its read positions, waiting for
    /// space if necessary. Returns false if the sensor stopped before there was space.
    ///
    /// # Errors
    /// [`SpoolError`] if the disk failed or the spool's writer has ended.
    pub(crate) fn commit(
        &mut self,
        archives: &[Archive],
        marks: &[Mark],
    ) -> Result<bool, SpoolError> {
        let bytes = archives.iter().map(|archive| archive.bytes.len()).sum();
        loop {
            self.wait_for_room(bytes);
            if self.spool.commit(archives.to_vec(), marks.to_vec())? == Kept::Emitted {
                return Ok(true);
            }
            if self.stop.load(Ordering::Acquire) {
                return Ok(false);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Blocks until `bytes` fit both the volume and the share of the spool's budget that waiting
    /// sources may fill. Also returns if the sensor stops or the spool fails.
    fn wait_for_room(&mut self, bytes: usize) {
        if self.spool.has_room(bytes) {
            return;
        }
        match self.spool.has_disk_room(bytes) {
            true => tracing::warn!(
                "the spool is full: reading waits until the aggregator has acknowledged"
            ),
            false => tracing::error!("the spool's volume is full: reading waits for room on it"),
        }
        while !self.spool.has_room(bytes)
            && !self.stop.load(Ordering::Acquire)
            && !self.spool.has_failed()
        {
            if !self.spool.has_disk_room(bytes) {
                let waited = POLL_INTERVAL.as_millis() as u64;
                self.losses.starved.fetch_add(waited, Ordering::AcqRel);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

impl Outlet for Intake {
    type Error = SpoolError;

    fn take(&mut self, archive: Archive) -> Result<(), SpoolError> {
        if self.waits {
            self.wait_for_room(archive.bytes.len());
        }
        self.unsynced.push_back(self.spool.offer(archive)?);
        self.settle_to(UNSYNCED_MAX)
    }

    fn settle(&mut self) -> Result<(), SpoolError> {
        self.settle_to(0)
    }
}
