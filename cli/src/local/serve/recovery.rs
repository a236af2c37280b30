//! The recovery file: the keys, secrets and settings that no backup holds, as a tar archive that is encrypted with age.
//!
//! Its paths are those of the data directory, apart from [`VERSION`] and [`SENSOR_KEYS`].

use std::collections::BTreeMap;
use std::fs;
use std::io::Read;
use std::path::{Component, Path};
use std::sync::Arc;
use std::time::Duration;

use anyhow::ensure;
use sha2::{Digest, Sha256};
use wardmesh_common::clock;
use wardmesh_model::system::faults::Fault;
use wardmesh_node::config::DeliveryConfig;
use wardmesh_node::replica::Replica;

use super::choices::{Choices, IN_DATA, recipients};
use super::controls::Controls;
use super::directory::{ACCOUNT_KEY, AUTHORITY, CHOICES, KEYS, RECOVERY_MARK, SETTINGS, TOKEN};
use super::job::Outcome;
use super::settings::Settings;
use super::{Running, backup_folder};
use crate::commands::prelude::*;
use crate::commands::system::snapshot::encryption;

/// The file's name without `.age`. One that is set aside gets a time after it.
pub(super) const STEM: &str = "recovery-wardmesh";

const VERSION: &str = "version";
const FORMAT: &[u8] = b"wardmesh recovery 1\n";
pub(super) const SENSOR_KEYS: &str = "sensor-keys";

/// Copies of the files that variables name.
const NAMED_FILES: &str = "files";
const SECRETS_VARIABLE: &str = "WARDMESH__DELIVERY__SECRETS";

/// The latest files that are recognised, as on backup disks that take turns.
const MARKS_MAX: usize = 1_024;

/// The start of [`SENSOR_KEYS`], which tells the cluster.
const LINEAGE_BYTES: usize = 8;

const BYTES_MAX: u64 = 64 << 20;
const COPY_BACK: &str = "if a file was lost, copy it back from the recovery file and restart; see docs/administer/backups.md";
const PERIOD: Duration = Duration::from_secs(5);

/// The file is not the one that this server wrote.
#[derive(Debug, thiserror::Error)]
#[error("{STEM}.age is damaged, or another server has replaced it")]
struct Replaced;

/// Files by their relative paths.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Contents(pub(super) BTreeMap<String, Vec<u8>>);

impl Contents {
    /// Adds a file, or a folder with all that it holds.
    fn add(&mut self, name: &str, path: &Path) -> anyhow::Result<()> {
        let unreadable = || format!("cannot read {}", path.display());
        if path.is_dir() {
            for entry in fs::read_dir(path).with_context(unreadable)? {
                let entry = entry?;
                self.add(
                    &format!("{name}/{}", entry.file_name().to_string_lossy()),
                    &entry.path(),
                )?;
            }
        } else if let Some(file) = path.metadata().ok().filter(fs::Metadata::is_file) {
            let bytes: usize = self.0.values().map(Vec::len).sum();
            ensure!(
                bytes as u64 + file.len() <= BYTES_MAX / 2,
                "with {}, the keys and secrets exceed {} MiB",
                path.display(),
                BYTES_MAX >> 21
            );
            self.0.insert(name.to_owned(), fs::read(path).with_context(unreadable)?);
        }
        Ok(())
    }

