//! The parameters and response members that all imports of tables share.

use serde::Serialize;
use utoipa::{IntoParams, ToSchema};
use wardmesh_analysis::files::{Choices, Layout};

use super::parameters::Parameters;
use super::problem::Problem;

/// Instructions for reading a table.
#[derive(Debug, IntoParams)]
#[into_params(parameter_in = Query)]
#[allow(dead_code, reason = "only describes the parameters")]
pub(crate) struct TableParameters {
    /// `FIELD=HEADING` reads a field from this column. `FIELD=` leaves the field out.
    column: Option<Vec<String>>,
    /// The worksheet to read, if several have the required columns.
    sheet: Option<String>,
}

impl TableParameters {
    pub(crate) fn read(parameters: &Parameters<'_>) -> Result<Choices, Problem> {
        choices(parameters.all("column"), parameters.read("sheet")?)
    }
}

/// Reads column mappings of the form `FIELD=HEADING`.
pub(crate) fn choices<'a>(
    columns: impl Iterator<Item = &'a str>,
    worksheet: Option<String>,
) -> Result<Choices, Problem> {
    let columns = columns.map(|text| match text.split_once('=') {
        Some((field, heading)) => Ok((field.trim().to_owned(), heading.trim().to_owned())),
        None => Err(Problem::parameter("column", format!("'{text:.80}' must be FIELD=HEADING"))),
    });
    Ok(Choices { columns: columns.collect::<Result<_, _>>()?, worksheet })
}

/// A record of how a table was read.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct TableLayout {
    /// The columns that were used.
    columns: Vec<TableColumn>,
    /// Headings of the columns that were not used.
    pub(crate) ignored_columns: Vec<String>,
    /// Skipped lines and assumptions about the file.
    pub(crate) remarks: Vec<String>,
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
