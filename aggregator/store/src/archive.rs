//! The event archive: immutable files that hold applied commands, byte for byte as in the log, with
//! their rows. Each file is indexed by tenant, site, sensor and device.
//!
//! [`Archive`] manages a node's files, and [`ArchiveFile`] describes one. [`ArchiveBackup`] is a
//! folder of copies outside the cluster. The [crate overview](crate) explains rows.
//!
//! # Guarantees
//!
//! - A file becomes part of the archive only after it is synced and renamed, because the Raft log
//!   may then be purged through its last entry.
//! - A node's files never overlap.
//! - A query never skips damaged data: it fails with an error that names the file and the offset.
//!
//! # Files
//!
//! | File | Job |
//! |---|---|
//! | `format.rs`, `table.rs` | The file layout and its subject index |
//! | `writer.rs`, `file.rs` | Writing and reading one file |
//! | `adopt.rs` | Exchanging files with peers |
//! | `backup.rs`, `gap.rs` | Backups, and placeholders for entries that a backup lacks |
//! | `suspect.rs` | Remembering a damaged file across a restart |

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use parking_lot::{Mutex, RwLock};
use wardmesh_common::space::Space;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::command::{Action, Command};

use self::file::SealedFile;
use self::writer::PartialFile;
use super::walk::Stretch;
use super::{CommandLog, EventQuery, Rows, StoreError};

mod adopt;
mod backup;
mod file;
mod format;
mod gap;
mod suspect;
mod table;
mod writer;

pub use adopt::FileName;
pub use backup::ArchiveBackup;

/// The size in bytes at which a file is sealed: large enough to keep files few, and small enough
/// that repeating a download is cheap.
pub const FILE_BYTES: u64 = 64 * 1024 * 1024;

/// The allowance for the bytes by which a file exceeds [`FILE_BYTES`]. The excess is its last
/// record and its indexes, which can enlarge a file of small records by about a fifth.
pub const FILE_EXCESS_BYTES: u64 = 16 * 1024 * 1024;

/// The most files kept open for reading. Each keeps its record offsets in memory, 32 bytes per
/// entry.
const OPEN_FILES_MAX: usize = 8;

/// A sealed archive file. It holds every command from `first` through `through`, except ticks. The
/// exception is a placeholder file, which covers entries that a restored backup lacked and holds
/// none of their commands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ArchiveFile {
    /// The file's path.
    pub path: PathBuf,
    /// The first log index.
    pub first: u64,
    /// The last log index.
    pub through: u64,
    /// The earliest observation time of its events, by the sensors' clocks.
    pub earliest: Timestamp,
    /// The latest observation time. Less than `earliest` if the file has no batches.
    pub latest: Timestamp,
    /// The file's length in bytes.
    pub bytes: u64,
}

/// Looks up an entry's rows by log index. They are a result of `apply`, and cannot be read from the
/// log.
pub(crate) type RowSource<'a> = &'a dyn Fn(u64) -> Result<Rows, StoreError>;

/// The files that one call of [`Archive::retain`] removed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Retired {
    /// The number of files.
    pub files: u64,
    /// Their total size in bytes.
    pub bytes: u64,
}

/// One node's archive files.
#[derive(Debug)]
pub struct Archive {
    folder: PathBuf,
    file_bytes: u64,
    /// Sorted by log index; they never overlap.
    files: RwLock<Vec<ArchiveFile>>,
    /// The gaps that placeholder files cover, including placeholders that retention has removed
    /// since startup.
    gaps: RwLock<Vec<gap::Gap>>,
    /// Cache of open files, the most recently used last.
    open: Mutex<VecDeque<Arc<SealedFile>>>,
    /// Serialises adding and removing files.
    changing: Mutex<()>,
    /// The first entry that may be copied from the log; see [`Archive::skip_to`].
    floor: AtomicU64,
    /// Monitors the volume's free space, once [`Archive::watch`] was called.
    space: OnceLock<Arc<Space>>,
}

