//! The audit log beyond the entries that the state holds, in files of 4,096 entries.
//!
//! A node writes a file from its own state, long before the state overwrites those entries, so all nodes have the same
//! files. A file is named after the number of its first entry. Memory holds only those numbers.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use wardmesh_common::atomic_file::{self, PRIVATE};
use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;
use wardmesh_domain::state::audit::AuditRecord;

mod bundle;
mod segment;
#[cfg(test)]
mod tests;

pub use bundle::AuditBundle;
use segment::{Head, Segment};

/// The entries of a whole file. Only the oldest file can have fewer: it begins where the state began.
const SEGMENT_ENTRIES: u64 = 4_096;

const ENDING: &str = ".audit";

/// One node's audit files.
#[derive(Debug)]
pub struct AuditFiles {
    folder: PathBuf,
    /// The number of each file's first entry, by the file's place in the log.
    files: Mutex<BTreeMap<u64, u64>>,
    /// The files before this place agree with the state.
    sealed: AtomicU64,
    /// The value of [`Self::covered_from`] at which the other nodes had nothing older.
    settled: AtomicU64,
}

impl AuditFiles {
    /// Their folder, relative to a node's data directory.
    pub const FOLDER: &str = "store/audit";

    /// The most bytes of one file.
    pub const FILE_BYTES_MAX: usize = segment::BLOCK_BYTES_MAX * 2;

    /// Lists the files in a folder, which need not exist.
    pub fn open(folder: &Path) -> io::Result<Self> {
        let mut files = BTreeMap::new();
        for entry in
            folder.exists().then(|| fs::read_dir(folder)).transpose()?.into_iter().flatten()
        {
            let name = entry?.file_name();
            let first =
                name.to_str().and_then(|name| name.strip_suffix(ENDING)?.parse::<u64>().ok());
            if let Some(first) = first {
                let known = files.entry(first / SEGMENT_ENTRIES).or_insert(first);
                *known = first.min(*known);
            }
        }
        let (sealed, settled) = Default::default();
        Ok(Self { folder: folder.to_owned(), files: Mutex::new(files), sealed, settled })
    }

    fn path(&self, first: u64) -> PathBuf {
        self.folder.join(format!("{first:020}{ENDING}"))
    }

    /// Names the file in an error.
    fn at<T>(&self, first: u64, read: impl FnOnce(File) -> io::Result<T>) -> io::Result<T> {
        let path = self.path(first);
        let named =
            |cause: io::Error| io::Error::new(cause.kind(), format!("{}: {cause}", path.display()));
        File::open(&path).and_then(read).map_err(named)
    }

    fn store(&self, segment: &Segment) -> io::Result<()> {
        let first = segment.head.first;
        if !self.folder.exists() {
            fs::create_dir_all(&self.folder)?;
            File::open(self.folder.join(".."))?.sync_all()?;
        }
        atomic_file::replace(&self.path(first), PRIVATE, |file| file.write_all(&segment.bytes))?;
        let replaced = self.files.lock().insert(first / SEGMENT_ENTRIES, first);
        replaced.filter(|old| *old != first).map_or(Ok(()), |old| fs::remove_file(self.path(old)))
    }

    /// Writes the files that the state has completed. Call it before each command, which it rarely delays.
    pub fn keep(&self, state: &State) -> io::Result<()> {
        let retained = state.retained_audit_entries();
        let from = self.sealed.load(Ordering::Acquire).max(retained.start / SEGMENT_ENTRIES);
        for place in from..retained.end / SEGMENT_ENTRIES {
            let numbers = place * SEGMENT_ENTRIES..(place + 1) * SEGMENT_ENTRIES;
            let last = state.audit_entry(numbers.end - 1).map(|entry| entry.hash());
            let known = self.files.lock().get(&place).copied();
            // A file from before a restore may continue the log differently.
            let stored = known.and_then(|first| self.at(first, Head::read).ok());
            if stored.map(|head| head.last_hash) != last {
                let entries = numbers.filter_map(|number| state.audit_entry(number));
                let records = Vec::from_iter(entries.map(|entry| state.audit_record(entry)));
                Segment::of(&records).map_or(Ok(()), |segment| self.store(&segment))?;
            }
            self.sealed.store(place + 1, Ordering::Release);
        }
        Ok(())
    }

