//! The evaluator: a policy with one site's addresses filled in. Simulation, monitoring and exports all read it.

use std::collections::BTreeSet;
use std::net::IpAddr;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Entry, Family, MULTICAST_GROUPS, Peer, Ports, Prefix, Protocol,
    Resolution, Verdict,
};

use crate::addresses::AddressSet;
use crate::roles::Derived;
use crate::traffic::Conversation;
use crate::{ipv6, networks, routing};

/// Roles that every site has.
pub(crate) const DNS: &str = "dns";
pub(crate) const NTP: &str = "ntp";
pub(crate) const DO_NOT_BLOCK: &str = "do-not-block";

/// Labels the rules that let a network's routers hear each other.
const ROUTERS: &str = "own-routers";

pub(crate) const DHCP: Ports = Ports { first: 67, last: 68 };
pub(crate) const DHCPV6: Ports = Ports { first: 546, last: 547 };

const IGMP: Protocol = Protocol::new(2);

#[derive(Clone, Debug)]
pub struct Rule {
    pub entry: Entry,
    pub(crate) peers: AddressSet,
}

#[derive(Clone, Debug)]
pub struct Ruleset {
    pub(crate) devices: AddressSet,
    /// The last rule of each direction matches everything.
    rules: Vec<Rule>,
    /// Hosts may announce their multicast groups. False only for an approval that predates this rule.
    pub(crate) allows_igmp: bool,
}

/// The entries that precede those of every policy, so that none can override them.
///
/// A new entry must not reach the exports of earlier approvals. Have simulations record it, as they do for IGMP.
fn essential_entries(allows_igmp: bool) -> Vec<Entry> {
    let mut entries = Vec::new();
    for direction in Direction::BOTH {
        let allow = |peer| Entry::new(Verdict::Allow, direction, peer);
        for (ports, family) in [DHCP, DHCPV6].into_iter().zip(Family::BOTH) {
            entries.push(Entry {
                family: Some(family),
                ..allow(Peer::Any).on(Protocol::UDP, Some(ports))
            });
        }
        entries.push(allow(Peer::role(DO_NOT_BLOCK)));
    }
    if allows_igmp {
        entries.push(
            Entry::new(Verdict::Allow, Direction::Outbound, Peer::Network(MULTICAST_GROUPS))
                .on(IGMP, None),
        );
    }
    for (role, protocol, port) in
        [(DNS, Protocol::UDP, 53), (DNS, Protocol::TCP, 53), (NTP, Protocol::UDP, 123)]
    {
        entries.push(
            Entry::new(Verdict::Allow, Direction::Outbound, Peer::role(role))
                .on(protocol, Some(Ports::one(port))),
        );
    }
    entries
}

/// All entries in the order of evaluation: the essential ones, the policy's own and the default.
pub(crate) fn effective_entries(definition: &Definition, allows_igmp: bool) -> Vec<Entry> {
    let defaults =
        Direction::BOTH.map(|direction| Entry::new(definition.default, direction, Peer::Any));
    essential_entries(allows_igmp)
        .into_iter()
        .chain(definition.entries.iter().cloned())
        .chain(defaults)
        .collect()
}

pub fn addresses_of(peer: &Peer, resolution: &Resolution) -> AddressSet {
    match peer {
        Peer::Any => AddressSet::all(),
        Peer::Network(prefix) => AddressSet::from_iter([*prefix]),
        Peer::External => addresses_of(&Peer::Internal, resolution).complement(),
        _ => resolution.peers.get(peer).into_iter().flatten().copied().collect(),
    }
}

/// Cuts all ports wherever one of some ranges begins or ends.
pub(crate) fn port_ranges(ranges: impl Iterator<Item = Ports>) -> Vec<Ports> {
    let starts: BTreeSet<_> =
        ranges.flat_map(|ports| [ports.first, ports.last.wrapping_add(1)]).chain([0]).collect();
    let ends = starts.iter().skip(1).map(|next| next - 1).chain([u16::MAX]);
    starts.iter().zip(ends).map(|(&first, last)| Ports { first, last }).collect()
}

