//! Who may ask the API beside the administrator of the founding: whoever has a token, for what its role may, until it ends.
//!
//! Of a token only the hash is kept; it is long and random, so that one round is enough.

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use crate::state::actor::{Actor, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, words};
use crate::state::storage::table::Entity;
use crate::state::storage::text::clipped;
use crate::state::{Entry, State};

/// Credentials of all tenants; those that ended make room.
pub const CREDENTIALS_MAX: usize = 4_096;

/// What somebody is trusted with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// Sees what was seen and found.
    Viewer,
    /// Deals with findings and looks for signs of attacks.
    Analyst,
    /// Says what devices are, and how much depends on them.
    ClinicalEngineer,
    /// Says what devices may do.
    NetworkEngineer,
    /// Runs sensors and nodes.
    Operator,
    /// Reads who did what.
    Auditor,
    /// May do all of it, and says who else may.
    Admin,
}

wardmesh_common::words_in_json!(Role);

words!(Role {
    Viewer => "viewer",
    Analyst => "analyst",
    ClinicalEngineer => "clinical-engineer",
    NetworkEngineer => "network-engineer",
    Operator => "operator",
    Auditor => "auditor",
    Admin => "admin",
});

/// What somebody with a token may.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Grant {
    /// SHA-256 of the token.
    pub hash: [u8; 32],
    /// As what.
    pub role: Role,
    /// At these sites alone, in order; at all where none is named.
    pub sites: Vec<SiteId>,
    /// Who has it: a person, a program.
    pub name: String,
    /// Until when (the leader's time).
    pub until: Timestamp,
}

record!(Grant { hash, role, sites, name, until });

impl Grant {
    /// Names it: the first bytes of the hash, which say nothing of the token.
    #[must_use]
    pub fn id(&self) -> u64 {
        let [a, b, c, d, e, f, g, h, ..] = self.hash;
        u64::from_be_bytes([a, b, c, d, e, f, g, h])
    }

    fn told(&self) -> String {
        let sites: Vec<_> = self.sites.iter().map(SiteId::as_str).collect();
        let sites = if sites.is_empty() { "all sites".to_owned() } else { sites.join(", ") };
        format!("{} for {} at {sites} until {}", self.role, self.name, self.until)
    }
}

/// A token that was given to somebody.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Credential {
    /// Whose data it opens.
    pub tenant: TenantId,
    /// What it is good for.
    pub grant: Grant,
    /// Who gave it.
    pub by: String,
    /// The leader's time.
    pub at: Timestamp,
    /// When it was taken back.
    pub revoked_at: Option<Timestamp>,
    /// When it was used last, to an hour.
    pub used_at: Option<Timestamp>,
}

record!(Credential { tenant, grant, by, at, revoked_at, used_at });

impl Entity for Credential {
    type Key = u64;
    const KIND: u8 = 40;

    fn key(&self) -> u64 {
        self.grant.id()
    }
}

impl Credential {
    /// Whether it opens anything at a time.
    #[must_use]
    pub fn holds(&self, now: Timestamp) -> bool {
        self.revoked_at.is_none() && now < self.grant.until
    }
}

pub(in crate::state) const GRANT: Handler<Grant> = Handler {
    apply: |state, call, grant| state.grant(call.entry, &call.actor, grant),
    audit: Some(|grant| ("grant", format!("crd_{:016x}", grant.id()), grant.told())),
    scope: |grant| Scope::Sites(grant.sites.clone()),
};

pub(in crate::state) const RESCIND: Handler<u64> = Handler {
    apply: |state, call, id| state.rescind(call.actor.tenant, *id),
    audit: Some(|id| ("rescind", format!("crd_{id:016x}"), String::new())),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const USE: Handler<u64> =
    Handler { apply: |state, _, id| state.note_use(*id), audit: None, scope: |_| Scope::Tenant };

impl State {
    pub(in crate::state) fn grant(
        &mut self,
        entry: &Entry,
        actor: &Actor<'_>,
        grant: &Grant,
    ) -> Receipt {
        let tenant = actor.tenant;
        if let Some(site) = grant.sites.iter().find(|site| self.site(tenant, site).is_none()) {
            return Receipt::Refused(format!("tenant {tenant} has no site {site}"));
        }
        if self.tables.credentials.get(&grant.id()).is_some() {
            return Receipt::Refused("this API token already exists".to_owned());
        }
        let credential = Credential {
            tenant: tenant.clone(),
            grant: Grant { name: clipped(&grant.name).to_owned(), ..grant.clone() },
            by: clipped(actor.by).to_owned(),
            at: entry.at,
            revoked_at: None,
            used_at: None,
        };
        let certain = self.times().earlier();
        let has_ended = |known: &Credential| !known.holds(certain);
        if !self.tables.credentials.admit(credential, CREDENTIALS_MAX, has_ended) {
            let most = format!(
                "cannot create the API token: the limit of {CREDENTIALS_MAX}, a quarter of it per tenant, is reached"
            );
            return Receipt::Refused(most);
        }
        Receipt::Accepted
    }

    /// Takes a token back.
    pub(in crate::state) fn rescind(&mut self, tenant: &TenantId, id: u64) -> Receipt {
        let at = self.core.at;
        let known = self.tables.credentials.get_mut(&id).filter(|known| known.tenant == *tenant);
        let Some(known) = known else { return Receipt::NotFound };
        known.revoked_at.get_or_insert(at);
        Receipt::Accepted
    }

    /// Remembers that a token was used.
    pub(in crate::state) fn note_use(&mut self, id: u64) -> Receipt {
        let at = self.core.at;
        let Some(known) = self.tables.credentials.get_mut(&id) else { return Receipt::NotFound };
        known.used_at = Some(at);
        Receipt::Done
    }

    /// The credential of a token, whoever's it is, by the token's hash; it may have ended.
    #[must_use]
    pub fn credential(&self, hash: &[u8; 32]) -> Option<&Credential> {
        let [a, b, c, d, e, f, g, h, ..] = *hash;
        let known = self.tables.credentials.get(&u64::from_be_bytes([a, b, c, d, e, f, g, h]))?;
        (known.grant.hash == *hash).then_some(known)
    }

    /// All tenants' credentials in the order of their ids, ended ones included.
    pub fn credentials(&self) -> impl Iterator<Item = &Credential> {
        let all = self.tables.credentials.keys();
        all.filter_map(|id| self.tables.credentials.get(id))
    }
}
