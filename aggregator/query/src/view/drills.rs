//! Drills are private to their participant, and to auditors and administrators of the participant's sites.

use wardmesh_domain::state::resources::credentials::Role;
use wardmesh_domain::state::resources::drills::Drill;

use super::View;

impl View<'_> {
    /// Newest first.
    pub fn drills(&self) -> impl Iterator<Item = &Drill> {
        let oversees =
            self.principal.roles.iter().any(|role| matches!(role, Role::Admin | Role::Auditor));
        self.state.drills(self.tenant()).rev().filter(move |drill| {
            self.is_participant(drill) || oversees && self.principal.sees_all_of(&drill.start.sites)
        })
    }

    /// Names are not unique across sites, so the scope must match too.
    pub fn is_participant(&self, drill: &Drill) -> bool {
        drill.participant == self.principal.name && self.principal.sees_all_of(&drill.start.sites)
    }
}
