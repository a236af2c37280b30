//! The log as a source of committed commands for the event store.

use std::io;

use bytes::Bytes;
use wardmesh_domain::command_log::CommandLog;

use super::LogStore;

impl CommandLog for LogStore {
    fn read(&self, index: u64) -> io::Result<Option<Bytes>> {
        if !self.kept().contains(&index) {
            // An entry of Raft's own and one that is not here are different answers.
            return Err(io::ErrorKind::NotFound.into());
        }
        let stored = Self::read(self, index)?;
        Ok(stored.filter(|stored| stored.is_command()).map(|stored| stored.bytes().clone()))
    }

    fn first(&self) -> u64 {
        self.kept().start
    }

    fn bytes_from(&self, index: u64) -> u64 {
        Self::bytes_from(self, index)
    }
}
