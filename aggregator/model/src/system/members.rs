//! Changes to the cluster's members.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::NodeId;

use crate::ToSchema;
use crate::system::cluster::MemberView;

/// A member after a membership change.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct MemberChangedView {
    #[serde(flatten)]
    pub member: MemberView,
    /// New role: `voter`, `learner`, `removed` or `leader`.
    #[schema(value_type = String, example = "voter")]
    pub role: MemberRole,
}

/// A node to add to the cluster.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewMember {
    /// Raft address (`host:port`). The member is recorded under its advertised address.
    #[schema(example = "agg-4.example.org:4434")]
    pub address: String,
    /// Whether to promote the node to voter.
    #[serde(default = "votes")]
    #[schema(default = true)]
    pub voter: bool,
}

/// The replacement node.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Successor {
    /// Raft address (`host:port`).
    #[schema(example = "agg-4.example.org:4434")]
    pub address: String,
}

/// The target of a leadership transfer.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Transfer {
    /// ID of the new leader. Defaults to the most up-to-date voter.
    pub to: Option<NodeId>,
}

/// A completed snapshot.
#[derive(Debug, Serialize, ToSchema)]
pub struct SnapshotBuilt {
    /// ID of the node serving the request.
    pub node_id: NodeId,
    /// Last log index included in the snapshot.
    pub index: u64,
}

/// Result of a cluster upgrade.
#[derive(Debug, Serialize, ToSchema)]
pub struct Upgraded {
    /// Apply version now in effect.
    pub apply_version: u16,
    /// Previous apply version.
    pub was: u16,
}

const fn votes() -> bool {
    true
}

wardmesh_common::closed_set! {
    /// How a member stands after a change.
    pub enum MemberRole {
        /// It votes.
        Voter = "voter",
        /// It receives the log and does not vote (yet).
        Learner = "learner",
        /// It is out for good.
        Removed = "removed",
        /// It leads.
        Leader = "leader",
    }
}
