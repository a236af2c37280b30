//! Suricata rules. A `pass` rule would silence the site's own rules, so the ordered entries are flattened into
//! disjoint sets of forbidden ports and peers.

use std::collections::BTreeSet;

use wardmesh_domain::state::resources::segmentation::{Direction, Family, Ports, Protocol};

use super::forbidden::{both_ways, ports_by_peers};
use super::{Export, join, plain};
use crate::addresses::AddressSet;
use crate::ruleset::Ruleset;
use crate::stamp::Part;

const PRECONDITIONS: &[&str] = &[
    "Set exception-policy: ignore. With the default, starting inline cuts every open TCP connection.",
    "Queue packets with --queue-bypass, so that a stopped Suricata blocks nothing.",
    "Load into a running engine, which already knows the direction of open UDP flows.",
    "Your own rules that let traffic through override these. Only a block ends open TCP connections.",
    "Protocols other than TCP, UDP and ICMP are matched only where forbidden in both directions.",
];

pub(super) const ROLLBACK: &str = "empty this file, then run suricatasc -c reload-rules";

/// Items in one list. Three full lists of IPv6 items stay below Suricata's 8 KiB for a rule.
const LIST_MAX: usize = 50;

/// Signature ids start here, above the ranges of public rule sets, and span as many numbers.
const SID_BASE: u32 = 1_000_000_000;

/// Suricata matches each IPv6 fragment under this protocol, whatever it carries.
const IPV6_FRAGMENT: Protocol = Protocol::new(44);

/// Each protocol with the options for its packets, and whether those are the server's.
const NEW_CONNECTIONS: [(Protocol, &str, bool); 2] = [
    (Protocol::TCP, "flow:to_server; flags:S,CEFRPU;", false),
    (Protocol::UDP, "flow:to_server;", false),
];

/// The same for a block. Suricata tests a rule that names only addresses once in a flow, so each also tests the TTL.
const EVERY_PACKET: [(Protocol, &str, bool); 4] = [
    (Protocol::TCP, "flow:to_server; ttl:>0;", false),
    (Protocol::TCP, "flow:to_client; ttl:>0;", true),
    (Protocol::UDP, "flow:to_server; ttl:>0;", false),
    (Protocol::UDP, "flow:to_client; ttl:>0;", true),
];

/// Forbidden traffic of one protocol.
struct Forbidden {
    protocol: String,
    options: String,
    ports: String,
    peers: AddressSet,
    /// It matches the server's packets.
    is_reply: bool,
}

pub(super) fn render(export: &Export<'_>) -> Result<String, String> {
    let action = if export.enforce { "drop" } else { "alert" };
    let (name, revision, identifier) =
        (plain(&export.policy.name), export.policy.number, export.identifier());
    let (mut rules, mut sids) = (Vec::new(), BTreeSet::new());
    for (family, direction) in
        export.families().flat_map(|family| Direction::BOTH.map(|one| (family, one)))
    {
        let devices = lists(export.devices(family));
        for Forbidden { protocol, options, ports, peers, is_reply } in
            forbidden(export.ruleset(), direction, family, export.is_block())
        {
            let key = format!("{identifier} {family} {direction} {protocol} {options} {ports}");
            let mut sid = SID_BASE + crc32c::crc32c(key.as_bytes()) % SID_BASE;
            for peers in &peer_lists(&peers, family) {
                for (client, server) in
                    devices.iter().map(|devices| direction.order(devices, peers))
                {
                    while !sids.insert(sid) {
                        sid += 1;
                    }
                    let ends = match is_reply {
                        true => format!("{server} {ports} -> {client} any"),
                        false => format!("{client} any -> {server} {ports}"),
                    };
                    let rule = format!(
                        "{action} {protocol} {ends} (msg:\"WARDMESH {name} forbidden {direction} {protocol}\"; {options} \
                        threshold:type limit,track by_src,count 1,seconds 300;"
                    );
                    rules.push((rule, sid));
                }
            }
        }
    }
    let lines = rules.iter().zip(Part::all(rules.len())).map(|((rule, sid), part)| {
        let stamps =
            export.stamps(Some(part)).map(|one| format!("metadata:wardmesh_stamp {one}; "));
        format!("{rule} {}sid:{sid}; rev:{revision};)", String::from_iter(stamps))
    });
    Ok(export.document(Some('#'), PRECONDITIONS, ROLLBACK, lines.collect()))
}

fn lists(items: impl IntoIterator<Item = impl ToString>) -> Vec<String> {
    let items: Vec<_> = items.into_iter().map(|item| item.to_string()).collect();
    items.chunks(LIST_MAX).map(|chunk| format!("[{}]", chunk.join(","))).collect()
}

/// A negated list cannot be split over rules, so many allowed peers are written as the ranges between them.
fn peer_lists(forbidden: &AddressSet, family: Family) -> Vec<String> {
    let (allowed, forbidden) =
        (forbidden.complement().only(family).prefixes(), forbidden.only(family));
    let prefixes = forbidden.prefixes();
    match allowed.len() {
        0 => vec!["any".to_owned()],
        count if prefixes.len() <= count => lists(prefixes),
        1..=LIST_MAX => vec![format!("![{}]", join(allowed, ","))],
        _ => lists(forbidden.ranges().map(|(first, last)| format!("{first}-{last}"))),
    }
}

fn forbidden(
    rules: &Ruleset,
    direction: Direction,
    family: Family,
    is_block: bool,
) -> Vec<Forbidden> {
    let mut all = Vec::new();
    let matches: &[_] = if is_block { &EVERY_PACKET } else { &NEW_CONNECTIONS };
    for &(protocol, options, is_reply) in matches {
        for (peers, ranges) in ports_by_peers(rules, (direction, family), protocol) {
            let ports = match ranges.as_slice() {
                [Ports::ALL] => vec!["any".to_owned()],
                ranges => lists(ranges.iter().map(|ports| ports.to_string().replace('-', ":"))),
            };
            all.extend(ports.into_iter().map(|ports| Forbidden {
                protocol: protocol.to_string(),
                options: options.to_owned(),
                ports,
                peers: peers.clone(),
                is_reply,
            }));
        }
    }
    let portless = |protocol: &str, options, peers| Forbidden {
        protocol: protocol.to_owned(),
        options,
        ports: "any".to_owned(),
        peers,
        is_reply: false,
    };
    all.push(portless(
        "icmp",
        format!("itype:{};", family.choose(8, 128)),
        rules.blocked_peers(direction, Protocol::ICMP, 0),
    ));

    // Suricata cannot tell a request from a reply in the remaining protocols.
    let tracked = BTreeSet::from([Protocol::ICMP, Protocol::TCP, Protocol::UDP, IPV6_FRAGMENT]);
    let mut named = tracked.clone();
    named.extend(
        Direction::BOTH
            .into_iter()
            .flat_map(|one| rules.rules(one))
            .filter_map(|rule| rule.entry.protocol),
    );
    all.extend(
        named
            .difference(&tracked)
            .map(|one| portless("ip", format!("ip_proto:{one};"), both_ways(rules, *one))),
    );
    let others = join(named.iter().map(|one| format!("ip_proto:!{};", one.number(family))), " ");
    let unnamed = (0..=u8::MAX).map(Protocol::new).find(|one| !named.contains(one));
    all.extend(unnamed.map(|one| portless("ip", others, both_ways(rules, one))));
    all
}
