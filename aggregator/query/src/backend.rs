//! The API's interface to the node, which hides Raft and the store's files. The node implements it, and tests use a fake.

use std::net::SocketAddr;
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use wardmesh_common::id::{ClusterId, NodeId, TenantId};
use wardmesh_common::tls::key::Fingerprint;
use wardmesh_connectors::clickhouse::History;
use wardmesh_connectors::sinks::Environment;
use wardmesh_domain::state::State;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_inventory::device_journal::DeviceJournal;
use wardmesh_inventory::profiling::Library;
use wardmesh_model::envelope::Consistency;
use wardmesh_store::rollups::Rollups;
use wardmesh_store::{EventPage, EventQuery, EventRef, Store, StoredEvent};

use crate::access::SignInSettings;
use crate::access::oidc::Oidc;

mod backup;
pub mod machine;
mod members;
mod pins;

pub use backup::{Backup, ReadAt};
pub use members::{ChangeFailure, ChangeFault, MemberChange, MemberChanged};
pub use pins::{Pins, renewed};

/// The state to read from, for as long as one answer is made and never across an await.
pub type Reading<'a> = Box<dyn Deref<Target = State> + 'a>;

/// The node as the routes see it.
pub trait Backend: Send + Sync + 'static {
    /// Waits until this node may answer under a consistency: at once for `Local`, else until the
    /// leader's commit index is applied here.
    fn ready_to_read(&self, wanted: Consistency) -> BoxFuture<'_, Result<Freshness, ReadError>>;

    /// After a start, waits briefly for the cluster's time to catch up, so that no expiry is computed from the time before an outage.
    fn clock_settled(&self) -> BoxFuture<'_, ()> {
        Box::pin(std::future::ready(()))
    }

    /// The wall clock, until the cluster's time has caught up after a start.
    fn unsettled_clock(&self) -> Option<wardmesh_common::time::Timestamp> {
        None
    }

    /// Nanoseconds by which this node's wall clock is ahead of the calendar; `None` without a leader or a running clock.
    fn clock_offset(&self) -> Option<i64> {
        None
    }

    /// The wall clock when a sensor last refused the dates of this node's certificate.
    fn dates_refused_at(&self) -> Option<wardmesh_common::time::Timestamp> {
        None
    }

    /// Whether this node refuses events and changes for lack of disk space.
    fn is_disk_full(&self) -> bool {
        false
    }

    /// The applied state. A lock behind it is held for one page at most.
    fn state(&self) -> Reading<'_>;

    /// A copy-on-write clone with everything that is applied now, for work that no page size bounds. It may block briefly.
    fn pinned(&self) -> Arc<State> {
        Arc::new(self.state().clone())
    }

    /// Unchanged devices that are read again each second, in turn. The journal omits what follows from times alone,
    /// such as the retirement of a device that is no longer seen. Tests must not pass by this means.
    fn sweep_per_second(&self) -> f32 {
        256.0
    }

    /// Told before a derived value is built anew, for the metrics.
    fn rebuilding(&self, value: &'static str) {
        let _ = value;
    }

    /// Records the size of the cached query results, for the metrics.
    fn record_query_cache(&self, bytes: usize) {
        let _ = bytes;
    }

    /// The cache of compiled packs. By default the API has its own.
    fn library(&self) -> Arc<Library> {
        Arc::default()
    }

    /// The journal of changed devices. Without one, the search index is built again after every change.
    fn device_journal(&self) -> Option<&DeviceJournal> {
        None
    }

    /// The traffic rollups, if any are kept.
    fn rollups(&self) -> Option<&Rollups> {
        None
    }

    /// The event store, if the events are on disk.
    fn store(&self) -> Option<&Store> {
        None
    }

    /// The event history in ClickHouse, if it is configured.
    fn history(&self) -> Option<&History> {
        None
    }

    /// A page of events in log order.
    fn events(&self, query: EventQuery) -> BoxFuture<'_, Result<EventPage, EventsError>>;

    /// The tenant's event at a place in the log; `None` where there is none, or no more.
    fn event(
        &self,
        tenant: TenantId,
        at: EventRef,
    ) -> BoxFuture<'_, Result<Option<StoredEvent>, EventsError>>;

    /// Has a command agreed on and applied by the leader; its receipt and log index.
    fn propose(&self, action: Action) -> BoxFuture<'_, Result<(Receipt, u64), ProposeError>>;

    /// Where this node stands; never waits.
    fn status(&self) -> ClusterStatus;

    /// Where every member stands, as far as the leader knows.
    fn members(&self) -> BoxFuture<'_, Vec<MemberStatus>>;

    /// The authority by which this node certifies sensors, by its fingerprint; `None` where it has none.
    fn certifies(&self) -> Option<Fingerprint> {
        None
    }

    /// SHA-256 of the token of who may found the cluster from elsewhere; `None` where only the own host may.
    fn founder(&self) -> Option<[u8; 32]> {
        None
    }

    /// This node's settings for sign-in.
    fn sign_in(&self) -> SignInSettings {
        SignInSettings::default()
    }

    /// Whose tokens count beside the cluster's own.
    fn oidc(&self) -> Option<&Oidc> {
        None
    }

    /// This node's settings for notifications.
    fn delivery(&self) -> Environment {
        Environment::default()
    }

    /// The folder from which `serve` reads uploaded captures. It leaves `NAME.result` in place of each, empty unless that failed.
    fn capture_folder(&self) -> Option<&std::path::Path> {
        None
    }

    /// The machine, if `serve` runs this node.
    fn machine(&self) -> Option<Arc<dyn machine::Machine>> {
        None
    }

    /// Founds the cluster.
    fn initialise(&self, request: InitRequest) -> BoxFuture<'_, Result<Founded, InitError>>;

    /// Changes who is a member, or who leads.
    fn change_members(
        &self,
        change: MemberChange,
    ) -> BoxFuture<'_, Result<MemberChanged, ChangeFailure>>;

    /// Builds a snapshot of this node's state and purges its log as far as the settings allow; the
    /// last log index in the snapshot.
    ///
    /// # Errors
    /// [`ProposeError::DiskFull`] where there is no room for it.
    fn snapshot(&self) -> BoxFuture<'_, Result<u64, ProposeError>>;

    /// The newest snapshot of this node, to be carried away; built now where none reaches so far.
    ///
    /// # Errors
    /// As for [`snapshot`](Self::snapshot).
    fn backup(&self, index: u64) -> BoxFuture<'_, Result<Backup, ProposeError>>;

    /// All metrics as Prometheus text (OpenMetrics 1.0).
    fn render_metrics(&self) -> String;

    /// What has to hold before a load balancer sends requests here: caught up once since the start,
    /// and a leader that was heard lately.
    fn readiness(&self) -> Vec<Check>;

    /// Whether the node has opened its files and bound its ports.
    fn started(&self) -> bool {
        true
    }

    /// Told of each answer, for the metrics.
    fn answered(&self, answer: &Answered<'_>) {
        let _ = answer;
    }
}

