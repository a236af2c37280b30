//! What makes two packets part of one conversation, and who began it.

use std::hash::{Hash, Hasher};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use wardmesh_common::net::Transport;
pub(crate) use wardmesh_common::net::is_link_local;

use super::scene::ip_transport;
use crate::decode::{Ip, Packet, Segment, TcpFlags};
use crate::dissect::Endpoint;

/// Ports below this are served, not dialled from (RFC 6335 section 6: system ports).
const SYSTEM_PORTS_END: u16 = 1024;

/// A conversation's key, the same for both of its directions: 40 bytes, since there may be a million.
///
/// It is built and compared in whole words: a wide load of fields that were just stored one by one stalls the processor.
#[derive(Clone, Copy, Debug, Eq)]
pub(crate) struct FiveTuple {
    /// The two ends' addresses in canonical order, high word first. IPv4 is in the form of RFC 4291 section 2.5.5.2.
    addresses: [[u64; 2]; 2],
    /// 16 bits each, from the top: the two ports (0 if the transport has none), the VLAN, and the transport with [`IPV6`].
    rest: u64,
}

impl PartialEq for FiveTuple {
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        let ([[a, b], [c, d]], [[e, f], [g, h]]) = (self.addresses, other.addresses);
        self.rest == other.rest && b == f && d == h && (!self.is_ipv6() || (a == e && c == g))
    }
}

/// No VLAN has this number (IEEE 802.1Q: 1 to 4094).
const UNTAGGED: u16 = u16::MAX;

/// The mark of IPv6, whose addresses may look like those of IPv4.
const IPV6: u16 = 0x8000;

/// The mark of a transport that is only a protocol number.
const OTHER: u16 = 0x100;

/// Two words for IPv4, five for IPv6: hashing field by field takes three times as long.
impl Hash for FiveTuple {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.rest);
        if self.is_ipv6() {
            return self.addresses.as_flattened().iter().for_each(|word| state.write_u64(*word));
        }
        let [[_, from], [_, to]] = self.addresses;
        state.write_u64(from << 32 | to & 0xffff_ffff);
    }
}

/// An address in the form of the larger family, as a number: arrays are compared and swapped byte by byte.
pub(super) fn bits(address: IpAddr) -> u128 {
    match address {
        IpAddr::V4(address) => 0xffff_0000_0000 | u128::from(address.to_bits()),
        IpAddr::V6(address) => address.to_bits(),
    }
}

/// A transport as a number.
pub(crate) fn code_of(transport: Transport) -> u16 {
    match transport {
        Transport::Link => 0,
        Transport::Tcp => 1,
        Transport::Udp => 2,
        Transport::Icmp => 3,
        Transport::Other(number) => OTHER | u16::from(number),
    }
}

/// One of the two parties of a flow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    Originator = 0,
    Responder = 1,
}

impl Side {
    pub(crate) fn other(self) -> Self {
        match self {
            Self::Originator => Self::Responder,
            Self::Responder => Self::Originator,
        }
    }
}

impl FiveTuple {
    /// The key of a packet's conversation, and which of its ends sent the packet.
    #[inline(always)]
    pub(crate) fn of(packet: &Packet<'_>, ip: &Ip<'_>) -> (Self, usize) {
        let (source, destination) = ports(&ip.segment);
        let from = (bits(ip.source), source.unwrap_or(0));
        let to = (bits(ip.destination), destination.unwrap_or(0));
        let is_second = from > to;
        let [(a, a_port), (b, b_port)] = if is_second { [to, from] } else { [from, to] };
        let addresses = [[(a >> 64) as u64, a as u64], [(b >> 64) as u64, b as u64]];
        let carrier = code_of(transport(&ip.segment));
        let family = if ip.source.is_ipv6() { IPV6 } else { 0 };
        let rest = u64::from(a_port) << 48 | u64::from(b_port) << 32 | u64::from(carrier | family);
        (Self { addresses, rest }.on(packet.vlan), usize::from(is_second))
    }

    /// The same conversation on another VLAN.
    pub(crate) fn on(self, vlan: Option<u16>) -> Self {
        Self { rest: self.rest & !0xffff_0000 | u64::from(vlan.unwrap_or(UNTAGGED)) << 16, ..self }
    }

