//! The key of a new backup schedule. It stays on the machine, as a fault, until a person has saved it elsewhere.

use wardmesh_model::system::faults::Fault;

use super::Args;
use super::backup_folder::has_plain_backups;
use super::choices::Choices;
use super::directory::{BACKUP_KEY, Directory};
use crate::commands::system::snapshot::encryption::{new_key, public_key};

/// Gives choices without a key that of their recovery file, or else a new one for both.
pub(super) fn provide(directory: &Directory, choices: &mut Choices) -> anyhow::Result<()> {
    if choices.backup_recipient.is_none() && choices.recovery_recipient.is_none() {
        let unsaved = directory.read(BACKUP_KEY)?;
        let recipient = match unsaved.as_deref().and_then(public_key) {
            Some(recipient) => recipient,
            None => {
                let (file, recipient) = new_key();
                directory.write(BACKUP_KEY, &file)?;
                recipient
            }
        };
        choices.recovery_recipient = Some(recipient.to_string());
    }
    choices.backup_recipient =
        choices.backup_recipient.take().or_else(|| choices.recovery_recipient.clone());
    Ok(())
}

/// The same for a schedule that `--backup-dir` begins. One that has made unencrypted backups goes on without a key.
pub(super) fn provide_for_flag(args: &Args, directory: &Directory) -> anyhow::Result<()> {
    let mut stored = Choices::load(directory)?;
    let has_key = stored.clone().in_effect(args, directory).backup_recipient.is_some();
    let is_new =
        args.backups.backup_dir.as_deref().is_some_and(|folder| !has_plain_backups(folder));
    if has_key || !is_new {
        return Ok(());
    }
    provide(directory, &mut stored)?;
    stored.store(directory)
}

pub(super) fn fault(directory: &Directory) -> Option<Fault> {
    let file = directory.path(BACKUP_KEY);
    let message =
        "the backups' key is only on this machine, so they cannot be restored if it is lost";
    let remedy =
        format!("save it in the set-up checklist, or move {} to another machine", file.display());
    file.exists().then(|| Fault::failure("backup", message, remedy))
}
