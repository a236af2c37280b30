//! Snapshots on disk, one file each. A file is complete or absent, and the newest two are kept.
//!
//! [`Snapshots`] manages the folder, [`SnapshotFile`] reads one snapshot, and [`Incoming`] is a
//! snapshot that is still being received. `format` defines the bytes.
//!
//! A snapshot is written under a temporary name, synced and renamed, and then its folder is synced.
//! If the newest snapshot is unreadable, opening fails. Falling back to an older one could silently
//! lose entries that have been purged from the log.

use std::fs::{self, File};
use std::io::{self, BufReader, Read};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use parking_lot::Mutex;
use wardmesh_common::offload;

use super::types::{LeaderId, LogId, Snapshot, SnapshotMeta};
use super::{REPLACE, folder};

mod format;
mod incoming;
#[cfg(test)]
mod tests;

pub use incoming::Incoming;

use incoming::Partial;

/// The number of snapshots to keep: the newest, and the one before it in case the newest file is
/// removed. The older one helps only while the log still has the entries after it.
const KEPT: usize = 2;
/// The file extension of a complete snapshot.
const COMPLETE: &str = "snapshot";
/// The file extension of an incomplete snapshot.
const PARTIAL: &str = "partial";

/// A complete snapshot file, open for reading. It stays readable after a later snapshot replaces
/// it.
#[derive(Clone, Debug)]
pub struct SnapshotFile {
    path: PathBuf,
    file: Arc<File>,
    length: u64,
    /// Set while the file has its temporary name, until `Snapshots::keep` renames it. Dropping the
    /// last clone deletes the file under that name.
    partial: Option<Arc<Partial>>,
}

impl SnapshotFile {
    /// The file's length, in bytes.
    #[must_use]
    pub fn length(&self) -> u64 {
        self.length
    }

    /// The file's path. The file may have been deleted since it was opened.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Reads at an offset without moving a file position (`pread`). Returns the number of bytes
    /// read, which is 0 at the end of the file. Blocking.
    ///
    /// # Errors
    /// Any I/O error.
    pub fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        self.file.read_at(buffer, offset)
    }

    /// The file's last four bytes: a running checksum of the whole file, which identifies the
    /// snapshot. Blocking.
    ///
    /// # Errors
    /// Any I/O error.
    pub fn sum(&self) -> io::Result<u32> {
        let mut sum = [0; 4];
        self.file.read_exact_at(&mut sum, self.length.saturating_sub(4))?;
        Ok(u32::from_le_bytes(sum))
    }

    /// The crc32c of the file's first `length` bytes. Blocking.
    ///
    /// # Errors
    /// Any I/O error, or `UnexpectedEof` if the file is shorter.
    pub fn checksum(&self, length: u64) -> io::Result<u32> {
        incoming::checksum(&mut Positioned { file: Arc::clone(&self.file), offset: 0 }, length)
    }

    /// A reader of the serialised state that verifies each block's checksum. Blocking.
    ///
    /// # Errors
    /// Any I/O error. The reader returns `InvalidData` with file and offset if it meets damage.
    pub fn state(&self) -> io::Result<impl Read + use<>> {
        let (_, reader) = self.begin()?;
        Ok(reader)
    }

    /// Reads the whole file to check for damage.
    ///
    /// # Errors
    /// `InvalidData` with file, offset and advice if the file is damaged. Other read errors are
    /// ignored.
    pub async fn check(&self) -> io::Result<()> {
        let file = self.clone();
        let read = offload::run(move || io::copy(&mut file.state()?, &mut io::sink())).await;
        match read.flatten() {
            Err(error) if error.kind() == io::ErrorKind::InvalidData => {
                Err(io::Error::new(error.kind(), format!("{error}; {REPLACE}")))
            }
            _ => Ok(()),
        }
    }

    fn begin(&self) -> io::Result<(SnapshotMeta, Named<format::Reader<BufReader<Positioned>>>)> {
        let positioned = Positioned { file: Arc::clone(&self.file), offset: 0 };
        let begun = format::Reader::begin(BufReader::new(positioned));
        let (meta, reader) = begun.map_err(|error| name(&self.path, error))?;
        Ok((meta, Named { path: self.path.clone(), reader }))
    }

    /// Opens a snapshot file outside the snapshot folder, such as a backup, and reads its metadata.
    /// The state is verified later, as it is read. Blocking.
    ///
    /// # Errors
    /// Any I/O error; `InvalidData` if the file is not a snapshot or its header is damaged;
    /// `Unsupported` if a newer version wrote it.
    pub fn open(path: &Path) -> io::Result<Snapshot> {
        Self::begun(path.to_owned(), None)
    }

    /// Verifies every byte of a snapshot from a stream, and returns its metadata. Blocking.
    ///
    /// # Errors
    /// As for [`Self::open`], and `InvalidData` for damage anywhere in the stream.
    pub fn check_stream(from: impl Read) -> io::Result<SnapshotMeta> {
        let (meta, mut state) = format::Reader::begin(BufReader::new(from))?;
        io::copy(&mut state, &mut io::sink())?;
        Ok(meta)
    }

    fn begun(path: PathBuf, partial: Option<Arc<Partial>>) -> io::Result<Snapshot> {
        let file = File::open(&path).map_err(|error| name(&path, error))?;
        let length = file.metadata()?.len();
        let snapshot = Self { path, file: Arc::new(file), length, partial };
        let (meta, _) = snapshot.begin()?;
        Ok(Snapshot { meta, snapshot })
    }

    /// Opens a snapshot file and verifies all its checksums.
    fn verified(path: PathBuf, partial: Option<Arc<Partial>>) -> io::Result<Snapshot> {
        let begun = Self::begun(path, partial)?;
        io::copy(&mut begun.snapshot.state()?, &mut io::sink())?;
        Ok(begun)
    }
}

