//! Passes committed entries from openraft to the state, and tracks the applied index.
//!
//! The replicated state implements [`Machine`], and [`StateMachine`] adapts it to openraft. A
//! snapshot is written from a [`Frozen`] copy, so that entries are applied in the meantime.
//!
//! This module does not interpret commands. The state lives in memory: at startup the newest
//! snapshot is restored, and openraft reapplies the log up to the saved commit index.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures::{Stream, StreamExt};
use openraft::EntryPayload;
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use parking_lot::Mutex;
use wardmesh_common::id::NodeId;
use wardmesh_common::offload;
use wardmesh_common::space::is_full;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::calendar::Times;
use wardmesh_domain::state::command::Command;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::storage::digest::Digest;

use super::log_store::{Fatal, LogStore};
use super::snapshot::{SnapshotFile, Snapshots};
use super::types::{
    Applied, LogId, Membership, Snapshot, SnapshotMeta, StoredMembership, TypeConfig,
};

#[cfg(test)]
mod tests;

/// The delay before retrying a snapshot that failed for lack of disk space.
const FULL_AGAIN: Duration = Duration::from_secs(5);

/// The replicated state and its event store, as consensus drives them.
///
/// Entries are applied one at a time, in log order. Other tasks may concurrently call the methods
/// that only read, such as `freeze` and `latest_digest`. The [crate's documentation](crate#example)
/// has an example.
pub trait Machine: Send + Sync + 'static {
    /// Applies one committed entry. `command` is `None` for a blank entry, and for a membership
    /// entry unless [`Self::reconfigure`] is overridden. The entry is already committed, so this
    /// cannot return an error: the machine must handle its own I/O failures.
    fn apply(&self, index: u64, command: Option<&Command>) -> Receipt;

    /// Receives the Raft log from `Consensus::start`, before the first entry is applied. A machine
    /// that also stores events reads their commands from this log.
    fn attach(&self, log: LogStore) {
        drop(log);
    }

    /// Applies a committed membership entry that removes the nodes in `gone`, which may be empty.
    /// Like `apply`, this cannot return an error.
    fn reconfigure(&self, index: u64, gone: &[NodeId]) -> Receipt {
        let _ = gone;
        self.apply(index, None)
    }

    /// All nodes that were ever removed, with the time of each removal.
    fn retired(&self) -> Vec<(NodeId, Timestamp)> {
        Vec::new()
    }

    /// The latest digest of the state, if the machine keeps any.
    fn latest_digest(&self) -> Option<Digest> {
        None
    }

    /// The state's log time and calendar time (see `docs/administer/time.md`), or `None` if the
    /// state keeps no separate calendar.
    fn times(&self) -> Option<Times> {
        None
    }

    /// A consistent copy of the state as of the last applied entry; cheap (copy-on-write).
    fn freeze(&self) -> Box<dyn Frozen>;

    /// Replaces the state with the snapshot in `reader`, taken at log index `index`. The bytes are
    /// known to be complete only once `reader` reaches its end without an error. Blocking.
    ///
    /// # Errors
    /// Any I/O error, or `InvalidData` if this build cannot decode the state.
    fn restore(&self, index: u64, reader: &mut dyn io::Read) -> io::Result<()>;
}

/// An immutable copy of the state, written to a snapshot while the machine applies further entries.
/// The [crate's documentation](crate#example) has an example.
pub trait Frozen: Send {
    /// The apply version that a build must support to restore this state.
    fn apply_version(&self) -> u16;

    /// Serialises the state. Blocking.
    ///
    /// # Errors
    /// If writing to `out` fails, or if the machine cannot first save other data that the snapshot
    /// depends on, such as its event archive.
    fn write(&self, out: &mut dyn io::Write) -> io::Result<()>;
}

/// Adapts a [`Machine`] to openraft's state machine trait.
pub struct StateMachine {
    machine: Arc<dyn Machine>,
    snapshots: Arc<Snapshots>,
    applied: Option<LogId>,
    membership: StoredMembership,
    /// Called if the disk fails while a snapshot is built or installed.
    fatal: Option<Fatal>,
}

/// Whether the error counts as a disk failure. A full disk, bad data, an unsupported version and
/// errors of kind `Other` do not.
fn is_disk_failure(cause: &io::Error) -> bool {
    use io::ErrorKind::{InvalidData, Other, UnexpectedEof, Unsupported};
    !is_full(cause) && !matches!(cause.kind(), InvalidData | Other | UnexpectedEof | Unsupported)
}

impl StateMachine {
    /// Creates the adapter with no entry applied. At startup, openraft restores the current
    /// snapshot through it.
    #[must_use]
    pub fn new(machine: Arc<dyn Machine>, snapshots: Arc<Snapshots>) -> Self {
        let membership = StoredMembership::default();
        Self { machine, snapshots, applied: None, membership, fatal: None }
    }

    /// Sets the handler that ends the process if the disk fails during a snapshot, because the
    /// disk's contents are then unknown.
    #[must_use]
    pub(crate) fn or_end(self, fatal: Fatal) -> Self {
        Self { fatal: Some(fatal), ..self }
    }

