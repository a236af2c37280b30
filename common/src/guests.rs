//! Keeps the names that visitors ask for out of events.
//!
//! A network with the zone `guest` holds patients' and visitors' phones. Sensors remove those names before they store an
//! event, and nodes remove them from the events that were stored earlier.

use std::net::IpAddr;

use crate::event::Event;

/// The attributes that name a server which a host looked up or contacted.
const REQUESTED_NAMES: [&str; 12] = [
    "calls.web",
    "dns.query",
    "dtls.sni",
    "http.host",
    "http.realm",
    "mdns.query",
    "peer.name",
    "quic.sni",
    "signal.object",
    "tls.certificate",
    "tls.sni",
    "tls.subject",
];

/// Whether an attribute names a server that a host looked up or contacted.
#[must_use]
pub fn is_requested_name(key: &str) -> bool {
    REQUESTED_NAMES.contains(&key)
}

/// Removes the servers' names from an event that has a guest at either end.
pub fn hide_names(event: &mut Event, is_guest: impl Fn(IpAddr) -> bool) {
    let mut ends = event.device.ip.into_iter().chain(event.peer.and_then(|peer| peer.ip));
    if event.attributes.iter().any(|one| is_requested_name(&one.key)) && ends.any(is_guest) {
        event.attributes.retain(|one| !is_requested_name(&one.key));
    }
}

/// An address as a number. IPv4 addresses are mapped into IPv6.
#[must_use]
pub const fn address_number(ip: IpAddr) -> u128 {
    match ip {
        IpAddr::V4(ip) => ip.to_ipv6_mapped().to_bits(),
        IpAddr::V6(ip) => ip.to_bits(),
    }
}

/// The addresses of the guest networks that one site's sensors may see.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GuestNetworks {
    /// The first and last [`address_number`] of each range, sorted and disjoint.
    ranges: Vec<(u128, u128)>,
}

impl GuestNetworks {
    /// As many as fit into a frame. The last one is widened to cover any further ones.
    const RANGES_MAX: usize = 3_000;

    /// Joins ranges, each given by its first and last [`address_number`].
    #[must_use]
    pub fn of(ranges: impl IntoIterator<Item = (u128, u128)>) -> Self {
        let mut sorted = Vec::from_iter(ranges);
        sorted.sort_unstable();
        let mut ranges: Vec<(u128, u128)> = Vec::new();
        for (first, last) in sorted {
            let is_full = ranges.len() == Self::RANGES_MAX;
            match ranges.last_mut() {
                Some((_, end)) if is_full || first <= end.saturating_add(1) => {
                    *end = last.max(*end);
                }
                _ => ranges.push((first, last)),
            }
        }
        Self { ranges }
    }

    /// Whether there is no guest network.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.ranges.is_empty()
    }

    /// Whether an address is a guest's.
    #[must_use]
    pub fn contains(&self, ip: IpAddr) -> bool {
        let number = address_number(ip);
        let next = self.ranges.partition_point(|(_, last)| *last < number);
        self.ranges.get(next).is_some_and(|(first, _)| *first <= number)
    }

    /// The form on the wire and in the spool: 32 bytes for each range, in network order.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let ends = self.ranges.iter().flat_map(|(first, last)| [first, last]);
        ends.flat_map(|end| end.to_be_bytes()).collect()
    }

    /// Reads the result of [`Self::encode`].
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Self {
        let ranges = bytes.as_chunks::<16>().0.as_chunks::<2>().0.iter();
        Self::of(ranges.map(|ends| ends.map(u128::from_be_bytes).into()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_joined_and_none_is_dropped_at_the_limit() {
        let ip = |number: u32| IpAddr::from(std::net::Ipv4Addr::from(number));
        let range = |first, last| (address_number(ip(first)), address_number(ip(last)));
        let guests = GuestNetworks::of([range(30, 39), range(10, 19), range(12, 24)]);
        let inside = Vec::from_iter((0..50).filter(|number| guests.contains(ip(*number))));
        assert_eq!(inside, Vec::from_iter((10..=24).chain(30..=39)));
        assert_eq!(GuestNetworks::decode(&guests.encode()), guests);
        let many = GuestNetworks::of((0..5_000).map(|at| range(at * 4, at * 4 + 1)));
        assert!((0..5_000).all(|at| many.contains(ip(at * 4))));
        assert!(many.encode().len() < 100_000);
    }
}
