//! HL7 version 2 over the minimal lower layer protocol (HL7 2.x chapter 2, MLLP release 1), in streams
//! and in the datagrams by which Mindray's monitors announce themselves.
//!
//! Frames are `0x0b … 0x1c 0x0d`; a message without them, and a frame that was never closed, are
//! read too. One observation a message or instrument. What is kept of a message is
//! decided in `allowed.rs`, `unit.rs` and `device.rs` alone; PID, PV1 and NK1 are never looked at.

use memchr::{memchr_iter, memchr2, memrchr, memrchr2};

use super::{Carrier, Dissector, Finder, Observations, Payload, Probe, Progress};
use encoding::{Encoding, OPENINGS};

mod activity;
mod allowed;
mod device;
mod encoding;
mod message;
mod pieces;
#[cfg(test)]
mod tests;
mod unit;
mod versions;

/// Bytes of one message that are read: half of what a stream holds. Only those with embedded documents
/// are longer, and the header at their front is reported all the same.
pub(super) const MESSAGE_BYTES_MAX: usize = 128 * 1024;

/// Observations of one frame: a batch file may hold thousands of messages, all of one sender.
const MESSAGES_PER_FRAME_MAX: usize = 256;

/// Starts an MLLP frame.
const START: u8 = 0x0b;

/// Ends an MLLP frame, followed by a carriage return.
const END: u8 = 0x1c;

/// What a message or batch begins with: its header, a file header, a batch header.
const HEADERS: [&[u8; 3]; 3] = [b"MSH", b"FHS", b"BHS"];

/// Reads HL7 version 2 streams.
pub(super) struct Hl7;

impl Dissector for Hl7 {
    fn protocol(&self) -> &'static str {
        "hl7"
    }

    fn reads(&self, carrier: Carrier, first: u8) -> bool {
        matches!(carrier, Carrier::Udp | Carrier::Tcp)
            && (matches!(first, START | b'M' | b'F' | b'B' | 0xef | 0xfe | 0xff) || is_blank(first))
    }

    fn probe(&self, payload: &Payload<'_>) -> Probe {
        match (payload.carrier, payload.bytes) {
            (Carrier::Tcp, bytes) => probe_opening(trim(bytes)),
            (Carrier::Udp, bytes @ [START | b'M', ..]) => probe_opening(bytes),
            _ => Probe::No,
        }
    }

    fn dissect(&self, payload: &Payload<'_>, found: &mut Observations) -> Progress {
        let bytes = payload.bytes;
        let blank = bytes.len() - trim(bytes).len();
        if blank > 0 {
            return Progress::Consumed(blank);
        }
        match opening(bytes) {
            Ok(opening) => read_frame(payload, opening, false, found),
            Err(Probe::Unsure) => Progress::NeedMore(bytes.len() + 1),
            Err(_) => Progress::Consumed(next_start(bytes, 1)),
        }
    }

    fn salvage(&self, payload: &Payload<'_>, found: &mut Observations) {
        if let Ok(opening) = opening(payload.bytes) {
            read_frame(payload, opening, true, found);
        }
    }

    fn finder(&self) -> Option<Finder> {
        Some(|bytes| {
            let may_open =
                |at: &usize| probe_opening(bytes.get(*at..).unwrap_or_default()) != Probe::No;
            memchr_iter(START, bytes).find(may_open)
        })
    }
}

fn probe_opening(bytes: &[u8]) -> Probe {
    opening(bytes).err().unwrap_or(Probe::Yes)
}

/// What precedes the header that begins these bytes, and its encoding.
fn opening(bytes: &[u8]) -> Result<(&'static [u8], Encoding), Probe> {
    if !matches!(bytes.first(), None | Some(&(START | b'M' | b'F' | b'B' | 0xef | 0xfe | 0xff))) {
        return Err(Probe::No);
    }
    let mut otherwise = Probe::No;
    for (prefix, encoding) in OPENINGS {
        let probe = match bytes.strip_prefix(prefix) {
            Some(header) if encoding == Encoding::Narrow => probe_header(header),
            Some(header) => probe_wide_header(header),
            None if prefix.starts_with(bytes) => Probe::Unsure,
            None => Probe::No,
        };
        match probe {
            Probe::Yes => return Ok((prefix, encoding)),
            Probe::Unsure => otherwise = probe,
            Probe::No => {}
        }
    }
    Err(otherwise)
}

fn probe_wide_header(header: &[u8]) -> Probe {
    if header.iter().skip(1).step_by(2).take(4).any(|high| *high != 0) {
        return Probe::No;
    }
    probe_header(&header.iter().copied().step_by(2).take(11).collect::<Vec<_>>())
}

