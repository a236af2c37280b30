//! The sensor's reports on its own health.
//!
//! `Vitals` spools a health event at each [`Heartbeat`], which shows that the sensor is alive and
//! carries the [`Losses`] since the last report. If the spool refuses a report, its loss counts are
//! kept for the next one.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use wardmesh_common::clock;
use wardmesh_common::event::{Counter, Event};
use wardmesh_common::id::SensorId;

use crate::batch::Batcher;
use crate::intake::Losses;
use crate::spool::{Kept, Spool, SpoolError};

mod heartbeat;
#[cfg(test)]
mod tests;

pub use heartbeat::{Heartbeat, INTERVAL, Totals};

/// How often to check for a stop request or a due report.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The interface name on health events that concern the sensor itself.
const ITSELF: &str = "sensor";

/// Writes the sensor's health events to the spool.
pub(crate) struct Vitals {
    sensor: SensorId,
    spool: Spool,
    losses: Arc<Losses>,
}

impl Vitals {
    /// Creates a reporter for this sensor's `losses`.
    #[must_use]
    pub(crate) fn new(sensor: SensorId, spool: Spool, losses: Arc<Losses>) -> Self {
        Self { sensor, spool, losses }
    }

    /// Reports at each heartbeat until `stop` becomes true, then reports any remaining losses.
    ///
    /// # Errors
    /// [`SpoolError`] if the disk failed.
    pub(crate) fn run(self, mut heartbeat: Heartbeat, stop: &AtomicBool) -> Result<(), SpoolError> {
        while !stop.load(Ordering::Acquire) {
            std::thread::sleep(POLL_INTERVAL);
            let due = heartbeat.beat(Instant::now());
            // Report that the disk was full as soon as the spool has space again.
            if due.is_some() || (self.losses.is_urgent() && self.spool.has_room(0)) {
                self.report(due.unwrap_or_default())?;
            }
        }
        self.last_words()
    }

    /// Reports the losses that have not been reported yet.
    ///
    /// # Errors
    /// As [`run`](Self::run).
    pub(crate) fn last_words(&self) -> Result<(), SpoolError> {
        self.report(Vec::new())
    }

    pub(crate) fn report(&self, mut counters: Vec<Counter>) -> Result<(), SpoolError> {
        counters.extend(self.losses.take());
        if counters.is_empty() {
            return Ok(());
        }
        let now = clock::now();
        let mut batcher = Batcher::new(self.sensor, vec![ITSELF.to_owned()]);
        let full = batcher.push(Event::health(now, counters.clone()), now);
        for archive in full.into_iter().chain(batcher.drain()) {
            if let Kept::Refused(_) = self.spool.hold(archive)? {
                self.losses.restore(&counters);
            }
        }
        Ok(())
    }
}
