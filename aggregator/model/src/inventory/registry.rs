//! The import of the IEEE's registry of MAC addresses.

use serde::Serialize;

use crate::ToSchema;
use crate::tables::TableLayout;

/// Result of an OUI registry import.
#[derive(Debug, Serialize, ToSchema)]
pub struct Registered {
    /// Number of OUI assignments in the file.
    pub blocks: usize,
    /// Number of new or changed assignments.
    pub changed: usize,
    #[serde(flatten)]
    pub layout: TableLayout,
}
