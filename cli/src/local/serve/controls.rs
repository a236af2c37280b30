//! The state of the machine that the API, the jobs and the checks of `serve` share.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use tokio::sync::Notify;
use wardmesh_common::wording::sentence;
use wardmesh_model::system::setup::{MachineChange, MachineStatus};
use wardmesh_node::replica::Replica;
use wardmesh_query::backend::machine::{Machine, MachineHealth};

use super::addresses::Addresses;
use super::choices::Choices;
use super::directory::{BACKUP_KEY, Directory};
use super::job::Job;
use super::settings::Settings;
use super::{Args, changes, recovery, sensor};
use crate::commands::prelude::*;

pub(super) struct Controls {
    /// The path at the start, which stays valid when a package replaces the file.
    pub(super) program: PathBuf,
    pub(super) args: Args,
    pub(super) directory: Directory,
    pub(super) addresses: Addresses,
    /// The folder of the sinks' secrets.
    pub(super) secrets: PathBuf,
    pub(super) started_with: Choices,
    /// Set once the node has started.
    pub(super) node: OnceLock<Arc<Replica>>,
    pub(super) feeds: Arc<Job>,
    pub(super) backups: Arc<Job>,
    pub(super) recovery: Arc<Job>,
    pub(super) revocations: Arc<Job>,
    /// Told when the sensor must start again with other interfaces.
    pub(super) capture_changed: Notify,
    pub(super) check_wanted: Notify,
    pub(super) restart_wanted: Notify,
    /// Held for the whole of a change.
    changing: Mutex<()>,
    stored: Mutex<Choices>,
    settings: Mutex<Settings>,
    health: Mutex<MachineHealth>,
    sensor_error: Mutex<Option<String>>,
}

/// Omits the variables, which may hold secrets.
impl std::fmt::Debug for Controls {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.directory.fmt(formatter)
    }
}

fn locked<T>(value: &Mutex<T>) -> MutexGuard<'_, T> {
    value.lock().unwrap_or_else(PoisonError::into_inner)
}

fn worded(cause: &anyhow::Error) -> String {
    sentence(&format!("{cause:#}."))
}

impl Controls {
    pub(super) fn open(
        args: Args,
        directory: Directory,
        settings: Settings,
        addresses: Addresses,
        secrets: PathBuf,
    ) -> anyhow::Result<Self> {
        let stored = Choices::load(&directory)?;
        Ok(Self {
            started_with: stored.clone().in_effect(&args, &directory),
            program: std::env::current_exe()?,
            args,
            directory,
            addresses,
            secrets,
            node: OnceLock::new(),
            feeds: Arc::default(),
            backups: Arc::default(),
            recovery: Arc::default(),
            revocations: Arc::default(),
            capture_changed: Notify::new(),
            check_wanted: Notify::new(),
            restart_wanted: Notify::new(),
            changing: Mutex::default(),
            stored: Mutex::new(stored),
            settings: Mutex::new(settings),
            health: Mutex::default(),
            sensor_error: Mutex::default(),
        })
    }

    /// The choices without the flags and variables of this process.
    pub(super) fn stored(&self) -> Choices {
        locked(&self.stored).clone()
    }

    pub(super) fn store(&self, choices: Choices) -> anyhow::Result<()> {
        choices.store(&self.directory)?;
        *locked(&self.stored) = choices;
        Ok(())
    }

    /// The choices with the flags and variables of this process.
    pub(super) fn choices(&self) -> Choices {
        self.stored().in_effect(&self.args, &self.directory)
    }

    pub(super) fn settings(&self) -> Settings {
        locked(&self.settings).clone()
    }

    pub(super) fn update_settings(&self, change: impl FnOnce(&mut Settings)) -> anyhow::Result<()> {
        let mut settings = locked(&self.settings);
        change(&mut settings);
        settings.store(&self.directory)
    }

    pub(super) fn sensor_error(&self) -> Option<String> {
        locked(&self.sensor_error).clone()
    }

