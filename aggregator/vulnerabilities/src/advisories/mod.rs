//! Reads advisories, and the vendor names, product names and version ranges that they give as free text.
//!
//! ```text
//! CSAF file ─► csaf ─► Publication ─► intent
//! NVD, CVE List or OSV file ─► records ─► CveRecord ─► intent
//! stored text ─► company, name, range, scheme ─► exposures
//! ```
//!
//! `wardmesh_domain::advisory` is the reader that wrote the rows of apply version 1.

pub(crate) mod company;
mod csaf;
pub mod entry;
pub mod identifier;
pub mod letter;
pub mod likeness;
pub mod name;
pub mod range;
mod rating;
pub mod records;
pub mod remedies;
pub mod resemblance;
pub mod scheme;
#[cfg(test)]
mod tests;
mod variants;
pub(crate) mod vocabulary;

pub(crate) use csaf::tenths;
pub use csaf::{Csaf, CsafError, read};
pub use entry::{Coverage, coverage};
pub use rating::Rating;
