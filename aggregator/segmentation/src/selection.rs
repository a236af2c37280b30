//! The hosts whose traffic a policy is about: devices by their identity, and any host by its address.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use wardmesh_common::id::DeviceId;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::segmentation::{Definition, Draft};
use wardmesh_inventory::host_kinds::{is_a, is_care_host, is_office_host};
use wardmesh_inventory::look_alikes::Part;
use wardmesh_inventory::summary::built_in;
use wardmesh_store::rollups::End;

use crate::addresses::AddressSet;
use crate::networks::{Bound, is_network_policy};
use crate::site::{Devices, Site};

/// Fewer hosts are no fleet.
const FLEET_MIN: usize = 3;

#[derive(Clone, Debug, Default)]
pub struct Selection {
    /// The devices that the policy is for. Those of a network policy are the equipment inside now.
    pub subjects: Devices,
    /// The further hosts whose traffic counts at `addresses`.
    others: Devices,
    addresses: AddressSet,
    /// Only the traffic at `addresses` counts, also for the subjects.
    is_by_network: bool,
}

impl From<Devices> for Selection {
    fn from(subjects: Devices) -> Self {
        Self { subjects, ..Self::default() }
    }
}

/// Whether a host in a covered network is medical, or unidentified and unlike a person's computer.
fn is_unit(device: &Device) -> bool {
    let is_plain = device.value(Field::Class).is_none() || is_a(device, "serial-server");
    !device.router
        && (is_care_host(device) || is_plain && Part::of(built_in(), device) != Part::Talkative)
}

/// Whether a host is medical, or presumed to be.
pub(super) fn is_equipment(device: &Device) -> bool {
    is_care_host(device) || device.is_presumed_equipment()
}

/// Whether only a computer's operating system is known of a host, and it calls too few servers to be a person's.
pub(super) fn may_be_equipment(site: &Site, device: DeviceId) -> bool {
    site.host(device).is_some_and(|host| {
        host.value(Field::Class) == Some("computer") && Part::of(built_in(), host) == Part::Open
    })
}

/// Whether a host is known to be a person's computer, or calls as many servers as one.
pub(super) fn is_personal(site: &Site, device: DeviceId) -> bool {
    site.host(site.whole_of(device)).is_some_and(|host| {
        !is_care_host(host)
            && (is_office_host(host) || Part::of(built_in(), host) == Part::Talkative)
    })
}

impl Selection {
    /// The hosts that a policy, patch or block applies to.
    pub fn of(site: &Site, policy: &Draft) -> Self {
        if policy.target.is_policy() {
            return Self::by(site, &policy.definition);
        }
        let listed = policy.target.devices.get(&site.id).into_iter().flatten();
        listed.map(|id| site.whole_of(*id)).collect::<Devices>().into()
    }

    /// The hosts that a definition selects, apart from devices of a provisional class.
    pub fn by(site: &Site, definition: &Definition) -> Self {
        if is_network_policy(definition) {
            let bound = Bound::of(definition, site.id.as_str());
            return Self::of_networks(site, bound.addresses().without(&site.exempt));
        }
        site.select(|device| definition.selects(device) && site.has_standing(device)).into()
    }

    pub(super) fn of_networks(site: &Site, addresses: AddressSet) -> Self {
        let others = site.select(|device| device.ips.iter().any(|one| addresses.contains(one.ip)));
        let subjects = others.iter().copied().filter(|id| {
            site.host(*id).is_some_and(is_unit)
                && site.addresses(*id).iter().any(|ip| addresses.contains(*ip))
        });
        Self { subjects: subjects.collect(), others, addresses, is_by_network: true }
    }

    /// Some devices, and the hosts that now hold any of some addresses.
    pub(super) fn with_heirs(site: &Site, subjects: Devices, addresses: &[IpAddr]) -> Self {
        let others = addresses.iter().filter_map(|ip| site.holders.get(ip).copied()).collect();
        let addresses = addresses.iter().copied().collect();
        Self { subjects, others, addresses, is_by_network: false }
    }

    /// The devices whose traffic must be read.
    pub fn hosts(&self) -> Devices {
        &self.subjects | &self.others
    }

    /// The covered addresses of a network policy.
    pub(super) fn networks(&self) -> Option<&AddressSet> {
        self.is_by_network.then_some(&self.addresses)
    }

    /// Whether a host's traffic at an address counts.
    pub(super) fn includes(&self, device: DeviceId, ip: IpAddr) -> bool {
        !self.is_by_network && self.subjects.contains(&device)
            || self.addresses.contains(ip) && self.others.contains(&device)
    }

    /// Whether an included host is a computer or the like, which the rules meet only because of its address.
    pub(super) fn is_bystander(&self, site: &Site, device: DeviceId) -> bool {
        let is_meant = if self.is_by_network { is_unit } else { is_equipment };
        !self.subjects.contains(&device) && !site.host(device).is_some_and(is_meant)
    }

    /// The present addresses of the bystanders, apart from routers.
    pub(super) fn bystanders(&self, site: &Site) -> Vec<IpAddr> {
        let hosts = self.others.iter().filter(|id| {
            self.is_bystander(site, **id) && site.host(**id).is_some_and(|host| !host.router)
        });
        let addresses = hosts.flat_map(|id| site.addresses(*id)).copied();
        addresses.filter(|ip| self.addresses.contains(*ip)).collect()
    }
}

/// The hosts in covered networks of which only a computer's operating system is known, each with its own servers.
///
/// Much equipment runs Windows. A server that mostly such hosts call is their own, unlike one that also serves the offices.
#[derive(Default)]
pub(super) struct OwnServers(BTreeMap<IpAddr, Devices>);

impl OwnServers {
    /// `calls` has each client with its server. `managers` log on to people's computers.
    pub(super) fn of(
        site: &Site,
        selection: &Selection,
        managers: &BTreeSet<IpAddr>,
        calls: impl Iterator<Item = (End, IpAddr)>,
    ) -> Self {
        let inside = selection.others.iter().copied().filter(|_| selection.is_by_network);
        let quiet: Devices = inside.filter(|id| may_be_equipment(site, *id)).collect();
        if quiet.is_empty() {
            return Self::default();
        }
        let mut clients = BTreeMap::<IpAddr, Devices>::new();
        for (client, server) in calls {
            clients.entry(server).or_default().extend(client.device.map(|id| site.whole_of(id)));
        }
        clients.retain(|server, _| {
            !managers.contains(server)
                && site.holder(*server).is_some_and(|host| !is_a(host, "domain-controller"))
        });
        clients.retain(|_, all| {
            let count = all.len();
            all.retain(|id| quiet.contains(id));
            2 * all.len() > count
        });
        Self(clients)
    }

    /// Whether a host depends on a server, so that a cut between them may be one of care.
    pub(super) fn serves(&self, server: IpAddr, device: DeviceId) -> bool {
        self.0.get(&server).is_some_and(|clients| clients.contains(&device))
    }

    /// Whether so many do that their traffic with it is learned.
    pub(super) fn serves_fleet(&self, server: IpAddr, device: DeviceId) -> bool {
        self.0
            .get(&server)
            .is_some_and(|clients| clients.len() >= FLEET_MIN && clients.contains(&device))
    }
}
