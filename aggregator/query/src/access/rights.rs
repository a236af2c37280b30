//! The rights of a session, token or link at the moment of its use.
//!
//! ```text
//! session, personal token ─► its person
//! admin token ─► the person who made it, also through other admin tokens
//! link ─► the person or token that made it
//! ```
//!
//! Each has its own rights, limited to those of its holder. Other service tokens have no such limit.

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{
    CredentialOrigin, Holder, Invitation, PROVIDER_PREFIX, Person, ProviderAccount, find,
};
use wardmesh_domain::state::State;
use wardmesh_domain::state::resources::credentials::{Credential, Role};
use wardmesh_domain::state::resources::sessions::Session;

use super::identity::account_key;
use super::origins::{self, ROOT_NAMES, link_id};
use super::principal::{Principal, token_id};
use super::stored;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rights {
    pub roles: Vec<Role>,
    /// `None` for all.
    pub sites: Option<Vec<SiteId>>,
}

/// A stored credential.
#[derive(Clone, Copy)]
pub enum Shown<'a> {
    Session(&'a Session),
    Token(&'a Credential),
    /// A link for the person with the ID `person`.
    Link {
        tenant: &'a TenantId,
        person: &'a str,
        invitation: &'a Invitation,
    },
}

impl Rights {
    /// The rights of a credential now; `None` if it has ended.
    pub fn of(state: &State, shown: Shown<'_>, now: Timestamp) -> Option<Self> {
        match shown {
            Shown::Session(session) => of_session(state, session, now),
            Shown::Token(token) => of_token(state, token, now),
            Shown::Link { tenant, person, invitation } => {
                let granted = of_person(state, tenant, person)?;
                let is_renewal = invitation.issuer == person;
                let mut makers = of_link_makers(state, tenant, invitation, now).into_iter();
                (is_renewal || makers.any(|maker| maker.can_grant(&granted))).then_some(granted)
            }
        }
    }

    fn all() -> Self {
        Self { roles: vec![Role::Admin], sites: None }
    }

    pub fn is_admin(&self) -> bool {
        self.roles.contains(&Role::Admin)
    }

    fn can_grant(&self, other: &Self) -> bool {
        self.is_admin() && other.clone().within(self).as_ref() == Some(other)
    }

    /// The rights that both have. `admin` includes every role, and every role includes `viewer`.
    pub(crate) fn within(mut self, limit: &Self) -> Option<Self> {
        if self.roles.is_empty() || limit.roles.is_empty() {
            return None;
        }
        match (self.is_admin(), limit.is_admin()) {
            (_, true) => {}
            (true, false) => self.roles.clone_from(&limit.roles),
            (false, false) => self.roles.retain(|role| limit.roles.contains(role)),
        }
        if self.roles.is_empty() {
            self.roles.push(Role::Viewer);
        }
        if let Some(allowed) = &limit.sites {
            let sites = self.sites.get_or_insert_with(|| allowed.clone());
            let had_sites = !sites.is_empty();
            sites.retain(|site| allowed.contains(site));
            if had_sites && sites.is_empty() {
                return None;
            }
        }
        Some(self)
    }

    /// The same caller with these rights.
    pub fn given_to(self, caller: Principal) -> Principal {
        Principal { roles: self.roles, sites: self.sites, ..caller }
    }
}

/// The limit that an ID sets: none if it is no person's, and `None` if the person is disabled or unreadable.
pub(crate) fn of_person(state: &State, tenant: &TenantId, id: &str) -> Option<Rights> {
    let Some(stored) = find::<Person>(state, tenant, id).ok()? else { return Some(Rights::all()) };
    let Person { roles, sites, is_disabled, .. } = stored.value;
    (!is_disabled).then_some(Rights { roles, sites })
}

/// Like [`Holder::of`]. A sign-in also ends when its provider account goes to another person.
fn holder(state: &State, tenant: &TenantId, name: &str, credential: &str) -> Holder {
    let holder = Holder::of(state, tenant, name, credential);
    let Holder::Person(sign_in) = &holder else { return holder };
    let key = account_key(&sign_in.issuer, &sign_in.subject);
    match stored::<ProviderAccount>(state, tenant, &key) {
        Some(account) if account.person != name => Holder::Ended,
        _ => holder,
    }
}

fn of_session(state: &State, session: &Session, now: Timestamp) -> Option<Rights> {
    let Session { tenant, name, login, .. } = session;
    if now >= login.until || holder(state, tenant, name, &session.id()) == Holder::Ended {
        return None;
    }
    let limit = match login.token.and_then(|hash| state.credential(&hash)) {
        Some(token) => of_token(state, token, now)?,
        None => of_person(state, tenant, name)?,
    };
    Rights { roles: login.roles.clone(), sites: login.sites.clone() }.within(&limit)
}

fn of_token(state: &State, token: &Credential, now: Timestamp) -> Option<Rights> {
    if !token.holds(now) {
        return None;
    }
    let Principal { tenant, name, roles, sites, proof, .. } = Principal::of(token);
    let own = Rights { roles, sites };
    let is_person = |id: &str| stored::<Person>(state, &tenant, id).is_some();
    match holder(state, &tenant, &name, &proof.credential) {
        Holder::Person(_) => own.within(&of_person(state, &tenant, &name)?),
        // Only a sign-in gives a token a person's name.
        Holder::Other if is_person(&name) || is_person(&name.to_lowercase()) => None,
        Holder::Other if own.is_admin() => {
            let origin = origins::of_token(state, token);
            let limit = of_person(state, &origin.tenant, &origin.holder)?;
            let reaches_tenant = origin.tenant == tenant || limit.can_grant(&Rights::all());
            own.within(&limit).filter(|_| reaches_tenant)
        }
        Holder::Other => Some(own),
        _ => None,
    }
}

/// The present rights of a link's maker. A link from 0.4.0 has only a name, which several tokens may share.
fn of_link_makers(
    state: &State,
    tenant: &TenantId,
    invitation: &Invitation,
    now: Timestamp,
) -> Vec<Rights> {
    let name = &invitation.issuer;
    let origin = stored::<CredentialOrigin>(state, tenant, &link_id(invitation));
    let is_maker = |token: &&Credential| {
        token.tenant == *tenant
            && token.grant.name == *name
            && origin.as_ref().is_none_or(|origin| origin.credential == token_id(&token.grant))
    };
    let mut tokens = state.credentials().filter(is_maker);
    let is_from_a_person = match &origin {
        Some(origin) => origin.holder == *name,
        None => {
            name.starts_with(PROVIDER_PREFIX) || stored::<Person>(state, tenant, name).is_some()
        }
    };
    if !is_from_a_person && !ROOT_NAMES.contains(&name.as_str()) {
        return tokens.filter_map(|token| of_token(state, token, now)).collect();
    }
    // A personal token may expire before its link. One that was revoked may have been stolen.
    let is_revoked = origin.is_some() && tokens.any(|token| token.revoked_at.is_some());
    Vec::from_iter(of_person(state, tenant, name).filter(|_| !is_revoked))
}