    /// Makes [`Self::keep`] compare the files with a state that has replaced the earlier one.
    pub fn restored(&self) {
        self.sealed.store(0, Ordering::Release);
    }

    /// The first numbers of the files that begin below a number, in ascending order.
    pub fn files_below(&self, number: u64) -> Vec<u64> {
        self.files.lock().values().copied().take_while(|first| *first < number).collect()
    }

    /// The number from which the files and a state that begins at `retained` have every entry.
    pub fn covered_from(&self, retained: u64) -> u64 {
        let mut from = retained;
        for (place, first) in self.files.lock().range(..retained.div_ceil(SEGMENT_ENTRIES)).rev() {
            if (place + 1) * SEGMENT_ENTRIES < from {
                break;
            }
            from = from.min(*first);
        }
        from
    }

    /// Whether other nodes may have older entries than this one.
    pub fn awaits_peers(&self, retained: u64) -> bool {
        ![0, self.settled.load(Ordering::Acquire)].contains(&self.covered_from(retained))
    }

    /// Records that the other nodes have nothing older.
    pub fn settle(&self, retained: u64) {
        self.settled.store(self.covered_from(retained), Ordering::Release);
    }

    /// Whether another node's file that begins at `first` has entries that this node's lacks.
    pub fn lacks(&self, first: u64) -> bool {
        self.files.lock().get(&(first / SEGMENT_ENTRIES)).is_none_or(|own| first < *own)
    }

    /// A part of a file, for another node.
    pub fn read_file(&self, first: u64, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        self.at(first, |file| {
            let left = file.metadata()?.len().saturating_sub(offset);
            let mut bytes = vec![0; left.min(length as u64) as usize];
            file.read_exact_at(&mut bytes, offset).map(|()| bytes)
        })
    }

    /// Verifies and stores another node's file.
    pub fn adopt(&self, mut bytes: &[u8]) -> io::Result<()> {
        self.store(&Segment::read(&mut bytes)?)
    }

    /// Deletes the oldest files while they end before a time, apart from those that the state still has.
    pub fn expire(&self, before: Timestamp, retained: u64) -> io::Result<()> {
        loop {
            let oldest = self.files.lock().first_key_value().map(|(place, first)| (*place, *first));
            let Some((place, first)) =
                oldest.filter(|(place, _)| *place < retained / SEGMENT_ENTRIES)
            else {
                return Ok(());
            };
            if self.at(first, Head::read)?.newest >= before {
                return Ok(());
            }
            self.files.lock().remove(&place);
            fs::remove_file(self.path(first))?;
        }
    }

    /// A tenant's entries with a number below `retained` and a place before `before`, the latest first.
    pub fn entries<'a>(
        &'a self,
        tenant: &'a TenantId,
        retained: u64,
        before: Option<u64>,
    ) -> impl Iterator<Item = io::Result<AuditRecord>> + 'a {
        let before = before.unwrap_or(u64::MAX);
        let of_file = move |first| -> io::Result<Vec<AuditRecord>> {
            let head = self.at(first, Head::read)?;
            if head.lowest_places.get(tenant.as_str()).is_none_or(|lowest| *lowest >= before) {
                return Ok(Vec::new());
            }
            let mut records = self.at(first, |mut file| Segment::read(&mut file)?.records())?;
            records.retain(|AuditRecord { entry, .. }| {
                entry.tenant == *tenant && entry.number < retained && entry.place < before
            });
            Ok(records)
        };
        self.files_below(retained).into_iter().rev().flat_map(move |first| match of_file(first) {
            Ok(records) => Vec::from_iter(records.into_iter().rev().map(Ok)),
            Err(cause) => vec![Err(cause)],
        })
    }
}
