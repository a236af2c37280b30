//! Counts of devices.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// The devices that share some values.
#[derive(Deserialize, Serialize, ToSchema)]
pub struct DeviceCount {
    /// The value of each `by` attribute; null for devices without one.
    pub values: BTreeMap<String, Option<String>>,
    /// Number of devices.
    pub count: u64,
    /// Those of them that are listed and may also be among the seen ones. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub listed_twice: Option<u64>,
    /// Highest risk score among them.
    pub max_risk: u8,
}
