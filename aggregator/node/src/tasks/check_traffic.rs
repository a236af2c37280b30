//! The leader task that raises findings from the traffic rollups: volumes and remote access.

use std::io;
use std::ops::Deref;
use std::sync::Arc;
use std::time::{Duration, Instant};

use wardmesh_analysis::traffic_rules;
use wardmesh_domain::state::State;
use wardmesh_domain::state::command::Action;
use wardmesh_store::rollups::Rollups;

use super::{LeaderTask, Node};

/// The pause between rounds is this many times a round's length, within [`PAUSES`].
const IDLE_FACTOR: u32 = 100;
const PAUSES: (Duration, Duration) = (Duration::from_secs(2), Duration::from_mins(5));

/// Recent log entries are evaluated in every round, because classes, vendors and the leader may have changed since.
const LOOKBACK_ENTRIES: u64 = 100_000;

pub(super) struct CheckTraffic {
    node: Node,
    rollups: Arc<Rollups>,
    /// The log index through which traffic has been evaluated.
    done: u64,
    pause: Duration,
}

impl CheckTraffic {
    pub(super) const fn new(node: Node, rollups: Arc<Rollups>) -> Self {
        Self { node, rollups, done: u64::MAX, pause: PAUSES.0 }
    }
}

impl LeaderTask for CheckTraffic {
    const FIRST_PAUSE: Duration = PAUSES.0;

    async fn step(&mut self) -> Duration {
        let Node { replica, consensus } = &self.node;
        let (applied, began) = (replica.state().applied(), Instant::now());
        self.done = self.done.min(applied.saturating_sub(LOOKBACK_ENTRIES));
        // An incomplete baseline would make usual traffic look new.
        if self.rollups.is_rebuilding() {
            return self.pause;
        }
        let (replica, rollups, done) = (Arc::clone(replica), Arc::clone(&self.rollups), self.done);
        let actions =
            tokio::task::spawn_blocking(move || evaluate(&rollups, || replica.state(), done)).await;
        // One stalled round must not delay findings for minutes.
        self.pause = (began.elapsed() * IDLE_FACTOR).clamp(PAUSES.0, PAUSES.1.min(self.pause * 3));
        let committing = async {
            for action in actions?? {
                consensus.propose(action).await.map_err(io::Error::other)?;
            }
            io::Result::Ok(())
        };
        match committing.await {
            Ok(()) => self.done = applied,
            Err(cause) => tracing::warn!(%cause, "the traffic rules failed and will be retried"),
        }
        self.pause
    }
}

/// The commands for new findings in the traffic that arrived after a log index. Blocks.
pub(crate) fn evaluate<S: Deref<Target = State>>(
    rollups: &Rollups,
    state: impl Fn() -> S,
    changed_after: u64,
) -> io::Result<Vec<Action>> {
    let evaluation = traffic_rules::evaluate(rollups, state, changed_after)?;
    for tenant in evaluation.truncated {
        tracing::warn!(%tenant, "there are too many remote access sessions to evaluate them all");
    }
    Ok(evaluation.actions)
}
