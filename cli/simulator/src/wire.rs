//! Ethernet, IPv4 and UDP as bytes, and the [`Script`] on which a conversation writes its frames.
//!
//! Pure. Lengths are the generator's own, so nothing here can fail; TCP is in `tcp`.

use std::net::Ipv4Addr;

use wardmesh_common::net::MacAddress;

use crate::hospital::{Device, Host};
use crate::rng::Rng;
use crate::subnets::Subnet;

/// The shortest Ethernet frame without its check sequence, bytes (IEEE 802.3 section 4A.4.2).
const FRAME_MIN: usize = 60;
/// Bytes that [`tagged`] adds to a frame.
pub(super) const TAG_LENGTH: usize = 4;
/// EtherType of IPv4.
pub(super) const IPV4: u16 = 0x0800;
/// IANA protocol number of TCP.
pub(super) const TCP: u8 = 6;
/// IANA protocol number of UDP.
pub(super) const UDP: u8 = 17;
/// The first ephemeral port and how many there are (Linux's default range); a host that opens more
/// connections within one capture uses a port again.
const EPHEMERAL: (u32, u32) = (32_768, 28_232);

/// The frames of one conversation in the order of time.
pub(super) struct Script<'a> {
    /// The frames so far: nanoseconds since the epoch, bytes.
    pub(super) frames: Vec<(u64, Vec<u8>)>,
    /// The conversation's own chance.
    pub(super) rng: Rng,
    at: u64,
    ports: &'a mut [u32],
    transit: u64,
}

impl<'a> Script<'a> {
    /// A conversation that begins at `at` nanoseconds; `ports` counts what each device has opened.
    pub(super) fn new(at: u64, rng: Rng, ports: &'a mut [u32]) -> Self {
        Self { frames: Vec::new(), rng, at, ports, transit: 0 }
    }

    /// Waits so many nanoseconds after each packet to another network, so that no answer overtakes it.
    pub(super) fn with_transit(self, transit: u64) -> Self {
        Self { transit, ..self }
    }

    /// When the next frame would be sent, nanoseconds since the epoch.
    pub(super) fn now(&self) -> u64 {
        self.at
    }

    /// Continues at another time. The frames must be sorted afterwards.
    pub(super) const fn jump(&mut self, at: u64) {
        self.at = at;
    }

    /// A random ephemeral port, for a host beside the roster.
    pub(super) fn any_port(&mut self) -> u16 {
        self.rng.between(49_152, 65_536) as u16
    }

    /// Lets between `low` and `high` microseconds pass.
    pub(super) fn wait(&mut self, low: u64, high: u64) {
        self.at += self.rng.between(low * 1_000, high * 1_000);
    }

    /// An ephemeral port that the device has not used lately.
    pub(super) fn port(&mut self, device: &Device) -> u16 {
        let [.., low, last] = device.host.mac.0;
        // A device beside the roster counts by the clock.
        let mut opened = (self.at / 1_000_000_000) as u32;
        if let Some(counter) = self.ports.get_mut(device.ordinal as usize) {
            opened = *counter;
            *counter = counter.wrapping_add(1);
        }
        let offset = u32::from(u16::from_be_bytes([low, last])).wrapping_add(opened);
        (EPHEMERAL.0 + offset % EPHEMERAL.1) as u16
    }

    /// A frame of any EtherType.
    pub(super) fn link(&mut self, to: MacAddress, from: MacAddress, ethertype: u16, body: &[u8]) {
        let mut frame = Vec::with_capacity(FRAME_MIN.max(14 + body.len()));
        frame.extend_from_slice(&to.0);
        frame.extend_from_slice(&from.0);
        frame.extend_from_slice(&ethertype.to_be_bytes());
        frame.extend_from_slice(body);
        frame.resize(frame.len().max(FRAME_MIN), 0);
        self.frames.push((self.at, frame));
    }

    /// An IPv4 packet (RFC 791) that is not to be fragmented.
    pub(super) fn ipv4(&mut self, from: &Host, to: &Host, protocol: u8, segment: &[u8]) {
        let mut packet = Vec::with_capacity(20 + segment.len());
        packet.extend_from_slice(&[0x45, 0]);
        packet.extend_from_slice(&((20 + segment.len()) as u16).to_be_bytes());
        packet.extend_from_slice(&self.rng.array::<2>());
        packet.extend_from_slice(&[0x40, 0, from.ttl, protocol, 0, 0]);
        packet.extend_from_slice(&from.ip.octets());
        packet.extend_from_slice(&to.ip.octets());
        let sum = fold(sum_words(&packet)).to_be_bytes();
        packet.splice(10..12, sum);
        packet.extend_from_slice(segment);
        self.link(to.mac, from.mac, IPV4, &packet);
        let network = |host: &Host| Subnet::of(host.ip).map(|subnet| subnet.network);
        if self.transit > 0 && to.mac.is_unicast() && network(from) != network(to) {
            self.at += self.transit;
        }
    }

