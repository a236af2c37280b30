//! The name of a protocol, in the row that has it: each device has some, and none that we know is longer than ten bytes.

use std::fmt;
use std::ops::Deref;

use crate::state::storage::record::{Record, write_text};
use crate::state::storage::text::clipped_to;

/// The name of a protocol as a sensor says it, cut to its first 15 bytes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct ProtocolName([u8; 15]);

impl From<&str> for ProtocolName {
    #[inline]
    fn from(name: &str) -> Self {
        // Assembled in registers: comparing an array that was just written byte by byte stalls the processor.
        let push = |rest: u128, byte: u8| if byte == 0 { 0 } else { rest << 8 | u128::from(byte) };
        let [kept @ .., _] = clipped_to(name, 15).bytes().rfold(0, push).to_le_bytes();
        Self(kept)
    }
}

impl Deref for ProtocolName {
    type Target = str;

    fn deref(&self) -> &str {
        let name = self.0.split(|byte| *byte == 0).next().unwrap_or_default();
        str::from_utf8(name).unwrap_or_default()
    }
}

impl fmt::Display for ProtocolName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self)
    }
}

impl fmt::Debug for ProtocolName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&**self, f)
    }
}

impl Record for ProtocolName {
    fn write(&self, out: &mut Vec<u8>) {
        write_text(self, out);
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        String::read(from).map(|name| name.as_str().into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_kept_as_whole_characters() {
        for (said, kept) in
            [("dicom", "dicom"), ("", ""), ("a\0b", "a"), ("fourteen-bytesé", "fourteen-bytes")]
        {
            assert_eq!(&*ProtocolName::from(said), kept);
        }
        assert_eq!(ProtocolName::from("dicom").to_string(), "dicom");
    }
}
