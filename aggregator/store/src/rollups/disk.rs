//! The rollups' folder: opening it, flushing the memtable and committing a new set of segments.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;
use std::{fs, io};

use parking_lot::{Mutex, MutexGuard};
use wardmesh_common::space::Space;
use wardmesh_common::time::Timestamp;

use super::manifest::{self, Manifest};
use super::memtable::Memtable;
use super::ranges::Ranges;
use super::segment::{self, Segment, is_damage};
use super::{Contents, Rollups, writer};

/// A generous estimate of a cell's size on disk, used to check that a flush fits.
const CELL_BYTES: u64 = 128;

/// A [`Manifest`] with the footers of its segments loaded.
#[derive(Clone, Debug, Default)]
pub(super) struct Stored {
    pub(super) entries: Ranges,
    pub(super) settled: u64,
    pub(super) is_damaged: bool,
    pub(super) segments: Vec<Arc<Segment>>,
}

impl Stored {
    pub(super) fn manifest(&self) -> Manifest {
        let files = self.segments.iter().map(|segment| (segment.id, segment.bytes)).collect();
        Manifest {
            entries: self.entries.clone(),
            settled: self.settled,
            is_damaged: self.is_damaged,
            files,
        }
    }
}

#[derive(Debug)]
pub(super) struct Disk {
    pub(super) folder: PathBuf,
    space: Option<Arc<Space>>,
    /// The current segments, and replaced ones that a query or a backup may still be reading.
    known: Vec<Arc<Segment>>,
    pub(super) flushed_at: Instant,
    /// The IDs of segments that were checked and hold no traffic of removed devices. Each maps to
    /// the time of the latest device removal that the check covered.
    pub(super) erased: BTreeMap<u64, Timestamp>,
}

impl Disk {
    pub(super) fn reserve(&self, bytes: u64) -> io::Result<()> {
        if self.space.as_ref().is_none_or(|space| space.fits(bytes)) {
            return Ok(());
        }
        Err(io::Error::new(
            io::ErrorKind::StorageFull,
            format!("{} has no room for {bytes} bytes", self.folder.display()),
        ))
    }

    /// Writes the manifest, which makes a set of segments durable. The caller then publishes the
    /// set to queries.
    pub(super) fn commit(&mut self, stored: Stored) -> io::Result<Arc<Stored>> {
        stored.manifest().write(&self.folder)?;
        self.known.extend(stored.segments.iter().cloned());
        self.known.sort_unstable_by_key(Arc::as_ptr);
        self.known.dedup_by_key(|segment| Arc::as_ptr(segment));
        Ok(Arc::new(stored))
    }

    /// Writes `table` as new segments, and commits them together with those in `stored`.
    pub(super) fn append(&mut self, stored: &Stored, table: &Memtable) -> io::Result<Arc<Stored>> {
        self.reserve(table.len() as u64 * CELL_BYTES)?;
        let mut next = stored.clone();
        next.segments.extend(writer::write(&self.folder, table)?);
        table.entries.iter().for_each(|range| next.entries.insert(range));
        self.commit(next)
    }

    /// Deletes the files of replaced segments once no reader holds them.
    pub(super) fn release(&mut self) -> io::Result<()> {
        let before = self.known.len();
        self.known.retain(|segment| Arc::strong_count(segment) > 1);
        if self.known.len() < before { self.sweep(&["wmru"]) } else { Ok(()) }
    }

    /// Deletes the files with these extensions, except those of known segments.
    pub(super) fn sweep(&self, extensions: &[&str]) -> io::Result<()> {
        let known: BTreeSet<_> = self.known.iter().map(|segment| &segment.path).collect();
        for entry in fs::read_dir(&self.folder)? {
            let path = entry?.path();
            if extensions.iter().any(|one| path.extension() == Some(one.as_ref()))
                && !known.contains(&path)
            {
                fs::remove_file(path)?;
            }
        }
        Ok(())
    }
}

/// Renames a damaged file to `*.damaged`, so that an operator can inspect it.
pub(super) fn set_aside(path: &Path, cause: &io::Error) {
    tracing::error!(%cause, file = %path.display(), "a rollup file is set aside; its traffic is recovered from a peer or the archive if possible");
    // The file may be missing, so a failed rename is ignored.
    let _ = fs::rename(path, path.with_extension("damaged"));
}

