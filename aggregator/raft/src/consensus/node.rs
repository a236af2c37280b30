//! `Node`, the state shared by the consensus tasks, with its view of the leader and the membership.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::{Instant as _, RaftMetrics};
use tokio::time::Instant;
use wardmesh_common::clock;
use wardmesh_common::id::NodeId;
use wardmesh_domain::state::command::newest_version;

use super::Status;
use super::settings::Settings;
use crate::admission::Standing;
use crate::network::{CallError, Peer, Peers};
use crate::proposer::gate::{Gate, StampClock};
use crate::proposer::{OUTCOME_PATIENCE, Queue};
use crate::rpc::{NodeStatus, Reply, Report, Request};
use crate::snapshot::Snapshots;
use crate::state_machine::Machine;
use crate::types::{LogId, Member, Raft, StoredMembership, TypeConfig};

/// The polling interval while waiting for a leader or a peer.
pub(super) const LEADER_POLL: Duration = Duration::from_millis(50);

/// A leader that no quorum has acknowledged for this many leases considers itself partitioned. A
/// lease lasts `Timing::election_max`.
const LEASES_UNTIL_ALONE: u32 = 2;

/// After this many leases without contact (20 s by default), the status reports no leader. openraft
/// itself keeps naming the last leader until this node's vote changes.
const LEASES_UNTIL_LOST: u32 = 25;

/// The state shared by the consensus tasks and the handlers of peers' requests.
pub(crate) struct Node {
    pub(crate) id: NodeId,
    pub(crate) raft: Raft,
    pub(crate) peers: Arc<Peers>,
    pub(crate) gate: Gate,
    pub(crate) clock: Arc<StampClock>,
    pub(crate) queue: Queue,
    pub(crate) snapshots: Arc<Snapshots>,
    pub(crate) settings: Settings,
    pub(crate) standing: Arc<Standing>,
    pub(super) machine: Arc<dyn Machine>,
    /// Serialises initialisation, membership changes, requested leadership transfers and upgrades
    /// of the apply version.
    pub(super) changing: tokio::sync::Mutex<()>,
    /// The number of cluster initialisations in progress here. While it is not zero, this node
    /// refuses other nodes' `Probe` and `Join` requests.
    pub(super) founding: AtomicUsize,
    /// Serialises admitting the volume to a cluster and writing its first log entry.
    pub(super) admitting: tokio::sync::Mutex<()>,
    /// The number of leadership transfers in progress. While it is not zero, new proposals wait for
    /// the next leader.
    pub(super) handing_over: AtomicUsize,
    /// The number of `Submit` calls from followers that await their receipts. Shutdown waits
    /// briefly for them.
    pub(super) answering: AtomicUsize,
    /// Held while receiving a snapshot, so that only one is received at a time.
    pub(crate) receiving: tokio::sync::Mutex<()>,
    /// The number of connections that the endpoint refused.
    pub(super) refused_connections: AtomicU64,
    pub(super) refused_calls: AtomicU64,
    pub(super) is_removed: std::sync::atomic::AtomicBool,
    /// The archive that peers may fetch, once there is one.
    pub(super) history: std::sync::OnceLock<Arc<dyn super::History>>,
    /// The reason why this node must stop, once there is one.
    pub(super) stop: tokio::sync::watch::Sender<Option<String>>,
    started: Instant,
    /// Milliseconds from `started` to the last accepted append, plus one; 0 before the first.
    heard: AtomicU64,
    /// A newer leader whose append this node refused for lack of disk space, and the time of that
    /// append. openraft never saw the append, so it does not know this leader.
    pub(super) unrecorded: parking_lot::Mutex<Option<(NodeId, Instant)>>,
}

/// A guard that increments a counter, and decrements it on drop.
pub(super) struct Counted<'a>(&'a AtomicUsize);

impl<'a> Counted<'a> {
    pub(super) fn new(count: &'a AtomicUsize) -> Self {
        count.fetch_add(1, Ordering::AcqRel);
        Self(count)
    }
}

