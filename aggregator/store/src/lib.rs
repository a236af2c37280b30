//! A node's own data beside the Raft log: the event archive and the traffic rollups.
//!
//! ```text
//! apply ─► rows in memory ─► archive files ─► event queries
//!   └────► rollups ─► traffic queries
//! ```
//!
//! The latest rows wait in memory and all others are in indexed files, so an event can be found once it is applied.
//!
//! # Example
//!
//! The store reads unarchived commands through a [`CommandLog`], which the Raft log implements:
//!
//! ```
//! use std::io;
//!
//! use bytes::Bytes;
//! use wardmesh_store::{CommandLog, Store};
//!
//! /// A log that has only Raft's own entries.
//! struct NoCommands;
//!
//! impl CommandLog for NoCommands {
//!     fn read(&self, _index: u64) -> io::Result<Option<Bytes>> {
//!         Ok(None)
//!     }
//!
//!     fn first(&self) -> u64 {
//!         0
//!     }
//!
//!     fn bytes_from(&self, _index: u64) -> u64 {
//!         0
//!     }
//! }
//!
//! let folder = tempfile::tempdir()?;
//! let store = Store::open(folder.path(), 0)?;
//! (0..=2).for_each(|index| store.commit(index, Vec::new()));
//! store.archive_up_to(2, &NoCommands)?;
//! assert_eq!(store.archived_through(), Some(2));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use wardmesh_common::id::TenantId;
use wardmesh_common::space::Space;
use wardmesh_domain::state::effects::AppliedBatch;

pub mod archive;
mod archiver;
mod entries;
mod error;
mod events;
mod fields;
#[cfg(test)]
mod fixture;
mod pending;
mod query;
pub mod rollups;
mod row;
mod subject;
mod walk;

pub use error::StoreError;
pub use query::{
    DeviceResolver, EVENTS_PER_PAGE_MAX, EventPage, EventQuery, EventRef, NotAnEventRef,
    StoredEvent,
};
pub use wardmesh_domain::command_log::CommandLog;

use self::archive::Archive;
use self::events::Sources;
use self::pending::Pending;
use self::rollups::Rollups;

/// The rows of one entry's applied batches.
pub(crate) type Rows = Arc<[AppliedBatch]>;

/// A node's store.
pub struct Store {
    archive: Archive,
    pending: Pending,
    /// The last entry that a peer asked to have archived.
    wanted: AtomicU64,
    /// Where entries come from, once it is open.
    log: OnceLock<Box<dyn CommandLog>>,
    /// What went wrong where nobody could be told; see [`Store::take_failure`].
    failure: Mutex<Option<StoreError>>,
    rollups: OnceLock<Arc<Rollups>>,
}

impl std::fmt::Debug for Store {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Store").field("archive", &self.archive).finish_non_exhaustive()
    }
}

impl Store {
    /// Opens the store of a folder. Apply will deliver entries from `next` on: those after the restored
    /// snapshot, which is no newer than what is archived unless it came from another node.
    ///
    /// # Errors
    /// [`StoreError::Corrupt`] and [`StoreError::Misplaced`] for archive files that need an
    /// operator, [`StoreError::Io`].
    pub fn open(folder: &Path, next: u64) -> Result<Self, StoreError> {
        Ok(Self::with_archive(Archive::open(&folder.join("archive"))?, next))
    }

    fn with_archive(archive: Archive, next: u64) -> Self {
        let archived = archive.archived_through().map_or(0, |through| through.saturating_add(1));
        // A snapshot of this node's own is never ahead of its archive: this one is from another.
        if archived < next && next > 1 {
            archive.go_on_from(next);
        }
        let pending = Pending::beginning_at(if next > 1 { archived.max(next) } else { archived });
        let (wanted, log, failure, rollups) = Default::default();
        Self { archive, pending, wanted, log, failure, rollups }
    }

    /// Turns traffic rollups on, before the first entry is applied.
    #[doc(hidden)]
    pub fn keep_rollups(&self, rollups: Arc<Rollups>) {
        self.rollups.get_or_init(|| rollups);
    }

