//! What a suppression can name since apply version 4: a start, a group of hosts and a destination.

use std::net::IpAddr;

use ipnet::IpNet;
use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_common::time::Timestamp;

use super::expectations::{TARGET, TARGET_SEPARATOR};
use super::findings::Finding;
use super::suppressions::{Scope, Suppress, Suppression};
use crate::correlate::DEVICES_MAX;
use crate::state::State;
use crate::state::actor::{self, Call, Handler};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};

/// The end of a suppression that has none: the year 2500.
pub const NEVER: Timestamp = Timestamp::from_parts(16_725_225_600, 0);

pub const HOSTS_MAX: usize = 256;

/// A finding must match these as well as the suppression's scope.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Terms {
    pub from: Option<Timestamp>,
    /// All of the finding's devices have an address in one of these.
    pub hosts: Vec<IpNet>,
    /// All of the finding's targets are in this prefix, or under this domain in lower case.
    pub target: Option<String>,
}

record!(Terms { from, hosts, target });

#[derive(Clone, Debug)]
pub(in crate::state) struct SuppressionTerms {
    tenant: TenantId,
    number: u64,
    terms: Terms,
}

record!(SuppressionTerms { tenant, number, terms });

impl Entity for SuppressionTerms {
    type Key = (TenantId, u64);
    const KIND: u8 = 201;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.number)
    }
}

impl Removable for SuppressionTerms {}

pub(in crate::state) const SUPPRESS: Handler<(Suppress, Terms)> = Handler {
    apply: State::suppress_with_terms,
    audit: Some(|(what, Terms { from, hosts, target })| {
        let terms = from.map(|from| format!("from={from}")).into_iter();
        let terms = terms.chain(hosts.iter().map(|host| format!("host={host}")));
        let terms = terms.chain(target.iter().map(|target| format!("target={target}")));
        ("suppress", String::new(), Vec::from_iter(terms.chain([what.summary()])).join(" "))
    }),
    scope: |(what, _)| actor::Scope::Sites(what.scope.site.as_slice().to_vec()),
};

impl State {
    fn suppress_with_terms(
        &mut self,
        call: &mut Call<'_>,
        (what, terms): &(Suppress, Terms),
    ) -> Receipt {
        let is_bounded =
            what.scope.is_bounded() || !terms.hosts.is_empty() || terms.target.is_some();
        if !is_bounded || terms.hosts.len() > HOSTS_MAX {
            return Receipt::Refused(format!(
                "name a rule, a site, a target or 1 to {HOSTS_MAX} hosts"
            ));
        }
        let tenant = call.actor.tenant;
        if what.scope.site.as_ref().is_some_and(|site| self.site(tenant, site).is_none()) {
            return Receipt::NotFound;
        }
        let receipt = self.admit_suppression(call.entry, &call.actor, what);
        if receipt == Receipt::Accepted {
            let keys = self.tables.suppression_terms.keys();
            let evicted: Vec<_> =
                keys.filter(|key| self.tables.suppressions.get(key).is_none()).cloned().collect();
            self.tables.suppression_terms.remove(evicted);
            let row = SuppressionTerms {
                tenant: tenant.clone(),
                number: call.entry.index,
                terms: terms.clone(),
            };
            self.tables.suppression_terms.insert(row);
        }
        receipt
    }

    pub fn terms_of(&self, suppression: &Suppression) -> Option<&Terms> {
        let table = Some(&self.tables.suppression_terms).filter(|table| table.len() > 0)?;
        table.get(&suppression.key()).map(|row| &row.terms)
    }

    /// Whether a suppression has started and not ended.
    pub fn is_in_force(&self, suppression: &Suppression) -> bool {
        suppression.what.until > self.core.at
            && self.terms_of(suppression).is_none_or(|terms| terms.from <= Some(self.core.at))
    }

    /// Whether a scope and its terms cover a finding, at any time.
    pub fn covers(&self, (scope, terms): (&Scope, Option<&Terms>), finding: &Finding) -> bool {
        self.hides(scope, finding)
            && terms.is_none_or(|Terms { hosts, target, .. }| {
                (hosts.is_empty() || self.is_about_hosts(finding, hosts))
                    && target.as_ref().is_none_or(|target| self.is_about_target(finding, target))
            })
    }

    /// A finding names only its latest devices, so one with more is never covered.
    fn is_about_hosts(&self, finding: &Finding, hosts: &[IpNet]) -> bool {
        (1..DEVICES_MAX).contains(&finding.devices.len())
            && finding.devices.iter().all(|id| self.is_within(&finding.cause.tenant, *id, hosts))
    }

    fn is_about_target(&self, finding: &Finding, wanted: &str) -> bool {
        let is_wanted = |target: &str| match wanted.parse::<IpNet>() {
            Ok(prefix) => {
                target.parse().is_ok_and(|ip: IpAddr| prefix.contains(&ip))
                    || target
                        .parse()
                        .is_ok_and(|id| self.is_within(&finding.cause.tenant, id, &[prefix]))
            }
            Err(_) => target
                .strip_suffix(wanted)
                .is_some_and(|rest| rest.is_empty() || rest.ends_with('.')),
        };
        finding.detail.get(TARGET).is_some_and(|all| all.split(TARGET_SEPARATOR).all(is_wanted))
    }

    /// Whether a device's latest IPv4 or IPv6 address is in one of the prefixes.
    fn is_within(&self, tenant: &TenantId, id: DeviceId, prefixes: &[IpNet]) -> bool {
        let Some(device) = self.shown_device(tenant, id) else {
            return false;
        };
        let latest = |is_ipv4| {
            device
                .ips
                .iter()
                .filter(|one| one.ip.is_ipv4() == is_ipv4)
                .max_by_key(|one| one.last_seen)
        };
        [true, false]
            .into_iter()
            .filter_map(latest)
            .any(|own| prefixes.iter().any(|prefix| prefix.contains(&own.ip)))
    }
}
