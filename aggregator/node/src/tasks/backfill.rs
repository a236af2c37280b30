//! Fetches missing event history from peers, on a new node or after a snapshot was installed.
//!
//! Whole archive files are downloaded at a limited rate, the newest first. A download is added to
//! the archive (adopted) only after the records taken from it are verified. `rollups.rs` fetches
//! and rebuilds missing traffic rollups, and `audit.rs` fetches audit files.

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;
use wardmesh_common::id::NodeId;
use wardmesh_common::space::Space;
use wardmesh_raft::consensus::{Consensus, HistoryError};
use wardmesh_raft::log_store::end_process;
use wardmesh_raft::rpc::{HISTORY_BYTES_MAX, HistoryFile, HistoryName};
use wardmesh_store::StoreError;
use wardmesh_store::archive::{FILE_BYTES, FILE_EXCESS_BYTES, FileName};

use crate::replica::Replica;

mod audit;
mod rollups;

pub(crate) use audit::AuditKeeper;
pub(crate) use rollups::RollupKeeper;

/// The pause between checks for missing history.
const PERIOD: Duration = Duration::from_secs(1);

/// The download rate limit: an eighth of a gigabit link, and a small load for a disk that also
/// stores incoming events.
const BYTES_PER_SECOND_MAX: u64 = 16 * 1024 * 1024;

/// A file is fetched only if the history then fills at most this many eighths of the archive's size
/// limit. The margin keeps retention from removing the file as soon as the node writes its next
/// one.
const EIGHTHS_FETCHED: u64 = 7;

/// The task that fetches missing archive files from peers.
pub(crate) struct Backfill {
    /// The replica whose archive is extended.
    pub replica: Arc<Replica>,
    /// Finds peers and fetches their archive files.
    pub consensus: Arc<Consensus>,
    /// The archive's maximum size in bytes.
    pub archive_bytes: u64,
    /// Monitors the volume's free space.
    pub space: Arc<Space>,
}

/// An error in fetching an archive file.
#[derive(Debug, thiserror::Error)]
enum BackfillError {
    /// A request to a peer failed.
    #[error("node {peer}: {cause}")]
    Peer { peer: NodeId, cause: HistoryError },
    /// A downloaded file could not be adopted.
    #[error("node {peer} gave a file that cannot be used: {cause}")]
    File { peer: NodeId, cause: StoreError },
    /// An operation on this node's own archive failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The download could not be written to this node's disk.
    #[error("what was fetched cannot be written: {0}")]
    Disk(#[from] io::Error),
}

impl BackfillError {
    /// Whether this node is at fault, so that another peer's answer must not hide the error.
    fn is_local(&self) -> bool {
        match self {
            Self::Store(_) | Self::Disk(_) => true,
            Self::File { cause, .. } => cause.is_of_the_disk(),
            Self::Peer { .. } => false,
        }
    }
}

impl Backfill {
    /// Runs the task until `stopping` turns true.
    pub(crate) async fn run(self, mut stopping: watch::Receiver<bool>) {
        let mut turn = 0;
        loop {
            let working = async {
                tokio::time::sleep(PERIOD).await;
                while self.step(turn).await {}
            };
            tokio::select! {
                () = working => turn += 1,
                _ = stopping.wait_for(|stop| *stop) => return,
            }
        }
    }

    /// Extends the history backwards by one file. Returns whether it did.
    async fn step(&self, turn: usize) -> bool {
        match self.extended(turn).await {
            Ok(extended) => extended,
            Err(cause) => {
                tracing::warn!(%cause, "history cannot be fetched now");
                match &cause {
                    BackfillError::Store(own) if own.is_damage() => {
                        self.consensus.stop(own.to_string());
                    }
                    // A failed fsync is a fault of this node's disk, even if it happened while
                    // adopting a peer's file.
                    BackfillError::Store(own) | BackfillError::File { cause: own, .. }
                        if own.is_of_the_disk() =>
                    {
                        end_process()(&own.to_string());
                    }
                    _ => {}
                }
                false
            }
        }
    }

    async fn extended(&self, turn: usize) -> Result<bool, BackfillError> {
        let from = self.replica.store().history_from();
        // The history is complete: entry 0 never carries a command.
        if from <= 1 {
            return Ok(false);
        }
        let status = self.consensus.status();
        let mut peers: Vec<_> =
            status.members.into_keys().filter(|id| *id != status.node_id).collect();
        // Start with a different peer in each round, because one may lack a file that another has.
        let first = turn % peers.len().max(1);
        peers.rotate_left(first);
        let mut failed = None;
        for peer in peers {
            match self.fetch_before(peer, from).await {
                Ok(false) => {}
                Ok(true) => return Ok(true),
                Err(own) if own.is_local() => return Err(own),
                Err(cause) => failed = Some(cause),
            }
        }
        failed.map_or(Ok(false), Err)
    }

