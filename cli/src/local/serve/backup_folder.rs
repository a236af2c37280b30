//! The folder of scheduled backups: its place, the names of its files, and their rotation.

use std::io::ErrorKind;
use std::num::NonZeroUsize;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use wardmesh_common::id::TenantId;
use wardmesh_common::space::Room;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;
use wardmesh_domain::state::calendar::{NOTABLE_STEP, Times};
use wardmesh_model::system::faults::Fault;
use wardmesh_node::backup::SideFile;

use super::recovery::STEM;
use crate::commands::prelude::*;

const PREFIX: &str = "wardmesh-";

/// Twice the free space below which a node takes no more events.
const SPARE_BYTES: u64 = 1 << 30;

/// Folders that are emptied at a reboot, or at each stop of the packaged service.
const TEMPORARY: [&str; 3] = ["/tmp", "/var/tmp", "/dev/shm"];

/// Such as `2027-01-05T021700Z`. Windows shares take no colon.
pub(super) fn time_in_name(at: Timestamp) -> String {
    format!("{:.19}Z", at.to_rfc3339_millis()).replace(':', "")
}

/// The name of a backup, such as `wardmesh-2027-01-05T021700Z.snapshot.age`.
pub(super) fn name(at: Timestamp, is_encrypted: bool) -> String {
    format!("{PREFIX}{}.snapshot{}", time_in_name(at), if is_encrypted { ".age" } else { "" })
}

/// The time of a file that `name` named; `None` for any other, which is never deleted.
fn time_of(file: &str) -> Option<Timestamp> {
    let time = file.strip_prefix(PREFIX)?;
    let at =
        format!("{}:{}:{}Z", time.get(..13)?, time.get(13..15)?, time.get(15..17)?).parse().ok()?;
    [false, true].iter().any(|is_encrypted| name(at, *is_encrypted) == file).then_some(at)
}

/// The backups in a folder, the oldest first.
pub(super) fn backups(folder: &Path) -> Vec<(Timestamp, PathBuf)> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let mut all: Vec<_> = entries
        .filter_map(|entry| Some((time_of(entry.file_name().to_str()?)?, entry.path())))
        .collect();
    all.sort();
    all
}

/// The second in which a server's data began. Earlier backups are another server's.
pub(super) fn founded(state: &State) -> Timestamp {
    let first = state.sites(&TenantId::default_tenant()).map(|site| site.defined_at).min();
    Timestamp::from_parts(first.unwrap_or_default().as_millis() / 1_000, 0)
}

/// Whether a folder holds a server's backups or its recovery file.
pub(super) fn is_used(folder: &Path) -> bool {
    !backups(folder).is_empty() || folder.join(format!("{STEM}.age")).exists()
}

/// Whether a folder's latest backup is not encrypted.
pub(super) fn has_plain_backups(folder: &Path) -> bool {
    backups(folder)
        .pop()
        .is_some_and(|(_, file)| file.extension().is_some_and(|ending| ending != "age"))
}

/// Deletes the oldest traffic histories from `from` on, while the disk lacks room for two more backups. The latest stays.
///
/// `free` measures the disk, which may also hold the server's data.
pub(super) fn make_room(
    folder: &Path,
    from: Timestamp,
    free: impl Fn() -> u64,
) -> std::io::Result<()> {
    let own = backups(folder).into_iter().filter(|(at, _)| *at >= from).map(|(_, file)| file);
    let mut with_history = Vec::from_iter(own.filter(|file| SideFile::Rollups.path(file).exists()));
    let Some(latest) = with_history.pop() else { return Ok(()) };
    let bytes: u64 =
        files_of(latest).filter_map(|file| file.metadata().ok()).map(|file| file.len()).sum();
    let excess = with_history.iter().take_while(|_| free() < 2 * bytes + SPARE_BYTES);
    excess.map(|file| SideFile::Rollups.path(file)).try_for_each(std::fs::remove_file)
}

pub(super) fn free_bytes(folder: &Path) -> u64 {
    Room::of(folder).unwrap_or(Room::UNKNOWN).free
}

/// A backup's side files, and then itself.
pub(super) fn files_of(backup: PathBuf) -> impl Iterator<Item = PathBuf> {
    SideFile::ALL.map(|side| side.path(&backup)).into_iter().chain([backup])
}

/// Creates the folder, and writes a byte to it.
pub(super) fn try_folder(folder: &Path) -> Result<(), Fault> {
    let probe = std::fs::create_dir_all(folder)
        .and_then(|()| tempfile::tempfile_in(folder)?.write_all(b"\n"));
    probe.map_err(|cause| {
        let folder = folder.display();
        let remedy = match cause.kind() {
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => "free some space on that disk".to_owned(),
            _ => format!(
                "create the folder for the server's user; for the packaged service, also put the lines [Service] and \
                 ReadWritePaths=-{folder} into /etc/systemd/system/wardmesh.service.d/backup.conf, \
                 and run 'systemctl daemon-reload && systemctl restart wardmesh'"
            ),
        };
        Fault::failure("backup", format!("cannot create files in {folder}: {}", cause.to_string().split(" at path").next().unwrap_or_default()), remedy)
    })
}

