//! Scheduled backups of `serve`, with their retention.

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use wardmesh_aggregator::backup;
use wardmesh_common::clock;
use wardmesh_common::time::{Timestamp, span};

use super::controls::Controls;
use crate::commands::prelude::*;
use crate::commands::snapshot::encryption::Recipient;
use crate::commands::snapshot::save::{Destination, parse_span};
use crate::failure::Exit;

const PREFIX: &str = "wardmesh-";

/// The longest wait after a failure.
const RETRY: Duration = Duration::from_hours(1);

/// A snapshot of a large inventory takes longer to build than one request may wait.
const ATTEMPTS: u32 = 20;

#[derive(clap::Args, Clone, Debug)]
#[command(next_help_heading = "Backups")]
pub(super) struct Schedule {
    /// Write backups to this folder, which should be on another disk
    #[arg(long, value_name = "DIR")]
    backup_dir: Option<PathBuf>,
    /// Encrypt them to this age public key (repeatable)
    #[arg(long, value_name = "KEY", requires = "backup_dir")]
    backup_recipient: Vec<Recipient>,
    /// Make one this often
    #[arg(long, value_name = "SPAN", default_value = "24h", value_parser = parse_span, requires = "backup_dir")]
    backup_every: String,
    /// Keep this many, and delete older ones
    #[arg(long, value_name = "N", default_value = "14", requires = "backup_dir")]
    backup_keep: NonZeroUsize,
    /// Also back up the traffic rollups, in full each time
    #[arg(long, requires = "backup_dir")]
    backup_rollups: bool,
}

/// The name of a backup, such as `wardmesh-2027-01-05T021700Z.snapshot.age`. Windows shares take no colon.
fn name(at: Timestamp, is_encrypted: bool) -> String {
    let time = format!("{:.19}", at.to_rfc3339_millis()).replace(':', "");
    format!("{PREFIX}{time}Z.snapshot{}", if is_encrypted { ".age" } else { "" })
}

/// The time of a file that `name` named; `None` for any other, which is never deleted.
fn time_of(file: &str) -> Option<Timestamp> {
    let time = file.strip_prefix(PREFIX)?;
    let at =
        format!("{}:{}:{}Z", time.get(..13)?, time.get(13..15)?, time.get(15..17)?).parse().ok()?;
    [false, true].iter().any(|is_encrypted| name(at, *is_encrypted) == file).then_some(at)
}

/// The backups in a folder, the oldest first.
fn backups(folder: &Path) -> Vec<(Timestamp, PathBuf)> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let mut all: Vec<_> = entries
        .filter_map(|entry| Some((time_of(entry.file_name().to_str()?)?, entry.path())))
        .collect();
    all.sort();
    all
}

/// Backs up whenever the latest backup is too old, and on request.
pub(super) fn start(controls: &Arc<Controls>, client: Arc<Client>) -> std::io::Result<()> {
    let (job, controls) = (&controls.backups, Arc::clone(controls));
    let first = controls.schedule().map_or(RETRY, |schedule| schedule.first_pause());
    job.repeat("backups", first, move |_| {
        controls
            .schedule()
            .map_or_else(|cause| (Some(cause), RETRY), |schedule| schedule.run(&client))
    })
}

impl Schedule {
    /// The same with the folder and key that the console chose, unless the flags name a folder.
    pub(super) fn or_to(
        &self,
        folder: Option<&Path>,
        recipient: Option<&str>,
    ) -> Result<Self, String> {
        if self.backup_dir.is_some() {
            return Ok(self.clone());
        }
        let backup_recipient = Self::parse_recipient(recipient)?.into_iter().collect();
        Ok(Self { backup_dir: folder.map(Path::to_owned), backup_recipient, ..self.clone() })
    }

    /// The error does not quote the text, which may be a private key.
    pub(super) fn parse_recipient(text: Option<&str>) -> Result<Option<Recipient>, String> {
        text.map(str::parse)
            .transpose()
            .map_err(|_| "the key must be an age public key, which begins with age1".to_owned())
    }

    pub(super) fn folder(&self) -> Option<&Path> {
        self.backup_dir.as_deref()
    }

    pub(super) fn recipients(&self) -> Vec<String> {
        self.backup_recipient.iter().map(ToString::to_string).collect()
    }

    fn every(&self) -> Duration {
        span(&self.backup_every).unwrap_or(RETRY)
    }

    /// Restarts make no extra backups, which would push the older ones out.
    fn first_pause(&self) -> Duration {
        let latest = self
            .folder()
            .and_then(|folder| backups(folder).pop())
            .filter(|(at, _)| *at <= clock::now());
        latest.map_or(Duration::ZERO, |(at, _)| at.plus(self.every()).since(clock::now()))
    }

    /// Makes one backup, if a folder is set. Returns its error and the pause until the next.
    fn run(&self, client: &Client) -> (Option<String>, Duration) {
        let (Some(folder), every) = (self.folder(), self.every()) else {
            return (None, self.every());
        };
        let max_age = format!("{}s", (every + (every / 12).max(Duration::from_mins(1))).as_secs());
        let file = folder.join(name(clock::now(), !self.backup_recipient.is_empty()));
        let destination = Destination { file: &file, recipients: &self.backup_recipient };
        let saved = self.back_up(client, folder, &destination);
        destination.report(client, &max_age, saved.as_ref().err());
        let Err(failure) = saved else { return (None, every) };
        note(&format!("the backup failed, and will be tried again: {failure}"));
        (Some(failure.to_string()), every.min(RETRY))
    }

    fn back_up(
        &self,
        client: &Client,
        folder: &Path,
        destination: &Destination<'_>,
    ) -> Result<(), Failure> {
        std::fs::create_dir_all(folder)
            .with_context(|| format!("cannot create {}", folder.display()))?;
        let wanted =
            vec![("min_index", client.get("/api/v1/cluster", &[])?["applied"].to_string())];
        patiently(|| destination.snapshot(client, &wanted))?;
        let mut older = backups(folder);
        older.retain(|(_, file)| file != destination.file);
        older.truncate(older.len().saturating_sub(self.backup_keep.get() - 1));
        let rollups =
            self.backup_rollups.then(|| patiently(|| destination.rollups(client, &wanted)));
        if let Some(Err(failure)) = rollups {
            // Retries must not fill the folder with incomplete backups.
            std::fs::remove_file(destination.file).ok();
            return Err(failure);
        }
        for file in older
            .into_iter()
            .flat_map(|(_, file)| [backup::rollups_path(&file), file])
            .filter(|file| file.exists())
        {
            std::fs::remove_file(&file)
                .with_context(|| format!("cannot delete the old backup {}", file.display()))?;
        }
        Ok(())
    }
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