    /// The VLAN, where there is one.
    pub(crate) fn vlan(&self) -> Option<u16> {
        let vlan = (self.rest >> 16) as u16;
        (vlan != UNTAGGED).then_some(vlan)
    }

    fn is_ipv6(&self) -> bool {
        self.rest & u64::from(IPV6) != 0
    }

    pub(crate) fn transport(&self) -> Transport {
        match self.rest as u16 & !IPV6 {
            0 => Transport::Link,
            1 => Transport::Tcp,
            2 => Transport::Udp,
            3 => Transport::Icmp,
            other => Transport::Other(other as u8),
        }
    }

    /// One of the two ends, without its MAC address.
    #[inline]
    pub(crate) fn end(&self, number: usize) -> Endpoint {
        let [high, low] = self.addresses[number & 1];
        let ip = match self.is_ipv6() {
            true => IpAddr::V6(Ipv6Addr::from_bits(u128::from(high) << 64 | u128::from(low))),
            false => IpAddr::V4(Ipv4Addr::from_bits(low as u32)),
        };
        Endpoint { mac: None, ip: Some(ip), port: self.port(number) }
    }

    /// The port of one of the two ends, where the transport has ports.
    pub(crate) fn port(&self, number: usize) -> Option<u16> {
        let has_ports = matches!(self.transport(), Transport::Tcp | Transport::Udp);
        has_ports.then_some((self.rest >> (48 - 16 * (number & 1))) as u16)
    }
}

/// Who sent the packet and to whom.
pub(crate) fn endpoints(packet: &Packet<'_>, ip: &Ip<'_>) -> [Endpoint; 2] {
    let (source, destination) = ports(&ip.segment);
    [
        Endpoint { mac: packet.source, ip: Some(ip.source), port: source },
        Endpoint { mac: packet.destination, ip: Some(ip.destination), port: destination },
    ]
}

/// Which side the sender of a flow's first packet is.
///
/// The sender of a SYN originates and that of a SYN+ACK responds (RFC 9293 section 3.5). Without
/// either, the first sender is the originator unless its port is more like a server's. Groups never originate.
pub(crate) fn side_of_first(ip: &Ip<'_>) -> Side {
    let (flags, source, destination) = match ip.segment {
        Segment::Tcp { flags, source, destination, .. } => (flags, source, destination),
        Segment::Udp { source, destination, .. } => (TcpFlags::default(), source, destination),
        Segment::Other { .. } => return Side::Originator,
    };
    let answer = match ip.segment {
        Segment::Tcp { .. } => client_likeness(source) < client_likeness(destination),
        // ONC RPC clients call from the ports above 600. DHCPv6 and syslog lie below them.
        _ => matches!(source, ..600 | 623 | 631 | 853) && destination >= SYSTEM_PORTS_END,
    };
    let to_group = is_group(ip.destination);
    match (flags.syn, flags.ack) {
        (true, false) => Side::Originator,
        (true, true) => Side::Responder,
        (false, _) if answer && !to_group => Side::Responder,
        (false, _) => Side::Originator,
    }
}

/// Embedded stacks count client ports up from 1024, and current systems choose them from 32768.
const fn client_likeness(port: u16) -> u8 {
    match port {
        ..SYSTEM_PORTS_END => 0,
        // From SQL Server's port on, most registered ports are in use by servers.
        SYSTEM_PORTS_END..1_433 => 2,
        1_433..32_768 => 1,
        32_768.. => 3,
    }
}

fn ports(segment: &Segment<'_>) -> (Option<u16>, Option<u16>) {
    match *segment {
        Segment::Tcp { source, destination, .. } | Segment::Udp { source, destination, .. } => {
            (Some(source), Some(destination))
        }
        Segment::Other { .. } => (None, None),
    }
}

fn transport(segment: &Segment<'_>) -> Transport {
    match *segment {
        Segment::Tcp { .. } => Transport::Tcp,
        Segment::Udp { .. } => Transport::Udp,
        Segment::Other { protocol, .. } => ip_transport(protocol),
    }
}
/// Whether an address is several stations'.
pub(crate) fn is_group(ip: IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => ip.is_multicast() || ip.is_broadcast(),
        IpAddr::V6(ip) => ip.is_multicast(),
    }
}
