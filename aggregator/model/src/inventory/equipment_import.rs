//! The result of importing an equipment list.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::DeviceId;

use crate::ToSchema;
use crate::members::is_zero;
use crate::sets::RowStatus;
use crate::tables::TableLayout;

/// Result of a CMMS inventory import.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ImportView {
    /// Whether this was a dry run that changed nothing.
    pub dry_run: bool,
    /// Name of the list.
    pub list: String,
    /// Number of rows matched to a device.
    pub matched: usize,
    /// Number of rows with no matching device.
    pub unmatched: usize,
    /// Number of rejected rows.
    pub refused: usize,
    /// Number of rows with remarks.
    pub remarked: usize,
    /// Number of new entries.
    pub added: usize,
    /// Number of entries with changed values.
    pub updated: usize,
    /// Number of entries that already had these values.
    pub unchanged: usize,
    /// Number of rows whose tags or custom fields changed.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub annotated: usize,
    /// In a dry run: the import would stop without `allow_removals`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_allow_removals: bool,
    /// Number of entries that are not in the file and are removed from the list.
    pub removed: usize,
    /// Asset tag, serial number or MAC address of each removed entry.
    pub removed_entries: Vec<String>,
    #[serde(flatten)]
    pub layout: TableLayout,
    /// The most frequent statuses that are not among the usual ones, if there are any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub statuses: Vec<UsageView>,
    /// The most frequent descriptions that suggest no class, if there are any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub descriptions: Vec<UsageView>,
    /// Result for each row.
    pub rows: Vec<RowView>,
}

/// A status or description in a list, and its meaning.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = ListedText)]
pub struct UsageView {
    /// The text in the file.
    pub text: String,
    /// Number of rows with this text.
    pub rows: usize,
    /// The meaning that `status` or `class` has given it, in this import or an earlier one.
    pub meaning: Option<String>,
}

/// Import result for one row.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = ImportedRow)]
pub struct RowView {
    /// Line in the file, counted from 1.
    pub line: u64,
    /// Result: `matched`, `unmatched` (no such device was observed) or `refused`.
    #[schema(value_type = String, example = "matched")]
    pub status: RowStatus,
    /// Identifier that matched: `serial`, `asset_tag`, `mac`, `hostname` or `ip`.
    pub matched_by: Option<String>,
    /// ID of the matched device.
    #[schema(value_type = Option<String>)]
    pub device: Option<DeviceId>,
    /// Reasons for rejecting the row.
    pub errors: Vec<String>,
    /// Ignored cells and doubts, if there are any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remarks: Vec<String>,
}
