//! This node's copy of the replicated state, together with its event store.
//!
//! Consensus drives [`Replica`] through the `Machine` trait, and is its only writer. Applying an
//! entry has no effect outside this node. The index rows of an entry's events reach the store
//! before readers can see the entry as applied, and are archived before this node writes a snapshot
//! that covers it.

use std::io::{self, Read, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use parking_lot::{RwLock, RwLockReadGuard, RwLockWriteGuard};
use wardmesh_common::guests::GuestNetworks;
use wardmesh_common::id::{ClusterId, DeviceId, NodeId, SensorId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_common::tls::key::Fingerprint;
use wardmesh_common::wire::message::Reason;
use wardmesh_common::wire::v1::ArchivedEvent;
use wardmesh_domain::state::calendar::Times;
use wardmesh_domain::state::command::Command;
use wardmesh_domain::state::effects::AppliedBatch;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::snapshot::{Picture, SnapshotError};
use wardmesh_domain::state::storage::digest::Digest;
use wardmesh_domain::state::{Feature, State};
use wardmesh_inventory::device_journal::DeviceJournal;
use wardmesh_inventory::profiling::Library;
use wardmesh_query::backend::{Pins, renewed};
use wardmesh_query::system::metrics::Metrics;
use wardmesh_raft::consensus::History;
use wardmesh_raft::log_store::LogStore;
use wardmesh_raft::rpc::{HistoryFile, HistoryName};
use wardmesh_raft::state_machine::{Frozen, Machine};
use wardmesh_store::archive::FileName;
use wardmesh_store::audit::AuditFiles;
use wardmesh_store::rollups::Rollups;
use wardmesh_store::{DeviceResolver, Store};

use crate::ingest::Registry;

/// The value of `HistoryName::first` that marks a peer's request for a rollup file. No archive file
/// starts at this index, so earlier releases answer "not found".
pub(crate) const ROLLUP_FILES: u64 = u64::MAX;

/// The same for an audit file, whose first entry's number is in `HistoryName::through`.
pub(crate) const AUDIT_FILES: u64 = u64::MAX - 1;

/// In place of that number: asks for the numbers of all files, each as 8 little-endian bytes.
pub(crate) const AUDIT_LISTING: u64 = u64::MAX;

/// Receives applied batches with their rows, the index entries by which events are searched. A node
/// uses its [`Store`]; simulations and recovery discard the rows.
///
/// # Example
///
/// ```
/// use std::sync::Arc;
/// use std::sync::atomic::{AtomicUsize, Ordering};
///
/// use wardmesh_domain::state::effects::AppliedBatch;
/// use wardmesh_node::replica::{Replica, Rows};
///
/// /// Counts batches instead of storing them.
/// #[derive(Default)]
/// struct Counter(AtomicUsize);
///
/// impl Rows for Counter {
///     fn commit(&self, _index: u64, batches: Vec<AppliedBatch>) {
///         self.0.fetch_add(batches.len(), Ordering::Relaxed);
///     }
/// }
///
/// let replica = Replica::new(Arc::new(Counter::default()));
/// assert_eq!(replica.store().0.load(Ordering::Relaxed), 0);
/// ```
pub trait Rows: Send + Sync + 'static {
    /// Records the batches that the entry at `index` applied. Called for every entry, even one
    /// without batches.
    fn commit(&self, index: u64, batches: Vec<AppliedBatch>);

    /// Receives the Raft log. Called before any entry is applied.
    fn attach(&self, log: LogStore) {
        drop(log);
    }

    /// Makes the rows through `index` durable. Called before a snapshot of `index` is written,
    /// because the entries in a snapshot are not applied again.
    ///
    /// # Errors
    /// If the rows cannot be written to disk.
    fn keep(&self, index: u64) -> io::Result<()> {
        let _ = index;
        Ok(())
    }

    /// Called just before the state is replaced by a snapshot of `index`.
    fn restored(&self, index: u64) {
        let _ = index;
    }

    /// The traffic rollups, if any are kept.
    fn rollups(&self) -> Option<&Arc<Rollups>> {
        None
    }

    /// The audit files, if any are kept.
    fn audit(&self) -> Option<&AuditFiles> {
        None
    }
}

impl Rows for Store {
    fn commit(&self, index: u64, batches: Vec<AppliedBatch>) {
        Self::commit(self, index, batches);
    }

    fn attach(&self, log: LogStore) {
        Self::attach(self, Box::new(log));
    }

    fn keep(&self, index: u64) -> io::Result<()> {
        Ok(Self::keep(self, index)?)
    }

    fn restored(&self, index: u64) {
        Self::restored(self, index);
    }

    fn rollups(&self) -> Option<&Arc<Rollups>> {
        Self::rollups(self)
    }

    fn audit(&self) -> Option<&AuditFiles> {
        Self::audit(self)
    }
}

/// The state and the store of this node.
pub struct Replica<R = Store> {
    state: RwLock<State>,
    device_journal: DeviceJournal,
    library: Arc<Library>,
    pins: Pins,
    metrics: Option<Arc<Metrics>>,
    store: Arc<R>,
    /// The number of audit entries when their files were last brought up to date.
    audit_entries: AtomicU64,
}

impl<R> Replica<R> {
    /// Creates a replica with an empty state. Consensus then restores the snapshot and replays the
    /// log into it.
    #[must_use]
    pub fn new(store: Arc<R>) -> Self {
        Self {
            state: RwLock::new(State::new()),
            device_journal: DeviceJournal::default(),
            library: Arc::default(),
            pins: Pins::default(),
            metrics: None,
            store,
            audit_entries: AtomicU64::new(0),
        }
    }

    /// Read-locks the state as of the last applied entry. The guard blocks `apply`, so hold it for
    /// at most one page of results.
    pub fn state(&self) -> RwLockReadGuard<'_, State> {
        self.state.read()
    }

    /// Records in `metrics` how long `apply` waits for the state's lock.
    pub(crate) fn measured(self, metrics: Arc<Metrics>) -> Self {
        Self { metrics: Some(metrics), ..self }
    }

    /// A copy-on-write clone of the state (a pin), for scans that must not hold the lock. The call
    /// can block the thread, because cloning is rate-limited.
    pub(crate) fn pinned(&self) -> Arc<State> {
        self.pins.get(|| self.state())
    }

    /// Returns a function that gives a long job a [pin](Self::pinned). The function replaces its
    /// pin periodically, so that outdated parts of the state can be freed.
    pub(crate) fn pins(&self) -> impl Fn() -> Arc<State> {
        renewed(|| self.pinned())
    }

    fn write(&self) -> RwLockWriteGuard<'_, State> {
        self.pins.release();
        let started = Instant::now();
        let state = self.state.write();
        if let Some(metrics) = &self.metrics {
            metrics.lock_waits.observe(started.elapsed().as_secs_f64());
        }
        state
    }

    /// The journal of changed devices.
    #[must_use]
    pub fn device_journal(&self) -> &DeviceJournal {
        &self.device_journal
    }

    pub(crate) const fn library(&self) -> &Arc<Library> {
        &self.library
    }

    /// The store.
    #[must_use]
    pub fn store(&self) -> &Arc<R> {
        &self.store
    }
}