/// How fresh an answer of this node is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Freshness {
    /// The leader that this node knows.
    pub leader: Option<NodeId>,
    /// Since the leader was last heard; zero on the leader, `None` where it never was.
    pub last_contact: Option<Duration>,
}

/// Why a read cannot be answered with the consistency that was asked for.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// Nobody leads, or this node cannot reach who does: `local` still answers.
    #[error("the cluster has no leader that this node can reach")]
    NoLeader {
        /// Since a leader was last heard.
        last_contact: Option<Duration>,
    },
    /// This node did not catch up in time: repeat, or ask another node.
    #[error("this node did not catch up with the leader in time")]
    TimedOut,
}

/// Why the events cannot be read now.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EventsError {
    /// The disk does not answer, or what was asked for is being replaced: repeat later.
    #[error("events are temporarily unavailable: {reason}")]
    Unavailable {
        /// Why, in words.
        reason: String,
    },
}

/// Why a command was not agreed on.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// Nobody leads: repeat later.
    #[error("the cluster has no leader that this node can reach")]
    NoLeader,
    /// Too much is waiting: repeat after a while.
    #[error("the cluster is overloaded")]
    Overloaded {
        /// When to repeat.
        retry_after: Duration,
    },
    /// Volumes are full, so that nothing was proposed: repeat when there is room.
    #[error("{why}")]
    DiskFull {
        /// Whose, in words.
        why: String,
        /// When to repeat.
        retry_after: Duration,
    },
    /// What is to be agreed on is too long; nothing was proposed.
    #[error("{0}")]
    TooLong(String),
    /// It may or may not have been agreed on: look before repeating.
    #[error("the command was not confirmed in time; it may still take effect")]
    TimedOut,
}

