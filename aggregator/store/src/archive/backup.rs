//! A folder of archive files copied from any nodes of one cluster. Nodes end their files at
//! different entries, so the copies may overlap.

use std::fs;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use wardmesh_common::id::ClusterId;
use wardmesh_common::time::Timestamp;

use super::file::{self, SealedFile};
use super::gap::{Gap, outer_commands};
use super::{Archive, ArchiveFile, FileName, open_named, writer};
use crate::StoreError;

/// The backup of a cluster's event archive. Methods that access files use blocking I/O.
#[derive(Debug)]
pub struct ArchiveBackup {
    folder: PathBuf,
    /// Sorted by first entry.
    files: Vec<ArchiveFile>,
}

impl ArchiveBackup {
    /// The subfolder of `root` that holds a cluster's files.
    #[must_use]
    pub fn folder(root: &Path, cluster: ClusterId) -> PathBuf {
        root.join(cluster.to_string())
    }

    /// Lists a cluster's files.
    ///
    /// # Errors
    /// If the folder cannot be read, a file's name does not match its log range, or a file's
    /// header, directory, record offsets or footer are damaged.
    pub fn open(root: &Path, cluster: ClusterId) -> Result<Self, StoreError> {
        let (folder, mut files) = (Self::folder(root, cluster), Vec::new());
        for entry in fs::read_dir(&folder).map_err(StoreError::io("read", &folder))? {
            let path = entry.map_err(StoreError::io("read", &folder))?.path();
            if path.extension().is_some_and(|extension| extension == file::EXTENSION) {
                files.push(open_named(&path)?);
            }
        }
        files.sort_by_key(|file| file.first);
        Ok(Self { folder, files })
    }

    /// The files, oldest first.
    #[must_use]
    pub fn files(&self) -> &[ArchiveFile] {
        &self.files
    }

    /// The ranges within `wanted` that no file covers.
    #[must_use]
    pub fn lacking(&self, wanted: RangeInclusive<u64>) -> Vec<RangeInclusive<u64>> {
        let ((mut next, last), mut runs) = (wanted.into_inner(), Vec::new());
        for file in self.files.iter().take_while(|file| file.first <= last) {
            runs.extend((file.first > next).then(|| next..=file.first - 1));
            next = next.max(file.through.saturating_add(1));
        }
        runs.extend((next <= last).then_some(next..=last));
        runs
    }

    /// Verifies a download, which the caller has synced, and moves it into the backup. Removes the
    /// files whose log range lies within the download's.
    ///
    /// # Errors
    /// If the download is damaged, or a file operation fails.
    pub fn add(&mut self, download: &Path) -> Result<ArchiveFile, StoreError> {
        let sealed = SealedFile::open(download)?;
        sealed.verify()?;
        let path = self.folder.join(file::name(sealed.summary.first, sealed.summary.through));
        writer::publish(download, &path)?;
        let added = ArchiveFile { path, ..sealed.summary };
        let is_contained =
            |file: &mut ArchiveFile| added.first <= file.first && file.through <= added.through;
        for ArchiveFile { path, .. } in self.files.extract_if(.., is_contained) {
            if path != added.path {
                fs::remove_file(&path).map_err(StoreError::io("remove", &path))?;
            }
        }
        self.files
            .insert(self.files.partition_point(|file| file.first < added.first), added.clone());
        Ok(added)
    }

    /// Removes the oldest files until the rest fit into `bytes_max` or one is left. Returns the
    /// number of files removed.
    ///
    /// # Errors
    /// If a file cannot be removed.
    pub fn prune(&mut self, bytes_max: u64) -> Result<usize, StoreError> {
        let before = self.files.len();
        while self.files.len() > 1
            && self.files.iter().map(|file| file.bytes).sum::<u64>() > bytes_max
        {
            let path = self.files.remove(0).path;
            fs::remove_file(&path).map_err(StoreError::io("remove", &path))?;
        }
        Ok(before - self.files.len())
    }

    /// Verifies the checksums of every file.
    ///
    /// # Errors
    /// The error of the first file that is damaged or cannot be read.
    pub fn verify(&self) -> Result<(), StoreError> {
        self.files.iter().try_for_each(|file| SealedFile::open(&file.path)?.verify())
    }

    /// Builds an archive in an empty folder from the backed-up entries through index `last`. Later
    /// entries are left out, because sensors may send their batches again.
    ///
    /// The restored log continues after index `resumed`, at time `now`. Placeholder files cover the
    /// entries that are missing between the first copied file and `resumed`.
    pub fn restore(
        &self,
        folder: &Path,
        last: u64,
        (resumed, now): (u64, Timestamp),
    ) -> Result<(), StoreError> {
        let (archive, mut copies) = (Archive::open(folder)?, Vec::<ArchiveFile>::new());
        for file in &self.files {
            let first = copies.last().map_or(0, |copy| copy.through + 1).max(file.first);
            let range = FileName { first, through: file.through.min(last) };
            if range.first <= range.through {
                copies.push(open_named(&archive.copy(&SealedFile::open(&file.path)?, range)?)?);
            }
        }
        for (number, copy) in copies.iter().enumerate() {
            let (before, after) = copies.split_at(number + 1);
            let entries = copy.through + 1..=after.first().map_or(resumed, |next| next.first - 1);
            if !entries.is_empty() {
                let from = before
                    .iter()
                    .rev()
                    .find_map(outer_commands)
                    .map_or(Timestamp::EPOCH, |[_, last]| last.at);
                let until =
                    after.iter().find_map(outer_commands).map_or(now, |[first, _]| first.at);
                archive.write_gap(&Gap { entries, from, until })?;
            }
        }
        Ok(())
    }
}
