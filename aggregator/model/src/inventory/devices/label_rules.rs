//! Rules that label the devices which match a filter.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::ToSchema;

/// Labels for the devices that meet all of its conditions, now or later. A device's own label outranks them.
#[derive(Debug, Default, Deserialize, Serialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = LabelRule)]
pub struct RuleView {
    /// Rule name.
    #[serde(skip_deserializing)]
    #[schema(read_only)]
    pub name: String,
    /// Condition: the site where the device was last seen.
    pub site: Option<String>,
    /// Condition: a subnet, such as `10.20.2.0/24`.
    pub subnet: Option<String>,
    /// Condition: a VLAN ID.
    pub vlan: Option<u16>,
    /// Condition: a device class.
    pub class: Option<String>,
    /// Owner to give.
    pub owner: Option<String>,
    /// Location to give.
    pub location: Option<String>,
    /// Care area to give.
    pub care_area: Option<String>,
    /// Tags to give.
    pub tags: Vec<String>,
    /// Values of custom fields to give.
    #[schema(value_type = Object)]
    pub fields: BTreeMap<String, Value>,
}
