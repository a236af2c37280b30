//! The subcommands, one module each. `crate::cli` registers them.
//!
//! A command parses its `Args`, calls the cluster through `crate::api`, and prints through `crate::output`.

pub(crate) mod activity;
pub mod advisories;
#[cfg(feature = "sensor")]
pub(crate) mod analyze;
pub mod audit;
pub mod certs;
pub mod cluster;
pub(crate) mod connectors;
pub(crate) mod contacts;
pub mod credentials;
pub mod debug;
pub mod demo;
pub(crate) mod detection;
pub mod devices;
pub mod doctor;
pub(crate) mod drills;
pub mod events;
pub(crate) mod exceptions;
pub mod exposures;
pub(crate) mod fields;
pub mod findings;
pub mod flows;
pub(crate) mod groups;
pub(crate) mod guides;
pub mod hunts;
pub(crate) mod login;
pub mod manual;
pub(crate) mod models;
pub(crate) mod networks;
pub mod packs;
pub(crate) mod patches;
pub(crate) mod people;
pub mod policies;
mod prelude;
pub(crate) mod recalls;
pub(crate) mod remote_access;
pub(crate) mod report;
pub(crate) mod risks;
pub(crate) mod sboms;
pub(crate) mod scans;
pub mod sensors;
#[cfg(feature = "sensor")]
pub(crate) mod serve;
pub(crate) mod sinks;
pub mod sites;
pub mod snapshot;
pub mod status;
pub mod suppressions;
pub mod tokens;
pub mod top;
pub(crate) mod undo;
pub(crate) mod utilisation;
pub(crate) mod views;
pub(crate) mod work;
