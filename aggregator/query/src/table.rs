//! The column mappings and the report that all imports of tables share.

use wardmesh_files::{Choices, Layout};
use wardmesh_model::tables::{TableColumn, TableLayout};

use crate::Error;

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

pub fn table_layout(Layout { columns, ignored_columns, remarks }: Layout) -> TableLayout {
    let columns =
        columns.into_iter().map(|(field, heading)| TableColumn { field, heading }).collect();
    TableLayout { columns, ignored_columns, remarks }
}
