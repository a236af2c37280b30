//! Stores advisories, KEV, EPSS, SBOMs, recalls and dispositions. Matching them to devices is not replicated.
//!
//! ```text
//! imported file ─► intent ─► table ─► wardmesh_analysis::exposures
//! ```

pub mod advisories;
pub mod device_dispositions;
pub mod dispositions;
pub mod epss;
pub mod feeds;
pub mod kev;
pub mod publications;
pub mod recalls;
pub mod sboms;
