//! The cluster's state.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::NodeId;

use crate::ToSchema;
use crate::members::{Time, given};

/// Cluster status as seen by one node.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ClusterView {
    /// Cluster UUID; null before initialisation. Omitted with `digest_at`.
    #[serde(default, deserialize_with = "given", skip_serializing_if = "Option::is_none")]
    pub cluster: Option<Option<String>>,
    /// ID of the node serving the request.
    pub node_id: NodeId,
    /// ID of the current leader, if known.
    pub leader: Option<NodeId>,
    /// The Raft term.
    pub term: u64,
    /// Latest log index known to be committed. Omitted with `digest_at`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub committed: Option<u64>,
    /// Latest log index applied on this node.
    pub applied: u64,
    /// Cluster members. Omitted with `digest_at`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub members: Option<Vec<MemberView>>,
    /// Removed nodes, whose IDs cannot be reused. Omitted with `digest_at`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retired: Option<Vec<RetiredView>>,
    /// Digest of the replicated state.
    pub digest: DigestView,
    /// The latest complete download of a snapshot; null if none is recorded, as below apply version 4.
    /// Omitted with `digest_at`, and for callers with a site scope or of another tenant.
    #[serde(default, deserialize_with = "given", skip_serializing_if = "Option::is_none")]
    pub latest_backup: Option<Option<BackupView>>,
}

/// A downloaded snapshot.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = LatestBackup)]
pub struct BackupView {
    /// End of the download.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// Size of the snapshot, without rollups and archive.
    pub bytes: u64,
    /// Last log index in the snapshot.
    pub index: u64,
}

/// A node removed from the cluster.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = RetiredNode)]
pub struct RetiredView {
    /// Node ID.
    pub id: NodeId,
    /// Removal time.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
}

/// Digest of the replicated state at a log index, equal on all nodes.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Digest)]
pub struct DigestView {
    /// The log index.
    pub index: u64,
    /// The sum of the keyed hashes of all entities: 16 hexadecimal digits.
    pub value: String,
}

/// A cluster member.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Member)]
pub struct MemberView {
    /// Node ID, never reused after removal.
    pub id: NodeId,
    /// Display name.
    pub name: String,
    /// Raft address, used by other nodes.
    pub raft_address: String,
    /// Ingest address, used by sensors.
    pub ingest_address: String,
    /// HTTP API address.
    pub http_address: String,
    /// Whether the node is a voter.
    pub voter: bool,
}

/// A cluster member and its replication progress.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct MemberStatusView {
    #[serde(flatten)]
    pub member: MemberView,
    /// Raft role: `leader`, `follower` or `learner`.
    #[schema(value_type = String, example = "leader")]
    pub role: RaftRole,
    /// Latest log index known to be on the member; null if unknown.
    pub matched: Option<u64>,
    /// Number of entries behind the leader's commit index.
    pub lag: Option<u64>,
    /// Milliseconds since the last contact; null if the member is unreachable.
    pub last_contact_ms: Option<u64>,
    /// Software version.
    pub version: Option<String>,
    /// Clock offset from the node serving the request, in milliseconds; positive if ahead.
    pub clock_offset_ms: Option<i64>,
}

/// Cluster initialisation settings.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct NewCluster {
    /// Number of nodes that must be reachable before initialisation.
    #[schema(example = 3)]
    pub expect: Option<u32>,
    /// Raft addresses (`host:port`) of all nodes, including this one; empty for this node alone.
    pub seeds: Vec<String>,
}

/// A newly initialised cluster.
#[derive(Serialize, ToSchema)]
pub struct ClusterFounded {
    /// Cluster UUID.
    pub cluster: String,
    /// Admin token, shown once and not stored; null if `http.admin_token` is configured.
    pub admin_token: Option<String>,
}

wardmesh_common::closed_set! {
    pub enum RaftRole { Leader = "leader", Follower = "follower", Learner = "learner" }
}
