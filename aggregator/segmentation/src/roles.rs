//! The roles whose addresses each site derives from its inventory and traffic. A binding replaces the result.

use std::collections::BTreeSet;
use std::net::IpAddr;

use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Peer, Ports, Prefix, Protocol, Resolution, Verdict,
};
use wardmesh_inventory::host_kinds::{is_care_device, is_office_host, is_proxy};

use crate::addresses::AddressSet;
use crate::grant::{ALLOWED, ANSWER};
use crate::resolve::{essential_rules, parsed};
use crate::standbys;
use crate::traffic::{Conversation, History};

/// Begins the name of a [`Derived::WebNetworks`].
const WEB_NETWORKS: &str = "networks-of-tcp-";

pub(super) const GROUPS: [&str; 3] = ["224.0.0.0/4", "255.255.255.255", "ff00::/8"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Derived {
    /// The care networks, and the care hosts and [`Self::CarePeers`] outside them.
    Care,
    /// The care hosts that were seen, their standbys and the policy's devices.
    CarePeers,
    /// Those of them that are no medical devices.
    OwnServers,
    PolicyDevices,
    /// Multicast groups and broadcast addresses.
    Multicast,
    Proxies,
    /// The networks with the zone `office` or `guest`.
    OfficeZones,
    /// The care networks in which a learned role has a host for one web port.
    WebNetworks(Direction, u16),
}

const NAMES: [(Derived, &str); 7] = [
    (Derived::Care, "care"),
    (Derived::CarePeers, "care-peers"),
    (Derived::OwnServers, "own-servers"),
    (Derived::PolicyDevices, "policy-devices"),
    (Derived::Multicast, "multicast"),
    (Derived::Proxies, "proxies"),
    (Derived::OfficeZones, "office-zones"),
];

const fn side(direction: Direction) -> &'static str {
    match direction {
        Direction::Outbound => "servers",
        Direction::Inbound => "clients",
    }
}

impl Derived {
    pub(super) fn peer(self) -> Peer {
        if let Self::WebNetworks(direction, port) = self {
            return Peer::Role(format!("{WEB_NETWORKS}{port}-{}", side(direction)));
        }
        Peer::role(NAMES.iter().find(|(role, _)| *role == self).map_or("", |(_, name)| name))
    }

    pub(super) fn of(peer: &Peer) -> Option<Self> {
        let Peer::Role(name) = peer else { return None };
        if let Some(rest) = name.strip_prefix(WEB_NETWORKS) {
            let (port, word) = rest.split_once('-')?;
            let direction = Direction::BOTH.into_iter().find(|one| side(*one) == word)?;
            return Some(Self::WebNetworks(direction, port.parse().ok()?));
        }
        NAMES.iter().find(|(_, own)| own == name).map(|(role, _)| *role)
    }

    /// Whether the levels close it, so that losing an address would allow more.
    pub(super) const fn is_denied(self) -> bool {
        matches!(self, Self::Proxies | Self::OfficeZones)
    }

