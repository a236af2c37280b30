//! The address plan: prefix lookups over the site networks, and the one definition of "inside".

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use ipnet::IpNet;
use wardmesh_common::id::{SiteId, TenantId};
pub(in crate::state) use wardmesh_common::net::is_link_local;

use super::devices::Device;
use super::homes::Home;
use super::networks::{Network, SiteNetwork};
use super::routes::Routes;
use crate::state::State;

/// Whether an address is external unless a site shows it to be its own.
pub(in crate::state) fn is_global(ip: IpAddr) -> bool {
    wardmesh_common::net::is_global(&ip)
}

/// An index of the networks and their homes. `last_seen` is not kept up in it.
#[derive(Clone, Debug, Default)]
pub(in crate::state) struct Plan {
    /// The prefix lengths in use, for private and for global addresses.
    lengths: [BTreeSet<u8>; 2],
    /// In the order of tenants and sites, so that the order of insertion does not matter.
    rows: BTreeMap<IpNet, Vec<SiteNetwork>>,
    /// The sites that list a network which all sites see.
    spanning: BTreeSet<(TenantId, SiteId)>,
    /// The listed networks with the zone `guest`.
    guests: BTreeSet<(TenantId, IpNet)>,
    pub(super) routes: Routes,
}

impl<'a> FromIterator<&'a SiteNetwork> for Plan {
    fn from_iter<T: IntoIterator<Item = &'a SiteNetwork>>(rows: T) -> Self {
        let mut plan = Self::default();
        rows.into_iter().for_each(|row| plan.insert(row));
        plan
    }
}

impl Plan {
    pub(super) fn insert(&mut self, row: &SiteNetwork) {
        let prefix = row.network.prefix;
        self.lengths[0].insert(prefix.prefix_len());
        if has_global(prefix) {
            self.lengths[1].insert(prefix.prefix_len());
        }
        if row.configured && Self::spans_sites(&row.network) {
            self.spanning.insert((row.tenant.clone(), row.network.site.clone()));
        }
        if row.configured && row.network.is_guest() {
            self.guests.insert((row.tenant.clone(), prefix));
        }
        let rows = self.rows.entry(prefix).or_default();
        let at = rows.partition_point(|known| {
            (&known.tenant, &known.network.site) < (&row.tenant, &row.network.site)
        });
        rows.insert(at, row.clone());
    }

