//! Verifies backups, and restores one as the start of a new cluster. A backup is a copy of a Raft
//! snapshot.
//!
//! Only a starting node knows its ID and addresses, so restoring has two steps. [`restore()`]
//! places the files on the volume, and writes no Raft data. `take_up` then bootstraps the cluster
//! at the node's next startup, and starts over if it was interrupted.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde::Serialize;
use wardmesh_common::id::{ClusterId, NodeId};
use wardmesh_domain::state::State;
use wardmesh_domain::state::effects::AppliedBatch;
use wardmesh_domain::state::snapshot::Picture;
use wardmesh_raft::recover::salvage;
use wardmesh_raft::restore;
use wardmesh_raft::snapshot::SnapshotFile;
use wardmesh_raft::state_machine::Frozen;
use wardmesh_raft::types::{Member, Snapshot, SnapshotMeta};
use wardmesh_store::StoreError;
use wardmesh_store::archive::ArchiveBackup;
use wardmesh_store::audit::{AuditBundle, AuditFiles};
use wardmesh_store::rollups::{Bundle, Rollups};

use crate::replica::{Replica, Rows};

pub mod revocations;
mod side_files;

pub use side_files::SideFile;

/// The file name prefix of a restored backup in a data directory. The new cluster's ID follows it.
const RESTORED: &str = "restored-";

/// The file name suffix of a restored backup.
const ENDING: &str = ".snapshot";

/// The file in a data directory that holds sensor keys from a recovery file, which may be newer
/// than the backup's. A restore under `wardmesh serve` adds them to the restored state.
pub const SENSOR_KEYS: &str = "restored.sensor-keys";

/// The number of log indexes that a restored cluster skips.
///
/// The old cluster used the indexes after the backup for events that are now lost. Without the
/// jump, a client with a cursor at one of them would see nothing until the new log reached it. The
/// jump covers more than eleven days of the old cluster's log at a thousand entries a second.
const LEAP: u64 = 1_000_000_000;

/// A summary of a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Contents {
    /// The UUID of the cluster that was backed up.
    pub cluster: String,
    /// The last log index in the backup.
    pub index: u64,
    /// The term of that entry.
    pub term: u64,
    /// The cluster's time at that entry, in RFC 3339 format.
    pub taken_at: String,
    /// The state's digest, recomputed from all its rows: 16 hexadecimal digits.
    pub digest: String,
    /// The state's apply version.
    pub apply_version: u16,
    /// The cluster's members at that time: ID, name and Raft address.
    pub members: Vec<String>,
    /// The number of sites.
    pub sites: usize,
    /// The number of sensors.
    pub sensors: usize,
    /// The number of devices.
    pub devices: usize,
    /// The number of findings that are neither resolved nor suppressed.
    pub findings_open: usize,
    /// The number of audit entries that are older than those in the snapshot.
    pub older_audit_entries: u64,
    /// The file's size in bytes.
    pub bytes: u64,
}

/// Verifies a backup's checksums without loading its state, and returns its last log index.
/// Blocking.
///
/// # Errors
/// An I/O error; `InvalidData`, with the file and offset, if the backup is damaged; `Unsupported`
/// if a newer build wrote it.
pub fn check(file: &Path) -> io::Result<u64> {
    let Snapshot { meta, snapshot } = SnapshotFile::open(file)?;
    io::copy(&mut snapshot.state()?, &mut io::sink())?;
    Ok(last_index(&meta))
}

/// Like [`check`], for a backup that is still arriving.
///
/// # Errors
/// As for [`check`], but without a file name.
pub fn check_stream(from: impl io::Read) -> io::Result<u64> {
    SnapshotFile::check_stream(from).map(|meta| last_index(&meta))
}

/// Loads a backup's state, which takes as much memory as in a node, and summarises it. Blocking.
///
/// # Errors
/// Those of [`check`], and an error if the state is invalid or does not match the snapshot's
/// metadata.
pub fn examine(file: &Path) -> io::Result<Contents> {
    let (meta, state) = read(file)?;
    describe(file, &meta, &state)
}

