//! The cluster, its sensors, sites, sinks and health.

pub mod certs;
pub mod cluster;
pub(crate) mod connectors;
pub(crate) mod contacts;
pub mod debug;
pub mod doctor;
pub mod sensors;
pub(crate) mod sinks;
pub mod sites;
pub mod snapshot;
pub mod status;
pub mod tokens;
pub mod top;
