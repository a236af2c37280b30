//! Looks up an event's addresses, names and fingerprints in a list of indicators.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::IpNet;
use wardmesh_common::event::Event;
use wardmesh_common::indicator::Indicator;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::indicator_terms::Terms;

use super::Ioc;
use super::listing::{Listing, is_valid};

/// The values of an event that indicators can match, with the addresses in DNS answers and in requests to a web proxy.
pub fn observables(event: &Event) -> BTreeSet<Indicator> {
    let literals = event
        .values("http.host")
        .iter()
        .chain(event.values("dns.answer"))
        .filter_map(|host| host.trim_matches(['[', ']']).parse().ok());
    let mut all = Indicator::all_of(event);
    all.extend(literals.map(Indicator::Address));
    all
}

/// Whether a matching event has a listed address only in a DNS answer. `None` for an indicator that is no address.
pub(crate) fn is_only_answered(ioc: &Ioc, event: &Event) -> Option<bool> {
    let is_address = matches!(ioc, Ioc::Network(_) | Ioc::Single(Indicator::Address(_)));
    let mut answers = event.values("dns.answer").iter().filter_map(|text| text.parse().ok());
    let mut ends = [event.device.ip, event.peer.and_then(|peer| peer.ip)].into_iter().flatten();
    is_address.then(|| answers.any(|ip| ioc.holds(ip)) && !ends.any(|ip| ioc.holds(ip)))
}

/// A visit from outside that moves this much is more than a scan.
const VISIT_BYTES_MIN: u64 = 100_000;

/// Whether a listed address is the client of a connection that moved little data.
fn is_caller(ioc: &Ioc, event: &Event) -> bool {
    let (Some(peer), Some(service)) = (event.peer, &event.service) else {
        // Such an event shows only that the address sent a packet.
        return event.device.ip.is_some_and(|ip| ioc.holds(ip));
    };
    let client = if peer.port == service.port { event.device.ip } else { peer.ip };
    let bytes: u64 = ["bytes", "peer_bytes"].into_iter().filter_map(|key| event.count(key)).sum();
    bytes < VISIT_BYTES_MIN && client.is_some_and(|ip| ioc.holds(ip))
}

/// The way in which an event has an indicator's value.
struct Sighting {
    /// It has this very name, and not one below it.
    is_exact: bool,
    /// The address was asked of a web proxy.
    is_proxied: bool,
    /// The server's port, if the address is an end of the connection.
    port: Option<u16>,
}

impl Sighting {
    fn of(ioc: &Ioc, event: &Event) -> Self {
        let value = ioc.to_string();
        let keys = ["dns.query", "http.host", "tls.sni", "quic.sni", "dtls.sni"];
        let names = keys.into_iter().flat_map(|key| event.values(key));
        let mut names = names.filter_map(|name| name.split(':').next());
        let ends = [event.device.ip, event.peer.and_then(|peer| peer.ip)];
        let is_end = ends.into_iter().flatten().any(|ip| ioc.holds(ip));
        let port = event.service.as_ref().and_then(|service| service.port);
        let port = port.or(event.peer.and_then(|peer| peer.port));
        Self {
            is_exact: names.any(|name| name.trim_end_matches('.').eq_ignore_ascii_case(&value)),
            is_proxied: !is_end && !event.values("http.host").is_empty(),
            port: port.filter(|_| is_end),
        }
    }

    fn meets(&self, terms: &Terms) -> bool {
        (self.is_exact || !terms.is_exact)
            && terms.port.is_none_or(|port| self.is_proxied || self.port == Some(port))
    }
}

#[derive(Debug, Default)]
pub(crate) struct Matcher {
    singles: BTreeSet<Indicator>,
    networks: BTreeSet<IpNet>,
    /// The prefix lengths in use, so that an address takes one lookup for each.
    lengths: BTreeSet<u8>,
    limited: BTreeMap<Ioc, Listing>,
    /// The list has more than periods, so its cluster reads terms.
    has_terms: bool,
}

impl Matcher {
    /// Compiles indicators in their canonical form, one a line.
    pub(crate) fn new(list: &str) -> Self {
        let mut matcher = Self::default();
        for (ioc, listing) in list.lines().filter_map(Listing::of_line) {
            matcher.has_terms |= listing.terms().any(|one| *one != one.period_only());
            if !listing.is_unlimited() {
                matcher.limited.insert(ioc.clone(), listing);
            }
            match ioc {
                Ioc::Single(indicator) => _ = matcher.singles.insert(indicator),
                Ioc::Network(network) => {
                    matcher.lengths.insert(network.prefix_len());
                    matcher.networks.insert(network);
                }
            }
        }
        matcher
    }

    /// The gravest terms of a matching indicator that an event meets, without their period.
    pub(crate) fn terms(&self, ioc: &Ioc, event: &Event, now: Timestamp) -> Option<Terms> {
        let Some(listing) = self.limited.get(ioc) else { return Some(Terms::default()) };
        let sighting = Sighting::of(ioc, event);
        let met = listing
            .terms()
            .filter(|one| is_valid(one, event.observed_at, now) && sighting.meets(one));
        let mut terms = Terms { period: None, ..met.max_by_key(|one| one.severity())?.clone() };
        terms
            .unseen
            .extend((terms.port.is_some() && sighting.is_proxied).then(|| "port".to_owned()));
        Some(terms)
    }

    /// Whether a listed address has only called in. Always false on a cluster that cannot store that.
    pub(crate) fn has_only_called(&self, ioc: &Ioc, event: &Event) -> bool {
        self.has_terms && is_caller(ioc, event)
    }

    /// The listed indicators that match any observed value.
    pub(crate) fn matches(&self, observed: &BTreeSet<Indicator>) -> BTreeSet<Ioc> {
        let mut found = BTreeSet::new();
        for value in observed {
            found.extend(self.singles.get(value).cloned().map(Ioc::Single));
            if let Indicator::Address(ip) = value {
                let enclosing = self
                    .lengths
                    .iter()
                    .filter_map(|length| Some(IpNet::new(*ip, *length).ok()?.trunc()));
                found.extend(
                    enclosing.filter(|network| self.networks.contains(network)).map(Ioc::Network),
                );
            }
        }
        found
    }
}
