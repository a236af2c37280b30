//! The data directory of `serve`: its layout, its lock and its credentials.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use rustix::fs::Mode;
use serde::Serialize;
use serde::de::DeserializeOwned;
use wardmesh_common::atomic_file::{self, PRIVATE};
use wardmesh_common::tls::authority::{Authority, AuthorityFiles};
use wardmesh_node::backup;

use crate::commands::prelude::*;
use crate::commands::system::certs;

pub(super) const SETTINGS: &str = "serve.toml";
pub(super) const CHOICES: &str = "console.toml";
/// Not in the recovery file, because it belongs to this disk.
pub(super) const LIMITS: &str = "limits.toml";
/// The hospital's certificate chain and its key, in one file so that they change together.
pub(super) const HTTPS: &str = "https.pem";
/// Recognises the recovery files that this directory wrote or came from, the latest first.
pub(super) const RECOVERY_MARK: &str = "recovery.mark";
/// The path of the restored backup.
pub(super) const RESTORED_FROM: &str = "restored-from";
/// Exists while a restore writes its files.
pub(super) const RESTORING: &str = "restoring";
/// Exists from a start that found the node's data gone, until a restore or until a person deletes it.
pub(super) const DATA_LOST: &str = "data-lost";
/// The private key of the backups, until a person has saved it.
pub(super) const BACKUP_KEY: &str = "backup-key.txt";
pub(super) const TOKEN: &str = "admin-token";
pub(super) const AUTHORITY: &str = "authority";
/// Beside the CAs, so that a node that joins gets it with them.
pub(super) const ACCOUNT_KEY: &str = "authority/account.key";
pub(super) const NODE_CONFIG: &str = "node/aggregator.toml";
pub(super) const NODE_DATA: &str = "node/data";
pub(super) const SENSOR: &str = "sensor";
pub(super) const ENROLMENT_TOKEN: &str = "sensor/enrolment-token";

/// The files that cannot be made again without enrolling sensors or people again.
pub(super) const KEYS: [&str; 7] = [
    "authority/ingest-ca.pem",
    "authority/ingest-ca.key",
    "authority/raft-ca.pem",
    "authority/raft-ca.key",
    "authority/api-ca.pem",
    "authority/api-ca.key",
    ACCOUNT_KEY,
];

/// Paths inside [`SENSOR`].
pub(super) const SENSOR_CONFIG: &str = "sensor.toml";
pub(super) const SENSOR_IDENTITY: &str = "identity/identity.pem";
pub(super) const SENSOR_CA: &str = "identity/authority.pem";
pub(super) const SENSOR_SPOOL: &str = "spool";

/// A killed process keeps its lock until the kernel has torn it down.
const LOCK_TIMEOUT: Duration = Duration::from_secs(2);
const LOCK_POLL: Duration = Duration::from_millis(50);

/// A data directory, locked against a second `serve`.
#[derive(Debug)]
pub(super) struct Directory {
    root: PathBuf,
    _lock: File,
}

impl Directory {
    /// Creates and locks the directory. Files that this process and its children create are private.
    pub(super) fn open(path: &Path) -> anyhow::Result<Self> {
        rustix::process::umask(Mode::RWXG | Mode::RWXO);
        let root = fs::create_dir_all(path).and_then(|()| path.canonicalize());
        let root =
            root.with_context(|| format!("cannot create data directory {}", path.display()))?;
        let lock = lock(&root, LOCK_TIMEOUT)?;
        let lock = lock
            .with_context(|| format!("{} is in use by another 'wardmesh serve'", root.display()))?;
        for folder in [root.clone(), root.join("node")] {
            if let Some((file, _)) = backup::restored(&folder)? {
                anyhow::bail!(
                    "{} is a restored backup that 'wardmesh serve' would ignore; delete it and \
                     restore with --data {} (see docs/administer/backups.md#restore-a-cluster)",
                    file.display(),
                    root.join(NODE_DATA).display()
                );
            }
        }
        let is_occupied = ["node", SENSOR, "raft"].iter().any(|name| root.join(name).exists());
        let is_generated = |text: String| text.contains("'wardmesh serve'");
        anyhow::ensure!(
            !is_occupied
                || fs::read_to_string(root.join(NODE_CONFIG)).is_ok_and(is_generated)
                || [SETTINGS, RESTORING].iter().any(|name| root.join(name).exists())
                || backup::restored(&root.join(NODE_DATA))?.is_some(),
            "{} has data but no {SETTINGS}; give 'wardmesh serve' a directory of its own",
            root.display()
        );
        Ok(Self { root, _lock: lock })
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.root.join(name)
    }

    /// Whether a restored backup waits for the node's start.
    pub(super) fn awaits_restore(&self) -> bool {
        backup::restored(&self.path(NODE_DATA)).is_ok_and(|file| file.is_some())
    }

    /// Whether a node has run here, or a backup was restored.
    pub(super) fn has_data(&self) -> bool {
        self.path(NODE_DATA).join("raft").exists() || self.awaits_restore()
    }

    pub(super) fn has_lost_data(&self) -> bool {
        self.path(DATA_LOST).exists()
    }

    /// Fails if a file of the CAs is missing or damaged.
    pub(super) fn check_authorities(&self) -> anyhow::Result<()> {
        for purpose in ["ingest", "raft", "api"] {
            let file = |ending| self.path(&format!("{AUTHORITY}/{purpose}-ca.{ending}"));
            let files =
                AuthorityFiles { certificate: file("pem"), key: file("key"), trusted: None };
            Authority::load(&files).with_context(|| format!("the {purpose} CA cannot be read"))?;
        }
        Ok(())
    }

