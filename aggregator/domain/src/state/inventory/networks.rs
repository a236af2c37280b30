//! Site networks: the prefixes that operators configure, and those that DHCP and router advertisements show.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::plan::Plan;
use crate::state::actor::{Call, Handler, Scope, Scoped};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{Record, record};
use crate::state::storage::table::{Entity, Removable};
use crate::state::storage::text::TEXT_LENGTH_MAX;
use crate::state::{Feature, State};

/// Networks of all tenants. Learning stops at half of this, which leaves room for configured ones.
pub const NETWORKS_MAX: usize = 65_536;

/// A network is a blind spot if its last traffic is this much older than the last event of its site.
const BLIND_AFTER: Duration = Duration::from_hours(24);

/// The shortest IPv4 and IPv6 prefixes that are learned: a rogue DHCP server must not declare the internet local.
const LEARNED_LENGTH_MIN: (u8, u8) = (16, 48);

/// Whether a prefix is long enough to be a subnet or the range of one site.
pub(super) const fn is_specific(prefix: IpNet) -> bool {
    match prefix {
        IpNet::V4(prefix) => prefix.prefix_len() >= LEARNED_LENGTH_MIN.0,
        IpNet::V6(prefix) => prefix.prefix_len() >= LEARNED_LENGTH_MIN.1,
    }
}

impl Record for IpNet {
    fn write(&self, out: &mut Vec<u8>) {
        (self.addr(), self.prefix_len()).write(out);
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        Self::new(IpAddr::read(from)?, u8::read(from)?).ok()
    }
}

/// A prefix of a site.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Network {
    /// The site that owns it.
    pub site: SiteId,
    /// The prefix, without host bits.
    pub prefix: IpNet,
    /// A name; may be empty.
    pub name: String,
    /// The VLAN id.
    pub vlan: Option<u16>,
    /// A zone such as `clinical` or `guest`; may be empty.
    pub zone: String,
    /// Its addresses mean the same hosts at every site of the tenant.
    pub shared: bool,
}

record!(Network { site, prefix, name, vlan, zone, shared });

impl Network {
    /// A network without name, VLAN or zone.
    #[must_use]
    pub const fn new(site: SiteId, prefix: IpNet) -> Self {
        Self { site, prefix, name: String::new(), vlan: None, zone: String::new(), shared: false }
    }

    /// Whether its zone is that of medical equipment.
    pub fn is_clinical(&self) -> bool {
        self.zone.eq_ignore_ascii_case("clinical")
    }

    /// Whether its zone is that of patients and visitors.
    pub(crate) fn is_guest(&self) -> bool {
        self.zone.eq_ignore_ascii_case("guest")
    }

    /// Whether its zone gives its addresses to one host after another.
    pub fn is_pool(&self) -> bool {
        ["guest", "vpn"].iter().any(|pool| self.zone.eq_ignore_ascii_case(pool))
    }

    /// The reason why this network cannot be stored, if there is one.
    pub fn fault(&self) -> Option<String> {
        let prefix = self.prefix;
        if prefix != prefix.trunc() {
            return Some(format!("{prefix} has host bits set: the network is {}", prefix.trunc()));
        }
        if prefix.prefix_len() == 0 {
            return Some(format!("{prefix} would make every internet host a device"));
        }
        if let Some(vlan) = self.vlan.filter(|vlan| !(1..=4_094).contains(vlan)) {
            return Some(format!("VLAN {vlan} of {prefix} must be between 1 and 4094"));
        }
        (self.name.len().max(self.zone.len()) > TEXT_LENGTH_MAX).then(|| {
            format!("the name and zone of {prefix} may have at most {TEXT_LENGTH_MAX} bytes")
        })
    }
}

/// A stored network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SiteNetwork {
    /// The tenant of its site.
    pub tenant: TenantId,
    /// The network.
    pub network: Network,
    /// Set by an operator, and not learned from traffic.
    pub configured: bool,
    /// The latest traffic from one of its addresses (event time), to ten minutes.
    pub last_seen: Option<Timestamp>,
}

record!(SiteNetwork { tenant, network, configured, last_seen });

impl Entity for SiteNetwork {
    type Key = (TenantId, SiteId, IpNet);
    const KIND: u8 = 60;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.network.site.clone(), self.network.prefix)
    }
}

impl Removable for SiteNetwork {}

impl Scoped for SiteNetwork {
    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn sites(&self) -> &[SiteId] {
        std::slice::from_ref(&self.network.site)
    }
}

/// A change of networks, applied whole or not at all.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NetworkChange {
    /// Networks to create or replace.
    pub set: Vec<Network>,
    /// Networks to remove.
    pub remove: Vec<(SiteId, IpNet)>,
}

