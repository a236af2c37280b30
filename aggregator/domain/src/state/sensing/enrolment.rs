//! Sensor self-enrolment: enrolment tokens, key renewal and quarantine.
//!
//! A certificate only authenticates a sensor; the sensor's row in the replicated state authorises
//! it. Revocation therefore stops its batches at once and needs no certificate revocation list.

use std::time::Duration;

use wardmesh_common::id::{SensorId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_common::tls::key::Fingerprint;
use wardmesh_common::wire::message::Reason;

use crate::correlate::Contest;
use crate::state::actor::{Actor, Handler, Scope, Scoped};
use crate::state::receipt::{Admitted, Receipt};
use crate::state::sensing::registry::Enrol;
pub use crate::state::sensing::sensors::Certification;
use crate::state::sensing::sensors::Sensor;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;
use crate::state::storage::text::clipped;
use crate::state::{Entry, State};

/// Maximum number of stored tokens across all tenants, equal to the sensor limit. In a full table,
/// a new token replaces a spent, expired or revoked one, and is refused if there is none.
const TOKENS_MAX: usize = 16_384;

/// How long after its certificate expires a sensor can still renew with its key, so that a ward
/// that was closed for a season reconnects without help.
pub const GRACE: Duration = Duration::from_hours(90 * 24);

/// The terms of an enrolment token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invite {
    /// The site at which the sensors are enrolled.
    pub site: SiteId,
    /// The sensors' display name. If empty, each sensor takes its machine's name.
    pub name: String,
    /// The public half of the token's key (Ed25519).
    pub key: [u8; 32],
    /// The token's expiry, by the leader's clock.
    pub until: Timestamp,
    /// The number of sensors that the token may enrol.
    pub uses: u32,
    /// An existing sensor whose id and history the enrolling machine takes over.
    pub replaces: Option<SensorId>,
    /// Whether each enrolled sensor stays in quarantine until an operator approves it.
    pub approval: bool,
}

record!(Invite { site, name, key, until, uses, replaces, approval });

impl Invite {
    /// The refusal for a site that does not exist or is outside the caller's scope.
    #[must_use]
    pub fn without_site(&self) -> Receipt {
        refused(format!("there is no site {}: define it first", self.site))
    }
}

/// An enrolment token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Token {
    /// The token's id: the index of the log entry that created it.
    pub number: u64,
    /// The tenant of the sensors that it enrols.
    pub tenant: TenantId,
    /// The token's terms.
    pub invite: Invite,
    /// The number of machines that the token has enrolled. Retries do not count.
    pub used: u32,
    /// The token's creator.
    pub by: String,
    /// The leader's time when the token was created.
    pub at: Timestamp,
    /// Whether the token was revoked.
    pub withdrawn: bool,
}

record!(Token { number, tenant, invite, used, by, at, withdrawn });

impl Scoped for Token {
    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn sites(&self) -> &[SiteId] {
        std::slice::from_ref(&self.invite.site)
    }
}

impl Entity for Token {
    type Key = u64;
    const KIND: u8 = 30;

    fn key(&self) -> u64 {
        self.number
    }
}

wardmesh_common::closed_set! {
    pub enum TokenState {
        Open = "open",
        Spent = "spent",
        Expired = "expired",
        Withdrawn = "withdrawn",
    }
}

impl Token {
    #[must_use]
    pub fn state(&self, now: Timestamp) -> TokenState {
        match () {
            () if self.withdrawn => TokenState::Withdrawn,
            () if self.used >= self.invite.uses => TokenState::Spent,
            () if now >= self.invite.until => TokenState::Expired,
            () => TokenState::Open,
        }
    }
}

/// A request to enrol a machine's key with a token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Redeem {
    /// The token's number.
    pub token: u64,
    /// The fingerprint of the key to certify.
    pub key: Fingerprint,
    /// A UUID that the node generated for the new sensor. Unused if the token replaces a sensor.
    pub sensor: SensorId,
    /// The machine's name.
    pub name: String,
}

record!(Redeem { token, key, sensor, name });

