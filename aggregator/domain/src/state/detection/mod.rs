//! Findings, baselines and health checks.

mod accumulate;
pub mod alerts;
pub mod announced;
pub(super) mod baseline;
pub(super) mod campaigns;
mod capacity;
pub mod changes;
pub(super) mod classified;
pub(super) mod context;
pub mod findings;
pub mod firsts;
pub mod hunts;
pub mod incidents;
#[allow(missing_docs)]
pub mod indicator_hits;
pub mod kinds;
pub mod members;
pub mod news;
#[allow(missing_docs)]
pub mod notes;
pub mod outages;
pub(super) mod raise;
pub mod retired;
pub(super) mod room;
pub(super) mod routine;
pub mod searches;
pub mod settings;
pub mod sinks;
mod site_part;
pub(super) mod store;
pub mod suppressions;
pub(super) mod update;
#[allow(missing_docs)]
pub mod usage;
mod v1;
