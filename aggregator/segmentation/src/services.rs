//! Groups conversations into the services that a policy allows, with the ports that the next connection may have.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};

use ipnet::IpNet;
use wardmesh_domain::state::resources::segmentation::{Direction, Peer, Ports, Prefix, Protocol};
use wardmesh_inventory::services::administration;
use wardmesh_inventory::services::call::Call;
use wardmesh_inventory::services::protocols::{Meaning, Opening, meaning};

use crate::resolve::essential_rules;
use crate::roles::Derived;
use crate::site::is_link_local;
use crate::traffic::{Conversation, History};

pub(super) const UNPRIVILEGED: Ports = Ports { first: 1_024, last: u16::MAX };

/// The ports from which current systems choose at random: Linux from 32768, and Windows from 49152.
pub(super) const EPHEMERAL: Ports = Ports { first: 32_768, last: u16::MAX };

/// DNS, DHCP and time service, which make no host a clinical server.
pub(super) const INFRASTRUCTURE: [u16; 4] = [53, 67, 68, 123];

/// The number of ports between one device and one peer that shows an unknown protocol with dynamic ports.
const UNPRIVILEGED_PORTS_MIN: usize = 16;

/// The service of an entry, and its peer unless that is a role.
pub(super) type Key = (Direction, Protocol, Option<Ports>, Option<Peer>);

/// Conversations, each with the index of its site's history.
pub(super) type Group<'a> = Vec<(usize, &'a Conversation)>;

#[derive(Default)]
pub(super) struct Service<'a> {
    pub(super) group: Group<'a>,
    /// The conversations that follow from those in `group`, such as FTP's data connections.
    followers: Group<'a>,
}

/// A connection that a service's protocol opens with the same peer.
pub(super) struct Prediction<'a> {
    pub(super) direction: Direction,
    pub(super) protocol: Protocol,
    pub(super) ports: Ports,
    pub(super) seen: Group<'a>,
    pub(super) protocol_name: &'static str,
}

/// The services in some histories. A conversation that follows from no other must pass `admits`.
pub(super) fn services<'a>(
    histories: &'a [History<'_>],
    admits: fn(&History<'_>, &Conversation) -> bool,
) -> BTreeMap<Key, Service<'a>> {
    let mut services = BTreeMap::<Key, Service<'a>>::new();
    for (site, history) in histories.iter().enumerate() {
        let essential = essential_rules(history);
        let mut by_device = BTreeMap::<_, Vec<_>>::new();
        for one in history.trusted() {
            if essential.blocker(one.direction, one.peer_ip(), one.protocol, one.port).is_some() {
                by_device.entry(one.device).or_default().push(one);
            }
        }
        for all in by_device.values() {
            let firsts: Vec<_> = all
                .iter()
                .filter(|one| admits(history, one))
                .filter_map(|one| Some((*one, spoken(one)?)))
                .collect();
            let mut own = Vec::new();
            for one in all {
                let may_follow = spoken(one).is_none() && !is_closed(one) || is_reply(one);
                match may_follow.then(|| origin(one, &firsts)).flatten() {
                    Some(Origin::SamePeer(first)) => {
                        keys(first, Ports::one(first.port)).for_each(|key| {
                            services.entry(key).or_default().followers.push((site, one))
                        });
                    }
                    Some(Origin::OtherHost(ports)) => own.push((*one, Some(ports))),
                    None => own.extend(admits(history, one).then_some((*one, None))),
                }
            }
            let dynamic = dynamic_pairs(own.iter().map(|(one, _)| *one));
            for (one, ports) in own {
                let is_dynamic = UNPRIVILEGED.contains(one.port)
                    && spoken(one).is_none()
                    && !is_closed(one)
                    && dynamic.contains(&pair(one))
                    || is_reply(one);
                let ports =
                    ports.unwrap_or(if is_dynamic { UNPRIVILEGED } else { next_ports(one) });
                keys(one, ports)
                    .for_each(|key| services.entry(key).or_default().group.push((site, one)));
            }
        }
    }
    services.retain(|_, service| !service.group.is_empty());
    services
}

/// A port that a level closes needs an entry of its own, because no range opens it.
fn is_closed(one: &Conversation) -> bool {
    administration::is_listed(one.direction, one.protocol, one.port)
}

enum Origin<'a> {
    SamePeer(&'a Conversation),
    /// Such as the media of a call, or a reply to a multicast probe.
    OtherHost(Ports),
}

fn origin<'a>(one: &Conversation, firsts: &[(&'a Conversation, &Meaning)]) -> Option<Origin<'a>> {
    let explaining = firsts.iter().flat_map(|(first, meaning)| {
        meaning
            .opens
            .iter()
            .filter(|opening| explains(meaning, opening, first, one))
            .map(move |opening| (*first, opening))
    });
    let (first, opening) = explaining
        .filter(|(first, opening)| {
            first.peer.ip == one.peer.ip || opening.any_host && !one.peer.external
        })
        .min_by_key(|(first, _)| first.peer.ip != one.peer.ip)?;
    match first.peer.ip == one.peer.ip {
        true => Some(Origin::SamePeer(first)),
        false => opening.range([one.port].into_iter()).map(Origin::OtherHost),
    }
}

