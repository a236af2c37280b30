//! Fleets for tests, whose devices are classified after each command, as a leader would.

use wardmesh_domain::state::State;
use wardmesh_domain::state::command::Command;
use wardmesh_domain::state::effects::Effects;
use wardmesh_domain::state::testkit::Fleet;

use crate::profiling::Profiler;

/// For [`Fleet::step`].
pub fn apply_and_classify(state: &mut State, command: &Command) -> Effects {
    Profiler::following(state).apply(state, command)
}

/// One sensor at each site.
pub fn fleet_at(sites: &[&str]) -> Fleet {
    Fleet { step: apply_and_classify, ..Fleet::at(sites) }
}

/// The same, bootstrapped at an apply version.
pub fn fleet_of_version(apply_version: u16, sites: &[&str]) -> Fleet {
    Fleet { step: apply_and_classify, ..Fleet::of_version(apply_version, sites) }
}
