//! How sensors get in by themselves: the tokens that admit them, and the keys that they were certified with.
//!
//! The registry decides who is served, and a certificate only says who asks: so that taking something back holds at
//! once, and needs no list of revoked certificates.

use std::time::Duration;

use wardmesh_common::id::{SensorId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_common::tls::key::Fingerprint;
use wardmesh_common::wire::message::Reason;

use super::registry::Enrol;
pub use super::sensors::Certification;
use super::sensors::Sensor;
use crate::correlate::Contest;
use crate::state::actor::{Actor, Handler, Scope, Scoped};
use crate::state::receipt::{Admitted, Receipt};
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;
use crate::state::storage::text::clipped;
use crate::state::{Entry, State};

/// Tokens of all tenants that are remembered: as many as sensors may be; what has ended makes room.
const TOKENS_MAX: usize = 16_384;

/// How long after the end of its certificate a sensor still gets another by its key: a ward that was closed for a
/// season comes back by itself.
pub const GRACE: Duration = Duration::from_hours(90 * 24);

/// Whom a token admits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invite {
    /// Where the sensors stand.
    pub site: SiteId,
    /// Their name for people; empty where each machine's own is to be taken.
    pub name: String,
    /// The public half of the token's key (Ed25519).
    pub key: [u8; 32],
    /// Until when, by the leader's time.
    pub until: Timestamp,
    /// How many.
    pub uses: u32,
    /// The sensor whose place the one that comes takes, with all that is known of it.
    pub replaces: Option<SensorId>,
    /// Whether somebody has to approve each.
    pub approval: bool,
}

record!(Invite { site, name, key, until, uses, replaces, approval });

impl Invite {
    /// What it comes to where there is no such site, or none that whoever asks may know of.
    #[must_use]
    pub fn without_site(&self) -> Receipt {
        refused(format!("there is no site {}: define it first", self.site))
    }
}

/// A token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Token {
    /// The log index of the decision, which names it.
    pub number: u64,
    /// Whose sensors it admits.
    pub tenant: TenantId,
    /// Whom.
    pub invite: Invite,
    /// How many it has admitted.
    pub used: u32,
    /// Who made it.
    pub by: String,
    /// The leader's time when it was made.
    pub at: Timestamp,
    /// Somebody took it back.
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

impl Token {
    /// What has become of it: `open`, `spent`, `expired` or `withdrawn`.
    #[must_use]
    pub fn state(&self, now: Timestamp) -> &'static str {
        match () {
            () if self.withdrawn => "withdrawn",
            () if self.used >= self.invite.uses => "spent",
            () if now >= self.invite.until => "expired",
            () => "open",
        }
    }
}

/// Somebody has a token, and a key to be certified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Redeem {
    /// The token.
    pub token: u64,
    /// The key.
    pub key: Fingerprint,
    /// The UUID that it gets where it is a new one; drawn by the node.
    pub sensor: SensorId,
    /// The machine's name.
    pub name: String,
}

record!(Redeem { token, key, sensor, name });

/// A sensor has a new key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rekey {
    /// Which one.
    pub sensor: SensorId,
    /// The key that it is known by.
    pub from: Fingerprint,
    /// The new one.
    pub to: Fingerprint,
}

record!(Rekey { sensor, from, to });

impl Sensor {
    /// Why who presents a key of this certificate is not served, if that is so. Certificates from elsewhere are known by
    /// their name alone.
    #[must_use]
    pub fn refusal(&self, key: Option<Fingerprint>) -> Option<(Reason, String)> {
        let id = self.id;
        if self.revoked_at.is_some() {
            return Some((Reason::Revoked, format!("sensor {id} was revoked")));
        }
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
    apply: |state, call, sensor| state.confine(call.actor.tenant, *sensor, true),
    audit: Some(|sensor| ("quarantine", sensor.to_string(), String::new())),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const APPROVE: Handler<SensorId> = Handler {
    apply: |state, call, sensor| state.confine(call.actor.tenant, *sensor, false),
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
        if !self.tables.tokens.admit(token, TOKENS_MAX, |known| known.state(at) != "open") {
            return refused(format!(
                "the limit of {TOKENS_MAX} open enrolment tokens, a quarter of it per tenant, is reached: revoke unused ones"
            ));
        }
        Receipt::Accepted
    }

    /// Takes a token back; who it admitted stays.
    pub(in crate::state) fn withdraw(&mut self, tenant: &TenantId, number: u64) -> Receipt {
        match self.tables.tokens.get_mut(&number).filter(|token| token.tenant == *tenant) {
            None => Receipt::NotFound,
            Some(token) => {
                token.withdrawn = true;
                Receipt::Accepted
            }
        }
    }

    /// Admits who has a token. The same key again gets the same answer, since the first one may have been lost; another one
    /// does not take a place that is taken, and whoever runs the sensors learns of it.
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
            "open" => {}
            "spent" => {
                let latest = admitted.last().map(|sensor| sensor.id);
                self.contest(latest, at);
                return refused("the token has admitted another machine: make another one");
            }
            state => return refused(format!("the token is {state}: make another one")),
        }
        let receipt = match token.invite.replaces {
            Some(replaced) => self.succeed(&token, replaced, redeem.key),
            None => self.admit(&token, redeem),
        };
        if let (Receipt::Admitted(_), Some(token)) =
            (&receipt, self.tables.tokens.get_mut(&redeem.token))
        {
            token.used = token.used.saturating_add(1);
        }
        receipt
    }

    /// The sensors that a token admitted, the first one first.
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

    /// Gives a sensor's place to another machine.
    fn succeed(&mut self, token: &Token, replaced: SensorId, key: Fingerprint) -> Receipt {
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

    /// Notes that somebody else tried the token of a sensor.
    fn contest(&mut self, sensor: Option<SensorId>, at: Timestamp) {
        let Some(sensor) = sensor.and_then(|id| self.tables.sensors.get_mut(&id)) else { return };
        let known = sensor.contested.unwrap_or(Contest { first_at: at, last_at: at, count: 0 });
        let count = known.count.saturating_add(1);
        sensor.contested = Some(Contest { last_at: at, count, ..known });
    }

    /// Notes a sensor's new key. Asked again with the same, it says the same.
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

    /// Puts a sensor in quarantine, or lets it out.
    pub(in crate::state) fn confine(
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
            // Who approves it has looked into that.
            sensor.cloned = None;
        }
        Receipt::Accepted
    }

    /// A tenant's tokens in the order in which they were made, ended ones included.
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
