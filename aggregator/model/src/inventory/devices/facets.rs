//! The values that filter the device list.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// Counts of the devices that pass the filters.
#[derive(Default, Deserialize, Serialize, ToSchema)]
pub struct DeviceFacets {
    /// Number of devices.
    pub total: usize,
    /// Number of devices first seen in the last 24 hours.
    pub new: usize,
    /// Number of devices whose operating system is past its end of life.
    pub end_of_life: usize,
    /// The values of each requested attribute.
    pub facets: BTreeMap<String, DeviceFacet>,
}

/// The values of one attribute.
#[derive(Deserialize, Serialize, ToSchema)]
pub struct DeviceFacet {
    /// The most frequent values.
    pub values: Vec<DeviceFacetValue>,
    /// Number of values beyond `limit`.
    pub more: usize,
}

/// The devices that share a value.
#[derive(Deserialize, Serialize, ToSchema)]
pub struct DeviceFacetValue {
    /// The value; null for devices without one.
    pub value: Option<String>,
    /// Number of devices.
    pub count: u64,
    /// Highest risk score among them.
    pub max_risk: u8,
}
