//! Finds what is wrong with a device: it matches advisories, SBOMs, recalls and scanners' results, and scores the risk.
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
//! An [`exposures::Catalogue`] is a tenant's compiled advisories. An [`exposures::Matcher`] assesses one device, and a [`risk::Risk`] scores it.
//!
//! This crate computes from the values that it is given. It does no I/O, reads no clock and does not know the caller.
//! Nothing here is replicated, so it can improve without a new apply version.
//!
//! # Example
//!
//! A version that a range does not clearly hold or exclude stays undecided:
//!
//! ```
//! use wardmesh_vulnerabilities::advisories::range::{Membership, Range};
//!
//! let affected = Range::read("prior to 2.6.1");
//! assert!(matches!(affected.contains("2.5"), Membership::Inside));
//! assert!(matches!(affected.contains("2.6.1"), Membership::Outside));
//! assert!(matches!(affected.contains("Aurora"), Membership::Undecided(_)));
//! ```

pub mod advisories;
pub mod exposures;
pub mod feeds;
pub mod recalls;
pub mod risk;
pub mod sbom;
pub mod scans;
