//! The leader task that links CMMS entries to devices as they appear.

use std::sync::Arc;
use std::time::Duration;

use tokio::task::spawn_blocking;
use tokio::time::Instant;
use wardmesh_analysis::cmms::join;

use super::{LeaderTask, Node};

/// A pass reads every device, so the task rests this many times as long as the pass took.
const REST_FACTOR: u32 = 50;
const REST_MIN: Duration = Duration::from_millis(250);
const REST_MAX: Duration = Duration::from_secs(60);

pub(super) struct MatchCmms(pub(super) Node);

impl LeaderTask for MatchCmms {
    async fn step(&mut self) -> Duration {
        let Node { replica, consensus } = &self.0;
        if join::waiting(&replica.state()).next().is_none() {
            return REST_MIN;
        }
        let (began, replica) = (Instant::now(), Arc::clone(replica));
        let actions = spawn_blocking(move || join::actions(|| replica.state())).await;
        let actions =
            actions.inspect_err(|cause| tracing::error!(%cause, "matching equipment lists failed"));
        let took = began.elapsed();
        for action in actions.unwrap_or_default() {
            if let Err(cause) = consensus.propose(action).await {
                tracing::debug!(%cause, "equipment matches were not committed; retrying");
                break;
            }
        }
        (took * REST_FACTOR).clamp(REST_MIN, REST_MAX)
    }
}