    pub(super) fn with_homes<'a>(self, homes: impl Iterator<Item = &'a Home>) -> Self {
        let routes = Routes::of(homes, |realm, prefix| {
            let listed = self.containing(realm, prefix.addr()).filter(|row| row.configured);
            let mut own = listed.filter(|row| row.network.site == *realm.site);
            own.find(|row| row.network.prefix.contains(&prefix)).map(|row| row.network.prefix)
        });
        Self { routes, ..self }
    }

    pub(super) fn spanning_sites(&self, tenant: &TenantId) -> impl Iterator<Item = &SiteId> {
        self.spanning.iter().filter(move |(own, _)| own == tenant).map(|(_, site)| site)
    }

    pub(super) fn has_guests(&self) -> bool {
        !self.guests.is_empty()
    }

    pub(super) fn guest_prefixes(&self, tenant: &TenantId) -> impl Iterator<Item = IpNet> {
        self.guests.iter().filter(move |(own, _)| own == tenant).map(|(_, prefix)| *prefix)
    }

    /// A stored prefix, and those inside it.
    pub(super) fn within(&self, prefix: IpNet) -> impl Iterator<Item = IpNet> {
        let later = self.rows.range(prefix..).map(|(inner, _)| *inner);
        later.take_while(move |inner| prefix.contains(inner))
    }

    /// Whether a network has an effect at other sites than its own.
    pub(super) fn spans_sites(network: &Network) -> bool {
        network.shared || has_global(network.prefix)
    }

    /// The networks that contain an address as a site sees it: the longest prefix first, its own before those of others.
    pub(in crate::state) fn containing<'a>(
        &'a self,
        realm: Realm<'a>,
        ip: IpAddr,
    ) -> impl Iterator<Item = &'a SiteNetwork> {
        let is_global = is_global(ip);
        let lengths = self.lengths[usize::from(is_global)].iter().rev();
        let groups =
            lengths.filter_map(move |length| self.rows.get(&IpNet::new(ip, *length).ok()?.trunc()));
        groups.flat_map(move |rows| {
            let rows = rows.iter().filter(move |row| row.tenant == *realm.tenant);
            let own = rows.clone().filter(move |row| row.network.site == *realm.site);
            own.chain(rows.filter(move |row| {
                row.network.site != *realm.site && (is_global || row.network.shared)
            }))
        })
    }

    fn listed<'a>(&'a self, realm: Realm<'a>, ip: IpAddr) -> Option<&'a Network> {
        self.containing(realm, ip).find(|row| row.configured).map(|row| &row.network)
    }

    /// The realm of an address's learned home. That may be far from a part of the network itself.
    #[inline]
    fn at_home<'a>(&'a self, mut realm: Realm<'a>, ip: IpAddr) -> Realm<'a> {
        for _ in 0..2 {
            let Some((prefix, home)) = self.routes.find(realm, ip) else { break };
            let is_longer = |listed: &Network| listed.prefix.prefix_len() > prefix.prefix_len();
            if home == realm.site || self.listed(realm, ip).is_some_and(is_longer) {
                break;
            }
            realm.site = home;
        }
        realm
    }

    /// The configured network that an address belongs to.
    pub(in crate::state) fn configured<'a>(
        &'a self,
        realm: Realm<'a>,
        ip: IpAddr,
    ) -> Option<&'a Network> {
        self.listed(self.at_home(realm, ip), ip)
    }

    /// The site that an address belongs to.
    pub(in crate::state) fn owner<'a>(&'a self, realm: Realm<'a>, ip: IpAddr) -> &'a SiteId {
        let home = self.at_home(realm, ip);
        self.listed(home, ip).map_or(home.site, |network| &network.site)
    }

    /// Whether an address means the same host at a site and at another.
    pub(super) fn is_shared(&self, realm: Realm<'_>, ip: IpAddr) -> bool {
        self.routes.find(realm, ip).is_some()
            || !self.spanning.is_empty() && self.listed(realm, ip).is_some_and(Self::spans_sites)
    }

    /// Whether two IPv4 addresses are on one subnet. A configured prefix without a VLAN may summarise many; where no
    /// subnet is known, a /24 is assumed.
    pub(in crate::state) fn are_neighbours(
        &self,
        realm: Realm<'_>,
        one: IpAddr,
        other: IpAddr,
    ) -> bool {
        let is_subnet = |row: &&SiteNetwork| {
            !row.configured || row.network.vlan.is_some() || row.network.prefix.prefix_len() >= 22
        };
        let known = self.containing(self.at_home(realm, one), one).find(is_subnet);
        let known = known.map(|row| row.network.prefix);
        known.or_else(|| IpNet::new(one, 24).ok()).is_some_and(|subnet| subnet.contains(&other))
    }
}

fn has_global(prefix: IpNet) -> bool {
    prefix.prefix_len() < 7 || is_global(prefix.network()) || is_global(prefix.broadcast())
}

/// The site from which an address is seen. Without a home, a private address means another host at each site.
#[derive(Clone, Copy, Debug)]
pub(in crate::state) struct Realm<'a> {
    pub(in crate::state) tenant: &'a TenantId,
    pub(in crate::state) site: &'a SiteId,
}

impl State {
    /// Whether an address, seen from a site, is the tenant's own: private, in one of its networks, or shown to be local
    /// by ARP, NDP or DHCP. Any other address is an external peer.
    #[must_use]
    pub fn is_inside(&self, tenant: &TenantId, site: &SiteId, ip: IpAddr) -> bool {
        let realm = Realm { tenant, site };
        !is_global(ip)
            || self.plan.containing(realm, ip).next().is_some()
            || self.is_proven_local(realm, ip)
    }

    /// The configured network of a device's latest address at its latest site.
    pub fn network_of_device<'a>(&'a self, device: &'a Device) -> Option<&'a Network> {
        let here = device.sites.iter().max_by_key(|presence| presence.last_seen)?;
        let addresses = device.ips.iter().filter(|address| address.last_seen >= here.first_seen);
        let networks = addresses.filter_map(|address| {
            Some((address.last_seen, self.network_of(&device.tenant, &here.site, address.ip)?))
        });
        networks.max_by_key(|(seen, _)| *seen).map(|(_, network)| network)
    }

    /// Changes with every network and document, and also with their traffic and bookkeeping. It reads no row.
    pub const fn settings_sum(&self) -> u64 {
        self.tables.networks.settled_sum() ^ self.tables.documents.settled_sum()
    }

    /// The configured network of an address, seen from a site.
    #[must_use]
    pub fn network_of<'a>(
        &'a self,
        tenant: &'a TenantId,
        site: &'a SiteId,
        ip: IpAddr,
    ) -> Option<&'a Network> {
        self.plan.configured(Realm { tenant, site }, ip)
    }
}
