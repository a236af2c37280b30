//! The leader task that finds the home of each network that several sites see.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use wardmesh_domain::state::command::Action;
use wardmesh_inventory::networks::survey::Survey;
use wardmesh_store::rollups::Rollups;

use super::periodic::{Pace, Round};
use crate::replica::Replica;

pub(super) struct LearnHomes {
    replica: Arc<Replica>,
    rollups: Arc<Rollups>,
    survey: Survey,
}

impl LearnHomes {
    pub(super) fn new(replica: Arc<Replica>, rollups: Arc<Rollups>) -> Self {
        Self { replica, rollups, survey: Survey::live() }
    }
}

impl Round for LearnHomes {
    const NAME: &str = "homes of networks";
    /// A round reads a whole day, and this keeps the task at a twentieth of a core.
    const PACE: Pace =
        Pace { idle_factor: 19, min: Duration::from_millis(500), max: Duration::MAX };

    fn run(&mut self) -> io::Result<Vec<Action>> {
        // Rebuilt entries have old log indexes, so they would not be noticed as changes.
        if self.rollups.is_rebuilding() {
            self.roll_back();
            return Ok(Vec::new());
        }
        self.survey.round(&self.rollups, || self.replica.pinned())
    }

    fn roll_back(&mut self) {
        self.survey = Survey::live();
    }
}
