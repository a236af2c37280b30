//! A node's handle on consensus: submit, propose, read, change membership and stop.
//!
//! ```text
//! caller ─► proposer ─► openraft ─► log_store, peers ─► state_machine ─► receipt
//! ```
//!
//! [`Consensus`] is started with [`Settings`]. Writes and membership changes work on any member,
//! because a follower forwards them to the leader. A write is acknowledged once it is committed and
//! the leader has applied it. To read it back on a follower, first call [`Consensus::read_index`]
//! with [`Consistency::Linearizable`]. See `ARCHITECTURE.md`, "Terms", for command, receipt and
//! apply version.
//!
//! | Task | Files in `consensus/` |
//! |---|---|
//! | Startup and settings | `start`, `settings`, `volume` |
//! | State shared by the tasks; finding the leader | `node` |
//! | Initialising a cluster | `init`, `probe` |
//! | Single commands and consistent reads | `propose`, `read` |
//! | Adding, replacing and removing members | `change`, `membership`, `probe` |
//! | Noticing a changed address or this node's removal | `watch` |
//! | Leadership transfer | `transfer_leader` |
//! | Checking the members' builds before an upgrade | `versions` |
//! | Ticks, clock checks, snapshots and log purges | `upkeep`, `purge` |
//! | Low disk space | `disk_space` |
//! | Handling requests from other nodes | `service` |
//! | Avoiding known faults of openraft | `safeguards` |
//! | Copying archive files between nodes | `history` |

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use quinn::Endpoint;
use tokio::task::JoinHandle;
use wardmesh_common::clock;
use wardmesh_common::id::NodeId;
use wardmesh_common::time::Timestamp;
use wardmesh_common::tls::{Identity, TlsError};
use wardmesh_domain::state::command::{Action, ReportCertificate, Submission};
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::storage::digest::Digest;

use super::log_store::LogStore;
use super::proposer::{Answer, Unavailable};
use super::rpc::{NodeStatus, Report};
use super::server;
use super::types::{Member, Snapshot};

mod change;
mod disk_space;
mod history;
mod init;
mod membership;
pub(crate) mod node;
mod probe;
mod propose;
mod purge;
mod read;
mod safeguards;
mod service;
mod settings;
#[cfg(feature = "runtime-stats")]
mod stages;
mod start;
#[cfg(test)]
mod tests;
mod transfer_leader;
mod upkeep;
mod versions;
mod volume;
mod watch;

pub use crate::rpc::{Change, ChangeError, Changed, Role};
pub use history::{History, HistoryError};
pub use init::InitError;
pub use read::{Consistency, ReadError};
pub use settings::{Compaction, Settings, Timing};
pub use start::{Parts, StartError};
pub use volume::{VolumeError, known_node};

use node::Node;

/// Timeout for asking a member for its status or disk space.
const STATUS_TIMEOUT: Duration = Duration::from_millis(500);

/// How long a member may take to report its digest.
const DIGEST_TIMEOUT: Duration = Duration::from_secs(2);

/// How long shutdown waits for the peers to be notified that their connections are closed.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(500);

/// A node's view of its cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// This node's id.
    pub node_id: NodeId,
    /// The current leader, which may be this node. `None` if no leader is known, or after a long
    /// silence (20 s by default): on a follower from the leader, on the leader from a quorum.
    pub leader: Option<(NodeId, Member)>,
    /// The current term.
    pub term: u64,
    /// The last index known to be committed; 0 before the first.
    pub committed: u64,
    /// The last applied index; 0 before the first.
    pub applied: u64,
    /// The last index in the newest snapshot; 0 before the first.
    pub snapshot: u64,
    /// On a follower, the time since it last accepted an append. On the leader, the time since a
    /// quorum last acknowledged it, which is zero for a sole voter. `None` before the first.
    pub last_leader_contact: Option<Duration>,
    /// The members that vote.
    pub voters: Vec<NodeId>,
    /// All members; empty before the cluster is initialised.
    pub members: BTreeMap<NodeId, Member>,
}

/// A member and the status that it reported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberStatus {
    /// The member's id.
    pub node_id: NodeId,
    /// The member's name and addresses.
    pub member: Member,
    /// Whether the member is a voter.
    pub voter: bool,
    /// The reported status, or the reason why the request failed.
    pub status: Result<NodeStatus, String>,
    /// Milliseconds by which the member's clock is ahead of this node's, measured at the midpoint
    /// of the round trip. 0 if the request failed.
    pub clock_offset: i64,
}

