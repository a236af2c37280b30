//! Finds the addresses that a policy's devices, roles and names have at one site.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::DeviceId;
use wardmesh_common::net::Transport;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Entry, Peer, Prefix, Protocol, Resolution, Role, Verdict,
};

use crate::addresses::AddressSet;
use crate::level::Level;
use crate::networks::{self, Bound};
use crate::roles::{Derived, web_networks};
use crate::ruleset::{DNS, DO_NOT_BLOCK, NTP, Ruleset, addresses_of};
use crate::selection::Selection;
use crate::site::{Devices, Site};
use crate::traffic::{Conversation, History};
use crate::{ipv6, sample, standbys};

/// RFC 1918 and RFC 4193.
const PRIVATE: [&str; 4] = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7"];

/// Shared, link-local, multicast and broadcast addresses, which are not the internet either.
const LOCAL: [&str; 6] =
    ["100.64.0.0/10", "169.254.0.0/16", "224.0.0.0/4", "255.255.255.255", "fe80::/10", "ff00::/8"];

/// Classes of hosts that anybody may bring, so that the class says nothing about a role.
pub(super) const COMMON_CLASSES: [&str; 5] =
    ["computer", "thin-client", "workstation", "dicom-node", "hl7-sender"];

pub(super) fn parsed(prefixes: &[&str]) -> Vec<Prefix> {
    prefixes.iter().filter_map(|text| text.parse().ok()).collect()
}

/// The addresses that are not the internet.
pub(super) fn internal(history: &History<'_>) -> AddressSet {
    let peers = history.conversations.iter().filter(|one| !one.peer.external);
    let hosts = peers.map(|one| one.peer.ip).chain(history.site.holders.keys().copied());
    let networks = [parsed(&PRIVATE), parsed(&LOCAL), history.site.networks.clone()];
    hosts.map(Prefix::from).chain(networks.concat()).collect()
}

/// Resolves a policy, and describes the bindings that it had to infer or could not make.
pub fn resolve(definition: &Definition, history: &History<'_>) -> (Resolution, Vec<String>) {
    let (site, mut notes) = (history.site, Vec::new());
    let bound = |peer: &Peer| definition.bindings.get(site.id.as_str())?.get(peer);
    let private = [parsed(&PRIVATE), site.networks.clone()].concat();
    let essential = [DNS, NTP, DO_NOT_BLOCK].map(Peer::role);
    let named = definition
        .entries
        .iter()
        .map(|entry| if entry.peer == Peer::External { &Peer::Internal } else { &entry.peer });
    let mut resolution = Resolution::default();
    for peer in named.chain(&essential).collect::<BTreeSet<_>>() {
        let mut found: BTreeSet<Prefix> = match peer {
            Peer::Any | Peer::External | Peer::Network(_) => continue,
            Peer::Internal => internal(history).prefixes().into_iter().collect(),
            Peer::SameVendor => {
                let vendors: BTreeSet<_> = history
                    .subjects
                    .iter()
                    .filter_map(|id| site.value(*id, Field::Vendor))
                    .collect();
                site.addresses_where(|device| {
                    device.value(Field::Vendor).is_some_and(|own| vendors.contains(own))
                        && site.has_standing(device)
                })
            }
            Peer::Name(name) => addresses_named(history, name),
            Peer::Role(name) if name == DO_NOT_BLOCK => {
                site.do_not_block.union(&site.central_stations).copied().collect()
            }
            Peer::Role(_) if bound(peer).is_some() => BTreeSet::new(),
            Peer::Role(_) if Derived::of(peer).is_some() => {
                Derived::of(peer).into_iter().flat_map(|role| role.addresses(history)).collect()
            }
            Peer::Role(name) if name == DNS || name == NTP => {
                let port = if name == DNS { 53 } else { 123 };
                let servers = servers(history, name, port);
                if servers.len() > 1 {
                    notes.push(format!(
                        "Check {peer} at {}, which is never blocked: {}. Bind it to choose the servers.",
                        site.id,
                        sample(&servers)
                    ));
                }
                match (servers.is_empty(), Level::of(definition)) {
                    (false, _) => servers,
                    (true, Level::Contain) => servers,
                    (true, Level::Services) => {
                        notes.extend((definition.default == Verdict::Deny).then(|| format!("No host at {} was seen to serve {peer}, so every private address may. In a stateless format, each can then send to any UDP port from port {port}. Bind it to close that.", site.id)));
                        private.iter().copied().collect()
                    }
                    (true, _) => {
                        let called = history.conversations.iter().filter(|one| {
                            one.is_outbound() && one.port == port && !one.peer.external
                        });
                        called
                            .map(|one| Prefix::from(one.peer.ip))
                            .chain(history.care().networks.iter().copied())
                            .collect()
                    }
                }
            }
            Peer::Role(_) => {
                let inferred = definition
                    .infer
                    .get(peer)
                    .map(|role| infer(definition, peer, role, history))
                    .unwrap_or_default();
                if !inferred.is_empty() {
                    notes.push(format!(
                        "Check {peer}, which was inferred from the traffic at {}: {}.",
                        site.id,
                        sample(&inferred)
                    ));
                }
                inferred
            }
        };
        found.extend(bound(peer).into_iter().flatten());
        if !found.is_empty()
            || bound(peer).is_some()
            || !peer.is_bindable()
            || essential.contains(peer)
            || Derived::of(peer).is_some()
        {
            resolution.peers.insert(peer.clone(), found.into_iter().collect());
        }
    }
    for peer in definition.entries.iter().map(|entry| &entry.peer) {
        if let Some(Derived::WebNetworks(direction, port)) = Derived::of(peer)
            && bound(peer).is_none()
        {
            let networks = web_networks(definition, &resolution, history, direction, port);
            resolution.peers.insert(peer.clone(), networks);
        }
    }
    if history.networks().is_some() {
        let exceptions = Bound::of(definition, site.id.as_str()).exceptions;
        resolution.peers.insert(networks::exceptions_role(), exceptions.to_vec());
    }
    let hosts = resolution
        .peers
        .iter()
        .filter(|(peer, _)| **peer != Peer::Internal)
        .flat_map(|(_, prefixes)| prefixes);
    resolution.owners = hosts
        .filter_map(|prefix| prefix.host())
        .filter_map(|ip| Some((ip, *site.holders.get(&ip)?)))
        .collect();
    if let Some(covered) = history.networks() {
        networks::freeze(&mut resolution, covered);
    } else {
        let held = |id: &DeviceId| Vec::from_iter(site.addresses(*id).iter().map(|ip| (*ip, *id)));
        resolution.devices = history.subjects.iter().flat_map(held).collect();
    }
    notes.extend(unbound(definition, &resolution, site));
    notes.extend(site.provisional_note(definition));
    notes.extend((!site.central_stations.is_empty()).then(|| {
        format!(
            "Check the central stations at {}, which may reach every port: {}.",
            site.id,
            sample(&site.central_stations)
        )
    }));
    let mut resolution = refreshed(resolution, site);
    ipv6::record(&mut resolution, site);
    (resolution, notes)
}

