//! The machine's settings: chosen in the console or restored, and overridden by flags and variables.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::num::NonZeroUsize;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use wardmesh_api::tls::TlsFiles;

use super::Args;
use super::directory::{CHOICES, Directory};
use crate::commands::prelude::*;
use crate::commands::system::snapshot::encryption::Recipient;

/// The start of a variable's value that names a file in the data directory.
pub(super) const IN_DATA: &str = "$DATA/";

pub(super) const CERTIFICATE: &str = "WARDMESH__HTTP__TLS__CERTIFICATE";
pub(super) const KEY: &str = "WARDMESH__HTTP__TLS__KEY";

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default)]
pub(super) struct Choices {
    pub(super) interfaces: Vec<String>,
    pub(super) daily_feeds: bool,
    pub(super) feed_options: Option<String>,
    pub(super) backup_dir: Option<PathBuf>,
    /// Public keys, separated by spaces.
    pub(super) backup_recipient: Option<String>,
    pub(super) backup_every: Option<String>,
    pub(super) backup_keep: Option<NonZeroUsize>,
    pub(super) backup_rollups: bool,
    /// Apart from that of the backups, which an API token can set at first.
    pub(super) recovery_recipient: Option<String>,
    pub(super) listen: Option<SocketAddr>,
    pub(super) advertise: Option<String>,
    /// `WARDMESH__SECTION__KEY` overrides.
    pub(super) variables: BTreeMap<String, String>,
}

/// Parses public keys. The error does not quote the text, which may be a private key.
pub(super) fn recipients(text: Option<&str>) -> anyhow::Result<Vec<Recipient>> {
    let keys = text.unwrap_or_default().split_whitespace().map(|key| key.parse().ok());
    keys.collect::<Option<_>>().context("the key must be an age public key, which begins with age1")
}

/// The overrides in this process's environment.
fn given_variables() -> impl Iterator<Item = (String, String)> {
    let all = std::env::vars_os()
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
    all.filter(|(name, _)| name.starts_with("WARDMESH__"))
}

impl Choices {
    pub(super) fn load(directory: &Directory) -> anyhow::Result<Self> {
        let choices: Self = directory.read_settings(CHOICES)?.unwrap_or_default();
        for keys in [&choices.backup_recipient, &choices.recovery_recipient] {
            recipients(keys.as_deref())
                .with_context(|| directory.path(CHOICES).display().to_string())?;
        }
        Ok(choices)
    }

    pub(super) fn store(&self, directory: &Directory) -> anyhow::Result<()> {
        let comment =
            "Chosen in the console, or restored. The flags and variables of 'wardmesh serve' win.";
        directory.write_settings(CHOICES, comment, self)
    }

    /// The settings that apply to this process.
    pub(super) fn in_effect(mut self, args: &Args, directory: &Directory) -> Self {
        if !args.interface.is_empty() {
            self.interfaces.clone_from(&args.interface);
        }
        self.daily_feeds |= args.update_advisories.is_some();
        self.feed_options = args.update_advisories.clone().or(self.feed_options);
        if args.listen.is_some() {
            self.listen = args.listen;
            self.advertise = None;
        }
        self.advertise = args.advertise.clone().or(self.advertise);
        args.backups.override_choices(&mut self);
        for value in self.variables.values_mut() {
            if let Some(name) = value.strip_prefix(IN_DATA) {
                *value = directory.path(name).display().to_string();
            }
        }
        self.variables.extend(given_variables());
        self
    }

    /// The files of the hospital's HTTPS certificate.
    pub(super) fn tls(&self) -> Option<TlsFiles> {
        let file = |variable| self.variables.get(variable).map(PathBuf::from);
        Some(TlsFiles { certificate: file(CERTIFICATE)?, key: file(KEY)? })
    }

    pub(super) fn set_tls(&mut self, files: &TlsFiles) {
        self.variables.insert(CERTIFICATE.to_owned(), files.certificate.display().to_string());
        self.variables.insert(KEY.to_owned(), files.key.display().to_string());
    }

    /// Whether a process with these settings must start again to have the others.
    pub(super) fn needs_restart_for(&self, other: &Self) -> bool {
        self.listen != other.listen
            || self.advertise != other.advertise
            || self.variables != other.variables
    }
}
