//! Imported equipment lists.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
use crate::members::Time;

/// An imported equipment list.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct EquipmentList {
    /// `default`, a given name, `site:SITE` or `site:SITE:NAME`.
    pub name: String,
    /// The site that it was imported for.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// Number of entries.
    pub entries: u64,
    /// Number of entries matched to a device.
    pub matched: u64,
    /// Time of the latest import that changed it.
    #[schema(value_type = String, format = DateTime)]
    pub changed_at: Time,
    /// Whether that import is still running or was cut off, so that old and new entries are mixed.
    #[serde(default)]
    #[schema(required = true)]
    pub incomplete: bool,
}
