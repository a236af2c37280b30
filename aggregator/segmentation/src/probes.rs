//! Test connections for a virtual patch: the recorded ones of its known peers, and a stranger's to each device.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Family, Protocol, Verdict,
};

use crate::resolve::resolve;
use crate::ruleset::Ruleset;
use crate::traffic::History;

/// Addresses reserved for benchmarks (RFC 2544 and RFC 5180), which no real peer has.
const STRANGER_V4: Ipv4Addr = Ipv4Addr::new(198, 18, 0, 66);
const STRANGER_V6: Ipv6Addr = Ipv6Addr::new(0x2001, 2, 0, 0, 0, 0, 0, 0x66);

/// The stranger's target when a patch restricts all ports.
const ANY_PORT: u16 = 443;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Probe {
    pub is_stranger: bool,
    pub source: IpAddr,
    pub destination: IpAddr,
    pub protocol: Protocol,
    pub port: u16,
}

pub fn probes(definition: &Definition, history: &History<'_>) -> BTreeSet<Probe> {
    let resolution = resolve(definition, history).0;
    let (rules, mut probes) = (Ruleset::new(definition, &resolution), BTreeSet::new());
    for one in history
        .trusted()
        .filter(|one| one.protocol.has_ports() && resolution.devices.contains_key(&one.address))
    {
        if rules.blocker(one.direction, one.peer_ip(), one.protocol, one.port).is_none() {
            let (source, destination) = one.direction.order(one.address, one.peer_ip());
            probes.insert(Probe {
                is_stranger: false,
                source,
                destination,
                protocol: one.protocol,
                port: one.port,
            });
        }
    }
    let denials = definition
        .entries
        .iter()
        .filter(|entry| entry.action == Verdict::Deny && entry.direction == Direction::Inbound);
    let mut services: Vec<_> =
        denials.filter_map(|entry| Some((entry.protocol?, entry.ports?.first))).collect();
    if services.is_empty() {
        services.push((Protocol::TCP, ANY_PORT));
    }
    for &destination in resolution.devices.keys() {
        let source = Family::of(destination).choose(STRANGER_V4.into(), STRANGER_V6.into());
        probes.extend(services.iter().map(|&(protocol, port)| Probe {
            is_stranger: true,
            source,
            destination,
            protocol,
            port,
        }));
    }
    probes
}
