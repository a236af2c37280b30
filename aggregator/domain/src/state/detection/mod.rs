//! Findings, baselines and health checks.
//!
//! ```text
//! signals, sweeps, leader tasks ─► alerts or correlate's rules ─► raise ─► findings ─► change feed
//! ```

mod accumulate;
pub mod alerts;
pub mod announced;
pub(super) mod baseline;
pub(super) mod campaigns;
mod capacity;
pub mod changes;
pub(super) mod classified;
pub(super) mod context;
pub mod deviations;
pub(super) mod disk_space;
#[allow(missing_docs)]
pub mod exceptions;
#[allow(missing_docs)]
pub mod expectations;
pub mod finding_devices;
pub mod findings;
pub mod first_seen;
#[allow(missing_docs)]
pub mod handling;
pub mod hunts;
pub mod incident_title;
mod independence;
#[allow(missing_docs)]
pub mod indicator_hits;
#[doc(hidden)]
#[allow(missing_docs)]
pub mod indicator_terms;
pub(super) mod intrusions;
pub mod learning;
#[allow(missing_docs)]
pub mod notes;
#[allow(missing_docs)]
pub mod notices;
mod outage_findings;
pub mod outages;
#[allow(missing_docs)]
pub mod packet_links;
pub mod peer_groups;
pub(super) mod raise;
pub mod retired_nodes;
pub(super) mod routine;
pub mod settings;
pub mod sinks;
mod site_part;
mod spells;
#[allow(missing_docs)]
pub mod steps;
pub(super) mod store;
#[allow(missing_docs)]
pub mod suppression_terms;
pub mod suppressions;
#[allow(missing_docs)]
pub mod undo;
pub(super) mod update;
#[allow(missing_docs)]
pub mod usage;
pub(super) mod v1;
#[allow(missing_docs)]
pub mod views;
#[allow(missing_docs)]
pub mod work;
