//! Reads advisories, and the vendor names, product names and version ranges that they give as free text.
//!
//! ```text
//! CSAF file ─► csaf ─► Publication ─► intent
//! NVD, CVE List or OSV file ─► records ─► CveRecord ─► intent
//! stored text ─► company, name, range, scheme ─► exposures
//! ```
//!
//! `wardmesh_common::advisory` is the reader that wrote the rows of apply version 1.

pub(crate) mod company;
mod csaf;
pub(crate) mod entry;
pub(crate) mod identifier;
pub mod letter;
pub(crate) mod likeness;
pub(crate) mod name;
pub mod range;
mod rating;
pub mod records;
pub(crate) mod remedies;
pub(crate) mod resemblance;
pub(crate) mod scheme;
#[cfg(test)]
mod tests;
mod variants;
pub(crate) mod version;
pub(crate) mod vocabulary;
pub(crate) mod words;

pub(crate) use csaf::tenths;
pub use csaf::{Csaf, CsafError, read};
pub use entry::{Coverage, coverage};
pub use rating::Rating;
