//! Readers for network lists and for ARP and lease tables, and the search for each network's home.
//!
//! ```text
//! file ─► list or addresses ─► intent
//! rollups ─► twins ─► homes ─► intent, a day at a time in `survey`
//! ```

pub mod addresses;
mod expiry;
mod homes;
pub mod list;
mod pasted;
pub mod ports;
pub mod survey;
#[cfg(test)]
mod tests;
mod twins;

/// Rows of one file.
const ROWS_MAX: usize = 200_000;

/// Headings of a site column.
const SITE: &[&str] = &["site", "siteid", "sitename", "easite", "facility"];