/// Appends a range, or extends the last one if they touch.
pub(crate) fn push_range(ranges: &mut Vec<Ports>, next: Ports) {
    match ranges.last_mut() {
        Some(previous) if previous.last + 1 == next.first => previous.last = next.last,
        _ => ranges.push(next),
    }
}

impl Rule {
    pub(crate) fn denies(&self) -> bool {
        self.entry.action == Verdict::Deny
    }

    /// The traffic that both rules match, with the other's verdict.
    pub(crate) fn narrowed_by(&self, other: &Self) -> Option<Self> {
        let (own, theirs) = (&self.entry, &other.entry);
        let ports = own
            .ports
            .zip(theirs.ports)
            .map(|(a, b)| Ports { first: a.first.max(b.first), last: a.last.min(b.last) });
        let peers = self.peers.intersection(&other.peers);
        let is_disjoint = peers.is_empty()
            || ports.is_some_and(|ports| ports.first > ports.last)
            || own.protocol.zip(theirs.protocol).is_some_and(|(a, b)| a != b);
        let (protocol, ports) =
            (own.protocol.or(theirs.protocol), ports.or(own.ports).or(theirs.ports));
        let peer = if own.peer == Peer::Any { &theirs.peer } else { &own.peer };
        (!is_disjoint).then(|| Self {
            entry: Entry {
                protocol,
                ports,
                ..Entry::new(theirs.action, own.direction, peer.clone())
            },
            peers,
        })
    }

    /// Whether it matches every service of another rule.
    fn has_services_of(&self, other: &Self) -> bool {
        let ports = other.entry.ports.unwrap_or(Ports::ALL);
        self.entry.direction == other.entry.direction
            && self.entry.protocol.is_none_or(|own| Some(own) == other.entry.protocol)
            && self
                .entry
                .ports
                .is_none_or(|own| own.contains(ports.first) && own.contains(ports.last))
    }

    fn is_dhcp(&self) -> bool {
        self.entry.protocol == Some(Protocol::UDP)
            && matches!(self.entry.ports, Some(DHCP | DHCPV6))
    }

    fn matches_all(&self) -> bool {
        self.entry.protocol.is_none() && self.peers == AddressSet::all()
    }
}

impl Ruleset {
    pub fn new(definition: &Definition, resolution: &Resolution) -> Self {
        Self::with_igmp(definition, resolution, true)
    }

    /// The rules of an approval, which may predate the entry for IGMP.
    pub fn with_igmp(definition: &Definition, resolution: &Resolution, allows_igmp: bool) -> Self {
        let entries = effective_entries(definition, allows_igmp);
        let mut rules = Vec::new();
        for direction in Direction::BOTH {
            for entry in entries.iter().filter(|entry| entry.direction == direction).cloned() {
                let peers = addresses_of(&entry.peer, resolution);
                let peers = entry.family.map(|family| peers.only(family)).unwrap_or(peers);
                rules.extend((!peers.is_empty()).then_some(Rule { entry, peers }));
                if rules
                    .last()
                    .is_some_and(|rule| rule.entry.direction == direction && rule.matches_all())
                {
                    break;
                }
            }
        }
        let addresses = resolution.devices.keys().map(|ip| Prefix::from(*ip));
        let devices = networks::frozen(resolution).unwrap_or_else(|| {
            addresses.chain(ipv6::prefixes(resolution).iter().copied()).collect()
        });
        let mut ruleset = Self { devices, rules, allows_igmp };
        let routers = ruleset.routers_rules(resolution);
        ruleset.rules.splice(..0, routers);
        ruleset
    }

    /// The rules that allow the routers' own protocols, as far as these rules would block them.
    fn routers_rules(&self, resolution: &Resolution) -> Vec<Rule> {
        let mut rules = Vec::new();
        for direction in Direction::BOTH {
            let peers = routing::peers(resolution, direction);
            for (protocol, ports) in routing::SERVICES.into_iter().filter(|_| !peers.is_empty()) {
                let blocked =
                    self.blocked_peers(direction, protocol, ports.map_or(0, |one| one.first));
                let entry = Entry::new(Verdict::Allow, direction, Peer::role(ROUTERS));
                rules.push(Rule {
                    entry: entry.on(protocol, ports),
                    peers: peers.intersection(&blocked),
                });
            }
        }
        rules.retain(|rule| !rule.peers.is_empty());
        rules
    }

