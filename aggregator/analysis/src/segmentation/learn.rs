//! Derives a least-privilege policy from traffic: one entry for each service, with its internal peers as a role.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};

use ipnet::IpNet;
use wardmesh_domain::state::evidence::Field;
use wardmesh_domain::state::segmentation::{
    Definition, Direction, Draft, Entry, Peer, Ports, Prefix, Protocol, Support, Verdict,
};

use super::resolve::resolve;
use super::ruleset::{DO_NOT_BLOCK, Ruleset};
use super::sample;
use super::site::{Devices, is_link_local};
use super::traffic::{Conversation, History};

/// Unprivileged ports between one device and one peer that are learned as a range, as for RPC or passive FTP.
const DYNAMIC_PORTS_MIN: usize = 16;

const UNPRIVILEGED: Ports = Ports { first: 1_024, last: u16::MAX };

/// An entry or a peer is rare if at most one in this many devices uses it.
const RARE: usize = 4;

/// The service of an entry, and its peer unless that is a role.
type Key = (Direction, Protocol, Option<Ports>, Option<Peer>);

/// Conversations, each with the index of its site's history.
type Group<'a> = Vec<(usize, &'a Conversation)>;

/// Learns the entries of `selector`, a definition that only selects devices.
pub fn learn(selector: Definition, histories: &[History<'_>]) -> Result<Draft, String> {
    if histories.iter().all(|history| history.conversations.is_empty()) {
        return Err("no traffic of the selected devices was recorded in this period, so there is nothing to learn".to_owned());
    }
    let mut groups = BTreeMap::<Key, Group<'_>>::new();
    for (index, history) in histories.iter().enumerate() {
        for (key, one) in keyed(history) {
            groups.entry(key).or_default().push((index, one));
        }
    }
    let active: Devices =
        histories.iter().flat_map(|history| history.trusted()).map(|one| one.device).collect();
    let mut definition = Definition { draft: true, ..selector };
    for ((direction, protocol, ports, peer), group) in groups {
        let peer = peer.unwrap_or_else(|| role(direction, protocol, ports, &group));
        bind(&mut definition, &peer, &group, histories);
        let entry = Entry::new(Verdict::Allow, direction, peer).on(protocol, ports);
        let review = review(&entry, &group, active.len());
        definition.entries.push(Entry { support: Some(support(&group)), review, ..entry });
    }
    definition.check()?;
    let mut warnings: Vec<_> = histories
        .iter()
        .flat_map(|history| [history.blind_spots(), history.exclusions()].concat())
        .collect();
    let models = histories.iter().flat_map(|history| {
        history.subjects.iter().filter_map(|id| history.site.value(*id, Field::Model))
    });
    let models: BTreeSet<_> = models.collect();
    if models.len() > 1 {
        warnings.push(format!(
            "The devices are of several models ({}). A policy for each --model is tighter.",
            sample(models)
        ));
    }
    Ok(Draft { definition, warnings, origin: "learned".to_owned(), ..Draft::default() })
}

/// Keeps the earlier bindings that still apply and were not learned anew, such as those of other sites.
pub fn keep_bindings(old: &Definition, new: &mut Definition) {
    let mut used: BTreeSet<Peer> = new.entries.iter().map(|entry| entry.peer.clone()).collect();
    used.extend([Peer::role("dns"), Peer::role("ntp")]);
    for (site, bindings) in &old.bindings {
        for (peer, prefixes) in bindings.iter().filter(|(peer, _)| used.contains(*peer)) {
            let bound = new.bindings.entry(site.clone()).or_default();
            bound.entry(peer.clone()).or_insert_with(|| prefixes.clone());
        }
    }
}

/// The trusted conversations, without DHCP, DNS and time service. Hosts may leave the do-not-block list, so theirs stay.
pub(super) fn learnable<'a>(history: &'a History<'_>) -> Vec<&'a Conversation> {
    let mut resolution = resolve(&Definition::default(), history).0;
    resolution.peers.remove(&Peer::role(DO_NOT_BLOCK));
    let essential = Ruleset::new(&Definition::default(), &resolution);
    history
        .trusted()
        .filter(|one| {
            essential.blocker(one.direction, one.peer_ip(), one.protocol, one.port).is_some()
        })
        .collect()
}

fn keyed<'a>(history: &'a History<'_>) -> Vec<(Key, &'a Conversation)> {
    let pair = |one: &Conversation| (one.device, one.direction, one.peer.ip, one.protocol);
    let (all, mut high_ports, mut keyed) =
        (learnable(history), BTreeMap::<_, usize>::new(), Vec::new());
    for one in all.iter().filter(|one| UNPRIVILEGED.contains(one.port)) {
        *high_ports.entry(pair(one)).or_default() += 1;
    }
    for one in all {
        let is_dynamic = UNPRIVILEGED.contains(one.port)
            && high_ports.get(&pair(one)) >= Some(&DYNAMIC_PORTS_MIN);
        let ports = one.protocol.has_ports().then_some(if is_dynamic {
            UNPRIVILEGED
        } else {
            Ports::one(one.port)
        });
        keyed.extend(
            peers(one).into_iter().map(|peer| ((one.direction, one.protocol, ports, peer), one)),
        );
    }
    keyed
}

/// Peers that mean the same at every site; `None` for an internal host.
fn peers(one: &Conversation) -> Vec<Option<Peer>> {
    let ip = one.peer.ip;
    let names = one
        .totals
        .names
        .iter()
        .filter(|_| one.peer.external && one.direction == Direction::Outbound);
    let names: Vec<_> =
        names.filter_map(|name| format!("dns:{name}").parse().ok()).map(Some).collect();
    if !names.is_empty() {
        names
    } else if is_link_local(ip) {
        vec![Some(Peer::Network(Prefix(
            IpNet::new_assert(ip, if ip.is_ipv4() { 16 } else { 10 }).trunc(),
        )))]
    } else {
        vec![
            (one.peer.external || ip.is_multicast() || ip == Ipv4Addr::BROADCAST)
                .then(|| Peer::Network(ip.into())),
        ]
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

/// Binds a role or name at every site with traffic, to nothing where it was not used.
fn bind(definition: &mut Definition, peer: &Peer, group: &Group<'_>, histories: &[History<'_>]) {
    let mut classes = BTreeSet::new();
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
        for (_, one) in group.iter().filter(|(own, _)| *own == index) {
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

fn review(entry: &Entry, group: &Group<'_>, active: usize) -> Option<String> {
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
        (entry.ports == Some(UNPRIVILEGED), "widened to all unprivileged ports".to_owned()),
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
