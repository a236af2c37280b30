//! Sensor epochs that ended long ago, one row each, so that the sensor's own row stays small.
//!
//! A restored disk image can resend batches of any epoch, which then resumes at its stored
//! watermarks. A sensor's rows form a ring in which the oldest row is overwritten first, because
//! recent images are the likeliest to be restored.

use std::cmp::Reverse;
use std::ops::Bound::Included;

use wardmesh_common::id::SensorId;

use crate::state::sensing::dedup::OpenEpoch;
use crate::state::sensing::dedup::open::held;
use crate::state::sensing::dedup::{Epoch, Mark, PAST_STARTS_MAX};
use crate::state::sensing::sensors::Sensor;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Table};

/// The final watermark of one lane of a past epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PastMark {
    /// The last applied or skipped sequence number.
    pub seq: u64,
    /// The number of events applied up to `seq`.
    pub events: u64,
    /// The chain hash at `seq`.
    pub chain: u64,
    /// Bit n is set if the batch at `seq - n` was skipped instead of applied.
    pub skipped: u32,
    /// The last sequence number known to have been sealed when a later epoch began.
    pub end: u64,
}

record!(PastMark { seq, events, chain, skipped, end });

impl PastMark {
    fn of(mark: &Mark) -> Self {
        let (seq, events, chain) = (mark.seq, mark.events, mark.chain());
        Self { seq, events, chain, skipped: mark.skipped, end: mark.end.unwrap_or(seq) }
    }

    fn mark(self) -> Mark {
        let Self { seq, events, chain, skipped, end } = self;
        let chains = if seq > 0 { vec![chain] } else { Vec::new() };
        Mark { seq, events, chains, skipped, end: Some(end) }
    }
}

/// A closed epoch that has been moved out of its sensor's row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PastStart {
    /// The sensor that ran the epoch.
    pub sensor: SensorId,
    /// The number of rows written for this sensor before this one. Modulo `PAST_STARTS_MAX`, it
    /// is the row's index in the ring.
    pub place: u64,
    /// The epoch's id.
    pub epoch: u64,
    /// The urgent lane.
    pub urgent: PastMark,
    /// The bulk lane.
    pub bulk: PastMark,
}

record!(PastStart { sensor, place, epoch, urgent, bulk });

impl Entity for PastStart {
    type Key = (SensorId, u64);
    const KIND: u8 = 7;

    fn key(&self) -> Self::Key {
        (self.sensor, self.place % PAST_STARTS_MAX)
    }
}

impl PastStart {
    fn of((sensor, place): (SensorId, u64), start: &Epoch) -> Self {
        let (urgent, bulk) = (PastMark::of(&start.urgent), PastMark::of(&start.bulk));
        Self { sensor, place, epoch: start.epoch, urgent, bulk }
    }

    fn start(&self) -> Epoch {
        let (urgent, bulk) = (self.urgent.mark(), self.bulk.mark());
        Epoch { epoch: self.epoch, urgent, bulk, ..Epoch::default() }
    }
}

/// Stores epochs that overflowed the sensor's closed list. A full ring overwrites its oldest row.
///
/// An epoch whose watermarks never advanced is not stored, since it can safely reopen at zero. A
/// reopened epoch gets a second row when it overflows again. The ring overwrites the outdated row
/// first, so an epoch never resumes at stale watermarks.
pub(in crate::state) fn remember(
    past: &mut Table<PastStart>,
    sensor: &mut Sensor,
    starts: &[Epoch],
) {
    for start in starts.iter().filter(|start| start.has_advanced()) {
        past.insert(PastStart::of((sensor.id, sensor.epochs.past), start));
        sensor.epochs.past = sensor.epochs.past.saturating_add(1);
    }
}

/// Copies the past epochs that a hello lists to the front of the sensor's closed list, so that
/// `Epochs::open` resumes them at their watermarks.
pub(in crate::state) fn recall(past: &Table<PastStart>, sensor: &mut Sensor, hello: &OpenEpoch) {
    let (id, epochs) = (sensor.id, &mut sensor.epochs);
    let named = held(hello).iter().chain([&hello.epoch]);
    let wanted: Vec<u64> = named.copied().filter(|epoch| epochs.find(*epoch).is_none()).collect();
    if epochs.past == 0 || wanted.is_empty() {
        return;
    }
    let rows = past.range((Included((id, 0)), Included((id, PAST_STARTS_MAX))));
    let mut found: Vec<&PastStart> = rows.filter(|row| wanted.contains(&row.epoch)).collect();
    found.sort_by_key(|row| Reverse(row.place));
    for row in found {
        // If an epoch has several rows, the newest has its final watermarks.
        if epochs.find(row.epoch).is_none() {
            epochs.closed.insert(0, row.start());
        }
    }
}
