//! Proposes a virtual patch: each known peer may reach only the services that it already uses.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::net::Transport;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Draft, Entry, Peer, Ports, Protocol, Verdict,
};
use wardmesh_vulnerabilities::exposures::{Matcher, Standing};

use crate::grant::keep_written;
use crate::learn::add_entries;
use crate::resolve::resolve;
use crate::ruleset::Ruleset;
use crate::sample;
use crate::traffic::{Conversation, History};

const REVIEWED: &str = include_str!("../../knowledge/advisory-services.tsv");

/// A role for peers that people admit to every port.
pub(crate) const KNOWN_PEERS: &str = "known-peers";

/// A service of that table. RPC has no usual ports, so it narrows nothing.
pub(super) struct Service {
    pub(super) name: &'static str,
    /// The sensor's names for it.
    applications: &'static [&'static str],
    /// Its usual TCP ports.
    pub(super) ports: &'static [u16],
    /// The words with which a description names it.
    pub(super) words: &'static str,
}

pub(super) const SERVICES: &[Service] = &[
    Service {
        name: "dicom",
        applications: &["dicom"],
        ports: &[104, 2761, 2762, 11112],
        words: "dicom",
    },
    Service { name: "ftp", applications: &["ftp"], ports: &[21], words: "ftp" },
    Service { name: "mssql", applications: &["tds"], ports: &[1433], words: "mssql" },
    Service { name: "rdp", applications: &["rdp"], ports: &[3389], words: "rdp" },
    Service { name: "smb", applications: &["smb"], ports: &[139, 445], words: "smb smbv" },
    Service { name: "ssh", applications: &["ssh"], ports: &[22], words: "ssh" },
    Service { name: "telnet", applications: &["telnet"], ports: &[23], words: "telnet" },
    Service {
        name: "web",
        applications: &["http", "tls"],
        ports: &[80, 443, 8080, 8443],
        words: "http https web",
    },
];

const NEVER_COVERED: [&str; 4] = [
    "Attacks from a compromised known peer or a host on the do-not-block list.",
    "Flaws in the device's client software or in a cloud service: its own connections are not restricted.",
    "Neighbours whose traffic does not cross the filter.",
    "DHCP, ARP, neighbour discovery and ICMP errors, which are never blocked.",
];

/// The ports that a patch restricts.
pub enum Restriction {
    /// Those in the reviewed table, or else all.
    Reviewed,
    All,
    Given(Vec<Ports>),
}

/// The basis and the values of an advisory in the reviewed table.
pub(super) fn reviewed(advisory: &str) -> Option<(&'static str, &'static str)> {
    let mut rows = REVIEWED.lines().filter_map(|line| line.split_once('\t'));
    rows.find(|(id, _)| id.eq_ignore_ascii_case(advisory))?.1.split_once('\t')
}

/// The attacks that a patch would not stop, or the reason why no network rule can help.
pub fn assess(advisory: &str, vectors: &[&str]) -> Result<Vec<String>, String> {
    let has = |vector: &str, metric: &str| vector.split(['/', '(']).any(|own| own == metric);
    let local = vectors.iter().filter(|vector| has(vector, "AV:L") || has(vector, "AV:P")).count();
    if let Some(("radio", link)) = reviewed(advisory) {
        return Err(format!(
            "a network rule cannot help with {advisory}: it is exploited over a radio link ({link})"
        ));
    }
    if local > 0 && local == vectors.len() {
        return Err(format!(
            "a network rule cannot help with {advisory}: its CVSS vectors require local or physical access"
        ));
    }
    let conditional = [
        (local > 0, "This advisory's vulnerabilities that need local or physical access."),
        (
            vectors.iter().any(|vector| has(vector, "AV:A")),
            "The vector is adjacent: only a filter at the device's own port stops attacks from its subnet, and none stops radio.",
        ),
        (
            vectors.is_empty(),
            "The advisory has no CVSS vector: check that the flaw is reached over the network.",
        ),
    ];
    let conditional = conditional.into_iter().filter_map(|(applies, text)| applies.then_some(text));
    Ok(conditional.chain(NEVER_COVERED).map(str::to_owned).collect())
}

