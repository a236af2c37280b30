//! Floods: frames of which each begins something new that never comes to an end.

use std::ops::Range;
use std::path::Path;

use crate::captures;

/// Ethernet, IPv4 and the smallest TCP header (RFC 791, RFC 9293).
const HEADERS: usize = 14 + 20 + 20;

/// The fields of both ends in such a frame.
const MACS: Range<usize> = 0..12;
const ADDRESSES: Range<usize> = 26..34;
const PORTS: Range<usize> = 34..38;

const TCP_FLAGS: usize = 47;
const ACK: u8 = 0x10;

/// Bytes of a fragment, and fragments of a datagram whose first never comes: 59,200 bytes.
const PIECE: u16 = 1_480;
const PIECES: u32 = 40;

/// What is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flood {
    /// SYNs, each of another station, address and port.
    Syns,
    /// Fragments of datagrams that all lack their first.
    Fragments,
}

impl Flood {
    /// Writes a capture of this many frames.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn save(self, frames: u32, to: &Path) -> anyhow::Result<()> {
        let frame = |number| {
            let mut bytes = self.template();
            self.address(&mut bytes, number);
            bytes
        };
        captures::save((0..frames).map(frame), to)
    }

    /// Writes a capture of this many of [`Self::Syns`], each with the server's SYN-ACK.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn save_answered_syns(syns: u32, to: &Path) -> anyhow::Result<()> {
        let frames = (0..syns).flat_map(|number| {
            let mut syn = Self::Syns.template();
            Self::Syns.address(&mut syn, number);
            let mut answer = syn.clone();
            for ends in [MACS, ADDRESSES, PORTS] {
                let length = ends.len() / 2;
                answer[ends].rotate_left(length);
            }
            answer[TCP_FLAGS] |= ACK;
            [syn, answer]
        });
        captures::save(frames, to)
    }

    fn template(self) -> Vec<u8> {
        let (protocol, length) = match self {
            Self::Syns => (6, HEADERS),
            Self::Fragments => (17, 14 + 20 + usize::from(PIECE)),
        };
        let mut bytes = vec![0; length];
        bytes[..14].copy_from_slice(&[2, 0, 0, 0, 0, 1, 2, 0, 0, 0, 0, 0, 8, 0]);
        bytes[14] = 0x45;
        bytes[16..18].copy_from_slice(&(length as u16 - 14).to_be_bytes());
        bytes[22..24].copy_from_slice(&[64, protocol]);
        bytes[30..34].copy_from_slice(&[172, 16, 0, 1]);
        if self == Self::Syns {
            bytes[36..38].copy_from_slice(&443_u16.to_be_bytes());
            // Five words of header, SYN.
            bytes[46..48].copy_from_slice(&[0x50, 0x02]);
        }
        bytes
    }

    /// Makes the frame the next of its kind.
    fn address(self, bytes: &mut [u8], number: u32) {
        let source = match self {
            Self::Syns => number,
            Self::Fragments => number / PIECES,
        };
        bytes[8..12].copy_from_slice(&source.to_be_bytes());
        bytes[26..30].copy_from_slice(&(0x0a00_0000 | source).to_be_bytes());
        if self == Self::Syns {
            bytes[34..36].copy_from_slice(&(1_024 + number as u16 % 60_000).to_be_bytes());
        } else {
            // More fragments follow; the offset counts eight bytes (RFC 791, 3.1).
            let offset = (1 + number % PIECES) as u16 * (PIECE / 8);
            bytes[20..22].copy_from_slice(&(0x2000 | offset).to_be_bytes());
        }
    }
}