    pub(super) fn addresses(self, history: &History<'_>) -> BTreeSet<Prefix> {
        let site = history.site;
        let devices = || history.subjects.iter().flat_map(|id| site.addresses(*id)).copied();
        let own = || match history.networks() {
            Some(covered) => covered.prefixes(),
            None => devices().map(Prefix::from).collect(),
        };
        let peers = || care_peers(history).into_iter().filter(|ip| is_lasting(history, *ip));
        match self {
            Self::Care => {
                let care = history.care();
                let networks: AddressSet = care.networks.iter().copied().collect();
                let is_single = |prefix: &Prefix| {
                    let holder = prefix.host().and_then(|ip| site.holder(ip));
                    holder.is_none_or(|host| !site.hides_hosts(host.id))
                };
                let others = peers().map(Prefix::from).chain(own()).filter(is_single);
                let hosts = care.hosts.iter().filter(|ip| is_lasting(history, **ip));
                hosts
                    .map(|ip| Prefix::from(*ip))
                    .chain(others)
                    .filter(|prefix| !networks.has_prefix(*prefix))
                    .chain(care.networks.iter().copied())
                    .collect()
            }
            Self::CarePeers => peers().map(Prefix::from).chain(own()).collect(),
            Self::OwnServers => {
                let is_server = |ip: &IpAddr| {
                    site.holder(*ip).is_none_or(|host| {
                        !is_care_device(host) && !history.subjects.contains(&host.id)
                    })
                };
                peers().filter(is_server).map(Prefix::from).collect()
            }
            Self::PolicyDevices => own().into_iter().collect(),
            Self::Multicast => {
                let broadcasts =
                    devices().filter(IpAddr::is_ipv4).map(|ip| site.subnet_of(ip).0.broadcast());
                broadcasts
                    .filter(|ip| site.holder(*ip).is_none())
                    .map(Prefix::from)
                    .chain(parsed(&GROUPS))
                    .collect()
            }
            Self::Proxies => site.proxies().clone(),
            Self::OfficeZones => site.zoned(&["office", "guest"]).prefixes().into_iter().collect(),
            // It follows from other roles: see `web_networks`.
            Self::WebNetworks(..) => BTreeSet::new(),
        }
    }
}

/// Whether a single address may enter a derived role. A network policy's rules must outlast a lease, and only a care
/// network that it does not cover is likely to reserve one.
fn is_lasting(history: &History<'_>, ip: IpAddr) -> bool {
    history.networks().is_none_or(|covered| {
        let is_in_care = || history.care().networks.iter().any(|network| network.0.contains(&ip));
        !history.site.is_leased(ip) || !covered.contains(ip) && is_in_care()
    })
}

/// The subnets of care networks with a host that a learned entry allows on one web port. Later traffic adds none.
pub(super) fn web_networks(
    definition: &Definition,
    resolution: &Resolution,
    history: &History<'_>,
    direction: Direction,
    port: u16,
) -> Vec<Prefix> {
    let site = history.site;
    let care: AddressSet = history.care().networks.iter().copied().collect();
    let learned = definition.entries.iter().filter(|entry| {
        (entry.action, entry.direction) == (Verdict::Allow, direction)
            && (entry.protocol, entry.ports) == (Some(Protocol::TCP), Some(Ports::one(port)))
            && is_learned(&entry.peer)
    });
    let bound = learned.filter_map(|entry| resolution.peers.get(&entry.peer)).flatten();
    let hosts = bound.filter_map(|prefix| prefix.host());
    let inside = hosts.filter(|ip| care.contains(*ip) && !site.holder(*ip).is_some_and(is_proxy));
    let subnets: AddressSet = inside.map(|ip| site.subnet_of(ip)).collect();
    subnets.intersection(&care).prefixes()
}

/// Whether a peer is a role that neither a level nor a person's decision about single calls has added.
fn is_learned(peer: &Peer) -> bool {
    let is_granted = |name: &str| [ALLOWED, ANSWER].iter().any(|mark| name.starts_with(mark));
    matches!(peer, Peer::Role(name) if !is_granted(name)) && Derived::of(peer).is_none()
}

/// The care hosts that the devices exchanged more than name and time service with, and their standbys.
fn care_peers(history: &History<'_>) -> BTreeSet<IpAddr> {
    let (site, care, essential) = (history.site, history.care(), essential_rules(history));
    let is_trusted = |ip: &IpAddr| {
        site.holder(*ip).is_none_or(|host| !is_office_host(host) && !site.is_doubtful(host.id))
    };
    let is_with_care = |one: &&Conversation| {
        let ip = one.peer_ip();
        // Anybody can send a datagram or a ping.
        one.protocol.has_ports()
            && (one.answered || one.is_outbound())
            && care.contains(ip)
            && is_trusted(&ip)
            && essential.blocker(one.direction, ip, one.protocol, one.port).is_some()
    };
    let seen: Vec<_> = history.trusted().filter(is_with_care).collect();
    let standbys = standbys::of(site, seen.iter().copied()).into_keys().filter(is_trusted);
    seen.iter().flat_map(|one| history.peer_addresses(one)).chain(standbys).collect()
}
