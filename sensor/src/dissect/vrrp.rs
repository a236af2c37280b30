//! VRRP (RFC 3768 and RFC 9568, section 5) and CARP, which shares its protocol number: the addresses of a failover group.
//!
//! Reports `service.protocol` and `service.address`. CARP sends only a hash of its addresses.

use std::net::IpAddr;

use wardmesh_common::net::ip_text;

use super::{Carrier, Dissector, Observation, Observations, Payload, Probe, Progress};

const PROTOCOL: u8 = 112;

/// The IPsec authentication header (RFC 4302), which keepalived sends with `auth_type AH`.
const AUTHENTICATION: u8 = 51;

/// The version, and the type "advertisement".
const VERSION_2: u8 = 0x21;
const VERSION_3: u8 = 0x31;

/// CARP has seven words after its header. VRRP with seven addresses has nine.
const CARP_WORDS: u8 = 7;

pub(super) struct Vrrp;

impl Dissector for Vrrp {
    fn protocol(&self) -> &'static str {
        "vrrp"
    }

    fn reads(&self, carrier: Carrier, first: u8) -> bool {
        matches!((carrier, first), (Carrier::Ip(_), VERSION_2 | VERSION_3 | PROTOCOL))
    }

    fn probe(&self, payload: &Payload<'_>) -> Probe {
        match message(payload) {
            Some([VERSION_2 | VERSION_3, ..]) => Probe::Yes,
            _ => Probe::No,
        }
    }

    fn dissect(&self, payload: &Payload<'_>, found: &mut Observations) -> Progress {
        let Some(seen) = read(payload) else { return Progress::NeedMore(payload.bytes.len() + 1) };
        found.0.push(seen);
        Progress::Consumed(payload.bytes.len())
    }
}

/// The VRRP message of a packet. The decoder leaves IPv4's authentication header in place, because a firewall's rule must name it.
fn message<'a>(payload: &Payload<'a>) -> Option<&'a [u8]> {
    match (payload.carrier, payload.bytes) {
        (Carrier::Ip(PROTOCOL), bytes) => Some(bytes),
        (Carrier::Ip(AUTHENTICATION), bytes @ [PROTOCOL, words, ..]) => {
            bytes.get((usize::from(*words) + 2) * 4..)
        }
        _ => None,
    }
}

fn read(payload: &Payload<'_>) -> Option<Observation> {
    let (&[version, _, _, count, ..], body) = message(payload)?.split_first_chunk::<8>()?;
    if version == VERSION_2 && count == CARP_WORDS && body.len() == 4 * usize::from(count) {
        return Some(advertisement("carp", &[]));
    }
    let addresses: Vec<IpAddr> = match payload.source.ip {
        Some(IpAddr::V6(_)) => body.as_chunks::<16>().0.iter().map(|one| (*one).into()).collect(),
        _ => body.as_chunks::<4>().0.iter().map(|one| (*one).into()).collect(),
    };
    Some(advertisement("vrrp", addresses.get(..count.into())?))
}

/// The observation that the sender is ready to serve these addresses.
pub(super) fn advertisement(protocol: &'static str, addresses: &[IpAddr]) -> Observation {
    let known = addresses.iter().copied().filter(|address| !address.is_unspecified());
    let mut seen = Observation::default();
    seen.say("service.protocol", protocol);
    seen.say_all("service.address", known.map(ip_text).collect());
    seen
}
