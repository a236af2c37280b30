//! A device's changes over time.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
use crate::detection::findings::Involvement;
use crate::members::Time;

/// An entry in a device's history.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = DeviceChanged)]
pub struct ChangeView {
    /// Time of the change.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// Change type: an evidence field such as `class`; `site`, `ip`, `service` or `finding`; or a
    /// user action (`label`, `merge`, `split`).
    pub what: String,
    /// New value.
    pub value: String,
    /// For a finding whose source only reached the device: `answered` or `reached`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub involvement: Option<Involvement>,
    /// Source attribute or finding ID.
    pub source: Option<String>,
    /// Site of the observation.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// User who made the change.
    pub by: Option<String>,
    /// Reason given by the user.
    pub reason: Option<String>,
}