/// Counters and gauges for the metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Bytes of batches that are queued or in flight.
    pub queued_bytes: usize,
    /// Batches that the queue refused as overloaded.
    pub overloads: u64,
    /// Connections that the Raft endpoint refused because of a limit, or because the peer is not a
    /// node of this cluster. Failed TLS handshakes are not counted.
    pub refused_connections: u64,
    /// Calls that were refused as unreadable or for claiming another node's id.
    pub refused_calls: u64,
    /// Command timestamps that were capped because the wall clock had stepped ahead.
    pub clock_steps_ahead: u64,
    /// Command timestamps that were kept ahead of the wall clock because it had stepped back.
    pub clock_steps_back: u64,
}

/// A handle on one node's running Raft instance and its background tasks.
pub struct Consensus {
    node: Arc<Node>,
    /// The QUIC endpoint; `None` if another transport (a `Carrier`) is used, as in a simulation.
    endpoint: Option<Endpoint>,
    log: LogStore,
    tasks: Vec<JoinHandle<()>>,
}

impl Consensus {
    /// Queues a sensor batch, on any node. The future resolves to the batch's receipt once the
    /// leader has applied it, or to [`Unavailable`].
    ///
    /// The batch is queued or refused before this returns, so batches are queued in call order.
    pub fn enqueue(&self, submission: Submission) -> impl Future<Output = Answer> + use<> {
        let queued = self.node.queue.put(submission);
        async move {
            let stopped = Unavailable::Stopped("consensus is shutting down".to_owned());
            queued?.await.unwrap_or(Err(stopped))
        }
    }

    /// The best estimate of the time: the wall clock, or the cluster's time if the wall clock is
    /// far behind it or has stayed far from it. See
    /// `CommandClock::now`.
    #[must_use]
    pub fn now(&self) -> Timestamp {
        self.node.clock.now()
    }

    /// Nanoseconds by which the wall clock is ahead of the cluster's time.
    pub fn clock_offset(&self) -> i64 {
        self.node.clock.look().offset
    }

    /// Proposes a command other than a sensor batch, on any node, and waits until the leader has
    /// applied it. Returns the receipt and the log index. An upgrade can be refused before it is
    /// logged; the index is then the last applied one.
    ///
    /// # Errors
    /// [`Unavailable`]. After [`Unavailable::Unknown`] the command may have been applied.
    pub async fn propose(&self, action: Action) -> Result<(Receipt, u64), Unavailable> {
        self.node.propose(action).await
    }

    /// Commits a report on this node's certificates. `late` means that one of them expires soon or
    /// has expired.
    ///
    /// # Errors
    /// [`Unavailable`]: retry later.
    pub async fn report_certificate(&self, late: bool) -> Result<(), Unavailable> {
        let report = |node, name| Action::ReportCertificate(ReportCertificate { node, name, late });
        self.node.propose_report(report).await
    }

    /// Waits until this node's state is as fresh as `consistency` requires, and returns the last
    /// applied index.
    ///
    /// # Errors
    /// [`ReadError`].
    pub async fn read_index(&self, consistency: Consistency) -> Result<u64, ReadError> {
        self.node.read_index(consistency).await
    }

    /// The current term if this node believes that it is the leader. Cheaper than
    /// [`status`](Self::status).
    #[must_use]
    pub fn leading(&self) -> Option<u64> {
        self.node.leading()
    }

    /// This node's view of the cluster.
    #[must_use]
    pub fn status(&self) -> Status {
        self.node.status()
    }

    /// Asks all members for their status, concurrently and with a short timeout.
    pub async fn members(&self) -> Vec<MemberStatus> {
        let Status { voters, members, .. } = self.node.status();
        let asking = members.into_iter().map(|(node_id, member)| {
            let voter = voters.contains(&node_id);
            async move {
                let asked_at = clock::now();
                let status = self.node_status(node_id, &member).await;
                let between = asked_at.plus(clock::now().since(asked_at) / 2);
                let clock_offset = status.as_ref().map_or(0, |said| ahead(said.clock, between));
                MemberStatus { node_id, member, voter, status, clock_offset }
            }
        });
        futures::future::join_all(asking).await
    }

    async fn node_status(&self, node_id: NodeId, member: &Member) -> Result<NodeStatus, String> {
        let status = self.node.status_of(node_id, member, STATUS_TIMEOUT).await?;
        Ok(NodeStatus { version: Report::parse(&status.version).release, ..status })
    }

    /// The latest digest of every other member; `None` if it is unreachable or reports none.
    pub async fn peer_digests(&self) -> BTreeMap<NodeId, Option<Digest>> {
        let mut members = self.node.status().members;
        members.remove(&self.node.id);
        let asking = members.into_iter().map(|(id, member)| async move {
            let status = self.node.status_of(id, &member, DIGEST_TIMEOUT).await;
            (id, status.ok().and_then(|status| Report::parse(&status.version).digest))
        });
        futures::future::join_all(asking).await.into_iter().collect()
    }

