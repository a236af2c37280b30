//! Fits the archive and the spool of a new folder to its disk. Older folders keep the defaults, so that they lose nothing.

use serde::{Deserialize, Serialize};
use wardmesh_common::space::Room;

use super::directory::{Directory, LIMITS, NODE_CONFIG, NODE_DATA};

const MIB: u64 = 1024 * 1024;

/// For the log, the snapshots and the reserve of free space.
const FIXED_BYTES: u64 = 3 * 1024 * MIB;

const ARCHIVE_BYTES_MIN: u64 = 256 * MIB;
const SPOOL_BYTES_MIN: u64 = 64 * MIB;

const COMMENT: &str = "Fitted to the disk at the first start. Edit them after enlarging it.";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Limits {
    pub(super) archive_bytes: u64,
    pub(super) spool_bytes: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            archive_bytes: wardmesh_node::config::RetentionConfig::default().archive_bytes,
            spool_bytes: 1_024 * MIB,
        }
    }
}

impl Limits {
    /// The archive gets half of the room, which leaves the rest for the traffic rollups and headroom.
    fn fitting(free_bytes: u64) -> Self {
        let most = Self::default();
        let room = free_bytes.saturating_sub(FIXED_BYTES) / MIB;
        Self {
            archive_bytes: (room / 2 * MIB).clamp(ARCHIVE_BYTES_MIN, most.archive_bytes),
            spool_bytes: (room / 20 * MIB).clamp(SPOOL_BYTES_MIN, most.spool_bytes),
        }
    }

    /// Stores the limits if no server has run in the folder, and no archive was restored into it.
    pub(super) fn fit_new(directory: &Directory) -> anyhow::Result<()> {
        let archive = format!("{NODE_DATA}/store/archive");
        if [NODE_CONFIG, LIMITS, &archive].iter().any(|name| directory.path(name).exists()) {
            return Ok(());
        }
        let room = Room::of(&directory.path(""))?;
        directory.write_settings(LIMITS, COMMENT, &Self::fitting(room.free))
    }

    pub(super) fn load(directory: &Directory) -> anyhow::Result<Self> {
        Ok(directory.read_settings(LIMITS)?.unwrap_or_default())
    }
}

#[test]
fn the_limits_fit_a_small_disk_and_never_exceed_the_defaults() {
    for (free, archive, spool) in [(1_024, 256, 64), (13_312, 5_120, 512), (500_000, 65_536, 1_024)]
    {
        let expected = Limits { archive_bytes: archive * MIB, spool_bytes: spool * MIB };
        assert_eq!(Limits::fitting(free * MIB), expected);
    }
}