    /// A UDP datagram (RFC 768).
    pub(super) fn udp(&mut self, from: (&Host, u16), to: (&Host, u16), payload: &[u8]) {
        let mut datagram = Vec::with_capacity(8 + payload.len());
        datagram.extend_from_slice(&from.1.to_be_bytes());
        datagram.extend_from_slice(&to.1.to_be_bytes());
        datagram.extend_from_slice(&((8 + payload.len()) as u16).to_be_bytes());
        datagram.extend_from_slice(&[0, 0]);
        datagram.extend_from_slice(payload);
        let sum = transport_checksum(from.0.ip, to.0.ip, UDP, &datagram);
        // Zero would mean "no checksum" (RFC 768); its other one's-complement form is sent instead.
        let sum = if sum == 0 { 0xffff } else { sum };
        datagram.splice(6..8, sum.to_be_bytes());
        self.ipv4(from.0, to.0, UDP, &datagram);
    }
}

/// The EtherType of an untagged frame.
pub(super) fn ethertype(frame: &[u8]) -> u16 {
    u16::from_be_bytes([frame[12], frame[13]])
}

/// The source and destination addresses of an untagged frame with an IPv4 packet.
pub(super) fn addresses(frame: &[u8]) -> Option<[Ipv4Addr; 2]> {
    let address = |at: usize| Ipv4Addr::new(frame[at], frame[at + 1], frame[at + 2], frame[at + 3]);
    (ethertype(frame) == IPV4).then(|| [address(26), address(30)])
}

/// Whether a frame is a broadcast or multicast.
pub(super) fn is_to_many(frame: &[u8]) -> bool {
    frame[0] & 1 == 1
}

/// Sets the addresses of an untagged frame with a TCP or UDP packet, and updates both checksums.
pub(super) fn readdress(frame: &mut [u8], [from, to]: [Ipv4Addr; 2]) {
    edit_ipv4(frame, |header| {
        header[12..16].copy_from_slice(&from.octets());
        header[16..20].copy_from_slice(&to.octets());
    });
    let (protocol, end) = (frame[23], 14 + usize::from(u16::from_be_bytes([frame[16], frame[17]])));
    let at = 34 + if protocol == UDP { 6 } else { 16 };
    frame[at..at + 2].fill(0);
    let sum = transport_checksum(from, to, protocol, &frame[34..end]);
    let sum = if protocol == UDP && sum == 0 { 0xffff } else { sum };
    frame[at..at + 2].copy_from_slice(&sum.to_be_bytes());
}

/// A frame with an IEEE 802.1Q tag.
pub(super) fn tagged(frame: &[u8], vlan: u16) -> Vec<u8> {
    [&frame[..12], &[0x81, 0], &vlan.to_be_bytes(), &frame[12..]].concat()
}

/// Edits the IPv4 header of an untagged frame, if it has one, and updates its checksum.
pub(super) fn edit_ipv4(frame: &mut [u8], edit: impl FnOnce(&mut [u8])) {
    if ethertype(frame) == IPV4 {
        let header = &mut frame[14..34];
        edit(header);
        header[10..12].fill(0);
        let sum = fold(sum_words(header));
        header[10..12].copy_from_slice(&sum.to_be_bytes());
    }
}

/// The Internet checksum over the pseudo header and a segment whose checksum field is zero (RFC
/// 9293 section 3.1); zero for a segment that carries its right checksum.
pub(super) fn transport_checksum(
    from: Ipv4Addr,
    to: Ipv4Addr,
    protocol: u8,
    segment: &[u8],
) -> u16 {
    let pseudo = sum_words(&from.octets()) + sum_words(&to.octets());
    fold(pseudo + u64::from(protocol) + segment.len() as u64 + sum_words(segment))
}

/// The sum of big-endian 16-bit words, an odd last byte padded with zero.
pub(super) fn sum_words(mut bytes: &[u8]) -> u64 {
    // A slice pattern is faster than an iterator in the unoptimised builds that tests run.
    let mut sum = 0;
    while let [high, low, rest @ ..] = bytes {
        sum += u64::from(*high) << 8 | u64::from(*low);
        bytes = rest;
    }
    sum + bytes.first().map_or(0, |high| u64::from(*high) << 8)
}

/// A sum of words as an Internet checksum (RFC 1071).
pub(super) fn fold(mut sum: u64) -> u16 {
    while sum > 0xffff {
        sum = (sum & 0xffff) + (sum >> 16);
    }
    !(sum as u16)
}