/// A request to replace a sensor's key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rekey {
    /// The sensor.
    pub sensor: SensorId,
    /// The key with which the sensor authenticated.
    pub from: Fingerprint,
    /// The new key.
    pub to: Fingerprint,
}

record!(Rekey { sensor, from, to });

impl Sensor {
    /// The reason to refuse a connection that presents `key` for this sensor, if any: revocation, a
    /// key that is neither the current nor the previous one, or quarantine.
    ///
    /// The key is not checked for a sensor whose certificates are issued externally.
    #[must_use]
    pub fn refusal(&self, key: Option<Fingerprint>) -> Option<(Reason, String)> {
        match self.revoked_at {
            Some(_) => Some((Reason::Revoked, format!("sensor {} was revoked", self.id))),
            None => self.key_refusal(key),
        }
    }

    /// The same apart from a revocation.
    pub(super) fn key_refusal(&self, key: Option<Fingerprint>) -> Option<(Reason, String)> {
        let id = self.id;
        let is_own =
            |own: Certification| key == Some(own.key) || key == own.previous && key.is_some();
        if !self.certification.is_none_or(is_own) {
            let detail = format!(
                "sensor {id} has another key by now: enrol this machine as a sensor of its own"
            );
            return Some((Reason::OtherKey, detail));
        }
        self.quarantined_at.map(|_| {
            let detail = format!(
                "sensor {id} is in quarantine: 'wardmesh sensors approve {id}' lets it in, and nothing is lost until then"
            );
            (Reason::Quarantined, detail)
        })
    }

    fn admitted(&self) -> Receipt {
        let since = self.certification.map_or(self.enrolled_at, |own| own.since);
        let (sensor, site) = (self.id, self.site.clone());
        Receipt::Admitted(Admitted { sensor, tenant: self.tenant.clone(), site, since })
    }
}

fn refused(words: impl Into<String>) -> Receipt {
    Receipt::Refused(words.into())
}

pub(in crate::state) const INVITE: Handler<Invite> = Handler {
    apply: |state, call, invite| state.invite(call.entry, &call.actor, invite),
    audit: Some(|invite| ("invite", invite.site.to_string(), invite.name.clone())),
    scope: |invite| Scope::Sites(vec![invite.site.clone()]),
};