/// The TCP ports of the services that an advisory names; `None` for all ports.
fn reviewed_ports(advisory: &str, histories: &[History<'_>]) -> Option<BTreeSet<u16>> {
    let (basis, values) = reviewed(advisory)?;
    if basis == "port" {
        return values.split(',').map(|port| port.parse().ok()).collect();
    }
    let mut ports = BTreeSet::new();
    for service in values.split(',') {
        let Service { applications: names, ports: usual, .. } =
            SERVICES.iter().find(|one| one.name == service)?;
        let hosts = histories.iter().flat_map(|history| {
            history.subjects.iter().filter_map(|id| history.site.hosts.get(id))
        });
        let served = hosts.flat_map(|host| &host.device.services).filter(|seen| {
            seen.serves
                && seen.transport == Transport::Tcp
                && seen.protocol.as_deref().is_some_and(|name| names.contains(&name))
        });
        ports.extend(served.filter_map(|seen| seen.port).chain(usual.iter().copied()));
    }
    Some(ports)
}

fn denials(advisory: &str, restriction: &Restriction, histories: &[History<'_>]) -> Vec<Entry> {
    let deny = || Entry::new(Verdict::Deny, Direction::Inbound, Peer::Any);
    match (restriction, reviewed_ports(advisory, histories)) {
        (Restriction::Given(ranges), _) => ranges
            .iter()
            .flat_map(|ports| {
                [Protocol::TCP, Protocol::UDP].map(|one| deny().on(one, Some(*ports)))
            })
            .collect(),
        (Restriction::Reviewed, Some(ports)) => {
            ports.into_iter().map(|port| deny().on(Protocol::TCP, Some(Ports::one(port)))).collect()
        }
        _ => vec![deny()],
    }
}

fn is_restriction(entry: &Entry) -> bool {
    (entry.action, entry.direction, &entry.peer) == (Verdict::Deny, Direction::Inbound, &Peer::Any)
}

/// The denials to add to those that other sites have. All sites share a patch's entries, so its ports cannot change for one.
fn shared_denials(
    patch: &Draft,
    restriction: &Restriction,
    wanted: Vec<Entry>,
) -> Result<Vec<Entry>, String> {
    let known = Vec::from_iter(patch.definition.entries.iter().filter(|one| is_restriction(one)));
    let has_ports = known.iter().all(|entry| entry.ports.is_some());
    if matches!(restriction, Restriction::Reviewed) {
        // A service may listen on further ports at this site.
        return Ok(wanted.into_iter().filter(|entry| has_ports && entry.ports.is_some()).collect());
    }
    if known.iter().all(|one| wanted.contains(one)) && wanted.iter().all(|one| known.contains(&one))
    {
        return Ok(Vec::new());
    }
    let ports = BTreeSet::from_iter(known.iter().filter_map(|entry| entry.ports));
    Err(format!(
        "the patch restricts {} at {}, and all of its sites share that choice: create it for all sites to change the ports",
        if has_ports { format!("the ports {}", sample(ports)) } else { "every port".to_owned() },
        sample(patch.target.devices.keys())
    ))
}

/// Updates a patch for the sites of `histories`. Other sites keep their devices, peers and restricted ports, and all keep
/// the entries and known peers that people added.
pub fn propose(
    mut patch: Draft,
    advisory: &str,
    restriction: &Restriction,
    histories: &[History<'_>],
) -> Result<Draft, String> {
    let is_studied = |site: &str| histories.iter().any(|history| history.site.id.as_str() == site);
    let mut denials = denials(advisory, restriction, histories);
    let earlier = patch.definition.clone();
    let is_anew = patch.target.devices.keys().all(|site| is_studied(site.as_str()));
    if is_anew {
        patch.definition.entries.clear();
    } else {
        denials = shared_denials(&patch, restriction, denials)?;
    }
    let Draft { definition, target, warnings, .. } = &mut patch;
    let is_learned = |peer: &Peer| {
        earlier.entries.iter().any(|entry| entry.peer == *peer && entry.support.is_some())
    };
    for (_, roles) in definition.bindings.iter_mut().filter(|(site, _)| is_studied(site)) {
        roles.retain(|peer, _| !is_learned(peer));
    }
    for entry in denials {
        if !definition.entries.contains(&entry) {
            definition.entries.push(entry);
        }
    }
    definition.draft = true;
    admit_known_peers(definition, histories);
    if is_anew {
        let known = Entry::new(Verdict::Allow, Direction::Inbound, Peer::role(KNOWN_PEERS));
        keep_written(&earlier, definition, |entry| is_restriction(entry) || *entry == known);
    }
    warnings.clear();
    for history in histories {
        target.devices.insert(history.site.id.clone(), history.subjects.iter().copied().collect());
        warnings.extend(
            [doubts(definition, history), history.blind_spots(), history.exclusions()].concat(),
        );
    }
    for site in target.devices.keys() {
        let bound = definition.bindings.entry(site.to_string()).or_default();
        definition
            .entries
            .iter()
            .filter(|entry| entry.peer.is_bindable())
            .for_each(|entry| _ = bound.entry(entry.peer.clone()).or_default());
    }
    let denied: Vec<_> =
        definition.entries.iter().filter(|entry| entry.action == Verdict::Deny).collect();
    if denied.iter().all(|entry| entry.ports.is_some()) {
        target.not_covered.insert(0, "Other ports. A named service may explain only some of the CVEs; --all-ports restricts every port.".to_owned());
    }
    target.advisory = Some(advisory.to_owned());
    Ok(Draft { origin: "proposed from traffic".to_owned(), ..patch })
}

/// Puts entries before a definition's denials, for the inbound services that were answered and those that follow from a protocol.
pub(super) fn admit_known_peers(definition: &mut Definition, histories: &[History<'_>]) {
    let mut learned = Definition::default();
    add_entries(&mut learned, histories, |history, one| {
        (one.answered || one.direction == Direction::Outbound)
            && !history.site.suspicions.is_attacker(one.peer_ip())
    });
    let (denied, mut allowed): (Vec<_>, Vec<_>) =
        definition.entries.drain(..).partition(is_restriction);
    let is_denied = |entry: &Entry| {
        denied.iter().any(|denial| {
            denial.direction == entry.direction
                && denial.protocol.is_none_or(|own| Some(own) == entry.protocol)
                && denial
                    .ports
                    .zip(entry.ports)
                    .is_none_or(|(a, b)| a.first <= b.last && b.first <= a.last)
        })
    };
    let known = Entry::new(Verdict::Allow, Direction::Inbound, Peer::role(KNOWN_PEERS));
    for entry in [known].into_iter().chain(learned.entries.into_iter().filter(is_denied)) {
        if allowed.iter().all(|old| old.to_string() != entry.to_string()) {
            allowed.push(entry);
        }
    }
    for (site, mut bound) in learned.bindings {
        bound.retain(|peer, _| allowed.iter().any(|entry| entry.peer == *peer));
        definition.bindings.entry(site).or_default().extend(bound);
    }
    (definition.entries, definition.default) = ([allowed, denied].concat(), Verdict::Allow);
}

/// Warnings about the callers that are admitted on little evidence, and those that are not admitted.
fn doubts(definition: &Definition, history: &History<'_>) -> Vec<String> {
    let rules = Ruleset::new(definition, &resolve(definition, history).0);
    let is_blocked = |one: &Conversation| {
        rules.blocker(one.direction, one.peer_ip(), one.protocol, one.port).is_some()
    };
    let (mut flows, mut refused) = (BTreeMap::<_, u64>::new(), BTreeSet::new());
    for one in history.trusted() {
        *flows.entry(one.peer_ip()).or_default() += one.totals.flows;
        refused.extend((is_blocked(one) && !one.answered).then(|| one.describe()));
    }
    let callers =
        history.trusted().filter(|one| one.direction == Direction::Inbound && one.answered);
    let once: BTreeSet<_> = callers
        .map(Conversation::peer_ip)
        .filter(|ip| flows.get(ip) == Some(&1))
        .map(|ip| ip.to_string())
        .collect();
    let site = &history.site.id;
    let lists = [
        (format!("Known peers seen only once at {site}"), once, "Check them"),
        (
            format!("Not admitted, because never answered at {site}"),
            refused,
            "If a device needs these, add entries",
        ),
    ];
    let lists = lists.into_iter().filter(|(_, items, _)| !items.is_empty());
    lists
        .map(|(what, items, advice)| {
            format!("{what}: {}. {advice} with 'wardmesh policies edit'.", sample(items))
        })
        .collect()
}

/// Whether a device needs a patch: its exposure is open, or only mitigated or accepted.
pub fn is_affected(matcher: &Matcher<'_>, device: &Device, advisory: &str) -> bool {
    let assessed = matcher.assess(device);
    let exposure = matcher.position(advisory).and_then(|at| assessed.exposure(at));
    exposure.is_some_and(|one| one.hit.standing.is_open() && one.standing != Standing::Fixed)
}
