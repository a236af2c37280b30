//! Results derived from devices and events, for routes and background tasks alike.
//!
//! Callers pass data that is already filtered by tenant and site. Nothing here does I/O.

pub mod advisories;
#[allow(missing_docs)]
pub mod cmms;
pub mod device_index;
pub mod exposures;
pub mod feeds;
pub mod files;
#[allow(missing_docs)]
pub mod finding_query;
#[allow(missing_docs)]
pub mod findings;
#[allow(missing_docs)]
pub mod flows;
pub mod fuzzing;
pub mod guides;
#[allow(missing_docs)]
pub mod hunts;
pub mod indicators;
#[allow(missing_docs)]
pub mod networks;
pub mod oui_registry;
pub mod recalls;
#[allow(missing_docs)]
pub mod remote_access;
#[allow(missing_docs)]
pub mod risk;
#[allow(missing_docs)]
pub mod rulesets;
pub mod sbom;
#[allow(missing_docs)]
pub mod search;
#[allow(missing_docs)]
pub mod segmentation;
#[allow(missing_docs)]
pub mod summary;
pub mod traffic_rules;