impl<R: Rows> Replica<R> {
    /// Lets the audit files follow the state, once for each new audit entry.
    fn keep_audit(&self) {
        let Some(audit) = self.store.audit() else { return };
        let state = self.state();
        let entries = state.retained_audit_entries().end;
        if self.audit_entries.swap(entries, Ordering::Relaxed) != entries
            && let Err(cause) = audit.keep(&state)
        {
            tracing::warn!(%cause, "an audit file cannot be written; retrying at the next entry");
        }
    }

    /// Runs `apply`, and adds the entry's flows to the rollups if this node keeps any.
    fn recording<T>(&self, state: &mut State, apply: impl FnOnce(&mut State) -> T) -> T {
        match self.store.rollups() {
            Some(rollups) => rollups.record(state, apply),
            None => apply(state),
        }
    }
}

impl<R: Rows> Machine for Replica<R> {
    fn apply(&self, index: u64, command: Option<&Command>) -> Receipt {
        let Some(command) = command else {
            let mut state = self.write();
            self.recording(&mut state, |state| state.advance(index));
            self.store.commit(index, Vec::new());
            return Receipt::Done;
        };
        self.keep_audit();
        let mut state = self.write();
        let effects = self.recording(&mut state, |state| state.apply(index, command));
        self.device_journal.touch(&effects.refaceted);
        self.device_journal.lose(effects.forgotten);
        // Record the rows while the write lock is held. Otherwise the archive task could see the
        // entry as applied before its rows exist.
        self.store.commit(index, effects.batches);
        effects.receipt
    }

    fn attach(&self, log: LogStore) {
        self.store.attach(log);
    }

    fn reconfigure(&self, index: u64, gone: &[NodeId]) -> Receipt {
        let mut state = self.write();
        self.recording(&mut state, |state| state.reconfigure(index, gone));
        self.store.commit(index, Vec::new());
        Receipt::Done
    }

    fn retired(&self) -> Vec<(NodeId, Timestamp)> {
        self.state().retired_nodes().map(|node| (node.id, node.at)).collect()
    }

    fn latest_digest(&self) -> Option<Digest> {
        let state = self.state();
        state.digest_at(state.applied())
    }

    fn times(&self) -> Option<Times> {
        let state = self.state();
        state.has(Feature::Calendar).then(|| state.times())
    }

