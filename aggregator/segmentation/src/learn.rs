//! Derives a least-privilege policy from traffic: one entry for each service, with its internal peers as a role.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Draft, Entry, Peer, Ports, Prefix, Protocol, Support, Verdict,
};

use crate::grant::keep_written;
use crate::level::Level;
use crate::networks::is_network_policy;
use crate::roles::Derived;
use crate::services::{EPHEMERAL, Group, UNPRIVILEGED, services};
use crate::site::Devices;
use crate::traffic::{Conversation, History};
use crate::{sample, standbys};

/// The first ports that embedded stacks give to their own connections.
const FIRST_CLIENT_PORTS: Ports = Ports { first: 1_024, last: 1_432 };

/// An entry or a peer is rare if at most one in this many devices uses it.
const RARE: usize = 4;

/// Learns the entries of `selector`, a definition that only selects devices.
pub fn learn(selector: Definition, histories: &[History<'_>]) -> Result<Draft, String> {
    if histories.iter().all(|history| history.conversations.is_empty()) {
        return Err("no traffic of the selected devices was recorded in this period, so there is nothing to learn".to_owned());
    }
    let mut definition = Definition { draft: true, ..selector };
    add_entries(&mut definition, histories, |_, _| true);
    definition.check()?;
    let mut warnings: Vec<_> = histories
        .iter()
        .flat_map(|history| [history.blind_spots(), history.exclusions()].concat())
        .collect();
    let models = histories.iter().flat_map(|history| {
        history.subjects.iter().filter_map(|id| history.site.value(*id, Field::Model))
    });
    let models: BTreeSet<_> = models.collect();
    if models.len() > 1 && !is_network_policy(&definition) {
        warnings.push(format!(
            "The devices are of several models ({}). A policy for each --model is tighter.",
            sample(models)
        ));
    }
    Ok(Draft { definition, warnings, origin: "learned".to_owned(), ..Draft::default() })
}

/// Keeps the entries that people wrote, and the earlier bindings that still apply and were not learned anew, such as those of other sites.
pub fn keep_decisions(old: &Definition, new: &mut Definition) {
    let of_level = Level::of(old).own_entries();
    keep_written(old, new, |entry| of_level.contains(entry));
    let mut used: BTreeSet<Peer> = new.entries.iter().map(|entry| entry.peer.clone()).collect();
    used.extend([Peer::role("dns"), Peer::role("ntp")]);
    for (site, bindings) in &old.bindings {
        for (peer, prefixes) in bindings.iter().filter(|(peer, _)| used.contains(*peer)) {
            let bound = new.bindings.entry(site.clone()).or_default();
            bound.entry(peer.clone()).or_insert_with(|| prefixes.clone());
        }
    }
}

/// Allows each service in the histories, and the connections that follow from its protocol.
pub(super) fn add_entries(
    definition: &mut Definition,
    histories: &[History<'_>],
    admits: fn(&History<'_>, &Conversation) -> bool,
) {
    let active: Devices =
        histories.iter().flat_map(|history| history.trusted()).map(|one| one.device).collect();
    for ((direction, protocol, ports, peer), service) in services(histories, admits) {
        let peer = peer.unwrap_or_else(|| role(direction, protocol, ports, &service.group));
        let standbys = bind(definition, &peer, &service.group, histories);
        let entry = Entry::new(Verdict::Allow, direction, peer.clone()).on(protocol, ports);
        let review = review(&entry, &service.group, active.len(), &standbys);
        definition.entries.push(Entry { support: Some(support(&service.group)), review, ..entry });
        for next in service.predictions(histories) {
            let entry = Entry::new(Verdict::Allow, next.direction, peer.clone())
                .on(next.protocol, Some(next.ports));
            if definition.entries.iter().all(|known| known.to_string() != entry.to_string()) {
                let basis = if next.seen.is_empty() {
                    "not seen, but part of"
                } else {
                    "ports that follow from"
                };
                let review = Some(format!("{basis} {}", next.protocol_name));
                definition.entries.push(Entry {
                    support: Some(support(&next.seen)),
                    review,
                    ..entry
                });
            }
        }
    }
}

/// `role:dicom-tcp-104-server`.
fn role(direction: Direction, protocol: Protocol, ports: Option<Ports>, group: &Group<'_>) -> Peer {
    let applications = group.iter().filter_map(|(_, one)| one.totals.application.as_deref());
    let application = applications
        .filter(|name| name.len() <= 32 && name.bytes().all(|byte| byte.is_ascii_alphanumeric()))
        .min();
    let side = direction.order("server", "client").0;
    let parts = [
        application.map(str::to_lowercase),
        Some(protocol.to_string()),
        ports.map(|ports| ports.to_string()),
        Some(side.to_owned()),
    ];
    let mut parts: Vec<_> = parts.into_iter().flatten().collect();
    parts.dedup();
    Peer::Role(parts.join("-"))
}

/// Binds a role or name at every site with traffic, to nothing where it was not used. Describes the standbys among its hosts.
fn bind(
    definition: &mut Definition,
    peer: &Peer,
    group: &Group<'_>,
    histories: &[History<'_>],
) -> Vec<String> {
    if Derived::of(peer).is_some() {
        return Vec::new();
    }
    let (mut classes, mut described) = (BTreeSet::new(), Vec::new());
    for (index, history) in histories
        .iter()
        .enumerate()
        .filter(|(_, one)| peer.is_bindable() && !one.conversations.is_empty())
    {
        let bound = definition
            .bindings
            .entry(history.site.id.to_string())
            .or_default()
            .entry(peer.clone())
            .or_default();
        let own = || group.iter().filter(|(own, _)| *own == index).map(|(_, one)| *one);
        for (ip, evidence) in standbys::of(history.site, own()) {
            bound.push(ip.into());
            described.push(format!("{ip} ({evidence})"));
        }
        for one in own() {
            bound.extend(history.peer_addresses(one).into_iter().map(Prefix::from));
            classes.extend(one.peer.device.and_then(|id| history.site.value(id, Field::Class)));
        }
        bound.sort_unstable();
        bound.dedup();
    }
    if matches!(peer, Peer::Role(_)) {
        definition.infer.entry(peer.clone()).or_default().classes =
            classes.into_iter().map(str::to_owned).collect();
    }
    described
}

fn distinct<T: Ord>(items: impl Iterator<Item = T>) -> u64 {
    items.collect::<BTreeSet<_>>().len() as u64
}

fn support(group: &Group<'_>) -> Support {
    Support {
        devices: distinct(group.iter().map(|(_, one)| one.device)),
        sites: distinct(group.iter().map(|(site, _)| site)),
        days: distinct(group.iter().flat_map(|(_, one)| &one.totals.days)),
        flows: group.iter().map(|(_, one)| one.totals.flows).sum(),
    }
}

fn review(entry: &Entry, group: &Group<'_>, active: usize, standbys: &[String]) -> Option<String> {
    let mut users = BTreeMap::<usize, BTreeMap<IpAddr, Devices>>::new();
    for (site, one) in group {
        users.entry(*site).or_default().entry(one.peer_ip()).or_default().insert(one.device);
    }
    let mut rare = BTreeSet::<IpAddr>::new();
    for peers in users.values().filter(|_| matches!(entry.peer, Peer::Role(_))) {
        let most = peers.values().map(Devices::len).max().unwrap_or(0);
        rare.extend(
            peers.iter().filter(|(_, devices)| devices.len() * RARE <= most).map(|(ip, _)| ip),
        );
    }
    let Support { devices, flows, .. } = support(group);
    let is_inbound = entry.direction == Direction::Inbound;
    let reasons = [
        (devices as usize * RARE <= active, format!("rare: {devices} of {active} devices")),
        (flows == 1, "seen once".to_owned()),
        (!rare.is_empty(), format!("rare peers: {}", sample(&rare))),
        (!standbys.is_empty(), format!("standbys: {}", sample(standbys))),
        (
            is_inbound && entry.protocol == Some(Protocol::TCP) && entry.ports.is_some_and(|ports| FIRST_CLIENT_PORTS.contains(ports.last)),
            "like a client's port: the device may have opened this connection before monitoring began".to_owned(),
        ),
        (entry.ports == Some(UNPRIVILEGED), "widened to all unprivileged ports".to_owned()),
(entry.ports == Some(EPHEMERAL), "the listener's port may change when it restarts".to_owned()),
        (
            is_inbound && group.iter().any(|(_, one)| one.peer.external),
            "from the internet".to_owned(),
        ),
        (is_inbound && !group.iter().any(|(_, one)| one.answered), "never answered".to_owned()),
    ];
    let reasons: Vec<_> =
        reasons.into_iter().filter_map(|(applies, reason)| applies.then_some(reason)).collect();
    (!reasons.is_empty()).then(|| reasons.join("; "))
}
