//! Rows of applied entries that are not archived yet: what the archive takes beside the log's bytes,
//! and what readers find until then.
//!
//! Only apply knows which batches it took and what they were about. After a restart the entries
//! since the snapshot are applied again, and no snapshot is older than the archive's end.

use std::collections::BTreeMap;
use std::ops::Range;

use parking_lot::Mutex;
use wardmesh_domain::state::effects::AppliedBatch;

use super::walk::Stretch;
use super::{Rows, StoreError};

/// Bytes of rows that are kept. They are archived from a quarter of it on, which a thousand slow sensors
/// fill in half a minute; more wait only where the archive cannot be written.
const BYTES_MAX: usize = 64 << 20;

/// Entries that a reader takes at once, so that it never holds up who applies the next.
const STRETCH_ENTRIES: usize = 256;

/// The rows of entries that are not archived.
#[derive(Debug)]
pub(crate) struct Pending {
    kept: Mutex<Kept>,
    bytes_max: usize,
}

#[derive(Debug, Default)]
struct Kept {
    rows: BTreeMap<u64, Rows>,
    bytes: usize,
    /// The entries that are answered for, those without rows too.
    told: Range<u64>,
    /// The first entry for which there was no room.
    lost: Option<u64>,
}

/// What is kept from an entry on.
pub(crate) enum Held {
    /// The rows of this entry and others behind it.
    Here(Stretch),
    /// It was let go of: what is kept begins here.
    Before(u64),
    /// It has not been applied.
    NotYet,
}

/// Bytes that rows take in memory.
fn size(rows: &Rows) -> usize {
    let devices: usize = rows.iter().map(|batch| size_of_val(batch.devices.as_slice())).sum();
    rows.len() * size_of::<AppliedBatch>() + devices
}

impl Pending {
    /// Answers for entries from `next` on.
    pub(crate) fn beginning_at(next: u64) -> Self {
        Self::of_at_most(BYTES_MAX, next)
    }

    /// Keeps so many bytes.
    pub(crate) fn of_at_most(bytes_max: usize, next: u64) -> Self {
        let kept = Mutex::new(Kept { told: next..next, ..Kept::default() });
        Self { kept, bytes_max }
    }

    /// Whether an entry's rows can be kept, or need not be: nothing is kept any more once some are
    /// lost.
    pub(crate) fn has_room_for(&self, rows: &Rows) -> bool {
        let kept = self.kept.lock();
        rows.is_empty() || kept.lost.is_some() || kept.bytes + size(rows) <= self.bytes_max
    }

    /// Whether it is time to archive, before applying has to.
    pub(crate) fn is_crowded(&self) -> bool {
        self.kept.lock().bytes > self.bytes_max / 4
    }

    /// The first entry whose rows are lost.
    pub(crate) fn lost(&self) -> Option<u64> {
        self.kept.lock().lost
    }

    /// The entries that are answered for.
    pub(crate) fn told(&self) -> Range<u64> {
        self.kept.lock().told.clone()
    }

    /// Keeps an entry's rows, where there is room.
    pub(crate) fn put(&self, index: u64, rows: &Rows) {
        let mut kept = self.kept.lock();
        if index < kept.told.end {
            return;
        }
        if kept.told.is_empty() {
            kept.told.start = index;
        }
        kept.told.end = index.saturating_add(1);
        if rows.is_empty() || kept.lost.is_some_and(|lost| index >= lost) {
            return;
        }
        if kept.bytes + size(rows) > self.bytes_max {
            tracing::error!(index, "the archive lags too far behind: rows are not kept any more");
            kept.lost = Some(index);
            return;
        }
        kept.bytes += size(rows);
        kept.rows.insert(index, Rows::clone(rows));
    }

    /// An entry's rows; `None` where it is archived, or came with a snapshot.
    ///
    /// # Errors
    /// [`StoreError::NotApplied`], [`StoreError::RowsLost`]: nobody may take that for "it has none".
    pub(crate) fn of(&self, index: u64) -> Result<Option<Rows>, StoreError> {
        let kept = self.kept.lock();
        if index >= kept.told.end {
            return Err(StoreError::NotApplied(index));
        }
        if index < kept.told.start {
            return Ok(None);
        }
        match kept.lost {
            Some(lost) if index >= lost => Err(StoreError::RowsLost(lost)),
            _ => Ok(Some(kept.rows.get(&index).cloned().unwrap_or_default())),
        }
    }

    /// Some entries from one on.
    ///
    /// # Errors
    /// [`StoreError::RowsLost`].
    pub(crate) fn from(&self, index: u64) -> Result<Held, StoreError> {
        let kept = self.kept.lock();
        if index >= kept.told.end {
            return Ok(Held::NotYet);
        }
        if index < kept.told.start {
            return Ok(Held::Before(kept.told.start));
        }
        let end = kept.lost.unwrap_or(u64::MAX).min(kept.told.end);
        if index >= end {
            return Err(StoreError::RowsLost(end));
        }
        let rows = kept.rows.range(index..end).take(STRETCH_ENTRIES);
        let entries: Vec<_> = rows.map(|(index, rows)| (*index, Rows::clone(rows))).collect();
        let last = entries.last().filter(|_| entries.len() == STRETCH_ENTRIES);
        let next = last.map_or(end, |(index, _)| index + 1);
        Ok(Held::Here(Stretch {
            opened: false,
            next,
            entries: Box::new(entries.into_iter().map(Ok)),
        }))
    }

    /// Lets go of entries through `through`: they are archived, or came with a snapshot.
    pub(crate) fn forget(&self, through: u64) {
        let mut kept = self.kept.lock();
        let next = through.saturating_add(1);
        kept.told = kept.told.start.max(next)..kept.told.end.max(next);
        let rest = kept.rows.split_off(&next);
        let gone = std::mem::replace(&mut kept.rows, rest);
        kept.bytes -= gone.values().map(size).sum::<usize>();
        // What was lost below is history of others now.
        kept.lost = kept.lost.filter(|lost| *lost > through);
        // Whoever applies the next entry must not wait for these to be let go of.
        drop(kept);
        drop(gone);
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

    use super::*;
    use crate::fixture::Fleet;

    #[test]
    fn keeps_what_fits_and_says_what_did_not() {
        let fleet = Fleet::after(40);
        let rows = |index| Rows::from(fleet.rows(index));
        let pending = Pending::of_at_most((0..20).map(|index| size(&rows(index))).sum(), 0);
        assert!(matches!(pending.of(0), Err(StoreError::NotApplied(0))));
        (0..40).for_each(|index| pending.put(index, &rows(index)));
        for index in 0..20 {
            assert_eq!(pending.of(index).unwrap(), Some(rows(index)));
        }
        let lost = (20..40).find(|index| !rows(*index).is_empty()).unwrap();
        for index in lost..40 {
            assert!(matches!(pending.of(index), Err(StoreError::RowsLost(first)) if first == lost));
        }
        pending.forget(19);
        assert!(pending.kept.lock().rows.is_empty() && pending.kept.lock().bytes == 0);
        assert!(pending.of(lost).is_err());
        pending.forget(39);
        assert_eq!(pending.of(lost).unwrap(), None);
        assert!(matches!(pending.of(40), Err(StoreError::NotApplied(40))));
        // Told anew after a snapshot from elsewhere.
        pending.forget(99);
        pending.put(100, &rows(3));
        assert_eq!((pending.of(99).unwrap(), pending.of(100).unwrap()), (None, Some(rows(3))));
    }
}
