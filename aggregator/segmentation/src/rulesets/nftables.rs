//! nftables: one table for each policy, replaced atomically. Allowed traffic returns, so that both ends are checked.

use std::fmt::Display;

use wardmesh_domain::state::resources::segmentation::{Direction, Family, Prefix, Protocol};

use super::{Export, join};
use crate::ipv6;
use crate::ruleset::Rule;

const PRECONDITIONS: &[&str] = &[
    "Load with nft -f on a router that forwards the traffic of the devices. Traffic within a subnet is not filtered.",
    "FTP and TFTP need entries for their data ports, as learned policies have, or a conntrack helper.",
];

const SURVIVING: &str =
    "Tracked connections survive. To recheck one: conntrack -D -s STRANGER -d DEVICE";

const BY_MAC: &str = "IPv6 is covered by MAC address, so this must be the first router of the devices. \
    A call to an address that does not follow from the MAC address is stopped only at its answer.";

const FROM_MACS: &str = "meta nfproto ipv6 ether saddr @macs";

/// The mask of an address's interface identifier.
const IDENTIFIER: &str = "::ffff:ffff:ffff:ffff";

pub(super) fn render(export: &Export<'_>) -> Result<String, String> {
    let table = format!("table inet {}", export.identifier());
    let mut lines = vec![table.clone(), format!("delete {table}"), format!("{table} {{")];
    let mut forward =
        vec!["type filter hook forward priority filter - 10; policy accept;".to_owned()];
    // A comment of the table would outlast `nft flush table`.
    forward.extend(export.stamps(None).map(|stamp| format!("counter comment \"{stamp}\"")));
    forward.extend(
        export.expires().map(|end| format!("meta time >= {} accept", end.as_millis() / 1_000)),
    );
    let (macs, identifiers): (Vec<_>, Vec<_>) = ipv6::macs(export.resolution).into_iter().unzip();
    let mut preconditions = PRECONDITIONS.to_vec();
    if !export.is_block() {
        preconditions.push(SURVIVING);
    }
    if !macs.is_empty() {
        preconditions.push(BY_MAC);
        lines.push(set("macs", "ether_addr", &macs));
        lines.push(set("identifiers", "ipv6_addr", &identifiers));
        lines.push(chain("answers_ipv6", &answers(export)));
        forward.push(format!("{FROM_MACS} ct direction reply jump answers_ipv6"));
    }
    if !export.is_block() {
        forward.push("ct state established,related accept".to_owned());
    }
    forward.extend(["icmp", "icmpv6"].map(|icmp| format!("{icmp} type != echo-request accept")));
    let mut jumps = Vec::new();
    for family in Family::BOTH {
        let (kind, devices) = if export.is_by_network() {
            (format!("{family}_addr; flags interval"), export.devices(family))
        } else {
            let own = export.resolution.devices.keys().filter(|ip| Family::of(**ip) == family);
            (format!("{family}_addr"), own.map(|ip| Prefix::from(*ip)).collect())
        };
        let is_by_mac = family == Family::V6 && !macs.is_empty();
        if !devices.is_empty() {
            lines.push(set(&format!("devices_{family}"), &kind, &devices));
        } else if !is_by_mac {
            continue;
        }
        for direction in Direction::BOTH {
            let name = format!("{direction}_{family}");
            let side = direction.order("saddr", "daddr").0;
            let mut selectors = Vec::new();
            if !devices.is_empty() {
                selectors.push(format!("{} {side} @devices_{family}", family.choose("ip", "ip6")));
            }
            if is_by_mac {
                selectors.push(format!("ip6 {side} & {IDENTIFIER} @identifiers"));
            }
            if is_by_mac && direction == Direction::Outbound {
                selectors.push(FROM_MACS.to_owned());
            }
            jumps.extend(selectors.iter().map(|selector| format!("{selector} jump {name}")));
            let rules = verdicts(export, direction, family, direction);
            lines
                .push(chain(&name, &[open_connections(export, direction, family), rules].concat()));
            if export.is_block() {
                let replies = format!("{name}_replies");
                let jump = |selector| format!("ct direction reply {selector} jump {replies}");
                forward.extend(selectors.iter().map(jump));
                lines.push(chain(
                    &replies,
                    &verdicts(export, direction.opposite(), family, direction),
                ));
            }
        }
    }
    // A block checks every packet of a connection, and has just checked the replies.
    if export.is_block() {
        forward.push("ct direction reply accept".to_owned());
    }
    forward.extend(jumps);
    lines.extend([chain("forward", &forward), "}".to_owned()]);
    Ok(export.document(Some('#'), &preconditions, &rollback(&export.identifier()), lines))
}

