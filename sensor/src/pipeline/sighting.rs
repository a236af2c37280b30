//! Which stations are present: each (MAC, IP, VLAN) that sends, when first seen and while it stays.
//!
//! A router forwards for the whole internet, so a MAC address is sighted under few public addresses unless ARP
//! confirms them. Bounded; pure.

use std::hash::{Hash, Hasher};
use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::event::{Counter, Event, EventKind, Name, Party};
use wardmesh_common::net::{MacAddress, is_public};
use wardmesh_common::time::Timestamp;

use super::alternation::Alternation;
use super::stack::{self, Stack};
use crate::decode::{Body, Ip, Packet, Segment};
use crate::dissect::attribute;
use crate::flow::HashKey;
use crate::flow::lru::{LruMap, Slot};
pub use crate::flow::presence::{SIGHTING_INTERVAL, SIGHTINGS_MAX};
use crate::tally::Tally;

/// 32,768 stations are watched for routing at once.
pub const STATIONS_MAX: usize = 32_768;
/// 16: a host with this many public addresses of its own is rare, a router exceeds it within seconds.
pub(crate) const ADDRESSES_PER_STATION_MAX: u32 = 16;

/// Unchanged SYN traits are repeated this often, which shows how long a system has lasted.
const SYN_REPEAT: Duration = Duration::from_hours(1);

type Station = (MacAddress, Option<u16>);

/// Under which addresses a station was seen, in three words: each frame is compared and hashed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Key {
    /// The MAC address, which family the IP address is of, and the VLAN.
    station: u64,
    address: (u64, u64),
}

impl Key {
    #[inline]
    pub(super) fn of(mac: Option<MacAddress>, ip: Option<IpAddr>, vlan: Option<u16>) -> Self {
        let [a, b, c, d, e, f] = mac.unwrap_or_default().0;
        let (family, address) = match ip {
            None => (0, 0),
            Some(IpAddr::V4(ip)) => (1 << 13, ip.to_bits().into()),
            Some(IpAddr::V6(ip)) => (2 << 13, ip.to_bits()),
        };
        // A tag has twelve bits for it (IEEE 802.1Q).
        let tag: u16 = family | vlan.unwrap_or(1 << 12);
        Self {
            station: u64::from_le_bytes([a, b, c, d, e, f, 0, 0]) | u64::from(tag) << 48,
            address: ((address >> 64) as u64, address as u64),
        }
    }
}

impl Hash for Key {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        let (high, low) = self.address;
        state.write_u64(self.station);
        state.write_u64(low);
        if high != 0 {
            state.write_u64(high);
        }
    }
}

/// What was sent since the last event of a sighting.
#[derive(Default)]
struct Presence {
    reported: Timestamp,
    packets: u64,
    bytes: u64,
    /// The lowest distance so far.
    hops: Option<u8>,
    /// The SYN traits reported last, and when.
    syn: Option<(Box<str>, Timestamp)>,
    /// One SYN is read per sighting, which is enough to notice that the address changed hands.
    has_read_syn: bool,
    alternation: Alternation,
}

/// Who is present.
pub(crate) struct SightingTable {
    present: LruMap<Key, Presence>,
    /// How many public addresses that ARP has not confirmed were sighted under each station.
    addresses: LruMap<Station, u32>,
    /// The stations that were sighted under an address.
    addressed: LruMap<Station, ()>,
}

impl SightingTable {
    pub(crate) fn new(key: HashKey) -> Self {
        Self { present: LruMap::new(key), addresses: LruMap::new(key), addressed: LruMap::new(key) }
    }

    /// Whether a packet has an address that was not sighted, and its station is known under another.
    pub(super) fn is_new_behind_station(&mut self, packet: &Packet<'_>, ip: &Ip<'_>) -> bool {
        self.present.find(&Key::of(packet.source, Some(ip.source), packet.vlan)).is_none()
            && packet.source.is_some_and(|mac| self.addressed.get(&(mac, packet.vlan)).is_some())
    }

    /// Counts a packet without a lookup, if `slot` is its sender's and nothing is to be reported. Returns whether it did.
    #[inline(always)]
    pub(super) fn skim(
        &mut self,
        slot: Slot,
        packet: &Packet<'_>,
        ip: &Ip<'_>,
        now: Timestamp,
    ) -> bool {
        let Some((key, presence)) = self.present.at(slot) else { return false };
        let is_routine = packet.source.is_some()
            && *key == Key::of(packet.source, Some(ip.source), packet.vlan)
            && !presence.is_due(now)
            && !matches!(ip.segment, Segment::Tcp { flags, .. } if flags.syn)
            && stack::fewer_hops(packet, ip, presence.hops).is_none();
        if is_routine {
            presence.count(packet);
            self.present.touch(slot);
        }
        is_routine
    }

