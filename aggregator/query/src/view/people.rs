//! People as a caller may see them.

use std::collections::BTreeMap;

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{
    self, AccountHistory, CredentialOrigin, Holder, Invitation, Kind, Person, SessionActivity,
    Typed,
};
use wardmesh_domain::state::audit::{AuditEntry, Provenance};
use wardmesh_domain::state::resources::credentials::{Credential, Role};
use wardmesh_domain::state::resources::sessions::Session;
use wardmesh_model::access::people::TokenKind;

use super::View;
use crate::access::origins;
use crate::access::principal::token_id;
use crate::access::rights::{Rights, Shown};

/// A valid token for which a person is responsible.
pub struct HeldToken {
    pub kind: TokenKind,
    pub id: String,
    pub name: String,
    pub until: Timestamp,
    pub(crate) tenant: TenantId,
    pub(crate) origin: CredentialOrigin,
}

impl HeldToken {
    pub(crate) const fn outlasts_holder(&self) -> bool {
        matches!(self.kind, TokenKind::Service | TokenKind::Group)
    }
}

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

    /// The rights of a credential at the state's time; `None` if it has ended.
    pub fn rights(&self, shown: Shown<'_>) -> Option<Rights> {
        Rights::of(&self.state, shown, self.at())
    }

    /// The IDs that were joined to a person.
    pub fn joined_accounts(&self, id: &str) -> Vec<String> {
        let joined = self
            .access_records::<AccountHistory>()
            .filter(|one| one.value.joined_to.as_deref() == Some(id));
        joined.map(|one| one.row.key.clone()).collect()
    }

    /// Whether a person has a link that works.
    pub(crate) fn is_invited(&self, person: &str) -> bool {
        self.access_record::<Invitation>(person).is_some_and(|one| {
            self.rights(Shown::Link { tenant: self.tenant(), person, invitation: &one.value })
                .is_some()
        })
    }

    /// The valid tokens within the caller's scope, by the ID of the responsible person.
    pub fn tokens_by_holder(&self) -> BTreeMap<String, Vec<HeldToken>> {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        let mut add = |origin: CredentialOrigin, tenant: &TenantId, kind, id, name: &str, until| {
            if origin.tenant == *self.tenant() {
                let tokens = all.entry(origin.holder.clone()).or_default();
                tokens.push(HeldToken {
                    kind,
                    id,
                    name: name.to_owned(),
                    until,
                    tenant: tenant.clone(),
                    origin,
                });
            }
        };
        for token in self.credentials().filter(|one| self.rights(Shown::Token(one)).is_some()) {
            let kind = match self.token_holder(token) {
                Holder::Person(_) => TokenKind::Personal,
                _ if token.grant.role == Role::Admin => TokenKind::Admin,
                _ => TokenKind::Service,
            };
            let grant = &token.grant;
            add(
                origins::of_token(&self.state, token),
                &token.tenant,
                kind,
                token_id(grant),
                &grant.name,
                grant.until,
            );
        }
        for group in self.device_groups().filter(|group| self.at() < group.settings.until) {
            let own = &group.settings;
            add(
                origins::of_group(&self.state, group),
                &group.tenant,
                TokenKind::Group,
                origins::group_token_id(own),
                &own.name,
                own.until,
            );
        }
        all
    }

    pub fn provenance(&self, entry: &AuditEntry) -> Option<&Provenance> {
        self.state.provenance(entry)
    }
}
