//! openraft's generic types, instantiated for Wardmesh.
//!
//! Their encoding on disk and on the wire belongs in `codec`, not here.

use std::fmt;

use wardmesh_common::id::NodeId;
use wardmesh_domain::state::command::Command;
use wardmesh_domain::state::receipt::Receipt;

use super::state_machine::StateMachine;

openraft::declare_raft_types!(
    /// openraft's type parameters. Leader ids are (term, node) and totally ordered, so that two
    /// candidates in one term do not block each other.
    pub TypeConfig:
        D = Command,
        R = Applied,
        NodeId = NodeId,
        Node = Member,
        AsyncRuntime = super::runtime::Runtime,
);

/// The openraft instance of one node.
pub type Raft = openraft::Raft<TypeConfig, StateMachine>;
/// The (term, node) of a leader or candidate.
pub type LeaderId = openraft::impls::leader_id_adv::LeaderId<u64, NodeId>;
/// Identifies a log entry by the leader that proposed it and its index.
pub type LogId = openraft::LogId<LeaderId>;
/// The candidate that a node voted for, and whether that candidate won the election.
pub type Vote = openraft::impls::Vote<LeaderId>;
/// One entry of the log.
pub type Entry = openraft::Entry<LeaderId, Payload>;
/// The contents of an entry: blank, a command or a membership.
pub type Payload = openraft::EntryPayload<Command, Membership>;
/// The cluster's voters and learners.
pub type Membership = openraft::Membership<NodeId, Member>;
/// A membership with the log id of the entry that set it.
pub type StoredMembership = openraft::StoredMembership<LeaderId, Membership>;
/// A snapshot's metadata: its last log id and the membership at that point.
pub type SnapshotMeta = openraft::storage::SnapshotMeta<LeaderId, Membership>;
/// A snapshot's metadata and file.
pub type Snapshot =
    openraft::storage::Snapshot<LeaderId, Membership, super::snapshot::SnapshotFile>;

/// The result of a proposal after this node has applied it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Applied {
    /// The command's log index.
    pub index: u64,
    /// The state machine's result for the command.
    pub receipt: Receipt,
}

/// A cluster member's name and addresses. Each address is `host:port`, preferably with a DNS name
/// because IP addresses can change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Member {
    /// The display name, such as the pod's name.
    pub name: String,
    /// The address for other nodes (Raft over QUIC, usually 4434/udp).
    pub raft_address: String,
    /// The address for sensors (ingest over QUIC or TCP, port 4433 by default).
    pub ingest_address: String,
    /// The address of the API (HTTP, 8443/tcp by default).
    pub http_address: String,
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.name, self.raft_address)
    }
}
