//! Networks and address bindings within the caller's scope.

use std::net::IpAddr;

use ipnet::IpNet;
use wardmesh_analysis::networks::addresses::Entry;
use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::networks::{Network, NetworkChange, SiteNetwork};
use wardmesh_domain::uses::{self, Shared, Uses, holders};

use super::View;

impl View<'_> {
    pub fn network(&self, site: &SiteId, prefix: IpNet) -> Option<&SiteNetwork> {
        self.state.network(self.tenant(), site, prefix).filter(|_| self.principal.sees(site))
    }

    /// The configured network of a device's most recent address that is in one, at the site where it was last seen.
    pub fn network_of<'d>(&'d self, device: &'d Device) -> Option<&'d Network> {
        let network = self.state.network_of_device(device)?;
        self.principal.sees(&network.site).then_some(network)
    }

    /// The use of a device's addresses; `None` for `single`.
    pub fn use_of(&self, device: &Device) -> Option<Shared> {
        self.uses.get_or_init(|| Uses::read(&self.state, self.tenant())).of(&self.state, device)
    }

    /// The devices within the caller's scope through which a device is reached.
    pub fn via(&self, device: &Device) -> Vec<DeviceId> {
        let mut all = uses::via(&self.state, device);
        all.retain(|id| self.device(*id).is_some());
        all
    }

    /// The device that a scanner reached at an address: neither a unit behind it, nor a later holder.
    pub(crate) fn scanned_at(&self, site: &SiteId, ip: IpAddr, at: Timestamp) -> Option<DeviceId> {
        let id = self.holder_of(site, ip, at)?;
        holders::answers_at_address(&*self.device(id)?, at).then_some(id)
    }

    pub fn is_external(&self, ip: IpAddr) -> bool {
        self.state.is_external_everywhere(self.tenant(), ip)
    }

    pub fn is_blind_spot(&self, row: &SiteNetwork) -> Option<bool> {
        self.state.is_blind_spot(row)
    }

    /// A prefix that the caller may not change, because it affects other sites.
    pub(crate) fn forbidden_prefix(&self, change: &NetworkChange) -> Option<IpNet> {
        self.principal
            .sites
            .as_ref()
            .and_then(|_| self.state.spanning_prefix(self.tenant(), change))
    }

    pub fn is_imported(&self, entry: &Entry) -> bool {
        self.state.imported_mac(self.tenant(), &entry.site, entry.ip) == Some(entry.mac)
    }

    pub fn is_proxied(&self, entry: &Entry) -> bool {
        self.state.is_forwarded_by(self.tenant(), &entry.site, entry.ip, entry.mac)
    }
}
