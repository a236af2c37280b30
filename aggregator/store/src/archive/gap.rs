//! Placeholder files for log entries that a restored backup lacked.
//!
//! Queries see only the newest unbroken run of files, so a missing range (a gap) would hide all
//! older events. A placeholder covers the gap. Its records are ticks, which no other file holds.
//! They carry the gap's start and end times, or only the end time if the gap is one entry. Peers
//! copy a placeholder like any other file.

use std::ops::RangeInclusive;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::command::{Action, Command};

use super::file::SealedFile;
use super::writer::PartialFile;
use super::{Archive, ArchiveFile, open_named};
use crate::StoreError;

/// An upper bound on a placeholder file's size in bytes. It has at most two small records.
const PLACEHOLDER_BYTES_MAX: u64 = 512;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Gap {
    pub entries: RangeInclusive<u64>,
    /// The missing events arrived between this time and `until`.
    pub from: Timestamp,
    pub until: Timestamp,
}

impl Gap {
    /// The gap that `file` covers, or `None` if it is not a placeholder or cannot be read.
    pub(super) fn of(file: &ArchiveFile) -> Option<Self> {
        let small = Some(file).filter(|file| file.bytes <= PLACEHOLDER_BYTES_MAX)?;
        let [first, last] = outer_commands(small)?;
        (first.action == Action::Tick).then_some(Self {
            entries: file.first..=file.through,
            from: first.at,
            until: last.at,
        })
    }
}

/// The first and the last command of a file, or `None` if it has no records or they cannot be read.
pub(super) fn outer_commands(file: &ArchiveFile) -> Option<[Command; 2]> {
    let sealed = SealedFile::open(&file.path).ok()?;
    let command = |record| Command::decode(sealed.command(record).ok()?).ok();
    Some([command(0)?, command(sealed.entries().ok()?.len().checked_sub(1)?)?])
}

impl Archive {
    /// The ranges of missing entries that placeholder files cover, from [`Self::history_from`] on.
    pub fn gaps(&self) -> Vec<Gap> {
        let mut gaps = self.gaps.read().clone();
        gaps.retain(|gap| self.history_from() <= Some(*gap.entries.start()));
        gaps
    }

    /// Writes a placeholder file. It takes effect when the archive is next opened.
    pub(super) fn write_gap(&self, gap: &Gap) -> Result<(), StoreError> {
        let (first, last) = gap.entries.clone().into_inner();
        let mut partial = PartialFile::begin(&self.folder, first)?;
        for (index, at) in std::collections::BTreeMap::from([(first, gap.from), (last, gap.until)])
        {
            let tick = Command::new(at, Action::Tick).encode();
            partial.append(
                index,
                &[],
                &tick.map_err(|cause| StoreError::Entry { index, cause: cause.to_string() })?,
            )?;
        }
        open_named(&partial.seal(last)?).map(drop)
    }
}