    /// Counts a frame and returns its sender's slot. `claimed` is the sender's address in a frame without IP (ARP);
    /// `transport` is the transport header of one with IP.
    pub(crate) fn push(
        &mut self,
        packet: &Packet<'_>,
        claimed: Option<IpAddr>,
        transport: &[u8],
        now: Timestamp,
        out: &mut Vec<Event>,
        tally: &mut Tally,
    ) -> Option<Slot> {
        let mac = packet.source.filter(|mac| mac.is_unicast())?;
        let header = match &packet.body {
            Body::Ip(ip) if is_station(&ip.source) => Some(ip),
            _ => None,
        };
        let ip = header.map(|ip| ip.source).or_else(|| claimed.filter(is_station));
        let key = Key::of(packet.source, ip, packet.vlan);
        let known = self.present.find(&key);
        if known.is_none() {
            if header.is_some_and(|ip| is_public(&ip.source))
                && !self.may_add_address((mac, packet.vlan), tally)
            {
                tally.dropped("sighting.behind_router");
                return None;
            }
            evict(&mut self.present, SIGHTINGS_MAX, "sighting.evicted", tally);
            if ip.is_some() {
                self.addressed.put((mac, packet.vlan), (), STATIONS_MAX);
            }
        }
        let slot = known.unwrap_or_else(|| self.present.insert(key, Presence::default()));
        let (_, presence) = self.present.touch(slot)?;
        presence.count(packet);
        let nearer = header.and_then(|ip| stack::fewer_hops(packet, ip, presence.hops));
        if known.is_none() || nearer.is_some() || presence.is_due(now) {
            presence.hops = nearer.or(presence.hops);
            out.push(presence.report(ip, packet, now));
        }
        if !presence.has_read_syn
            && let Some(traits) = header.and_then(|ip| stack::syn_traits(ip, transport))
        {
            presence.has_read_syn = true;
            let is_known = presence
                .syn
                .as_ref()
                .is_some_and(|(last, at)| **last == traits && now.since(*at) < SYN_REPEAT);
            if !is_known {
                presence.syn = Some((traits.as_str().into(), now));
                let attributes = vec![attribute("tcp.syn", traits)];
                out.push(Event { attributes, ..event(EventKind::Observation, ip, packet) });
            }
        }
        if let Some(ip @ Ip { segment: Segment::Tcp { source, .. }, .. }) = header
            && let Some(stack) = Stack::of(ip, transport)
        {
            presence.alternation.syn(*source, stack);
        }
        Some(slot)
    }

    /// Notes a client's first data, and reports if several hosts share its address. `slot` is the client's.
    #[inline(never)]
    pub(super) fn opening(
        &mut self,
        slot: Slot,
        packet: &Packet<'_>,
        ip: &Ip<'_>,
        now: Timestamp,
        out: &mut Vec<Event>,
    ) {
        if let Segment::Tcp { source, .. } = ip.segment
            && let Some((_, presence)) = self.present.at(slot)
            && let Some(sign) = presence.alternation.opening(source, now)
        {
            let attributes = vec![attribute("relay.sign", sign)];
            out.push(Event {
                attributes,
                ..event(EventKind::Observation, Some(ip.source), packet)
            });
        }
    }

    /// Whether one more address may be this station's own.
    fn may_add_address(&mut self, station: Station, tally: &mut Tally) -> bool {
        let slot = match self.addresses.find(&station) {
            Some(slot) => slot,
            None => {
                evict(&mut self.addresses, STATIONS_MAX, "station.evicted", tally);
                self.addresses.insert(station, 0)
            }
        };
        let Some((_, count)) = self.addresses.touch(slot) else { return false };
        *count = count.saturating_add(1);
        *count <= ADDRESSES_PER_STATION_MAX
    }
}

impl Presence {
    fn count(&mut self, packet: &Packet<'_>) {
        self.packets += 1;
        self.bytes += u64::from(packet.wire_length);
    }

    fn is_due(&self, now: Timestamp) -> bool {
        self.reported.plus(SIGHTING_INTERVAL) <= now
    }

    /// The sighting for what was counted; counting starts again.
    fn report(&mut self, ip: Option<IpAddr>, packet: &Packet<'_>, now: Timestamp) -> Event {
        let count = |key, value| Counter { key: Name::Borrowed(key), value };
        let counters = vec![count("packets", self.packets), count("bytes", self.bytes)];
        let attributes =
            self.hops.iter().map(|hops| attribute("ip.hops", hops.to_string())).collect();
        (self.reported, self.packets, self.bytes, self.has_read_syn) = (now, 0, 0, false);
        Event { attributes, counters, ..event(EventKind::Sighting, ip, packet) }
    }
}

/// An empty event about the packet's sender.
fn event(kind: EventKind, ip: Option<IpAddr>, packet: &Packet<'_>) -> Event {
    Event {
        observed_at: packet.at,
        kind,
        interface: packet.interface,
        device: Party { mac: packet.source, ip, vlan: packet.vlan },
        peer: None,
        service: None,
        attributes: Vec::new(),
        counters: Vec::new(),
    }
}

/// Whether an address can be one station's; what asks for one by DHCP sends from 0.0.0.0.
fn is_station(ip: &IpAddr) -> bool {
    let broadcast = matches!(ip, IpAddr::V4(address) if address.is_broadcast());
    !(ip.is_unspecified() || ip.is_multicast() || ip.is_loopback() || broadcast)
}

/// Makes room for one more.
fn evict<K: Copy + Eq + std::hash::Hash, V>(
    map: &mut LruMap<K, V>,
    max: usize,
    what: &'static str,
    tally: &mut Tally,
) {
    if map.len() >= max
        && let Some(slot) = map.oldest()
    {
        map.discard(slot);
        tally.dropped(what);
    }
}
