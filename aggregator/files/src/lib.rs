//! The reader behind every import: text in any usual encoding, JSON, XML, CSV and Excel workbooks.
//!
//! ```text
//! bytes ─► encoding or workbook ─► rows ─► header ─► sheet
//! a file of any length ─► stream ─► elements, or a sheet in pieces
//! ```
//!
//! A [`Sheet`] is a table with a header, [`Elements`] streams XML, and [`Faults`] names a file's bad lines.
//! Each limit is checked before the memory that it protects is allocated. Nothing here knows what a device is.
//!
//! # Example
//!
//! A file reads the same in whichever encoding it was saved:
//!
//! ```
//! let utf16 = b"\xff\xfe[\x001\x00]\x00";
//! assert_eq!(wardmesh_files::json::<Vec<u8>>(utf16).unwrap(), [1]);
//! ```

mod cells;
mod elements;
mod encoding;
mod header;
mod json;
mod notation;
mod packing;
mod rows;
mod sheet;
mod stream;
#[cfg(test)]
mod tests;
mod workbook;
mod xml;

pub use cells::{boolean, day_of, days, is_blank, mac, plain};
pub use elements::{Element, Elements};
pub use encoding::text;
pub use header::Choices;
pub use header::Headings;
pub use json::{json, json_text};
pub use notation::Notation;
pub use packing::may_expand;
pub use packing::{HEAD_BYTES, Packing};
pub use rows::Row;
pub use sheet::Layout;
pub use sheet::{Faults, Sheet};
pub use stream::{Content, Stream, with_content};
pub use xml::xml;

/// Bytes of a file, before and after decompression.
pub const FILE_BYTES_MAX: usize = 50 << 20;

/// Bytes of a file that is read as a stream, before and after decompression.
pub const STREAM_BYTES_MAX: u64 = 2 << 30;

/// The lines of a text, which may end in LF, CR LF, CR, or the CR CR LF of a terminal's log.
pub fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines().flat_map(|line| line.trim_end_matches('\r').split('\r'))
}

/// The reason why a file cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FileError {
    /// The file or its decompressed content exceeds [`FILE_BYTES_MAX`].
    #[error("the content exceeds the limit of {} MiB ({FILE_BYTES_MAX} bytes)", FILE_BYTES_MAX >> 20)]
    TooLarge,
    /// The file is malformed or exceeds a limit on its structure.
    #[error("{0}")]
    Invalid(String),
}

impl FileError {
    pub fn invalid(reason: impl Into<String>) -> Self {
        Self::Invalid(reason.into())
    }
}

/// The line, counted from 1, that holds the byte at `offset`.
fn line_at(bytes: &[u8], offset: usize) -> usize {
    memchr::memchr_iter(b'\n', bytes.get(..offset).unwrap_or(bytes)).count() + 1
}
