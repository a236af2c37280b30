//! BACnet (ANSI/ASHRAE 135-2020) over UDP (Annex J) and Ethernet (clause 7): what a controller says of
//! itself.
//!
//! Of all objects only the device is looked at: the others are the building's points. What a router or
//! a broadcast relay passes on is said by the station behind it, never by the relay.

use std::net::{IpAddr, Ipv4Addr};

use wardmesh_common::net::MacAddress;

use super::reader::{Reader, hex};
use super::{Carrier, Dissector, Observation, Observations, Payload, Probe, Progress, relayed};

mod device;
mod service;
mod tag;
#[cfg(test)]
mod tests;

/// First byte of BACnet/IP (J.2.1).
const BACNET_IP: u8 = 0x81;
/// The highest function of BACnet/IP, Secure-BVLL (J.2.13).
const FUNCTION_MAX: u8 = 0x0c;
/// Forwarded-NPDU: the sender's address stands before what it said (J.2.5).
const FORWARDED: u8 = 0x04;
/// Distribute-Broadcast-To-Network, Original-Unicast-NPDU, Original-Broadcast-NPDU (J.2.10 to J.2.12).
const NPDU: std::ops::RangeInclusive<u8> = 0x09..=0x0b;
/// The version of the network layer (6.2.1).
const VERSION: u8 = 0x01;
/// LLC header of BACnet over Ethernet (7.1).
const LLC: [u8; 3] = [0x82, 0x82, 0x03];
/// Bits of the network layer's control octet (6.2.2).
const NETWORK_MESSAGE: u8 = 0x80;
const DESTINATION: u8 = 0x20;
const SOURCE: u8 = 0x08;
/// I-Am-Router-To-Network (6.4.2).
const I_AM_ROUTER: u8 = 0x01;
/// Networks listed of one router; the largest hospitals have some hundred.
const NETWORKS_MAX: usize = 64;

/// Reports the `bacnet.*` keys of the station that speaks.
pub(super) struct Bacnet;

impl Dissector for Bacnet {
    fn protocol(&self) -> &'static str {
        "bacnet"
    }

    fn reads(&self, carrier: Carrier, first: u8) -> bool {
        match carrier {
            Carrier::Udp => first == BACNET_IP,
            Carrier::Link(_) => first == LLC[0],
            Carrier::Ip(_) | Carrier::Tcp => false,
        }
    }

    fn probe(&self, payload: &Payload<'_>) -> Probe {
        let is_bacnet = match (payload.carrier, payload.bytes) {
            (Carrier::Udp, [BACNET_IP, function, high, low, rest @ ..]) => {
                let length = usize::from(u16::from_be_bytes([*high, *low]));
                let version = match *function {
                    FORWARDED => rest.get(6),
                    function if NPDU.contains(&function) => rest.first(),
                    _ => Some(&VERSION),
                };
                *function <= FUNCTION_MAX
                    && length == payload.bytes.len()
                    && version == Some(&VERSION)
            }
            (Carrier::Link(0), [a, b, c, VERSION, ..]) => [*a, *b, *c] == LLC,
            _ => false,
        };
        if is_bacnet { Probe::Yes } else { Probe::No }
    }

    fn dissect(&self, payload: &Payload<'_>, found: &mut Observations) -> Progress {
        let mut reader = Reader::new(payload.bytes);
        let mut seen = Observation::default();
        let outcome = read(payload, &mut reader, &mut seen);
        if !seen.attributes.is_empty() {
            let relay = seen.device_mac.map(|_| relayed("bacnet", seen.device_ip).collect());
            found.0.push(seen);
            found.0.extend(
                relay.map(|attributes| Observation { attributes, ..Observation::default() }),
            );
        }
        match outcome {
            Ok(()) => Progress::Consumed(payload.bytes.len()),
            Err(reason) => Progress::Malformed { at: reader.at(), reason },
        }
    }
}

fn read(
    payload: &Payload<'_>,
    reader: &mut Reader<'_>,
    seen: &mut Observation,
) -> Result<(), &'static str> {
    if payload.carrier == Carrier::Udp {
        let [_, function, ..] = reader.array::<4>().ok_or("link_header_cut_short")?;
        if function == FORWARDED {
            let [a, b, c, d, _, _] = reader.array().ok_or("link_header_cut_short")?;
            said_at(IpAddr::from([a, b, c, d]), payload, seen);
        } else if !NPDU.contains(&function) {
            return Ok(());
        }
    } else {
        reader.skip(LLC.len()).ok_or("link_header_cut_short")?;
    }
    let (control, place) = network_header(reader).ok_or("network_header_cut_short")?;
    if let Some((_, station)) = place {
        seen.device_mac = Some(MacAddress::default());
        seen.device_ip = Some(address_of(station).into());
    }
    let read = if control & NETWORK_MESSAGE == 0 {
        service::read(reader, seen)
    } else {
        network_message(reader, seen).ok_or("network_message_cut_short")
    };
    // Where a station is says nothing as long as it does not say who it is.
    if let Some((network, station)) = place.filter(|_| !seen.attributes.is_empty()) {
        let said = std::mem::take(&mut seen.attributes);
        seen.say("bacnet.network", network.to_string());
        seen.say("bacnet.station", hex(station));
        seen.attributes.extend(said);
    }
    read
}

/// What follows was said at this address, which a relay only passes on.
fn said_at(address: IpAddr, payload: &Payload<'_>, seen: &mut Observation) {
    if payload.source.ip != Some(address) {
        seen.device_mac = Some(MacAddress::default());
        seen.device_ip = Some(address);
    }
}

/// A station of another network, for which a router speaks: its network and its address there.
type Place<'a> = (u16, &'a [u8]);

/// Reads the network layer's control octet and its source (6.2).
fn network_header<'a>(reader: &mut Reader<'a>) -> Option<(u8, Option<Place<'a>>)> {
    let [_, control] = reader.array()?;
    let mut place = None;
    if control & DESTINATION != 0 {
        reader.u16()?;
        reader.prefixed_u8()?;
    }
    if control & SOURCE != 0 {
        place = Some((reader.u16()?, reader.prefixed_u8()?));
    }
    if control & DESTINATION != 0 {
        reader.u8()?;
    }
    Some((control, place))
}

/// Six bytes that end with a port of BACnet (0xbac0 to 0xbacf by convention, J.1.2) are an IP address
/// (J.1.2); any other station has none.
fn address_of(station: &[u8]) -> Ipv4Addr {
    match station {
        [a, b, c, d, 0xba, 0xc0..=0xcf] => Ipv4Addr::new(*a, *b, *c, *d),
        _ => Ipv4Addr::UNSPECIFIED,
    }
}

/// Of what routers tell each other: for which networks one is there.
fn network_message(reader: &mut Reader<'_>, seen: &mut Observation) -> Option<()> {
    if reader.u8()? == I_AM_ROUTER {
        let networks = reader.rest().as_chunks().0.iter().take(NETWORKS_MAX);
        let numbers = networks.map(|pair| u16::from_be_bytes(*pair).to_string());
        seen.say_all("bacnet.routes", numbers.collect());
    }
    Some(())
}
