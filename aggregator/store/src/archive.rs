//! The event archive: immutable files with the log's bytes of applied commands and their rows, indexed by device.
//!
//! The Raft log is purged only through what is archived here, so a file counts only once it is
//! synced and renamed. Damage is an error that names file and offset; nothing is ever skipped.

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

/// A file is sealed when it has as many bytes: large enough to be few, small enough to fetch anew.
pub const FILE_BYTES: u64 = 64 * 1024 * 1024;

/// What a file may be longer than that, bytes: its last entry with its rows, and what finds its records,
/// up to a fifth where they are small.
pub const FILE_EXCESS_BYTES: u64 = 16 * 1024 * 1024;

/// Files kept open for reading, each with its records' places (32 bytes an entry) in memory.
const OPEN_FILES_MAX: usize = 8;

/// A sealed file and the log indexes that it answers for, without gaps to either side of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ArchiveFile {
    /// Where it lies.
    pub path: PathBuf,
    /// The first log index.
    pub first: u64,
    /// The last log index.
    pub through: u64,
    /// The earliest time at which anything in it was observed, by the sensors' clocks.
    pub earliest: Timestamp,
    /// The latest one; before the earliest where there is nothing.
    pub latest: Timestamp,
    /// Its length, bytes.
    pub bytes: u64,
}

/// Gives the rows of an entry's applied batches, which apply alone knows.
pub(crate) type RowSource<'a> = &'a dyn Fn(u64) -> Result<Rows, StoreError>;

/// What retention removed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Retired {
    /// Files.
    pub files: u64,
    /// Bytes of them.
    pub bytes: u64,
}

/// The files of one node.
#[derive(Debug)]
pub struct Archive {
    folder: PathBuf,
    file_bytes: u64,
    /// Sorted by log index; they never overlap.
    files: RwLock<Vec<ArchiveFile>>,
    /// The placeholders among them, and those that retention has removed since the start.
    gaps: RwLock<Vec<gap::Gap>>,
    /// The last used at the back.
    open: Mutex<VecDeque<Arc<SealedFile>>>,
    /// Held by whoever adds or removes files.
    changing: Mutex<()>,
    /// The first entry that may be copied from the log; see [`Archive::go_on_from`].
    floor: AtomicU64,
    /// The room on its volume, where that is watched.
    space: OnceLock<Arc<Space>>,
}

impl Archive {
    /// Opens a folder, makes it where there is none, removes unfinished files, also fetched ones that
    /// would bring nothing any more, and checks the header, directory, places and footer of all others.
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
        // The log is purged through what is archived: the folders must last as well.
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
        suspect::look_at(folder)?;
        adopt::forget_useless(folder, &files)?;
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

    /// From now on begins no file that does not fit on the volume above its reserve.
    pub(crate) fn watch(&self, space: Arc<Space>) {
        // Only the first counts: an archive stays on its volume.
        let _ = self.space.set(space);
    }

    /// Bytes that archiving the log through `through` would write, about: commands and as much for
    /// their rows.
    pub(crate) fn lacks_bytes(&self, through: u64, log: &dyn CommandLog) -> u64 {
        let next = self.next(log);
        if next > through { 0 } else { log.bytes_from(next).saturating_mul(2) }
    }

    /// The first entry that is not archived and can be.
    fn next(&self, log: &dyn CommandLog) -> u64 {
        let next = self.archived_through().map_or(0, |archived| archived.saturating_add(1));
        next.max(log.first()).max(self.floor.load(Ordering::Acquire))
    }

    /// That the next file fits.
    fn room_for(&self, through: u64, log: &dyn CommandLog) -> Result<(), StoreError> {
        let most = self.file_bytes.saturating_add(FILE_EXCESS_BYTES);
        let bytes = self.lacks_bytes(through, log).min(most);
        if self.space.get().is_none_or(|space| space.fits(bytes)) {
            return Ok(());
        }
        Err(StoreError::Full { path: self.folder.clone(), bytes })
    }

    /// Entries below `first` came with a snapshot from another node: what the log still has of them
    /// is not copied, since their rows are not known here.
    pub(crate) fn go_on_from(&self, first: u64) {
        let _changing = self.changing.lock();
        self.floor.fetch_max(first, Ordering::AcqRel);
    }

    /// The sealed files, by log index: what a peer may fetch.
    #[must_use]
    pub fn files(&self) -> Vec<ArchiveFile> {
        self.files.read().clone()
    }

    /// The last log index that is archived: the log may be purged through it.
    #[must_use]
    pub fn archived_through(&self) -> Option<u64> {
        self.files.read().last().map(|file| file.through)
    }

    /// The first log index from which on every applied command is here, up to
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

    /// Bytes of all files.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.files.read().iter().map(|file| file.bytes).sum()
    }

    /// Copies applied entries from the log, those after the last archived one through `through`,
    /// and seals what it wrote. Ticks are passed over: time is in every other command as well.
    ///
    /// After a snapshot from another node the log may begin later; then so does the new file.
    ///
    /// # Errors
    /// [`StoreError`], [`StoreError::Full`] before a file that would not fit; what was sealed before
    /// it stays, and the next call goes on from there.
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
            self.room_for(through, log)?;
            let written = self.write(next, through, log, rows).and_then(|path| open_named(&path));
            let file = written.inspect_err(|_| writer::discard(&self.folder, next))?;
            self.files.write().push(file);
        }
    }

    /// Writes one file from `first` on, no further than `through`.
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

    /// The bytes of the command at a log index, checked; `None` where none is archived.
    ///
    /// # Errors
    /// [`StoreError::Corrupt`] where they do not hold, [`StoreError::Io`].
    pub fn read(&self, index: u64) -> Result<Option<Bytes>, StoreError> {
        self.look_up(index, SealedFile::command)
    }

    /// The rows of the batches that were applied at a log index, checked; `None` where nothing of it
    /// is archived.
    ///
    /// # Errors
    /// As [`read`](Self::read).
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

    /// The first file that answers for an entry or a later one.
    #[doc(hidden)]
    pub fn file_from(&self, index: u64) -> Option<ArchiveFile> {
        let files = self.files.read();
        files.get(files.partition_point(|file| file.through < index)).cloned()
    }

    /// The next file from an entry on and what of it a query may want; `None` behind the last one.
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
        // One that is not there is an error once it is read.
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

    /// Opens a file; `None` where retention was faster.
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

    /// Removes whole files, the oldest first, until all together have at most `bytes_max` bytes or one is
    /// left.
    ///
    /// # Errors
    /// [`StoreError::Io`]; files that were removed before it stay removed.
    pub fn retain(&self, bytes_max: u64) -> Result<Retired, StoreError> {
        let _changing = self.changing.lock();
        let mut retired = Retired::default();
        while let Some(file) = self.excess(bytes_max) {
            // First out of sight, then off the disk: a reader never meets a file that has gone.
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

/// Opens a file, whose name must be that of its contents.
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