    /// `None` if they are turned off.
    #[doc(hidden)]
    pub fn rollups(&self) -> Option<&Arc<Rollups>> {
        self.rollups.get()
    }

    /// Told the log before the first entry of it is committed; the first one stays.
    pub fn attach(&self, log: Box<dyn CommandLog>) {
        // A node has one log.
        let _ = self.log.set(log);
    }

    /// A snapshot of entry `index` was restored. Where it came from another node, the entries up to
    /// it were never applied here: history begins after it, until peers' files are adopted.
    pub fn restored(&self, index: u64) {
        if let Some(rollups) = self.rollups() {
            rollups.restored(index);
        }
        if self.archive.archived_through() >= Some(index) {
            return;
        }
        // An archiving that is under way meets this and gives up.
        self.pending.forget(index);
        self.archive.go_on_from(index.saturating_add(1));
    }

    /// From now on begins no archive file that does not fit on the volume.
    pub fn watch(&self, space: Arc<Space>) {
        self.archive.watch(space);
    }

    /// One page of events, in log order.
    ///
    /// # Errors
    /// [`StoreError`].
    pub fn events(
        &self,
        query: &EventQuery,
        log: &dyn CommandLog,
        devices: &dyn DeviceResolver,
    ) -> Result<EventPage, StoreError> {
        let history_from = self.history_from();
        let page = events::page(self.sources(log, devices), query, history_from)?;
        // What retention or a snapshot took meanwhile is not in it.
        Ok(EventPage { history_from: history_from.max(self.history_from()), ..page })
    }

    /// The event at a place; `None` where the tenant has none there, or no more, or not yet.
    ///
    /// # Errors
    /// [`StoreError`].
    pub fn event(
        &self,
        tenant: &TenantId,
        reference: EventRef,
        log: &dyn CommandLog,
        devices: &dyn DeviceResolver,
    ) -> Result<Option<StoredEvent>, StoreError> {
        match self.rows(reference.index) {
            Ok(rows) => events::one(self.sources(log, devices), tenant, reference, &rows),
            Err(StoreError::NotApplied(_)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// The rows of an applied entry, from memory or from the archive; none where it is history no more.
    #[doc(hidden)]
    pub fn rows(&self, index: u64) -> Result<Rows, StoreError> {
        match self.pending.of(index)? {
            Some(rows) => Ok(rows),
            None => Ok(self.archive.rows(index)?.unwrap_or_default()),
        }
    }

    fn sources<'a>(
        &'a self,
        log: &'a dyn CommandLog,
        devices: &'a dyn DeviceResolver,
    ) -> Sources<'a> {
        Sources { archive: &self.archive, pending: &self.pending, log, devices }
    }

    /// A peer wants to fetch entries through `index`, which are to be archived soon.
    pub fn want_archived(&self, index: u64) {
        self.wanted.fetch_max(index, Ordering::AcqRel);
    }

    /// The last entry that a peer asked to have archived; 0 for none.
    #[must_use]
    pub fn wanted(&self) -> u64 {
        self.wanted.load(Ordering::Acquire)
    }

    /// The last log index that is archived.
    #[must_use]
    pub fn archived_through(&self) -> Option<u64> {
        self.archive.archived_through()
    }

    /// The first log index from which on every event is still here.
    #[must_use]
    pub fn history_from(&self) -> u64 {
        history_from(&self.archive, &self.pending)
    }

    /// The archive: its files are what peers fetch and adopt.
    #[must_use]
    pub fn archive(&self) -> &Archive {
        &self.archive
    }
}

fn history_from(archive: &Archive, pending: &Pending) -> u64 {
    let kept = pending.told().start;
    // Looked at later: what memory has let go of is archived by then.
    let joined = archive.archived_through().is_some_and(|last| last.saturating_add(1) >= kept);
    let archived = archive.history_from().filter(|_| joined);
    archived.map_or(kept, |from| from.min(kept))
}

#[cfg(test)]
mod tests;
