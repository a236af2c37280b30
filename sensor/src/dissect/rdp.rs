//! Remote Desktop (MS-RDPBCGR): who connects, how the connection is protected, and what its TLS shows.
//!
//! Read are the X.224 connection request and confirmation, then either the TLS that both sides agreed on,
//! or, without it, the client's name and build. All else is dropped unread, such as the user name in
//! the cookie.

use super::reader::Reader;
use super::tls::Tls;
use super::{Carrier, Dissector, Observation, Observations, Payload, Probe, Progress};

mod client;
#[cfg(test)]
mod tests;

/// TPKT: version 3, a reserved byte and a length of 16 bits (RFC 1006 section 6).
const TPKT_BYTES: usize = 4;

/// TPKT and the fixed part of an X.224 connection request or confirmation (X.224 section 13.3).
const FIXED_BYTES: usize = TPKT_BYTES + 7;

/// X.224 codes: connection request, connection confirmation, data.
const REQUEST: u8 = 0xe0;
const CONFIRMATION: u8 = 0xd0;
const DATA: u8 = 0xf0;

/// What stands before a user name, and before an address that a load balancer gave out.
const COOKIE: &[u8] = b"Cookie: mst";

/// Types of the negotiation structures (MS-RDPBCGR 2.2.1.1.1, 2.2.1.2.1 and 2.2.1.2.2).
const NEGOTIATION_REQUEST: u8 = 1;
const NEGOTIATION_RESPONSE: u8 = 2;
const NEGOTIATION_FAILURE: u8 = 3;

/// What protects a connection, by bit; none of them is RDP's own encryption.
const SECURITY: [(u32, &str); 5] =
    [(1, "tls"), (2, "credssp"), (4, "rdstls"), (8, "credssp-ex"), (16, "aad")];

/// What a server says that it needs, by failure code.
const REQUIRED: [(u32, &str); 3] = [(1, "tls"), (5, "credssp"), (6, "tls-with-certificate")];

/// Reads RDP streams.
pub(super) struct Rdp;

impl Dissector for Rdp {
    fn protocol(&self) -> &'static str {
        "rdp"
    }

    fn reads(&self, carrier: Carrier, first: u8) -> bool {
        carrier == Carrier::Tcp && first == 3
    }

    /// A connection request or confirmation with what only RDP has behind it: other protocols begin with
    /// TPKT and X.224 as well.
    fn probe(&self, payload: &Payload<'_>) -> Probe {
        match *payload.bytes {
            [] if payload.carrier == Carrier::Tcp => Probe::Unsure,
            [3, ..] if payload.carrier == Carrier::Tcp => probe_connection(payload.bytes),
            _ => Probe::No,
        }
    }

    fn dissect(&self, payload: &Payload<'_>, found: &mut Observations) -> Progress {
        let mut reader = Reader::new(payload.bytes);
        match payload.bytes.first() {
            Some(3) => {}
            Some(20..=23) => return Tls.dissect(payload, found),
            _ => return Progress::REST,
        }
        let Some([_, _, high, low, indicator, code]) = reader.array() else {
            return Progress::NeedMore(TPKT_BYTES + 2);
        };
        let length = usize::from(u16::from_be_bytes([high, low]));
        if length < TPKT_BYTES + 1 + usize::from(indicator) {
            return Progress::Malformed { at: 2, reason: "length_too_short" };
        }
        if !matches!(code, REQUEST | CONFIRMATION) && !client::may_begin(payload.bytes) {
            return Progress::REST;
        }
        let Some(packet) = payload.bytes.get(..length) else { return Progress::NeedMore(length) };
        let behind = packet.get(FIXED_BYTES..).unwrap_or_default();
        let seen = match code {
            REQUEST => request(behind),
            CONFIRMATION => confirmation(behind),
            _ => client::describe(packet),
        };
        if !seen.attributes.is_empty() {
            found.0.push(seen);
        }
        if code == DATA { Progress::REST } else { Progress::Consumed(length) }
    }
}

/// The header as far as it is there, and the first byte behind it.
fn probe_connection(bytes: &[u8]) -> Probe {
    let length = |high, low| usize::from(u16::from_be_bytes([high, low]));
    let code = match *bytes {
        [3, 0, high, low, indicator, code, ..]
            if length(high, low) == TPKT_BYTES + 1 + usize::from(indicator) =>
        {
            code
        }
        [3] | [3, 0] | [3, 0, _] | [3, 0, _, _] | [3, 0, _, _, _] => return Probe::Unsure,
        _ => return Probe::No,
    };
    let behind = bytes.get(FIXED_BYTES..).unwrap_or_default();
    match (code, behind) {
        (REQUEST | CONFIRMATION, []) if bytes.len() <= FIXED_BYTES => Probe::Unsure,
        (REQUEST, [NEGOTIATION_REQUEST, _, 8, 0, ..]) => Probe::Yes,
        (CONFIRMATION, [NEGOTIATION_RESPONSE | NEGOTIATION_FAILURE, _, 8, 0, ..]) => Probe::Yes,
        (REQUEST, [NEGOTIATION_REQUEST, ..])
        | (CONFIRMATION, [NEGOTIATION_RESPONSE | NEGOTIATION_FAILURE, ..])
            if behind.len() < 4 =>
        {
            Probe::Unsure
        }
        (REQUEST, _) if behind.starts_with(COOKIE) => Probe::Yes,
        (REQUEST, _) if COOKIE.starts_with(behind) => Probe::Unsure,
        _ => Probe::No,
    }
}

/// A cookie up to its line's end, then the protocols that the client can do. One that does not negotiate
/// has only RDP's own encryption.
fn request(behind: &[u8]) -> Observation {
    let mut seen = Observation::default();
    let end =
        behind.windows(2).position(|pair| pair == b"\r\n").filter(|_| behind.starts_with(COOKIE));
    // The cookie holds a user name, and is not reported.
    let (_, negotiation) = behind.split_at(end.map_or(0, |end| end + 2));
    let offered = negotiated(negotiation).map_or(0, |(_, protocols)| protocols);
    let named = SECURITY.iter().filter(|(bit, _)| offered & bit != 0);
    let named: Vec<String> = named.map(|(_, name)| (*name).to_owned()).collect();
    seen.say_all("rdp.security", if named.is_empty() { vec!["rdp".to_owned()] } else { named });
    seen
}

/// The protocol that the server chose, or the one without which it refuses.
fn confirmation(behind: &[u8]) -> Observation {
    let mut seen = Observation::default();
    let named = |names: &[(u32, &'static str)], number| {
        names.iter().find(|(known, _)| *known == number).map_or("", |(_, name)| *name)
    };
    match negotiated(behind) {
        None | Some((NEGOTIATION_RESPONSE, 0)) => seen.say("rdp.security", "rdp"),
        Some((NEGOTIATION_RESPONSE, chosen)) => seen.say("rdp.security", named(&SECURITY, chosen)),
        Some((_, code)) => seen.say("rdp.requires", named(&REQUIRED, code)),
    }
    seen
}

/// Type and value of a negotiation structure.
fn negotiated(bytes: &[u8]) -> Option<(u8, u32)> {
    match *bytes {
        [kind, _, 8, 0, a, b, c, d, ..] => Some((kind, u32::from_le_bytes([a, b, c, d]))),
        _ => None,
    }
}