/// Reads a shared file at an offset of its own, so that readers do not disturb each other.
struct Positioned {
    file: Arc<File>,
    offset: u64,
}

impl Read for Positioned {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let read = self.file.read_at(out, self.offset)?;
        self.offset += read as u64;
        Ok(read)
    }
}

/// A reader that adds the file's path to its errors.
struct Named<R> {
    path: PathBuf,
    reader: R,
}

impl<R: Read> Read for Named<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        self.reader.read(out).map_err(|error| name(&self.path, error))
    }
}

fn name(path: &Path, error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("snapshot {}: {error}", path.display()))
}

/// The folder of snapshots.
#[derive(Debug)]
pub struct Snapshots {
    folder: PathBuf,
    current: Mutex<Option<Snapshot>>,
    drafts: AtomicU64,
}

impl Snapshots {
    /// Opens the folder, creating it if needed, and verifies the newest snapshot. Removes
    /// unfinished local snapshots, and partly received ones that are no newer than the newest
    /// complete snapshot. Blocking.
    ///
    /// # Errors
    /// Any I/O error; `InvalidData` with file and offset if the newest snapshot is damaged;
    /// `Unsupported` if a newer version wrote it.
    pub fn open(folder: &Path) -> io::Result<Self> {
        folder::make(folder)?;
        for path in incoming::unfinished(folder)? {
            tracing::info!(file = %path.display(), "removing a snapshot that was never finished");
            fs::remove_file(&path).map_err(|error| name(&path, error))?;
        }
        let newest = complete(folder)?.pop();
        let newest = newest.map(|(_, path)| SnapshotFile::verified(path, None)).transpose();
        let newest = newest.map_err(|error| {
            match error.kind() {
                // A newer build wrote it. No data is lost, so do not advise replacing the node.
                io::ErrorKind::Unsupported => error,
                kind => io::Error::new(kind, format!("{error}; {REPLACE}")),
            }
        })?;
        let reached = newest.as_ref().and_then(|newest| newest.meta.last_log_id);
        for path in incoming::overtaken(folder, reached.as_ref())? {
            tracing::info!(file = %path.display(), "removing a received snapshot that is too old");
            fs::remove_file(&path).map_err(|error| name(&path, error))?;
        }
        let folder = folder.to_owned();
        Ok(Self { folder, current: Mutex::new(newest), drafts: AtomicU64::new(0) })
    }

