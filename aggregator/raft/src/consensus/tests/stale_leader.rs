//! Tests what a leader may still do when it may have been deposed.

use openraft::async_runtime::WatchReceiver as _;
use openraft::raft::AppendEntriesRequest;
use wardmesh_common::id::NodeId;

use super::bounded;
use super::trio::Trio;
use crate::consensus::{Change, ChangeError};
use crate::types::{Entry, LeaderId, LogId, Payload};

/// A cluster of three with committed batches, and its leader.
async fn working() -> (Trio, NodeId) {
    let trio = Trio::start().await;
    trio.initialise(1).await;
    trio.submit_all(trio.leader().await, 1, 0..10).await;
    trio.agree(10).await;
    let leader = trio.leader().await;
    (trio, leader)
}

async fn halt_all_but(trio: &mut Trio, kept: NodeId) {
    for other in (1..=3).filter(|id| *id != kept) {
        trio.halt(other).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_later_leaders_commit_does_not_commit_an_earlier_leaders_entry() {
    bounded(async {
        let (mut trio, leader) = working().await;
        let follower = trio.other_than(leader);
        halt_all_but(&mut trio, follower).await;
        let node = &trio.node(follower).node;
        let last = node
            .raft
            .with_raft_state(|state| state.log_ids.last().copied())
            .await
            .unwrap()
            .unwrap();
        let vote = node.raft.metrics().borrow_watched().vote;
        let next = LogId::new(vote.leader_id, last.index + 1);
        let committed_after = async |leader_commit: LogId| {
            let append = AppendEntriesRequest {
                vote,
                prev_log_id: Some(last),
                entries: vec![Entry { log_id: next, payload: Payload::Blank }],
                leader_commit: Some(leader_commit),
            };
            node.append(append).await.unwrap();
            node.raft.with_raft_state(|state| state.cluster_committed().copied()).await.unwrap()
        };

        let successor = LeaderId { term: vote.leader_id.term + 1, ..vote.leader_id };
        assert!(committed_after(LogId::new(successor, next.index + 4)).await < Some(next));
        assert_eq!(committed_after(next).await, Some(next));
        trio.shutdown().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unconfirmed_leader_proposes_no_membership() {
    bounded(async {
        let (mut trio, leader) = working().await;
        let removal = Change::Remove { node: trio.other_than(leader), force: true };
        halt_all_but(&mut trio, leader).await;
        let node = &trio.node(leader).node;
        let before = node.membership();

        assert_eq!(node.change_here(&removal).await, Err(ChangeError::NoLeader));
        assert_eq!(node.membership(), before);
        trio.shutdown().await;
    })
    .await;
}
