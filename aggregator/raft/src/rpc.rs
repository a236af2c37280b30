//! The requests and replies between nodes, and their encoding: Raft's messages and Wardmesh's own
//! calls.
//!
//! A new call needs a variant of [`Request`] and [`Reply`], their encodings in `rpc/request.rs` and
//! `rpc/reply.rs`, and a handler in `consensus/service.rs`. Existing encodings are frozen for
//! [`VERSION`], because nodes run different builds during an upgrade.
//!
//! Each call uses one QUIC stream. A request is
//! `[length u32][version u8][kind u8][from u64][cluster 16][body]`, and a reply is
//! `[version u8][kind u8][body]`. A snapshot's file follows its request. This module does no I/O.

use std::fmt;

use bytes::{BufMut, Bytes};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, TransferLeaderError, TransferLeaderRequest,
    VoteRequest, VoteResponse,
};
use wardmesh_common::id::{ClusterId, NodeId};
use wardmesh_domain::state::command::{Action, Submission};
use wardmesh_domain::state::receipt::Receipt;

use super::codec::{Malformed, Reader};
use super::types::{TypeConfig, Vote};

mod change;
mod fields;
mod receipt;
mod reply;
mod report;
mod request;
#[cfg(test)]
mod tests;

pub use change::{Change, ChangeError, Changed, Role};
pub use fields::{
    Failure, HistoryFile, HistoryName, NodeStatus, Probed, Sender, SnapshotName, SnapshotOffer,
    Submitted,
};
pub use report::Report;

/// The version of this encoding. A request in another version gets [`Failure::Unreadable`].
pub const VERSION: u8 = 1;

/// The longest request in bytes, excluding a snapshot's file. Fits an append of
/// [`APPEND_LENGTH_MAX`], or the largest single entry, with its headers.
pub(crate) const REQUEST_LENGTH_MAX: usize = 16 * 1024 * 1024;

/// The most bytes of commands in one append, which bounds how long a follower spends writing it. At
/// least one entry is always sent.
pub(crate) const APPEND_LENGTH_MAX: usize = 8 * 1024 * 1024;

/// The longest command that may be proposed, in bytes. A command too long for followers to receive
/// would be resent for ever and block all later ones. Imports are split into much smaller parts.
pub(crate) const COMMAND_LENGTH_MAX: usize = APPEND_LENGTH_MAX;

/// The longest reply, in bytes: enough for thousands of batch receipts or an error message.
pub(crate) const REPLY_LENGTH_MAX: usize = 1024 * 1024;

/// The most bytes of an archive file in one reply. Small, because the reply shares its connection
/// with Raft's messages.
pub const HISTORY_BYTES_MAX: usize = 256 * 1024;

/// The most archive files listed in one reply, at 24 bytes each. The caller asks again for older
/// ones.
pub(crate) const HISTORY_FILES_MAX: usize = 4_096;

/// A request from one node to another.
#[derive(Clone)]
pub enum Request {
    /// Raft's AppendEntries; a heartbeat where it has no entries.
    Append(AppendEntriesRequest<TypeConfig>),
    /// Raft's RequestVote.
    Vote(VoteRequest<TypeConfig>),
    /// Asks whether the peer would grant a vote (Raft dissertation, section 9.6).
    PreVote(VoteRequest<TypeConfig>),
    /// Raft's InstallSnapshot; the file's bytes follow on the stream, then their crc32c.
    Snapshot(SnapshotOffer),
    /// Announces that the leader transfers leadership to a named node (Raft dissertation, section
    /// 3.10).
    TransferLeader(TransferLeaderRequest<TypeConfig>),
    /// Sensor batches that a follower forwards to the leader, in order.
    Submit(Vec<Submission>),
    /// A single command that a follower forwards to the leader. Queued batches use
    /// [`Request::Submit`] instead.
    Propose(Action),
    /// Asks for the index that a reader must have applied to see all acknowledged writes.
    ReadIndex {
        /// Whether a quorum must confirm the leader first. Otherwise the leader may rely on its
        /// lease.
        linearizable: bool,
    },
    /// Asks for the peer's [`NodeStatus`].
    Status,
    /// Asks for the peer's id, addresses and whether it is empty, before making it a member.
    Probe,
    /// Admits the peer to this cluster, after which it accepts log entries and casts votes. Refused
    /// if the peer already has a log or a vote.
    Join(ClusterId),
    /// A membership change that another node forwards to the leader.
    Change(Change),
    /// Lists the peer's archive files that start below a log index.
    HistoryFiles {
        /// Only files whose first index is below this one are listed. The request also prompts the
        /// peer to archive its applied entries below this index.
        below: u64,
    },
    /// Reads a range of one of the peer's archive files.
    HistoryBytes {
        /// The file to read.
        file: HistoryName,
        /// The byte offset in the file.
        offset: u64,
        /// The number of bytes, at most [`HISTORY_BYTES_MAX`]. Fewer are returned at the file's
        /// end.
        length: u32,
    },
    /// Asks for the length and checksum of the bytes that the peer has kept from an interrupted
    /// transfer of this snapshot.
    SnapshotHeld(SnapshotName),
    /// Asks whether the peer has enough disk space to lead.
    Room,
}

