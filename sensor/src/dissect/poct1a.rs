//! Point-of-care analysers over TCP: the device messaging layer of CLSI POCT01-A2 (POCT1-A), XML
//! documents one after the other on a stream.
//!
//! Of the hello message (HEL.R01, appendix B) the elements that name the device are reported. Its name
//! within the hospital and the text of DEV.device_id, which holds facility and location, are not read;
//! observations, operator and patient lists are passed over.

use super::reader::text;
use super::reader::xml::unescape;
use super::{Carrier, Dissector, Observation, Observations, Payload, Probe, Progress};

#[cfg(test)]
mod tests;

/// Bytes of a hello message that are waited for: those of real devices have one or two thousand.
const HELLO_BYTES_MAX: usize = 16 * 1024;

/// Bytes of an XML declaration, a document type and comments before the first element.
const PROLOG_BYTES_MAX: usize = 512;

/// What .NET writes before UTF-8.
const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// The hello message, as it begins and ends.
const HELLO: &[u8] = b"<HEL.R01";
const HELLO_END: &[u8] = b"</HEL.R01>";

/// Which elements of the device object become attributes, and nothing else does. Each has its value in
/// the XML attribute `V`.
const ELEMENTS: [(&[u8], &str); 7] = [
    (b"DEV.device_id", "poct1a.device_id"),
    (b"DEV.vendor_id", "poct1a.vendor"),
    (b"DEV.manufacturer_name", "poct1a.manufacturer"),
    (b"DEV.model_id", "poct1a.model"),
    (b"DEV.serial_id", "poct1a.serial"),
    (b"DEV.hw_version", "poct1a.hardware"),
    (b"DEV.sw_version", "poct1a.software"),
];

/// Reads POCT1-A streams.
pub(super) struct Poct1a;

impl Dissector for Poct1a {
    fn protocol(&self) -> &'static str {
        "poct1a"
    }

    fn reads(&self, carrier: Carrier, first: u8) -> bool {
        carrier == Carrier::Tcp && matches!(first, b'<' | 0xef)
    }

    fn probe(&self, payload: &Payload<'_>) -> Probe {
        match *payload.bytes {
            [b'<' | 0xef, ..] if payload.carrier == Carrier::Tcp => match front(payload.bytes) {
                Front::Message(_) => Probe::Yes,
                Front::Unfinished => Probe::Unsure,
                Front::Other => Probe::No,
            },
            [] if payload.carrier == Carrier::Tcp => Probe::Unsure,
            _ => Probe::No,
        }
    }

    fn dissect(&self, payload: &Payload<'_>, found: &mut Observations) -> Progress {
        let bytes = payload.bytes;
        match front(bytes) {
            Front::Message(at) if bytes.get(at..).is_some_and(|rest| rest.starts_with(HELLO)) => {
                read_hello(payload, found)
            }
            Front::Unfinished if !payload.ended => Progress::NeedMore(bytes.len() + 1),
            Front::Message(at) => Progress::Consumed(next_message(bytes, at + 1)),
            Front::Unfinished | Front::Other => Progress::Consumed(next_message(bytes, 1)),
        }
    }
}

/// What stands at the front of some bytes.
enum Front {
    /// A message whose first element begins at this offset.
    Message(usize),
    /// Perhaps one.
    Unfinished,
    /// None.
    Other,
}

/// Looks behind white space and the XML prolog (XML 1.0 section 2.8).
fn front(bytes: &[u8]) -> Front {
    let mut rest = bytes.strip_prefix(BYTE_ORDER_MARK).unwrap_or(bytes).trim_ascii_start();
    while let [b'<', b'?' | b'!', ..] = rest {
        let window = rest.get(..PROLOG_BYTES_MAX).unwrap_or(rest);
        match window.iter().position(|byte| *byte == b'>') {
            Some(end) => rest = rest.get(end + 1..).unwrap_or_default().trim_ascii_start(),
            None if window.len() < PROLOG_BYTES_MAX => return Front::Unfinished,
            None => return Front::Other,
        }
        if bytes.len() - rest.len() > PROLOG_BYTES_MAX {
            return Front::Other;
        }
    }
    match probe_type(rest) {
        Probe::Yes => Front::Message(bytes.len() - rest.len()),
        Probe::Unsure => Front::Unfinished,
        Probe::No => Front::Other,
    }
}

