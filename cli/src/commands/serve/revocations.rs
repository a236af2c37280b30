//! Keeps the list of revocations current in the data directory and beside the backups, where a restore finds it.

use std::sync::Arc;
use std::time::{Duration, Instant};

use wardmesh_node::backup::revocations;

use super::Running;
use super::job::{Job, Outcome};

/// How often the audit log is checked for a new entry.
const PERIOD: Duration = Duration::from_secs(1);

/// Without one, the files are still written this often, as after a failure or for a new folder.
const UNCHANGED_FOR: Duration = Duration::from_secs(10);

/// Writes the files once. A failure is retried, and the backups report a folder that cannot be written.
pub(super) fn keep(running: &Running) {
    let beside_backups =
        running.choices().backup_dir.filter(|_| !running.directory.has_lost_data());
    let folders = Vec::from_iter([running.directory.path("")].into_iter().chain(beside_backups));
    let has_cluster = running.replica.state().cluster().is_some();
    if has_cluster {
        let _ = revocations::keep(&running.replica, &folders);
    }
}

pub(super) fn start(running: &Arc<Running>) -> std::io::Result<()> {
    let (running, mut written) = (Arc::clone(running), None::<(u64, Instant)>);
    Arc::<Job>::default().repeat("revocations", move |_| {
        let entries = running.replica.state().retained_audit_entries().end;
        if written.is_none_or(|(known, at)| known != entries || at.elapsed() >= UNCHANGED_FOR) {
            keep(&running);
            written = Some((entries, Instant::now()));
        }
        Outcome { fault: None, pause: PERIOD }
    })
}
