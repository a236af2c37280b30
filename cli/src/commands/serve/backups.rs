//! Scheduled backups of `serve`, with their retention.

use std::io::ErrorKind;
use std::num::NonZeroUsize;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use wardmesh_aggregator::backup;
use wardmesh_aggregator::machine::Fault;
use wardmesh_aggregator::state::calendar::{NOTABLE_STEP, Times};
use wardmesh_common::clock;
use wardmesh_common::time::{Timestamp, span};

use super::Running;
use super::choices::{Choices, recipients};
use super::directory::RESTORED_FROM;
use super::job::Outcome;
use crate::commands::prelude::*;
use crate::commands::snapshot::encryption::{Recipient, RecipientParser};
use crate::commands::snapshot::save::{Destination, parse_span, report};
use crate::failure::Exit;

const PREFIX: &str = "wardmesh-";
const EVERY: &str = "24h";
const KEEP: NonZeroUsize = NonZeroUsize::new(14).unwrap();

/// The time between two looks at the clock and the folder.
const PERIOD: Duration = Duration::from_secs(10);

/// The longest wait after a failed download.
const RETRY_MAX: Duration = Duration::from_hours(1);

/// A snapshot of a large inventory takes longer to build than one request may wait.
const ATTEMPTS: u32 = 20;

/// Folders that are emptied at a reboot, or at each stop of the packaged service.
const TEMPORARY: [&str; 3] = ["/tmp", "/var/tmp", "/dev/shm"];

#[derive(clap::Args, Clone, Debug)]
#[command(next_help_heading = "Backups")]
pub(super) struct Schedule {
    /// Write backups to this folder, which should be on another disk
    #[arg(long, value_name = "DIR")]
    pub(super) backup_dir: Option<PathBuf>,
    /// Encrypt them and the recovery file to this age public key (repeatable)
    #[arg(long, value_name = "KEY", requires = "backup_dir", value_parser = RecipientParser)]
    pub(super) backup_recipient: Vec<Recipient>,
    /// Make one this often
    #[arg(long, value_name = "SPAN", default_value = EVERY, value_parser = parse_span, requires = "backup_dir")]
    backup_every: String,
    /// Keep this many, and delete older ones
    #[arg(long, value_name = "N", default_value_t = KEEP, requires = "backup_dir")]
    backup_keep: NonZeroUsize,
    /// Also back up the traffic rollups, in full each time
    #[arg(long, requires = "backup_dir")]
    backup_rollups: bool,
}

impl Schedule {
    pub(super) fn override_choices(&self, choices: &mut Choices) {
        let Some(folder) = &self.backup_dir else { return };
        let keys: Vec<_> = self.backup_recipient.iter().map(Recipient::to_string).collect();
        choices.backup_dir = Some(std::path::absolute(folder).unwrap_or_else(|_| folder.clone()));
        choices.backup_recipient = (!keys.is_empty()).then(|| keys.join(" "));
        choices.recovery_recipient =
            choices.backup_recipient.clone().or(choices.recovery_recipient.take());
        choices.backup_every = Some(self.backup_every.clone());
        choices.backup_keep = Some(self.backup_keep);
        choices.backup_rollups = self.backup_rollups;
    }
}

/// Such as `2027-01-05T021700Z`. Windows shares take no colon.
pub(super) fn time_in_name(at: Timestamp) -> String {
    format!("{:.19}Z", at.to_rfc3339_millis()).replace(':', "")
}

/// The name of a backup, such as `wardmesh-2027-01-05T021700Z.snapshot.age`.
fn name(at: Timestamp, is_encrypted: bool) -> String {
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
fn backups(folder: &Path) -> Vec<(Timestamp, PathBuf)> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let mut all: Vec<_> = entries
        .filter_map(|entry| Some((time_of(entry.file_name().to_str()?)?, entry.path())))
        .collect();
    all.sort();
    all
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
        Fault::failure("backup", format!("cannot create files in {folder}: {}", cause.kind()), remedy)
    })
}