/// Warns of a folder that would be lost together with the data, or before it.
pub(super) fn place_warning(folder: &Path, data: &Path) -> Option<Fault> {
    let folder = folder.canonicalize().ok()?;
    let place = if folder.starts_with(data) {
        "inside the data folder, on the same disk"
    } else if folder.metadata().ok()?.dev() == data.metadata().ok()?.dev() {
        "on the same disk as the data"
    } else {
        ""
    };
    let is_temporary = TEMPORARY.iter().any(|root| folder.starts_with(root));
    let reasons = [place, if is_temporary { "in a temporary folder" } else { "" }];
    let reasons: Vec<_> = reasons.into_iter().filter(|reason| !reason.is_empty()).collect();
    let message = format!("the backups in {} are {}", folder.display(), reasons.join(", and "));
    (!reasons.is_empty())
        .then(|| Fault::warning("backup", message, "use a folder on another disk or a share"))
}

/// Renames the backups that a wrong clock dated into the future, which would pass for the latest. Returns whether there were any.
pub(super) fn redate(folder: &Path, now: Timestamp, times: Times) -> bool {
    let undone = now.plus(NOTABLE_STEP)..=times.log;
    let mut has_renamed = false;
    for (_, file) in backups(folder).into_iter().rev().filter(|(at, _)| undone.contains(at)) {
        let is_encrypted = file.extension().is_some_and(|ending| ending == "age");
        let mut earlier = (1..3_600).map(|seconds| {
            folder.join(name(now.minus(Duration::from_secs(seconds)), is_encrypted))
        });
        if let Some(free) = earlier.find(|path| !path.exists())
            && std::fs::rename(&file, &free).is_ok()
        {
            for side in SideFile::ALL {
                // A backup need not have one.
                let _ = std::fs::rename(side.path(&file), side.path(&free));
            }
            has_renamed = true;
        }
    }
    has_renamed
}

/// The backups to keep.
pub(super) struct Rotation {
    pub(super) keep: NonZeroUsize,
    pub(super) every: Duration,
    /// Earlier backups are another server's, and are never deleted.
    pub(super) from: Timestamp,
    /// Later backups may be due only to an unconfirmed step, and push none out.
    pub(super) until: Timestamp,
}

impl Rotation {
    /// Deletes the oldest backups. Those that follow each other within half an interval count as one.
    pub(super) fn prune(&self, folder: &Path) -> anyhow::Result<()> {
        let mut counted = Vec::<Timestamp>::new();
        let own = backups(folder)
            .into_iter()
            .rev()
            .filter(|(at, _)| (self.from..=self.until).contains(at));
        for (at, file) in own {
            if counted.last().is_none_or(|later| later.since(at) >= self.every / 2) {
                counted.push(at);
            }
            for file in
                files_of(file).filter(|file| counted.len() > self.keep.get() && file.exists())
            {
                std::fs::remove_file(&file)
                    .with_context(|| format!("cannot delete the old backup {}", file.display()))?;
            }
        }
        Ok(())
    }
}

#[test]
fn only_the_schedules_own_names_count_as_backups() {
    let own = "wardmesh-2027-01-05T021700Z.snapshot";
    assert_eq!(time_of(own).map(|at| name(at, true)), Some(format!("{own}.age")));
    for other in [
        &format!("{own}.rollups"),
        &format!("{own}.keep"),
        "wardmesh-2027-01-05.snapshot",
        "wardmesh-é",
    ] {
        assert_eq!(time_of(other), None, "{other}");
    }
}

#[test]
fn neither_a_step_nor_a_new_server_pushes_a_backup_out() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let hour = |number: u64| Timestamp::from_parts(number * 3_600, 0);
    let add = |number| std::fs::write(folder.path().join(name(hour(number), true)), "");
    let kept_at = |number| {
        let rotation = Rotation {
            keep: 2.try_into()?,
            every: Duration::from_hours(24),
            from: hour(10),
            until: hour(number),
        };
        rotation.prune(folder.path())?;
        anyhow::Ok(Vec::from_iter(
            backups(folder.path()).into_iter().map(|(at, _)| at.as_millis() / 3_600_000),
        ))
    };
    [1, 24, 48, 9_000].into_iter().try_for_each(add)?;
    assert_eq!(kept_at(50)?, [1, 24, 48, 9_000]);
    let mut times = wardmesh_domain::state::State::new().times();
    times.log = hour(9_000);
    assert!(redate(folder.path(), hour(50), times));
    add(50)?;
    assert_eq!(kept_at(50)?, [1, 24, 48, 49, 50]);
    add(74)?;
    assert_eq!(kept_at(74)?, [1, 48, 49, 50, 74]);
    Ok(())
}

#[test]
fn a_short_disk_costs_the_oldest_histories_and_no_backup() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let files = [1, 2, 3, 4]
        .map(|day| folder.path().join(name(Timestamp::from_parts(day * 86_400, 0), true)));
    files.iter().cloned().flat_map(files_of).try_for_each(|file| std::fs::write(file, "1"))?;
    let histories = || files.each_ref().map(|file| SideFile::Rollups.path(file).exists());
    make_room(folder.path(), Timestamp::EPOCH, || if histories()[1] { 0 } else { u64::MAX })?;
    assert_eq!(histories(), [false, false, true, true]);
    make_room(folder.path(), Timestamp::EPOCH, || 0)?;
    assert_eq!((histories(), backups(folder.path()).len()), ([false, false, false, true], 4));
    Ok(())
}
