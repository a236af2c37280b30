//! Scheduled backups of `serve`.

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use wardmesh_common::clock;
use wardmesh_common::time::{Timestamp, span};
use wardmesh_domain::state::calendar::NOTABLE_STEP;
use wardmesh_model::system::faults::Fault;
use wardmesh_node::backup::SideFile;

use super::Running;
use super::backup_folder::{
    Rotation, backups, files_of, founded, free_bytes, make_room, name, place_warning, redate,
    try_folder,
};
use super::choices::{Choices, recipients};
use super::directory::RESTORED_FROM;
use super::job::Outcome;
use crate::commands::prelude::*;
use crate::commands::system::snapshot::encryption::{Recipient, RecipientParser};
use crate::commands::system::snapshot::save::{Destination, parse_span, report};
use crate::failure::Exit;

const EVERY: &str = "24h";
const KEEP: NonZeroUsize = NonZeroUsize::new(14).unwrap();

/// The time between two looks at the clock and the folder.
const PERIOD: Duration = Duration::from_secs(10);

/// The longest wait after a failed download.
const RETRY_MAX: Duration = Duration::from_hours(1);

/// A snapshot of a large inventory takes longer to build than one request may wait.
const ATTEMPTS: u32 = 20;

#[derive(clap::Args, Clone, Debug)]
#[command(next_help_heading = "Backups")]
pub(super) struct Schedule {
    /// Write backups to this folder, which should be on another disk
    #[arg(long, value_name = "DIR")]
    pub(super) backup_dir: Option<PathBuf>,
    /// Encrypt them and the recovery file to this age public key (repeatable)
    ///
    /// By default, a key is made as backup-key.txt in the data directory. Move it to another machine.
    #[arg(long, value_name = "KEY", requires = "backup_dir", value_parser = RecipientParser)]
    pub(super) backup_recipient: Vec<Recipient>,
    /// Make one this often
    #[arg(long, value_name = "SPAN", default_value = EVERY, value_parser = parse_span, requires = "backup_dir")]
    backup_every: String,
    /// Keep this many, and delete older ones
    #[arg(long, value_name = "N", default_value_t = KEEP, requires = "backup_dir")]
    backup_keep: NonZeroUsize,
    /// Keep every backup's traffic history even on a short disk, and fail without it
    #[arg(long, requires = "backup_dir")]
    backup_rollups: bool,
}

impl Schedule {
    pub(super) fn override_choices(&self, choices: &mut Choices) {
        let Some(folder) = &self.backup_dir else { return };
        let keys: Vec<_> = self.backup_recipient.iter().map(Recipient::to_string).collect();
        choices.backup_dir = Some(std::path::absolute(folder).unwrap_or_else(|_| folder.clone()));
        if !keys.is_empty() {
            choices.backup_recipient = Some(keys.join(" "));
            choices.recovery_recipient = Some(keys.join(" "));
        }
        choices.backup_every = Some(self.backup_every.clone());
        choices.backup_keep = Some(self.backup_keep);
        choices.backup_rollups = self.backup_rollups;
    }
}

fn save(client: &Client, destination: &Destination<'_>, with_rollups: bool) -> Result<(), Failure> {
    let wanted = vec![("min_index", client.get("/api/v1/cluster", &[])?["applied"].to_string())];
    patiently(|| destination.snapshot(client, &wanted))?;
    let needed = [SideFile::Audit].into_iter().chain(with_rollups.then_some(SideFile::Rollups));
    for side in needed {
        // Retries must not fill the folder with incomplete backups.
        patiently(|| destination.side_file(side, client, &wanted)).inspect_err(|_| {
            files_of(destination.file.to_owned()).for_each(|file| drop(std::fs::remove_file(file)));
        })?;
    }
    Ok(())
}

/// Saves the traffic history beside a new backup. Returns a warning if a restore would lack it.
fn copy_history(running: &Running, destination: &Destination<'_>, folder: &Path) -> Option<Fault> {
    let from = founded(&running.replica.state());
    let copied =
        patiently(|| destination.side_file(SideFile::Rollups, &running.client, &Vec::new()));
    let freed = make_room(folder, from, || free_bytes(folder));
    let cause = copied.and_then(|_| Ok(freed?)).err()?;
    let message = format!("the latest backup has no traffic history: {cause:#}");
    Some(Fault::warning("backup", message, "check the free space of both disks"))
}

/// The age at which a backup is overdue.
fn with_grace(every: Duration) -> Duration {
    every + (every / 12).max(Duration::from_mins(1))
}