fn describe(file: &Path, meta: &SnapshotMeta, state: &State) -> io::Result<Contents> {
    let members = meta.last_membership.nodes().map(|(id, member)| format!("{id} {member}"));
    Ok(Contents {
        cluster: state.cluster().unwrap_or_default().to_string(),
        index: state.applied(),
        term: meta.last_log_id.map_or(0, |last| last.leader_id.term),
        taken_at: state.at().to_rfc3339_millis(),
        digest: format!("{:016x}", state.whole_digest()),
        apply_version: state.apply_version(),
        members: members.collect(),
        sites: state.site_count(),
        sensors: state.sensor_count(),
        devices: state.device_count(),
        findings_open: state.pending_finding_count(),
        older_audit_entries: state.retained_audit_entries().start,
        bytes: fs::metadata(file)?.len(),
    })
}

fn read(file: &Path) -> io::Result<(SnapshotMeta, State)> {
    let Snapshot { meta, snapshot } = SnapshotFile::open(file)?;
    let named =
        |cause: io::Error| io::Error::new(cause.kind(), format!("{}: {cause}", file.display()));
    let state = State::read_to_end(&mut snapshot.state()?).map_err(named)?;
    if state.applied() != last_index(&meta) || state.cluster().is_none() {
        let what = "it holds no state of a cluster as of its last entry";
        return Err(named(io::Error::new(io::ErrorKind::InvalidData, what)));
    }
    Ok((meta, state))
}

fn last_index(meta: &SnapshotMeta) -> u64 {
    meta.last_log_id.map_or(0, |last| last.index)
}

/// Writes a backup to `file` from a stopped node's data directory, and returns its summary. Use it
/// when a majority of the nodes is permanently lost.
///
/// # Errors
/// An I/O error; `WouldBlock` if the node is running; or damage on its volume. `file` is then
/// unchanged, unless the error came after the new file was renamed into place: from syncing its
/// folder or removing the temporary one.
pub fn recover(data: &Path, file: &Path) -> io::Result<Contents> {
    let drafts = beside(file, ".drafts");
    let replica = Arc::new(Replica::new(Arc::new(DiscardRows)));
    let recovered = salvage(data, &drafts, replica).and_then(|salvaged| {
        let contents = examine(salvaged.path())?;
        let cluster = contents.cluster.parse().map_err(io::Error::other)?;
        side_files::recover(data, file, cluster, contents.older_audit_entries)?;
        copy_private(salvaged.path(), file)?;
        Ok(contents)
    });
    let removed = fs::remove_dir_all(&drafts);
    recovered.and_then(|contents| removed.map(|()| contents))
}

fn beside(file: &Path, ending: &str) -> PathBuf {
    let mut name = file.as_os_str().to_owned();
    name.push(ending);
    name.into()
}

/// Discards the rows of applied batches, because a backup holds no individual events.
struct DiscardRows;

impl Rows for DiscardRows {
    fn commit(&self, _: u64, _: Vec<AppliedBatch>) {}
}

/// Copies a backup atomically. The copy has mode 0600, because a backup contains hashes of
/// credentials. Blocking.
fn copy_private(from: &Path, to: &Path) -> io::Result<()> {
    publish(&draft_copy(from, to)?, to)
}

/// Writes and syncs a private copy beside `to`, and returns its path.
fn draft_copy(from: &Path, to: &Path) -> io::Result<PathBuf> {
    let draft = beside(to, ".draft");
    match fs::remove_file(&draft) {
        Err(cause) if cause.kind() != io::ErrorKind::NotFound => return Err(cause),
        _ => {}
    }
    let mut copy = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&draft)?;
    io::copy(&mut File::open(from)?, &mut copy)?;
    copy.sync_all()?;
    Ok(draft)
}

