//! Removal of devices.

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// A network whose devices are to be removed.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DeviceRemoval {
    /// Site ID.
    #[schema(example = "north")]
    pub site: String,
    /// The network, in CIDR notation.
    #[schema(example = "10.99.0.0/16")]
    pub subnet: String,
    /// Only count the devices.
    #[serde(default)]
    pub dry_run: bool,
    /// Reason for the audit log.
    #[serde(default)]
    pub reason: String,
}

/// The devices of the network.
#[derive(Debug, Serialize, ToSchema)]
pub struct RemovedDevices {
    /// Number of devices that were removed, or would be.
    pub removed: usize,
    /// Number of routers, fixed-function devices, and those that were labelled, listed or also seen elsewhere.
    pub kept: usize,
}