/// The rules that allow only DHCP, DNS and time service. Hosts may leave the do-not-block list, so theirs are missing.
pub(super) fn essential_rules(history: &History<'_>) -> Ruleset {
    let mut resolution = resolve(&Definition::default(), history).0;
    resolution.peers.remove(&Peer::role(DO_NOT_BLOCK));
    Ruleset::new(&Definition::default(), &resolution)
}

/// Takes away the addresses that have changed owner, and adds the do-not-block list. Nothing from the wire is added.
pub fn refreshed(mut resolution: Resolution, site: &Site) -> Resolution {
    let Resolution { devices, peers, owners } = &mut resolution;
    let has_moved = |ip| {
        owners.get(&ip).zip(site.holders.get(&ip)).is_some_and(|(then, now)| {
            site.whole_of(*then) != *now && !site.is_carried_by(ip, *then)
        })
    };
    for (_, prefixes) in
        peers.iter_mut().filter(|(peer, _)| Derived::of(peer).is_some_and(|role| !role.is_denied()))
    {
        prefixes.retain(|prefix| !prefix.host().is_some_and(has_moved));
    }
    let exempt = peers.entry(Peer::role(DO_NOT_BLOCK)).or_default();
    exempt.retain(|prefix| {
        !prefix.host().is_some_and(has_moved) || site.central_stations.contains(prefix)
    });
    exempt.extend(&site.do_not_block);
    exempt.sort_unstable();
    exempt.dedup();
    let exempt: AddressSet = exempt.iter().copied().collect();
    devices.retain(|ip, device| {
        (site.addresses(*device).contains(ip) || site.is_carried_by(*ip, *device))
            && !exempt.contains(*ip)
    });
    networks::narrow(&mut resolution, &exempt.complement());
    resolution
}

/// Describes the hosts that now pass for central stations, and that a resolution does not exempt.
pub fn new_central_stations(resolution: &Resolution, site: &Site) -> Option<String> {
    let exempt = addresses_of(&Peer::role(DO_NOT_BLOCK), resolution);
    let new: Vec<_> =
        site.central_stations.iter().filter(|prefix| !exempt.contains(prefix.0.addr())).collect();
    (!new.is_empty()).then(|| format!(
        "These hosts appear to be central stations, and stay blocked until a new simulation is approved or they are put on the do-not-block list: {}.",
        sample(new)
    ))
}

/// The devices whose every current address is in a resolution.
pub fn protected(resolution: &Resolution, site: &Site) -> Devices {
    if let Some(covered) = networks::frozen(resolution) {
        let mut inside = Selection::of_networks(site, covered.clone()).subjects;
        inside.retain(|id| site.addresses(*id).iter().all(|ip| covered.contains(*ip)));
        return inside;
    }
    let devices = resolution.devices.values().map(|id| site.whole_of(*id));
    devices
        .filter(|id| site.addresses(*id).iter().all(|ip| resolution.devices.contains_key(ip)))
        .collect()
}

