//! The choices that the console makes for `serve`: interfaces, feed updates, backups and secrets. A flag wins over a choice.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use serde::{Deserialize, Serialize};
use tokio::sync::Notify;
use wardmesh_aggregator::machine::{Machine, MachineChange, MachineStatus};

use super::backups::Schedule;
use super::directory::Directory;
use super::job::Job;
use super::{Args, sensor};
use crate::commands::prelude::*;

const FILE: &str = "console.toml";
/// As much as a node reads of a secret.
const SECRET_BYTES_MAX: usize = 8_192;

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
struct Choices {
    interfaces: Vec<String>,
    daily_feeds: bool,
    backup_dir: Option<PathBuf>,
    backup_recipient: Option<String>,
}

#[derive(Debug)]
pub(super) struct Controls {
    args: Arc<Args>,
    directory: Arc<Directory>,
    secrets: Option<PathBuf>,
    choices: Mutex<Choices>,
    pub(super) feeds: Arc<Job>,
    pub(super) backups: Arc<Job>,
    /// Told when the sensor must start again with other interfaces.
    pub(super) capture_changed: Notify,
}

impl Controls {
    pub(super) fn open(
        args: Arc<Args>,
        directory: Arc<Directory>,
        secrets: Option<PathBuf>,
    ) -> anyhow::Result<Self> {
        let choices = toml::from_str(&directory.read(FILE)?.unwrap_or_default());
        let choices =
            Mutex::new(choices.with_context(|| directory.path(FILE).display().to_string())?);
        let (feeds, backups, capture_changed) = Default::default();
        let controls = Self { args, directory, secrets, choices, feeds, backups, capture_changed };
        controls
            .schedule()
            .map_err(anyhow::Error::msg)
            .with_context(|| controls.directory.path(FILE).display().to_string())?;
        Ok(controls)
    }

    fn choices(&self) -> MutexGuard<'_, Choices> {
        self.choices.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn interfaces(&self) -> Vec<String> {
        if self.args.interface.is_empty() {
            self.choices().interfaces.clone()
        } else {
            self.args.interface.clone()
        }
    }

    pub(super) fn has_daily_feeds(&self) -> bool {
        self.args.update_advisories.is_some() || self.choices().daily_feeds
    }

    pub(super) fn schedule(&self) -> Result<Schedule, String> {
        let choices = self.choices();
        self.args.backups.or_to(choices.backup_dir.as_deref(), choices.backup_recipient.as_deref())
    }

    fn flags(&self) -> Vec<&'static str> {
        let given = [
            ("--interface", !self.args.interface.is_empty()),
            ("--update-advisories", self.args.update_advisories.is_some()),
            ("--backup-dir", self.args.backups.folder().is_some()),
        ];
        given.into_iter().filter_map(|(flag, is_given)| is_given.then_some(flag)).collect()
    }

    fn choose(&self, flag: &str, change: impl FnOnce(&mut Choices)) -> anyhow::Result<()> {
        anyhow::ensure!(
            !self.flags().contains(&flag),
            "'wardmesh serve' was started with {flag}, which settles this"
        );
        let mut choices = self.choices();
        let mut changed = choices.clone();
        change(&mut changed);
        self.directory.write_toml(
            FILE,
            "Chosen in the console. The flags of 'wardmesh serve' win.",
            &changed,
        )?;
        *choices = changed;
        Ok(())
    }

    fn apply(&self, change: MachineChange) -> anyhow::Result<()> {
        match change {
            MachineChange::Capture { interfaces } => {
                interfaces.iter().try_for_each(|name| sensor::check_interface(name))?;
                self.choose("--interface", |choices| choices.interfaces = interfaces)?;
                self.capture_changed.notify_one();
            }
            MachineChange::UpdateFeeds => self.feeds.request(),
            MachineChange::DailyFeeds { enabled } => {
                self.choose("--update-advisories", |choices| choices.daily_feeds = enabled)?;
                if enabled {
                    self.feeds.request();
                }
            }
            MachineChange::Backups { dir, recipient } => {
                let folder = Path::new(&dir);
                anyhow::ensure!(folder.is_absolute(), "the folder must be an absolute path");
                Schedule::parse_recipient(recipient.as_deref()).map_err(anyhow::Error::msg)?;
                let probe =
                    std::fs::create_dir_all(folder).and_then(|()| tempfile::tempfile_in(folder));
                probe.with_context(|| format!("nothing can be written to {dir}"))?;
                self.choose("--backup-dir", |choices| {
                    (choices.backup_dir, choices.backup_recipient) =
                        (Some(folder.into()), recipient)
                })?;
                self.backups.request();
            }
            MachineChange::Secret { name, value } => {
                let is_line = (1..=SECRET_BYTES_MAX).contains(&value.trim().len())
                    && !value.contains(char::is_control);
                anyhow::ensure!(is_line, "a secret is one line of 1 to {SECRET_BYTES_MAX} bytes");
                let folder = self.secrets.as_ref().context("this node has no secrets directory")?;
                self.directory
                    .write(&std::path::absolute(folder.join(name))?.to_string_lossy(), &value)?;
            }
            _ => anyhow::bail!("this change is not supported"),
        }
        Ok(())
    }
}

impl Machine for Controls {
    fn status(&self) -> MachineStatus {
        let (mut status, feeds, backups) =
            (MachineStatus::default(), self.feeds.progress(), self.backups.progress());
        (status.interfaces, status.capturing) = (sensor::interfaces(), self.interfaces());
        status.capture_error = sensor::check_privilege().err().map(|cause| format!("{cause:#}"));
        (status.daily_feeds, status.feeds_running, status.feeds_error) =
            (self.has_daily_feeds(), feeds.is_busy(), feeds.error);
        (status.backup_running, status.backup_error) = (backups.is_busy(), backups.error);
        if let Ok(schedule) = self.schedule() {
            status.backup_dir = schedule.folder().map(|folder| folder.display().to_string());
            status.backup_recipients = schedule.recipients();
        }
        status.flags = self.flags();
        status
    }

    fn change(&self, change: MachineChange) -> Result<(), String> {
        self.apply(change)
            .map_err(|cause| wardmesh_common::wording::sentence(&format!("{cause:#}.")))
    }
}
