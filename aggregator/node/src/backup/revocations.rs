//! Keeps a running server's revocations in files, and finds those that a restore must carry over.

use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use wardmesh_common::atomic_file::{self, PRIVATE};
use wardmesh_domain::revocations::Revocations;
use wardmesh_domain::state::State;
use wardmesh_raft::recover::salvage;
use wardmesh_raft::restore::cluster_of;

use super::{DiscardRows, read};
use crate::replica::Replica;

/// The file in a data directory that waits for the node's start, beside the restored backup.
const PENDING: &str = "restored.revocations";

fn load(file: &Path) -> io::Result<Option<Revocations>> {
    let Some(bytes) = file.exists().then(|| fs::read(file)).transpose()? else { return Ok(None) };
    let what = || {
        format!(
            "{} is damaged: move it away, and repeat the revocations since the backup",
            file.display()
        )
    };
    Revocations::decode(&bytes)
        .map(Some)
        .ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, what()))
}

fn store(file: &Path, revocations: &Revocations) -> io::Result<()> {
    atomic_file::replace(file, PRIVATE, |file| file.write_all(&revocations.encode()))
        .map_err(|cause| io::Error::new(cause.kind(), format!("{}: {cause}", file.display())))
}

/// Brings the file in each folder up to date. Blocking.
///
/// # Errors
/// If one cannot be written. The others are written all the same.
pub fn keep(replica: &Replica, folders: &[PathBuf]) -> io::Result<()> {
    let name = Revocations::file_name(&replica.state());
    let files = folders.iter().map(|folder| folder.join(&name));
    let files = Vec::from_iter(files.map(|file| (load(&file).ok().flatten(), file)));
    let mut current =
        Revocations::joined(files.iter().filter_map(|(known, _)| known.clone()).collect());
    current.follow(&replica.state());
    let stale = files.iter().filter(|(known, _)| known.as_ref() != Some(&current));
    Vec::from_iter(stale.map(|(_, file)| store(file, &current))).into_iter().collect()
}

/// The folders inside and beside a data directory that hold a node's data of the backup's cluster.
fn replaced_volumes(data: &Path, backup: &State) -> Vec<PathBuf> {
    let entries =
        data.ancestors().take(2).filter_map(|folder| fs::read_dir(folder).ok()).flatten().flatten();
    entries
        .map(|entry| entry.path())
        .filter(|folder| cluster_of(folder) == backup.cluster())
        .collect()
}

/// Stores what has ended since a backup in the data directory, and returns a line for each change that it will cause.
///
/// It reads the files of [`keep`], beside the backup and above the data directory, and the replaced volumes.
pub(super) fn collect(backup: &mut State, origin: &Path, data: &Path) -> io::Result<Vec<String>> {
    let (origin, data) = (std::path::absolute(origin)?, std::path::absolute(data)?);
    let mut own = Revocations::default();
    own.follow(backup);
    let (mut all, mut lines) = (vec![own.clone()], Vec::new());
    for folder in origin.parent().into_iter().chain(data.ancestors().take(3)) {
        all.extend(load(&folder.join(Revocations::file_name(backup)))?);
    }
    let drafts = data.join("replaced.drafts");
    for volume in replaced_volumes(&data, backup) {
        let replica = Arc::new(Replica::new(Arc::new(DiscardRows)));
        match salvage(&volume, &drafts, replica).and_then(|salvaged| read(salvaged.path())) {
            Ok((_, replaced)) => {
                let mut later = own.clone();
                later.follow(&replaced);
                all.push(later);
            }
            Err(cause) => lines
                .push(format!("the revocations in {} cannot be read: {cause}", volume.display())),
        }
        if drafts.exists() {
            fs::remove_dir_all(&drafts)?;
        }
    }
    let all = Revocations::joined(all);
    store(&data.join(PENDING), &all)?;
    lines.extend(all.carry_over(backup));
    Ok(lines)
}

/// Applies what [`collect`] has stored to the restored state.
pub(super) fn carry_over(data: &Path, state: &mut State) -> io::Result<()> {
    if let Some(pending) = load(&data.join(PENDING))? {
        pending.carry_over(state);
    }
    Ok(())
}

/// Deletes it, once the new cluster has begun.
pub(super) fn finish(data: &Path) -> io::Result<()> {
    let file = data.join(PENDING);
    if file.exists() { fs::remove_file(file) } else { Ok(()) }
}