/// Whether an element begins here that is named like a message type: `<OBS.R02>`.
fn probe_type(bytes: &[u8]) -> Probe {
    const SHAPE: [fn(&u8) -> bool; 9] = [
        |byte| *byte == b'<',
        u8::is_ascii_uppercase,
        u8::is_ascii_uppercase,
        u8::is_ascii_uppercase,
        |byte| *byte == b'.',
        |byte| *byte == b'R',
        u8::is_ascii_digit,
        u8::is_ascii_digit,
        |byte| matches!(*byte, b'>' | b'/') || byte.is_ascii_whitespace(),
    ];
    let fits = bytes.iter().zip(SHAPE).all(|(byte, fits)| fits(byte));
    match fits {
        true if bytes.len() >= SHAPE.len() => Probe::Yes,
        true => Probe::Unsure,
        false => Probe::No,
    }
}

/// Offset of the next message, or of what may become one, at or after `from`; else the end.
fn next_message(bytes: &[u8], from: usize) -> usize {
    let begins = |at: &usize| {
        let rest = bytes.get(*at..).unwrap_or_default();
        rest.first() == Some(&b'<') && (rest.starts_with(b"<?") || probe_type(rest) != Probe::No)
    };
    (from..bytes.len()).find(begins).unwrap_or(bytes.len())
}

fn read_hello(payload: &Payload<'_>, found: &mut Observations) -> Progress {
    let window = payload.bytes.get(..HELLO_BYTES_MAX).unwrap_or(payload.bytes);
    let end = window.windows(HELLO_END.len()).position(|window| window == HELLO_END);
    let end = match end {
        Some(end) => end + HELLO_END.len(),
        None if window.len() == HELLO_BYTES_MAX => {
            return Progress::Malformed { at: HELLO_BYTES_MAX, reason: "hello_beyond_limit" };
        }
        None if payload.ended => window.len(),
        None => return Progress::NeedMore(window.len() + 1),
    };
    let seen = describe(window.get(..end).unwrap_or_default());
    if !seen.attributes.is_empty() {
        found.0.push(seen);
    }
    Progress::Consumed(end)
}

/// What a hello message says of the device that sends it.
fn describe(message: &[u8]) -> Observation {
    let mut seen = Observation::default();
    for tag in message.split(|byte| *byte == b'<').skip(1) {
        let is_name = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(*byte, b'.' | b'_');
        let name = tag.iter().take_while(|byte| is_name(byte)).count();
        let (name, rest) = tag.split_at(name);
        let Some((_, key)) = ELEMENTS.iter().find(|(element, _)| *element == name) else {
            continue;
        };
        let is_said = seen.attributes.iter().any(|said| said.key == *key);
        if !is_said && let Some(value) = value(rest) {
            seen.say(key, unescape(&text(value)));
        }
    }
    seen
}

/// The XML attribute `V` of a tag whose name is read already.
fn value(tag: &[u8]) -> Option<&[u8]> {
    let mut rest = tag;
    loop {
        let equals = rest.iter().position(|byte| matches!(*byte, b'=' | b'>'))?;
        let (name, after) = rest.split_at(equals);
        let (quote, quoted) = after.strip_prefix(b"=")?.trim_ascii_start().split_first()?;
        let end = quoted.iter().position(|byte| byte == quote)?;
        let (value, after) = quoted.split_at(end);
        if name.trim_ascii() == b"V" {
            return Some(value);
        }
        rest = after.get(1..)?;
    }
}