impl Archive {
    /// Opens the archive in `folder`, which is created if needed.
    ///
    /// Removes unfinished files and obsolete downloads. Checks the header, directory, record
    /// offsets and footer of every sealed file, and fully verifies the file that was last found
    /// damaged, if any.
    ///
    /// # Errors
    /// [`StoreError::Corrupt`] or [`StoreError::Misplaced`] for a file that must not be used,
    /// [`StoreError::Io`].
    pub fn open(folder: &Path) -> Result<Self, StoreError> {
        Self::with_file_bytes(folder, FILE_BYTES)
    }

    pub(crate) fn with_file_bytes(folder: &Path, file_bytes: u64) -> Result<Self, StoreError> {
        let failed = StoreError::io("read", folder);
        std::fs::create_dir_all(folder).map_err(StoreError::io("create", folder))?;
        // The log is purged through archived entries, so the archive folder and its parent must
        // survive a crash too.
        folder.ancestors().skip(1).take(2).try_for_each(writer::sync_folder)?;
        let mut files = Vec::new();
        for entry in std::fs::read_dir(folder).map_err(&failed)? {
            let path = entry.map_err(&failed)?.path();
            let extension = path.extension().and_then(|extension| extension.to_str());
            if extension == Some(writer::PARTIAL_EXTENSION) {
                std::fs::remove_file(&path).map_err(StoreError::io("remove", &path))?;
            } else if extension == Some(file::EXTENSION) {
                files.push(open_named(&path)?);
            }
        }
        files.sort_by_key(|file| file.first);
        suspect::verify_marked(folder)?;
        adopt::remove_obsolete_downloads(folder, &files)?;
        let overlap = files.windows(2).find(|pair| matches!(pair, [a, b] if b.first <= a.through));
        if let Some([_, file]) = overlap {
            let (path, what) = (file.path.clone(), "another file holds the same entries");
            return Err(StoreError::Misplaced { path, what });
        }
        Ok(Self {
            folder: folder.to_owned(),
            file_bytes,
            gaps: RwLock::new(files.iter().filter_map(gap::Gap::of).collect()),
            files: RwLock::new(files),
            open: Mutex::default(),
            changing: Mutex::default(),
            floor: AtomicU64::new(0),
            space: OnceLock::new(),
        })
    }

    /// From now on, [`Self::append`] refuses to start a file that would use the volume's reserved
    /// space.
    pub(crate) fn watch(&self, space: Arc<Space>) {
        // An archive never changes its volume, so a second call is ignored.
        let _ = self.space.set(space);
    }

    /// Estimates the bytes needed to archive through `through`. Returns 0 if those entries are
    /// archived, and otherwise the size of the whole unarchived log, doubled to allow for rows.
    pub(crate) fn unarchived_bytes(&self, through: u64, log: &dyn CommandLog) -> u64 {
        let next = self.next(log);
        if next > through { 0 } else { log.bytes_from(next).saturating_mul(2) }
    }

    /// The next entry to archive.
    fn next(&self, log: &dyn CommandLog) -> u64 {
        let next = self.archived_through().map_or(0, |archived| archived.saturating_add(1));
        next.max(log.first()).max(self.floor.load(Ordering::Acquire))
    }

    /// Fails with [`StoreError::Full`] if the next file's estimated size does not fit above the
    /// volume's reserve. Always succeeds until [`Self::watch`] is called.
    fn check_free_space(&self, through: u64, log: &dyn CommandLog) -> Result<(), StoreError> {
        let most = self.file_bytes.saturating_add(FILE_EXCESS_BYTES);
        let bytes = self.unarchived_bytes(through, log).min(most);
        if self.space.get().is_none_or(|space| space.fits(bytes)) {
            return Ok(());
        }
        Err(StoreError::Full { path: self.folder.clone(), bytes })
    }

    /// Makes [`Self::append`] skip the entries below `first`, which a restored snapshot covers. The
    /// log may still hold some of them, but this node does not know their rows.
    pub(crate) fn skip_to(&self, first: u64) {
        let _changing = self.changing.lock();
        self.floor.fetch_max(first, Ordering::AcqRel);
    }

    /// The sealed files in log order. Peers may fetch any of them.
    #[must_use]
    pub fn files(&self) -> Vec<ArchiveFile> {
        self.files.read().clone()
    }