pub(super) fn rollback(table: &str) -> String {
    format!("nft delete table inet {table}")
}

fn chain(name: &str, statements: &[String]) -> String {
    format!("  chain {name} {{\n    {}\n  }}", statements.join("\n    "))
}

fn set(name: &str, kind: &str, elements: &[impl Display]) -> String {
    format!("  set {name} {{ type {kind}; elements = {{ {} }}; }}", join(elements, ", "))
}

/// The match for a rule's peers in packets that travel in one direction. `None` if it has none in the family.
fn peers(rule: &Rule, family: Family, packets: Direction) -> Option<String> {
    let peers = rule.peers.only(family);
    let side = packets.order("saddr", "daddr").1;
    (!peers.is_empty()).then(|| match peers.has_all(family) {
        true => String::new(),
        false => {
            format!("{} {side} {{ {} }} ", family.choose("ip", "ip6"), join(peers.prefixes(), ", "))
        }
    })
}

/// A connection from before the first load is untracked, and its server may be the next to send.
fn open_connections(export: &Export<'_>, direction: Direction, family: Family) -> Vec<String> {
    let replies = export.ruleset().replies(direction).into_iter();
    let tcp = replies.filter(|rule| matches!(rule.entry.protocol, None | Some(Protocol::TCP)));
    let lines = tcp.filter_map(|rule| {
        let peers = peers(&rule, family, direction)?;
        let ports = rule.entry.ports.map(|ports| format!("tcp sport {ports} ")).unwrap_or_default();
        Some(format!(
            "{peers}{ports}tcp flags & (syn | ack) != syn return comment \"open connections\""
        ))
    });
    lines.collect()
}

/// The rules of one direction, for its first packets or, if `packets` is the other direction, for their answers.
fn verdicts(
    export: &Export<'_>,
    direction: Direction,
    family: Family,
    packets: Direction,
) -> Vec<String> {
    let server_port = if packets == direction { "dport" } else { "sport" };
    let lines = export.ruleset().rules(direction).into_iter().filter_map(|rule| {
        let peers = peers(rule, family, packets)?;
        let service = match (rule.entry.protocol, rule.entry.ports) {
            (Some(protocol), Some(ports)) => format!("{protocol} {server_port} {ports} "),
            (Some(protocol), None) => format!("meta l4proto {} ", protocol.number(family)),
            (None, _) => String::new(),
        };
        let verdict = match (rule.denies(), export.enforce) {
            (false, _) => "return",
            (true, false) => "counter return",
            (true, true) => "counter drop",
        };
        Some(format!("{peers}{service}{verdict} comment \"{:.120}\"", rule.entry.peer.to_string()))
    });
    lines.collect()
}

/// A router learns a packet's destination MAC address only after the filter, so a call to a random address is stopped at its answer.
fn answers(export: &Export<'_>) -> Vec<String> {
    let others = [
        "tcp flags & (syn | ack) != syn | ack return",
        "icmpv6 type != echo-reply return",
        "ct status expected return",
    ];
    let rules = verdicts(export, Direction::Inbound, Family::V6, Direction::Outbound);
    others.map(String::from).into_iter().chain(rules).collect()
}