    pub(super) fn set_sensor_error(&self, error: Option<String>) {
        *locked(&self.sensor_error) = error;
    }

    /// Returns the result before.
    pub(super) fn set_health(&self, health: MachineHealth) -> MachineHealth {
        std::mem::replace(&mut locked(&self.health), health)
    }

    /// The flags and variables that settle a choice of the console.
    pub(super) fn flags(&self) -> Vec<&'static str> {
        let given = [
            ("--interface", !self.args.interface.is_empty()),
            ("--update-advisories", self.args.update_advisories.is_some()),
            ("--backup-dir", self.args.backups.backup_dir.is_some()),
            ("--backup-recipient", !self.args.backups.backup_recipient.is_empty()),
            ("--listen", self.args.listen.is_some() || self.args.advertise.is_some()),
        ];
        let flags = given.into_iter().filter_map(|(flag, is_given)| is_given.then_some(flag));
        let variables =
            changes::VARIABLES.into_iter().filter(|name| std::env::var_os(name).is_some());
        flags.chain(variables).collect()
    }
}

impl Machine for Controls {
    fn status(&self) -> MachineStatus {
        let choices = self.choices();
        let feeds = self.feeds.progress();
        let backups = self.backups.progress();
        let words = |text: &Option<String>| {
            text.iter().flat_map(|text| text.split_whitespace()).map(str::to_owned).collect()
        };
        let mut status = MachineStatus {
            interfaces: sensor::interfaces(),
            capture_error: sensor::check_privilege().err().map(|cause| format!("{cause:#}")),
            daily_feeds: choices.daily_feeds,
            feeds_running: feeds.is_busy(),
            feeds_error: feeds.error(),
            backup_running: backups.is_busy(),
            backup_error: backups.error(),
            backup_dir: choices.backup_dir.as_ref().map(|folder| folder.display().to_string()),
            backup_recipients: words(&choices.backup_recipient),
            backup_key_unsaved: self.directory.path(BACKUP_KEY).exists(),
            recovery_recipients: words(&choices.recovery_recipient),
            recovery_error: self.recovery.progress().error(),
            flags: self.flags().into_iter().map(str::to_owned).collect(),
            site: self.settings().site,
            host_name: self.addresses.host_name.clone(),
            open_to_network: !choices.api_address().ip().is_loopback(),
            own_certificate: choices.tls().is_some(),
            ..MachineStatus::default()
        };
        let next = Addresses::resolve(&choices, &self.settings(), self.addresses.api.port());
        let scheme =
            if status.open_to_network || status.own_certificate { "https" } else { "http" };
        status.url = format!("{scheme}://{}", next.advertised(next.api));
        status.restarting = self.started_with.needs_restart_for(&choices);
        status.capturing = choices.interfaces;
        status
    }

    fn health(&self) -> MachineHealth {
        let mut health = locked(&self.health).clone();
        let of_jobs =
            [&self.backups, &self.recovery, &self.revocations].map(|job| job.progress().fault);
        health.faults.extend(of_jobs.into_iter().flatten());
        health.faults.extend(self.feeds.progress().fault.filter(|_| self.choices().daily_feeds));
        health
    }

    fn change(&self, change: MachineChange) -> Result<(), String> {
        let _turn = locked(&self.changing);
        changes::apply(self, change).map_err(|cause| worded(&cause))
    }

    fn restart_if_needed(&self) {
        if self.started_with.needs_restart_for(&self.choices()) {
            self.restart_wanted.notify_one();
        }
    }

    fn backup_key(&self) -> Result<String, String> {
        let key = self.directory.read(BACKUP_KEY).map_err(|cause| worded(&cause))?;
        key.ok_or_else(|| "This machine no longer has the backups' key.".to_owned())
    }

    fn recovery_file(&self) -> Result<Vec<u8>, String> {
        let packed = self
            .node
            .get()
            .context("the node is still starting")
            .and_then(|node| recovery::Contents::of(self, node));
        packed
            .and_then(|contents| contents.encrypt(&self.choices()))
            .map_err(|cause| worded(&cause))
    }
}