/// Warns of a folder that would be lost together with the data, or before it.
fn place_warning(folder: &Path, data: &Path) -> Option<Fault> {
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
fn redate(folder: &Path, now: Timestamp, times: Times) -> bool {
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
            // Most backups have no rollups.
            let _ = std::fs::rename(backup::rollups_path(&file), backup::rollups_path(&free));
            has_renamed = true;
        }
    }
    has_renamed
}

/// Deletes the oldest backups. One that only an unconfirmed step has made due pushes none out.
fn prune(folder: &Path, newest: &Path, keep: NonZeroUsize, times: Times) -> anyhow::Result<()> {
    let mut all = backups(folder);
    all.retain(
        |(at, file)| {
            if times.is_in_doubt() { *at <= times.earlier() } else { file.as_path() <= newest }
        },
    );
    all.truncate(all.len().saturating_sub(keep.get()));
    let files = all.into_iter().flat_map(|(_, file)| [backup::rollups_path(&file), file]);
    files.filter(|file| file.exists()).try_for_each(|file| {
        std::fs::remove_file(&file)
            .with_context(|| format!("cannot delete the old backup {}", file.display()))
    })
}

fn save(client: &Client, destination: &Destination<'_>, with_rollups: bool) -> Result<(), Failure> {
    let wanted = vec![("min_index", client.get("/api/v1/cluster", &[])?["applied"].to_string())];
    patiently(|| destination.snapshot(client, &wanted))?;
    if with_rollups {
        // Retries must not fill the folder with incomplete backups.
        patiently(|| destination.rollups(client, &wanted))
            .inspect_err(|_| drop(std::fs::remove_file(destination.file)))?;
    }
    Ok(())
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
}

impl Scheduler {
    /// Makes a backup if the latest is too old. Restarts make no extra ones, which would push older ones out.
    fn run(&mut self, is_requested: bool) -> Outcome {
        let choices = self.running.choices();
        let Some(folder) = &choices.backup_dir else {
            return Outcome { fault: None, pause: RETRY_MAX };
        };
        let every = span(choices.backup_every.as_deref().unwrap_or(EVERY)).unwrap_or(RETRY_MAX);
        let times = self.running.replica.state().times();
        let now = if times.is_behind() || clock::now() < times.floor {
            times.later()
        } else {
            clock::now()
        };
        let has_renamed = redate(folder, now.max(times.later()), times);
        let dates = backups(folder).into_iter().map(|(at, _)| at);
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
        let backoff = self.failing_since.map_or(Duration::ZERO, |since| since.elapsed() / 2);
        Outcome {
            fault: self.reported.clone().or_else(warning),
            pause: backoff.clamp(PERIOD, RETRY_MAX).min(every),
        }
    }

    fn back_up(&mut self, choices: &Choices, folder: &Path, now: Timestamp, every: Duration) {
        let Running { client, replica, .. } = &*self.running;
        // The keys were checked when they were chosen or loaded.
        let Ok(recipients) = recipients(choices.backup_recipient.as_deref()) else { return };
        let file = folder.join(name(now, !recipients.is_empty()));
        let destination = Destination { file: &file, recipients: &recipients };
        let attempt = || {
            save(client, &destination, choices.backup_rollups)?;
            let times = replica.state().times();
            prune(folder, &file, choices.backup_keep.unwrap_or(KEEP), times)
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
fn a_step_pushes_no_backup_out_and_leaves_none_in_the_future() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let day = |number: u64| Timestamp::from_parts(number * 86_400, 0);
    let file = |number| folder.path().join(name(day(number), true));
    let dates = || backups(folder.path()).into_iter().map(|(at, _)| at).collect::<Vec<_>>();
    [1, 2, 900].into_iter().try_for_each(|number| std::fs::write(file(number), ""))?;
    let mut times = wardmesh_aggregator::state::State::new().times();
    times.log = day(900);
    times.calendar = day(900);
    times.steady = day(3);
    prune(folder.path(), &file(900), NonZeroUsize::try_from(2)?, times)?;
    assert_eq!(dates(), [1, 2, 900].map(day));
    assert!(redate(folder.path(), day(3), times));
    assert_eq!(dates(), [day(1), day(2), day(3).minus(Duration::from_secs(1))]);
    Ok(())
}
