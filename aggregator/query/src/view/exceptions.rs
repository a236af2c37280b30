//! The exceptions that a caller may see.

use wardmesh_domain::state::detection::exceptions::ExceptionCount;
use wardmesh_domain::state::detection::findings::Finding;
use wardmesh_domain::state::detection::suppression_terms::Terms;
use wardmesh_domain::state::detection::suppressions::{Scope, Suppression};
use wardmesh_domain::state::exception_list::Exception;

use super::View;

impl View<'_> {
    /// One for every site needs access to all.
    pub fn exceptions(&self) -> impl Iterator<Item = Exception> {
        self.state
            .exceptions(self.tenant())
            .filter(|one| self.principal.sees_all_of(one.site.as_slice()))
    }

    pub fn exception_count(&self, id: &str) -> Option<&ExceptionCount> {
        self.state.exception_count(self.tenant(), id)
    }

    pub fn terms_of(&self, suppression: &Suppression) -> Option<&Terms> {
        self.state.terms_of(suppression)
    }

    pub fn is_in_force(&self, suppression: &Suppression) -> bool {
        self.state.is_in_force(suppression)
    }

    pub fn covers(&self, what: (&Scope, Option<&Terms>), finding: &Finding) -> bool {
        self.state.covers(what, finding)
    }
}
