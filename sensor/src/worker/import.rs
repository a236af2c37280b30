//! Spools a capture's events exactly once, across restarts and crashes.
//!
//! Batches enter the spool atomically with a checkpoint: the number of batches taken from the file,
//! keyed by the hash of its content. After a restart the reader produces the same batches, and
//! those up to the checkpoint are skipped.

use std::fs::File;
use std::io::{self, Read, Seek};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Context;
use digest_io::IoWrapper;
use sha2::{Digest, Sha256};

use super::follow::ARCHIVES_MAX;
use super::{Kind, Source, Ward, WorkerError};
use crate::batch::Archive;
use crate::config::Speed;
use crate::intake::Intake;
use crate::reader::{Outlet, Read as Totals};
use crate::spool::{Spool, SpoolError};

/// The checkpoint of a file that was read to its end.
const COMPLETE: u64 = u64::MAX;

/// Bytes hashed between two checks for a stop request.
const HASH_STEP: u64 = 1 << 20;

/// A capture, opened before the sensor drops its privileges.
pub(crate) struct Import {
    path: PathBuf,
    file: File,
}

impl Import {
    pub(crate) fn open(path: &Path) -> anyhow::Result<Self> {
        let file =
            File::open(path).with_context(|| format!("{}: cannot be read", path.display()))?;
        anyhow::ensure!(file.metadata()?.is_file(), "{} is not a regular file", path.display());
        Ok(Self { path: path.to_owned(), file })
    }
}

impl Ward {
    /// Spools the part of the capture that no earlier run has spooled. Returns `None` if that is nothing.
    ///
    /// The batches of a paced replay depend on timing, so only its end is a checkpoint.
    pub(crate) fn import(
        &self,
        import: Import,
        speed: Speed,
        spool: &Spool,
    ) -> Result<Option<Totals>, WorkerError> {
        let Import { path, file } = import;
        let unreadable = |cause| WorkerError::Source(format!("{}: {cause}", path.display()));
        let Some(key) = self.checkpoint_key(&file).map_err(unreadable)? else { return Ok(None) };
        let stored = spool.marks(&key)?.pop().and_then(|(_, value)| value.try_into().ok());
        let skip = stored.map_or(0, u64::from_le_bytes);
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if skip == COMPLETE {
            tracing::info!(name, "capture skipped: it was imported before");
            return Ok(None);
        }
        let is_paced = speed != Speed::Max && skip == 0;
        let kind = if is_paced { Kind::File { path, speed } } else { Kind::Import(path) };
        let source = Source { name, kind, open: file.into() };
        let intake =
            Intake::new(spool.clone(), true, Arc::clone(&self.losses), Arc::clone(&self.stop));
        let mut outlet =
            Checkpointed { ward: self, intake, key, skip, seen: 0, pending: Vec::new() };
        let read = match is_paced {
            true => self.read(&source, &mut outlet.intake)?,
            false => self.read(&source, &mut outlet)?,
        };
        if outlet.commit(COMPLETE)? {
            tracing::info!(name = source.name, packets = read.frames, "capture imported");
        }
        Ok(Some(read))
    }

    /// Returns the checkpoint's key, made from the hash of the file's content, and rewinds the
    /// file. Returns `None` if the sensor stops first.
    fn checkpoint_key(&self, mut file: &File) -> io::Result<Option<Vec<u8>>> {
        let mut hash = IoWrapper(Sha256::new());
        while !self.is_stopped() {
            if io::copy(&mut file.take(HASH_STEP), &mut hash)? == 0 {
                file.rewind()?;
                return Ok(Some([b"capture ", &hash.0.finalize()[..]].concat()));
            }
        }
        Ok(None)
    }
}

struct Checkpointed<'a> {
    ward: &'a Ward,
    intake: Intake,
    key: Vec<u8>,
    /// The number of batches that earlier runs spooled.
    skip: u64,
    seen: u64,
    pending: Vec<Archive>,
}

impl Checkpointed<'_> {
    /// Stores the pending batches atomically with `checkpoint`. Once the sensor is stopping,
    /// discards them and returns false: a stopped reader closes its flows early, so its last
    /// batches differ from those of a full read.
    fn commit(&mut self, checkpoint: u64) -> Result<bool, SpoolError> {
        let batches = std::mem::take(&mut self.pending);
        let mark = (self.key.clone(), Some(checkpoint.to_le_bytes().to_vec()));
        Ok(!self.ward.is_stopped() && self.intake.commit(&batches, &[mark])?)
    }
}

impl Outlet for Checkpointed<'_> {
    type Error = SpoolError;

    fn take(&mut self, archive: Archive) -> Result<(), SpoolError> {
        self.seen += 1;
        if self.seen > self.skip {
            self.pending.push(archive);
        }
        if self.pending.len() < ARCHIVES_MAX { Ok(()) } else { self.settle() }
    }

    fn settle(&mut self) -> Result<(), SpoolError> {
        if self.pending.is_empty() { Ok(()) } else { self.commit(self.seen).map(drop) }
    }
}