/// Where a node stands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterStatus {
    /// This node.
    pub node_id: NodeId,
    /// The leader that it knows.
    pub leader: Option<NodeId>,
    /// The Raft term.
    pub term: u64,
    /// The latest log index that it knows to be committed.
    pub committed: u64,
    /// The latest log index that it applied.
    pub applied: u64,
    /// All members by id.
    pub members: Vec<Member>,
}

/// A node of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// Its id, never used again after its removal.
    pub id: NodeId,
    /// Its name for people.
    pub name: String,
    /// Where its peers reach it, host and port.
    pub raft_address: String,
    /// Where sensors reach it.
    pub ingest_address: String,
    /// Where this API answers.
    pub http_address: String,
    /// Whether it has a vote.
    pub voter: bool,
}

/// A node of the cluster and how far it came.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberStatus {
    /// Who.
    pub member: Member,
    /// Whether it leads.
    pub leads: bool,
    /// The latest log index that it is known to hold; `None` where nobody knows.
    pub matched: Option<u64>,
    /// Since it was last heard; `None` where it never was.
    pub last_contact: Option<Duration>,
    /// Its software version; `None` where it does not answer.
    pub version: Option<String>,
    /// Milliseconds that its clock is ahead of this node's.
    pub clock_offset: Option<i64>,
}

/// See [`Backend::initialise`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct InitRequest {
    /// How many nodes must be found before the cluster is founded.
    pub expect: Option<u32>,
    /// Raft addresses of all nodes, this one included, host and port; empty: this node's own.
    pub seeds: Vec<String>,
}

/// A cluster that was just founded.
#[derive(Clone, PartialEq, Eq)]
pub struct Founded {
    /// Its id.
    pub cluster: ClusterId,
    /// The admin token: shown this once, and kept nowhere from then on; `None` where it was given to the node.
    pub admin_token: Option<String>,
}

/// Without the token.
impl std::fmt::Debug for Founded {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Founded({})", self.cluster)
    }
}

/// Why no cluster was founded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InitError {
    /// There is one already.
    #[error("the cluster is already initialised{}", cluster.map(|id| format!(": {id}")).unwrap_or_default())]
    Exists {
        /// Which.
        cluster: Option<ClusterId>,
    },
    /// What was asked for cannot be: what is in the way, in words.
    #[error("{0}")]
    Refused(String),
    /// The others were not reached in time: repeat.
    #[error("cannot reach all expected nodes: {0}")]
    Unreachable(String),
    /// It may have been founded or not: repeat the same on the same node, which still has the token.
    #[error("cluster initialisation was not confirmed: {0}")]
    Unknown(String),
}

/// One thing that has to hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Check {
    /// Its name: `raft`.
    pub name: &'static str,
    /// Whether it holds.
    pub ok: bool,
    /// Why not, or what is behind it.
    pub detail: String,
}

/// One answer, for the metrics.
#[derive(Clone, Copy, Debug)]
pub struct Answered<'a> {
    /// The route's pattern, `/api/v1/devices/{id}`; `unmatched` where there is none.
    pub route: &'a str,
    /// The request's method; `other` beyond those of RFC 9110 section 9.
    pub method: &'a str,
    /// The status code.
    pub status: u16,
    /// From the head of the request to the head of the answer.
    pub elapsed: Duration,
    /// Whom it went to.
    pub peer: Option<SocketAddr>,
}