fn read_manifest(folder: &Path) -> io::Result<Manifest> {
    match fs::read(folder.join(manifest::NAME)).and_then(|bytes| Manifest::decode(&bytes)) {
        Err(cause) if cause.kind() == io::ErrorKind::NotFound => Ok(Manifest::default()),
        Err(cause) if is_damage(&cause) => {
            let files = fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?;
            files.iter().for_each(|file| set_aside(&file.path(), &cause));
            Ok(Manifest::default())
        }
        read => read,
    }
}

impl Rollups {
    /// The rollups' folder, relative to a node's data directory.
    pub const FOLDER: &str = "store/rollups";

    /// Opens the rollups in `folder`, which is created if needed. Damaged files are set aside and
    /// cause no error, since rollups are derived data.
    pub fn open(folder: &Path, space: Option<Arc<Space>>) -> io::Result<Self> {
        fs::create_dir_all(folder)?;
        let Manifest { entries, settled, mut is_damaged, files } = read_manifest(folder)?;
        let mut segments = Vec::new();
        for (id, _) in files {
            match Segment::open(segment::path(folder, id), id) {
                Ok(segment) => segments.push(Arc::new(segment)),
                Err(cause) if is_damage(&cause) => {
                    set_aside(&segment::path(folder, id), &cause);
                    is_damaged = true;
                }
                Err(cause) => return Err(cause),
            }
        }
        let disk = Disk {
            folder: folder.to_owned(),
            space,
            known: segments.clone(),
            flushed_at: Instant::now(),
            erased: BTreeMap::new(),
        };
        disk.sweep(&["wmru", "draft", "fetched"])?;
        let stored = Arc::new(Stored { entries, settled, is_damaged, segments });
        Ok(Self {
            contents: Mutex::new(Contents { stored, ..Contents::default() }),
            disk: Some(Mutex::new(disk)),
        })
    }

    pub(super) fn disk(&self) -> io::Result<MutexGuard<'_, Disk>> {
        self.disk
            .as_ref()
            .map(Mutex::lock)
            .ok_or_else(|| io::Error::other("these rollups have no files"))
    }

    /// Writes the memtables to segment files.
    pub fn flush(&self) -> io::Result<()> {
        if self.contents.lock().memtables().all(|table| table.entries.iter().len() == 0) {
            return Ok(());
        }
        let mut disk = self.disk()?;
        self.write_frozen(&mut disk)?;
        let mut contents = self.contents.lock();
        if contents.live.entries.iter().len() > 0 {
            contents.frozen = Some(Arc::new(std::mem::take(&mut contents.live)));
        }
        drop(contents);
        disk.flushed_at = Instant::now();
        self.write_frozen(&mut disk)
    }

    fn write_frozen(&self, disk: &mut Disk) -> io::Result<()> {
        let Some(table) = self.contents.lock().frozen.clone() else { return Ok(()) };
        let stored = disk.append(&self.stored(), &table)?;
        let mut contents = self.contents.lock();
        (contents.stored, contents.frozen) = (stored, None);
        Ok(())
    }

    pub(super) fn change(
        &self,
        disk: &mut Disk,
        change: impl FnOnce(&mut Stored),
    ) -> io::Result<()> {
        let mut next = Stored::clone(&self.stored());
        change(&mut next);
        let stored = disk.commit(next)?;
        self.contents.lock().stored = stored;
        Ok(())
    }

    /// Sets a damaged segment aside, removes it from the manifest and marks the rollups as damaged.
    /// Does nothing if the segment is no longer current.
    pub(super) fn discard(
        &self,
        disk: &mut Disk,
        damaged: &Segment,
        cause: &io::Error,
    ) -> io::Result<()> {
        let found = self.stored().segments.iter().position(|one| std::ptr::eq(&**one, damaged));
        let Some(at) = found else { return Ok(()) };
        set_aside(&damaged.path, cause);
        self.change(disk, |stored| {
            stored.segments.remove(at);
            stored.is_damaged = true;
        })
    }
}