pub(in crate::state) const WITHDRAW: Handler<u64> = Handler {
    apply: |state, call, number| state.withdraw(call.actor.tenant, *number),
    audit: Some(|number| ("withdraw", number.to_string(), String::new())),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const REDEEM: Handler<Redeem> = Handler {
    apply: |state, _, redeem| state.redeem(redeem),
    audit: Some(|redeem| ("enrol", redeem.name.clone(), format!("token {}", redeem.token))),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const REKEY: Handler<Rekey> = Handler {
    apply: |state, call, rekey| state.rekey(call.actor.tenant, rekey),
    audit: Some(|rekey| ("renew", rekey.sensor.to_string(), String::new())),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const QUARANTINE: Handler<SensorId> = Handler {
    apply: |state, call, sensor| state.set_quarantine(call.actor.tenant, *sensor, true),
    audit: Some(|sensor| ("quarantine", sensor.to_string(), String::new())),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const APPROVE: Handler<SensorId> = Handler {
    apply: |state, call, sensor| state.set_quarantine(call.actor.tenant, *sensor, false),
    audit: Some(|sensor| ("approve", sensor.to_string(), String::new())),
    scope: |_| Scope::Tenant,
};

impl State {
    pub(in crate::state) fn invite(
        &mut self,
        entry: &Entry,
        actor: &Actor<'_>,
        invite: &Invite,
    ) -> Receipt {
        let (tenant, at) = (actor.tenant.clone(), entry.at);
        if self.tables.sites.get(&(tenant.clone(), invite.site.clone())).is_none() {
            return invite.without_site();
        }
        if let Some(refusal) = self.refuse_retired(&tenant, &invite.site) {
            return refusal;
        }
        if let Some(id) = invite.replaces {
            let known = self.sensor(id).filter(|sensor| sensor.tenant == tenant);
            if known.is_none_or(|sensor| sensor.revoked_at.is_some() || sensor.site != invite.site)
            {
                return refused(format!(
                    "{} has no sensor {id} that could be replaced",
                    invite.site
                ));
            }
        }
        let token = Token {
            number: entry.index,
            tenant,
            invite: Invite { name: clipped(&invite.name).to_owned(), ..invite.clone() },
            used: 0,
            by: clipped(actor.by).to_owned(),
            at,
            withdrawn: false,
        };
        if !self.tables.tokens.admit(token, TOKENS_MAX, |known| known.state(at) != TokenState::Open)
        {
            return refused(format!(
                "the limit of {TOKENS_MAX} open enrolment tokens is reached: revoke unused ones"
            ));
        }
        Receipt::Accepted
    }

    /// Revokes a token. Sensors that it has enrolled are unaffected.
    pub(in crate::state) fn withdraw(&mut self, tenant: &TenantId, number: u64) -> Receipt {
        match self.tables.tokens.get_mut(&number).filter(|token| token.tenant == *tenant) {
            None => Receipt::NotFound,
            Some(token) => {
                token.withdrawn = true;
                Receipt::Accepted
            }
        }
    }

    /// Enrols a machine that presents a token. Refuses an unknown, expired, revoked or spent token.
    ///
    /// A retry with an already enrolled key succeeds again unless its sensor was revoked, because
    /// the first reply may have been lost. Any other attempt with a spent token is recorded on the
    /// token's latest sensor, to alert the operator.
    pub(in crate::state) fn redeem(&mut self, redeem: &Redeem) -> Receipt {
        let at = self.core.at;
        let Some(token) = self.tables.tokens.get(&redeem.token).cloned() else {
            return refused("the token is not known here: make another one");
        };
        let admitted = self.admitted_by(token.number);
        if let Some(sensor) = admitted.iter().find(|sensor| sensor.is_known_by(redeem.key)) {
            return sensor.admitted();
        }
        match token.state(at) {
            TokenState::Open => {}
            TokenState::Spent => {
                let latest = admitted.last().map(|sensor| sensor.id);
                self.contest(latest, at);
                return refused("the token has admitted another machine: make another one");
            }
            state => return refused(format!("the token is {state}: make another one")),
        }
        let receipt = match token.invite.replaces {
            Some(replaced) => self.replace_sensor(&token, replaced, redeem.key),
            None => self.admit(&token, redeem),
        };
        if let (Receipt::Admitted(_), Some(token)) =
            (&receipt, self.tables.tokens.get_mut(&redeem.token))
        {
            token.used = token.used.saturating_add(1);
        }
        receipt
    }

    /// The sensors that a token enrolled and no later token replaced, in order of enrolment.
    fn admitted_by(&self, token: u64) -> Vec<&Sensor> {
        let of_token =
            |sensor: &&Sensor| sensor.certification.is_some_and(|own| own.token == token);
        let mut admitted: Vec<_> = self.tables.sensors.in_row_order().filter(of_token).collect();
        admitted.sort_by_key(|sensor| (sensor.enrolled_at, sensor.id));
        admitted
    }

    fn admit(&mut self, token: &Token, redeem: &Redeem) -> Receipt {
        let (at, id) = (self.core.at, redeem.sensor);
        if self.sensor(id).is_some() {
            return refused(format!("{id} was drawn twice: ask again"));
        }
        let name = if token.invite.name.is_empty() { &redeem.name } else { &token.invite.name };
        let (tenant, site) = (token.tenant.clone(), token.invite.site.clone());
        let enrol = Enrol { sensor: id, tenant, site, name: name.clone() };
        let receipt = self.enrol(&enrol);
        let (Receipt::Accepted, Some(sensor)) = (&receipt, self.tables.sensors.get_mut(&id)) else {
            return receipt;
        };
        sensor.certification = Some(Certification::of(token.number, redeem.key, at));
        sensor.quarantined_at = token.invite.approval.then_some(at);
        sensor.admitted()
    }

    /// Transfers an existing sensor's identity to the machine that holds `key`. Refuses a revoked
    /// sensor.
    fn replace_sensor(&mut self, token: &Token, replaced: SensorId, key: Fingerprint) -> Receipt {
        let at = self.core.at;
        let known = self.tables.sensors.get_mut(&replaced);
        let Some(sensor) = known.filter(|sensor| sensor.revoked_at.is_none()) else {
            return refused(format!("sensor {replaced} was revoked since"));
        };
        sensor.certification = Some(Certification::of(token.number, key, at));
        sensor.quarantined_at = token.invite.approval.then_some(at);
        sensor.cloned = None;
        sensor.admitted()
    }

    /// Records that another machine tried to redeem the spent token that enrolled `sensor`.
    fn contest(&mut self, sensor: Option<SensorId>, at: Timestamp) {
        let Some(sensor) = sensor.and_then(|id| self.tables.sensors.get_mut(&id)) else { return };
        let known = sensor.contested.unwrap_or(Contest { first_at: at, last_at: at, count: 0 });
        let count = known.count.saturating_add(1);
        sensor.contested = Some(Contest { last_at: at, count, ..known });
    }

    /// Records a sensor's new key. A retry with the same key gets the same receipt.
    ///
    /// Refuses a sensor that is unknown, fails [`Sensor::refusal`], is certified externally, or
    /// whose certificate expired more than [`GRACE`] ago.
    pub(in crate::state) fn rekey(&mut self, tenant: &TenantId, rekey: &Rekey) -> Receipt {
        let (id, at) = (rekey.sensor, self.core.at);
        let known = self.tables.sensors.get_mut(&id).filter(|sensor| sensor.tenant == *tenant);
        let Some(sensor) = known else { return refused(format!("sensor {id} is not enrolled")) };
        if let Some((_, detail)) = sensor.refusal(Some(rekey.from)) {
            return refused(detail);
        }
        let Some(own) = sensor.certification else {
            return refused(format!("sensor {id} has its certificate from elsewhere"));
        };
        if own.key == rekey.to {
            return sensor.admitted();
        }
        if at > own.until().plus(GRACE) {
            return refused(format!(
                "the certificate of sensor {id} ended too long ago: 'wardmesh token create --site {} --replace {id}'",
                sensor.site
            ));
        }
        let (key, previous) = (rekey.to, Some(rekey.from));
        sensor.certification = Some(Certification { key, previous, since: at, ..own });
        sensor.admitted()
    }

    /// Quarantines a sensor, or releases it if `confined` is false. Refuses a revoked sensor.
    pub(in crate::state) fn set_quarantine(
        &mut self,
        tenant: &TenantId,
        id: SensorId,
        confined: bool,
    ) -> Receipt {
        let at = self.core.at;
        let known = self.tables.sensors.get_mut(&id).filter(|sensor| sensor.tenant == *tenant);
        let Some(sensor) = known else { return Receipt::NotFound };
        if sensor.revoked_at.is_some() {
            return refused(format!("sensor {id} was revoked"));
        }
        sensor.quarantined_at = confined.then(|| sensor.quarantined_at.unwrap_or(at));
        if !confined {
            // Approval means that the operator has investigated any suspected clone.
            sensor.cloned = None;
        }
        Receipt::Accepted
    }

    /// A tenant's tokens in order of creation, including spent, expired and revoked ones.
    pub fn tokens(&self, tenant: &TenantId) -> impl DoubleEndedIterator<Item = &Token> {
        let all =
            self.tables.tokens.range((std::ops::Bound::Unbounded, std::ops::Bound::Unbounded));
        all.filter(move |token| token.tenant == *tenant)
    }

    /// A token by its number.
    #[must_use]
    pub fn token(&self, number: u64) -> Option<&Token> {
        self.tables.tokens.get(&number)
    }
}

impl Certification {
    const fn of(token: u64, key: Fingerprint, since: Timestamp) -> Self {
        Self { token, first: key, key, previous: None, since }
    }
}

impl Sensor {
    fn is_known_by(&self, key: Fingerprint) -> bool {
        let certified = self.certification.is_some_and(|own| own.first == key);
        certified && self.revoked_at.is_none()
    }
}
