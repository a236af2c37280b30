//! Row encoding, copy-on-write tables and the digest.
//!
//! ```text
//! row ─► Record bytes ─► snapshot section
//!             └─► keyed hash ─► digest
//! ```

pub mod digest;
pub(super) mod order;
pub(super) mod pages;
pub(crate) mod record;
pub(super) mod section;
pub(super) mod table;
pub(super) mod text;
