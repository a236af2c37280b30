//! Results derived from devices and events, for routes and background tasks alike.
//!
//! Callers pass data that is already filtered by tenant and site. Nothing here does I/O.

pub mod advisories;
pub mod classify;
pub(crate) mod cmms;
pub mod exposures;
pub mod feeds;
pub mod files;
pub(crate) mod finding_query;
pub(crate) mod findings;
pub(crate) mod flows;
pub(crate) mod fuzzing;
pub(crate) mod hunts;
pub mod indicators;
pub(crate) mod networks;
pub mod profiling;
pub(crate) mod recalls;
pub(crate) mod registry;
pub(crate) mod remote_access;
pub(crate) mod risk;
pub(crate) mod rulesets;
pub(crate) mod sbom;
pub(crate) mod search;
pub(crate) mod segmentation;
pub(crate) mod summary;
pub(crate) mod traffic_rules;
