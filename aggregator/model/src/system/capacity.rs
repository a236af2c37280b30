//! How full the tables are.

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// The fill of the cluster's bounded tables.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct Capacity {
    /// One entry for each table.
    pub tables: Vec<TableUsage>,
}

/// The fill of one table.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct TableUsage {
    /// The table's contents, such as `findings`.
    pub name: String,
    /// Entries that count towards the limit.
    pub used: usize,
    /// The limit.
    pub limit: usize,
    /// Whether at least 90% is used.
    pub low: bool,
}
