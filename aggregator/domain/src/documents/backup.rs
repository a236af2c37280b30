//! The time and size of the latest backup.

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
