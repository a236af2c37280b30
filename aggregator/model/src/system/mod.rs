//! The cluster, its sensors, sites, sinks and health.

pub mod backup;
pub mod capacity;
pub mod captures;
pub mod cluster;
pub mod connectors;
pub mod contacts;
pub mod data_gaps;
pub mod faults;
pub mod members;
pub mod sensors;
pub mod setup;
pub mod sinks;
pub mod sites;
pub mod tokens;
pub mod version;
