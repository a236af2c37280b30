//! Length limits of stored text.

/// Bytes of a name, version or reason that are kept.
pub const TEXT_LENGTH_MAX: usize = 128;

/// Bytes of a reason that are kept: a paragraph.
pub const REASON_LENGTH_MAX: usize = 1_000;

/// The part of a text that is kept.
pub(in crate::state) fn clipped(text: &str) -> &str {
    clipped_to(text, TEXT_LENGTH_MAX)
}

/// The first bytes of a text, whole characters.
pub(in crate::state) fn clipped_to(text: &str, length_max: usize) -> &str {
    text.get(..text.floor_char_boundary(length_max)).unwrap_or_default()
}
