//! The task that keeps a node's rollups complete and compact. Missing traffic is rebuilt from the
//! archive. A peer is asked only for traffic from before the archive's start, or after a segment
//! was damaged.

use std::io::{self, Write};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use wardmesh_common::id::NodeId;
use wardmesh_domain::state::pipeline::flows::Replay;
use wardmesh_raft::consensus::{Consensus, HistoryError};
use wardmesh_raft::rpc::HistoryName;
use wardmesh_store::rollups::{Manifest, Retention, Rollups};

use super::{BYTES_PER_SECOND_MAX, blocking, open, read_whole};
use crate::replica::{ROLLUP_FILES, Replica};

const PERIOD: Duration = Duration::from_millis(500);

/// The pause after a failure, such as a full disk.
const RETRY: Duration = Duration::from_secs(10);

/// The longest pause between requests to peers. The pause doubles while rollups are still missing.
const ASK_PERIOD_MAX: Duration = Duration::from_mins(1);

#[derive(Clone)]
pub(crate) struct RollupKeeper {
    pub(crate) replica: Arc<Replica>,
    pub(crate) consensus: Arc<Consensus>,
    pub(crate) rollups: Arc<Rollups>,
    pub(crate) retention: Retention,
}

impl RollupKeeper {
    /// Runs the task until `stop` turns true. Copying from a peer and rebuilding from the archive
    /// never run at once, so they cannot both add the traffic of one log entry.
    pub(crate) async fn run(self, mut stop: watch::Receiver<bool>) {
        let (mut replay, mut ask_at, mut ask_period) = (Replay::default(), Instant::now(), PERIOD);
        loop {
            if !self.rollups.needs_peer(self.replica.store().history_from()) {
                ask_period = PERIOD;
            } else if Instant::now() >= ask_at {
                tokio::select! {
                    _ = stop.wait_for(|stop| *stop) => return,
                    () = self.ask_peers() => {}
                }
                ask_period = ASK_PERIOD_MAX.min(ask_period * 2);
                ask_at = Instant::now() + ask_period;
            }
            let (keeper, began) = (self.clone(), Instant::now());
            let Ok((done, kept)) = blocking(move || (keeper.step(&mut replay), replay)).await
            else {
                return;
            };
            let pause;
            (pause, replay) = match done {
                // Pause as long as the step took, to use at most half a core.
                Ok(true) => (began.elapsed(), kept),
                Ok(false) => (PERIOD, Replay::default()),
                Err(cause) => {
                    tracing::warn!(%cause, "the traffic rollups cannot be updated now");
                    (RETRY, Replay::default())
                }
            };
            tokio::select! {
                _ = stop.wait_for(|stop| *stop) => return,
                () = sleep(pause) => {}
            }
        }
    }

    /// Runs one step of maintenance and rebuilding. Returns whether there is more to do.
    fn step(&self, replay: &mut Replay) -> io::Result<bool> {
        let now = self.replica.state().times().earlier();
        let merged = self.rollups.maintain(now, self.retention)?
            || self.rollups.erase_removed(|| self.replica.state())?;
        Ok(self.replica.store().rebuild_rollups(
            &self.consensus.log(),
            || self.replica.state(),
            replay,
        )? || merged)
    }

    async fn ask_peers(&self) {
        let (status, from) = (self.consensus.status(), self.replica.store().history_from());
        let mut is_settled = true;
        for peer in status.members.into_keys().filter(|id| *id != status.node_id) {
            let name = HistoryName { first: ROLLUP_FILES, through: Rollups::MANIFEST };
            let answer = read_whole(&self.consensus, peer, name, Manifest::BYTES_MAX).await;
            // A peer that does not answer may have more. One of an earlier release answers, but has no manifest.
            is_settled &= !matches!(answer, Err(HistoryError::Call(_)));
            let Ok(Ok(manifest)) = answer.map(|bytes| Manifest::decode(&bytes)) else { continue };
            if self.rollups.gains_from(&manifest, from) {
                match self.copy(peer, manifest).await {
                    Ok(true) => return tracing::info!(peer, "copied the traffic rollups"),
                    Ok(false) => {}
                    Err(cause) => {
                        is_settled = false;
                        tracing::warn!(peer, %cause, "the traffic rollups cannot be copied now");
                    }
                }
            }
        }
        let rollups = Arc::clone(&self.rollups);
        if is_settled && let Ok(Err(cause)) = blocking(move || rollups.settle(from)).await {
            tracing::warn!(%cause, "the rollup manifest cannot be written");
        }
    }

    async fn read(&self, peer: NodeId, id: u64, offset: u64) -> io::Result<Bytes> {
        let name = HistoryName { first: ROLLUP_FILES, through: id };
        self.consensus.history_bytes(peer, name, offset).await.map_err(io::Error::other)
    }

    /// Downloads and adopts a peer's segments, resuming partial downloads. The newest files come
    /// first, because the peer merges them soonest. Returns `false` if the peer's rollups no longer
    /// improve on this node's.
    async fn copy(&self, peer: NodeId, manifest: Manifest) -> io::Result<bool> {
        for (id, bytes) in manifest.files.iter().rev().copied() {
            let rollups = Arc::clone(&self.rollups);
            let opening =
                move || rollups.fetched_path(id, bytes)?.map(|path| open(&path, bytes)).transpose();
            let Some((mut out, mut offset)) = blocking(opening).await?? else { continue };
            while offset < bytes {
                let part = self.read(peer, id, offset).await?;
                if part.is_empty() {
                    return Err(io::ErrorKind::UnexpectedEof.into());
                }
                offset += part.len() as u64;
                sleep(Duration::from_secs_f64(part.len() as f64 / BYTES_PER_SECOND_MAX as f64))
                    .await;
                out = blocking(move || out.write_all(&part).map(|()| out)).await??;
            }
            blocking(move || out.sync_all()).await??;
        }
        let keeper = self.clone();
        blocking(move || keeper.rollups.adopt(manifest, || keeper.replica.store().history_from()))
            .await?
    }
}
