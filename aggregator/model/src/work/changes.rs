//! Changes that can be undone.

use serde::{Deserialize, Serialize};

use crate::ToSchema;
use crate::members::Time;

/// A change of labels or findings.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = RecentChange)]
pub struct ChangeView {
    /// The applied index that the change's response had in its header.
    pub id: u64,
    /// What it changed.
    pub summary: String,
    /// Author.
    pub by: String,
    /// Time.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// Whether it was undone.
    pub undone: bool,
    /// Values that the undo kept, because they had been changed again.
    pub kept: u32,
}
