//! Recalls.

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// An FDA device recall.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Recall)]
pub struct RecallView {
    /// FDA recall number.
    pub id: String,
    /// Recall class, from 1 (most severe) to 3. Only enforcement reports have it.
    pub class: Option<u8>,
    /// Status as published.
    pub status: String,
    /// False once the recall is completed or terminated.
    pub open: bool,
    /// Date on which the firm began the recall.
    pub initiated_on: String,
    /// Recalling firm.
    pub firm: String,
    /// Product description.
    pub product: String,
    /// Affected lots, serial numbers or versions. They are not matched: check each unit.
    pub units: String,
    /// Reason for the recall.
    pub reason: String,
    /// Action that the firm asks for.
    pub action: String,
    /// Number of devices and CMMS entries of the product.
    pub devices: usize,
}

/// The result of a recall import.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct RecallsImported {
    /// Number of records added or updated.
    pub imported: usize,
    /// Number of records that cannot be matched.
    pub skipped: usize,
    /// Reasons for the first 100 skipped records.
    pub reasons: Vec<String>,
    /// Number of records on all pages of the query, if the response states it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub total: Option<u64>,
}
