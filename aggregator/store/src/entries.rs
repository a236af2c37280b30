//! Reads whole log entries of all tenants, for copying them elsewhere.

use std::ops::RangeInclusive;

use wardmesh_common::time::Timestamp;

use super::events::{entry, opened, submissions};
use super::{AppliedBatch, CommandLog, DeviceResolver, EventRef, Store, StoreError, StoredEvent};

impl Store {
    /// The applied log indexes from [`Self::history_from`] on, excluding index 0.
    pub fn available(&self) -> RangeInclusive<u64> {
        self.history_from().max(1)..=self.pending.applied_range().end.saturating_sub(1)
    }

    /// The index and arrival time of the first entry with events, from `index` on. Returns `None`
    /// if there is none, or if `index` is outside [`Self::available`].
    pub fn first_arrival(&self, mut index: u64) -> Result<Option<(u64, Timestamp)>, StoreError> {
        let (available, gaps) = (self.available(), self.archive.gaps());
        while available.contains(&index) {
            if let Some(batch) = self.rows(index)?.iter().find(|batch| batch.events > 0) {
                return Ok(Some((index, batch.received_at)));
            }
            let gap = gaps.iter().find(|gap| gap.entries.contains(&index));
            index = gap.map_or(index, |gap| *gap.entries.end()) + 1;
        }
        Ok(None)
    }

    /// Decodes each of an entry's `batches`, and calls `visit` with its events.
    pub fn each_batch(
        &self,
        index: u64,
        batches: &[AppliedBatch],
        log: &dyn CommandLog,
        devices: &dyn DeviceResolver,
        mut visit: impl FnMut(&AppliedBatch, &mut [StoredEvent]),
    ) -> Result<(), StoreError> {
        if batches.is_empty() {
            return Ok(());
        }
        let submissions = submissions(&self.archive, log, index)?;
        let (mut scratch, mut events) = (Vec::new(), Vec::new());
        for batch in batches {
            let submission =
                submissions.get(batch.ordinal as usize).ok_or(StoreError::Missing(index))?;
            let batched = opened(&submission.frame, batch, &mut scratch)
                .map_err(|cause| entry(index, &cause))?;
            events.clear();
            for (position, archived) in (0..).zip(batched.events.iter()) {
                let interface = batched.interface(archived);
                let device = devices.device_of(batch, interface, archived);
                let reference = EventRef { index, ordinal: batch.ordinal, position };
                events.push(super::events::stored(
                    reference,
                    batch,
                    &batched,
                    (interface, device),
                )?);
            }
            visit(batch, &mut events);
        }
        Ok(())
    }
}
