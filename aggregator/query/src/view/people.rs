//! People as a caller may see them.

use super::View;
use crate::access::principal::token_id;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::Account;
use wardmesh_domain::documents::Holder;
use wardmesh_domain::documents::Person;
use wardmesh_domain::documents::SessionActivity;
use wardmesh_domain::documents::Typed;
use wardmesh_domain::documents::{self, Kind};
use wardmesh_domain::state::audit::{Deed, Provenance};
use wardmesh_domain::state::credentials::Credential;
use wardmesh_domain::state::sessions::Session;

impl View<'_> {
    /// The enabled people who share a site with the caller, and so can own the caller's work.
    pub fn colleagues(&self) -> impl Iterator<Item = Typed<'_, Person>> {
        let shares_a_site = |person: &Person| match &self.principal.sites {
            None => true,
            Some(own) => own.iter().any(|site| person.sees(site)),
        };
        let all = documents::all::<Person>(&self.state, self.tenant()).flatten();
        all.filter(move |one| !one.value.is_disabled && shares_a_site(&one.value))
    }

    /// The name of the person or team that an owner or assignee stands for; `None` for other text.
    pub fn owner_name(&self, owner: &str) -> Option<String> {
        if owner.is_empty() {
            return None;
        } else if let Some(person) =
            self.person(owner).or_else(|| self.person(&owner.to_lowercase()))
        {
            return (!person.is_disabled).then_some(person.name);
        }
        let mut teams = self.colleagues().flat_map(|one| one.value.teams);
        teams.find(|team| team.eq_ignore_ascii_case(owner))
    }

    /// The person whose ID the caller already has, at any site.
    pub fn person(&self, id: &str) -> Option<Person> {
        self.access_record(id).map(|stored| stored.value)
    }

    /// A record of access control, which belongs to no site. Check first that the caller may act for its person.
    pub fn access_record<K: Kind>(&self, key: &str) -> Option<Typed<'_, K>> {
        documents::find(&self.state, self.tenant(), key).ok().flatten()
    }

    pub fn access_records<K: Kind>(&self) -> impl Iterator<Item = Typed<'_, K>> {
        documents::all(&self.state, self.tenant()).flatten()
    }

    pub fn session_holder(&self, session: &Session) -> Holder {
        Holder::of(&self.state, &session.tenant, &session.name, &session.id())
    }

    pub fn token_holder(&self, token: &Credential) -> Holder {
        Holder::of(&self.state, &token.tenant, &token.grant.name, &token_id(&token.grant))
    }

    /// The latest shared use of a session, moved back with the calendar.
    pub fn session_activity(&self, session: &Session) -> Timestamp {
        match self.access_record::<SessionActivity>(&session.id()) {
            Some(stored) => stored.value.at.minus(self.state.setback_of_document(stored.row)),
            None => session.at.minus(self.state.setback_of_session(session)),
        }
    }

    /// Whoever created a token or an account of this name.
    pub(crate) fn issuers_of(&self, name: &str) -> Vec<String> {
        let tokens = self
            .state
            .credentials()
            .filter(|one| one.tenant == *self.tenant() && one.grant.name == name);
        let account = self.access_record::<Account>(name).map(|stored| stored.value.issuer);
        tokens.map(|one| one.by.clone()).chain(account).collect()
    }

    pub fn provenance(&self, entry: &Deed) -> Option<&Provenance> {
        self.state.provenance(entry)
    }
}
