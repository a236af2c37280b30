//! Recognises compressed files and archives by their first bytes.

/// The start of a file that shows its packing. A tar header takes 512 bytes.
pub(crate) const HEAD_BYTES: u64 = 512;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Packing {
    Gzip,
    /// Includes Excel workbooks.
    Zip,
    Xz,
    Tar,
}

impl Packing {
    pub(crate) fn of(head: &[u8]) -> Option<Self> {
        match head {
            [0x1f, 0x8b, ..] => Some(Self::Gzip),
            [b'P', b'K', 3, 4, ..] => Some(Self::Zip),
            [0xfd, b'7', b'z', b'X', b'Z', ..] => Some(Self::Xz),
            _ => (head.get(257..262) == Some(b"ustar")).then_some(Self::Tar),
        }
    }
}

/// Whether an import may unpack a file to more than its length. The members of a tar archive can be compressed.
#[doc(hidden)]
pub fn may_expand(file: &[u8]) -> bool {
    Packing::of(file).is_some()
}