/// Renames a draft, and syncs the folder so that the new name survives a crash.
fn publish(draft: &Path, to: &Path) -> io::Result<()> {
    fs::rename(draft, to)?;
    let to = std::path::absolute(to)?;
    File::open(to.parent().unwrap_or(&to))?.sync_all()
}

/// The outcome of [`restore()`].
#[derive(Debug)]
pub struct Restored {
    /// The backup's summary.
    pub contents: Contents,
    /// The new cluster's ID.
    pub cluster: ClusterId,
    /// One line for each revocation that is carried over, and for each part that is missing.
    pub notes: Vec<String>,
}

/// Places a backup in a data directory that belongs to no cluster, for the next node that starts
/// there. `origin` is the backup as it is stored, and `file` the same or a decrypted copy. Blocking.
///
/// # Errors
/// Those of [`examine`] and [`SideFile::is_beside`], or an I/O error. `AlreadyExists` if the directory
/// belongs to a cluster or a removed node, or already holds a restored backup. With `archive`, a folder
/// of archive backups, also those of [`open_archive`], damage in a needed file, and `AlreadyExists` if
/// the directory has an archive.
pub fn restore(
    (file, origin): (&Path, &Path),
    data: &Path,
    archive: Option<&Path>,
) -> io::Result<Restored> {
    let (meta, mut state) = read(file)?;
    let contents = describe(file, &meta, &state)?;
    let archive = archive.map(|root| open_archive(root, &contents)).transpose()?;
    let with_rollups = SideFile::Rollups.is_beside(file, &contents)?;
    let with_audit = SideFile::Audit.is_beside(file, &contents)?;
    fs::create_dir_all(data)?;
    restore::check_vacant(data)?;
    if let Some((earlier, _)) = restored(data)? {
        let what = format!("{} is there already: start the node, or remove it", earlier.display());
        return Err(io::Error::new(io::ErrorKind::AlreadyExists, what));
    }
    let mut notes = revocations::collect(&mut state, origin, data)?;
    if with_audit {
        let folder = data.join(AuditFiles::FOLDER);
        AuditBundle::unpack(&SideFile::Audit.path(file), &folder, contents.older_audit_entries)?;
    } else if let count @ 1.. = contents.older_audit_entries {
        notes.push(format!("the backup lacks the {count} oldest audit entries"));
    }
    let cluster = place(file, data, contents.index, with_rollups, archive.as_ref())?;
    Ok(Restored { contents, cluster, notes })
}

/// Puts a checked backup into a vacant data directory, and returns the new cluster's ID.
///
/// A retry is refused if the volume already has an archive, so every step that needs disk space
/// comes before the archive is renamed into place. Only the snapshot's rename follows.
fn place(
    file: &Path,
    data: &Path,
    index: u64,
    with_rollups: bool,
    archive: Option<&ArchiveBackup>,
) -> io::Result<ClusterId> {
    let folder = data.join("store").join("archive");
    if archive.is_some() && fs::read_dir(&folder).is_ok_and(|mut files| files.next().is_some()) {
        let what = format!("{} is not empty: restore onto an empty volume", folder.display());
        return Err(io::Error::new(io::ErrorKind::AlreadyExists, what));
    }
    let mut drawn = [0; 16];
    getrandom::fill(&mut drawn).map_err(|cause| io::Error::other(cause.to_string()))?;
    let cluster = ClusterId::from_random(drawn);
    let draft = draft_copy(file, &data.join("restored"))?;
    if with_rollups {
        let rollups = data.join(Rollups::FOLDER);
        Bundle::unpack(&SideFile::Rollups.path(file), &rollups, index.saturating_add(LEAP))?;
    }
    if let Some(archive) = archive {
        restore_archive(archive, index, &folder)?;
    }
    publish(&draft, &data.join(format!("{RESTORED}{cluster}{ENDING}")))?;
    Ok(cluster)
}

