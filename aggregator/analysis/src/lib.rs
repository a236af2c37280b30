//! Imports, and results derived from devices and events: exposures, risk, search and segmentation.
//!
//! ```text
//! imported file ─► files ─► advisories, sbom, scans, cmms, indicators, networks ─► intent
//! state, rollups ─► exposures, risk, search, flows, segmentation ─► a response, or alerts for a leader task
//! ```
//!
//! Callers pass data that is already filtered by tenant and site. This crate opens no file or socket and reads no clock.
//! Nothing here is replicated, so it can improve without a new apply version.
//!
//! # Vulnerability matching
//!
//! ```text
//! feeds ─► advisories/records ─► filter ─► replicated state ─► catalogue ─┐
//!                (in the CLI, by the watch list)                          ├─► part ─► assessment ─► survey, risk
//! banners, labels, CMMS, SBOMs ─► software ───────────────────────────────┘
//! ```
//!
//! The CLI streams and filters bulk feeds, so only wanted records reach the Raft log and no publisher learns the inventory.
//! The rest is derived in `exposures/`:
//!
//! | Module | Responsibility |
//! |---|---|
//! | `software` | A device's firmware, operating system, servers, toolkits and components |
//! | `stated`, `recorded` | Matching against CSAF and VEX, and against CVE records |
//! | `products` | The candidates and links that give a model further names (docs/develop/inventory-internals.md#product-candidates) |
//! | `part` | The hits of one software, shared by all its devices. A hit keeps only its rank; its reason is evaluated again when shown |
//! | `coverage`, `reach`, `priority` | Unchecked software; attack vectors and offered services; the rank |
//! | `survey` | Groups of devices with equal results. A page merges their sorted hits, so the pairs of device and CVE are never all in memory |
//!
//! # Example
//!
//! An importer is a function from bytes to values. It reports what it leaves out:
//!
//! ```
//! use wardmesh_analysis::indicators::IndicatorList;
//!
//! let mut list = IndicatorList::default();
//! list.add_file(b"192.0.2.7\nevil[.]example\n")?;
//! assert_eq!(list.values(), ["192.0.2.7", "evil.example"]);
//! assert!(list.add("not an indicator").is_err());
//! # Ok::<(), String>(())
//! ```

pub mod advisories;
pub mod annotations;
pub mod behaviours;
pub mod cmms;
pub mod device_journal;
pub mod exposures;
pub mod feeds;
pub mod files;
pub mod findings;
pub mod flows;
#[cfg(any(test, feature = "testkit"))]
pub mod fuzzing;
pub mod guides;
mod host_kinds;
pub mod hunts;
pub mod identity;
pub mod in_effect;
pub mod indicators;
pub mod lists;
pub mod local_time;
pub mod networks;
pub mod oui_registry;
pub mod questions;
pub mod recalls;
pub mod remote_access;
pub mod risk;
pub mod rulesets;
pub mod sbom;
pub mod scans;
pub mod search;
pub mod segmentation;
pub mod summary;
pub mod utilisation;
#[cfg(test)]
mod ward;
pub mod work;
