//! Looks up an event's addresses, names and fingerprints in a list of indicators.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::IpNet;
use wardmesh_common::event::Event;
use wardmesh_common::indicator::Indicator;
use wardmesh_common::time::Timestamp;

use super::{Ioc, Validity};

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

#[derive(Debug, Default)]
pub(crate) struct Matcher {
    singles: BTreeSet<Indicator>,
    networks: BTreeSet<IpNet>,
    /// The prefix lengths in use, so that an address takes one lookup for each.
    lengths: BTreeSet<u8>,
    expiring: BTreeMap<Ioc, Validity>,
}

impl Matcher {
    /// Compiles indicators in their canonical form, one a line.
    pub(crate) fn new(list: &str) -> Self {
        let mut matcher = Self::default();
        for (ioc, validity) in list.lines().filter_map(Validity::of_line) {
            if !validity.is_unlimited() {
                matcher.expiring.insert(ioc.clone(), validity);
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

    pub(crate) fn is_valid(&self, ioc: &Ioc, event: Timestamp, now: Timestamp) -> bool {
        self.expiring.get(ioc).is_none_or(|validity| validity.covers(event, now))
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