    pub(super) fn is_enrolled(&self) -> bool {
        self.path(SENSOR).join(SENSOR_IDENTITY).exists()
    }

    /// Returns `None` if the file does not exist.
    pub(super) fn read(&self, name: &str) -> anyhow::Result<Option<String>> {
        let path = self.path(name);
        match fs::read_to_string(&path) {
            Err(cause) if cause.kind() == io::ErrorKind::NotFound => Ok(None),
            text => text.map(Some).with_context(|| format!("cannot read {}", path.display())),
        }
    }

    /// Replaces a file atomically and durably, unless it already has this content.
    pub(super) fn write(
        &self,
        name: &str,
        content: &(impl AsRef<[u8]> + ?Sized),
    ) -> anyhow::Result<()> {
        let path = self.path(name);
        if fs::read(&path).is_ok_and(|present| present == content.as_ref()) {
            return Ok(());
        }
        let folder = path.parent().unwrap_or(&self.root);
        let write = || {
            fs::create_dir_all(folder)?;
            atomic_file::replace(&path, PRIVATE, |file| file.write_all(content.as_ref()))
        };
        write().with_context(|| format!("cannot write {}", path.display()))
    }

    pub(super) fn write_toml(
        &self,
        name: &str,
        comment: &str,
        value: &impl Serialize,
    ) -> anyhow::Result<()> {
        self.write(name, &format!("# {comment}\n{}", toml::to_string(value)?))
    }

    /// Writes a file of settings, and a spare copy.
    pub(super) fn write_settings(
        &self,
        name: &str,
        comment: &str,
        value: &impl Serialize,
    ) -> anyhow::Result<()> {
        self.write_toml(name, comment, value)?;
        // The settings hold without it, and the next start tries again.
        let _ = self.write_toml(&spare(name), comment, value);
        Ok(())
    }

    /// Reads a file of settings. If it is missing or blank, as after a disk error, its spare copy replaces it.
    pub(super) fn read_settings<T: DeserializeOwned>(
        &self,
        name: &str,
    ) -> anyhow::Result<Option<T>> {
        let is_whole = |text: &String| !text.trim().is_empty() && !text.contains('\0');
        let own = self.read(name)?;
        let text = match self.read(&spare(name)).ok().flatten().filter(is_whole) {
            Some(copy) if !own.as_ref().is_some_and(is_whole) => {
                note(&format!(
                    "warning: {name} was missing or blank, and is replaced by {}",
                    spare(name)
                ));
                self.write(name, &copy)?;
                Some(copy)
            }
            _ => own,
        };
        let Some(text) = text else { return Ok(None) };
        let value = toml::from_str(&text).with_context(|| {
            format!(
                "{} is damaged; correct it, or delete it to use the last good copy",
                self.path(name).display()
            )
        })?;
        // A full disk must not stop the start.
        let _ = self.write(&spare(name), &text);
        Ok(Some(value))
    }

    /// Creates the CAs and the admin token if they are missing. Returns the token.
    pub(super) fn prepare_credentials(&self) -> anyhow::Result<String> {
        let authority = self.path(AUTHORITY);
        if !authority.exists() {
            anyhow::ensure!(
                !self.path(NODE_DATA).exists() || self.awaits_restore(),
                "{} is missing; copy it back from the recovery file, because enrolled sensors trust only its CA",
                authority.display()
            );
            let created = self.create_authorities(&authority);
            created.with_context(|| format!("cannot create {}", authority.display()))?;
        }
        self.check_authorities().context(
            "copy authority/ back from the recovery file; see docs/administer/backups.md",
        )?;
        if let Some(token) = self.read(TOKEN)?.filter(|text| !text.trim().is_empty()) {
            return Ok(token.trim().to_owned());
        }
        let token = certs::admin_token()?;
        self.write(TOKEN, &token)?;
        Ok(token)
    }

    /// Creates the key of local accounts if it is missing. Only a cluster's first node may.
    pub(super) fn prepare_account_key(&self) -> anyhow::Result<()> {
        match self.read(ACCOUNT_KEY)?.filter(|text| !text.trim().is_empty()) {
            Some(_) => Ok(()),
            None => self.write(
                ACCOUNT_KEY,
                &wardmesh_query::access::draw("wmk_").map_err(anyhow::Error::msg)?,
            ),
        }
    }

    fn create_authorities(&self, authority: &Path) -> anyhow::Result<()> {
        let staged = authority.with_extension("partial");
        if staged.exists() {
            fs::remove_dir_all(&staged)?;
        }
        certs::create_authorities(&staged)?;
        fs::read_dir(&staged)?.try_for_each(|entry| sync(&entry?.path()))?;
        sync(&staged)?;
        fs::rename(&staged, authority)?;
        Ok(sync(&self.root)?)
    }
}

fn spare(name: &str) -> String {
    format!("{name}.spare")
}

/// Takes an exclusive lock on a folder. Returns `None` if another process holds it past the timeout.
pub(super) fn lock(folder: &Path, timeout: Duration) -> anyhow::Result<Option<File>> {
    let context = || format!("cannot lock {}", folder.display());
    let file = File::create(folder.join("serve.lock")).with_context(context)?;
    let begun = Instant::now();
    while begun.elapsed() < timeout {
        match file.try_lock() {
            Ok(()) => return Ok(Some(file)),
            Err(TryLockError::WouldBlock) => std::thread::sleep(LOCK_POLL),
            Err(TryLockError::Error(cause)) => return Err(cause).with_context(context),
        }
    }
    Ok(None)
}

fn sync(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}