    /// The newest snapshot.
    #[must_use]
    pub fn current(&self) -> Option<Snapshot> {
        self.current.lock().clone()
    }

    /// The reason to refuse a log that starts at index `first`, if the newest snapshot does not
    /// cover all entries before it. Those entries were purged, so the state would be rebuilt from
    /// only part of the log.
    #[must_use]
    pub fn lacks(&self, first: u64) -> Option<String> {
        let last = self.current().and_then(|current| current.meta.last_log_id);
        (first > last.map_or(0, |last| last.index.saturating_add(1))).then(|| {
            format!(
                "the Raft log begins at entry {first}, and no snapshot in {} reaches as far: it was \
                 removed. Put it back if you have it; else {REPLACE}: it needs a new node id",
                self.folder.display()
            )
        })
    }

    /// Gives a finished snapshot its final name, makes it current unless a newer one exists, and
    /// removes all but the newest two. Blocking.
    ///
    /// # Errors
    /// Any I/O error.
    pub fn keep(&self, meta: &SnapshotMeta, mut file: SnapshotFile) -> io::Result<Snapshot> {
        let path = self.folder.join(format!("{}.{COMPLETE}", stem(meta.last_log_id.as_ref())));
        let partial = file.partial.take();
        if partial.is_some() {
            fs::rename(&file.path, &path).map_err(|error| name(&path, error))?;
            file.path = path;
        }
        let snapshot = Snapshot { meta: meta.clone(), snapshot: file };
        let mut current = self.current.lock();
        // A newer snapshot may have been installed while this one was being written.
        if current.as_ref().is_none_or(|c| c.meta.last_log_id <= meta.last_log_id) {
            *current = Some(snapshot.clone());
        }
        let mut complete = complete(&self.folder)?;
        complete.truncate(complete.len().saturating_sub(KEPT));
        for (_, path) in complete {
            fs::remove_file(&path).map_err(|error| name(&path, error))?;
        }
        let synced = File::open(&self.folder).and_then(|folder| folder.sync_all());
        synced.map_err(|error| name(&self.folder, error))?;
        Ok(snapshot)
    }
}

/// A snapshot's file name without extension: term, node and index of its last entry.
fn stem(last: Option<&LogId>) -> String {
    match last {
        Some(LogId { leader_id: LeaderId { term, node_id }, index }) => {
            format!("{term}-{node_id}-{index}")
        }
        None => "empty".to_owned(),
    }
}

/// Parses a name made by `stem` into the last log id. Returns `Some(None)` for a snapshot without
/// entries, and `None` if the name has another form.
fn parse_name(stem: &str) -> Option<Option<LogId>> {
    if stem == "empty" {
        return Some(None);
    }
    let mut numbers = stem.split('-').map(|number| number.parse().ok());
    let (term, node_id, index) = (numbers.next()??, numbers.next()??, numbers.next()??);
    numbers.next().is_none().then(|| Some(LogId::new(LeaderId { term, node_id }, index)))
}

fn files(folder: &Path, extension: &str) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).map_err(|error| name(folder, error))? {
        let path = entry.map_err(|error| name(folder, error))?.path();
        if path.extension().is_some_and(|e| e == extension) {
            found.push(path);
        }
    }
    Ok(found)
}

/// The complete snapshots, the newest last.
fn complete(folder: &Path) -> io::Result<Vec<(Option<LogId>, PathBuf)>> {
    let named = files(folder, COMPLETE)?.into_iter().filter_map(|path| {
        let last = parse_name(path.file_stem()?.to_str()?)?;
        Some((last, path))
    });
    let mut found = named.collect::<Vec<_>>();
    found.sort();
    Ok(found)
}
