//! The addresses of visitors, and the removal of the names that their devices asked for.

use std::net::{IpAddr, Ipv6Addr};

use wardmesh_common::event::Event;
use wardmesh_common::guests::{GuestNetworks, address_number, hide_names, is_requested_name};
use wardmesh_common::id::{DeviceId, SiteId, TenantId};

use super::devices::Device;
use super::plan::Realm;
use crate::state::{Feature, State};

impl State {
    /// Whether a tenant has a network with the zone `guest`.
    pub fn has_guests(&self, tenant: &TenantId) -> bool {
        self.plan.guest_prefixes(tenant).next().is_some()
    }

    /// Whether an address, seen from a site, is in a guest network.
    ///
    /// Another site's guests count too, as at a central DNS server, unless this site has the range itself.
    pub fn is_guest(&self, tenant: &TenantId, site: &SiteId, ip: IpAddr) -> bool {
        if !self.plan.guest_prefixes(tenant).any(|prefix| prefix.contains(&ip)) {
            return false;
        }
        match self.network_of(tenant, site, ip) {
            Some(network) => network.is_guest(),
            None => self.plan.containing(Realm { tenant, site }, ip).next().is_none(),
        }
    }

    /// The addresses for which [`Self::is_guest`] holds, for a site's sensors.
    pub fn guest_networks(&self, tenant: &TenantId, site: &SiteId) -> GuestNetworks {
        let prefixes = self.plan.guest_prefixes(tenant).flat_map(|guest| self.plan.within(guest));
        let mut starts = Vec::from_iter(prefixes.flat_map(|prefix| {
            [address_number(prefix.network()), address_number(prefix.broadcast()).saturating_add(1)]
        }));
        starts.sort_unstable();
        starts.dedup();
        let address = |number| Ipv6Addr::from_bits(number).to_canonical();
        let ranges = starts.array_windows().map(|[first, next]| (*first, next - 1));
        GuestNetworks::of(ranges.filter(|(first, _)| self.is_guest(tenant, site, address(*first))))
    }

    /// Removes from a stored event what sensors no longer report: the names that guests ask for, and RDP's user name.
    pub fn hide_private(&self, tenant: &TenantId, site: &SiteId, event: &mut Event) {
        event.attributes.retain(|one| one.key != "rdp.cookie");
        if self.has_guests(tenant) {
            hide_names(event, |ip| self.is_guest(tenant, site, ip));
        }
    }

    fn has_guests_names(&self, device: &Device) -> bool {
        let mut sites = device.sites.iter().map(|presence| &presence.site);
        let latest = || device.ips.iter().max_by_key(|address| address.last_seen);
        device.profile().facts.iter().any(|fact| is_requested_name(fact.key()))
            && (self.network_of_device(device).is_some_and(|network| network.is_guest())
                || latest()
                    .is_some_and(|own| sites.any(|at| self.is_guest(&device.tenant, at, own.ip))))
    }

    /// Removes the requested names from the facts of those devices that are guests.
    pub(in crate::state) fn forget_guests_names(
        &mut self,
        tenant: &TenantId,
        devices: &[DeviceId],
    ) {
        if !self.has(Feature::GuestPrivacy) || !self.has_guests(tenant) {
            return;
        }
        for id in devices {
            let key = (tenant.clone(), *id);
            if self.tables.devices.get(&key).is_some_and(|device| self.has_guests_names(device))
                && let Some(device) = self.tables.devices.get_mut(&key)
            {
                let profile = device.profile_mut();
                profile.facts.retain(|fact| !is_requested_name(fact.key()));
                profile.invalidate();
            }
        }
    }

    /// The same for every device.
    pub(in crate::state) fn forget_all_guests_names(&mut self) {
        if self.plan.has_guests() {
            for (tenant, id) in Vec::from_iter(self.tables.devices.keys().cloned()) {
                self.forget_guests_names(&tenant, &[id]);
            }
        }
    }
}
