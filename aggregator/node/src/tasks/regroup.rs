//! The leader task that merges inventory records that belong to one physical device, and undoes
//! merges that turn out to be wrong.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use wardmesh_domain::state::command::Action;

use super::periodic::{Pace, Round};
use crate::replica::Replica;

pub(super) struct Regroup(pub(super) Arc<Replica>);

impl Round for Regroup {
    const NAME: &str = "merging devices";
    /// Paced slowly, because a round reads every device.
    const PACE: Pace =
        Pace { idle_factor: 100, min: Duration::from_secs(1), max: Duration::from_mins(1) };

    fn run(&mut self) -> io::Result<Vec<Action>> {
        Ok(wardmesh_inventory::identity::actions(&self.0.pinned()))
    }
}
