//! Indicators as numbers, by which ClickHouse preselects the events of a hunt. The hunt matches the
//! preselected events exactly, so a collision only costs a row. Keys are stored: never change them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use siphasher::sip::SipHasher13;
use wardmesh_common::event::Event;
use wardmesh_common::indicator::Indicator;
use wardmesh_detection::indicators::{Ioc, observables};

use super::filter::list;

pub(super) fn of_event(event: &Event) -> Vec<u64> {
    let mut keys = Vec::new();
    for indicator in observables(event) {
        keys.push(exact(&indicator));
        if let Indicator::Address(ip @ IpAddr::V6(_)) = indicator {
            keys.push(prefix(ip));
        }
    }
    keys
}

fn exact(indicator: &Indicator) -> u64 {
    match indicator {
        Indicator::Address(ip @ IpAddr::V4(_)) => prefix(*ip),
        other => SipHasher13::new().hash(other.to_string().as_bytes()),
    }
}

/// An IPv4 address, or the first half of an IPv6 address.
fn prefix(ip: IpAddr) -> u64 {
    match ip {
        IpAddr::V4(ip) => ip.to_bits().into(),
        IpAddr::V6(ip) => (ip.to_bits() >> 64) as u64,
    }
}

/// The wanted keys under each bit mask.
pub(super) fn masked(indicators: &str) -> BTreeMap<u64, BTreeSet<u64>> {
    let mut masks = BTreeMap::<_, BTreeSet<_>>::new();
    for ioc in indicators
        .lines()
        .map(wardmesh_domain::state::detection::hunts::indicator_of)
        .filter_map(Ioc::canonical)
    {
        let (mask, key) = match ioc {
            Ioc::Single(indicator) => (u64::MAX, exact(&indicator)),
            Ioc::Network(network) => (!prefix(network.hostmask()), prefix(network.network())),
        };
        masks.entry(mask).or_default().insert(key);
    }
    masks
}

/// An SQL condition that every event with one of a hunt's indicators meets.
#[derive(Debug)]
pub struct KeyFilter(pub(super) String);

impl KeyFilter {
    /// Compiles indicators in their canonical form, one a line.
    pub fn new(indicators: &str) -> Self {
        // ClickHouse takes seconds to analyse 100,000 literals, but splits one string quickly.
        let tests = masked(indicators).into_iter().map(|(mask, keys)| {
            format!(
                " OR bitAnd(k, {mask}) IN (SELECT toUInt64(arrayJoin(splitByChar(',', '{}'))))",
                list(keys)
            )
        });
        Self(format!("arrayExists(k -> 0{}, indicator_keys)", tests.collect::<String>()))
    }
}