impl Drop for Counted<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::AcqRel);
    }
}

/// Where a proposal has to go.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Route {
    /// This node leads.
    Own,
    /// Another node leads.
    Other(Peer),
    /// No leader or no address of it is known, or this node leads but lacks a quorum or is
    /// transferring leadership.
    Nobody,
}

/// The call target for a member.
pub(super) fn peer(node_id: NodeId, member: &Member) -> Peer {
    Peer { node: Some(node_id), address: member.raft_address.clone() }
}

/// The index of a log id, or 0 for `None`. The real index 0 holds only the first membership, never
/// a command.
pub(super) fn index(id: Option<&LogId>) -> u64 {
    id.map_or(0, |id| id.index)
}

impl Node {
    pub(super) fn new(
        settings: Settings,
        raft: Raft,
        peers: Arc<Peers>,
        clock: Arc<StampClock>,
        queue: Queue,
        (machine, snapshots): (Arc<dyn Machine>, Arc<Snapshots>),
        standing: Arc<Standing>,
    ) -> Self {
        Self {
            id: settings.node_id,
            gate: Gate::new(
                raft.clone(),
                Arc::clone(&clock),
                Arc::clone(&settings.space),
                Arc::clone(&peers),
            ),
            raft,
            peers,
            clock,
            queue,
            snapshots,
            settings,
            standing,
            machine,
            changing: tokio::sync::Mutex::default(),
            founding: AtomicUsize::default(),
            admitting: tokio::sync::Mutex::default(),
            handing_over: AtomicUsize::default(),
            answering: AtomicUsize::default(),
            receiving: tokio::sync::Mutex::default(),
            refused_connections: AtomicU64::new(0),
            refused_calls: AtomicU64::new(0),
            is_removed: false.into(),
            history: std::sync::OnceLock::new(),
            stop: tokio::sync::watch::Sender::new(None),
            started: Instant::now(),
            heard: AtomicU64::new(0),
            unrecorded: parking_lot::Mutex::default(),
        }
    }

    pub(crate) fn route(&self) -> Route {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        match self.unrecorded_leader().or(metrics.current_leader) {
            None => Route::Nobody,
            Some(leader) if leader == self.id && self.lacks_quorum(&metrics) => Route::Nobody,
            Some(leader) if leader == self.id && self.handing_over.load(Ordering::Acquire) > 0 => {
                Route::Nobody
            }
            Some(leader) if leader == self.id => Route::Own,
            Some(leader) => metrics
                .membership_config
                .get_node(&leader)
                .map_or(Route::Nobody, |member| Route::Other(peer(leader, member))),
        }
    }

    /// Whether this leader lacks a quorum's acknowledgement: none yet since its election, or none
    /// for `LEASES_UNTIL_ALONE` leases. A proposal would then be refused or wait in vain. Always
    /// `false` for a sole voter.
    fn lacks_quorum(&self, metrics: &RaftMetrics<TypeConfig>) -> bool {
        let lease = self.settings.timing.election_max;
        let acked = metrics.last_quorum_acked.map(|at| at.into_inner().elapsed());
        metrics.membership_config.voter_ids().count() > 1
            && acked.is_none_or(|ago| ago > lease * LEASES_UNTIL_ALONE)
    }

    pub(super) fn leads(&self) -> bool {
        self.route() == Route::Own
    }

    pub(super) fn leader(&self) -> Option<NodeId> {
        self.unrecorded_leader().or_else(|| self.raft.metrics().borrow_watched().current_leader)
    }

    pub(super) fn membership(&self) -> Arc<StoredMembership> {
        Arc::clone(&self.raft.metrics().borrow_watched().membership_config)
    }

