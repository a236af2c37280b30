//! Tests adding, moving and removing members. A removed node cannot return, and a node that lost
//! its disk cannot vote again.

use std::time::{Duration, Instant};

use wardmesh_common::id::NodeId;
use wardmesh_domain::state::receipt::BatchReceipt;

use super::bounded;
use super::trio::{Trio, found, submission};
use crate::consensus::{Change, ChangeError, Changed, Consistency, ReadError, Role, Timing};

fn add(address: String) -> Change {
    Change::Add { address, voter: true }
}

fn remove(node: NodeId) -> Change {
    Change::Remove { node, force: false }
}

async fn founded() -> Trio {
    let trio = Trio::start().await;
    trio.initialise(1).await;
    trio.leader().await;
    trio
}

fn role(changed: Result<Changed, ChangeError>) -> (NodeId, Role) {
    let changed = changed.unwrap();
    (changed.node, changed.role)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_become_five_and_three_again() {
    bounded(async {
        let mut trio = founded().await;
        trio.submit_all(1, 1, 0..20).await;
        for node in [4, 5] {
            let follower = trio.other_than(trio.leader().await);
            trio.start_empty(node).await;
            let added = trio.node(follower).change(add(trio.address(node))).await;
            assert_eq!(role(added), (node, Role::Voter));
            let begin = u64::from(node == 5) * 10;
            trio.submit_all(node, 2, begin..begin + 10).await;
        }
        trio.agree(40).await;
        assert_eq!(trio.node(5).status().voters, [1, 2, 3, 4, 5]);

        // Remove a follower and then the leader, sending each request to the node that it removes.
        // The leader transfers leadership first.
        let leader = trio.leader().await;
        let follower = if leader == 1 { 2 } else { 1 };
        for gone in [follower, leader] {
            assert_eq!(role(trio.node(gone).change(remove(gone)).await), (gone, Role::Gone));
            let why = trio.node(gone).stopped().await;
            assert!(why.contains(&format!("node {gone} was removed from the cluster")), "{why}");
            trio.halt(gone).await;
            let again = trio.refused_start(gone).await;
            assert!(again.contains("under a new node id"), "{again}");
        }
        let leader = trio.leader().await;
        trio.submit_all(leader, 1, 20..30).await;
        trio.agree(50).await;
        assert_eq!(trio.node(leader).status().voters.len(), 3);
        trio.shutdown().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_id_is_never_used_again() {
    bounded(async {
        let mut trio = founded().await;
        let leader = trio.leader().await;
        let gone = trio.other_than(leader);
        trio.halt(gone).await;
        assert_eq!(role(trio.node(leader).change(remove(gone)).await), (gone, Role::Gone));
        // Repeat the request, as after an unknown outcome.
        assert_eq!(role(trio.node(leader).change(remove(gone)).await), (gone, Role::Gone));
        // Restarted with its old disk, the node learns of its removal and stops without causing an
        // election.
        let term = trio.node(leader).status().term;
        trio.restart(gone).await;
        let why = trio.node(gone).stopped().await;
        assert!(why.contains("wardmesh cluster add"), "{why}");
        assert_eq!(trio.node(leader).status().term, term);
        trio.halt(gone).await;
        // The removed node's id is still refused after its disk is wiped.
        trio.wipe(gone);
        trio.restart(gone).await;
        let added = trio.node(leader).change(add(trio.address(gone))).await;
        assert!(
            matches!(added, Err(ChangeError::Retired { node, .. }) if node == gone),
            "{added:?}"
        );
        trio.shutdown().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_wiped_member_neither_votes_nor_takes_the_log() {
    bounded(async {
        let mut trio = founded().await;
        let leader = trio.leader().await;
        let wiped = trio.other_than(leader);
        trio.submit_all(leader, 1, 0..5).await;
        trio.halt(wiped).await;
        trio.wipe(wiped);
        trio.restart(wiped).await;
        while trio.node(wiped).fault().is_none() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        let fault = trio.node(wiped).fault().unwrap();
        assert!(fault.contains(&format!("wardmesh cluster replace {wiped}")), "{fault}");
        assert!(trio.machine(wiped).batches().is_empty());
        let back = trio.node(leader).change(add(trio.address(wiped))).await;
        assert_eq!(back, Err(ChangeError::Wiped { node: wiped }));
        // With the leader stopped, the wiped node and the remaining node must not form a majority.
        trio.halt(leader).await;
        let other = 6 - leader - wiped;
        let read = trio.node(other).read_index(Consistency::Linearizable).await;
        assert!(matches!(read, Err(ReadError::NoLeader(_))), "{read:?}");
        trio.restart(leader).await;
        // The replacement has a new id and the same role.
        trio.start_empty(4).await;
        let replace = Change::Replace { node: wiped, address: trio.address(4) };
        // Send the request twice, as after an unknown outcome.
        for _ in 0..2 {
            let replaced = trio.node(other).change(replace.clone()).await;
            assert_eq!(role(replaced), (4, Role::Voter));
        }
        let mut voters = vec![leader, other, 4];
        voters.sort_unstable();
        trio.node(other).read_index(Consistency::Linearizable).await.unwrap();
        assert_eq!(trio.node(other).status().voters, voters);
        trio.halt(wiped).await;
        trio.submit_all(4, 1, 5..10).await;
        trio.agree(10).await;
        trio.shutdown().await;
    })
    .await;
}

/// As when a pod loses its disk: a new node answers at the member's address.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_node_at_a_members_address_takes_its_place_and_none_beside_it() {
    bounded(async {
        let mut trio = founded().await;
        let leader = trio.leader().await;
        let lost = trio.other_than(leader);
        trio.start_empty(4).await;
        trio.halt(4).await;
        trio.halt(lost).await;
        trio.succeed(lost, 4);
        trio.restart(4).await;
        let added = trio.node(leader).change(add(trio.address(4))).await;
        let way_out = format!("wardmesh cluster replace {lost} --with {}", trio.address(4));
        assert!(
            matches!(&added, Err(ChangeError::Refused(why)) if why.contains(&way_out)),
            "{added:?}"
        );
        let replace = Change::Replace { node: lost, address: trio.address(4) };
        assert_eq!(role(trio.node(leader).change(replace).await), (4, Role::Voter));
        assert_eq!(trio.node(leader).status().voters.len(), 3);
        trio.shutdown().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_would_lose_the_quorum_is_refused() {
    bounded(async {
        let mut trio = founded().await;
        let leader = trio.leader().await;
        let (dead, alive) = (trio.other_than(leader), 6 - leader - trio.other_than(leader));
        trio.halt(dead).await;
        // Wait until the stopped node no longer counts as reachable.
        tokio::time::sleep(Duration::from_secs(4)).await;
        let refused = trio.node(leader).change(remove(alive)).await;
        assert_eq!(refused, Err(ChangeError::QuorumAtRisk { voters: 2, heard: 1 }));
        let transfer = trio.node(leader).change(Change::Transfer { to: Some(dead) }).await;
        assert!(matches!(transfer, Err(ChangeError::Refused(_))), "{transfer:?}");
        assert_eq!(role(trio.node(leader).change(remove(dead)).await), (dead, Role::Gone));
        let unknown = trio.node(alive).change(Change::Promote { node: 9 }).await;
        assert_eq!(unknown, Err(ChangeError::NoSuchMember { node: 9 }));
        let twice = trio.node(alive).change(add(trio.address(leader))).await;
        assert_eq!(twice, Err(ChangeError::AlreadyMember { node: leader }));
        trio.shutdown().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_that_moved_is_found_at_its_new_address() {
    bounded(async {
        let mut trio = founded().await;
        let leader = trio.leader().await;
        let moved = trio.other_than(leader);
        trio.halt(moved).await;
        trio.relocate(moved);
        trio.restart(moved).await;
        trio.submit_all(leader, 1, 0..5).await;
        // The moved node may be announcing its address itself, or may already have done so.
        let mut added = Err(ChangeError::Busy);
        while added == Err(ChangeError::Busy) {
            tokio::time::sleep(Duration::from_millis(20)).await;
            added = trio.node(leader).change(add(trio.address(moved))).await;
        }
        let known = Err(ChangeError::AlreadyMember { node: moved });
        if added != known {
            assert_eq!(role(added), (moved, Role::Voter));
        }
        let members = trio.node(leader).status().members;
        assert_eq!(members[&moved].raft_address, trio.address(moved));
        trio.agree(5).await;
        // Now move the leader. No `Change::Add` is sent for it, so it must announce its new address
        // itself.
        let moved = trio.leader().await;
        trio.halt(moved).await;
        trio.relocate(moved);
        trio.restart(moved).await;
        let other = trio.other_than(moved);
        trio.submit_all(other, 1, 5..10).await;
        trio.agree(10).await;
        trio.shutdown().await;
    })
    .await;
}

/// A node that lost part of its Raft data must not start. The vote is stored in the log, for
/// example, so a node with a fresh log could vote twice in one term.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_volume_without_its_log_its_mark_or_its_snapshot_is_refused() {
    bounded(async {
        let mut trio = founded().await;
        let node = trio.other_than(trio.leader().await);
        trio.submit_all(node, 1, 0..5).await;
        trio.agree(5).await;
        trio.purge(node).await;
        trio.halt(node).await;
        let (data, away) = (trio.data(node).to_owned(), trio.data(node).join("away"));
        for (gone, said) in [
            ("raft", "its Raft log is gone"),
            ("cluster-id", "is missing"),
            ("raft/snapshots", "no snapshot in"),
        ] {
            std::fs::rename(data.join(gone), &away).unwrap();
            for _ in 0..2 {
                let why = trio.refused_start(node).await;
                assert!(why.contains(said) && why.contains(data.to_str().unwrap()), "{why}");
            }
            assert!(gone != "raft" || !data.join("raft/log").exists(), "it began a new one");
            // The failed start may have created an empty snapshot folder.
            std::fs::remove_dir(data.join(gone)).unwrap_or_default();
            std::fs::rename(&away, data.join(gone)).unwrap();
        }
        trio.restart(node).await;
        trio.submit_all(node, 1, 5..8).await;
        trio.agree(8).await;
        trio.shutdown().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_clusters_nodes_are_refused() {
    bounded(async {
        let mut trio = founded().await;
        let leader = trio.leader().await;
        let stray = trio.other_than(leader);
        trio.submit_all(leader, 1, 0..5).await;
        trio.agree(5).await;
        trio.halt(stray).await;
        // Simulate a second cluster that was initialised with the same certificates.
        let mark = trio.data(stray).join("cluster-id");
        std::fs::write(&mark, "6f2c0e9a-0f5b-4d31-9f0e-5b1d2c3a4e5f").unwrap();
        let term = trio.node(leader).status().term;
        trio.restart(stray).await;
        trio.submit_all(leader, 1, 5..10).await;
        tokio::time::sleep(Duration::from_secs(3)).await;
        assert_eq!(trio.machine(stray).batches().len(), 5, "it takes nothing from them");
        assert_eq!(trio.node(leader).status().term, term, "it disturbs nobody");
        trio.shutdown().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hand_over_refuses_nothing() {
    bounded(async {
        // The election timeout is so long that it never expires in this test, so the test fails if
        // a transfer relies on an ordinary election.
        let heartbeat = Timing::default().heartbeat;
        let trio =
            Trio::start_with(Timing { heartbeat, ..Timing::of(Duration::from_hours(1)) }).await;
        trio.initialise(1).await;
        let mut numbers = [0_u64; 4];
        for round in 0..4 {
            let leader = trio.leader().await;
            let transfer = async {
                tokio::time::sleep(Duration::from_millis(50)).await;
                trio.node(leader).change(Change::Transfer { to: None }).await
            };
            let numbers = &mut numbers;
            let submit = async {
                let begun = Instant::now();
                while begun.elapsed() < Duration::from_millis(600) {
                    let sent = [1, 2, 3].map(|node| {
                        let number = numbers[node];
                        let submission = submission(node as u8, number);
                        trio.node(node as u64).enqueue(submission)
                    });
                    for (node, answer) in (1..).zip(futures::future::join_all(sent).await) {
                        // No batch was refused or reordered. A follower may have sent a batch to
                        // both the old and the new leader, which gives a duplicate.
                        let receipt = answer.unwrap().0;
                        let taken = matches!(
                            receipt,
                            BatchReceipt::Applied | BatchReceipt::Duplicate { .. }
                        );
                        assert!(taken, "round {round}: {receipt:?}");
                        numbers[node as usize] += 1;
                    }
                }
            };
            let (changed, ()) = tokio::join!(transfer, submit);
            assert_ne!(changed.unwrap().node, leader);
        }
        let written = trio.node(1).read_index(Consistency::Linearizable).await.unwrap();
        assert!(written > 0);
        trio.shutdown().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_change_is_visible_as_soon_as_it_returns() {
    bounded(async {
        let mut trio = Trio::start().await;
        // A single voter commits fastest, so `change` is most likely to return before openraft's
        // metrics show the new membership.
        trio.node(1).initialise(1, &[], found()).await.unwrap();
        for node in 4..44 {
            trio.start_empty(node).await;
            let learner = Change::Add { address: trio.address(node), voter: false };
            let added = trio.node(1).change(learner).await.unwrap();
            assert_eq!(added.member.raft_address, trio.address(node));
            trio.node(1).change(remove(node)).await.unwrap();
            assert_eq!(trio.node(1).status().members.len(), 1);
            trio.halt(node).await;
        }
        trio.shutdown().await;
    })
    .await;
}
