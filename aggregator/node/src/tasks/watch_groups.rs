//! The leader task that warns before the token of a device group expires.

use std::time::Duration;

use wardmesh_analysis::segmentation::groups::review_tokens;
use wardmesh_domain::state::State;
use wardmesh_domain::state::command::Action;

use super::{LeaderTask, Node};

const PERIOD: Duration = Duration::from_secs(10);

pub(super) struct WatchGroups(pub(super) Node);

/// The commands that raise and resolve those findings.
pub(crate) fn review(state: &State) -> Vec<Action> {
    review_tokens(state).into_iter().map(|(tenant, alerts)| alerts.into_action(tenant)).collect()
}

impl LeaderTask for WatchGroups {
    const FIRST_PAUSE: Duration = PERIOD;

    async fn step(&mut self) -> Duration {
        let actions = review(&self.0.replica.state());
        for action in actions {
            if let Err(cause) = self.0.consensus.propose(action).await {
                tracing::debug!(%cause, "findings about group tokens were not committed");
            }
        }
        PERIOD
    }
}
