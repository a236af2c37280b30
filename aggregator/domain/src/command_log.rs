//! Read access to committed commands. The Raft log implements it, and the event store reads through it.

use std::io;

use bytes::Bytes;

/// Where committed commands can be read back by log index: the Raft log.
pub trait CommandLog: Send + Sync {
    /// The bytes of `Command::encode` at a log index; `None` for an entry of Raft's own.
    ///
    /// # Errors
    /// `NotFound` where the log has no such entry, purged or not yet written: the archive must
    /// never take that for an entry without a command. Others where the log cannot be read.
    fn read(&self, index: u64) -> io::Result<Option<Bytes>>;

    /// The first log index that is not purged.
    fn first(&self) -> u64;

    /// Bytes of the entries from an index on, about.
    fn bytes_from(&self, index: u64) -> u64;
}
