//! Sends openraft's calls to its peers as [`rpc`](super::rpc) requests over QUIC.
//!
//! [`Network`] and [`PeerNetwork`] implement openraft's network traits on [`Peers`], the pool of
//! connections. `dial` opens a connection, `transfer` streams snapshot files, and `log_retention`
//! tracks the log entries that lagging followers need.
//!
//! Every call has its own stream, so a heartbeat is not queued behind an append or a snapshot.
//! Failed calls are not retried here: openraft decides that from the error.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use openraft::errors::{
    NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable,
};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::TypeConfigExt as _;
use openraft::{RPCTypes, StorageError};
use wardmesh_common::id::NodeId;

use super::rpc::{APPEND_LENGTH_MAX, Appended, Failure, Reply, Request};
use super::snapshot::SnapshotFile;
use super::types::{Entry, Member, Payload, Snapshot, TypeConfig, Vote};

pub(crate) mod dial;
mod log_retention;
mod peers;
pub(crate) mod transfer;

pub(crate) use peers::{CALLS_MAX, transport};
pub use peers::{CallError, Carrier, Peer, Peers};

/// Timeout for an append that carries entries, including the follower's fsync. It replaces the
/// timeout that openraft passes, one heartbeat interval, which a healthy but slow disk can exceed
/// under load.
pub(crate) const APPEND_PATIENCE: Duration = Duration::from_secs(2);

/// Openraft's factory of [`PeerNetwork`]s.
pub struct Network {
    peers: Arc<Peers>,
}

impl Network {
    /// Creates a factory whose clients share the connections in `peers`.
    #[must_use]
    pub fn new(peers: Arc<Peers>) -> Self {
        Self { peers }
    }
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = PeerNetwork;

    async fn new_client(&mut self, target: NodeId, node: &Member) -> PeerNetwork {
        let peer = Peer { node: Some(target), address: node.raft_address.clone() };
        PeerNetwork { peers: Arc::clone(&self.peers), peer, target }
    }
}

/// Openraft's client for one peer.
pub struct PeerNetwork {
    peers: Arc<Peers>,
    peer: Peer,
    target: NodeId,
}

impl PeerNetwork {
    async fn call(
        &self,
        request: &Request,
        action: RPCTypes,
        limit: Duration,
    ) -> Result<Reply, RPCError<TypeConfig>> {
        let reply = self.peers.call(&self.peer, request, limit).await;
        match reply.map_err(|cause| self.error(cause, action))? {
            // The peer cannot serve. Report it as unreachable, so that openraft backs off at once.
            // After a timeout or network error, it backs off only when they repeat.
            Reply::Failed(failure) => {
                if matches!(failure, Failure::DiskFull(_)) {
                    self.peers.note_room(self.target, false);
                }
                let why = format!("node {} answered that {failure}", self.target);
                Err(RPCError::Unreachable(Unreachable::from_string(why)))
            }
            reply => Ok(reply),
        }
    }

    fn error(&self, cause: CallError, action: RPCTypes) -> RPCError<TypeConfig> {
        match cause {
            CallError::TimedOut(timeout) => RPCError::Timeout(Timeout {
                action,
                id: self.peers.own(),
                target: self.target,
                timeout,
            }),
            CallError::Unreachable { .. } => RPCError::Unreachable(Unreachable::new(&cause)),
            CallError::Lost(_) | CallError::Malformed(_) => {
                RPCError::Network(NetworkError::new(&cause))
            }
        }
    }

    fn unexpected(&self, reply: &Reply) -> RPCError<TypeConfig> {
        let why = format!("node {} gave an answer to another call: {reply:?}", self.target);
        RPCError::Network(NetworkError::from_string(why))
    }

    async fn ask_for_vote(
        &self,
        request: &Request,
        option: &RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        // The peer syncs its vote before it replies, so allow `hard_ttl` instead of the shorter
        // `soft_ttl`.
        match self.call(request, RPCTypes::Vote, option.hard_ttl()).await? {
            Reply::Vote(vote) => Ok(vote),
            other => Err(self.unexpected(&other)),
        }
    }
}

impl RaftNetworkV2<TypeConfig> for PeerNetwork {
    type SnapshotData = SnapshotFile;