    /// Fetches and adopts the peer's file that covers the entry before `from`. Returns `false` if
    /// the peer has none, or the file exceeds a limit on size or disk space.
    async fn fetch_before(&self, peer: NodeId, from: u64) -> Result<bool, BackfillError> {
        let at_peer = |cause| BackfillError::Peer { peer, cause };
        let files = self.consensus.history_files(peer, from).await.map_err(at_peer)?;
        let holds = |name: HistoryName| name.first < from && name.through >= from - 1;
        let Some(file) = files.into_iter().find(|file| holds(file.name)) else { return Ok(false) };
        if file.bytes > FILE_BYTES + FILE_EXCESS_BYTES {
            tracing::warn!(peer, bytes = file.bytes, "an archive file of a peer is too large");
            return Ok(false);
        }
        // Count only the files from `from` on. Older files are separated from these by the missing
        // history, so queries cannot see them, and retention removes them first.
        let archive = self.replica.store().archive();
        let reached = archive.files().into_iter().filter(|file| file.first >= from);
        let here = reached.map(|file| file.bytes).sum::<u64>();
        if here + file.bytes > self.archive_bytes / 8 * EIGHTHS_FETCHED {
            tracing::debug!(from, "older history would exceed the retention");
            return Ok(false);
        }
        // Twice the size is needed, because adopting copies the download into a new file.
        if !self.space.fits(file.bytes.saturating_mul(2)) {
            tracing::debug!(from, "there is no room for older history");
            return Ok(false);
        }
        self.fetch(peer, file).await?;
        let (replica, name) = (Arc::clone(&self.replica), name(file.name));
        let adopting = move || {
            let archive = replica.store().archive();
            let path = archive.fetched_path(name);
            // Delete a download that cannot be adopted, so that the next attempt does not resume
            // it.
            archive.adopt(&path, from).inspect_err(|_| std::fs::remove_file(&path).unwrap_or(()))
        };
        let adopted = blocking(adopting).await?;
        let adopted = adopted.map_err(|cause| BackfillError::File { peer, cause })?;
        tracing::info!(peer, first = adopted.first, through = adopted.through, "fetched history");
        Ok(true)
    }

    /// Downloads a file, resuming any partial download.
    async fn fetch(&self, peer: NodeId, file: HistoryFile) -> Result<(), BackfillError> {
        let (replica, name) = (Arc::clone(&self.replica), name(file.name));
        let opening = move || {
            let archive = replica.store().archive();
            archive.forget_fetched(Some(name))?;
            let path = archive.fetched_path(name);
            let named = |cause| written(&path, cause);
            let (out, offset) = open(&path, file.bytes).map_err(named)?;
            Ok::<_, BackfillError>((path, out, offset))
        };
        let (path, mut out, mut offset) = blocking(opening).await??;
        let path = Arc::new(path);
        let (begun, first) = (Instant::now(), offset);
        while offset < file.bytes {
            let reading = self.consensus.history_bytes(peer, file.name, offset);
            let bytes = reading.await.map_err(|cause| BackfillError::Peer { peer, cause })?;
            if bytes.is_empty() {
                // The file is shorter than the peer announced. `adopt` reports the damage.
                break;
            }
            offset += bytes.len() as u64;
            let path = Arc::clone(&path);
            let writing = move || {
                let done = out.write_all(&bytes).map(|()| out);
                done.map_err(|cause| written(&path, cause))
            };
            out = blocking(writing).await??;
            let due = (offset - first) as f64 / BYTES_PER_SECOND_MAX as f64;
            tokio::time::sleep_until(begun + Duration::from_secs_f64(due)).await;
        }
        Ok(())
    }
}

/// Reads a peer's small file, and stops once it is longer than `bytes_max`.
async fn read_whole(
    consensus: &Consensus,
    peer: NodeId,
    name: HistoryName,
    bytes_max: usize,
) -> Result<Vec<u8>, HistoryError> {
    let mut bytes = Vec::new();
    loop {
        let part = consensus.history_bytes(peer, name, bytes.len() as u64).await?;
        bytes.extend_from_slice(&part);
        if part.len() < HISTORY_BYTES_MAX || bytes.len() > bytes_max {
            return Ok(bytes);
        }
    }
}

fn name(of: HistoryName) -> FileName {
    FileName { first: of.first, through: of.through }
}

fn written(path: &Path, cause: io::Error) -> BackfillError {
    BackfillError::Disk(io::Error::new(cause.kind(), format!("{}: {cause}", path.display())))
}

/// Opens a download for appending, and returns its current length. Starts over if it is longer than
/// the expected `bytes`.
fn open(path: &Path, bytes: u64) -> io::Result<(File, u64)> {
    let file = OpenOptions::new().append(true).create(true).open(path)?;
    let length = file.metadata()?.len();
    if length > bytes {
        file.set_len(0)?;
        return Ok((file, 0));
    }
    Ok((file, length))
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await.map_err(io::Error::other)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_sync_of_a_fetched_file_is_not_blamed_on_the_peer() {
        for (doing, is_local) in [("sync", true), ("read", false)] {
            let cause = io::Error::other("input/output error");
            let cause = StoreError::Io { doing, path: "archive".into(), cause };
            assert_eq!(BackfillError::File { peer: 2, cause }.is_local(), is_local, "{doing}");
        }
    }
}
