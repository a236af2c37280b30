//! The reach table: which hosts may exchange which traffic with a policy's devices, computed from the compiled rules.
//!
//! The rows divide all addresses, and the columns divide all services. The ports of one column have the same verdict
//! for every address, so a cell is exact.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::IpAddr;

use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Family, Peer, Ports, Prefix, Protocol, Resolution,
};
use wardmesh_inventory::services::administration;

use crate::addresses::AddressSet;
use crate::ipv6::{self, Cover};
use crate::resolve::{internal, parsed};
use crate::roles::{Derived, GROUPS};
use crate::ruleset::{DHCP, DHCPV6, DNS, DO_NOT_BLOCK, NTP, Ruleset, port_ranges};
use crate::site::Devices;
use crate::traffic::History;

wardmesh_common::closed_set! {
    pub enum Kind {
        /// The services that the level `contain` closes.
        RansomwarePaths = "ransomware-paths",
        Administration = "administration",
        Web = "web",
        Dhcp = "dhcp",
        Other = "other",
    }
}

impl Kind {
    fn of(direction: Direction, protocol: Protocol, port: u16) -> Self {
        let mut web = administration::services().iter().filter(|one| one.own_servers);
        match () {
            () if administration::is_ransomware_path(protocol, port) => Self::RansomwarePaths,
            () if web.any(|one| one.includes(protocol, port)) => Self::Web,
            () if administration::find(direction, protocol, port).is_some() => Self::Administration,
            () if protocol == Protocol::UDP && (DHCP.contains(port) || DHCPV6.contains(port)) => {
                Self::Dhcp
            }
            () => Self::Other,
        }
    }
}

/// A protocol with its ports, if it has any.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Service {
    /// `None` for every protocol that no rule names.
    pub protocol: Option<Protocol>,
    pub ports: Option<Ports>,
}

impl Service {
    pub(super) const UNNAMED: Self = Self { protocol: None, ports: None };

    pub(super) fn new(protocol: Protocol, ports: Ports) -> Self {
        Self { protocol: Some(protocol), ports: protocol.has_ports().then_some(ports) }
    }

    fn overlaps(self, other: Self) -> bool {
        let shares = |(a, b): (Ports, Ports)| a.first <= b.last && b.first <= a.last;
        self.protocol == other.protocol && self.ports.zip(other.ports).is_none_or(shares)
    }
}

/// `tcp 22-23`.
impl fmt::Display for Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(protocol) = self.protocol else { return f.write_str("other protocols") };
        write!(f, "{protocol}")?;
        self.ports.iter().try_for_each(|ports| write!(f, " {ports}"))
    }
}

#[derive(Debug)]
pub struct Column {
    pub direction: Direction,
    pub family: Family,
    pub kind: Kind,
    pub services: Vec<Service>,
    pub(super) open: AddressSet,
}

impl Column {
    /// Whether it holds the services that no rule names.
    pub(super) fn is_general(&self) -> bool {
        self.services.contains(&Service::UNNAMED)
    }

