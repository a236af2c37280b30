//! Hikvision's device discovery (SADP): XML datagrams in which a camera or recorder describes itself.
//!
//! The protocol has no public specification. The elements are those of published answers.

use super::reader::xml::Document;
use super::{Carrier, Dissector, Observation, Observations, Payload, Probe, Progress};

#[cfg(test)]
mod tests;

const PORT: u16 = 37_020;

/// The root elements of an answer and of an announcement.
const DESCRIPTIONS: [&str; 2] = ["/ProbeMatch", "/Hello"];

/// The root element of a request, which may carry a password and is not read.
const REQUEST: &str = "/Probe";

const FIELDS: [(&str, &str); 3] = [
    ("DeviceDescription", "sadp.model"),
    ("DeviceSN", "sadp.serial"),
    ("SoftwareVersion", "sadp.firmware"),
];

pub(super) struct Sadp;

impl Dissector for Sadp {
    fn protocol(&self) -> &'static str {
        "sadp"
    }

    fn reads(&self, carrier: Carrier, first: u8) -> bool {
        carrier == Carrier::Udp && first == b'<'
    }

    fn probe(&self, payload: &Payload<'_>) -> Probe {
        let has_port = [payload.source.port, payload.destination.port].contains(&Some(PORT));
        if !has_port || !payload.bytes.first().is_some_and(|one| self.reads(payload.carrier, *one))
        {
            return Probe::No;
        }
        let mut document = Document::new(payload.bytes);
        let is_sadp = document.enter().is_some()
            && (document.path() == REQUEST || DESCRIPTIONS.contains(&document.path()));
        if is_sadp { Probe::Yes } else { Probe::No }
    }

    fn dissect(&self, payload: &Payload<'_>, found: &mut Observations) -> Progress {
        if payload.bytes.is_empty() {
            return Progress::NeedMore(1);
        }
        let mut document = Document::new(payload.bytes);
        let mut seen = Observation::default();
        while document.enter().is_some() {
            if let Some(key) = key(document.path()) {
                seen.say_once(key, document.text());
            }
        }
        if let Some(at) = document.fault() {
            return Progress::Malformed { at, reason: "xml_broken" };
        }
        if !seen.attributes.is_empty() {
            found.0.push(seen);
        }
        Progress::Consumed(payload.bytes.len())
    }
}

/// The attribute that an element's text belongs to.
fn key(path: &str) -> Option<&'static str> {
    let (_, element) = path.rsplit_once('/').filter(|(root, _)| DESCRIPTIONS.contains(root))?;
    FIELDS.iter().find(|(name, _)| *name == element).map(|(_, key)| *key)
}