    async fn append_entries(
        &mut self,
        mut rpc: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RPCError<TypeConfig>> {
        let prev = rpc.prev_log_id;
        let before = prev.map_or_default(|id| id.index);
        if !rpc.entries.is_empty() && self.peers.laggards.is_dropped(before) {
            // This follower has delayed a purge for too long. Stop replicating to it so that the
            // purge can run. The follower then gets a snapshot.
            let why = format!("node {} is further behind than the log is kept", self.target);
            return Err(RPCError::Unreachable(Unreachable::from_string(why)));
        }
        rpc.entries.truncate(fitting(&rpc.entries));
        let last = rpc.entries.last().map(|entry| entry.log_id);
        let limit = if last.is_some() { APPEND_PATIENCE } else { option.soft_ttl() };
        let reply = self.call(&Request::Append(rpc), RPCTypes::AppendEntries, limit).await?;
        if last.is_some() {
            self.peers.note_room(self.target, true);
        }
        match reply {
            Reply::Append(Appended::Success) => Ok(Ok(last.or(prev))),
            Reply::Append(Appended::Conflict) if let Some(log_id) = prev => {
                Ok(Err(AppendError::Conflict { log_id, hint: None }))
            }
            Reply::Append(Appended::HigherVote(vote)) => Ok(Err(AppendError::HigherVote(vote))),
            other => Err(self.unexpected(&other)),
        }
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.ask_for_vote(&Request::Vote(rpc), &option).await
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.ask_for_vote(&Request::PreVote(rpc), &option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let file = snapshot.snapshot.clone();
        let index = snapshot.meta.last_log_id.as_ref().map_or(0, |id| id.index);
        let noted = self.peers.laggards.sending(self.target, index);
        let sending = self.peers.send_snapshot(&self.peer, vote, snapshot);
        let limit = option.hard_ttl();
        let sent = tokio::select! {
            biased;
            closed = cancel => return Err(StreamingError::Closed(closed)),
            sent = tokio::time::timeout(limit, sending) => sent,
        };
        match sent.unwrap_or(Err(CallError::TimedOut(limit))) {
            Ok(Reply::Snapshot(vote)) => {
                noted.arrived();
                Ok(SnapshotResponse::new(vote))
            }
            Ok(Reply::Failed(failure)) => {
                // If this node's own file is damaged, retries cannot help: report a storage error.
                if matches!(failure, Failure::Refused(_)) {
                    file.check().await.map_err(|own| {
                        StorageError::read_snapshot(None, TypeConfig::err_from_error(&own))
                    })?;
                }
                let why = format!("node {} did not take the snapshot: {failure}", self.target);
                Err(StreamingError::Unreachable(Unreachable::from_string(why)))
            }
            Ok(other) => Err(self.unexpected(&other).into()),
            Err(cause) => Err(self.error(cause, RPCTypes::InstallSnapshot).into()),
        }
    }

    async fn transfer_leader(
        &mut self,
        req: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RPCError<TypeConfig>> {
        let request = Request::TransferLeader(req);
        match self.call(&request, RPCTypes::TransferLeader, option.soft_ttl()).await? {
            Reply::TransferLeader(result) => Ok(result),
            other => Err(self.unexpected(&other)),
        }
    }
}

/// The number of entries that fit in one append of [`APPEND_LENGTH_MAX`] bytes. The first entry
/// always counts, whatever its size.
fn fitting(entries: &[Entry]) -> usize {
    let mut bytes = 0_usize;
    let fits = |entry: &&Entry| {
        bytes = length(entry).saturating_add(bytes);
        bytes <= APPEND_LENGTH_MAX
    };
    entries.iter().take_while(fits).count().max(entries.len().min(1))
}

/// The approximate bytes of an entry's command, or 0 for a blank or membership entry. The uncounted
/// bytes are negligible against limits of megabytes.
pub(crate) fn length(entry: &Entry) -> usize {
    match &entry.payload {
        Payload::Normal(command) => command.length(),
        Payload::Blank | Payload::Membership(_) => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::ingest;

    #[test]
    fn an_append_is_cut_by_bytes_but_never_empty() {
        let mib = 1024 * 1024;
        let fit = |sizes: &[usize]| {
            let entries: Vec<_> = sizes.iter().map(|size| ingest(1, 1, *size)).collect();
            fitting(&entries)
        };
        assert_eq!(fit(&[]), 0);
        assert_eq!(fit(&[1, 2, 3]), 3);
        assert_eq!(fit(&[9 * mib, 1]), 1);
        assert_eq!(fit(&[3 * mib, 3 * mib, 3 * mib]), 2);
    }
}