/// Opens the archive backup that belongs to a snapshot. Blocking.
///
/// # Errors
/// If `root` holds no archive file of the snapshot's cluster that starts at or before the
/// snapshot's last entry, or if a file is unreadable or damaged.
pub fn open_archive(root: &Path, contents: &Contents) -> io::Result<ArchiveBackup> {
    let Contents { cluster, index, .. } = contents;
    match ArchiveBackup::open(root, cluster.parse().map_err(io::Error::other)?) {
        Ok(backup) if backup.files().iter().any(|file| file.first <= *index) => Ok(backup),
        Err(cause) if !cause.is_not_found() => Err(archive_error(cause)),
        _ => Err(io::Error::other(format!(
            "{} holds no archive of cluster {cluster} up to log index {index}: name the folder \
             that 'snapshot save --archive' wrote",
            root.display()
        ))),
    }
}

/// Converts an error in reading an archive backup to an I/O error. For a damaged file, replaces the
/// store's advice, which is meant for a node's volume, with advice for a backup.
#[must_use]
pub fn archive_error(cause: StoreError) -> io::Error {
    let StoreError::Corrupt { path, offset, what } = cause else { return cause.into() };
    let advice = "remove the file; the next backup fetches it again if the cluster still has it";
    io::Error::new(
        io::ErrorKind::InvalidData,
        format!("{} is damaged at byte {offset}: {what}; {advice}", path.display()),
    )
}

/// Restores the event archive atomically: builds it in a draft folder, then renames that.
fn restore_archive(backup: &ArchiveBackup, index: u64, folder: &Path) -> io::Result<()> {
    let draft = std::path::absolute(beside(folder, ".draft"))?;
    if draft.exists() {
        fs::remove_dir_all(&draft)?;
    }
    let resumed = (index.saturating_add(LEAP), wardmesh_common::clock::now());
    if let Err(cause) = backup.restore(&draft, index, resumed) {
        // A failed cleanup is ignored, because the next attempt removes the draft folder first.
        let _ = fs::remove_dir_all(&draft);
        return Err(archive_error(cause));
    }
    publish(&draft, folder)
}

/// The backup that [`restore()`] has placed in a data directory, and the ID of the cluster that it
/// will bootstrap. `None` if there is none.
pub fn restored(data: &Path) -> io::Result<Option<(PathBuf, ClusterId)>> {
    let entries = match fs::read_dir(data) {
        Err(cause) if cause.kind() == io::ErrorKind::NotFound => return Ok(None),
        entries => entries?,
    };
    for entry in entries {
        let path = entry?.path();
        let name = path.file_name().and_then(|name| name.to_str());
        let cluster = name.and_then(|name| name.strip_circumfix(RESTORED, ENDING));
        if let Some(cluster) = cluster.and_then(|id| id.parse().ok()) {
            return Ok(Some((path, cluster)));
        }
    }
    Ok(None)
}

/// At startup, makes this node the only member of a new cluster if its data directory holds a
/// restored backup. Otherwise does nothing. Blocking.
///
/// # Errors
/// An I/O error, an invalid backup, or conflicting data on the volume. The next startup tries
/// again.
pub(crate) fn take_up(data: &Path, node: (NodeId, Member)) -> io::Result<()> {
    take_up_changed(data, node, &|_| {})
}

/// Like [`take_up`], for `wardmesh serve`. Also ends all sign-in sessions in the restored state,
/// adds the newer sensor keys from the file [`SENSOR_KEYS`], and removes that file.
pub(crate) fn take_up_machine(data: &Path, node: (NodeId, Member)) -> io::Result<()> {
    let file = data.join(SENSOR_KEYS);
    let keys = file.exists().then(|| fs::read(&file)).transpose()?;
    take_up_changed(data, node, &|state| {
        state.end_sessions();
        state.adopt_sensor_keys(keys.as_deref().unwrap_or_default());
    })?;
    keys.map_or(Ok(()), |_| fs::remove_file(file))
}