    /// The machine as it is now. Its flags and variables become stored choices.
    pub(super) fn of(controls: &Controls, node: &Replica) -> anyhow::Result<Self> {
        let directory = &controls.directory;
        directory.check_authorities()?;
        if let Some(files) = controls.choices().tls() {
            files.load().map_err(anyhow::Error::msg)?;
        }
        let mut contents = Self::default();
        contents.add(AUTHORITY, &directory.path(AUTHORITY))?;
        contents.add(TOKEN, &directory.path(TOKEN))?;
        contents.add(DeliveryConfig::SECRETS, &controls.secrets)?;
        let mut choices = controls.choices();
        choices.variables.remove(SECRETS_VARIABLE);
        for (variable, value) in &mut choices.variables {
            let path = Path::new(value);
            if path.is_file() {
                let name = format!("{NAMED_FILES}/{}", variable.to_lowercase());
                contents.add(&name, path)?;
                *value = format!("{IN_DATA}{name}");
            }
        }
        // A restored node is the first of a new cluster.
        let settings = Settings { join: false, ..controls.settings() };
        let generated = [
            (VERSION, FORMAT.to_vec()),
            (SETTINGS, toml::to_string(&settings)?.into_bytes()),
            (CHOICES, toml::to_string(&choices)?.into_bytes()),
            (SENSOR_KEYS, node.state().sensor_keys()),
        ];
        contents.0.extend(generated.map(|(name, bytes)| (name.to_owned(), bytes)));
        Ok(contents)
    }

    pub(super) fn encrypt(&self, choices: &Choices) -> anyhow::Result<Vec<u8>> {
        let recipients = recipients(choices.recovery_recipient.as_deref())?;
        ensure!(
            !recipients.is_empty(),
            "the recovery file has no recipient: give it an age public key in the set-up checklist"
        );
        let mut encrypted = Vec::new();
        encryption::write(&mut encrypted, &recipients, |to| {
            let mut archive = tar::Builder::new(to);
            for (name, bytes) in &self.0 {
                let mut header = tar::Header::new_gnu();
                header.set_size(bytes.len() as u64);
                header.set_mode(0o600);
                header.set_mtime(clock::now().as_millis() / 1_000);
                archive.append_data(&mut header, name, bytes.as_slice())?;
            }
            Ok(archive.finish()?)
        })?;
        Ok(encrypted)
    }

    pub(super) fn decrypt(file: &Path, identity: &Path) -> anyhow::Result<Self> {
        ensure!(
            file.metadata()?.len() <= BYTES_MAX,
            "a recovery file has at most {} MiB",
            BYTES_MAX >> 20
        );
        let mut plain = Vec::new();
        encryption::decrypt(file, identity, &mut plain)?;
        let mut contents = Self::unpack(&plain).context("it is not a recovery file")?;
        let version = contents.0.remove(VERSION).context("it is not a recovery file")?;
        ensure!(version == FORMAT, "a newer release wrote it: restore with that release");
        Ok(contents)
    }

    fn unpack(archive: &[u8]) -> Option<Self> {
        let mut contents = Self::default();
        for entry in tar::Archive::new(archive).entries().ok()? {
            let mut entry = entry.ok().filter(|entry| entry.header().entry_type().is_file())?;
            let path = entry.path().ok()?.into_owned();
            let is_inside = path.components().all(|part| matches!(part, Component::Normal(_)));
            let name = path.to_str().filter(|_| is_inside)?.to_owned();
            entry.read_to_end(contents.0.entry(name).or_default()).ok()?;
        }
        Some(contents)
    }

    /// Recognises an encrypted file as one that holds these keys, for this cluster.
    pub(super) fn mark(&self, encrypted: &[u8]) -> String {
        let keys = KEYS.iter().filter_map(|name| self.0.get(*name)).map(Vec::as_slice);
        let lineage = self.0.get(SENSOR_KEYS).and_then(|bytes| bytes.get(..LINEAGE_BYTES));
        let keys = keys.chain(lineage);
        let hash = keys.fold(Sha256::new_with_prefix(encrypted), Digest::chain_update).finalize();
        hash.iter().map(|byte| format!("{byte:02x}")).collect()
    }
}

