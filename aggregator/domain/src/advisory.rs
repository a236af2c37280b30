//! The contents of KEV and EPSS files, vendor names and the version ranges of stored advisories. No I/O.
//!
//! [`Maker`] compares vendor names, and [`Versions`] tells whether a range follows a known notation.

mod document;
mod exploited;
mod likelihood;
mod makers;
mod range;
#[cfg(test)]
mod tests;
mod version;
mod words;

pub use document::Document;
pub use exploited::KnownExploited;
pub use likelihood::{Scored, cve};
pub use makers::Maker;
pub use range::Versions;
