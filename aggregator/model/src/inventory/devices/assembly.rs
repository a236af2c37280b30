//! Merges and splits of devices.

use serde::{Deserialize, Serialize};

use crate::ToSchema;
use crate::inventory::devices::DeviceDetail;

/// Devices to merge.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MergeRequest {
    /// ID of the device that represents the merged device.
    pub device: String,
    /// IDs of the devices to merge into `device`, at most 32.
    pub parts: Vec<String>,
    /// Reason for the audit log, at most 1,000 bytes.
    #[schema(example = "Wired and wireless interface of one pump")]
    pub reason: String,
}

/// Members to split from a merged device.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SplitRequest {
    /// IDs of the members to split off. By default those that people merged, or all if there are none.
    #[serde(default)]
    pub parts: Vec<String>,
    /// Reason for the audit log, at most 1,000 bytes.
    pub reason: String,
}

/// A device after a merge or a split.
#[derive(Debug, Serialize, ToSchema)]
pub struct MergedDevice {
    #[serde(flatten)]
    pub device: DeviceDetail,
    /// Signs that the merged devices are different ones.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}