    /// Calls the leader. If another node becomes leader meanwhile, waits only `grace` longer for
    /// the reply, because a stalled disk can keep the old leader silent for a long time.
    pub(crate) async fn call_leader(
        &self,
        leader: &Peer,
        request: &Request,
        grace: Duration,
    ) -> Result<Reply, CallError> {
        tokio::select! {
            biased;
            reply = self.peers.call(leader, request, OUTCOME_PATIENCE) => reply,
            () = self.until_leader_changes(leader.node, grace) => {
                Err(CallError::Lost("another node leads now".to_owned()))
            }
        }
    }

    async fn until_leader_changes(&self, old: Option<NodeId>, grace: Duration) {
        let mut metrics = self.raft.metrics();
        loop {
            let leader = self.leader();
            if leader.is_some() && leader != old {
                return tokio::time::sleep(grace).await;
            }
            if metrics.changed().await.is_err() {
                return;
            }
        }
    }

    /// Records that an append from the leader was accepted just now.
    pub(super) fn heard(&self) {
        let millis = u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX - 1);
        self.heard.store(millis + 1, Ordering::Relaxed);
    }

    /// The time since the last accepted append; `None` if there was none.
    pub(super) fn silence(&self) -> Option<Duration> {
        let heard = Duration::from_millis(self.heard.load(Ordering::Relaxed).checked_sub(1)?);
        Some(self.started.elapsed().saturating_sub(heard))
    }

    /// The last index that this node has applied.
    pub(super) fn applied_index(&self) -> u64 {
        index(self.raft.metrics().borrow_watched().last_applied.as_ref())
    }

    /// The current term if this node believes that it is the leader.
    pub(super) fn leading(&self) -> Option<u64> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let leader = self.unrecorded_leader().or(metrics.current_leader);
        (leader == Some(self.id)).then_some(metrics.current_term)
    }

    pub(super) fn status(&self) -> Status {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let membership = &metrics.membership_config;
        let leads = metrics.current_leader == Some(self.id);
        let voters: Vec<_> = membership.voter_ids().collect();
        // A sole voter is its own quorum, but after the election openraft renews that
        // acknowledgement only when another node replies.
        let acked = match voters.as_slice() {
            [only] if *only == self.id => Some(Duration::ZERO),
            _ => metrics.last_quorum_acked.map(|at| at.into_inner().elapsed()),
        };
        let last_leader_contact = if leads { acked } else { self.silence() };
        let patience = self.settings.timing.election_max * LEASES_UNTIL_LOST;
        let is_heard = last_leader_contact.is_some_and(|ago| ago <= patience);
        let leader = self.unrecorded_leader().or(metrics.current_leader.filter(|_| is_heard));
        let leader = leader.and_then(|id| Some((id, membership.get_node(&id)?.clone())));
        Status {
            node_id: self.id,
            leader,
            term: metrics.current_term,
            committed: index(metrics.local_committed.as_ref()),
            applied: index(metrics.last_applied.as_ref()),
            snapshot: index(metrics.snapshot.as_ref()),
            last_leader_contact,
            voters,
            members: membership.nodes().map(|(id, member)| (*id, member.clone())).collect(),
        }
    }

    /// Asks any node, this one included, for its status.
    pub(super) async fn status_of(
        &self,
        id: NodeId,
        member: &Member,
        timeout: Duration,
    ) -> Result<NodeStatus, String> {
        if id == self.id {
            return Ok(self.node_status());
        }
        match self.peers.call(&peer(id, member), &Request::Status, timeout).await {
            Ok(Reply::Status(status)) => Ok(status),
            Ok(other) => Err(format!("it answered: {other:?}")),
            Err(cause) => Err(cause.to_string()),
        }
    }

    pub(super) fn node_status(&self) -> NodeStatus {
        let report = Report {
            release: env!("CARGO_PKG_VERSION").to_owned(),
            apply_version: newest_version(),
            digest: self.machine.latest_digest(),
        };
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        NodeStatus {
            node_id: self.id,
            term: metrics.current_term,
            leader: metrics.current_leader,
            applied: index(metrics.last_applied.as_ref()),
            committed: index(metrics.local_committed.as_ref()),
            clock: clock::now(),
            version: report.to_string(),
        }
    }
}
