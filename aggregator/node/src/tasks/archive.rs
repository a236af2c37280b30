//! Archives applied commands and applies the retention, on its own thread. Damage that it finds stops the node.

use std::mem::{Discriminant, discriminant};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use wardmesh_common::space::{Level, Space};
use wardmesh_raft::consensus::Consensus;
use wardmesh_raft::log_store::{LogStore, end_process};
use wardmesh_store::StoreError;
use wardmesh_store::archive::FILE_BYTES;

use crate::replica::Replica;

/// How often there is something to do.
const PERIOD: Duration = Duration::from_millis(500);

/// Bytes by which the log grows before a file is written: what is archived can be purged, the log is
/// read whole at every start, and rows wait in memory until then.
const LOG_GROWTH_MAX: u64 = FILE_BYTES;

/// How much is kept, and how often it is archived.
#[derive(Clone, Copy, Debug)]
pub struct Keeping {
    /// Bytes of archived commands.
    pub archive_bytes: u64,
    /// Entries that are applied and not archived yet before a file is written: as many as lie between
    /// two snapshots, since what is in one may be purged once it is archived.
    pub unarchived_entries: u64,
}

/// Works until `stop` turns true.
pub fn run(
    replica: &Replica,
    consensus: &Consensus,
    keeping: Keeping,
    (space, stop): (&Space, &AtomicBool),
) {
    let (mut archived_at, log) = (0, &consensus.log());
    let fatal = end_process();
    let mut said: [Option<Discriminant<StoreError>>; 3] = Default::default();
    while !stop.load(Ordering::Acquire) {
        // Each on its own: what finds no room must not keep what is too old.
        let works = [
            archive(replica, log, keeping, &mut archived_at),
            retain(replica, keeping),
            replica.store().take_failure().map_or(Ok(()), Err),
        ];
        for (done, said) in works.into_iter().zip(&mut said) {
            match done {
                Ok(()) => *said = None,
                Err(cause) if cause.is_damage() => return consensus.stop(cause.to_string()),
                Err(cause) if cause.is_of_the_disk() => fatal(&cause.to_string()),
                // A snapshot that finds them lost would be fatal as well, at some later time.
                Err(cause @ StoreError::RowsLost(_)) if space.level() > Level::Critical => {
                    consensus.remember_shortage();
                    let then = "there is room again: the next start applies it anew";
                    fatal(&format!("{cause}; {then}"));
                }
                Err(cause) if is_news(said, &cause) => {
                    tracing::error!(%cause, "housekeeping");
                }
                Err(_) => {}
            }
        }
        // What could not be written has ended the process.
        let _ = log.mark();
        std::thread::sleep(PERIOD);
    }
    let _ = log.mark();
}

/// Whether something is wrong that was not a moment ago. Each time that the same is met, the numbers in
/// it may be others: only its kind counts.
fn is_news(said: &mut Option<Discriminant<StoreError>>, cause: &StoreError) -> bool {
    let kind = discriminant(cause);
    said.replace(kind) != Some(kind)
}

/// Writes an archive file where one is due; `archived_at` is the log's size after the last one.
fn archive(
    replica: &Replica,
    log: &LogStore,
    keeping: Keeping,
    archived_at: &mut u64,
) -> Result<(), StoreError> {
    let store = replica.store();
    let applied = replica.state().applied();
    let unarchived = applied.saturating_sub(store.archived_through().unwrap_or(0));
    // A purge makes the log shorter than it was.
    let size = log.size_on_disk();
    *archived_at = (*archived_at).min(size);
    let grown = size - *archived_at;
    let wanted = store.wanted().min(applied) > store.archived_through().unwrap_or(0);
    let due = unarchived > keeping.unarchived_entries
        || (unarchived > 0 && (grown > LOG_GROWTH_MAX || store.is_crowded()));
    // The log keeps what finds no room here; what is archived can be purged, which makes room.
    if due || wanted {
        let through = store.archive_up_to(applied, log)?;
        *archived_at = log.size_on_disk();
        tracing::info!(?through, "archived");
    }
    Ok(())
}

/// Keeps to the retention: all the more where the volume is full, since it makes room.
fn retain(replica: &Replica, keeping: Keeping) -> Result<(), StoreError> {
    let retired = replica.store().archive().retain(keeping.archive_bytes)?;
    if retired.files > 0 {
        tracing::info!(files = retired.files, bytes = retired.bytes, "removed the oldest history");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_wrong_is_said_when_it_begins() {
        let full = |bytes| StoreError::Full { path: "archive".into(), bytes };
        let mut said = None;
        // (what is met) → whether it is said
        let cases = [
            (full(1_000), true),
            (full(2_000), false),
            (full(3_000), false),
            (StoreError::NotApplied(7), true),
            (full(4_000), true),
        ];
        for (cause, news) in cases {
            assert_eq!(is_news(&mut said, &cause), news, "{cause}");
        }
        said = None;
        assert!(is_news(&mut said, &full(4_000)), "it was over in between");
    }
}
