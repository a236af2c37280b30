//! A policy as packet filters without connection state, which need terms of their own for replies.
//!
//! A filter ends by permitting all other hosts, so only its denying terms need to name the devices.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_domain::state::resources::segmentation::{Direction, Family, Ports, Protocol};
use wardmesh_inventory::services::administration;

use crate::addresses::AddressSet;
use crate::ruleset::{Rule, Ruleset, port_ranges, push_range};

pub(super) const WIDENING: &str = "The filter is stateless, so it allows more than the policy: any packet that looks like a reply passes. \
    Where the devices may call a peer on every port, only its new TCP connections and pings are stopped.";

/// An interface takes one list, and these lists permit all other hosts.
pub(super) const ONLY_LIST: &str = "Bind these only to an interface that has no list of your own: see show ip interface. \
    For any other, export cisco-acl with --precede.";

#[derive(Clone, Debug)]
pub(super) struct Term {
    pub(super) denies: bool,
    pub(super) peers: AddressSet,
    pub(super) protocol: Option<Protocol>,
    /// Source ports for replies, else destination ports.
    pub(super) ports: Option<Ports>,
    pub(super) packets: Packets,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Packets {
    All,
    Replies,
    EchoRequests,
    /// The first packet of a TCP handshake.
    Syns,
    /// Packets from some source ports.
    FromPorts(Ports),
    /// The second packet of a TCP handshake.
    SynAcks,
    /// Datagrams from the ports to a client's port.
    ToClients,
}

impl Term {
    pub(super) fn new(rule: &Rule, protocol: Option<Protocol>, packets: Packets) -> Self {
        Self {
            denies: rule.denies(),
            peers: rule.peers.clone(),
            protocol,
            ports: rule.entry.ports,
            packets,
        }
    }
}

/// The terms for packets that travel in one direction. Packets that match none are permitted.
pub(super) fn terms(ruleset: &Ruleset, direction: Direction, family: Family) -> Vec<Term> {
    let (icmp, tcp) = (Some(Protocol::ICMP), Some(Protocol::TCP));
    let (rules, replies) = (ruleset.rules(direction), ruleset.replies(direction));
    let only = |protocol, packets| {
        let matching = rules
            .iter()
            .filter(|rule| rule.entry.protocol.is_none() || rule.entry.protocol == protocol);
        matching.map(|rule| Term::new(rule, protocol, packets)).collect::<Vec<_>>()
    };
    let mut terms = trimmed(only(icmp, Packets::EchoRequests), family);
    terms.push(Term {
        denies: false,
        peers: AddressSet::all(),
        protocol: icmp,
        ports: None,
        packets: Packets::All,
    });
    // A datagram to a closed administration port must not pass as a reply.
    terms.extend(closing(&rules, Protocol::UDP, Packets::All));
    // Apart from new TCP connections, anything from a peer that is allowed every protocol may be a reply.
    let unrestricted: Vec<_> =
        replies.iter().filter(|rule| rule.entry.protocol.is_none()).collect();
    let open = unrestricted.iter().fold(AddressSet::default(), |all, rule| all.union(&rule.peers));
    let is_needed =
        |rule: &&Rule| rule.entry.protocol.is_none() || !rule.peers.without(&open).is_empty();
    for rule in replies.iter().filter(|rule| rule.entry.protocol != icmp).filter(is_needed) {
        terms.push(Term::new(rule, rule.entry.protocol.or(tcp), Packets::Replies));
    }
    terms.extend(until_last_denial_for(only(tcp, Packets::All), open));
    terms.extend(unrestricted.iter().map(|rule| Term::new(rule, None, Packets::All)));
    if !unrestricted.iter().any(|rule| rule.peers.has_all(family)) {
        let rest = rules.iter().filter(|rule| rule.entry.protocol != icmp);
        terms.extend(rest.map(|rule| Term::new(rule, rule.entry.protocol, Packets::All)));
    }
    trimmed(terms, family)
}

/// The terms that close administration over one protocol, after those of the rules that allow some hosts to use it.
pub(super) fn closing(rules: &[&Rule], protocol: Protocol, packets: Packets) -> Vec<Term> {
    let (mut terms, mut denials) = (Vec::new(), Vec::<&Rule>::new());
    for rule in rules.iter().rev() {
        let closes =
            rule.entry.protocol == Some(protocol) && administration::is_closed_by(&rule.entry);
        if closes
            || !rule.denies() && denials.iter().any(|denial| denial.narrowed_by(rule).is_some())
        {
            denials.extend(closes.then_some(*rule));
            terms.push(Term::new(rule, Some(protocol), packets));
        }
    }
    terms.reverse();
    terms
}

/// Shortens a filter that closes the same few TCP ports to many networks. It permits the other ports first, so that
/// each network needs one term. Any other filter stays as it is.
pub(super) fn open_ports_first(mut terms: Vec<Term>, family: Family) -> Vec<Term> {
    let is_plain_tcp =
        |term: &Term| term.protocol == Some(Protocol::TCP) && term.packets == Packets::All;
    let start = terms.iter().rposition(|term| !is_plain_tcp(term)).map_or(0, |last| last + 1);
    let denials = terms[start..].iter().filter(|term| term.denies);
    let Some(closed) = denials.map(|term| term.ports).collect::<Option<BTreeSet<_>>>() else {
        return terms;
    };
    let tail = terms.split_off(start);
    let is_open = |ports: &Ports| !closed.iter().any(|own| own.contains(ports.first));
    terms.extend(port_ranges(closed.iter().copied()).into_iter().filter(is_open).map(|ports| {
        Term {
            denies: false,
            peers: AddressSet::all(),
            protocol: Some(Protocol::TCP),
            ports: Some(ports),
            packets: Packets::All,
        }
    }));
    for run in tail.chunk_by(|one, next| one.denies && next.denies && one.peers == next.peers) {
        match run.iter().filter_map(|term| term.ports).collect::<BTreeSet<_>>() == closed {
            true => terms.push(Term { ports: None, ..run[0].clone() }),
            false => terms.extend_from_slice(run),
        }
    }
    trimmed(terms, family)
}

/// Shortens a filter that opens many TCP ports to each of several hosts, such as domain controllers. It denies the ports
/// between them to all, so that each host needs one term. The verdicts stay the same.
pub(super) fn closed_ports_first(mut terms: Vec<Term>, family: Family) -> Vec<Term> {
    let start =
        terms.iter().rposition(|term| term.packets != Packets::All).map_or(0, |last| last + 1);
    let tail = terms.split_off(start);
    let all = AddressSet::all().only(family);
    let tcp = |denies, peers: &AddressSet, ports| Term {
        denies,
        peers: peers.clone(),
        protocol: Some(Protocol::TCP),
        ports,
        packets: Packets::All,
    };
    let mut by_peers = BTreeMap::<AddressSet, Vec<Ports>>::new();
    for ports in port_ranges(tail.iter().filter_map(|term| term.ports)) {
        let matching = tail.iter().rev().filter(|term| {
            term.protocol.is_none_or(|own| own == Protocol::TCP)
                && term.ports.is_none_or(|own| own.contains(ports.first))
        });
        let allowed = matching.fold(all.clone(), |allowed, term| match term.denies {
            true => allowed.without(&term.peers),
            false => allowed.union(&term.peers),
        });
        push_range(by_peers.entry(allowed).or_default(), ports);
    }
    by_peers.remove(&AddressSet::default());
    let longest =
        by_peers.iter().max_by_key(|(peers, ranges)| peers.prefixes().len() * ranges.len());
    let Some((hosts, open)) = longest else { return [terms, tail].concat() };
    for (peers, ranges) in by_peers.iter().filter(|(peers, _)| *peers != hosts) {
        terms.extend(ranges.iter().map(|ports| tcp(false, peers, Some(*ports))));
    }
    let closed =
        port_ranges(open.iter().copied()).into_iter().filter(|ports| !open.contains(ports));
    terms.extend(closed.map(|ports| tcp(true, &all, Some(ports))));
    terms.extend([tcp(false, hosts, None), tcp(true, &all, None)]);
    terms.extend(tail.into_iter().filter(|term| term.protocol != Some(Protocol::TCP)));
    terms
}

/// Keeps the terms of one protocol up to the last one that denies something to some peers.
fn until_last_denial_for(mut terms: Vec<Term>, mut undecided: AddressSet) -> Vec<Term> {
    let mut kept = 0;
    for (at, term) in terms.iter().enumerate() {
        if term.denies && !term.peers.intersection(&undecided).is_empty() {
            kept = at + 1;
        }
        if term.ports.is_none() {
            undecided = undecided.without(&term.peers);
        }
    }
    terms.truncate(kept);
    terms
}

/// Keeps the terms of one family, up to the last one that denies.
pub(super) fn trimmed(mut terms: Vec<Term>, family: Family) -> Vec<Term> {
    terms.retain_mut(|term| {
        term.peers = term.peers.only(family);
        !term.peers.is_empty()
    });
    terms.truncate(terms.iter().rposition(|term| term.denies).map_or(0, |last| last + 1));
    terms
}
