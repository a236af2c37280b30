//! Decides for each CVE of an advisory whether a deployed patch keeps strangers from it.

use std::collections::BTreeSet;

use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Entry, Peer, Ports, Prefix, Protocol, Resolution, Verdict,
};
use wardmesh_inventory::words::mentions;
use wardmesh_vulnerabilities::exposures::{Advised, Vector};

use crate::patch::{SERVICES, reviewed};
use crate::ruleset::{DO_NOT_BLOCK, Ruleset};
use crate::sample;
use crate::site::Site;

/// The host bits of the largest exempt prefix whose hosts a person can be expected to know.
const TRUSTED_HOST_BITS_MAX: u8 = 4;

/// A vulnerability that can be reached over the network.
#[derive(Debug)]
pub struct Flaw {
    name: String,
    /// The TCP ports of the services that its description names; empty if any port may lead to it.
    ports: BTreeSet<u16>,
    pub is_udp: bool,
}

/// An advisory's vulnerabilities, without those that need local or physical access.
pub fn flaws(advised: &Advised) -> Vec<Flaw> {
    let is_remote = |at: &u32| {
        let mut scores =
            advised.details.scores.iter().filter(|score| score.vulnerability == *at).peekable();
        scores.peek().is_none() || scores.any(|score| Vector::read(&score.vector) < Vector::Local)
    };
    let remote: Vec<_> =
        (0..advised.details.vulnerabilities.len().max(1) as u32).filter(is_remote).collect();
    let table = reviewed(&advised.notice.id);
    let flaw = |at: &u32| {
        let text = advised.description(*at).unwrap_or_default();
        // The table names the services of a whole advisory, and not those of each CVE.
        let listed = table
            .filter(|(basis, _)| *basis == "port" || remote.len() == 1)
            .map_or("", |(_, values)| values);
        let named = SERVICES.iter().filter(|service| {
            mentions(text, service.words) || listed.split(',').any(|name| name == service.name)
        });
        let mut ports: BTreeSet<u16> = named.flat_map(|service| service.ports).copied().collect();
        ports.extend(listed.split(',').filter_map(|port| port.parse::<u16>().ok()));
        let name = advised.cve(*at).unwrap_or(&advised.notice.id).clone();
        Flaw { name, ports, is_udp: mentions(text, "udp") }
    };
    remote.iter().map(flaw).collect()
}

impl Flaw {
    /// The way to the flaw that stays open to strangers, if any.
    pub fn gap(&self, rules: &Ruleset, filters_udp: bool) -> Option<String> {
        let stops = |protocol, ports| rules.stops_strangers(protocol, ports);
        let stops_udp = filters_udp && stops(Protocol::UDP, Ports::ALL);
        let cause = match () {
            () if self.is_udp && !filters_udp => {
                "it is reached over UDP, which this format does not filter"
            }
            () if self.is_udp && !stops_udp => {
                "it is reached over UDP, and not all ports are restricted"
            }
            () if !self.ports.iter().all(|port| stops(Protocol::TCP, Ports::one(*port))) => {
                "its service's ports are not restricted"
            }
            () if !self.ports.is_empty() || self.is_udp => return None,
            () if !stops(Protocol::TCP, Ports::ALL) => {
                "the advisory names no service for it, and not all ports are restricted (see --all-ports)"
            }
            () if !stops_udp => "the advisory names no TCP service for it, and UDP is not filtered",
            () => return None,
        };
        Some(format!("{}: {cause}", self.name))
    }
}

/// Describes the roles through which an attacker may pass: wide prefixes, and exempt computers or hosts with open findings.
pub(crate) fn untrusted_exemptions(
    definition: &Definition,
    resolution: &Resolution,
    site: &Site,
) -> Option<String> {
    let is_wide =
        |prefix: &Prefix| prefix.0.max_prefix_len() - prefix.0.prefix_len() > TRUSTED_HOST_BITS_MAX;
    let has_untrusted_host = |prefix: &Prefix| {
        site.holders.range(prefix.0.network()..=prefix.0.broadcast()).any(|(ip, id)| {
            site.suspicions.is_attacker(*ip)
                || matches!(
                    site.value(*id, Field::Class),
                    Some("computer" | "thin-client" | "workstation")
                )
        })
    };
    let mut roles = resolution.named_peers().filter(|(peer, _)| {
        let admits = |entry: &Entry| {
            (entry.action, entry.direction, &entry.peer)
                == (Verdict::Allow, Direction::Inbound, *peer)
        };
        **peer == Peer::role(DO_NOT_BLOCK) || definition.entries.iter().any(admits)
    });
    roles.find_map(|(role, prefixes)| {
        let is_exempt = *role == Peer::role(DO_NOT_BLOCK);
        let untrusted: Vec<_> = prefixes
            .iter()
            .filter(|prefix| is_wide(prefix) || is_exempt && has_untrusted_host(prefix))
            .collect();
        (!untrusted.is_empty()).then(|| match is_exempt {
            true => format!(
                "the do-not-block list admits untrusted hosts to every port: {}",
                sample(untrusted)
            ),
            false => {
                format!("{role} is bound to a prefix of untrusted hosts: {}", sample(untrusted))
            }
        })
    })
}

/// The reasons that an advisory's exposures stay open although these rules are in force.
pub fn open_ways(
    flaws: &[Flaw],
    definition: &Definition,
    filters_udp: bool,
    (resolution, site): (&Resolution, &Site),
) -> Vec<String> {
    let rules = Ruleset::new(definition, resolution);
    flaws
        .iter()
        .filter_map(|flaw| flaw.gap(&rules, filters_udp))
        .chain(untrusted_exemptions(definition, resolution, site))
        .collect()
}
