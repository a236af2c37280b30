//! The data directory of `serve`: its layout, its lock and its credentials.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use rustix::fs::Mode;
use serde::Serialize;
use wardmesh_aggregator::backup;

use crate::commands::certs;
use crate::commands::prelude::*;

pub(super) const SETTINGS: &str = "serve.toml";
pub(super) const TOKEN: &str = "admin-token";
pub(super) const AUTHORITY: &str = "authority";
/// Beside the CAs, so that a node that joins gets it with them.
pub(super) const ACCOUNT_KEY: &str = "authority/account.key";
pub(super) const NODE_CONFIG: &str = "node/aggregator.toml";
pub(super) const NODE_DATA: &str = "node/data";
pub(super) const SENSOR: &str = "sensor";
pub(super) const ENROLMENT_TOKEN: &str = "sensor/enrolment-token";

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
                     restore with --data {} (see docs/administer/cluster.md#restore)",
                    file.display(),
                    root.join(NODE_DATA).display()
                );
            }
        }
        let is_occupied = ["node", SENSOR, "raft"].iter().any(|name| root.join(name).exists());
        anyhow::ensure!(
            !is_occupied || root.join(SETTINGS).exists(),
            "{} has data but no {SETTINGS}; give 'wardmesh serve' a directory of its own",
            root.display()
        );
        Ok(Self { root, _lock: lock })
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.root.join(name)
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
    pub(super) fn write(&self, name: &str, text: &str) -> anyhow::Result<()> {
        if self.read(name)?.as_deref() == Some(text) {
            return Ok(());
        }
        let path = self.path(name);
        let (staged, folder) = (path.with_extension("new"), path.parent().unwrap_or(&self.root));
        let write = || {
            fs::create_dir_all(folder)?;
            let mut file = File::create(&staged)?;
            file.write_all(text.as_bytes())?;
            file.sync_all()?;
            fs::rename(&staged, &path)?;
            sync(folder)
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

    /// Creates the CAs and the admin token if they are missing, and issues the API's certificate for
    /// `names`. Returns the token.
    pub(super) fn prepare_credentials(&self, names: &[String]) -> anyhow::Result<String> {
        let authority = self.path(AUTHORITY);
        if !authority.exists() {
            anyhow::ensure!(
                !self.path(NODE_DATA).exists(),
                "{} is missing; restore it from a backup, because enrolled sensors trust only its CA",
                authority.display()
            );
            let created = self.create_authorities(&authority);
            created.with_context(|| format!("cannot create {}", authority.display()))?;
        }
        certs::renew(&authority, names, &mut io::sink())?;
        if let Some(token) = self.read(TOKEN)? {
            return Ok(token.trim().to_owned());
        }
        let token = certs::admin_token()?;
        self.write(TOKEN, &token)?;
        Ok(token)
    }

    /// Creates the key of local accounts if it is missing. Only a cluster's first node may.
    pub(super) fn prepare_account_key(&self) -> anyhow::Result<()> {
        match self.read(ACCOUNT_KEY)? {
            Some(_) => Ok(()),
            None => self.write(
                ACCOUNT_KEY,
                &wardmesh_aggregator::access::draw("wmk_").map_err(anyhow::Error::msg)?,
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
