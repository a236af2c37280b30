//! Changes to the labels of one device or many.

use serde::{Deserialize, Serialize};

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::{Categories, Criticalities, LifecycleLabels};
use crate::members::{Change, given};

/// Manual labels as a JSON merge patch (RFC 7396): omitted fields are unchanged and `null` removes
/// a label. Each label is at most 256 bytes.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DeviceChange {
    /// Display name.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>, example = "Pump 7, bed 3")]
    pub name: Change<String>,
    /// Responsible person or department.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>, example = "biomed")]
    pub owner: Change<String>,
    /// Physical location.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>, example = "ward 7, room 12")]
    pub location: Change<String>,
    /// Clinical care area.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>, example = "intensive care")]
    pub care_area: Change<String>,
    /// Assigned criticality: `low`, `medium`, `high` or `critical`.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<Criticalities>, inline)]
    pub criticality: Change<String>,
    /// Whether the device is labelled as life-support equipment.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<bool>)]
    pub life_support: Change<bool>,
    /// Device class, overriding automatic classification.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>, example = "infusion-pump")]
    pub class: Change<String>,
    /// Manufacturer.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    pub vendor: Change<String>,
    /// Model name.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    pub model: Change<String>,
    /// Serial number.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    pub serial: Change<String>,
    /// Category: `medical`, `it`, `network`, `building` or `personal`. Requires apply version 2.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<Categories>, inline)]
    pub category: Change<String>,
    /// Operating system.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    pub os: Change<String>,
    /// Firmware version.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    pub firmware: Change<String>,
    /// Hospital asset tag.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    pub asset_tag: Change<String>,
    /// Lifecycle stage; `null` resets to `discovered`.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<LifecycleLabels>, inline)]
    pub lifecycle: Change<String>,
    /// Reason for the audit log, at most 1,000 bytes. Do not include patient names.
    #[serde(default)]
    pub reason: String,
}

/// Labels for several devices.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BulkLabels {
    /// Device IDs. Without them, the query's filters select the devices.
    pub ids: Option<Vec<String>>,
    /// Fail unless this many devices are selected.
    pub expected: Option<usize>,
    /// The labels, except `name`, `serial`, `asset_tag` and `category`.
    pub labels: DeviceChange,
}

/// The result of labelling several devices.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct Labelled {
    /// Number of selected devices.
    pub devices: usize,
}
