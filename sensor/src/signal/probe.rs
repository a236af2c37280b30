//! The packets that show scans and ARP poisoning: TCP handshakes and ARP.

use std::net::IpAddr;

use wardmesh_common::event::{Counter, Event, EventKind, Name, Party, Peer};
use wardmesh_common::net::MacAddress;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::{Signal, segment};
use crate::decode::{Body, Packet, Segment};

const ARP: u16 = 0x0806;

/// The name of the event counter in which [`Probe::encode`] stores the probe's kind.
const KIND: &str = "probe";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Syn,
    SynAck,
    ArpRequest,
    ArpReply,
}

/// A TCP SYN or SYN-ACK, or an ARP request or reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Probe {
    pub(super) kind: Kind,
    pub(super) at: Timestamp,
    pub(super) interface: u16,
    pub(super) outer_vlan: Option<u16>,
    pub(super) vlan: Option<u16>,
    pub(super) source_mac: Option<MacAddress>,
    pub(super) source: IpAddr,
    /// `None` for a broadcast or multicast, or if the link has no MAC addresses.
    pub(super) target_mac: Option<MacAddress>,
    pub(super) target: IpAddr,
    /// The server's port; zero for ARP.
    pub(super) port: u16,
}

impl Probe {
    #[inline]
    pub(super) fn of(packet: &Packet<'_>, outer_vlan: Option<u16>) -> Option<Self> {
        let (kind, source_mac, source, target, port) = match &packet.body {
            Body::Ip(ip) => match ip.segment {
                Segment::Tcp { source, destination, flags, .. } if flags.syn => {
                    let (kind, port) =
                        if flags.ack { (Kind::SynAck, source) } else { (Kind::Syn, destination) };
                    (kind, packet.source, ip.source, ip.destination, port)
                }
                _ => return None,
            },
            Body::Link { ethertype: ARP, bytes } => {
                // Accept only ARP for IPv4 with 48-bit hardware addresses (RFC 826).
                let kind = match bytes.get(2..8)? {
                    [8, 0, 6, 4, 0, 1] => Kind::ArpRequest,
                    [8, 0, 6, 4, 0, 2] => Kind::ArpReply,
                    _ => return None,
                };
                let address = |at: usize| Some(IpAddr::from(*bytes.get(at..)?.first_chunk::<4>()?));
                let sender = MacAddress(*bytes.get(8..)?.first_chunk()?);
                let sender = Some(sender).filter(|mac| mac.is_unicast()).or(packet.source);
                (kind, sender, address(14)?, address(24)?, 0)
            }
            Body::Link { .. } => return None,
        };
        let Packet { at, interface, vlan, destination, .. } = *packet;
        let target_mac = destination.filter(|mac| mac.is_unicast());
        Some(Self {
            kind,
            at,
            interface,
            outer_vlan,
            vlan,
            source_mac,
            source,
            target_mac,
            target,
            port,
        })
    }

    pub(super) fn segment(&self) -> super::Segment {
        super::Segment::new(self.interface, self.outer_vlan, self.vlan)
    }

    /// A probe from an event's device to its peer. Returns `None` if either IP address is missing.
    pub(super) fn between(kind: Kind, event: &Event) -> Option<Self> {
        let peer = event.peer?;
        Some(Self {
            kind,
            at: event.observed_at,
            interface: event.interface,
            outer_vlan: segment::outer_vlan(event),
            vlan: event.device.vlan,
            source_mac: event.device.mac,
            source: event.device.ip?,
            target_mac: peer.mac,
            target: peer.ip?,
            port: peer.port.unwrap_or_default(),
        })
    }

    /// Encodes the probe as an event, for sending from a reader to the sensor process.
    pub(super) fn encode(&self) -> Event {
        Event {
            observed_at: self.at,
            kind: EventKind::Sighting,
            interface: self.interface,
            device: Party { mac: self.source_mac, ip: Some(self.source), vlan: self.vlan },
            peer: Some(Peer { mac: self.target_mac, ip: Some(self.target), port: Some(self.port) }),
            service: None,
            attributes: Vec::from_iter(self.outer_vlan.map(segment::outer_tag)),
            counters: vec![Counter { key: Name::Borrowed(KIND), value: self.kind as u64 }],
        }
    }

    pub(super) fn decode(event: &Event) -> Option<Self> {
        let code = event.count(KIND)?;
        let kinds = [Kind::Syn, Kind::SynAck, Kind::ArpRequest, Kind::ArpReply];
        Self::between(kinds.into_iter().find(|kind| *kind as u64 == code)?, event)
    }

    /// A signal about the sender, with its IP address only if the probe is a SYN. An ARP sender's
    /// IP address is just a claim.
    pub(super) fn signal(&self, name: impl Into<Option<RuleName>>, reason: &'static str) -> Signal {
        let ip = (self.kind == Kind::Syn).then_some(self.source);
        let device = Party { mac: self.source_mac, ip, vlan: self.vlan };
        Signal {
            name: name.into(),
            reason,
            at: self.at,
            interface: self.interface,
            device,
            ..Signal::default()
        }
    }
}
