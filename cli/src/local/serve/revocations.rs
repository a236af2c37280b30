//! Keeps the list of revocations current in the data directory and beside the backups, where a restore finds it.

use std::sync::Arc;
use std::time::{Duration, Instant};

use wardmesh_model::system::faults::Fault;
use wardmesh_node::backup::revocations;

use super::Running;
use super::job::Outcome;

/// How often the audit log is checked for a new entry.
const PERIOD: Duration = Duration::from_secs(1);

/// Without one, the files are still written this often, as after a failure or for a new folder.
const UNCHANGED_FOR: Duration = Duration::from_secs(10);

/// Writes the files once.
pub(super) fn keep(running: &Running) -> std::io::Result<()> {
    if running.replica.state().cluster().is_none() {
        return Ok(());
    }
    let beside_backups =
        running.choices().backup_dir.filter(|_| !running.directory.has_lost_data());
    let folders = Vec::from_iter([running.directory.path("")].into_iter().chain(beside_backups));
    revocations::keep(&running.replica, &folders)
}

pub(super) fn fault(cause: &std::io::Error) -> Fault {
    let message = format!("a restore could give revoked access back: cannot write {cause}");
    Fault::failure("backup", message, "make that folder writable, and free space on its disk")
}

pub(super) fn start(running: &Arc<Running>) -> std::io::Result<()> {
    let own = Arc::clone(running);
    let mut tried = None::<(u64, Instant)>;
    let mut failure = None;
    running.revocations.repeat("revocations", move |_| {
        let entries = own.replica.state().retained_audit_entries().end;
        if tried.is_none_or(|(known, at)| known != entries || at.elapsed() >= UNCHANGED_FOR) {
            failure = keep(&own).err().as_ref().map(fault);
            tried = Some((entries, Instant::now()));
        }
        Outcome { fault: failure.clone(), pause: PERIOD }
    })
}
