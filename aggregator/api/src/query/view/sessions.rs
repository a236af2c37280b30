//! Browser sessions within the caller's scope.

use wardmesh_domain::state::sessions::Session;

use super::View;

impl View<'_> {
    /// Sessions of the tenant that reach no further than the caller, ended ones included.
    pub(crate) fn sessions(&self) -> impl Iterator<Item = &Session> {
        self.state.sessions().filter(|session| {
            let sites = &session.login.sites;
            session.tenant == *self.tenant()
                && (*sites == self.principal.sites
                    || self.principal.sees_all_of(sites.as_deref().unwrap_or_default()))
        })
    }

    /// Whether a session has not expired or been signed out, and its API token, if any, is valid.
    pub(crate) fn is_open(&self, Session { login, .. }: &Session) -> bool {
        let credential = login.token.and_then(|token| self.state.credential(&token));
        self.at() < login.until && credential.is_none_or(|credential| credential.holds(self.at()))
    }
}
