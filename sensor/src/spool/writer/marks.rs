//! Stores batches atomically with marks, which hold a source's state, such as its read position.
//! After a crash either both exist or neither does, so no input is spooled twice or skipped.

use std::sync::atomic::Ordering;

use tokio::sync::oneshot;

use super::{Order, Writer, budget_of_patient};
use crate::batch::Archive;
use crate::spool::store::{MARK, key};
use crate::spool::table::Changes;
use crate::spool::{Answer, Kept, Spool, SpoolError, fits, held_bytes};

/// A name and a value that hold a source's state, such as its read position. A value of `None`
/// deletes the mark.
pub type Mark = (Vec<u8>, Option<Vec<u8>>);

/// A stored mark: its name without the queried prefix, and its value.
pub type MarkKept = (Vec<u8>, Vec<u8>);

/// An upper bound on the bytes that these archives occupy in the spool.
fn held(archives: &[Archive]) -> u64 {
    archives.iter().map(|archive| held_bytes(archive.bytes.len())).sum()
}

fn mark_key(name: &[u8]) -> Vec<u8> {
    [&[MARK], name].concat()
}

impl Spool {
    /// Stores archives and marks atomically, and blocks until they are durable.
    ///
    /// If the archives do not all fit, stores nothing and returns [`Kept::Refused`]. The caller can
    /// then retry.
    ///
    /// # Errors
    /// [`SpoolError`] if the disk failed or the writer has stopped. After a restart, either all of
    /// the archives and marks exist or none does.
    pub fn commit(&self, archives: Vec<Archive>, marks: Vec<Mark>) -> Result<Kept, SpoolError> {
        let archives =
            Vec::from_iter(archives.into_iter().map(|one| self.without_guests_names(one)));
        let (done, answer) = oneshot::channel();
        self.counts.queued.fetch_add(held(&archives), Ordering::AcqRel);
        let order = Order::Commit { archives, marks, done };
        self.orders.send(order).map_err(|_| SpoolError::Closed)?;
        Answer(answer).wait()
    }

    /// Returns the marks whose names start with `begin`, with that prefix removed.
    ///
    /// # Errors
    /// [`SpoolError`] if the disk failed.
    pub fn marks(&self, begin: &[u8]) -> Result<Vec<MarkKept>, SpoolError> {
        let first = mark_key(begin);
        let rows = self.store.batches.range(first.clone()..);
        let rows = rows.take_while(|row| !matches!(row, Ok((key, _)) if !key.starts_with(&first)));
        rows.map(|row| {
            let (key, value) = row.map_err(|cause| self.store.error(&cause))?;
            Ok((key.get(first.len()..).unwrap_or_default().to_vec(), value.to_vec()))
        })
        .collect()
    }
}

impl Writer {
    /// See [`Spool::commit`].
    pub(super) fn commit(
        &mut self,
        archives: &[Archive],
        marks: Vec<Mark>,
        done: oneshot::Sender<Result<Kept, SpoolError>>,
    ) -> Result<(), SpoolError> {
        let length = held(archives);
        let kept = self.keep_all(archives, marks, length);
        // Subtract last, so that `queued` or `bytes` always includes the archives that are stored.
        self.counts.queued.fetch_sub(length, Ordering::AcqRel);
        // The caller may have dropped its receiver.
        let _ = done.send(Ok(kept?));
        Ok(())
    }

    fn keep_all(
        &mut self,
        archives: &[Archive],
        marks: Vec<Mark>,
        length: u64,
    ) -> Result<Kept, SpoolError> {
        let taken = self.counts.bytes.load(Ordering::Acquire);
        let events = archives.iter().map(|archive| archive.events).sum();
        if taken + length > budget_of_patient(self.budget) || !fits(&self.space, length) {
            return Ok(Kept::Refused(events));
        }
        let (mut changes, mut entries, mut came) = (Changes::default(), Vec::new(), 0);
        for archive in archives {
            let (position, entry, sealed) =
                self.seal(archive.lane, archive.events, &archive.bytes)?;
            came += sealed.len() as u64;
            changes.insert(&key(archive.lane, position), sealed);
            entries.push(entry);
        }
        for (name, value) in marks {
            match value {
                Some(value) => changes.insert(&mark_key(&name), value.into()),
                None => changes.remove(&mark_key(&name)),
            }
        }
        self.store.batches.apply_batch(changes).map_err(|cause| self.store.error(&cause))?;
        self.counts.bytes.fetch_add(came, Ordering::AcqRel);
        self.store.sync()?;
        self.record(&entries)?;
        self.publish();
        self.counts.emitted.fetch_add(u64::from(events), Ordering::Relaxed);
        Ok(Kept::Emitted)
    }
}
