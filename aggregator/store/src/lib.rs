//! A node's own data beside the Raft log: the event archive, the traffic rollups and the older audit log.
//!
//! ```text
//! apply ─► rows in memory ─► archive files ─► event queries
//!   └────► rollups ─► traffic queries
//! ```
//!
//! `ARCHITECTURE.md`, "Terms", defines the internal terms. In this crate, an entry's *rows* are its
//! [`AppliedBatch`] values: one summary for each applied batch, with its site, sensor, time range
//! and devices. Queries filter on rows before they decode a batch.
//!
//! [`Store`] is the entry point. It keeps the newest rows in memory, and older ones in the
//! indexed files of [`archive::Archive`]. [`rollups::Rollups`] holds the traffic totals.
//!
//! # Guarantees
//!
//! - An event can be queried as soon as its entry is applied, unless its rows were dropped at the
//!   memory limit ([`StoreError::RowsLost`]).
//! - [`Store::archived_through`] counts only synced files, so the log may be purged through it.
//! - Damage in the archive is an error, never a missing event. Damaged rollup files are set aside
//!   instead, because rollups are derived data.
//!
//! # Files
//!
//! | To change | Edit |
//! |---|---|
//! | Event filters and result types | `query.rs` |
//! | Paging and decoding of events | `events.rs` |
//! | The choice of entries that a query reads | `walk.rs`, `subject.rs` |
//! | Reading whole entries for ClickHouse | `entries.rs` |
//! | Rows in memory, and their limit | `pending.rs` |
//! | Moving applied entries into the archive | `archiver.rs` |
//! | Archive files, retention and backups | `archive.rs`, `archive/` |
//! | The encoding of rows | `row.rs`, `fields.rs` |
//! | Traffic totals and hours of use | `rollups/` |
//! | Audit entries that the state no longer holds | `audit.rs`, `audit/` |
//! | Errors, and their classification as fatal | `error.rs` |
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
pub mod audit;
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
use self::audit::AuditFiles;
use self::events::Sources;
use self::pending::Pending;
use self::rollups::Rollups;

/// The rows of one entry's applied batches.
pub(crate) type Rows = Arc<[AppliedBatch]>;

/// A node's event store: the archive, the rows that are not archived yet, and the traffic rollups.
pub struct Store {
    archive: Archive,
    pending: Pending,
    /// The highest log index that was passed to [`Store::want_archived`].
    wanted: AtomicU64,
    /// The Raft log, set by [`Store::attach`].
    log: OnceLock<Box<dyn CommandLog>>,
    /// An archiving error from [`Store::commit`], which cannot return one. See
    /// [`Store::take_failure`].
    failure: Mutex<Option<StoreError>>,
    rollups: OnceLock<Arc<Rollups>>,
    audit: OnceLock<AuditFiles>,
}

impl std::fmt::Debug for Store {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Store").field("archive", &self.archive).finish_non_exhaustive()
    }
}

impl Store {
    /// Opens the store in `folder`. `next` is the first entry that will be applied: the one after
    /// the restored snapshot.
    ///
    /// If the snapshot is ahead of the archive, the entries in between are skipped.
    ///
    /// # Errors
    /// [`StoreError::Corrupt`] and [`StoreError::Misplaced`] for archive files that need an
    /// operator, [`StoreError::Io`].
    pub fn open(folder: &Path, next: u64) -> Result<Self, StoreError> {
        Ok(Self::with_archive(Archive::open(&folder.join("archive"))?, next))
    }

    fn with_archive(archive: Archive, next: u64) -> Self {
        let archived = archive.archived_through().map_or(0, |through| through.saturating_add(1));
        // This node archives before it writes a snapshot, so a snapshot that is ahead of the
        // archive came from another node or from a backup.
        if archived < next && next > 1 {
            archive.skip_to(next);
        }
        let pending = Pending::beginning_at(if next > 1 { archived.max(next) } else { archived });
        let (wanted, log, failure, rollups, audit) = Default::default();
        Self { archive, pending, wanted, log, failure, rollups, audit }
    }