    /// The networks of a site's size or more that may use a path of ransomware to the devices.
    pub(super) fn wide_networks(&self) -> Vec<Prefix> {
        let is_path = (self.direction, self.kind) == (Direction::Inbound, Kind::RansomwarePaths);
        let mut open = if is_path { self.open.prefixes() } else { Vec::new() };
        open.retain(|prefix| prefix.0.prefix_len() <= self.family.choose(16, 48));
        open
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subject {
    /// The single hosts of a role or name that no earlier row has.
    Peer(Peer),
    Network(Prefix),
    Multicast,
    OtherInternal,
    Internet,
}

#[derive(Debug)]
pub struct Row {
    pub subject: Subject,
    pub(super) addresses: AddressSet,
}

impl Row {
    pub fn prefixes(&self) -> Vec<Prefix> {
        self.addresses.prefixes()
    }
}

#[derive(Debug, PartialEq, Eq)]
pub enum Cell {
    Open,
    Closed,
    /// Open only for these.
    Hosts(Vec<Prefix>),
}

#[derive(Debug)]
pub struct Reach {
    pub rows: Vec<Row>,
    pub columns: Vec<Column>,
    /// The devices whose unknown IPv6 addresses the format misses. With any, every IPv6 cell is open.
    pub(super) without_ipv6: Devices,
    /// The addresses outside the hospital.
    pub(super) external: AddressSet,
}

impl Reach {
    pub(super) fn of(
        definition: &Definition,
        resolution: &Resolution,
        history: &History<'_>,
        cover: Cover,
    ) -> Self {
        let external = internal(history).complement();
        Self {
            rows: rows(definition, resolution, history, &external),
            columns: columns(&Ruleset::new(definition, resolution)),
            without_ipv6: ipv6::uncovered(resolution, history.site, cover),
            external,
        }
    }

    fn is_unfiltered(&self, column: &Column) -> bool {
        column.family == Family::V6 && !self.without_ipv6.is_empty()
    }

    /// `None` if the row has no address of the column's family.
    pub fn cell(&self, row: &Row, column: &Column) -> Option<Cell> {
        let all = row.addresses.only(column.family);
        let open = all.intersection(&column.open);
        Some(match () {
            () if all.is_empty() => return None,
            () if open == all || self.is_unfiltered(column) => Cell::Open,
            () if open.is_empty() => Cell::Closed,
            () => Cell::Hosts(open.prefixes()),
        })
    }

    /// The part of some addresses for which the rules block any port of a service.
    pub(super) fn blocked(
        &self,
        direction: Direction,
        service: Service,
        addresses: &AddressSet,
    ) -> AddressSet {
        let columns = self.columns.iter().filter(|column| {
            column.direction == direction && column.services.iter().any(|own| own.overlaps(service))
        });
        columns.fold(AddressSet::default(), |blocked, column| {
            let own = addresses.only(column.family);
            blocked.union(&own.without(&own.intersection(&column.open)))
        })
    }

    pub(super) fn passes(&self, direction: Direction, service: Service, peer: IpAddr) -> bool {
        self.blocked(direction, service, &AddressSet::from_iter([peer])).is_empty()
    }

    /// The columns of one direction, apart from DHCP, which is never blocked.
    pub(super) fn filtered(&self, direction: Direction) -> impl Iterator<Item = &Column> {
        self.columns.iter().filter(move |one| one.direction == direction && one.kind != Kind::Dhcp)
    }

    /// The hosts that may open some connection to the devices.
    pub(super) fn callers(&self) -> AddressSet {
        self.filtered(Direction::Inbound).fold(AddressSet::default(), |callers, column| match self
            .is_unfiltered(column)
        {
            true => callers.union(&AddressSet::all().only(Family::V6)),
            false => callers.union(&column.open),
        })
    }

    /// The hosts that may open a connection which a stranger on the internet may not.
    pub(super) fn privileged(&self) -> AddressSet {
        let columns = self.filtered(Direction::Inbound);
        let restricted = columns.filter(|column| !column.open.has_all(column.family));
        restricted.fold(AddressSet::default(), |all, column| all.union(&column.open))
    }

    /// The addresses of a row.
    pub(super) fn addresses(&self, subject: &Subject) -> AddressSet {
        let row = self.rows.iter().find(|row| row.subject == *subject);
        row.map(|row| row.addresses.clone()).unwrap_or_default()
    }
}

fn rows(
    definition: &Definition,
    resolution: &Resolution,
    history: &History<'_>,
    external: &AddressSet,
) -> Vec<Row> {
    let site = history.site;
    let entries = definition.entries.iter().map(|entry| entry.peer.clone());
    let named = entries.filter(|peer| peer.is_bindable() && Derived::of(peer).is_none());
    let mut peers = vec![Peer::role(DO_NOT_BLOCK)];
    peers.extend(named.collect::<BTreeSet<_>>());
    peers.extend([DNS, NTP].map(Peer::role));
    let peers = peers.into_iter().map(|peer| {
        let bound = resolution.peers.get(&peer).into_iter().flatten();
        (Subject::Peer(peer), bound.filter_map(|prefix| prefix.host()).collect())
    });
    let held = site.holders.keys().filter(|ip| !external.contains(**ip));
    let mut networks: Vec<_> =
        held.map(|ip| site.subnet_of(*ip)).chain(site.networks.iter().copied()).collect();
    networks.extend(&history.care().networks);
    networks.sort_by_key(|prefix| (std::cmp::Reverse(prefix.0.prefix_len()), *prefix));
    networks.dedup();
    let networks =
        networks.into_iter().map(|one| (Subject::Network(one), [one].into_iter().collect()));
    let rest = [
        (Subject::Multicast, parsed(&GROUPS).into_iter().collect()),
        (Subject::OtherInternal, external.complement()),
        (Subject::Internet, external.clone()),
    ];
    let mut free = AddressSet::all();
    let mut rows = Vec::new();
    for (subject, addresses) in peers.chain(networks).chain(rest) {
        let addresses = free.intersection(&addresses);
        if !addresses.is_empty() {
            free = free.without(&addresses);
            rows.push(Row { subject, addresses });
        }
    }
    rows
}

/// Cuts the ports wherever a rule or a kind of service begins or ends. Returns each piece with a protocol of it.
fn pieces(rules: &Ruleset) -> Vec<(Service, Protocol)> {
    let listed = || administration::services().iter().chain(administration::ransomware_paths());
    let mut named = BTreeSet::from([Protocol::ICMP, Protocol::TCP, Protocol::UDP]);
    named.extend(rules.entries().filter_map(|entry| entry.protocol));
    let mut pieces = Vec::new();
    for &protocol in &named {
        let own = rules.entries().filter(|entry| entry.protocol == Some(protocol));
        let ranges = own
            .filter_map(|entry| entry.ports)
            .chain(listed().filter(|one| one.transport == protocol).map(|one| one.ports));
        let each = port_ranges(ranges).into_iter();
        pieces.extend(each.map(|ports| (Service::new(protocol, ports), protocol)));
    }
    let unnamed = (0..=u8::MAX).map(Protocol::new).find(|one| !named.contains(one));
    pieces.extend(unnamed.map(|protocol| (Service::UNNAMED, protocol)));
    pieces
}

fn columns(rules: &Ruleset) -> Vec<Column> {
    let mut merged = BTreeMap::<_, Vec<Service>>::new();
    for (service, protocol) in pieces(rules) {
        let port = service.ports.map_or(0, |ports| ports.first);
        let allowed = |direction| rules.blocked_peers(direction, protocol, port).complement();
        for direction in Direction::BOTH {
            let own = allowed(direction);
            let at_other_end = allowed(direction.opposite()).intersection(&rules.devices);
            for family in Family::BOTH {
                let mut open = own.only(family);
                // A call between two of the devices must pass the rules of both.
                if at_other_end.only(family).is_empty() {
                    open = open.without(&rules.devices);
                }
                let key = (direction, family, Kind::of(direction, protocol, port), open);
                append(merged.entry(key).or_default(), service);
            }
        }
    }
    let columns = merged.into_iter().map(|((direction, family, kind, open), services)| Column {
        direction,
        family,
        kind,
        services,
        open,
    });
    columns.collect()
}

/// Adds a service, or extends the last one if their ports touch.
fn append(services: &mut Vec<Service>, next: Service) {
    let last = services.last_mut().filter(|last| last.protocol == next.protocol);
    match last.and_then(|last| last.ports.as_mut()).zip(next.ports) {
        Some((ports, more)) if ports.last + 1 == more.first => ports.last = more.last,
        _ => services.push(next),
    }
}
