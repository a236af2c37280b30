//! The column mappings and the report that all imports of tables share.

use serde::Serialize;
use wardmesh_files::{Choices, Layout};

use crate::{Error, ToSchema};

/// Reads column mappings of the form `FIELD=HEADING`.
pub fn choices<'a>(
    columns: impl Iterator<Item = &'a str>,
    worksheet: Option<String>,
) -> Result<Choices, Error> {
    let columns = columns.map(|text| match text.split_once('=') {
        Some((field, heading)) => Ok((field.trim().to_owned(), heading.trim().to_owned())),
        None => Err(Error::parameter("column", format!("'{text:.80}' must be FIELD=HEADING"))),
    });
    Ok(Choices { columns: columns.collect::<Result<_, _>>()?, worksheet })
}

/// A record of how a table was read.
#[derive(Debug, Serialize, ToSchema)]
pub struct TableLayout {
    /// The columns that were used.
    columns: Vec<TableColumn>,
    /// Headings of the columns that were not used.
    pub(crate) ignored_columns: Vec<String>,
    /// Skipped lines and assumptions about the file.
    pub remarks: Vec<String>,
}

/// A column and the field that it fills.
#[derive(Debug, Serialize, ToSchema)]
struct TableColumn {
    /// Field name.
    field: String,
    /// Heading in the file.
    heading: String,
}

impl From<Layout> for TableLayout {
    fn from(Layout { columns, ignored_columns, remarks }: Layout) -> Self {
        let columns =
            columns.into_iter().map(|(field, heading)| TableColumn { field, heading }).collect();
        Self { columns, ignored_columns, remarks }
    }
}
