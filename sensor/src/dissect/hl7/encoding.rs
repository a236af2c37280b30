//! Character encodings of HL7 messages: UTF-8, Latin-1 and UTF-16, with or without a byte order mark.

use super::{END, START};
use crate::dissect::reader::{self, TEXT_BYTES_MAX};

/// How a message's characters are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Encoding {
    /// UTF-8 or Latin-1.
    Narrow,
    /// UTF-16, little endian.
    Little,
    /// UTF-16, big endian.
    Big,
    /// UTF-16 where the zero before the header may belong to the start byte or to the first letter.
    Either,
}

/// What may stand before the first letter of a header. Senders of UTF-16 write the start byte as a byte or as a
/// character, and the byte order mark before or after it.
pub(super) const OPENINGS: [(&[u8], Encoding); 16] = [
    (b"\x0b", Encoding::Narrow),
    (b"", Encoding::Narrow),
    (b"\x0b\xef\xbb\xbf", Encoding::Narrow),
    (b"\xef\xbb\xbf\x0b", Encoding::Narrow),
    (b"\xef\xbb\xbf", Encoding::Narrow),
    (b"\x0b\0", Encoding::Either),
    (b"\x0b", Encoding::Little),
    (b"\x0b\xff\xfe", Encoding::Little),
    (b"\x0b\0\xff\xfe", Encoding::Little),
    (b"\xff\xfe\x0b\0", Encoding::Little),
    (b"\xff\xfe\x0b", Encoding::Little),
    (b"\xff\xfe", Encoding::Little),
    (b"\x0b\xfe\xff\0", Encoding::Big),
    (b"\xfe\xff\0\x0b\0", Encoding::Big),
    (b"\xfe\xff\0", Encoding::Big),
    (b"", Encoding::Either),
];

/// The text of a field: UTF-8 if it is valid, else Latin-1. MSH-18 is too often missing to go by.
pub(super) fn text(bytes: &[u8]) -> String {
    if bytes.is_ascii() {
        return reader::text(bytes);
    }
    match str::from_utf8(bytes) {
        // A long field may have been cut inside a character.
        Err(fault) if fault.error_len().is_some() || bytes.len() < TEXT_BYTES_MAX => {
            reader::text(bytes.iter().copied().map(char::from).collect::<String>().as_bytes())
        }
        _ => reader::text(bytes),
    }
}

/// The offset of the byte that ends a UTF-16 message. Alone, either framing byte may be half of a letter.
pub(super) fn wide_end(body: &[u8]) -> Option<usize> {
    memchr::memchr2_iter(START, END, body).find(|at| {
        let around = body.get(at.saturating_sub(1)..).unwrap_or_default();
        match around {
            [_, END, b'\r', ..] => true,
            [0, _, 0, ..] => at.is_multiple_of(2),
            _ => false,
        }
    })
}

/// Converts UTF-16, given from the low byte of its first letter.
pub(super) fn from_utf16(body: &[u8], encoding: Encoding) -> String {
    let byte = |at: usize| body.get(at).copied().unwrap_or(0);
    let convert = |high: isize| -> String {
        let lows = (0..body.len()).step_by(2);
        let units =
            lows.map(|at| u16::from_le_bytes([byte(at), byte(at.wrapping_add_signed(high))]));
        char::decode_utf16(units).map(|c| c.unwrap_or(char::REPLACEMENT_CHARACTER)).collect()
    };
    match encoding {
        Encoding::Big => convert(-1),
        Encoding::Little | Encoding::Narrow => convert(1),
        // Both orders read Latin-1 alike. Beside any other letter, the wrong order destroys a delimiter.
        Encoding::Either => std::cmp::max_by_key(convert(-1), convert(1), |text| {
            text.matches(['|', '^', '\r']).count()
        }),
    }
}
