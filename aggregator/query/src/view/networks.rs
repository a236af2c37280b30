//! Networks and address bindings within the caller's scope.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::net::IpAddr;

use ipnet::IpNet;
use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::homes::SharedNetwork;
use wardmesh_domain::state::inventory::networks::{Network, NetworkChange, SiteNetwork};
use wardmesh_inventory::networks::addresses::Entry;
use wardmesh_inventory::uses::{self, Shared, Uses, holders};

use super::View;

impl View<'_> {
    pub fn network(&self, site: &SiteId, prefix: IpNet) -> Option<&SiteNetwork> {
        self.state.network(self.tenant(), site, prefix).filter(|_| self.principal.sees(site))
    }

    /// The caller's networks, each at its home, with what other sites see of it.
    pub fn networks(&self) -> Vec<(Cow<'_, SiteNetwork>, Option<SharedNetwork>)> {
        let tenant = self.tenant();
        let is_at_home = |SiteNetwork { network, configured, .. }: &&SiteNetwork| {
            *configured
                || *self.state.home_of(tenant, &network.site, network.prefix.addr()) == network.site
        };
        let own = self.rows::<SiteNetwork>().filter(is_at_home);
        let mut all = BTreeMap::from_iter(own.map(|row| {
            (
                (row.network.site.clone(), row.network.prefix),
                (Cow::Borrowed(row), None::<SharedNetwork>),
            )
        }));
        for mut shared in self.state.shared_networks(tenant) {
            shared.far.retain(|site| self.principal.sees(site));
            let around = std::iter::successors(Some(shared.prefix), IpNet::supernet);
            let mut keys = around.map(|prefix| (shared.home.clone(), prefix));
            let key = keys
                .find(|key| all.contains_key(key))
                .unwrap_or((shared.home.clone(), shared.prefix));
            let network = Network::new(key.0.clone(), key.1);
            let new =
                SiteNetwork { tenant: tenant.clone(), network, configured: false, last_seen: None };
            if self.principal.sees(&shared.home) {
                let (_, known) = all.entry(key).or_insert((Cow::Owned(new), None));
                shared.far.extend(known.take().into_iter().flat_map(|known| known.far));
                shared.far.sort_unstable();
                shared.far.dedup();
                *known = Some(shared);
            }
        }
        all.into_values().collect()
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
