//! The Raft log on disk: openraft's log storage, implemented on raft-log's chunk files.
//!
//! [`LogStore`] appends, truncates, purges and reads entries, and stores the vote. `record` defines
//! the bytes on disk, `reader` reads entries, `tail` repairs a torn write at startup, and `mark`
//! records the synced length to detect a lost tail.
//!
//! No write is reported as durable before its fsync. A failed write or fsync ends the process
//! through [`Fatal`], because the disk's contents are then unknown. The exception is a write of the
//! length marker that finds the disk full. The store never purges on its own: `consensus/purge.rs`
//! decides on compaction.

use std::io::{self, ErrorKind};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use openraft::storage::{IOFlushed, LogState, RaftLogStorage};
use parking_lot::{Mutex, RwLock};
use raft_log::RaftLog;
use raft_log::api::raft_log_writer::RaftLogWriter;
use wardmesh_common::fault::{Fault, planted};
use wardmesh_common::space::{Level, Space, is_full};

use super::codec::LOG_ID_LENGTH;
use super::types::{Entry, LogId, TypeConfig, Vote};
use super::{REPLACE, folder};

mod commands;
mod mark;
mod reader;
mod record;
mod tail;
#[cfg(test)]
mod tests;

pub use reader::{READ_BYTES_MAX, Stored};

use mark::Mark;
use record::{Ballot, FlushWaiter, Flushed, Id, Record, Types};

/// The size at which a chunk file is closed, in bytes; its last record may exceed it. The open
/// chunk stays in memory, and a purge frees only whole chunks.
const CHUNK_SIZE_MAX: usize = 32 << 20;
/// The size of the read buffer for replaying the log when it is opened, in bytes. raft-log's
/// default is 64 MiB.
const READ_BUFFER_SIZE: usize = 1 << 20;
/// The bytes of payloads to cache for replication and apply. The open chunk's payloads count
/// towards this limit but are never evicted, so the cache can exceed it.
const CACHE_CAPACITY: usize = 32 << 20;
/// The entries to cache: more than fit in a chunk. raft-log 0.4.6 can evict an entry that replaced a
/// truncated one, and cannot read it again while its chunk is open.
const CACHE_ENTRIES_MAX: usize = CHUNK_SIZE_MAX / LOG_ID_LENGTH;
/// The bytes of encoded records that may be queued for the disk before a write blocks.
const FLUSH_QUEUE_MAX: usize = 32 << 20;
/// How long a flush waits for more writes to share its fsync. With zero, raft-log syncs each write
/// separately, even if several are already queued.
///
/// Measured per entry of 64 KiB: sequential appends take 0.42 ms (0.30 ms with zero, 1.40 ms with
/// the default of 1 ms), and pipelined appends 0.05 ms (0.21 ms with zero).
const FLUSH_BATCH_WAIT: Duration = Duration::from_micros(100);

/// The exit code after a disk failure: `EX_IOERR` of sysexits.h.
const EXIT_IO: i32 = 74;

/// A handler that is called with the reason when the disk fails or stored data is found damaged. In
/// production it does not return.
pub type Fatal = Arc<dyn Fn(&str) + Send + Sync>;

/// A handler that logs the reason and exits. After a failed fsync the disk's contents are unknown,
/// and a retry may report success without having written anything.
#[must_use]
pub fn end_process() -> Fatal {
    Arc::new(|reason| {
        let next = "the next start checks every record before it takes part, and waits for room \
                    where there is none";
        // Other threads run until the exit completes. This reentrant lock keeps the reason the last
        // log line.
        let _log = io::stderr().lock();
        tracing::error!(reason, next, "the node cannot go on and ends");
        std::process::exit(EXIT_IO)
    })
}

/// A handle on the Raft log. Clones share the same log.
#[derive(Clone)]
pub struct LogStore {
    log: Arc<RwLock<RaftLog<Types>>>,
    mark: Arc<Mutex<Mark>>,
    fatal: Fatal,
    /// The volume's free space, if it is monitored.
    space: Option<Arc<Space>>,
}

impl LogStore {
    /// Opens the log in `folder`, creating it if needed. Blocking: every retained byte is read and
    /// checked.
    ///
    /// # Errors
    /// Any I/O error; `WouldBlock` if another process has the log open; `InvalidData` with file and
    /// offset if the log is damaged.
    pub fn open(folder: &Path, fatal: Fatal) -> io::Result<Self> {
        folder::make(folder)?;
        let config = settings(folder, CHUNK_SIZE_MAX)?;
        Self::open_with(config, fatal)
    }

