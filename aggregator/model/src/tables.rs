//! The layout that every import of a table reports.

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// A record of how a table was read.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct TableLayout {
    /// The columns that were used.
    pub columns: Vec<TableColumn>,
    /// Headings of the columns that were not used.
    pub ignored_columns: Vec<String>,
    /// Skipped lines and assumptions about the file.
    pub remarks: Vec<String>,
}

/// A column and the field that it fills.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct TableColumn {
    /// Field name.
    pub field: String,
    /// Heading in the file.
    pub heading: String,
}

/// What helps to name a column that a table lacks.
#[derive(Clone, Debug, Default, Deserialize, Serialize, ToSchema)]
pub struct MissingColumn {
    /// The headings that the table has, up to 500.
    pub headings: Vec<String>,
    /// The field for which an earlier file had a column. Null if no column identifies the rows.
    pub field: Option<String>,
}