    fn freeze(&self) -> Box<dyn Frozen> {
        Box::new(FrozenReplica {
            state: self.state.read().picture(),
            store: Arc::clone(&self.store),
        })
    }

    fn restore(&self, index: u64, reader: &mut dyn Read) -> io::Result<()> {
        let state = State::read_to_end(reader)?;
        if state.applied() != index {
            let what = format!("the snapshot of index {index} holds another state");
            return Err(io::Error::new(io::ErrorKind::InvalidData, what));
        }
        self.store.restored(index);
        let mut current = self.write();
        self.device_journal.reset();
        let before = std::mem::replace(&mut *current, state);
        // Unlock before freeing the old state, so that readers can use the new one meanwhile.
        drop(current);
        drop(before);
        Ok(())
    }
}

/// A frozen copy of the state, from which a snapshot is written.
struct FrozenReplica<R> {
    state: Picture,
    store: Arc<R>,
}

impl<R: Rows> Frozen for FrozenReplica<R> {
    fn apply_version(&self) -> u16 {
        self.state.apply_version()
    }

    fn write(&self, out: &mut dyn Write) -> io::Result<()> {
        self.store.keep(self.state.applied())?;
        // The error's kind tells a full disk, which is retried, from a failed one.
        self.state.write(out).map_err(|cause| match cause {
            SnapshotError::Io(cause) => cause,
            other => io::Error::other(other),
        })
    }
}

impl<R: Rows> Registry for Replica<R> {
    fn cluster(&self) -> Option<ClusterId> {
        self.state().cluster()
    }

    fn refusal(&self, sensor: SensorId, key: Option<Fingerprint>) -> Option<(Reason, String)> {
        self.state().connection_refusal(sensor, key)
    }

    fn tenant(&self, sensor: SensorId) -> Option<TenantId> {
        Some(self.state().sensor(sensor)?.tenant.clone())
    }

    fn token(&self, number: u64) -> Option<(TenantId, [u8; 32])> {
        let state = self.state();
        let token = state.token(number)?;
        Some((token.tenant.clone(), token.invite.key))
    }

    fn site(&self, tenant: &TenantId, sensor: SensorId) -> Option<SiteId> {
        let state = self.state();
        let sensor = state.sensor(sensor).filter(|sensor| sensor.tenant == *tenant)?;
        Some(sensor.site.clone())
    }

    fn guests(&self, sensor: SensorId) -> Option<GuestNetworks> {
        let state = self.state();
        let sensor = state.sensor(sensor)?;
        Some(state.guest_networks(&sensor.tenant, &sensor.site))
    }
}

impl History for Replica {
    fn files(&self, below: u64) -> Vec<HistoryFile> {
        let archive = self.store.archive();
        let last = below.saturating_sub(1);
        if archive.archived_through() < Some(last) && last <= self.state().applied() {
            self.store.want_archived(last);
        }
        let files = archive.files().into_iter().filter(|file| file.first < below);
        files
            .map(|file| HistoryFile {
                name: HistoryName { first: file.first, through: file.through },
                bytes: file.bytes,
            })
            .collect()
    }

    fn read(&self, file: HistoryName, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        if let Some(rollups) = self.store.rollups().filter(|_| file.first == ROLLUP_FILES) {
            return rollups.read_file(file.through, offset, length);
        }
        if let Some(audit) = self.store.audit().filter(|_| file.first == AUDIT_FILES) {
            if file.through != AUDIT_LISTING {
                return audit.read_file(file.through, offset, length);
            }
            let numbers = audit.files_below(u64::MAX).into_iter().flat_map(u64::to_le_bytes);
            return Ok(numbers.skip(offset as usize).take(length).collect());
        }
        let name = FileName { first: file.first, through: file.through };
        Ok(self.store.archive().read_file(name, offset, length)?)
    }
}

impl DeviceResolver for Replica {
    fn device_of(
        &self,
        batch: &AppliedBatch,
        interface: &str,
        event: &ArchivedEvent,
    ) -> Option<DeviceId> {
        self.state().device_of(batch.sensor, interface, event)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    struct NoRows;

    impl Rows for NoRows {
        fn commit(&self, _: u64, _: Vec<AppliedBatch>) {}
    }

    /// A volume with this many free bytes.
    struct Volume(usize);

    impl Write for Volume {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0 = self.0.checked_sub(bytes.len()).ok_or(io::ErrorKind::StorageFull)?;
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    fn a_disk_that_fills_during_a_snapshot_is_reported_as_full() {
        let frozen = Replica::new(Arc::new(NoRows)).freeze();
        let mut whole = Vec::new();
        frozen.write(&mut whole).unwrap();
        for free in 0..whole.len() {
            let cause = frozen.write(&mut Volume(free)).unwrap_err();
            assert!(wardmesh_common::space::is_full(&cause), "{free}: {cause}");
        }
    }
}
