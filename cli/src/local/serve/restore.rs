//! `serve --restore`: fills a data directory from a backup and its recovery file. Nothing is stored until both are checked.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::ensure;
use wardmesh_node::backup::{self, SideFile};
use wardmesh_node::config::DeliveryConfig;

use super::directory::{
    ACCOUNT_KEY, AUTHORITY, BACKUP_KEY, Directory, KEYS, NODE_DATA, RECOVERY_MARK, RESTORED_FROM,
    RESTORING, SETTINGS, TOKEN,
};
use super::recovery::{Contents, SENSOR_KEYS, STEM};
use crate::commands::prelude::*;
use crate::commands::system::snapshot::encryption::{COPY_PREFIX, Opened};

#[derive(clap::Args, Debug)]
#[command(next_help_heading = "Restore")]
pub(super) struct Flags {
    /// Restore this backup into the data directory, and then start
    #[arg(long, value_name = "FILE", conflicts_with = "join")]
    pub(super) restore: Option<PathBuf>,
    /// Take the keys and settings from this recovery file
    ///
    /// The default is recovery-wardmesh.age beside the backup.
    #[arg(long, value_name = "FILE", requires = "restore")]
    recovery: Option<PathBuf>,
    /// Decrypt both with the age private keys in this file
    #[arg(long, value_name = "FILE", requires = "restore")]
    identity: Option<PathBuf>,
    /// Exit after the restore, so that a service manager can start the server
    #[arg(long, requires = "restore")]
    pub(super) no_start: bool,
}

/// Each file that no backup holds, and the work that its loss leaves.
const LOSSES: [(&str, &str); 5] = [
    (TOKEN, "Scripts: the admin token is new."),
    (
        ACCOUNT_KEY,
        "People: run 'wardmesh people reset ADDRESS' for each local account, with the admin token.",
    ),
    (
        AUTHORITY,
        "Remote sensors: the CAs are new. Enrol each with 'wardmesh token create --site SITE --replace SENSOR'.",
    ),
    (
        DeliveryConfig::SECRETS,
        "Notifications and connectors: enter their secrets, such as the mail password.",
    ),
    (
        SETTINGS,
        "This machine: choose its interfaces, address, certificate, access settings, feeds and backups.",
    ),
];

/// The recovery files in a backup's folder: the current one, and then those that were set aside, the latest first.
fn beside(backup: &Path) -> Vec<PathBuf> {
    let entries = backup
        .parent()
        .and_then(|folder| fs::read_dir(folder).ok())
        .into_iter()
        .flatten()
        .flatten();
    let is_recovery = |name: &str| name.starts_with(STEM) && name.ends_with(".age");
    let mut files: Vec<_> = entries
        .filter(|entry| entry.file_name().to_str().is_some_and(is_recovery))
        .map(|entry| entry.path())
        .collect();
    files.sort_by(|one, other| other.cmp(one));
    files
}

/// Deletes the decrypted backups that an interrupted restore has left.
fn remove_decrypted(directory: &Directory) -> std::io::Result<()> {
    let entries = fs::read_dir(directory.path(""))?.flatten();
    let is_copy = |entry: &fs::DirEntry| {
        entry.file_name().to_string_lossy().starts_with(COPY_PREFIX)
            && entry.path().join("snapshot").exists()
    };
    entries.filter(is_copy).try_for_each(|entry| fs::remove_dir_all(entry.path()))
}

struct Recovery {
    file: PathBuf,
    contents: Contents,
    sensor_keys: Vec<u8>,
    mark: String,
}

impl Flags {
    /// The first recovery file that belongs to the backup. If there are some, one must.
    fn recovery(
        &self,
        backup: &Path,
        decrypted: &Path,
        identity: Option<&Path>,
    ) -> Result<Option<Recovery>, Failure> {
        let files = self.recovery.clone().map_or_else(|| beside(backup), |file| vec![file]);
        let Some(first) = files.first() else { return Ok(None) };
        let identity = identity.ok_or_else(|| {
            Failure::Usage(format!(
                "{} is encrypted: name the private key's file with --identity, or move it away to restore without it",
                first.display()
            ))
        })?;
        let open = |file: &PathBuf| {
            let mut contents = Contents::decrypt(file, identity)?;
            let mark = contents.mark(&fs::read(file)?);
            let sensor_keys = contents.0.remove(SENSOR_KEYS).unwrap_or_default();
            ensure!(
                backup::takes_sensor_keys(decrypted, &sensor_keys)?,
                "it belongs to another server than the backup"
            );
            Ok(Recovery { file: file.clone(), contents, sensor_keys, mark })
        };
        let found = open(first)
            .or_else(|cause| files[1..].iter().find_map(|file| open(file).ok()).ok_or(cause));
        Ok(Some(
            found.with_context(|| format!("cannot use the recovery file {}", first.display()))?,
        ))
    }