/// Whether the sensors' keys from a recovery file are well formed and belong to the backup's
/// lineage: its cluster, or one related to it by restores. Blocking.
///
/// # Errors
/// Those of [`examine`].
pub fn takes_sensor_keys(file: &Path, keys: &[u8]) -> io::Result<bool> {
    read(file).map(|(_, mut state)| state.adopt_sensor_keys(keys))
}

fn take_up_changed(
    data: &Path,
    (node, member): (NodeId, Member),
    change: &dyn Fn(&mut State),
) -> io::Result<()> {
    let Some((path, cluster)) = restored(data)? else { return Ok(()) };
    let (meta, mut state) = read(&path)?;
    if state.retired(node).is_some() {
        let what = format!(
            "node {node} was removed from the cluster that {} is of: give this node another id",
            path.display()
        );
        return Err(io::Error::new(io::ErrorKind::InvalidInput, what));
    }
    let (from, index) = (state.applied(), state.applied().saturating_add(LEAP));
    revocations::carry_over(data, &mut state)?;
    let mut state = state.refounded(cluster, index);
    // Change the state after `refounded`, so that the first digest equals the backup's and the next
    // one includes the changes.
    change(&mut state);
    let state = FrozenState(state.picture());
    restore::begin(data, (node, member), cluster, (&meta, index), &state)?;
    // Durably remove the backup before the node runs. Otherwise a restart would restore it again,
    // and discard the votes and entries that the node had acknowledged since.
    fs::remove_file(&path)?;
    File::open(data)?.sync_all()?;
    revocations::finish(data)?;
    tracing::info!(%cluster, from, index, "a new cluster begins with a backup: others join it empty");
    Ok(())
}

/// Adapts an in-memory snapshot of the state to [`Frozen`], so that it can be written as a Raft
/// snapshot.
struct FrozenState(Picture);

impl Frozen for FrozenState {
    fn apply_version(&self) -> u16 {
        self.0.apply_version()
    }

