//! The parameters that all imports of tables share.

use wardmesh_files::Choices;

use super::problem::Problem;
use crate::http::openapi::IntoParams;
use crate::query::parameters::Parameters;
use crate::query::table::choices;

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
        Ok(choices(parameters.all("column"), parameters.read("sheet")?)?)
    }
}