    /// Restores the backup, if there is one. The same flags can stay for later starts.
    pub(super) fn run(&self, directory: &Directory) -> Result<(), Failure> {
        remove_decrypted(directory)?;
        let Some(file) = &self.restore else {
            let marker = directory.path(RESTORING);
            let advice = format!(
                "a restore was interrupted; repeat it, or delete {} to start empty",
                marker.display()
            );
            return if marker.exists() && !directory.has_data() {
                Err(Failure::Usage(advice))
            } else {
                Ok(())
            };
        };
        if file.file_name().is_some_and(|name| name.to_string_lossy().starts_with(STEM)) {
            let advice = "--restore takes a backup, and --recovery the recovery file";
            return Err(Failure::Usage(advice.to_owned()));
        }
        let file = std::path::absolute(file)?;
        let name = file.display().to_string();
        let data = directory.path(NODE_DATA);
        if directory.has_data() {
            let advice = format!(
                "to restore, use an empty directory, or for a backup of this server move {} aside",
                data.display()
            );
            if directory.read(RESTORED_FROM)?.is_some_and(|before| before == name) && !self.no_start
            {
                note(&format!("{name} was restored before, and the data is kept; {advice}"));
                return Ok(());
            }
            return Err(Failure::Usage(format!("the data directory is in use; {advice}")));
        }
        let identity = self
            .identity
            .clone()
            .or_else(|| Some(directory.path(BACKUP_KEY)).filter(|key| key.exists()));
        let opened = Opened::new(&file, identity.as_deref(), &directory.path(""))?;
        let checked = backup::examine(&opened.path).context(name.clone())?;
        let has_history =
            SideFile::Rollups.is_beside(&opened.path, &checked).context(name.clone())?;
        SideFile::Audit.is_beside(&opened.path, &checked).context(name.clone())?;
        let recovery = self.recovery(&file, &opened.path, identity.as_deref())?;
        recovery.iter().try_for_each(|recovery| recovery.check_keys(directory))?;
        directory.write(RESTORING, &name)?;
        recovery.iter().try_for_each(|recovery| recovery.unpack(directory))?;
        directory.write(RESTORED_FROM, &name)?;
        let restored = backup::restore((&opened.path, &file), &data, None).context(name)?;
        fs::remove_file(directory.path(RESTORING))?;
        note(&format!(
            "Restored the backup of {}, with {}.",
            checked.taken_at,
            wardmesh_common::wording::counted(checked.devices as u64, "device")
        ));
        restored.notes.iter().for_each(|line| note(&format!("  {line}")));
        if !has_history {
            note(
                "This backup has no traffic history. Connections start empty, and detection learns again: until then it misses most attacks.",
            );
        }
        Ok(())
    }
}

impl Recovery {
    /// Fails if the directory has other keys, which are never replaced.
    fn check_keys(&self, directory: &Directory) -> anyhow::Result<()> {
        for name in KEYS {
            let present = fs::read(directory.path(name)).ok();
            ensure!(
                present
                    .as_ref()
                    .zip(self.contents.0.get(name))
                    .is_none_or(|(own, saved)| own == saved),
                "{} differs from the one in {}: restore into an empty directory",
                directory.path(name).display(),
                self.file.display()
            );
        }
        Ok(())
    }

    /// Writes the files that the directory lacks.
    fn unpack(&self, directory: &Directory) -> anyhow::Result<()> {
        for (name, bytes) in &self.contents.0 {
            if !directory.path(name).exists() {
                directory.write(name, bytes)?;
            }
        }
        directory.write(RECOVERY_MARK, &self.mark)?;
        directory.write(&format!("{NODE_DATA}/{}", backup::SENSOR_KEYS), &self.sensor_keys)?;
        note(&format!("Restored the keys, secrets and settings from {}.", self.file.display()));
        Ok(())
    }
}

/// Tells what a restore leaves to do. Call it before any missing file is created.
pub(super) fn explain(directory: &Directory) {
    note(
        "All console sessions end. Later revocations are kept if their file lay beside the backup or in this directory.",
    );
    let lost: Vec<_> = LOSSES.iter().filter(|(name, _)| !directory.path(name).exists()).collect();
    if !lost.is_empty() && !directory.path(RECOVERY_MARK).exists() {
        note("Without a recovery file, these must be set up again:");
        lost.iter().for_each(|(_, work)| note(&format!("  {work}")));
    }
}
