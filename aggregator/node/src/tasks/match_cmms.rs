//! The leader task that links unmatched CMMS entries to discovered devices.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use wardmesh_domain::state::command::Action;
use wardmesh_inventory::cmms::join;

use super::periodic::{Pace, Round};
use crate::replica::Replica;

pub(super) struct MatchCmms(pub(super) Arc<Replica>);

impl Round for MatchCmms {
    const NAME: &str = "equipment matching";
    /// Paced slowly, because a round can read every device.
    const PACE: Pace =
        Pace { idle_factor: 50, min: Duration::from_millis(250), max: Duration::from_mins(1) };

    fn run(&mut self) -> io::Result<Vec<Action>> {
        let is_waiting = join::waiting(&self.0.state()).next().is_some();
        Ok(if is_waiting { join::actions(self.0.pins()) } else { Vec::new() })
    }
}
