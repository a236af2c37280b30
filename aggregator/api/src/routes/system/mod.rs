//! The cluster, its sensors, sites, sinks and health.

pub(crate) mod backup;
pub(crate) mod capacity;
pub(crate) mod captures;
pub(crate) mod cluster;
pub(crate) mod connectors;
pub(crate) mod contacts;
pub(crate) mod faults;
pub(crate) mod members;
pub(crate) mod probes;
pub(crate) mod sensors;
pub(crate) mod setup;
pub(crate) mod sinks;
pub(crate) mod sites;
pub(crate) mod stream;
pub(crate) mod tokens;
pub(crate) mod version;
