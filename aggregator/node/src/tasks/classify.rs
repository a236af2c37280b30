//! The leader task that classifies devices: it rechecks all of them at the start of each term, and
//! then those that change.

use std::sync::Arc;
use std::time::Duration;

use tokio::task::spawn_blocking;
use wardmesh_inventory::profiling::Profiler;

use super::{LeaderTask, Node};

/// The pause between rounds when there is no backlog. Device changes during the pause are
/// classified together, which saves log entries.
const PERIOD: Duration = Duration::from_millis(50);

/// The pause after a failed round or proposal.
const RETRY: Duration = Duration::from_millis(500);

pub(super) struct Classify {
    node: Node,
    /// `None` if the next round must start again with all devices.
    profiler: Option<Profiler>,
    /// The position in the journal of changed devices.
    cursor: Option<u64>,
}

impl Classify {
    pub(super) const fn new(node: Node) -> Self {
        Self { node, profiler: None, cursor: None }
    }
}

impl LeaderTask for Classify {
    async fn step(&mut self) -> Duration {
        let Node { replica, consensus } = &self.node;
        let changed = replica.device_journal().changes(&mut self.cursor);
        let following = self.profiler.take().zip(changed);
        let (mut profiler, changed) =
            following.unwrap_or_else(|| (Profiler::new(Arc::clone(replica.library())), Vec::new()));
        let replica = Arc::clone(replica);
        let round = spawn_blocking(move || {
            profiler.notice(changed);
            let work = profiler.take(&replica.state());
            (profiler, work.map(|work| work.run()).unwrap_or_default())
        });
        let (profiler, actions) = match round.await {
            Ok(done) => done,
            Err(cause) => {
                tracing::error!(%cause, "classification failed");
                return RETRY;
            }
        };
        for action in actions {
            // Committing the same classifications twice is harmless.
            while let Err(cause) = consensus.propose(action.clone()).await {
                tracing::debug!(%cause, "classifications were not committed; retrying");
                tokio::time::sleep(RETRY).await;
            }
        }
        if self.profiler.insert(profiler).is_idle() { PERIOD } else { Duration::ZERO }
    }
}
