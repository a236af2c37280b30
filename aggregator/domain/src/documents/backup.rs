//! The time and size of the latest backup, and the outcome of the latest scheduled one.

use wardmesh_common::time::Timestamp;

use super::Kind;
use crate::state::storage::record::record;

/// The latest snapshot that a node has sent to its end. It is stored for the default tenant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LatestBackup {
    /// The end of the download.
    pub at: Timestamp,
    /// The snapshot's size, without rollups and archive.
    pub bytes: u64,
    /// The last log index in the snapshot.
    pub index: u64,
}

record!(LatestBackup { at, bytes, index });

impl LatestBackup {
    /// The key of the only document.
    pub const KEY: &str = "latest";
}

impl Kind for LatestBackup {
    const NAME: &str = "backup";
    const VERSION: u16 = 1;
}

/// The latest report of a scheduled backup. It is stored for the default tenant, under [`LatestBackup::KEY`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BackupSchedule {
    /// The time of the report.
    pub at: Timestamp,
    /// The time after which the next backup is overdue.
    pub due: Timestamp,
    /// Whether the files are encrypted.
    pub is_encrypted: bool,
    /// The cause, if the backup failed.
    pub error: Option<String>,
}

record!(BackupSchedule { at, due, is_encrypted, error });

impl Kind for BackupSchedule {
    const NAME: &str = "backup-schedule";
    const VERSION: u16 = 1;
}
