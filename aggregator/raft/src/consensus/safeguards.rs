//! Passes appends, votes and snapshots to openraft, and avoids known faults of its pinned version.
//! See "Raft log" in `docs/develop/storage.md`.

use openraft::errors::RaftError;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse,
};
use wardmesh_common::id::NodeId;

use super::node::Node;
use crate::types::{LogId, Raft, Snapshot, TypeConfig, Vote};

type Outcome<T> = Result<T, RaftError<TypeConfig>>;

/// Renews the lease of the leader that this node followed before it restarted. That leader may
/// still serve lease reads, and openraft restores the vote without its lease.
pub(super) async fn resume_lease(raft: &Raft, own_id: NodeId) -> Outcome<()> {
    let vote = current_vote(raft).await?;
    if vote.committed && vote.leader_id.node_id != own_id {
        raft.append_entries(heartbeat(vote, None)).await?;
    }
    Ok(())
}

/// An append without entries, which commits the log up to `committed`.
pub(super) fn heartbeat(vote: Vote, committed: Option<LogId>) -> AppendEntriesRequest<TypeConfig> {
    AppendEntriesRequest { vote, prev_log_id: committed, entries: vec![], leader_commit: committed }
}

async fn current_vote(raft: &Raft) -> Outcome<Vote> {
    Ok(raft.with_raft_state(|state| *state.vote_ref()).await?)
}

impl Node {
    pub(super) async fn append_safely(
        &self,
        mut append: AppendEntriesRequest<TypeConfig>,
    ) -> Outcome<AppendEntriesResponse<TypeConfig>> {
        // A deposed leader can send its old entries with its successor's commit (openraft #2245).
        // The successor may have overwritten those entries, so they must not be applied.
        append.leader_commit.take_if(|commit| commit.leader_id > append.vote.leader_id);
        let _shared = self.appending.read().await;
        self.raft.append_entries(append).await
    }

    /// A leadership transfer overrides the lease only of the leader that asked for it. That leader
    /// wrote the candidate's last entry, because a successor must have its whole log.
    pub(super) async fn vote_safely(
        &self,
        mut request: VoteRequest<TypeConfig>,
    ) -> Outcome<VoteResponse<TypeConfig>> {
        if !request.leadership_transfer {
            return self.raft.vote(request).await;
        }
        // An append could change the leader between the check and the vote.
        let _alone = self.appending.write().await;
        let leader = current_vote(&self.raft).await?.leader_id;
        request.leadership_transfer =
            request.last_log_id.is_some_and(|last| last.leader_id >= leader);
        self.raft.vote(request).await
    }

    /// Installs a snapshot, or commits its entries if the log already holds them. openraft can
    /// panic if a snapshot ends inside the log (#2170, #2247) or overlaps an append (#2116).
    pub(super) async fn install_safely(
        &self,
        vote: Vote,
        snapshot: Snapshot,
    ) -> Outcome<SnapshotResponse<TypeConfig>> {
        let _alone = self.appending.write().await;
        let end = snapshot.meta.last_log_id;
        let is_logged = self.raft.with_raft_state(move |state| {
            end.is_some_and(|end| state.log_ids.get(end.index) == Some(end))
        });
        if is_logged.await? && self.raft.append_entries(heartbeat(vote, end)).await?.is_success() {
            return Ok(SnapshotResponse::new(vote));
        }
        if let Some(end) = end {
            self.truncate_later_terms(vote, end).await?;
        }
        Ok(self.raft.install_full_snapshot(vote, snapshot).await?)
    }

    /// Truncates a tail that is shorter than a snapshot, but from a later term than its `end`. Such
    /// entries were never committed. openraft keeps them, and the log then refuses the next append.
    async fn truncate_later_terms(&self, vote: Vote, end: LogId) -> Outcome<()> {
        let first_later = self.raft.with_raft_state(move |state| {
            let last = state.log_ids.last().filter(|last| last.index < end.index)?;
            (0..=last.index).rev().take_while(|index| state.log_ids.get(*index) > Some(end)).last()
        });
        let Some(index) = first_later.await? else { return Ok(()) };
        // An append truncates the log from a previous entry that does not match.
        let prev_log_id = Some(LogId::new(end.leader_id, index));
        let conflicting = AppendEntriesRequest { prev_log_id, ..heartbeat(vote, None) };
        self.raft.append_entries(conflicting).await?;
        Ok(())
    }
}
