//! The task that fetches the audit files which a node lacks, and deletes those that are past their retention.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use wardmesh_common::id::NodeId;
use wardmesh_raft::consensus::{Consensus, HistoryError};
use wardmesh_raft::rpc::HistoryName;
use wardmesh_store::audit::AuditFiles;

use super::{PERIOD, blocking, read_whole};
use crate::replica::{AUDIT_FILES, AUDIT_LISTING, Replica};

/// The time between two rounds, unless the node has fallen behind.
const ROUNDS_APART: Duration = Duration::from_mins(10);

pub(crate) struct AuditKeeper {
    pub(crate) replica: Arc<Replica>,
    pub(crate) consensus: Arc<Consensus>,
    pub(crate) retention: Duration,
}

impl AuditKeeper {
    /// Runs until it is dropped.
    pub(crate) async fn run(self) {
        let Some(audit) = self.replica.store().audit() else { return };
        let mut due = Instant::now();
        loop {
            let retained = self.replica.state().retained_audit_entries().start;
            if retained > 0 && (audit.awaits_peers(retained) || Instant::now() >= due) {
                due = Instant::now() + ROUNDS_APART;
                if let Err(cause) = self.round(audit, retained).await {
                    tracing::warn!(%cause, "the audit files cannot be updated now");
                    sleep(PERIOD * 10).await;
                }
            }
            sleep(PERIOD).await;
        }
    }

    async fn round(&self, audit: &AuditFiles, retained: u64) -> io::Result<()> {
        let status = self.consensus.status();
        let peers = Vec::from_iter(status.members.into_keys().filter(|id| *id != status.node_id));
        let mut has_answer = peers.is_empty();
        for peer in peers {
            if audit.covered_from(retained) > 0 {
                has_answer |= self.fetch(audit, peer, retained).await?;
            }
        }
        let before = self.replica.state().times().earlier().minus(self.retention);
        let expired = self.aside(move |audit| audit.expire(before, retained)).await;
        if has_answer {
            audit.settle(retained);
        }
        expired
    }

    /// Returns whether the peer has answered.
    async fn fetch(&self, audit: &AuditFiles, peer: NodeId, retained: u64) -> io::Result<bool> {
        let read = |through| {
            let name = HistoryName { first: AUDIT_FILES, through };
            read_whole(&self.consensus, peer, name, AuditFiles::FILE_BYTES_MAX)
        };
        let listing = match read(AUDIT_LISTING).await {
            Ok(listing) => listing,
            // A node of an earlier release has no files.
            Err(cause) => return Ok(matches!(cause, HistoryError::Failed(_))),
        };
        let firsts =
            Vec::from_iter(listing.as_chunks().0.iter().map(|one| u64::from_le_bytes(*one)));
        for first in firsts.into_iter().rev() {
            if first < retained && audit.lacks(first) {
                let bytes = read(first).await.map_err(io::Error::other)?;
                self.aside(move |audit| audit.adopt(&bytes)).await?;
            }
        }
        Ok(true)
    }

    async fn aside(
        &self,
        work: impl FnOnce(&AuditFiles) -> io::Result<()> + Send + 'static,
    ) -> io::Result<()> {
        let store = Arc::clone(self.replica.store());
        blocking(move || store.audit().map_or(Ok(()), work)).await?
    }
}