    fn open_with(config: raft_log::Config, fatal: Fatal) -> io::Result<Self> {
        let (mark, marked) = Mark::open(Path::new(&config.wal.dir))
            .map_err(|error| io::Error::new(error.kind(), format!("{error}; {REPLACE}")))?;
        tail::mend(&config, marked)?;
        let config = Arc::new(config);
        let log = RaftLog::open(Arc::clone(&config)).map_err(|error| match error.kind() {
            ErrorKind::InvalidData | ErrorKind::UnexpectedEof | ErrorKind::Other => {
                tail::damaged_somewhere(&config, &error)
            }
            _ => error,
        })?;
        let (log, mark) = (Arc::new(RwLock::new(log)), Arc::new(Mutex::new(mark)));
        let store = Self { log, mark, fatal, space: None };
        store.sync()?;
        let Range { start, end } = store.kept();
        let bytes = store.size_on_disk();
        tracing::info!(
            from = start,
            to = end,
            bytes,
            "every record of the Raft log was read and is whole"
        );
        Ok(store)
    }

    /// Syncs the log and records its length in a marker file, so that the next start can tell lost
    /// data from data that was never written. Does nothing if the log has not grown or the volume
    /// is completely full. Blocking.
    ///
    /// # Errors
    /// Any I/O error. `fatal` is called first, unless the marker only lacked disk space.
    pub fn mark(&self) -> io::Result<()> {
        let mut mark = self.mark.lock();
        let end = self.log.read().stat().open_chunk.global_end;
        if self.is_spent() || !mark.is_before(end) {
            return Ok(());
        }
        self.sync()?;
        mark.write(end).inspect_err(|error| {
            // A full disk is not fatal here: a later call writes the marker.
            if !is_full(error) {
                let what = "how long the Raft log is cannot be written to disk";
                (self.fatal)(&format!("{what}: {error}"));
            }
        })
    }

    /// Handles a read error. Damage is reported with its file and offset and ends the process,
    /// because a damaged log must not be served. Other errors are returned unchanged.
    fn misread(&self, index: u64, error: io::Error) -> io::Error {
        if !matches!(error.kind(), ErrorKind::InvalidData | ErrorKind::UnexpectedEof) {
            return error;
        }
        let located = tail::damaged_somewhere(self.log.read().config(), &error);
        (self.fatal)(&format!("entry {index} cannot be read: {located}"));
        located
    }

    /// Attaches the volume's space monitor. While the volume is completely full, the log skips
    /// writes that can wait: the commit index and the length marker.
    #[must_use]
    pub fn on(self, space: Arc<Space>) -> Self {
        Self { space: Some(space), ..self }
    }

    fn is_spent(&self) -> bool {
        self.space.as_ref().is_some_and(|space| space.level() == Level::Spent)
    }

    /// Whether `folder` holds a log that has been opened before. Opening creates the first chunk
    /// file and syncs the folder, before any vote or entry is acknowledged. Blocking.
    ///
    /// # Errors
    /// Any I/O error.
    pub fn is_in(folder: &Path) -> io::Result<bool> {
        let entries = match std::fs::read_dir(folder) {
            Ok(entries) => entries,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
            Err(error) => return Err(error),
        };
        let paths = entries.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
        Ok(paths.iter().any(|path| path.extension().is_some_and(|extension| extension == "wal")))
    }

    /// Whether anything was written: a vote or an entry.
    #[must_use]
    pub(crate) fn is_begun(&self) -> bool {
        let log = self.log.read();
        log.log_state().vote().is_some() || log.log_state().last().is_some()
    }

    /// Estimates the bytes of the entries from `index` on, from the average entry size.
    #[must_use]
    pub fn bytes_from(&self, index: u64) -> u64 {
        let Range { start, end } = self.kept();
        let (all, asked) = (end.saturating_sub(start), end.saturating_sub(index.max(start)));
        let bytes = u128::from(self.size_on_disk()) * u128::from(asked) / u128::from(all.max(1));
        u64::try_from(bytes).unwrap_or(u64::MAX)
    }

    /// Indexes of the entries that are kept; empty if there are none.
    #[must_use]
    pub fn kept(&self) -> Range<u64> {
        let log = self.log.read();
        let state = log.log_state();
        let next = |id: Option<&Id>| id.map_or(0, |id| id.0.index + 1);
        next(state.purged())..next(state.last())
    }

    /// Bytes of the chunk files.
    #[must_use]
    pub fn size_on_disk(&self) -> u64 {
        self.log.read().on_disk_size()
    }

