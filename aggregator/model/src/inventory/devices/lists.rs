//! Requests and answers: devices / lists.

use serde::Serialize;

use crate::ToSchema;

/// An imported equipment list.
#[derive(Debug, Serialize, ToSchema)]
pub struct EquipmentList {
    /// `default`, a given name, `site:SITE` or `site:SITE:NAME`.
    pub name: String,
    /// The site that it was imported for.
    pub site: Option<String>,
    /// Number of entries.
    pub entries: u64,
    /// Number of entries matched to a device.
    pub matched: u64,
    /// Time of the latest import that changed it.
    pub changed_at: String,
    /// Whether that import is still running or was cut off, so that old and new entries are mixed.
    pub incomplete: bool,
}