/// A datagram to a port that was used on one day only answers a probe that went to a group.
fn is_reply(one: &Conversation) -> bool {
    one.protocol == Protocol::UDP
        && !one.answered
        && !one.peer.external
        && !is_group(one.peer.ip)
        && EPHEMERAL.contains(one.port)
        && one.totals.days.len() == 1
}

const fn pair(one: &Conversation) -> (Direction, IpAddr, Protocol) {
    (one.direction, one.peer.ip, one.protocol)
}

/// The peers of one device with which it uses so many ports that the next will be another.
fn dynamic_pairs<'a>(
    all: impl Iterator<Item = &'a Conversation>,
) -> BTreeSet<(Direction, IpAddr, Protocol)> {
    let mut ports = BTreeMap::<_, BTreeSet<u16>>::new();
    all.filter(|one| UNPRIVILEGED.contains(one.port))
        .for_each(|one| _ = ports.entry(pair(one)).or_default().insert(one.port));

    ports
        .into_iter()
        .filter(|(_, ports)| ports.len() >= UNPRIVILEGED_PORTS_MIN)
        .map(|(pair, _)| pair)
        .collect()
}

/// An internal listener in the ephemeral range takes another port when it restarts.
pub(super) fn next_ports(one: &Conversation) -> Ports {
    let moves = EPHEMERAL.contains(one.port) && !one.peer.external && !is_group(one.peer.ip);
    if moves { EPHEMERAL } else { Ports::one(one.port) }
}

pub(super) fn keys(one: &Conversation, ports: Ports) -> impl Iterator<Item = Key> {
    let ports = one.protocol.has_ports().then_some(ports);
    peers(one).into_iter().map(move |peer| (one.direction, one.protocol, ports, peer))
}

pub(super) fn is_group(ip: IpAddr) -> bool {
    ip.is_multicast() || ip == Ipv4Addr::BROADCAST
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
    } else if one.is_between_subjects
        && !is_link_local(ip)
        && !administration::is_listed(Direction::Inbound, one.protocol, one.port)
    {
        vec![Some(Derived::PolicyDevices.peer())]
    } else if is_link_local(ip) {
        vec![Some(Peer::Network(Prefix(
            IpNet::new_assert(ip, if ip.is_ipv4() { 16 } else { 10 }).trunc(),
        )))]
    } else {
        vec![(one.peer.external || is_group(ip)).then(|| Peer::Network(ip.into()))]
    }
}

impl<'a> Service<'a> {
    /// The further connections of its protocol.
    pub(super) fn predictions(&self, histories: &[History<'_>]) -> Vec<Prediction<'a>> {
        let Some((first, meaning)) =
            self.group.iter().find_map(|(_, one)| Some((*one, spoken(one)?)))
        else {
            return Vec::new();
        };
        let mut all = Vec::new();
        for opening in &meaning.opens {
            let seen: Group<'a> = self
                .followers
                .iter()
                .copied()
                .filter(|(_, one)| explains(meaning, opening, first, one))
                .collect();
            let (direction, protocol) = (opening.direction(first.direction), opening.transport);
            // Nothing on the internet is let in on a guess.
            let is_doubtful =
                opening.if_seen || first.peer.external && direction == Direction::Inbound;
            if seen.is_empty() && is_doubtful {
                continue;
            }
            let served = meaning
                .application
                .as_deref()
                .filter(|_| opening.served && direction == Direction::Inbound);
            let served = served.into_iter().flat_map(|name| {
                histories.iter().flat_map(move |history| history.served_ports(name))
            });
            let ranges: BTreeSet<_> = opening
                .range(seen.iter().map(|(_, one)| one.port))
                .into_iter()
                .chain(served.map(Ports::one))
                .collect();
            all.extend(ranges.into_iter().map(|ports| {
                let seen =
                    seen.iter().copied().filter(|(_, one)| ports.contains(one.port)).collect();
                Prediction { direction, protocol, ports, seen, protocol_name: &meaning.name }
            }));
        }
        all
    }
}

/// The protocol that a conversation speaks, if further connections follow from it.
fn spoken(one: &Conversation) -> Option<&'static Meaning> {
    let application = one.totals.application.as_deref();
    meaning(Call { protocol: one.protocol, port: one.port, application })
}

/// Whether `other` is a connection that `first` opens in this way. The caller compares their peers.
fn explains(
    known: &Meaning,
    opening: &Opening,
    first: &Conversation,
    other: &Conversation,
) -> bool {
    let application = other.totals.application.as_deref();
    (other.direction, other.protocol) == (opening.direction(first.direction), opening.transport)
        && opening.ports.iter().any(|ports| ports.contains(other.port))
        && application.is_none_or(|own| known.carries.iter().any(|one| one == own))
}
