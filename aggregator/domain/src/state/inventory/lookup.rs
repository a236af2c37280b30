//! Read access to stored networks and bindings, for imports and policies.

use std::net::IpAddr;

use ipnet::IpNet;
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::net::{MacAddress, is_public};

use super::bindings::Proof;
use super::identity::Identity;
use super::networks::{NetworkChange, SiteNetwork};
use super::plan::{Plan, Realm, is_global};
use crate::state::State;

impl State {
    pub fn network(&self, tenant: &TenantId, site: &SiteId, prefix: IpNet) -> Option<&SiteNetwork> {
        self.tables.networks.get(&(tenant.clone(), site.clone(), prefix))
    }

    /// Whether an address is external at every site of a tenant.
    pub fn is_external_everywhere(&self, tenant: &TenantId, ip: IpAddr) -> bool {
        if self.is_v1() {
            return is_public(&ip);
        }
        is_global(ip) && self.sites(tenant).all(|site| !self.is_inside(tenant, &site.id, ip))
    }

    /// A prefix in a change that is shared or public, before or after it.
    pub fn spanning_prefix(&self, tenant: &TenantId, change: &NetworkChange) -> Option<IpNet> {
        let removed = change.remove.iter().map(|(site, prefix)| (site, *prefix));
        let keys = change.set.iter().map(|network| (&network.site, network.prefix)).chain(removed);
        let stored =
            keys.filter_map(|(site, prefix)| Some(&self.network(tenant, site, prefix)?.network));
        stored
            .chain(&change.set)
            .find(|network| Plan::spans_sites(network))
            .map(|network| network.prefix)
    }

    /// The MAC address that an import bound an address to, if that binding still holds.
    pub fn imported_mac(&self, tenant: &TenantId, site: &SiteId, ip: IpAddr) -> Option<MacAddress> {
        let at = self.site(tenant, site)?.last_event.unwrap_or_default();
        self.tenure(Realm { tenant, site }, ip, at)
            .filter(|tenure| tenure.proof == Proof::Import)?
            .mac
    }

    /// Whether a MAC address is a router's, and the IP address is not known to be that router's own.
    pub fn is_forwarded_by(
        &self,
        tenant: &TenantId,
        site: &SiteId,
        ip: IpAddr,
        mac: MacAddress,
    ) -> bool {
        let row = self.row_of(Identity::station(tenant, site, mac).hash(self.hash_key()));
        row.is_some_and(|(_, row)| row.router && !row.has_ip(ip))
    }
}
