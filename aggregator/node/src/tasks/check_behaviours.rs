//! The leader task that compares hosts with the baseline of normal behaviour.

use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use wardmesh_detection::behaviours::Monitor;
use wardmesh_domain::state::command::Action;
use wardmesh_store::rollups::Rollups;

use super::periodic::{Pace, Round};
use crate::replica::Replica;

/// How often the warning about a full baseline is repeated.
const WARN_EVERY: Duration = Duration::from_hours(1);

pub(super) struct CheckBehaviours {
    replica: Arc<Replica>,
    rollups: Arc<Rollups>,
    monitor: Monitor,
    has_backlog: bool,
    warned: Option<Instant>,
}

impl CheckBehaviours {
    pub(super) const fn new(replica: Arc<Replica>, rollups: Arc<Rollups>) -> Self {
        Self { replica, rollups, monitor: Monitor::live(), has_backlog: false, warned: None }
    }
}

impl Round for CheckBehaviours {
    const NAME: &str = "behaviour rules";
    const PACE: Pace =
        Pace { idle_factor: 40, min: Duration::from_secs(2), max: Duration::from_secs(45) };

    fn run(&mut self) -> io::Result<Vec<Action>> {
        // An incomplete baseline would make usual traffic look new.
        if self.rollups.is_rebuilding() {
            self.roll_back();
            return Ok(Vec::new());
        }
        // Read the live state: a pinned copy could be older than the rollup rows, and lack their
        // devices.
        let evaluation = self.monitor.round(&self.rollups, || self.replica.state())?;
        let is_due = self.warned.is_none_or(|at| at.elapsed() >= WARN_EVERY);
        if let Some(tenant) = evaluation.truncated.first().filter(|_| is_due) {
            tracing::warn!(%tenant, "the baseline of behaviours is full: further destinations, services, sweeps and remote sessions are not evaluated today");
            self.warned = Some(Instant::now());
        }
        self.has_backlog = evaluation.has_backlog;
        Ok(evaluation.actions)
    }

    /// Replaces the monitor with a new one, which evaluates the last day again and so repeats the
    /// alerts that were not committed.
    fn roll_back(&mut self) {
        (self.monitor, self.has_backlog) = (Monitor::live(), false);
    }

    fn has_backlog(&self) -> bool {
        self.has_backlog
    }
}
