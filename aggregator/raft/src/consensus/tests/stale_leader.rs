//! Tests openraft and the safeguards in races around a change of leader.

use std::assert_matches;

use openraft::async_runtime::WatchReceiver as _;
use openraft::errors::ClientWriteError;
use openraft::raft::{AppendEntriesRequest, VoteRequest};
use wardmesh_common::id::NodeId;
use wardmesh_domain::state::command::{Action, Command};

use super::trio::Trio;
use super::{PATIENCE, bounded};
use crate::consensus::node::Node;
use crate::consensus::safeguards::heartbeat;
use crate::consensus::{Change, ChangeError, Timing};
use crate::rpc::Request;
use crate::types::{Entry, LogId, Payload, Snapshot, SnapshotMeta, Vote};

/// Timings whose leases outlast a test.
fn long_leases() -> Timing {
    Timing::of(PATIENCE)
}

/// A cluster of three with committed batches, and its leader.
async fn working(timing: Timing) -> (Trio, NodeId) {
    let trio = Trio::start_with(timing).await;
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

/// A cluster in which only one follower still runs.
struct LoneFollower {
    trio: Trio,
    leader: NodeId,
    follower: NodeId,
}

async fn lone_follower(timing: Timing) -> LoneFollower {
    let (mut trio, leader) = working(timing).await;
    let follower = trio.other_than(leader);
    halt_all_but(&mut trio, follower).await;
    LoneFollower { trio, leader, follower }
}

async fn last_entry(node: &Node) -> LogId {
    node.raft.with_raft_state(|state| state.log_ids.last().copied()).await.unwrap().unwrap()
}

fn snapshot_at(node: &Node, end: LogId) -> Snapshot {
    let last_membership = (*node.membership()).clone();
    let meta = SnapshotMeta { last_log_id: Some(end), last_membership };
    node.snapshots.write(&meta, &*node.machine.freeze()).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_later_leaders_commit_does_not_commit_an_earlier_leaders_entry() {
    bounded(async {
        let LoneFollower { trio, follower, .. } = lone_follower(Timing::default()).await;
        let node = &trio.node(follower).node;
        let last = last_entry(node).await;
        let vote = node.raft.metrics().borrow_watched().vote;
        let successor = Vote::new_committed(vote.leader_id.term + 1, vote.leader_id.node_id);
        let [overwritten, committed] =
            [vote, successor].map(|by| LogId::new(by.leader_id, last.index + 1));
        let append = async |vote: Vote, log_id: LogId| {
            let append = AppendEntriesRequest {
                entries: vec![Entry { log_id, payload: Payload::Blank }],
                leader_commit: Some(committed),
                ..heartbeat(vote, Some(last))
            };
            node.raft.append_entries(append).await.unwrap().unwrap();
        };

        append(vote, overwritten).await;
        let local = node.raft.with_raft_state(|state| state.local_committed().copied());
        assert!(local.await.unwrap() <= Some(last));
        append(successor, committed).await;
        let applied = node.raft.wait(None).applied_index(Some(committed.index), "applied").await;
        assert_eq!(applied.unwrap().last_applied, Some(committed));
        trio.shutdown().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unconfirmed_leader_proposes_no_membership() {
    bounded(async {
        let (mut trio, leader) = working(Timing::default()).await;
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restarted_follower_honours_its_leaders_lease() {
    bounded(async {
        let LoneFollower { mut trio, leader, follower } = lone_follower(long_leases()).await;
        trio.halt(follower).await;
        trio.restart(follower).await;
        let node = &trio.node(follower).node;
        let candidate = (1..=3).find(|id| ![leader, follower].contains(id)).unwrap();
        let last = last_entry(node).await;
        let request = VoteRequest::new(Vote::new(last.leader_id.term + 1, candidate), Some(last));

        assert!(!node.raft.vote(request).await.unwrap().vote_granted);
        trio.shutdown().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_transfer_overrides_only_the_lease_of_the_leader_that_asked() {
    bounded(async {
        let LoneFollower { trio, leader, follower } = lone_follower(long_leases()).await;
        let node = &trio.node(follower).node;
        let candidate = (1..=3).find(|id| ![leader, follower].contains(id)).unwrap();
        let last = last_entry(node).await;
        let term = last.leader_id.term;
        let newer = Vote::new_committed(term + 1, leader);
        node.raft.append_entries(heartbeat(newer, None)).await.unwrap().unwrap();
        let grants_transfer = async |last: LogId| {
            let mut request = VoteRequest::new(Vote::new(term + 2, candidate), Some(last));
            request.leadership_transfer_from = Some(newer);
            let sent = Request::Vote(request).encode(candidate).unwrap().slice(4..);
            let Ok((_, Request::Vote(request))) = Request::decode(sent) else { panic!() };
            node.raft.vote(request).await.unwrap().vote_granted
        };

        assert!(!grants_transfer(last).await);
        assert!(grants_transfer(LogId::new(newer.leader_id, last.index + 1)).await);
        trio.shutdown().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_snapshot_that_ends_inside_the_log_keeps_the_later_entries() {
    bounded(async {
        let (mut trio, leader) = working(long_leases()).await;
        let successor = trio.other_than(leader);
        halt_all_but(&mut trio, leader).await;
        let node = &trio.node(leader).node;
        let mut proposals = Vec::new();
        for _ in 0..3 {
            let tick = Command::new(trio.machine(leader).last(), Action::Tick);
            let (responder, answer) = openraft::impls::ProgressResponder::complete_only();
            node.raft.client_write_ff(tick, Some(responder)).await.unwrap();
            proposals.push(answer);
        }
        let last = last_entry(node).await;
        let vote = Vote::new_committed(last.leader_id.term + 1, successor);
        let deposing = heartbeat(vote, Some(last));
        node.raft.append_entries(deposing).await.unwrap().unwrap();
        let end = LogId::new(last.leader_id, last.index - 1);

        assert_eq!(node.install_safely(vote, snapshot_at(node, end)).await.unwrap().vote, vote);
        // The proposer reports this as an unknown outcome.
        assert_matches!(
            proposals.remove(1).await.unwrap(),
            Err(ClientWriteError::LogEntryDiscarded(_))
        );
        let commit =
            AppendEntriesRequest { leader_commit: Some(last), ..heartbeat(vote, Some(last)) };
        node.raft.append_entries(commit).await.unwrap().unwrap();
        assert_eq!(proposals.remove(1).await.unwrap().unwrap().log_id, last);
        trio.shutdown().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_snapshot_replaces_a_shorter_tail_of_a_later_term() {
    bounded(async {
        let LoneFollower { mut trio, leader, follower } = lone_follower(long_leases()).await;
        let node = &trio.node(follower).node;
        let last = last_entry(node).await;
        let append_after = async |vote: Vote, prev: LogId| {
            let log_id = LogId::new(vote.leader_id, prev.index + 1);
            let entries = vec![Entry { log_id, payload: Payload::Blank }];
            let request = AppendEntriesRequest { entries, ..heartbeat(vote, Some(prev)) };
            assert!(node.raft.append_entries(request).await.unwrap().is_ok());
            log_id
        };
        let earlier = Vote::new_committed(last.leader_id.term + 1, leader);
        let deposed = Vote::new_committed(last.leader_id.term + 2, leader);
        let current = Vote::new_committed(last.leader_id.term + 3, leader);
        let tail = append_after(deposed, append_after(deposed, last).await).await;
        let end = LogId::new(earlier.leader_id, tail.index + 5);

        let stale = node.install_safely(earlier, snapshot_at(node, end)).await.unwrap();
        assert_eq!(stale.vote, deposed);
        assert_eq!(last_entry(node).await, tail);

        let installed = node.install_safely(current, snapshot_at(node, end)).await.unwrap();
        assert_eq!(installed.vote, current);
        let next = append_after(current, end).await;
        trio.halt(follower).await;
        trio.restart(follower).await;
        assert_eq!(last_entry(&trio.node(follower).node).await, next);
        assert_eq!(trio.node(follower).log().kept(), next.index..next.index + 1);
        trio.shutdown().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_append_during_an_installation_follows_the_snapshot() {
    bounded(async {
        let LoneFollower { trio, follower, .. } = lone_follower(long_leases()).await;
        let node = &trio.node(follower).node;
        let last = last_entry(node).await;
        let vote = node.raft.metrics().borrow_watched().vote;
        let end = LogId::new(last.leader_id, last.index + 5);
        let next = LogId::new(last.leader_id, end.index + 1);
        let entries = vec![Entry { log_id: next, payload: Payload::Blank }];
        let request = AppendEntriesRequest { entries, ..heartbeat(vote, Some(end)) };
        // Pausing the state machine keeps the installation in progress.
        let (resume, paused) = tokio::sync::oneshot::channel::<()>();
        let pause =
            node.raft.external_state_machine_request(|_| Box::pin(async { paused.await.unwrap() }));
        pause.await.unwrap();

        let install = node.install_safely(vote, snapshot_at(node, end));
        let append = async {
            node.raft.wait(None).log_index(Some(end.index), "snapshot accepted").await.unwrap();
            let mut append = Box::pin(node.raft.append_entries(request));
            assert!(futures::poll!(append.as_mut()).is_pending());
            assert_eq!(last_entry(node).await, next);
            resume.send(()).unwrap();
            append.await
        };
        let (installed, appended) = tokio::join!(install, append);

        assert_eq!(installed.unwrap().vote, vote);
        assert_eq!(appended.unwrap(), Ok(Some(next)));
        assert_eq!(trio.node(follower).log().kept(), next.index..next.index + 1);
        trio.shutdown().await;
    })
    .await;
}