/// A follower's answer to an append. The sender knows which log ids it refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Appended {
    /// The follower has synced every entry.
    Success,
    /// The follower's log lacks the entry before the first one.
    Conflict,
    /// The follower has a later vote than the sender.
    HigherVote(Vote),
}

impl From<AppendResult<TypeConfig>> for Appended {
    fn from(result: AppendResult<TypeConfig>) -> Self {
        match result {
            Ok(_) => Self::Success,
            Err(AppendError::Conflict { .. }) => Self::Conflict,
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote),
        }
    }
}

/// A node's reply to a [`Request`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// To [`Request::Append`].
    Append(Appended),
    /// To [`Request::Vote`] and [`Request::PreVote`].
    Vote(VoteResponse<TypeConfig>),
    /// To [`Request::Snapshot`]: the receiver's vote. The receiver has installed the snapshot,
    /// unless it has a newer vote or has already committed the snapshot's entries.
    Snapshot(Vote),
    /// To [`Request::TransferLeader`].
    TransferLeader(Result<(), TransferLeaderError<TypeConfig>>),
    /// To [`Request::Submit`]: one result for each batch, in the same order.
    Submitted(Vec<Submitted>),
    /// To [`Request::Propose`].
    Proposed {
        /// The command's receipt.
        receipt: Receipt,
        /// The command's log index.
        index: u64,
    },
    /// To [`Request::ReadIndex`].
    ReadIndex(u64),
    /// To [`Request::Status`].
    Status(NodeStatus),
    /// To [`Request::Probe`].
    Probe(Probed),
    /// To [`Request::Join`]: the admission is on the peer's disk.
    Joined,
    /// To [`Request::Change`].
    Changed(Result<Changed, ChangeError>),
    /// To [`Request::HistoryFiles`]: the newest `HISTORY_FILES_MAX` files at most, ordered by log
    /// index.
    HistoryFiles(Vec<HistoryFile>),
    /// To [`Request::HistoryBytes`].
    HistoryBytes(Bytes),
    /// To [`Request::SnapshotHeld`].
    SnapshotHeld {
        /// Bytes from the file's beginning that the peer has.
        offset: u64,
        /// The crc32c of the first `offset` bytes.
        checksum: u32,
    },
    /// To [`Request::Room`]: whether the peer has enough disk space to lead.
    Room(bool),
    /// The request failed or was refused.
    Failed(Failure),
}

/// Prints only the call's name, never its contents.
impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// Why a request cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unreadable {
    /// The request is malformed or in another encoding version.
    #[error(transparent)]
    Malformed(#[from] Malformed),
    /// The request holds a log entry that this build cannot decode, so the node cannot follow its
    /// leader.
    #[error("log entry {index}: {cause}")]
    Entry {
        /// The entry's log index.
        index: u64,
        /// The decoding error.
        cause: Malformed,
    },
}

