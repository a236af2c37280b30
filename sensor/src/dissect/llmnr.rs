//! Link-local multicast name resolution (RFC 4795): what a host on the link is called.
//!
//! Its port is part of its grammar: by the bytes alone it is DNS. An answer names its sender. A query
//! names another host, but for one of any type: with that a host makes sure that its own name is free.

use super::dns::message::{Cursor, Fault, Header, VALUES_MAX, probe_on_port};
use super::{Carrier, Dissector, Observation, Observations, Payload, Probe, Progress};

#[cfg(test)]
mod tests;

/// RFC 4795 section 2.
pub(super) const PORT: u16 = 5355;

/// A pointer to a name, and the question for records of any type (IANA).
const PTR: u16 = 12;
const ANY: u16 = 255;

/// Reports `llmnr.name`.
#[derive(Debug)]
pub(super) struct Llmnr;

impl Dissector for Llmnr {
    fn protocol(&self) -> &'static str {
        "llmnr"
    }

    fn reads(&self, carrier: Carrier, _first: u8) -> bool {
        carrier == Carrier::Udp
    }

    fn probe(&self, payload: &Payload<'_>) -> Probe {
        probe_on_port(payload, PORT)
    }

    fn dissect(&self, payload: &Payload<'_>, found: &mut Observations) -> Progress {
        let Some(header) = Header::read(payload.bytes) else {
            return Progress::Malformed { at: 0, reason: "header_cut_short" };
        };
        let mut names = Vec::new();
        let outcome = read(payload.bytes, &header, &mut names);
        if !names.is_empty() {
            let mut said = Observation::default();
            said.say_all("llmnr.name", names);
            found.0.push(said);
        }
        match outcome {
            Ok(()) => Progress::Consumed(payload.bytes.len()),
            Err(fault) => fault.after(0),
        }
    }
}

fn read(message: &[u8], header: &Header, names: &mut Vec<String>) -> Result<(), Fault> {
    let mut keep = |name: String| {
        if names.len() < VALUES_MAX && !names.contains(&name) {
            names.push(name);
        }
    };
    let mut cursor = Cursor::after_header(message);
    cursor.questions(header, |question| {
        // RFC 4795 section 4.1.
        if header.is_query() && question.kind == ANY {
            keep(question.name.to_utf8());
        }
    })?;
    for position in 0..header.records() {
        let record = cursor.record()?;
        if header.is_response() && position < header.answers() {
            let is_reverse = record.kind == PTR;
            let name = if is_reverse { cursor.name_in(&record, 0)? } else { record.owner };
            keep(name.to_utf8());
        }
    }
    Ok(())
}
