//! Stores advisories, CVE records, KEV, EPSS, SBOMs, recalls and dispositions. Matching them to devices is not replicated.
//!
//! ```text
//! imported file ─► intent ─► table ─► wardmesh_vulnerabilities::exposures
//! ```

pub mod advisories;
pub mod descriptions;
pub mod device_dispositions;
pub mod dispositions;
pub mod epss;
pub mod feeds;
pub mod imports;
pub mod kev;
pub mod publications;
pub mod recalls;
pub mod records;
pub mod sboms;
#[cfg(test)]
mod tests;
