//! Network policies. They cover prefixes instead of devices, so their rules survive new leases and new units.
//!
//! ```text
//! role:covered − role:not-covered − exempt hosts ─► frozen in the resolution ─► the rules' devices
//! ```

use std::net::{IpAddr, Ipv4Addr};

use ipnet::IpNet;
use wardmesh_domain::state::resources::segmentation::{
    Definition, Family, Peer, Prefix, Resolution,
};

use crate::addresses::AddressSet;
use crate::site::Site;

const COVERED: &str = "covered";
const NOT_COVERED: &str = "not-covered";

/// The key of the covered prefixes in a resolution. No entry reads the addresses of a network peer.
const FROZEN: Peer = Peer::Network(Prefix(IpNet::new_assert(IpAddr::V4(Ipv4Addr::UNSPECIFIED), 0)));

pub(super) fn exceptions_role() -> Peer {
    Peer::role(NOT_COVERED)
}

/// Whether a role chooses a network policy's hosts, and is no peer of an entry.
pub(super) fn is_selector(peer: &Peer) -> bool {
    matches!(peer, Peer::Role(name) if name == COVERED || name == NOT_COVERED)
}

pub fn is_network_policy(definition: &Definition) -> bool {
    let covered = Peer::role(COVERED);
    definition.selectors().next().is_none()
        && definition.bindings.values().any(|roles| roles.contains_key(&covered))
}

/// A network policy's bindings at one site.
#[derive(Clone, Copy, Debug)]
pub struct Bound<'a> {
    pub networks: &'a [Prefix],
    pub exceptions: &'a [Prefix],
}

impl<'a> Bound<'a> {
    pub fn of(definition: &'a Definition, site: &str) -> Self {
        let roles = definition.bindings.get(site).filter(|_| is_network_policy(definition));
        let bound = |name| {
            roles.and_then(|roles| roles.get(&Peer::role(name))).map_or(&[][..], Vec::as_slice)
        };
        Self { networks: bound(COVERED), exceptions: bound(NOT_COVERED) }
    }

    pub fn contains(self, ip: IpAddr) -> bool {
        let holds = |prefixes: &[Prefix]| prefixes.iter().any(|one| one.0.contains(&ip));
        holds(self.networks) && !holds(self.exceptions)
    }

    pub(super) fn addresses(self) -> AddressSet {
        let networks = AddressSet::from_iter(self.networks.iter().copied());
        networks.without(&self.exceptions.iter().copied().collect())
    }

    fn check(self) -> Result<(), String> {
        let is_too_large =
            |one: &&Prefix| one.0.prefix_len() < Family::of(one.0.addr()).choose(8, 32);
        if let Some(network) = self.networks.iter().find(is_too_large) {
            return Err(format!(
                "{network} is larger than a site's networks: name each ward's prefix"
            ));
        }
        let networks = AddressSet::from_iter(self.networks.iter().copied());
        let is_outside =
            |one: &&Prefix| networks.intersection(&AddressSet::from_iter([**one])).is_empty();
        if let Some(exception) = self.exceptions.iter().find(is_outside) {
            return Err(format!("the exception {exception} is in none of the covered networks"));
        }
        match !self.networks.is_empty() && self.addresses().is_empty() {
            true => Err("the exceptions leave no address covered".to_owned()),
            false => Ok(()),
        }
    }
}

/// Checks the networks and exceptions of each site.
pub fn check(definition: &Definition) -> Result<(), String> {
    definition.bindings.keys().try_for_each(|site| Bound::of(definition, site).check())
}

/// A definition that only selects networks: the given ones at one site, and those of an `earlier` revision at the others.
pub fn selector(
    site: &str,
    networks: Vec<Prefix>,
    exceptions: Vec<Prefix>,
    earlier: Option<&Definition>,
) -> Definition {
    let mut definition = Definition::default();
    if let Some(earlier) = earlier.filter(|one| is_network_policy(one)) {
        definition.bindings.clone_from(&earlier.bindings);
        definition
            .bindings
            .values_mut()
            .for_each(|roles| roles.retain(|role, _| is_selector(role)));
    }
    let roles = [(COVERED, networks), (NOT_COVERED, exceptions)].map(|(role, mut prefixes)| {
        prefixes.sort_unstable();
        prefixes.dedup();
        (Peer::role(role), prefixes)
    });
    definition.bindings.insert(site.to_owned(), roles.into());
    definition
}

pub(crate) fn freeze(resolution: &mut Resolution, covered: &AddressSet) {
    resolution.peers.insert(FROZEN, covered.prefixes());
}

/// The prefixes that a resolution covers; `None` unless it is a network policy's.
pub(crate) fn frozen(resolution: &Resolution) -> Option<AddressSet> {
    resolution.peers.get(&FROZEN).map(|prefixes| prefixes.iter().copied().collect())
}

/// Keeps the covered prefixes of a network policy within some addresses.
pub(super) fn narrow(resolution: &mut Resolution, within: &AddressSet) {
    if let Some(covered) = frozen(resolution) {
        freeze(resolution, &covered.intersection(within));
    }
}

/// Keeps the devices and prefixes that lie in some networks, or all if none is given.
pub fn restrict(resolution: &mut Resolution, networks: &[Prefix]) {
    resolution.restrict(networks);
    if !networks.is_empty() {
        narrow(resolution, &networks.iter().copied().collect());
    }
}

/// Keeps the covered prefixes of a network policy within the subnets of some addresses.
pub fn restrict_to_subnets(
    resolution: &mut Resolution,
    site: &Site,
    addresses: impl Iterator<Item = IpAddr>,
) {
    narrow(resolution, &addresses.map(|ip| site.subnet_of(ip)).collect());
}

/// Whether the rules would apply to no address.
pub fn covers_nothing(resolution: &Resolution) -> bool {
    resolution.devices.is_empty() && resolution.peers.get(&FROZEN).is_none_or(Vec::is_empty)
}

/// Whether a network policy's resolution has no IPv6 prefix.
pub fn lacks_ipv6(resolution: &Resolution) -> bool {
    frozen(resolution).is_some_and(|covered| covered.only(Family::V6).is_empty())
}
