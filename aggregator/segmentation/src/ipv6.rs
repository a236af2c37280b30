//! Covers the IPv6 addresses that a device has not used yet, by its MAC address or by the prefix of its link.
//!
//! A resolution records both under keys that no entry reads, so an approval freezes them, and an earlier one has neither.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv6Addr};

use ipnet::IpNet;
use wardmesh_common::net::MacAddress;
use wardmesh_domain::state::resources::segmentation::{Peer, Prefix, Resolution};

use crate::addresses::AddressSet;
use crate::networks;
use crate::selection::Selection;
use crate::site::{Devices, Site};

const fn key(first: u16, length: u8) -> Peer {
    let address = IpAddr::V6(Ipv6Addr::new(first, 0, 0, 0, 0, 0, 0, 0));
    Peer::Network(Prefix(IpNet::new_assert(address, length)))
}

/// Holds each MAC address as its link-local address, whose owner is the device.
const MACS: Peer = key(0xfe80, 64);
const PREFIXES: Peer = key(0x2000, 3);

/// The means by which a format recognises a device's IPv6 traffic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Cover {
    #[default]
    Mac,
    /// A prefix in which every host is under the policy.
    Prefix,
    /// A second list on the switch port, which is written only for devices that use IPv6.
    PortList,
    /// The rules belong to the device, whatever its addresses.
    Device,
    KnownAddresses,
}

/// The address with the modified EUI-64 interface identifier (RFC 4291, appendix A).
fn link_local(MacAddress([a, b, c, d, e, f]): MacAddress) -> IpAddr {
    IpAddr::from([0xfe, 0x80, 0, 0, 0, 0, 0, 0, a ^ 2, b, c, 0xff, 0xfe, d, e, f])
}

/// Records the MAC addresses and exclusive prefixes of the resolution's devices.
pub(super) fn record(resolution: &mut Resolution, site: &Site) {
    let devices: Devices = resolution.devices.values().copied().collect();
    let mut addresses = Vec::new();
    for host in devices.iter().filter_map(|id| site.host(*id)) {
        // A router's or relay's frames carry the packets of others.
        if !host.router && !site.hides_hosts(host.id) {
            for address in host.macs().map(link_local) {
                resolution.owners.insert(address, host.id);
                addresses.push(Prefix::from(address));
            }
        }
    }
    if addresses.is_empty() {
        return;
    }
    addresses.sort_unstable();
    addresses.dedup();
    resolution.peers.insert(MACS, addresses);
    let exclusive = exclusive_prefixes(resolution, &devices, site);
    resolution.peers.extend((!exclusive.is_empty()).then_some((PREFIXES, exclusive)));
}

fn exclusive_prefixes(resolution: &Resolution, devices: &Devices, site: &Site) -> Vec<Prefix> {
    let subnets: BTreeSet<_> = resolution.devices.keys().map(|ip| site.subnet_of(*ip)).collect();
    let mut candidates: BTreeSet<_> =
        subnets.iter().flat_map(|subnet| site.on_vlan_of(*subnet)).collect();
    candidates.retain(|prefix| prefix.0.addr().is_ipv6() && prefix.0.prefix_len() >= 64);
    let is_exclusive = |prefix: &Prefix| {
        let link = link_of(*prefix, site);
        let mut others =
            site.hosts.iter().filter(|(id, host)| !host.device.router && !devices.contains(id));
        !others.any(|(_, host)| host.addresses.iter().any(|ip| link.contains(*ip)))
    };
    candidates.into_iter().filter(is_exclusive).collect()
}

/// A prefix with the other networks of its VLAN and of its hosts.
fn link_of(prefix: Prefix, site: &Site) -> AddressSet {
    let held = site.holders.range(prefix.0.network()..=prefix.0.broadcast());
    let hosts = held.filter(|(_, id)| site.host(**id).is_some_and(|host| !host.router));
    let subnets = hosts.flat_map(|(_, id)| site.addresses(*id)).map(|ip| site.subnet_of(*ip));
    subnets.chain(site.on_vlan_of(prefix)).collect()
}

/// The recorded link-local addresses, each with whether its device is still in the rules.
fn recorded(resolution: &Resolution) -> impl Iterator<Item = (Ipv6Addr, bool)> {
    let devices: Devices = resolution.devices.values().copied().collect();
    resolution.peers.get(&MACS).into_iter().flatten().filter_map(move |prefix| {
        let IpAddr::V6(address) = prefix.0.addr() else { return None };
        Some((address, devices.contains(resolution.owners.get(&address.into())?)))
    })
}

/// The MAC addresses of the devices, each with the interface identifier that follows from it.
pub fn macs(resolution: &Resolution) -> Vec<(MacAddress, Ipv6Addr)> {
    let current = recorded(resolution).filter(|(_, is_current)| *is_current);
    let both = current.map(|(address, _)| {
        let [.., a, b, c, _, _, d, e, f] = address.octets();
        let identifier = Ipv6Addr::from_bits(address.to_bits() & u128::from(u64::MAX));
        (MacAddress([a ^ 2, b, c, d, e, f]), identifier)
    });
    both.collect()
}

/// The exclusive prefixes. They lapse once any device is left out, because it may be in one of them.
pub(crate) fn prefixes(resolution: &Resolution) -> &[Prefix] {
    let all = resolution.peers.get(&PREFIXES);
    all.filter(|_| recorded(resolution).all(|(_, is_current)| is_current))
        .map_or(&[], Vec::as_slice)
}

/// Leaves the prefixes out of an export that sorts the devices by their policies.
pub fn drop_prefixes(resolution: &mut Resolution) {
    resolution.peers.remove(&PREFIXES);
}

/// The devices that may take an IPv6 address which the rules miss.
pub fn uncovered(resolution: &Resolution, site: &Site, cover: Cover) -> Devices {
    if let Some(covered) = networks::frozen(resolution) {
        let is_missed = |ip: &IpAddr| ip.is_ipv6() && !covered.contains(*ip);
        let mut inside = Selection::of_networks(site, covered.clone()).subjects;
        if !networks::lacks_ipv6(resolution) {
            inside.retain(|id| site.addresses(*id).iter().any(is_missed));
        }
        return inside;
    }
    let all: Devices = resolution.devices.values().copied().collect();
    let uses_ipv6 =
        resolution.devices.keys().any(IpAddr::is_ipv6) || !prefixes(resolution).is_empty();
    let covered: Devices = match cover {
        Cover::Mac => {
            let owners = recorded(resolution).map(|(ip, _)| resolution.owners.get(&ip.into()));
            owners.flatten().copied().collect()
        }
        Cover::Prefix => {
            let links = prefixes(resolution).iter().flat_map(|one| link_of(*one, site).prefixes());
            let links: AddressSet = links.collect();
            let inside = resolution.devices.iter().filter(|(ip, _)| links.contains(**ip));
            inside.map(|(_, id)| *id).collect()
        }
        Cover::PortList if uses_ipv6 => return Devices::new(),
        Cover::Device => return Devices::new(),
        Cover::PortList | Cover::KnownAddresses => return all,
    };
    &all - &covered
}