/// Fails if a key or a secret that is in use is gone. The present recovery file may still have it.
fn check_complete(running: &Running, contents: &Contents) -> anyhow::Result<()> {
    let access = running.client.get("/api/v1/access", &[])?;
    let bindings = access["secret_hosts_in_use"].as_array().into_iter().flatten();
    let secrets = bindings.filter_map(|pair| {
        Some(format!("{}/{}", DeliveryConfig::SECRETS, pair.as_str()?.split_once('=')?.0))
    });
    let account_key = (access["local_accounts"] == true).then(|| ACCOUNT_KEY.to_owned());
    for name in secrets.chain(account_key).chain([TOKEN.to_owned()]) {
        ensure!(
            contents.0.get(&name).is_some_and(|bytes| !bytes.is_empty()),
            "{name} is missing or empty"
        );
    }
    ensure!(access["unreadable_accounts"] == 0, "{ACCOUNT_KEY} is not the key of every account");
    Ok(())
}

/// Writes the file unless it is current. One with other keys may be the only copy of them, so it is set aside.
fn keep_current(running: &Running, folder: &Path, written: &mut Contents) -> anyhow::Result<()> {
    ensure!(!running.directory.has_lost_data(), "it is kept as it was before the data was lost");
    let contents = Contents::of(&running.controls, &running.replica)?;
    let file = folder.join(format!("{STEM}.age"));
    let marks = running.directory.read(RECOVERY_MARK)?.unwrap_or_default();
    let present = fs::read(&file).ok().map(|bytes| contents.mark(&bytes));
    let later_files = present.and_then(|mark| marks.lines().position(|known| known == mark));
    let is_foreign = later_files.is_none() && file.exists();
    if contents == *written && later_files == Some(0) {
        return Ok(());
    }
    // Two servers that share a folder must not keep setting each other's file aside.
    ensure!(contents != *written || !is_foreign, Replaced);
    if file.exists() && !marks.is_empty() {
        check_complete(running, &contents)?;
    }
    let encrypted = contents.encrypt(&running.choices())?;
    fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
    let draft = tempfile::NamedTempFile::new_in(folder)
        .map_err(|cause| cause.kind().into())
        .and_then(|draft| {
            draft.as_file().write_all(&encrypted)?;
            draft.as_file().sync_all().map(|()| draft)
        });
    let draft = draft.with_context(|| format!("cannot write to {}", folder.display()))?;
    // The mark is stored first, so that a crash leaves a known file.
    let mark = contents.mark(&encrypted);
    let marks: Vec<_> =
        std::iter::once(mark.as_str()).chain(marks.lines()).take(MARKS_MAX).collect();
    running.directory.write(RECOVERY_MARK, &marks.join("\n"))?;
    if is_foreign {
        let aside =
            folder.join(format!("{STEM}-{}.age", backup_folder::time_in_name(clock::now())));
        fs::rename(&file, &aside).with_context(|| format!("cannot rename {}", file.display()))?;
        note(&format!("a recovery file with other keys is kept as {}", aside.display()));
    }
    draft.persist(&file).with_context(|| format!("cannot write {}", file.display()))?;
    fs::File::open(folder)?.sync_all()?;
    *written = contents;
    Ok(())
}

/// Keeps the file current beside the backups.
pub(super) fn start(running: &Arc<Running>) -> std::io::Result<()> {
    let own = Arc::clone(running);
    let mut written = Contents::default();
    running.recovery.repeat("recovery", move |_| {
        let choices = own.choices();
        let fault = choices.backup_dir.and_then(|folder| {
            if choices.recovery_recipient.is_none() {
                let message = "no recovery file is kept, so a lost machine would take the keys and second factors with it";
                let remedy = "give it an age public key in the set-up checklist, or start with --backup-recipient";
                return Some(Fault::warning("backup", message, remedy));
            }
            let cause = keep_current(&own, &folder, &mut written).err()?;
            let remedy = match backup_folder::try_folder(&folder) {
                Err(fault) => fault.remedy,
                Ok(()) if cause.is::<Replaced>() => "give each server its own backup folder, and move that file away".to_owned(),
                Ok(()) if own.directory.has_lost_data() => "restore a backup; see docs/administer/backups.md".to_owned(),
                Ok(()) => COPY_BACK.to_owned(),
            };
            Some(Fault::failure("backup", format!("the recovery file is not current: {cause:#}"), remedy))
        });
        Outcome { fault, pause: PERIOD }
    })
}
