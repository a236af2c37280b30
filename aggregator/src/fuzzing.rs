//! Entry points for `fuzz/`. Each returns whether a parser accepted the input.

pub use crate::analysis::fuzzing::{documents, packs, phrases, tables};
use crate::history::row;
use crate::store::rollups;

/// ClickHouse rows and rollup files.
#[must_use]
pub fn stored(bytes: &[u8]) -> bool {
    row::decode(&mut { bytes }).is_some() | rollups::fuzzing::decode(bytes)
}
