//! The cluster, its sensors, sites, sinks and health.

pub mod connectors;
pub mod data_gaps;
pub mod faults;
pub(crate) mod machine_settings;
pub mod metrics;
pub mod secret_review;
pub mod site_health;