    fn write(&self, out: &mut dyn Write) -> io::Result<()> {
        self.0.write(out).map_err(io::Error::other)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

    use std::collections::BTreeMap;

    use tempfile::TempDir;
    use wardmesh_domain::state::testkit::{Fleet, sighting};
    use wardmesh_inventory::testkit::fleet_at;
    use wardmesh_raft::snapshot::Snapshots;
    use wardmesh_raft::types::{LeaderId, LogId, Membership, StoredMembership};

    use super::*;

    fn member(name: &str) -> Member {
        Member { name: name.to_owned(), ..Member::default() }
    }

    /// Writes a snapshot of a two-node cluster with one device.
    fn backup(folder: &TempDir) -> (PathBuf, Fleet) {
        let mut fleet = fleet_at(&["east"]);
        let mut feed = fleet.feed(1);
        fleet.hear(&mut feed, &[sighting("00:03:b1:00:00:01", 1)]);
        let members = BTreeMap::from([(1, member("agg-1")), (2, member("agg-2"))]);
        let membership = Membership::new(vec![[1, 2].into()], members).unwrap();
        let last = LogId::new(LeaderId { term: 7, node_id: 2 }, fleet.state.applied());
        let last_membership = StoredMembership::new(Some(last), membership);
        let meta = SnapshotMeta { last_log_id: Some(last), last_membership };
        let snapshots = Snapshots::open(&folder.path().join("old")).unwrap();
        let written = snapshots.write(&meta, &FrozenState(fleet.state.picture())).unwrap();
        (written.snapshot.path().to_owned(), fleet)
    }

    #[test]
    fn a_backup_says_what_is_in_it_and_no_changed_byte_gets_through() {
        let folder = tempfile::tempdir().unwrap();
        let (file, fleet) = backup(&folder);
        let contents = examine(&file).unwrap();
        assert_eq!((contents.term, contents.index), (7, fleet.state.applied()));
        assert_eq!((contents.sites, contents.sensors, contents.devices), (1, 1, 1));
        assert_eq!(contents.digest, format!("{:016x}", fleet.state.whole_digest()));
        assert_eq!(check(&file).unwrap(), contents.index);
        let whole = fs::read(&file).unwrap();
        for at in (0..whole.len()).step_by(97) {
            let mut bytes = whole.clone();
            bytes[at] ^= 1;
            fs::write(&file, &bytes).unwrap();
            assert!(check(&file).is_err() && examine(&file).is_err(), "byte {at}");
        }
        fs::write(&file, &whole[..whole.len() / 2]).unwrap();
        assert!(restore((&file, &file), &folder.path().join("new"), None).is_err());
        assert!(!folder.path().join("new").exists(), "nothing was begun");
    }

    #[test]
    fn one_node_goes_on_with_a_backup_under_another_clusters_id() {
        let folder = tempfile::tempdir().unwrap();
        let (file, fleet) = backup(&folder);
        let data = folder.path().join("new");
        let Restored { contents, cluster, .. } = restore((&file, &file), &data, None).unwrap();
        assert_ne!(contents.cluster, cluster.to_string());
        let again = restore((&file, &file), &data, None).unwrap_err().to_string();
        assert!(again.contains("is there already"), "{again}");
        take_up(&data, (1, member("new"))).unwrap();
        take_up(&data, (1, member("new"))).unwrap();
        let begun = Snapshots::open(&data.join("raft/snapshots")).unwrap().current().unwrap();
        let nodes = begun.meta.last_membership.nodes().map(|(id, node)| (*id, node.name.as_str()));
        assert_eq!(nodes.collect::<Vec<_>>(), [(1, "new")]);
        let (_, state) = read(begun.snapshot.path()).unwrap();
        assert_eq!((state.cluster(), state.applied()), (Some(cluster), contents.index + LEAP));
        assert_eq!(format!("{:016x}", state.digest().value), contents.digest);
        assert_eq!(state.device_count(), fleet.state.device_count());
        let taken = restore((&file, &file), &data, None).unwrap_err().to_string();
        assert!(taken.contains(&format!("belongs to cluster {cluster}")), "{taken}");
    }

    #[test]
    fn a_restore_that_fails_leaves_no_archive_to_refuse_the_next_one() {
        let folder = tempfile::tempdir().unwrap();
        let (file, fleet) = backup(&folder);
        let data = folder.path().join("new");
        let cluster = ClusterId::from_random([1; 16]);
        fs::create_dir(&data).unwrap();
        fs::create_dir(ArchiveBackup::folder(folder.path(), cluster)).unwrap();
        let archive = ArchiveBackup::open(folder.path(), cluster).unwrap();
        let attempt =
            |with_rollups| place(&file, &data, fleet.state.applied(), with_rollups, Some(&archive));
        assert!(attempt(true).is_err(), "the backup has no rollups to unpack");
        assert!(!data.join("store/archive").exists() && restored(&data).unwrap().is_none());
        let cluster = attempt(false).unwrap();
        assert!(data.join("store/archive").exists());
        assert_eq!(restored(&data).unwrap().unwrap().1, cluster);
    }

    #[test]
    fn who_left_the_old_cluster_does_not_begin_the_new_one() {
        let folder = tempfile::tempdir().unwrap();
        let (file, mut fleet) = backup(&folder);
        let Snapshot { mut meta, .. } = SnapshotFile::open(&file).unwrap();
        let index = fleet.state.applied() + 1;
        fleet.state.reconfigure(index, &[3]);
        meta.last_log_id = Some(LogId::new(LeaderId { term: 7, node_id: 2 }, index));
        let snapshots = Snapshots::open(&folder.path().join("later")).unwrap();
        let later = snapshots.write(&meta, &FrozenState(fleet.state.picture())).unwrap();
        let data = folder.path().join("new");
        restore((later.snapshot.path(), later.snapshot.path()), &data, None).unwrap();
        let refused = take_up(&data, (3, member("back"))).unwrap_err().to_string();
        assert!(refused.contains("give this node another id"), "{refused}");
        take_up(&data, (4, member("fresh"))).unwrap();
    }
}
