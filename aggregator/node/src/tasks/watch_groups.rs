//! The leader task that warns before the token of a device group expires.

use std::sync::Arc;
use std::time::Duration;

use wardmesh_domain::state::State;
use wardmesh_domain::state::command::Action;
use wardmesh_segmentation::groups::review_tokens;

use super::periodic::{Pace, Round};
use crate::replica::Replica;

pub(super) struct WatchGroups(pub(super) Arc<Replica>);

/// The commands that raise and resolve findings about expiring group tokens.
pub(crate) fn review(state: &State) -> Vec<Action> {
    review_tokens(state).into_iter().map(|(tenant, alerts)| alerts.into_action(tenant)).collect()
}

impl Round for WatchGroups {
    const NAME: &str = "group tokens";
    const PACE: Pace =
        Pace { idle_factor: 100, min: Duration::from_secs(10), max: Duration::from_secs(10) };

    fn run(&mut self) -> std::io::Result<Vec<Action>> {
        Ok(review(&self.0.state()))
    }
}
