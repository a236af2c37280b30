//! Browser sessions. They are replicated, so every node accepts them. Only the cookie's hash is stored.

use std::time::Duration;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::credentials::Role;
use crate::state::State;
use crate::state::actor::{Call, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};

/// Unexpired sessions of one tenant. Each sign-in scans them.
const SESSIONS_MAX: usize = if cfg!(test) { 300 } else { 16_384 };

/// Sessions of one user, ended ones included. A further sign-in replaces the oldest.
const USER_SESSIONS_MAX: usize = 256;

/// A row is kept at least this long, which limits how fast sign-ins can fill the audit log.
const KEPT_MIN: Duration = Duration::from_hours(1);

/// The result of a sign-in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Login {
    /// SHA-256 of the cookie's value.
    pub hash: [u8; 32],
    /// SHA-256 of the admin or API token, with which the session ends. `None` for OIDC and passwords.
    pub token: Option<[u8; 32]>,
    pub roles: Vec<Role>,
    /// `None` for all sites.
    pub sites: Option<Vec<SiteId>>,
    pub until: Timestamp,
}

record!(Login { hash, token, roles, sites, until });

impl Login {
    pub const fn id(&self) -> u64 {
        id_of(&self.hash)
    }
}

const fn id_of(hash: &[u8; 32]) -> u64 {
    let [a, b, c, d, e, f, g, h, ..] = *hash;
    u64::from_be_bytes([a, b, c, d, e, f, g, h])
}

/// A user's session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Session {
    pub tenant: TenantId,
    pub name: String,
    pub at: Timestamp,
    pub login: Login,
}

record!(Session { tenant, name, at, login });

wardmesh_common::closed_set! {
    pub enum SignInMethod { Password = "password", Oidc = "oidc", Token = "token" }
}

impl Session {
    /// `token`, `oidc` or `password`.
    pub fn method(&self) -> SignInMethod {
        match self.login.token {
            Some(_) => SignInMethod::Token,
            None if self.name.starts_with("oidc:") => SignInMethod::Oidc,
            None => SignInMethod::Password,
        }
    }

    /// The ID in the API.
    pub fn id(&self) -> String {
        format!("ses_{:016x}", self.login.id())
    }
}

impl Entity for Session {
    type Key = u64;
    const KIND: u8 = 170;

    fn key(&self) -> u64 {
        self.login.id()
    }
}

impl Removable for Session {}

pub(in crate::state) const SIGN_IN: Handler<Login> = Handler {
    apply: |state, call, login| state.sign_in(call, login),
    // `sign_in` writes the entry, because the method follows from the name.
    audit: None,
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const SIGN_OUT: Handler<u64> = Handler {
    apply: |state, call, id| match state.tables.sessions.get_mut(id) {
        Some(session) if session.tenant == *call.actor.tenant => {
            // In the past by every node's clock.
            session.login.until = Timestamp::EPOCH;
            Receipt::Accepted
        }
        _ => Receipt::NotFound,
    },
    audit: Some(|id| ("sign-out", format!("ses_{id:016x}"), String::new())),
    scope: |_| Scope::Tenant,
};

impl State {
    /// The session of a cookie's hash. It may have ended.
    pub fn session(&self, hash: &[u8; 32]) -> Option<&Session> {
        self.tables.sessions.get(&id_of(hash)).filter(|session| session.login.hash == *hash)
    }

    /// The sessions of all tenants by ID, ended ones included.
    pub fn sessions(&self) -> impl Iterator<Item = &Session> {
        self.tables.sessions.keys().filter_map(|id| self.tables.sessions.get(id))
    }

    /// Ends the sessions of all tenants.
    pub fn end_sessions(&mut self) {
        self.tables.sessions.update(&|_| true, &mut |row| row.login.until = Timestamp::EPOCH);
    }

    fn sign_in(&mut self, call: &Call<'_>, login: &Login) -> Receipt {
        let (tenant, name, now) = (call.actor.tenant, call.actor.by, self.core.at);
        if self.tables.sessions.get(&login.id()).is_some() {
            return Receipt::Refused("This session already exists.".to_owned());
        }
        let is_old =
            |session: &Session| now.since(session.at).max(session.at.since(now)) >= KEPT_MIN;
        let certain = self.times().earlier();
        let ended =
            self.sessions().filter(|session| session.login.until <= certain && is_old(session));
        let ended: Vec<_> = ended.map(Entity::key).collect();
        self.tables.sessions.remove(ended);

        let of_tenant = || self.sessions().filter(|session| session.tenant == *tenant);
        let of_user = || {
            of_tenant().filter(|session| session.name == name && session.login.token == login.token)
        };
        if of_user().count() >= USER_SESSIONS_MAX {
            let oldest =
                of_user().filter(|session| is_old(session)).min_by_key(|session| session.at);
            let Some(oldest) = oldest.map(Entity::key) else {
                return Receipt::Refused(format!(
                    "The limit of {USER_SESSIONS_MAX} sign-ins an hour is reached for '{name}'."
                ));
            };
            self.tables.sessions.remove([oldest]);
        } else if of_tenant().count() >= SESSIONS_MAX {
            return Receipt::Refused(format!("The limit of {SESSIONS_MAX} sessions is reached."));
        }
        let session = Session {
            tenant: tenant.clone(),
            name: name.to_owned(),
            at: now,
            login: login.clone(),
        };
        let method = match session.method() {
            SignInMethod::Password if !self.is_v4_or_later() => SignInMethod::Oidc,
            method => method,
        };
        let roles: Vec<_> = login.roles.iter().map(|role| role.as_str()).collect();
        let detail = format!("by {method} as {} until {}", roles.join(", "), login.until);
        self.append_audit(
            call.entry.at,
            (tenant, name, call.actor.reason),
            ("sign-in", session.id(), detail),
        );
        self.tables.sessions.insert(session);
        Receipt::Accepted
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::intents::Intent;
    use crate::state::testkit::Fleet;

    fn sign_in(fleet: &mut Fleet, user: u8, number: usize) -> bool {
        let mut hash = [user; 32];
        hash[..8].copy_from_slice(&(number as u64).to_be_bytes());
        let (token, until) = (Some([user; 32]), fleet.now.plus(8 * KEPT_MIN));
        let login = Login { hash, token, roles: vec![Role::Viewer], sites: None, until };
        fleet.decide(Intent::SignIn(login)) == Receipt::Accepted
    }

    #[test]
    fn sessions_are_bounded_and_survive_a_restart() {
        let mut fleet = Fleet::at(&["north"]);
        assert!((0..USER_SESSIONS_MAX).all(|number| sign_in(&mut fleet, 1, number)));
        assert!(!sign_in(&mut fleet, 1, 1_000), "the user's limit");
        assert!((USER_SESSIONS_MAX..SESSIONS_MAX).all(|number| sign_in(&mut fleet, 2, number)));
        assert!(!sign_in(&mut fleet, 3, 1_000), "the tenant's limit");

        fleet.restart();
        fleet.now = fleet.now.plus(KEPT_MIN);
        assert!(sign_in(&mut fleet, 1, 1_000));
        let ids: Vec<_> = fleet.state.sessions().map(Entity::key).collect();
        assert_eq!((ids.len(), ids[0]), (SESSIONS_MAX, 1), "the oldest made room");

        fleet.now = fleet.now.plus(9 * KEPT_MIN);
        assert!(sign_in(&mut fleet, 3, 1_001));
        assert_eq!(fleet.state.sessions().count(), 1);
    }
}
