//! Reads advisories, and the vendor names, product names and version ranges that they give as free text.
//!
//! ```text
//! CSAF file ─► csaf ─► Publication ─► intent
//! stored text ─► company, name, range ─► exposures
//! ```
//!
//! `wardmesh_common::advisory` is the reader that wrote the rows of apply version 1.

pub(crate) mod company;
mod csaf;
pub(crate) mod entry;
pub(crate) mod identifier;
pub(crate) mod likeness;
pub(crate) mod name;
#[doc(hidden)]
pub mod range;
#[cfg(test)]
mod tests;
mod variants;
pub(crate) mod version;
mod vocabulary;
pub(crate) mod words;

pub(crate) use csaf::tenths;
pub use csaf::{CsafError, read};
pub use entry::{Coverage, coverage};