    /// Whether the policy's own entries would cut its networks' routers off from each other.
    pub(super) fn spares_routers(&self) -> bool {
        self.entries().any(|entry| entry.peer == Peer::role(ROUTERS))
    }

    pub(super) fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.rules.iter().map(|rule| &rule.entry)
    }

    /// The rules that allow what both allow.
    pub(crate) fn and(&self, other: &Self) -> Self {
        let mut rules = Vec::<Rule>::new();
        for direction in Direction::BOTH {
            let theirs = other.rules(direction);
            let all = self.rules(direction).into_iter().flat_map(|own| match own.denies() {
                true => vec![own.clone()],
                false => theirs.iter().filter_map(|one| own.narrowed_by(one)).collect(),
            });
            for rule in all {
                let earlier = rules.iter().filter(|one| one.has_services_of(&rule));
                let is_reached = !earlier
                    .fold(rule.peers.clone(), |peers, one| peers.without(&one.peers))
                    .is_empty();
                rules.extend((is_reached || rule.matches_all()).then_some(rule));
            }
        }
        let allows_igmp = self.allows_igmp && other.allows_igmp;
        Self { devices: self.devices.intersection(&other.devices), rules, allows_igmp }
    }

    pub(crate) fn for_devices(self, devices: AddressSet) -> Self {
        Self { devices, ..self }
    }

    /// The peers of the rules that can change a verdict.
    pub(super) fn deciding_peers(&self) -> BTreeSet<&Peer> {
        let rules = Direction::BOTH.into_iter().flat_map(|direction| self.rules(direction));
        rules.map(|rule| &rule.entry.peer).collect()
    }

    /// Whether an entry for this service allows some host.
    pub(super) fn has_peers_for(
        &self,
        direction: Direction,
        protocol: Protocol,
        port: u16,
    ) -> bool {
        let mut rules =
            self.rules.iter().filter(|rule| rule.entry.peer != Peer::role(DO_NOT_BLOCK));
        let decides = |rule: &&Rule| {
            rule.entry.covers(direction, protocol, port)
                && (!rule.denies() || rule.entry.peer == Peer::Any)
        };
        rules.find(decides).is_some_and(|rule| !rule.denies())
    }

    /// Whether any connection with a host in a prefix may be blocked.
    pub(super) fn filters(&self, prefix: Prefix) -> bool {
        Direction::BOTH.into_iter().any(|direction| {
            let mut undecided = AddressSet::from_iter([prefix]);
            self.rules(direction).into_iter().any(|rule| {
                let is_hit = rule.denies() && !rule.peers.intersection(&undecided).is_empty();
                if rule.entry.protocol.is_none() {
                    undecided = undecided.without(&rule.peers);
                }
                is_hit
            })
        })
    }

    /// Whether a denial reaches each of some inbound ports, with no large network allowed before it. DHCP is never blocked.
    pub(super) fn stops_strangers(&self, protocol: Protocol, ports: Ports) -> bool {
        let ranges = self.rules.iter().filter_map(|rule| rule.entry.ports);
        let starts =
            ranges.flat_map(|one| [one.first, one.last.saturating_add(1)]).chain([ports.first]);
        let is_dhcp =
            |port: u16| protocol == Protocol::UDP && (DHCP.contains(port) || DHCPV6.contains(port));
        starts.filter(|port| ports.contains(*port) && !is_dhcp(*port)).all(|port| {
            let mut matching = self
                .rules
                .iter()
                .filter(|rule| rule.entry.covers(Direction::Inbound, protocol, port));
            let is_broad = |rule: &&Rule| match &rule.entry.peer {
                Peer::Any | Peer::Internal | Peer::External => true,
                Peer::Network(prefix) => prefix.0.prefix_len() <= 8,
                _ => false,
            };
            matching
                .find(is_broad)
                .is_some_and(|rule| rule.denies() && rule.entry.peer == Peer::Any)
        })
    }

    /// The entry that decides on a new connection between one of the policy's devices and a peer.
    pub(super) fn decider(
        &self,
        direction: Direction,
        peer: IpAddr,
        protocol: Protocol,
        port: u16,
    ) -> Option<&Entry> {
        let mut covering =
            self.rules.iter().filter(|rule| rule.entry.covers(direction, protocol, port));
        covering.find(|rule| rule.peers.contains(peer)).map(|rule| &rule.entry)
    }

    /// The same entry, if it blocks the connection.
    pub(crate) fn blocker(
        &self,
        direction: Direction,
        peer: IpAddr,
        protocol: Protocol,
        port: u16,
    ) -> Option<&Entry> {
        self.decider(direction, peer, protocol, port).filter(|entry| entry.action == Verdict::Deny)
    }

    /// Whether these rules forbid a conversation that went on after a time.
    pub(super) fn forbids_after(&self, one: &Conversation, since: Timestamp) -> bool {
        one.totals.last > since
            && self.devices.contains(one.address)
            && self.blocker(one.direction, one.peer.ip, one.protocol, one.port).is_some()
    }

    /// All peers for which [`Self::blocker`] finds an entry.
    pub(crate) fn blocked_peers(
        &self,
        direction: Direction,
        protocol: Protocol,
        port: u16,
    ) -> AddressSet {
        let matching =
            self.rules.iter().rev().filter(|rule| rule.entry.covers(direction, protocol, port));
        matching.fold(AddressSet::default(), |blocked, rule| {
            if rule.denies() { blocked.union(&rule.peers) } else { blocked.without(&rule.peers) }
        })
    }

    /// The rules of one direction, without those that cannot change a verdict. The last one matches everything.
    pub(crate) fn rules(&self, direction: Direction) -> Vec<&Rule> {
        let (mut kept, mut denied_later) = (Vec::new(), AddressSet::default());
        // The hosts that a later role allows on any port, and the denials before that.
        let (mut allowed_later, mut exceptions) = (AddressSet::default(), Vec::<&Rule>::new());
        for rule in self.rules.iter().rev().filter(|rule| rule.entry.direction == direction) {
            if rule.denies() {
                denied_later = denied_later.union(&rule.peers);
                exceptions.extend((!allowed_later.is_empty()).then_some(rule));
            } else if !allowed_later.is_empty()
                && rule.peers.without(&allowed_later).is_empty()
                && exceptions.iter().all(|denial| denial.narrowed_by(rule).is_none())
            {
                continue;
            } else if rule.entry.protocol.is_none() && Derived::of(&rule.entry.peer).is_some() {
                allowed_later = allowed_later.union(&rule.peers);
            }
            if kept.is_empty() || !rule.peers.intersection(&denied_later).is_empty() {
                kept.push(rule);
            }
        }
        kept.reverse();
        kept
    }

    /// The allowed connections whose replies travel in `direction` and would be dropped without connection state.
    pub(crate) fn replies(&self, direction: Direction) -> Vec<Rule> {
        let (mut at_risk, mut denied) = (AddressSet::default(), AddressSet::default());
        for rule in self.rules(direction).into_iter().rev() {
            if rule.denies() {
                at_risk = at_risk.union(&rule.peers);
            } else if rule.entry.protocol.is_none() {
                at_risk = at_risk.without(&rule.peers);
            }
        }
        let mut replies = Vec::new();
        for rule @ Rule { entry, peers } in self.rules(direction.opposite()) {
            if entry.action == Verdict::Deny && entry.protocol.is_none() {
                denied = denied.union(peers);
            }
            // DHCP is allowed by its destination port in both directions, and a group sends no reply.
            let has_replies = !rule.is_dhcp()
                && entry.peer != Peer::Network(MULTICAST_GROUPS)
                && entry.peer != Peer::role(ROUTERS)
                && Derived::of(&entry.peer) != Some(Derived::Multicast);
            let peers = peers.without(&denied);
            if entry.action == Verdict::Allow
                && has_replies
                && !peers.intersection(&at_risk).is_empty()
            {
                replies.push(Rule { entry: entry.clone(), peers });
            }
        }
        replies
    }
}