impl Request {
    /// The call's name, for logs and metrics.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Append(_) => "append",
            Self::Vote(_) => "vote",
            Self::PreVote(_) => "pre-vote",
            Self::Snapshot(_) => "snapshot",
            Self::TransferLeader(_) => "transfer-leader",
            Self::Submit(_) => "submit",
            Self::Propose(_) => "propose",
            Self::ReadIndex { .. } => "read-index",
            Self::Status => "status",
            Self::Probe => "probe",
            Self::Join(_) => "join",
            Self::Change(_) => "change",
            Self::HistoryFiles { .. } => "history-files",
            Self::HistoryBytes { .. } => "history-bytes",
            Self::SnapshotHeld(_) => "snapshot-held",
            Self::Room => "room",
        }
    }

    /// Encodes the request with `from` as its sender, preceded by its length.
    ///
    /// # Errors
    /// [`Malformed::Encode`] if a command cannot be encoded.
    pub fn encode(&self, from: impl Into<Sender>) -> Result<Bytes, Malformed> {
        let from = from.into();
        let mut out = vec![0; 4];
        out.put_u8(VERSION);
        let kind_at = out.len();
        out.put_u8(0);
        out.put_u64_le(from.node);
        out.put_slice(&from.cluster.unwrap_or_default().0);
        let kind = request::put(&mut out, self)?;
        let length = u32::try_from(out.len() - 4).unwrap_or(u32::MAX);
        if let Some(at) = out.get_mut(kind_at) {
            *at = kind;
        }
        if let Some(prefix) = out.first_chunk_mut::<4>() {
            *prefix = length.to_le_bytes();
        }
        Ok(out.into())
    }

    /// Decodes the output of [`encode`](Self::encode) without its length prefix. Returns the
    /// claimed sender and the request. Frames are slices of `bytes`, not copies.
    ///
    /// # Errors
    /// [`Unreadable`], also if there are trailing bytes.
    pub fn decode(bytes: Bytes) -> Result<(Sender, Self), Unreadable> {
        let mut reader = Reader::new(bytes);
        let kind = version_and_kind(&mut reader)?;
        let from = sender(&mut reader)?;
        let request = request::read(kind, &mut reader)?;
        finished(&reader)?;
        Ok((from, request))
    }

    /// Whether this is a message of the Raft protocol itself: replication, election or leadership
    /// transfer.
    #[must_use]
    pub(crate) const fn is_rafts(&self) -> bool {
        matches!(
            self,
            Self::Append(_)
                | Self::Vote(_)
                | Self::PreVote(_)
                | Self::Snapshot(_)
                | Self::TransferLeader(_)
        )
    }

    /// The sender named in the request's body, if any: the candidate of a vote, or the leader of an
    /// append, snapshot or leadership transfer.
    #[must_use]
    pub fn claims(&self) -> Option<NodeId> {
        match self {
            Self::Append(append) => Some(append.vote.leader_id.node_id),
            Self::Vote(vote) | Self::PreVote(vote) => Some(vote.vote.leader_id.node_id),
            Self::Snapshot(offer) => Some(offer.vote.leader_id.node_id),
            Self::TransferLeader(transfer) => Some(transfer.from_leader().leader_id.node_id),
            _ => None,
        }
    }
}

impl Reply {
    /// Encodes the reply.
    ///
    /// # Errors
    /// None at present: every reply can be encoded.
    pub fn encode(&self) -> Result<Bytes, Malformed> {
        let mut out = vec![VERSION, 0];
        let kind = reply::put(&mut out, self);
        if let Some(at) = out.get_mut(1) {
            *at = kind;
        }
        Ok(out.into())
    }

    /// Decodes the output of [`encode`](Self::encode).
    ///
    /// # Errors
    /// [`Malformed`], also if there are trailing bytes.
    pub fn decode(bytes: Bytes) -> Result<Self, Malformed> {
        let mut reader = Reader::new(bytes);
        let kind = version_and_kind(&mut reader)?;
        let reply = reply::read(kind, &mut reader)?;
        finished(&reader)?;
        Ok(reply)
    }
}

/// Decodes only a request's sender. `bytes` must not include the length prefix.
pub(crate) fn sender_of(bytes: Bytes) -> Result<Sender, Malformed> {
    let mut reader = Reader::new(bytes);
    version_and_kind(&mut reader)?;
    sender(&mut reader)
}

fn sender(reader: &mut Reader) -> Result<Sender, Malformed> {
    let node = reader.u64("sender")?;
    let cluster = Some(request::cluster(reader)?);
    Ok(Sender { node, cluster: cluster.filter(|id| *id != ClusterId::default()) })
}

fn version_and_kind(reader: &mut Reader) -> Result<u8, Malformed> {
    match reader.u8("version")? {
        VERSION => reader.u8("kind"),
        other => Err(Malformed::Unknown("version", other.into())),
    }
}

fn finished(reader: &Reader) -> Result<(), Malformed> {
    match reader.remaining() {
        0 => Ok(()),
        left => Err(Malformed::Unknown("end: bytes are left over", left as u64)),
    }
}