    /// Turns traffic rollups on. Call it before the first entry is applied. Later calls are
    /// ignored.
    pub fn keep_rollups(&self, rollups: Arc<Rollups>) {
        self.rollups.get_or_init(|| rollups);
    }

    /// The traffic rollups; `None` if they are turned off.
    pub fn rollups(&self) -> Option<&Arc<Rollups>> {
        self.rollups.get()
    }

    /// Keeps the audit log in files. Call it before the first entry is applied. Later calls are ignored.
    pub fn keep_audit(&self, audit: AuditFiles) {
        self.audit.get_or_init(|| audit);
    }

    /// The audit files, if any are kept.
    pub fn audit(&self) -> Option<&AuditFiles> {
        self.audit.get()
    }

    /// Sets the log from which entries are archived. Call it before the first
    /// [`commit`](Self::commit). Later calls are ignored.
    pub fn attach(&self, log: Box<dyn CommandLog>) {
        // A node has one log, so a second call is ignored.
        let _ = self.log.set(log);
    }

    /// Records that a snapshot of entry `index` was restored.
    ///
    /// If the archive does not reach `index`, as with a snapshot from another node, this node lacks
    /// the rows of the entries in between. History then starts after `index`, until files from
    /// peers are adopted.
    pub fn restored(&self, index: u64) {
        if let Some(audit) = self.audit() {
            audit.restored();
        }
        if let Some(rollups) = self.rollups() {
            rollups.restored(index);
        }
        if self.archive.archived_through() >= Some(index) {
            return;
        }
        // Drop the rows first: a running archive write then fails with `Overtaken` and releases the
        // lock that `skip_to` needs.
        self.pending.forget(index);
        self.archive.skip_to(index.saturating_add(1));
    }

    /// From now on, checks the volume's free space before each archive file that is written from
    /// the log.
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
        // Retention or a snapshot may have removed history during the scan.
        Ok(EventPage { history_from: history_from.max(self.history_from()), ..page })
    }

    /// Looks up one event. Returns `None` if `reference` names no event of this tenant, or if this
    /// node does not store its entry or has not applied it yet.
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

    /// The rows of an applied entry, from memory or the archive. Empty if the entry has no batches
    /// or this node does not store it. Fails with [`StoreError::NotApplied`] for a later entry.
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

    /// Asks the archive task to archive through `index` soon, because a peer or a backup client
    /// wants to fetch those entries.
    pub fn want_archived(&self, index: u64) {
        self.wanted.fetch_max(index, Ordering::AcqRel);
    }

    /// The highest log index that was passed to [`Self::want_archived`], or 0 if there was no
    /// request.
    #[must_use]
    pub fn wanted(&self) -> u64 {
        self.wanted.load(Ordering::Acquire)
    }

    /// The last log index that is archived.
    #[must_use]
    pub fn archived_through(&self) -> Option<u64> {
        self.archive.archived_through()
    }

    /// The log index from which this node's history is unbroken. Entries that a restored backup
    /// lacked do not count as a break, although their events are missing.
    #[must_use]
    pub fn history_from(&self) -> u64 {
        history_from(&self.archive, &self.pending)
    }

    /// The event archive, whose files peers fetch and adopt.
    #[must_use]
    pub fn archive(&self) -> &Archive {
        &self.archive
    }
}

fn history_from(archive: &Archive, pending: &Pending) -> u64 {
    let kept = pending.applied_range().start;
    // Read the archive after the range of entries in memory. Rows are archived before they leave
    // memory, so a concurrent move cannot make an entry seem missing from both.
    let joined = archive.archived_through().is_some_and(|last| last.saturating_add(1) >= kept);
    let archived = archive.history_from().filter(|_| joined);
    archived.map_or(kept, |from| from.min(kept))
}

#[cfg(test)]
mod tests;
