//! A policy as stateless terms that only deny, so that the site's own entries still decide on all other packets.
//!
//! Without a permit for replies, each term must itself spare them: by TCP's flags, or else by their source port.

use wardmesh_domain::state::resources::segmentation::{Direction, Family, Ports, Protocol};
use wardmesh_inventory::services::administration;

use super::forbidden::{Hosts, TUNNELS, both_ways, hosts_by_ports};
use super::stateless::{Packets, Term};
use crate::addresses::AddressSet;
use crate::ruleset::{DHCP, DHCPV6, Ruleset, port_ranges, push_range};

/// The terms for packets that travel in one direction.
pub(super) fn denials(
    rules: &Ruleset,
    direction: Direction,
    family: Family,
) -> Result<Vec<Term>, String> {
    let mut terms = Vec::new();
    let mut deny = |peers: &AddressSet, protocol, ports: Option<Ports>, packets| {
        let ports = ports.filter(|ports| *ports != Ports::ALL);
        let peers = peers.only(family);
        terms.push(Term { denies: true, peers, protocol: Some(protocol), ports, packets });
    };
    for protocol in [Protocol::TCP, Protocol::UDP] {
        let callers = hosts_by_ports(rules, (direction, family), protocol);
        let servers = hosts_by_ports(rules, (direction.opposite(), family), protocol);
        for Hosts { peers, ports } in callers.iter().filter(|hosts| !hosts.ports.is_empty()) {
            let mut answering = peers.clone();
            for other in servers.iter().filter(|other| is_all(&other.ports, protocol, family)) {
                let silent = peers.intersection(&other.peers);
                ports.iter().for_each(|one| deny(&silent, protocol, Some(*one), Packets::All));
                answering = answering.without(&silent);
            }
            if (protocol, family) == (Protocol::TCP, Family::V4) {
                ports.iter().for_each(|one| deny(&answering, protocol, Some(*one), Packets::Syns));
                continue;
            }
            let (closed, others) = split(ports, &server_ports(protocol));
            closed.iter().for_each(|one| deny(&answering, protocol, Some(*one), Packets::All));
            for server in &servers {
                let both = answering.intersection(&server.peers);
                if both.is_empty() || others.is_empty() {
                    continue;
                }
                if protocol == Protocol::TCP && server.ports.first().is_none_or(|one| one.first > 0)
                {
                    return Err("an IPv6 list cannot tell these connections from replies without a permit that would override your own entries: \
                        use the format nftables, suricata or aerleon-stateful".to_owned());
                }
                for source in &server.ports {
                    let packets = Packets::FromPorts(*source);
                    others.iter().for_each(|one| deny(&both, protocol, Some(*one), packets));
                }
            }
        }
    }
    let pinging = rules.blocked_peers(direction, Protocol::ICMP, 0);
    deny(&pinging, Protocol::ICMP, None, Packets::EchoRequests);
    for (protocol, _) in TUNNELS {
        deny(&both_ways(rules, protocol), protocol, None, Packets::All);
    }
    terms.retain(|term| !term.peers.is_empty());
    Ok(terms)
}

/// Whether forbidden ports leave no call that could be answered. DHCP's answers go to its own ports, which are never denied.
fn is_all(ports: &[Ports], protocol: Protocol, family: Family) -> bool {
    let dhcp = [family.choose(DHCP, DHCPV6)];
    let open = split(&[Ports::ALL], ports).1;
    open.is_empty() || protocol == Protocol::UDP && open == dhcp
}

/// The ports of administration that no client takes for its own end, so that a packet to one is no reply.
fn server_ports(protocol: Protocol) -> Vec<Ports> {
    // NetBIOS sends from the port that it listens on.
    let paths = administration::ransomware_paths().iter().filter(|_| protocol == Protocol::TCP);
    let services = administration::services().iter().chain(paths);
    services.filter(|one| one.transport == protocol).map(|one| one.ports).collect()
}

/// The parts of some ranges that lie inside others, and those that lie outside.
fn split(ranges: &[Ports], by: &[Ports]) -> (Vec<Ports>, Vec<Ports>) {
    let holds = |all: &[Ports], piece: Ports| all.iter().any(|one| one.contains(piece.first));
    let (mut inside, mut outside) = (Vec::new(), Vec::new());
    for piece in port_ranges(ranges.iter().chain(by).copied()) {
        if holds(ranges, piece) {
            push_range(if holds(by, piece) { &mut inside } else { &mut outside }, piece);
        }
    }
    (inside, outside)
}