    /// Uses a new TLS identity for future connections. Open connections are unaffected.
    ///
    /// # Errors
    /// [`TlsError`]: the previous identity stays in use.
    pub fn present(&self, identity: &Identity) -> Result<(), TlsError> {
        let settings = server::settings(identity)?;
        self.node.peers.present(identity)?;
        if let Some(endpoint) = &self.endpoint {
            endpoint.set_server_config(Some(settings));
        }
        Ok(())
    }

    /// Requests a snapshot, waits for it, and purges the log as far as the settings allow. A
    /// snapshot that is not built in time causes only a logged warning.
    ///
    /// # Errors
    /// [`Unavailable::DiskFull`] if a snapshot would not fit on the volume. The purge still runs.
    pub async fn snapshot_and_purge(&self) -> Result<(), Unavailable> {
        upkeep::snapshot_and_purge(&self.node, &self.log).await
    }

    /// The newest snapshot that this node has.
    #[must_use]
    pub fn newest_snapshot(&self) -> Option<Snapshot> {
        self.node.snapshots.current()
    }

    /// Leaves a marker file, so that the next start reports that the volume ran full. Call this if
    /// the process must exit before it can send that report. Blocking.
    pub fn remember_shortage(&self) {
        disk_space::remember_shortage(&self.node.settings.data);
    }

    /// Makes [`stopped`](Self::stopped) resolve with `why`, unless a reason is already set. Used
    /// when the node finds damaged data on its disk.
    pub fn stop(&self, why: String) {
        self.node.stop.send_if_modified(|stop| {
            let first = stop.is_none();
            stop.get_or_insert(why);
            first
        });
    }

    /// Whether consensus has stopped because this node was removed from its cluster.
    pub fn is_removed(&self) -> bool {
        self.node.is_removed.load(Ordering::Acquire)
    }

    /// A handle on the Raft log, from which the event store reads and archives events.
    #[must_use]
    pub fn log(&self) -> LogStore {
        self.log.clone()
    }

    /// The current values for the metrics.
    #[must_use]
    pub fn counts(&self) -> Counts {
        let clock = self.node.clock.read();
        Counts {
            queued_bytes: self.node.queue.filled(),
            overloads: self.node.queue.refused(),
            refused_connections: self.node.refused_connections.load(Ordering::Relaxed),
            refused_calls: self.node.refused_calls.load(Ordering::Relaxed),
            clock_steps_ahead: clock.bounded(),
            clock_steps_back: clock.held(),
        }
    }

    /// Resolves with the reason once this node cannot continue: for example after a storage error,
    /// an undecodable log entry, its removal or a call to [`stop`](Self::stop). The process must
    /// then exit.
    pub async fn stopped(&self) -> String {
        let mut metrics = self.node.raft.metrics();
        let mut stop = self.node.stop.subscribe();
        loop {
            if let Some(why) = stop.borrow_and_update().clone() {
                return why;
            }
            if let Err(fatal) = &metrics.borrow_watched().running_state {
                return fatal.to_string();
            }
            let ended = tokio::select! {
                biased;
                changed = metrics.changed() => changed.is_err(),
                _ = stop.changed() => false,
            };
            if ended {
                return "consensus has ended".to_owned();
            }
        }
    }

    /// Tries to transfer leadership if this node leads, waits briefly for outstanding batches to be
    /// answered, then stops.
    pub async fn shutdown(&self) {
        self.yield_leadership().await;
        self.settle().await;
        self.halt().await;
    }

    /// Stops without transferring leadership.
    async fn halt(&self) {
        self.tasks.iter().for_each(JoinHandle::abort);
        self.close(b"shutting down");
        if let Err(cause) = self.node.raft.shutdown().await {
            tracing::warn!(%cause, "consensus did not end in order");
        }
        self.node.peers.close().await;
        if let Some(endpoint) = &self.endpoint {
            let _ = tokio::time::timeout(CLOSE_TIMEOUT, endpoint.wait_idle()).await;
        }
    }

    fn close(&self, why: &[u8]) {
        if let Some(endpoint) = &self.endpoint {
            endpoint.close(0_u32.into(), why);
        }
    }
}

/// Milliseconds by which `one` is later than `other`; negative if it is earlier.
fn ahead(one: Timestamp, other: Timestamp) -> i64 {
    let millis = |span: Duration| i64::try_from(span.as_millis()).unwrap_or(i64::MAX);
    millis(one.since(other)) - millis(other.since(one))
}

impl Drop for Consensus {
    fn drop(&mut self) {
        self.tasks.iter().for_each(JoinHandle::abort);
        self.close(b"dropped");
    }
}