    /// Restores the state from a snapshot without adding it to this machine's snapshot folder.
    /// Blocking.
    pub(crate) fn begin(&mut self, from: &Snapshot) -> io::Result<()> {
        let index = from.meta.last_log_id.map_or(0, |id| id.index);
        self.machine.restore(index, &mut from.snapshot.state()?)?;
        self.stand_at(&from.meta);
        Ok(())
    }

    fn stand_at(&mut self, meta: &SnapshotMeta) {
        self.applied = meta.last_log_id;
        self.membership = meta.last_membership.clone();
    }

    fn meta(&self) -> SnapshotMeta {
        SnapshotMeta { last_log_id: self.applied, last_membership: self.membership.clone() }
    }

    /// Writes a snapshot of the applied state. Blocking.
    pub(crate) fn write(&self) -> io::Result<SnapshotFile> {
        Ok(self.snapshots.write(&self.meta(), &*self.machine.freeze())?.snapshot)
    }

    pub(crate) fn apply_one(&mut self, (entry, responder): EntryResponder<TypeConfig>) {
        let index = entry.log_id.index;
        let receipt = match &entry.payload {
            EntryPayload::Normal(command) => self.machine.apply(index, Some(command)),
            EntryPayload::Blank => self.machine.apply(index, None),
            EntryPayload::Membership(membership) => {
                let gone = left(self.membership.membership(), membership);
                self.membership = StoredMembership::new(Some(entry.log_id), membership.clone());
                self.machine.reconfigure(index, &gone)
            }
        };
        self.applied = Some(entry.log_id);
        if let Some(responder) = responder {
            responder.send(Applied { index, receipt });
        }
    }

    fn builder(&self) -> Builder {
        Builder {
            meta: self.meta(),
            state: Mutex::new(Some(self.machine.freeze())),
            snapshots: Arc::clone(&self.snapshots),
            fatal: self.fatal.clone(),
        }
    }
}

/// The nodes that are in `before` but not in `after`. This is deterministic, because every replica
/// sees the same memberships in the same order, through entries or snapshots.
fn left(before: &Membership, after: &Membership) -> Vec<NodeId> {
    let ids = before.nodes().map(|(id, _)| *id);
    ids.filter(|id| after.get_node(id).is_none()).collect()
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = SnapshotFile;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + Send,
    {
        while let Some(entry) = entries.next().await {
            self.apply_one(entry?);
            // Yield, so that a long catch-up does not starve heartbeats on this worker thread.
            tokio::task::yield_now().await;
        }
        Ok(())
    }

    async fn try_create_snapshot_builder(&mut self, _force: bool) -> Option<Builder> {
        Some(self.builder())
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        self.builder()
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        file: SnapshotFile,
    ) -> io::Result<()> {
        let (machine, snapshots) = (Arc::clone(&self.machine), Arc::clone(&self.snapshots));
        let kept = meta.clone();
        let installed = offload::run(move || {
            let index = kept.last_log_id.map_or(0, |id| id.index);
            // Move the file into the snapshot folder only after this build has restored it. An
            // unreadable snapshot there would make every later start fail.
            machine.restore(index, &mut file.state()?)?;
            snapshots.keep(&kept, file)
        });
        or_end(installed.await?, self.fatal.as_ref())?;
        self.stand_at(meta);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        Ok(self.snapshots.current())
    }
}

fn or_end<T>(done: io::Result<T>, fatal: Option<&Fatal>) -> io::Result<T> {
    done.inspect_err(|cause| {
        if let Some(fatal) = fatal.filter(|_| is_disk_failure(cause)) {
            fatal(&format!("a snapshot cannot be written to disk: {cause}"));
        }
    })
}

/// Writes one snapshot while the machine applies further entries.
pub struct Builder {
    meta: SnapshotMeta,
    state: Mutex<Option<Box<dyn Frozen>>>,
    snapshots: Arc<Snapshots>,
    fatal: Option<Fatal>,
}

impl RaftSnapshotBuilder<TypeConfig> for Builder {
    type SnapshotData = SnapshotFile;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let state = self.state.lock().take();
        let mut state = state.ok_or_else(|| io::Error::other("this snapshot was built already"))?;
        loop {
            let (meta, snapshots) = (self.meta.clone(), Arc::clone(&self.snapshots));
            let write = move || (snapshots.write(&meta, &*state), state);
            let (written, again) = offload::run(write).await?;
            match written {
                // Not fatal: the log keeps its entries until a snapshot covers them.
                Err(cause) if is_full(&cause) => {
                    tracing::warn!(%cause, "no room for a snapshot: trying again");
                }
                Err(cause) => {
                    // A newer snapshot that was installed meanwhile makes this one unnecessary.
                    let last = self.meta.last_log_id;
                    let newer = self.snapshots.current().filter(|it| it.meta.last_log_id > last);
                    return newer.map_or_else(|| or_end(Err(cause), self.fatal.as_ref()), Ok);
                }
                Ok(snapshot) => return Ok(snapshot),
            }
            tokio::time::sleep(FULL_AGAIN).await;
            state = again;
        }
    }
}
