//! The homes of networks that several sites see, and the traffic that a site's sensors divide.
//! The leader learns both from the rollups. Since apply version 7.
//!
//! A private address normally means another host at each site. Where a network has a home, its
//! addresses mean the home's hosts, and the other sites are *far* from them.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::ops::Bound::Unbounded;
use std::sync::Arc;

use ipnet::IpNet;
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::networks::{NETWORKS_MAX, is_specific};
use super::plan::{Plan, Realm, is_global};
use crate::state::actor::{Call, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, words};
use crate::state::storage::table::{Entity, Removable};
use crate::state::{Feature, State, Stored};

/// The homes, and the divisions, of all tenants.
pub const HOMES_MAX: usize = 4 * NETWORKS_MAX;

/// The evidence that a site sees another site's network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Basis {
    /// The site sees it from much farther away than its home does, with no connection in common.
    /// That is only a question.
    Distance,
    /// Both saw the same connections, but no TTL shows which is nearer. A listing must decide.
    Timing,
    /// It is listed at a site without sensors.
    Listing,
    /// Both saw the same connections, and the other site is nearer.
    Connections,
}

wardmesh_common::words_in_json!(Basis);

words!(Basis {
    Distance => "distance",
    Timing => "timing",
    Listing => "listing",
    Connections => "connections",
});

/// A network that a site sees and another is nearer to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Home {
    pub tenant: TenantId,
    pub site: SiteId,
    pub prefix: IpNet,
    /// The network's home, unless a listing names another.
    pub nearest: SiteId,
    pub basis: Basis,
    /// The UTC day of the traffic that showed it.
    pub day: Timestamp,
    /// The leader's time when it was learned.
    pub since: Timestamp,
}

record!(Home { tenant, site, prefix, nearest, basis, day, since });

impl Entity for Home {
    type Key = (TenantId, IpNet, SiteId);
    const KIND: u8 = 224;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.prefix, self.site.clone())
    }
}

impl Removable for Home {}

/// Two sensors of a site that each see other connections between two networks.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Division {
    pub tenant: TenantId,
    pub site: SiteId,
    /// Those of the clients and of the servers, as [`network_of`] gives them.
    pub networks: (IpNet, IpNet),
    /// Their short IDs in the rollups, the lower first.
    pub sensors: (u16, u16),
}

record!(Division { tenant, site, networks, sensors });

impl Entity for Division {
    type Key = Self;
    const KIND: u8 = 225;

    fn key(&self) -> Self {
        self.clone()
    }
}

impl Removable for Division {}

/// The /24 or /64 of an address.
#[must_use]
pub fn network_of(ip: IpAddr) -> IpNet {
    IpNet::new_assert(ip, if ip.is_ipv4() { 24 } else { 64 }).trunc()
}

/// A change of homes and divisions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Learned {
    pub homes: Vec<Home>,
    /// Sites that are now the nearest to a network themselves.
    pub withdrawn: Vec<(SiteId, IpNet)>,
    /// Each with whether it holds.
    pub divisions: Vec<(Division, bool)>,
}

record!(Learned { homes, withdrawn, divisions });

impl Learned {
    fn summary(&self) -> String {
        let homes = self.homes.iter().map(|Home { prefix, site, nearest, basis, .. }| {
            format!("{prefix} at {site}: {nearest}, by {basis}")
        });
        let own =
            self.withdrawn.iter().map(|(site, prefix)| format!("{prefix} at {site}: its own"));
        let divisions = self.divisions.iter().map(|(Division { site, networks, .. }, holds)| {
            let verb = if *holds { "divide" } else { "copy" };
            format!("{} to {} at {site}: two sensors {verb} it", networks.0, networks.1)
        });
        Vec::from_iter(homes.chain(own).chain(divisions)).join("; ")
    }
}

pub(in crate::state) const LEARN: Handler<Learned> = Handler {
    apply: State::learn_homes,
    audit: Some(|learned| ("homes", "networks".to_owned(), learned.summary())),
    scope: |_| Scope::Tenant,
};

/// A network that other sites see than its home.
#[derive(Clone, Debug)]
pub struct SharedNetwork {
    pub home: SiteId,
    pub prefix: IpNet,
    pub far: Vec<SiteId>,
    /// `Listing` or `Connections`.
    pub basis: Basis,
}

/// A tenant's homes at one moment. It can be read without the state.
#[derive(Clone, Debug)]
pub struct Homes {
    tenant: TenantId,
    plan: Arc<Plan>,
}

impl Homes {
    /// The home of a conversation that a site saw, if other sites may see it too: that of its
    /// client, or of its server if the client is on the internet.
    pub fn of_conversation<'a>(
        &'a self,
        site: &'a SiteId,
        [client, server]: [IpAddr; 2],
    ) -> Option<&'a SiteId> {
        let realm = Realm { tenant: &self.tenant, site };
        let is_known =
            || !is_global(client) || self.plan.containing(realm, client).next().is_some();
        match self.plan.is_shared(realm, client) {
            true => Some(self.plan.owner(realm, client)),
            false if is_known() => None,
            false => self.plan.is_shared(realm, server).then(|| self.plan.owner(realm, server)),
        }
    }
}