record!(NetworkChange { set, remove });

impl NetworkChange {
    fn sites(&self) -> BTreeSet<&SiteId> {
        let removed = self.remove.iter().map(|(site, _)| site);
        self.set.iter().map(|network| &network.site).chain(removed).collect()
    }

    fn summary(&self) -> String {
        let set = self.set.iter().map(|network| format!(" +{}", network.prefix));
        let all: String =
            set.chain(self.remove.iter().map(|(_, prefix)| format!(" -{prefix}"))).collect();
        format!("{} set, {} removed:{all}", self.set.len(), self.remove.len())
    }
}

pub(in crate::state) const CHANGE: Handler<NetworkChange> = Handler {
    apply: State::change_networks,
    audit: Some(|change| {
        let sites: Vec<_> = change.sites().into_iter().map(SiteId::as_str).collect();
        ("networks", sites.join(", "), change.summary())
    }),
    // A shared or public prefix changes what other sites see.
    scope: |change| match change.set.iter().any(Plan::spans_sites) {
        true => Scope::Tenant,
        false => Scope::Sites(change.sites().into_iter().cloned().collect()),
    },
};

impl State {
    fn change_networks(&mut self, call: &mut Call<'_>, change: &NetworkChange) -> Receipt {
        let tenant = call.actor.tenant;
        if let Some(site) =
            change.sites().into_iter().find(|site| self.site(tenant, site).is_none())
        {
            return Receipt::Refused(format!("site '{site}' not found"));
        }
        if let Some(fault) = change.set.iter().find_map(Network::fault) {
            return Receipt::Refused(fault);
        }
        let table = &mut self.tables.networks;
        let key = |site: &SiteId, prefix| (tenant.clone(), site.clone(), prefix);
        let removed: BTreeSet<_> =
            change.remove.iter().map(|(site, prefix)| key(site, *prefix)).collect();
        if removed.iter().any(|key| table.get(key).is_none()) {
            return Receipt::NotFound;
        }
        let set = change.set.iter().map(|network| key(&network.site, network.prefix));
        let added = set.filter(|key| table.get(key).is_none() || removed.contains(key)).count();
        if table.len() + added - removed.len() > NETWORKS_MAX {
            return Receipt::Refused(format!(
                "cannot add {added} networks: the limit is {NETWORKS_MAX}"
            ));
        }
        table.remove(removed);
        for network in change.set.iter().cloned() {
            let last_seen =
                table.get(&key(&network.site, network.prefix)).and_then(|row| row.last_seen);
            table.insert(SiteNetwork {
                tenant: tenant.clone(),
                network,
                configured: true,
                last_seen,
            });
        }
        self.rebuild_plan();
        if self.has(Feature::OneNetwork) {
            let set = change.set.iter().map(|network| network.prefix);
            self.follow_homes(
                call,
                &Vec::from_iter(set.chain(change.remove.iter().map(|one| one.1))),
            );
        }
        if change.set.iter().any(Network::is_guest) {
            self.forget_all_guests_names();
        }
        self.recheck_devices();
        Receipt::Accepted
    }

    /// Records a prefix that DHCP or a router advertisement shows to be local.
    pub(in crate::state) fn learn_network(
        &mut self,
        tenant: &TenantId,
        site: &SiteId,
        prefix: IpNet,
    ) {
        let network = Network::new(site.clone(), prefix.trunc());
        let row =
            SiteNetwork { tenant: tenant.clone(), network, configured: false, last_seen: None };
        let table = &mut self.tables.networks;
        if is_specific(prefix) && table.len() < NETWORKS_MAX / 2 && table.get(&row.key()).is_none()
        {
            Arc::make_mut(&mut self.plan).insert(&row);
            table.insert(row);
        }
    }

    /// Whether no sensor sees a configured network; `None` until the sweep that follows a change has finished.
    #[must_use]
    pub fn is_blind_spot(&self, row: &SiteNetwork) -> Option<bool> {
        let site = self.site(&row.tenant, &row.network.site);
        // Event time goes on from the site's last batch, so that an old capture counts from its replay.
        let latest = site
            .and_then(|site| Some(site.last_event?.plus(self.core.at.since(site.last_received?))));
        let now = latest.unwrap_or(self.core.at);
        let is_blind = row.configured
            && !self.is_site_retired(&row.tenant, &row.network.site)
            && row.last_seen.is_none_or(|seen| now.since(seen) > BLIND_AFTER);
        (!is_blind || self.core.recheck == 0).then_some(is_blind)
    }
}
