//! Fills gaps in the rollups from the archive and the log: after an upgrade, a rollback or a full disk.

use std::io;
use std::ops::Deref;
use std::time::{Duration, Instant};

use wardmesh_common::wire::frame::Frame;
use wardmesh_domain::state::State;
use wardmesh_domain::state::pipeline::flows::Replay;

use super::memtable::Memtable;
use super::upkeep::FLUSH_CELLS;
use crate::events::{opened, submissions};
use crate::{CommandLog, Store, StoreError};

/// The time after which a rebuild step reads no further entry. A shutdown waits for the step to
/// end.
const STEP: Duration = Duration::from_secs(1);

impl Store {
    /// Runs one rebuild step: reads the oldest entries that the rollups lack and this node's
    /// history holds, for about a second, and adds their flows. Returns whether it found such
    /// entries. If a segment was lost to damage and the history is complete, first drops all
    /// segments, so that they are rebuilt. Blocks.
    pub fn rebuild_rollups<S: Deref<Target = State>>(
        &self,
        log: &dyn CommandLog,
        state: impl Fn() -> S,
        replay: &mut Replay,
    ) -> io::Result<bool> {
        let (Some(rollups), from) = (self.rollups(), self.history_from()) else { return Ok(false) };
        if from <= 1 && rollups.stored().is_damaged {
            rollups.change(&mut *rollups.disk()?, |stored| *stored = Default::default())?;
        }
        let applied = state().applied();
        let gap = rollups.contents.lock().gap(from);
        let Some(gap) = gap.filter(|gap| gap.end <= applied + 1) else { return Ok(false) };
        rollups.disk()?.reserve(0)?;
        let (began, mut table, mut scratch) = (Instant::now(), Memtable::default(), Vec::new());
        let unrestored = self.archive.gaps();
        for index in gap.clone() {
            if let Some(skipped) = unrestored.iter().find(|one| one.entries.contains(&index)) {
                table.entries.insert(index..gap.end.min(skipped.entries.end() + 1));
                break;
            }
            let rows = self.rows(index)?;
            let all =
                if rows.is_empty() { Vec::new() } else { submissions(&self.archive, log, index)? };
            for row in rows.iter() {
                let submission = all.get(row.ordinal as usize).ok_or(StoreError::Missing(index))?;
                let sealed_at =
                    Frame::open(&submission.frame).map_err(io::Error::other)?.header.sealed_at;
                let batch = opened(&submission.frame, row, &mut scratch)
                    .map_err(|cause| StoreError::Entry { index, cause })?;
                let state = state();
                let flows = replay.read(&state, row, (submission.clock_offset, sealed_at), batch);
                table.add(&state, flows, index, row.received_at);
            }
            table.entries.insert(index..index + 1);
            if table.len() >= FLUSH_CELLS || began.elapsed() >= STEP {
                break;
            }
        }
        // Discard the step if its entries left the archive meanwhile, because they were then read
        // as empty.
        if self.history_from() <= gap.start {
            let mut disk = rollups.disk()?;
            let stored = disk.append(&rollups.stored(), &table)?;
            rollups.contents.lock().stored = stored;
        }
        Ok(true)
    }
}
