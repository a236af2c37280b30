//! The leader task that raises findings from the traffic rollups: volumes and remote access.

use std::io;
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use wardmesh_analysis::traffic_rules;
use wardmesh_domain::state::State;
use wardmesh_domain::state::command::Action;
use wardmesh_store::rollups::Rollups;

use super::periodic::{Pace, Round};
use crate::replica::Replica;

/// Recent log entries are evaluated in every round, because classes, vendors and the leader may have changed since.
const LOOKBACK_ENTRIES: u64 = 100_000;

pub(super) struct CheckTraffic {
    replica: Arc<Replica>,
    rollups: Arc<Rollups>,
    /// The log indexes between which the last round evaluated traffic.
    from: u64,
    done: u64,
}

impl CheckTraffic {
    pub(super) const fn new(replica: Arc<Replica>, rollups: Arc<Rollups>) -> Self {
        Self { replica, rollups, from: u64::MAX, done: u64::MAX }
    }
}

impl Round for CheckTraffic {
    const NAME: &str = "traffic rules";
    const PACE: Pace =
        Pace { idle_factor: 100, min: Duration::from_secs(2), max: Duration::from_mins(5) };

    fn run(&mut self) -> io::Result<Vec<Action>> {
        let applied = self.replica.state().applied();
        self.from = self.done.min(applied.saturating_sub(LOOKBACK_ENTRIES));
        // An incomplete baseline would make usual traffic look new.
        if self.rollups.is_rebuilding() {
            self.roll_back();
            return Ok(Vec::new());
        }
        self.done = applied;
        // A pin could be older than the rows, and lack their devices.
        evaluate(&self.rollups, || self.replica.state(), self.from)
    }

    fn roll_back(&mut self) {
        self.done = self.from;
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
