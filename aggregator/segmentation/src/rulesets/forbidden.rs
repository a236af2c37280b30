//! A policy's ordered entries as disjoint sets of forbidden ports and peers, for formats that must not permit anything.

use std::collections::BTreeMap;

use wardmesh_domain::state::resources::segmentation::{Direction, Family, Ports, Protocol};

use crate::addresses::AddressSet;
use crate::ruleset::{Ruleset, port_ranges, push_range};

/// The IP protocols without ports that can carry a tunnel, by the names that Aerleon gives them.
pub(super) const TUNNELS: [(Protocol, &str); 4] = [
    (Protocol::new(47), "gre"),
    (Protocol::new(50), "esp"),
    (Protocol::new(51), "ah"),
    (Protocol::new(132), "sctp"),
];

/// Groups all ports by the peers that are forbidden on them.
pub(super) fn ports_by_peers(
    rules: &Ruleset,
    (direction, family): (Direction, Family),
    protocol: Protocol,
) -> BTreeMap<AddressSet, Vec<Ports>> {
    let ranges = rules.rules(direction).into_iter().filter_map(|rule| rule.entry.ports);
    let mut groups = BTreeMap::<_, Vec<Ports>>::new();
    for ports in port_ranges(ranges) {
        let peers = rules.blocked_peers(direction, protocol, ports.first).only(family);
        push_range(groups.entry(peers).or_default(), ports);
    }
    groups
}

/// Hosts that are forbidden exactly the same ports.
pub(super) struct Hosts {
    pub(super) peers: AddressSet,
    /// Sorted, and empty for those that may use every port.
    pub(super) ports: Vec<Ports>,
}

/// Divides all addresses of a family by their forbidden ports. Each address is then written once, which keeps a list short.
pub(super) fn hosts_by_ports(
    rules: &Ruleset,
    way: (Direction, Family),
    protocol: Protocol,
) -> Vec<Hosts> {
    let mut all = vec![Hosts { peers: AddressSet::all().only(way.1), ports: Vec::new() }];
    for (forbidden, ranges) in ports_by_peers(rules, way, protocol) {
        let halves = all.into_iter().flat_map(|Hosts { peers, ports }| {
            let inside = Hosts {
                peers: peers.intersection(&forbidden),
                ports: [&ports[..], &ranges].concat(),
            };
            [inside, Hosts { peers: peers.without(&forbidden), ports }]
        });
        all = halves.filter(|hosts| !hosts.peers.is_empty()).collect();
    }
    for hosts in &mut all {
        let mut ranges = std::mem::take(&mut hosts.ports);
        ranges.sort_unstable();
        ranges.into_iter().for_each(|next| push_range(&mut hosts.ports, next));
    }
    all
}

/// The peers that a protocol without ports is forbidden with in both directions, so that no packet of it is a reply.
pub(super) fn both_ways(rules: &Ruleset, protocol: Protocol) -> AddressSet {
    let [one, other] = Direction::BOTH.map(|direction| rules.blocked_peers(direction, protocol, 0));
    one.intersection(&other)
}
