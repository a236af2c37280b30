//! Browser sessions within the caller's scope.

use wardmesh_domain::state::resources::sessions::Session;

use super::View;
use crate::access::rights::Shown;

impl View<'_> {
    /// Sessions of the tenant that reach no further than the caller, ended ones included.
    pub fn sessions(&self) -> impl Iterator<Item = &Session> {
        self.state.sessions().filter(|session| {
            let sites = &session.login.sites;
            session.tenant == *self.tenant()
                && (*sites == self.principal.sites
                    || self.principal.sees_all_of(sites.as_deref().unwrap_or_default()))
        })
    }

    /// Whether a session has not expired or been signed out, and its person or API token is still valid.
    pub fn is_open(&self, session: &Session) -> bool {
        self.rights(Shown::Session(session)).is_some()
    }
}