/// Whether a header begins here: its name, a field separator and encoding characters, all of
/// punctuation (HL7 2.x section 2.5.4).
fn probe_header(header: &[u8]) -> Probe {
    let (name, rest) = header.split_at(header.len().min(3));
    if !HEADERS.iter().any(|known| known.starts_with(name)) {
        return Probe::No;
    }
    let Some((&separator, rest)) = rest.split_first() else { return Probe::Unsure };
    if !separator.is_ascii_punctuation() {
        return Probe::No;
    }
    let encoding = rest.iter().take(6).take_while(|byte| **byte != separator);
    let count = encoding.clone().count();
    if !encoding.clone().all(u8::is_ascii_punctuation) {
        return Probe::No;
    }
    match rest.get(count) {
        None if count <= 5 => Probe::Unsure,
        Some(_) if (1..=5).contains(&count) => Probe::Yes,
        _ => Probe::No,
    }
}

/// Reads the frame or bare message that begins the payload, once its end is there or is known to be lost.
fn read_frame(
    payload: &Payload<'_>,
    (prefix, encoding): (&[u8], Encoding),
    is_cut: bool,
    found: &mut Observations,
) -> Progress {
    let bytes = payload.bytes;
    let body = bytes.get(prefix.len()..bytes.len().min(MESSAGE_BYTES_MAX)).unwrap_or_default();
    let (is_narrow, is_framed) = (encoding == Encoding::Narrow, prefix.contains(&START));
    let end = if is_narrow { frame_end(body, is_framed) } else { encoding::wide_end(body) };
    let (end, is_whole) = match end {
        Some(end) => (end, true),
        // A batch goes on with its next message. The header of a long one is at its front: it says who
        // sends, whatever the rest is.
        None if bytes.len() >= MESSAGE_BYTES_MAX => {
            last_header(body).map_or((body.len(), false), |end| (end, true))
        }
        None if payload.ended => (body.len(), !is_cut && !is_framed),
        None => return Progress::NeedMore(bytes.len() + 1),
    };
    let frame = body.get(..end).unwrap_or_default();
    let converted = (!is_narrow).then(|| encoding::from_utf16(frame, encoding));
    let frame = converted.as_ref().map_or(frame, String::as_bytes);
    let messages = message::split(if is_whole { frame } else { without_cut_end(frame) });
    let seen = messages
        .iter()
        .flat_map(|message| allowed::describe(message, payload.source.mac, is_whole));
    found.0.extend(seen.take(MESSAGES_PER_FRAME_MAX));
    Progress::Consumed(prefix.len() + end + usize::from(body.get(end) == Some(&END)))
}

/// Where the frame ends: at its end byte, or at the next start byte where that is missing, or
/// at the next header where the message came without a frame.
fn frame_end(body: &[u8], is_framed: bool) -> Option<usize> {
    match memchr2(START, END, body) {
        None if !is_framed => body.windows(5).position(begins_message).map(|at| 1 + at),
        end => end,
    }
}

/// The whole segments of a truncated message, or the whole fields of its header: half an identifier is a wrong one.
fn without_cut_end(frame: &[u8]) -> &[u8] {
    let end = memrchr2(b'\r', b'\n', frame).or_else(|| memrchr(*frame.get(3)?, frame));
    frame.get(..end.unwrap_or(0)).unwrap_or_default()
}

/// Where the last message of a batch begins that is not the first.
fn last_header(bytes: &[u8]) -> Option<usize> {
    bytes.windows(5).rposition(begins_message).map(|at| 1 + at)
}

/// A segment's end and the next one's name, which is a message header's.
fn begins_message(window: &[u8]) -> bool {
    matches!(window, [b'\r' | b'\n', b'M', b'S', b'H', _])
}

/// Offset of the next frame's start byte at or after `from`, else the end of the bytes.
fn next_start(bytes: &[u8], from: usize) -> usize {
    let ahead = bytes.iter().skip(from).position(|byte| *byte == START);
    ahead.map_or(bytes.len(), |at| from + at)
}

/// Line ends, frame ends and white space between frames say nothing.
fn trim(bytes: &[u8]) -> &[u8] {
    let blank = bytes.iter().take_while(|byte| is_blank(**byte)).count();
    bytes.get(blank..).unwrap_or_default()
}

fn is_blank(byte: u8) -> bool {
    matches!(byte, END | b'\r' | b'\n' | b' ' | 0)
}
