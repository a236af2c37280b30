//! PROFINET (IEC 61158-6-10): the discovery and configuration protocol, by which stations say who they
//! are.
//!
//! Cyclic data under the same EtherType, a frame each millisecond, are known by their first two bytes
//! and passed over.

use std::net::{IpAddr, Ipv4Addr};

use super::reader::{Reader, text};
use super::{Carrier, Dissector, Observation, Observations, Payload, Probe, Progress};

mod connect;
#[cfg(test)]
mod tests;

/// EtherType of PROFINET.
const ETHERTYPE: u16 = 0x8892;

/// Frame ids of the protocol: hello, get and set, identify request and response.
const HELLO: u16 = 0xfefc;
const GET_SET: u16 = 0xfefd;
const IDENTIFIED: u16 = 0xfeff;

/// Services with their types that say something of their sender: an answer to get, to identify, a hello.
const GET_ANSWER: [u8; 2] = [3, 1];
const IDENTIFY_ANSWER: [u8; 2] = [5, 1];
const HELLO_REQUEST: [u8; 2] = [6, 0];

/// Device roles, from the lowest bit up.
const ROLES: [&str; 4] = ["device", "controller", "multidevice", "supervisor"];

/// Reports the `profinet.*` keys of the frame's sender.
pub(super) struct Profinet;

impl Dissector for Profinet {
    fn protocol(&self) -> &'static str {
        "profinet"
    }

    fn reads(&self, carrier: Carrier, first: u8) -> bool {
        matches!(carrier, Carrier::Link(_))
            || (carrier == Carrier::Udp && first == connect::VERSION)
    }

    fn probe(&self, payload: &Payload<'_>) -> Probe {
        let is_call = payload.carrier == Carrier::Udp && connect::is_call(payload.bytes);
        if is_call || payload.carrier == Carrier::Link(ETHERTYPE) { Probe::Yes } else { Probe::No }
    }

    fn dissect(&self, payload: &Payload<'_>, found: &mut Observations) -> Progress {
        let mut reader = Reader::new(payload.bytes);
        let is_call = payload.carrier == Carrier::Udp;
        if !is_call && !matches!(reader.u16(), Some(HELLO | GET_SET | IDENTIFIED)) {
            return Progress::Consumed(payload.bytes.len().max(1));
        }
        let mut seen = Observation::default();
        let read = if is_call { connect::read } else { read };
        let outcome = read(&mut reader, &mut seen);
        if !seen.attributes.is_empty() {
            found.0.push(seen);
        }
        match outcome {
            Some(()) => Progress::Consumed(payload.bytes.len()),
            None => Progress::Malformed { at: reader.at(), reason: "block_cut_short" },
        }
    }
}

/// Service, type, transaction, delay or reserved, length, blocks.
fn read(reader: &mut Reader<'_>, seen: &mut Observation) -> Option<()> {
    let service = reader.array()?;
    if !matches!(service, GET_ANSWER | IDENTIFY_ANSWER | HELLO_REQUEST) {
        return Some(());
    }
    reader.skip(6)?;
    let length = usize::from(reader.u16()?);
    let end = reader.at() + length;
    while reader.at() < end {
        let kind = reader.array()?;
        let block = reader.prefixed_u16()?;
        // What a block is about, two bytes, stands before its value.
        say(kind, block.get(2..).unwrap_or_default(), seen);
        // Blocks begin at even offsets, the last one may end at an odd one.
        if block.len() % 2 == 1 && reader.at() < end {
            reader.skip(1)?;
        }
    }
    Some(())
}

fn say(kind: [u8; 2], value: &[u8], seen: &mut Observation) {
    match (kind, value) {
        ([1, 2], [a, b, c, d, ..]) => {
            let address = Ipv4Addr::new(*a, *b, *c, *d);
            seen.device_ip = (!address.is_unspecified()).then_some(IpAddr::V4(address));
        }
        ([2, 1], kind) => seen.say_once("profinet.station_type", text(kind)),
        ([2, 2], name) => seen.say_once("profinet.station", text(name)),
        ([2, 3], [v0, v1, d0, d1, ..]) => {
            seen.say_once("profinet.vendor_id", format!("0x{v0:02x}{v1:02x}"));
            seen.say_once("profinet.device_id", format!("0x{d0:02x}{d1:02x}"));
        }
        ([2, 4], [bits, ..]) if !seen.has_said("profinet.role") => {
            let roles = ROLES.iter().enumerate().filter(|(bit, _)| bits >> bit & 1 == 1);
            seen.say_all("profinet.role", roles.map(|(_, role)| (*role).to_owned()).collect());
        }
        _ => {}
    }
}
