//! Findings, baselines and health checks.
//!
//! ```text
//! signals, sweeps, leader tasks ─► alerts or correlate's rules ─► raise ─► findings ─► change feed
//! ```

mod accumulate;
mod actors;
pub mod alerts;
pub mod announced;
pub mod baseline;
pub(super) mod campaigns;
mod capacity;
pub mod changes;
pub(super) mod classified;
pub(super) mod context;
pub mod deviations;
pub mod disk_space;
mod duplicates;
pub mod exceptions;
pub mod expectations;
pub mod finding_devices;
pub mod findings;
pub mod first_seen;
pub mod handling;
pub mod hunts;
pub mod incident_title;
pub mod indicator_hits;
pub mod indicator_terms;
pub(super) mod intrusions;
pub mod learning;
pub mod notes;
pub mod notices;
mod outage_findings;
pub mod outages;
pub mod packet_links;
mod paths;
pub mod peer_groups;
pub(super) mod raise;
mod reach;
pub mod retired_nodes;
pub mod routine;
pub mod settings;
pub mod sinks;
mod site_part;
mod spells;
pub mod steps;
pub(super) mod store;
pub mod suppression_terms;
pub mod suppressions;
pub mod triaged;
pub mod undo;
pub(super) mod update;
pub mod usage;
pub mod v1;
mod v6;
pub mod views;
pub mod work;
