//! Incremental backup of the event archive. Files are requested by log index, so each request may reach another node.

use std::fs::{self, DirBuilder, File};
use std::io::Seek;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use wardmesh_common::id::ClusterId;
use wardmesh_node::backup::{self, Contents, archive_error};
use wardmesh_store::archive::ArchiveBackup;

use super::downloader;
use crate::commands::prelude::*;
use crate::retry::Patience;

#[derive(clap::Args, Debug)]
pub(super) struct Target {
    /// Also copy the archived events that this folder does not have yet
    #[arg(long, value_name = "FOLDER")]
    pub(super) archive: Option<PathBuf>,
    /// Remove the oldest events from that folder above this size
    #[arg(long, value_name = "BYTES", requires = "archive", value_parser = clap::value_parser!(u64).range(1..))]
    pub(super) archive_max_bytes: Option<u64>,
}

/// Copies the entries through `index` that `root` lacks.
pub(super) fn save(
    access: &Access,
    (cluster, index): (ClusterId, u64),
    root: &Path,
    bytes_max: Option<u64>,
) -> Result<Value, Failure> {
    let folder = ArchiveBackup::folder(root, cluster);
    let failed = || format!("cannot back the archive up to {}", folder.display());
    DirBuilder::new().recursive(true).mode(0o700).create(&folder).with_context(failed)?;
    let lock = File::create(folder.join("lock")).with_context(failed)?;
    lock.try_lock().context("is another backup running?").with_context(failed)?;
    let mut backup =
        ArchiveBackup::open(root, cluster).map_err(archive_error).with_context(failed)?;
    // Pruned files are not fetched again.
    let mut next = bytes_max.and(backup.files().first()).map_or(1, |oldest| oldest.first.max(1));
    let (draft, mut new_files, mut removed_files) = (folder.join("download"), 0_u64, 0);
    while let Some(run) = backup.lacking(next..=index).into_iter().next() {
        let query = [("from", run.start().to_string()), ("through", run.end().to_string())];
        let file = File::create(&draft).with_context(failed)?;
        if download(access, ("/api/v1/cluster/archive", &query), &file)? == 0 {
            fs::remove_file(&draft).with_context(failed)?;
            next = run.end() + 1;
            continue;
        }
        let added = backup.add(&draft).map_err(archive_error).with_context(failed)?;
        next = added.through.max(*run.start()).saturating_add(1);
        new_files += 1;
        removed_files += backup.prune(bytes_max.unwrap_or(u64::MAX)).with_context(failed)?;
    }
    let mut saved = summary(&backup, index);
    (saved["new_files"], saved["removed_files"]) = (new_files.into(), removed_files.into());
    Ok(saved)
}

/// Describes the backup that belongs to a snapshot, after reading every byte if `verify` is set.
pub(super) fn describe(
    root: Option<&Path>,
    contents: &Contents,
    verify: bool,
) -> anyhow::Result<Value> {
    let Some(root) = root else { return Ok(Value::Null) };
    let backup = backup::open_archive(root, contents)?;
    if verify {
        backup.verify().map_err(archive_error)?;
    }
    Ok(summary(&backup, contents.index))
}

fn summary(backup: &ArchiveBackup, index: u64) -> Value {
    let files = backup.files();
    let first = files.first().map_or(0, |oldest| oldest.first);
    let gaps = backup.lacking(first..=index);
    for gap in &gaps {
        note(&format!(
            "warning: the archive backup lacks log entries {} to {}; back up before events leave the archive",
            gap.start(),
            gap.end()
        ));
    }
    let bytes: u64 = files.iter().map(|file| file.bytes).sum();
    json!({"files": files.len(), "bytes": bytes, "from_index": first, "gaps": gaps.len()})
}

/// Downloads into a file and syncs it. Returns its length.
fn download(
    access: &Access,
    (path, query): (&str, &[(&'static str, String)]),
    mut file: &File,
) -> Result<u64, Failure> {
    let client = downloader(access);
    Patience::of(access).until(|_| {
        file.set_len(0)?;
        file.rewind()?;
        client.download(path, query, &mut file)
    })?;
    file.sync_all()?;
    Ok(file.metadata()?.len())
}