    /// Waits until all that was written is on disk. Blocking.
    ///
    /// # Errors
    /// Any I/O error. If a write or the fsync failed, `fatal` is called first.
    pub fn sync(&self) -> io::Result<()> {
        let (sender, receiver) = std::sync::mpsc::sync_channel(1);
        self.flush(FlushWaiter::Thread(sender))?;
        receiver.recv().map_err(io::Error::other)?
    }

    /// Saves and syncs a vote, for use before openraft takes over the log. Blocking.
    ///
    /// # Errors
    /// As for [`LogStore::sync`].
    pub(crate) fn vote(&self, vote: Vote) -> io::Result<()> {
        self.write(|log| log.save_vote(Ballot(vote)))?;
        self.sync()
    }

    /// Runs a write on the log. An error ends the process, because openraft could not continue
    /// either.
    fn write<T>(&self, write: impl FnOnce(&mut RaftLog<Types>) -> io::Result<T>) -> io::Result<T> {
        let result = write(&mut self.log.write());
        result.inspect_err(|error| {
            (self.fatal)(&format!("the Raft log cannot be written: {error}"));
        })
    }

    fn flush(&self, waiter: FlushWaiter) -> io::Result<()> {
        let callback = Flushed { waiter, fatal: Arc::clone(&self.fatal) };
        self.write(|log| log.flush(!planted(Fault::SyncSkipped), Some(callback)))
    }

    async fn durable(&self) -> io::Result<()> {
        let (sender, receiver) = tokio::sync::oneshot::channel();
        self.flush(FlushWaiter::Task(sender))?;
        receiver.await.map_err(io::Error::other)?
    }
}

fn settings(folder: &Path, chunk_size: usize) -> io::Result<raft_log::Config> {
    let folder = folder.to_str().ok_or_else(|| {
        let message = format!("the folder {} is not UTF-8", folder.display());
        io::Error::new(io::ErrorKind::InvalidInput, message)
    })?;
    let mut config = raft_log::Config::new(folder);
    config.wal.chunk_max_size = Some(chunk_size);
    config.wal.read_buffer_size = Some(READ_BUFFER_SIZE);
    config.wal.truncate_incomplete_record = Some(false);
    config.wal.flush_batch_wait = Some(FLUSH_BATCH_WAIT);
    config.wal.flush_queue_max_bytes = Some(FLUSH_QUEUE_MAX);
    config.log_cache_max_items = Some(CACHE_ENTRIES_MAX);
    config.log_cache_capacity = Some(CACHE_CAPACITY);
    Ok(config)
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<TypeConfig>> {
        let log = self.log.read();
        let state = log.log_state();
        Ok(LogState {
            last_purged_log_id: state.purged().map(|id| id.0),
            last_log_id: state.last().map(|id| id.0),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        if planted(Fault::VoteNotSaved) {
            return Ok(());
        }
        self.write(|log| log.save_vote(Ballot(*vote)))?;
        self.durable().await
    }

    /// Writes the commit index without syncing; the next append's sync covers it. If a crash loses
    /// it, the node learns of the latest commits from its peers. Skips the write while the volume
    /// is completely full.
    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        let Some(id) = committed.map(Id).filter(|_| !self.is_spent()) else { return Ok(()) };
        self.write(|log| {
            let state = log.log_state();
            // Skip an index that is already saved or is past the log's end. The latter can happen
            // after a snapshot is installed, and the snapshot then records the index.
            if Some(&id) <= state.committed() || Some(&id) > state.last() {
                return Ok(());
            }
            log.commit(id)?;
            log.flush(false, None)
        })
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.log.read().log_state().committed().map(|id| id.0))
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<TypeConfig>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + Send,
        I::IntoIter: Send,
    {
        let records = entries.into_iter().map(|e| Ok((Id(e.log_id), Record::of(&e.payload)?)));
        let records = records.collect::<io::Result<Vec<_>>>()?;
        self.write(|log| log.append(records))?;
        self.flush(FlushWaiter::Raft(callback))
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        let next = last.map_or(0, |id| id.index.saturating_add(1));
        if next >= self.kept().end {
            return Ok(());
        }
        self.write(|log| log.truncate(next))?;
        self.durable().await
    }

    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        self.write(|log| log.purge(Id(upto)))?;
        // Do not wait for the sync: that would stall openraft, and chunk files are deleted only
        // after the purge is on disk.
        self.flush(FlushWaiter::Task(tokio::sync::oneshot::channel().0))
    }
}