/// One line for each subject that rules with these addresses do not cover.
pub fn left_out(subjects: &Devices, resolution: &Resolution, site: &Site) -> Vec<String> {
    let line = |id| {
        let reason = match site.addresses(id) {
            [] if !site.via(id).is_empty() => "is behind a relay, and has no address of its own",
            [] => "has no current, undisputed address here",
            addresses if addresses.iter().any(|ip| site.exempt.contains(*ip)) => {
                "is a central station or on the do-not-block list"
            }
            _ if networks::frozen(resolution).is_some() => {
                "also has an address outside the networks"
            }
            _ => "has an address that was not in the approved simulation",
        };
        format!("{} {id} {reason}", site.name(id))
    };
    (subjects - &protected(resolution, site)).into_iter().map(line).collect()
}

/// Describes the roles and names without addresses, whose entries match nothing.
pub fn unbound(definition: &Definition, resolution: &Resolution, site: &Site) -> Option<String> {
    let peers = definition.entries.iter().map(|entry| &entry.peer);
    let missing: BTreeSet<_> =
        peers.filter(|peer| peer.is_bindable() && !resolution.peers.contains_key(peer)).collect();
    (!missing.is_empty()).then(|| {
        format!("No address at {} for {}. Give each its addresses, or none, with wardmesh policies bind.", site.id, sample(missing))
    })
}

/// External hosts that the devices reached under a name, and internal hosts with that host name.
fn addresses_named(history: &History<'_>, name: &str) -> BTreeSet<Prefix> {
    let is_same = |other: &str| other.trim_end_matches('.').eq_ignore_ascii_case(name);
    let mut found =
        history.site.addresses_where(|device| device.value(Field::Hostname).is_some_and(is_same));
    let reached = history.conversations.iter().filter(|one| {
        one.direction == Direction::Outbound && one.totals.names.iter().any(|own| is_same(own))
    });
    found.extend(reached.map(|one| Prefix::from(one.peer.ip)));
    found
}

/// The internal hosts that serve a UDP port to any device of the site, and the standbys that leases name with them.
fn servers(history: &History<'_>, role: &str, port: u16) -> BTreeSet<Prefix> {
    let mut found = history.site.addresses_where(|device| {
        device
            .services
            .iter()
            .any(|seen| seen.serves && seen.transport == Transport::Udp && seen.port == Some(port))
    });
    found.retain(|prefix| !history.site.suspicions.is_attacker(prefix.0.addr()));
    let is_server = |one: &&Conversation| {
        one.answered
            && !one.peer.external
            && (one.direction, one.protocol, one.port) == (Direction::Outbound, Protocol::UDP, port)
    };
    found.extend(
        history.conversations.iter().filter(is_server).map(|one| Prefix::from(one.peer_ip())),
    );
    let leased =
        found.iter().flat_map(|server| standbys::reported(history.site, server.0.addr(), role));
    let leased: Vec<_> = leased.map(Prefix::from).collect();
    found.extend(leased);
    found
}

/// The internal peers on a role's services that have its class, or that at least half of the active devices use.
fn infer(
    definition: &Definition,
    peer: &Peer,
    role: &Role,
    history: &History<'_>,
) -> BTreeSet<Prefix> {
    let entries: Vec<_> = definition
        .entries
        .iter()
        .filter(|entry| entry.peer == *peer && entry.action == Verdict::Allow)
        .collect();
    // The ranges that follow from a protocol do not identify its server.
    let is_range = |entry: &Entry| entry.ports.is_some_and(|ports| ports.last == u16::MAX);
    let entries: Vec<_> = entries
        .iter()
        .filter(|entry| !is_range(entry) || entries.iter().all(|one| is_range(one)))
        .collect();
    let (mut candidates, mut active) = (BTreeMap::new(), Devices::new());
    for one in history.trusted() {
        active.insert(one.device);
        if !one.peer.external
            && entries.iter().any(|entry| entry.covers(one.direction, one.protocol, one.port))
        {
            candidates.entry(one.peer_ip()).or_insert((one, Devices::new())).1.insert(one.device);
        }
    }
    let most = candidates.values().map(|(_, users)| users.len()).max().unwrap_or(0);
    let fits = |(one, users): &&(&Conversation, Devices)| {
        let class = one.peer.device.and_then(|id| history.site.value(id, Field::Class));
        let has_class = class.is_some_and(|class| role.classes.iter().any(|own| own == class));
        let is_common = class.is_some_and(|class| COMMON_CLASSES.contains(&class));
        // Anybody can call the devices, so a caller must also be of the same kind.
        let is_plausible = one.direction == Direction::Outbound
            || has_class
            || (role.classes.is_empty() && !is_common);
        (has_class && !is_common)
            || (is_plausible && 2 * users.len() >= active.len() && 2 * users.len() > most)
    };
    let chosen = || candidates.values().filter(fits).map(|(one, _)| *one);
    chosen()
        .flat_map(|one| history.peer_addresses(one))
        .chain(standbys::of(history.site, chosen()).into_keys())
        .map(Prefix::from)
        .collect()
}
