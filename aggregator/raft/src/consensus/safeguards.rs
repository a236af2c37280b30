//! Installs snapshots around a fault that openraft fixed only after 0.10.2 (da57e448).
//! See "Raft log" in `docs/develop/storage.md`.

use openraft::errors::RaftError;
use openraft::raft::{AppendEntriesRequest, SnapshotResponse};

use super::node::Node;
use crate::types::{LogId, Snapshot, TypeConfig, Vote};

type Outcome<T> = Result<T, RaftError<TypeConfig>>;

/// An append without entries, which truncates the log from `prev_log_id` unless that matches.
pub(super) fn heartbeat(
    vote: Vote,
    prev_log_id: Option<LogId>,
) -> AppendEntriesRequest<TypeConfig> {
    AppendEntriesRequest { vote, prev_log_id, entries: vec![], leader_commit: None }
}

impl Node {
    pub(super) async fn install_safely(
        &self,
        vote: Vote,
        snapshot: Snapshot,
    ) -> Outcome<SnapshotResponse<TypeConfig>> {
        if let Some(end) = snapshot.meta.last_log_id {
            self.truncate_later_terms(vote, end).await?;
        }
        Ok(self.raft.install_full_snapshot(vote, snapshot).await?)
    }

    /// Truncates a tail that is shorter than a snapshot, but from a later term than its `end`. Such
    /// entries were never committed. openraft keeps them, and the log then refuses the next append.
    async fn truncate_later_terms(&self, vote: Vote, end: LogId) -> Outcome<()> {
        // Once this node follows the sender, no deposed leader can append such a tail.
        if self.raft.append_entries(heartbeat(vote, None)).await?.is_err() {
            return Ok(());
        }
        let first_later = self.raft.with_raft_state(move |state| {
            let last = state.log_ids.last().filter(|last| last.index < end.index)?;
            (0..=last.index).rev().take_while(|index| state.log_ids.get(*index) > Some(end)).last()
        });
        if let Some(index) = first_later.await? {
            let conflicting = heartbeat(vote, Some(LogId::new(end.leader_id, index)));
            _ = self.raft.append_entries(conflicting).await?;
        }
        Ok(())
    }
}
