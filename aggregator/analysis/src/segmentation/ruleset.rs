//! The evaluator: a policy with one site's addresses filled in. Simulation, monitoring and exports all read it.

use std::net::IpAddr;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::segmentation::{
    Definition, Direction, Entry, Family, Peer, Ports, Protocol, Resolution, Verdict,
};

use super::addresses::AddressSet;
use super::traffic::Conversation;

/// Roles that every site has.
pub(crate) const DNS: &str = "dns";
pub(crate) const NTP: &str = "ntp";
pub(crate) const DO_NOT_BLOCK: &str = "do-not-block";

const DHCP: Ports = Ports { first: 67, last: 68 };
const DHCPV6: Ports = Ports { first: 546, last: 547 };

#[derive(Clone, Debug)]
pub(crate) struct Rule {
    pub(crate) entry: Entry,
    pub(crate) peers: AddressSet,
}

#[derive(Clone, Debug)]
pub struct Ruleset {
    pub(crate) devices: AddressSet,
    /// The last rule of each direction matches everything.
    rules: Vec<Rule>,
}

/// The entries that precede those of every policy, so that none can override them.
pub(crate) fn essential_entries() -> Vec<Entry> {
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
pub(crate) fn effective_entries(definition: &Definition) -> Vec<Entry> {
    let defaults =
        Direction::BOTH.map(|direction| Entry::new(definition.default, direction, Peer::Any));
    essential_entries()
        .into_iter()
        .chain(definition.entries.iter().cloned())
        .chain(defaults)
        .collect()
}

pub(crate) fn addresses_of(peer: &Peer, resolution: &Resolution) -> AddressSet {
    match peer {
        Peer::Any => AddressSet::all(),
        Peer::Network(prefix) => AddressSet::from_iter([*prefix]),
        Peer::External => addresses_of(&Peer::Internal, resolution).complement(),
        _ => resolution.peers.get(peer).into_iter().flatten().copied().collect(),
    }
}

impl Rule {
    pub(crate) fn denies(&self) -> bool {
        self.entry.action == Verdict::Deny
    }

    fn matches_all(&self) -> bool {
        self.entry.protocol.is_none() && self.peers == AddressSet::all()
    }
}

impl Ruleset {
    pub fn new(definition: &Definition, resolution: &Resolution) -> Self {
        let (entries, mut rules) = (effective_entries(definition), Vec::new());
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
        Self { devices: resolution.devices.keys().copied().collect(), rules }
    }

    /// The entry that blocks a new connection between one of the policy's devices and a peer.
    pub(crate) fn blocker(
        &self,
        direction: Direction,
        peer: IpAddr,
        protocol: Protocol,
        port: u16,
    ) -> Option<&Entry> {
        let first = self.rules.iter().find(|rule| {
            rule.entry.covers(direction, protocol, port) && rule.peers.contains(peer)
        })?;
        first.denies().then_some(&first.entry)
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
        for rule in self.rules.iter().rev().filter(|rule| rule.entry.direction == direction) {
            if rule.denies() {
                denied_later = denied_later.union(&rule.peers);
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
        for Rule { entry, peers } in self.rules(direction.opposite()) {
            if entry.action == Verdict::Deny && entry.protocol.is_none() {
                denied = denied.union(peers);
            }
            // DHCP is allowed by its destination port in both directions.
            let is_dhcp =
                entry.protocol == Some(Protocol::UDP) && matches!(entry.ports, Some(DHCP | DHCPV6));
            let peers = peers.without(&denied);
            if entry.action == Verdict::Allow
                && !is_dhcp
                && !peers.intersection(&at_risk).is_empty()
            {
                replies.push(Rule { entry: entry.clone(), peers });
            }
        }
        replies
    }
}