struct Scheduler {
    /// A restored state is older than its own backup, and must be told of it once.
    is_restored: bool,
    running: Arc<Running>,
    /// The failure that the cluster was last told of.
    reported: Option<Fault>,
    /// Since when downloads have failed.
    failing_since: Option<Instant>,
    /// Why the latest backup lacks the traffic history.
    history_fault: Option<Fault>,
}

impl Scheduler {
    /// Makes a backup if the latest is too old. Restarts make no extra ones, which would push older ones out.
    fn run(&mut self, is_requested: bool) -> Outcome {
        let choices = self.running.choices();
        let Some(folder) =
            choices.backup_dir.as_ref().filter(|_| !self.running.directory.has_lost_data())
        else {
            return Outcome { fault: None, pause: PERIOD };
        };
        let every = span(choices.backup_every.as_deref().unwrap_or(EVERY)).unwrap_or(RETRY_MAX);
        let times = self.running.replica.state().times();
        let now = if times.is_behind() || clock::now() < times.floor {
            times.later()
        } else {
            clock::now()
        };
        let has_renamed = redate(folder, now.max(times.later()), times);
        let founded = Some(founded(&self.running.replica.state()))
            .filter(|at| *at <= now)
            .unwrap_or_default();
        let dates = backups(folder).into_iter().map(|(at, _)| at).filter(|at| *at >= founded);
        let recent =
            dates.filter(|at| now.since(*at) < every && at.since(now) < NOTABLE_STEP).max();
        let is_restored = std::mem::take(&mut self.is_restored);
        match recent.filter(|_| !is_requested && !has_renamed && self.reported.is_none()) {
            None => self.back_up(&choices, folder, now, every),
            Some(at) if is_restored => {
                self.report(&choices, with_grace(every) - now.since(at), None)
            }
            Some(_) => {}
        }
        let warning = || place_warning(folder, &self.running.directory.path(""));
        let fault = self.reported.clone().or(self.history_fault.clone());
        let backoff = self.failing_since.map_or(Duration::ZERO, |since| since.elapsed() / 2);
        Outcome {
            fault: fault.or_else(warning),
            pause: backoff.clamp(PERIOD, RETRY_MAX).min(every),
        }
    }

    fn back_up(&mut self, choices: &Choices, folder: &Path, now: Timestamp, every: Duration) {
        let Running { client, replica, .. } = &*self.running;
        // The keys were checked when they were chosen or loaded.
        let Ok(recipients) = recipients(choices.backup_recipient.as_deref()) else { return };
        let file = folder.join(name(now, !recipients.is_empty()));
        let destination = Destination { file: &file, recipients: &recipients };
        let from = founded(&replica.state());
        let attempt = || {
            save(client, &destination, choices.backup_rollups)?;
            let times = replica.state().times();
            let until = if times.is_in_doubt() { times.earlier() } else { now };
            Rotation { keep: choices.backup_keep.unwrap_or(KEEP), every, from, until }.prune(folder)
        };
        let fault = try_folder(folder).err().or_else(|| {
            let cause = attempt().err()?;
            self.failing_since.get_or_insert_with(Instant::now);
            Some(Fault::failure(
                "backup",
                format!("{cause:#}"),
                "check the free space of both disks",
            ))
        });
        if fault.is_none() {
            self.failing_since = None;
            self.history_fault = (!choices.backup_rollups)
                .then(|| copy_history(&self.running, &destination, folder))
                .flatten();
        } else if fault == self.reported {
            return;
        }
        let failure = fault.as_ref().map(|fault| {
            note(&format!(
                "the backup failed, and will be tried again: {}; {}",
                fault.message, fault.remedy
            ));
            Failure::from(anyhow::Error::msg(fault.message.clone()))
        });
        self.report(choices, with_grace(every), failure.as_ref());
        self.reported = fault;
    }

    fn report(&self, choices: &Choices, max_age: Duration, failure: Option<&Failure>) {
        let is_encrypted = choices.backup_recipient.is_some();
        report(&self.running.client, is_encrypted, &format!("{}s", max_age.as_secs()), failure);
    }
}

/// Backs up whenever the latest backup is too old, and on request.
pub(super) fn start(running: &Arc<Running>) -> std::io::Result<()> {
    let mut scheduler = Scheduler {
        is_restored: running.directory.path(RESTORED_FROM).exists(),
        running: Arc::clone(running),
        reported: None,
        failing_since: None,
        history_fault: None,
    };
    running.backups.repeat("backups", move |is_requested| scheduler.run(is_requested))
}

fn patiently<T>(attempt: impl Fn() -> Result<T, Failure>) -> Result<T, Failure> {
    for _ in 1..ATTEMPTS {
        match attempt() {
            Err(failure) if failure.exit() == Exit::Unavailable => {
                std::thread::sleep(Duration::from_secs(2))
            }
            result => return result,
        }
    }
    attempt()
}
