//! Policies of apply version 1, which name services but no peers. One that is set again moves to `segmentation`.

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;

use crate::mud::Allowed;
use crate::state::State;
use crate::state::actor::{Actor, Handler, Scope};
use crate::state::inventory::devices::{Device, ServiceSeen};
use crate::state::inventory::evidence::Field;
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};
use crate::state::storage::text::{clipped, clipped_to};

/// Policies of all tenants.
pub(crate) const POLICIES_MAX: usize = 4_096;

/// Services of one policy.
pub(crate) const ALLOWED_MAX: usize = 1_024;

/// Bytes of a policy's name and of what it applies to.
pub const NAME_LENGTH_MAX: usize = 80;

record!(Allowed { protocol, port, outside });

/// What some devices may do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Policy {
    /// Its name.
    pub name: String,
    /// The devices that have all of these values, in any case; nobody where none is named.
    pub applies: Vec<(Field, String)>,
    /// The services that they may take part in; none takes the policy away.
    pub allowed: Vec<Allowed>,
}

record!(Policy { name, applies, allowed });

impl Policy {
    fn told(&self) -> String {
        let applies = self.applies.iter().map(|(field, value)| format!("{field}={value}"));
        let applies = applies.collect::<Vec<_>>().join(" ");
        format!("{} for {applies}: {} services", self.name, self.allowed.len())
    }

    /// Whether it is about a device.
    #[must_use]
    pub fn covers(&self, device: &Device) -> bool {
        let is = |(field, wanted): &(Field, String)| device.has_value(*field, wanted);
        !self.allowed.is_empty() && !self.applies.is_empty() && self.applies.iter().all(is)
    }

    /// Whether a device of it may take part in a service. An address is leased and resolved by any.
    #[must_use]
    pub fn allows(&self, service: &ServiceSeen) -> bool {
        let ServiceSeen { transport, port, outside, .. } = *service;
        let is_basic = !outside
            && service.protocol.as_deref().is_some_and(|protocol| {
                matches!(protocol, "arp" | "dhcp" | "dhcpv6" | "dns" | "icmp" | "ndp")
            });
        is_basic || self.allowed.iter().any(|allowed| allowed.covers(transport, port, outside))
    }
}

/// A policy that somebody set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PolicySet {
    /// For whose devices.
    pub tenant: TenantId,
    /// The policy.
    pub policy: Policy,
    /// Who set it.
    pub by: String,
    /// The leader's time.
    pub at: Timestamp,
}

record!(PolicySet { tenant, policy, by, at });

impl Removable for PolicySet {}

impl Entity for PolicySet {
    type Key = (TenantId, String);
    const KIND: u8 = 18;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.policy.name.clone())
    }
}

pub(in crate::state) const SET: Handler<Policy> = Handler {
    apply: |state, call, policy| state.set_policy(&call.actor, policy),
    audit: Some(|policy| ("policy", policy.name.clone(), policy.told())),
    scope: |_| Scope::Tenant,
};

impl State {
    pub(in crate::state) fn set_policy(&mut self, actor: &Actor<'_>, policy: &Policy) -> Receipt {
        let key = (actor.tenant.clone(), policy.name.clone());
        let is_new = self.tables.policies.get(&key).is_none();
        let name = &policy.name;
        if is_new && policy.allowed.is_empty() {
            return Receipt::Refused(format!("policy '{name}' not found"));
        }
        if is_new && self.tables.policies.len() >= POLICIES_MAX {
            return Receipt::Refused(format!(
                "cannot create policy '{name}': the limit of {POLICIES_MAX} is reached"
            ));
        }
        if policy.allowed.len() > ALLOWED_MAX {
            return Receipt::Refused(format!(
                "policy '{name}' exceeds the limit of {ALLOWED_MAX} services"
            ));
        }
        if !(1..=NAME_LENGTH_MAX).contains(&name.len()) {
            return Receipt::Refused(format!(
                "a policy name must have 1 to {NAME_LENGTH_MAX} bytes"
            ));
        }
        self.recheck_devices();
        if policy.allowed.is_empty() && !self.is_v1() {
            self.tables.policies.remove([key]);
            return Receipt::Accepted;
        }
        let applies = policy.applies.iter();
        let applies = applies.map(|(field, value)| (*field, clipped_to(value, 256).to_owned()));
        let policy = Policy { applies: applies.collect(), ..policy.clone() };
        let (tenant, at) = (actor.tenant.clone(), self.core.at);
        let by = clipped(actor.by).to_owned();
        self.tables.policies.insert(PolicySet { tenant, policy, by, at });
        Receipt::Accepted
    }

    /// A tenant's policies in the order of their names.
    pub fn policies(&self, tenant: &TenantId) -> impl Iterator<Item = &PolicySet> {
        let all = self.tables.policies.keys().filter_map(|key| self.tables.policies.get(key));
        let tenant = tenant.clone();
        all.filter(move |one| one.tenant == tenant && !one.policy.allowed.is_empty())
    }

    /// What a device does that its policies do not allow.
    #[must_use]
    pub fn violations<'a>(&'a self, device: &'a Device) -> Vec<&'a ServiceSeen> {
        if self.tables.policies.len() == 0 {
            return Vec::new();
        }
        let all = self.policies(&device.tenant).map(|one| &one.policy);
        let policies: Vec<_> = all.filter(|policy| policy.covers(device)).collect();
        if policies.is_empty() || self.is_monitored(device) {
            return Vec::new();
        }
        let is_allowed =
            |service: &ServiceSeen| policies.iter().any(|policy| policy.allows(service));
        device.services.iter().filter(|service| !is_allowed(service)).collect()
    }
}