    /// The last archived log index, through which the log may be purged. `None` if there are no
    /// files.
    #[must_use]
    pub fn archived_through(&self) -> Option<u64> {
        self.files.read().last().map(|file| file.through)
    }

    /// The first log index of the unbroken run of files that ends at
    /// [`archived_through`](Self::archived_through).
    #[must_use]
    pub fn history_from(&self) -> Option<u64> {
        let files = self.files.read();
        let mut first = files.last()?.first;
        for file in files.iter().rev().skip(1) {
            if file.through.checked_add(1) != Some(first) {
                break;
            }
            first = file.first;
        }
        Some(first)
    }

    /// The total size of all files in bytes.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.files.read().iter().map(|file| file.bytes).sum()
    }

    /// Copies the unarchived entries through `through` from the log into sealed files, and returns
    /// the last archived index. Ticks are left out: they carry only the time, which every other
    /// command also carries.
    ///
    /// After a snapshot from another node, the next available entry may lie beyond the archive's
    /// end. The new file then starts at that entry, and no file covers the entries in between.
    ///
    /// # Errors
    /// [`StoreError::Full`] if the next file would not fit, or any other [`StoreError`]. Files
    /// sealed before the error are kept, and the next call resumes after them.
    pub(crate) fn append(
        &self,
        through: u64,
        log: &dyn CommandLog,
        rows: RowSource<'_>,
    ) -> Result<Option<u64>, StoreError> {
        let _changing = self.changing.lock();
        loop {
            let (archived, next) = (self.archived_through(), self.next(log));
            if next > through || archived == Some(u64::MAX) {
                return Ok(archived);
            }
            self.check_free_space(through, log)?;
            let written = self.write(next, through, log, rows).and_then(|path| open_named(&path));
            let file = written.inspect_err(|_| writer::discard(&self.folder, next))?;
            self.files.write().push(file);
        }
    }

    /// Writes one file that starts at `first`, and ends at `through` or at the size limit.
    fn write(
        &self,
        first: u64,
        through: u64,
        log: &dyn CommandLog,
        rows: RowSource<'_>,
    ) -> Result<PathBuf, StoreError> {
        let mut partial = PartialFile::begin(&self.folder, first)?;
        for index in first..=through {
            let bytes = log.read(index).map_err(|cause| StoreError::Log { index, cause })?;
            if let Some(bytes) = bytes {
                let decoded = Command::decode(bytes.clone());
                let command = decoded
                    .map_err(|cause| StoreError::Entry { index, cause: cause.to_string() })?;
                if command.action != Action::Tick {
                    partial.append(index, &rows(index)?, &bytes)?;
                }
            }
            if partial.len() >= self.file_bytes {
                return partial.seal(index);
            }
        }
        partial.seal(through)
    }

    /// Reads the command at a log index and verifies its checksum. Returns `None` if no command is
    /// archived there.
    ///
    /// # Errors
    /// [`StoreError::Corrupt`] if the file is damaged, or [`StoreError::Io`].
    pub fn read(&self, index: u64) -> Result<Option<Bytes>, StoreError> {
        self.look_up(index, SealedFile::command)
    }

    /// Reads the rows of the entry at a log index and verifies their checksum. Returns `None` if no
    /// command is archived there, as for a tick.
    ///
    /// # Errors
    /// As [`read`](Self::read), or [`StoreError::Entry`] if the rows cannot be decoded.
    pub(crate) fn rows(&self, index: u64) -> Result<Option<Rows>, StoreError> {
        self.look_up(index, SealedFile::rows)
    }

    fn look_up<T>(
        &self,
        index: u64,
        read: impl Fn(&SealedFile, usize) -> Result<T, StoreError>,
    ) -> Result<Option<T>, StoreError> {
        let Some(file) = self.file_from(index).filter(|file| file.first <= index) else {
            return Ok(None);
        };
        let read = |file: &SealedFile| file.find(index)?.map(|at| read(file, at)).transpose();
        let found = self.opened(&file.path).and_then(|file| file.map_or(Ok(None), |it| read(&it)));
        found.inspect_err(|cause| self.suspect(cause))
    }

    /// The file that covers `index`, or else the first file after it.
    pub fn file_from(&self, index: u64) -> Option<ArchiveFile> {
        let files = self.files.read();
        files.get(files.partition_point(|file| file.through < index)).cloned()
    }

    /// Searches one file for entries from log index `from` on that may match `query`. The file is
    /// the one that covers `from`, or else the next one. Returns `None` if there is no such file.
    pub(crate) fn search(
        &self,
        from: u64,
        query: &EventQuery,
    ) -> Result<Option<Stretch>, StoreError> {
        let Some(summary) = self.file_from(from) else { return Ok(None) };
        let next = summary.through.saturating_add(1);
        let asked = query.covers(summary.earliest, summary.latest);
        let file = if asked { self.opened(&summary.path)? } else { None };
        let Some(file) = file else { return Ok(Some(Stretch::none(next))) };
        let mut records = file.about(query.subject())?;
        let places = if records.is_empty() { &[] } else { file.entries()? };
        // Keep a record number that is out of range, so that reading it reports the damage.
        records.retain(|record| {
            places.get(*record as usize).is_none_or(|place| {
                let latest = Timestamp::from_nanos(place.latest);
                place.index >= from && query.covers(Timestamp::EPOCH, latest)
            })
        });
        let entries = records.into_iter().map(move |record| file.entry(record as usize));
        Ok(Some(Stretch { opened: true, next, entries: Box::new(entries) }))
    }

    fn holds(&self, path: &Path) -> bool {
        self.files.read().iter().any(|file| file.path == path)
    }

    /// Opens a file through the cache. Returns `None` if retention has just removed it.
    fn opened(&self, path: &Path) -> Result<Option<Arc<SealedFile>>, StoreError> {
        let mut open = self.open.lock();
        let found = open.iter().position(|file| file.summary.path == path);
        let file = match found.and_then(|position| open.remove(position)) {
            Some(file) => file,
            None => match SealedFile::open(path) {
                Ok(file) => Arc::new(file),
                Err(error) if error.is_not_found() && !self.holds(path) => return Ok(None),
                Err(error) => return Err(error),
            },
        };
        while open.len() >= OPEN_FILES_MAX {
            open.pop_front();
        }
        open.push_back(Arc::clone(&file));
        Ok(Some(file))
    }

    /// Removes the oldest files until the archive fits in `bytes_max`. Always keeps the newest
    /// file.
    ///
    /// # Errors
    /// [`StoreError::Io`]. Files removed before the error stay removed.
    pub fn retain(&self, bytes_max: u64) -> Result<Retired, StoreError> {
        let _changing = self.changing.lock();
        let mut retired = Retired::default();
        while let Some(file) = self.excess(bytes_max) {
            // Unlist the file before deleting it, so that a reader does not mistake the missing
            // file for an error.
            self.files.write().retain(|kept| kept.first != file.first);
            self.open.lock().retain(|open| open.summary.path != file.path);
            std::fs::remove_file(&file.path).map_err(StoreError::io("remove", &file.path))?;
            retired.files += 1;
            retired.bytes += file.bytes;
        }
        if retired.files > 0 {
            writer::sync_folder(&self.folder)?;
        }
        Ok(retired)
    }

    fn excess(&self, bytes_max: u64) -> Option<ArchiveFile> {
        let files = self.files.read();
        let bytes: u64 = files.iter().map(|file| file.bytes).sum();
        let oldest = files.first().filter(|_| files.len() > 1)?;
        (bytes > bytes_max).then(|| oldest.clone())
    }
}

/// Opens a file, and checks its record offsets and that its name matches its log range.
fn open_named(path: &Path) -> Result<ArchiveFile, StoreError> {
    let file = SealedFile::open(path)?;
    file.entries()?;
    let summary = file.summary;
    let name = file::name(summary.first, summary.through);
    if path.file_name().is_none_or(|actual| actual.to_str() != Some(&name)) {
        let what = "its name is not that of its contents";
        return Err(StoreError::Misplaced { path: path.to_owned(), what });
    }
    Ok(summary)
}

#[cfg(test)]
mod tests;