impl State {
    fn learn_homes(&mut self, call: &mut Call<'_>, learned: &Learned) -> Receipt {
        let (tenant, since) = (call.actor.tenant, self.core.at);
        let is_unknown = |site: &&SiteId| self.site(tenant, site).is_none();
        if let Some(site) =
            learned.homes.iter().flat_map(|one| [&one.site, &one.nearest]).find(is_unknown)
        {
            return Receipt::Refused(format!("site '{site}' not found"));
        }
        let tables = &mut self.tables;
        if (tables.homes.len() + learned.homes.len())
            .max(tables.divisions.len() + learned.divisions.len())
            > HOMES_MAX
        {
            return Receipt::Refused(format!("the limit of {HOMES_MAX} learned homes is reached"));
        }
        let withdrawn = learned.withdrawn.iter();
        tables
            .homes
            .remove(withdrawn.map(|(site, prefix)| (tenant.clone(), *prefix, site.clone())));
        for home in &learned.homes {
            tables.homes.insert(Home { tenant: tenant.clone(), since, ..home.clone() });
        }
        for (division, holds) in &learned.divisions {
            let division = Division { tenant: tenant.clone(), ..division.clone() };
            match holds {
                true => _ = tables.divisions.insert(division),
                false => _ = tables.divisions.remove([division]),
            }
        }
        let prefixes = learned.homes.iter().map(|home| home.prefix);
        let prefixes = Vec::from_iter(prefixes.chain(learned.withdrawn.iter().map(|one| one.1)));
        if !prefixes.is_empty() {
            self.rebuild_plan();
            self.follow_homes(call, &prefixes);
        }
        Receipt::Accepted
    }

    pub(in crate::state) fn rebuild_plan(&mut self) {
        let plan: Plan = self.tables.networks.in_row_order().collect();
        self.plan = Arc::new(plan.with_homes(self.tables.homes.range((Unbounded, Unbounded))));
    }

    /// Whether a tenant has more than one sensor or site, so that traffic may be seen twice or
    /// belong elsewhere.
    #[must_use]
    pub fn may_overlap(&self, tenant: &TenantId) -> bool {
        let mut sites = self.sites(tenant);
        sites.next().is_some_and(|first| first.sensors > 1 || sites.next().is_some())
    }

    #[must_use]
    pub fn homes(&self, tenant: &TenantId) -> Homes {
        Homes { tenant: tenant.clone(), plan: Arc::clone(&self.plan) }
    }

    /// The site that an address belongs to, as another site sees it.
    #[must_use]
    pub fn home_of<'a>(&'a self, tenant: &'a TenantId, site: &'a SiteId, ip: IpAddr) -> &'a SiteId {
        self.plan.owner(Realm { tenant, site }, ip)
    }

    /// The home of an address that is another site's, from apply version 7 on.
    pub(in crate::state) fn far_home(&self, realm: Realm<'_>, ip: IpAddr) -> Option<SiteId> {
        let home = self.has(Feature::OneNetwork).then(|| self.plan.owner(realm, ip))?;
        (home != realm.site).then(|| home.clone())
    }

    /// Sorted by home, and then by prefix.
    #[must_use]
    pub fn shared_networks(&self, tenant: &TenantId) -> Vec<SharedNetwork> {
        let all = self.plan.routes.networks(tenant).into_iter().map(|((home, prefix), far)| {
            let listed = self.network_of(tenant, home, prefix.addr());
            let is_listed = listed.is_some_and(|one| one.site == *home && is_specific(one.prefix))
                || self.site(tenant, home).is_some_and(|site| site.sensors == 0);
            let basis = if is_listed { Basis::Listing } else { Basis::Connections };
            SharedNetwork { home: home.clone(), prefix, far, basis }
        });
        all.collect()
    }

    /// The networks that may be another site's, and that no listing has settled.
    pub fn unplaced_networks<'a>(
        &'a self,
        tenant: &'a TenantId,
        site: &'a SiteId,
    ) -> impl Iterator<Item = &'a Home> {
        Home::all(self).filter(move |home| {
            let (realm, ip) = (Realm { tenant, site }, home.prefix.addr());
            (&home.tenant, &home.site) == (tenant, site)
                && home.basis <= Basis::Timing
                && !self.plan.is_shared(realm, ip)
                && self.plan.configured(realm, ip).is_none_or(|listed| !is_specific(listed.prefix))
        })
    }

    /// The learned homes of one network, by site.
    pub fn homes_of(&self, tenant: &TenantId, prefix: IpNet) -> Vec<&Home> {
        let keys = self.sites(tenant).map(|site| (tenant.clone(), prefix, site.id.clone()));
        keys.filter_map(|key| self.tables.homes.get(&key)).collect()
    }

    /// The leader's time when a site was first taken to be far from an address.
    pub(in crate::state) fn far_since(&self, realm: Realm<'_>, ip: IpAddr) -> Option<Timestamp> {
        let prefix = self.plan.routes.find(realm, ip)?.0;
        Some(self.tables.homes.get(&(realm.tenant.clone(), prefix, realm.site.clone()))?.since)
    }

    /// The pairs of a site and another site whose networks it sees.
    #[must_use]
    pub fn far_sites(&self, tenant: &TenantId) -> BTreeSet<(SiteId, SiteId)> {
        let mut pairs = self.plan.routes.pairs(tenant);
        for home in self.plan.spanning_sites(tenant) {
            let others = self.sites(tenant).filter(|site| site.id != *home);
            pairs.extend(others.map(|site| (site.id.clone(), home.clone())));
        }
        pairs
    }

    /// The site whose sensors see a site's hosts: itself, unless it has none.
    pub(in crate::state) fn watching_site<'a>(
        &'a self,
        tenant: &TenantId,
        site: &'a SiteId,
    ) -> &'a SiteId {
        let has_none = || self.site(tenant, site).is_some_and(|own| own.sensors == 0);
        self.plan.routes.first_far_from(tenant, site).filter(|_| has_none()).unwrap_or(site)
    }

    /// Changes whenever a home or a division does.
    #[must_use]
    pub fn homes_sum(&self) -> u64 {
        self.tables.homes.settled_sum()
            ^ self.tables.divisions.settled_sum()
            ^ self.tables.copies.settled_sum()
    }
}
