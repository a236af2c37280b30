//! The answers of `/lists`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::ToSchema;
use crate::envelope::{Meta, Page};

/// A kind of row.
#[derive(Deserialize, Serialize, ToSchema)]
pub struct ListKind {
    /// The last segment of its path.
    pub name: String,
    /// The filter of a request without one.
    pub filter: String,
    /// Its default sort keys.
    pub sort: String,
    /// Its default columns.
    pub columns: String,
    /// The names of the fields that people ask for most, in that order.
    pub common: Vec<String>,
    /// Its fields. One of the type `device` also has each field of devices, as in `server.class`.
    pub fields: Vec<ListField>,
}

/// One page of rows.
#[derive(Deserialize, Serialize, ToSchema)]
pub struct ListPage {
    /// Rows on this page, in the order of their groups.
    pub data: Vec<ListRow>,
    /// The query as it was understood, and its totals.
    pub summary: ListSummary,
    /// Pagination details.
    pub page: Page,
    /// Freshness and completeness of the response.
    pub meta: Meta,
}

/// A list's query as it was understood, and its totals.
#[derive(Debug, Default, Deserialize, Serialize, ToSchema)]
pub struct ListSummary {
    /// Number of rows that pass the filter.
    pub total: usize,
    /// The terms in effect, with defaults and translated parameters.
    pub terms: Vec<ListTerm>,
    /// The columns in order.
    pub columns: Vec<ListField>,
    /// The sort keys, as `sort` takes them.
    pub sort: String,
    /// The fields that group the rows.
    pub group: Vec<ListField>,
    /// The 100 largest groups and those on this page, the largest first.
    pub groups: Vec<ListGroup>,
    /// Number of all groups.
    pub group_count: usize,
    /// The time zone of the filter and of the cells.
    pub tz: String,
    /// If no row passes: the filter with typing errors in its words corrected, which some rows pass.
    pub corrected: Option<String>,
    /// The limits of the records behind the rows, in words.
    pub limits: Vec<String>,
    /// The terms that complete `suggest`.
    pub suggestions: Vec<ListSuggestion>,
}

/// A field of a list.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ListField {
    /// Its name in filters, columns, sort keys and groups.
    pub name: String,
    /// Its heading.
    pub label: String,
    /// Such as `text`, `number`, `time` or `device`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Its closed set of values, if it has one.
    pub choices: Vec<String>,
    /// Present and true if another field replaces it. It keeps working.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub superseded: Option<bool>,
}

/// One term of a filter.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ListTerm {
    /// The term as a filter spells it.
    pub text: String,
    /// Its field; `q` for a search.
    pub field: String,
    /// That field's heading.
    pub label: String,
    /// Its condition in words.
    pub words: String,
    /// Whether it excludes rows.
    pub negated: bool,
}

/// The rows that share some values.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ListGroup {
    /// The terms that select these values.
    pub filter: String,
    /// The value of each field in words; empty for none.
    pub words: Vec<String>,
    /// Number of rows.
    pub count: usize,
    /// The sum of their bytes, if the list has that field.
    pub bytes: Option<u64>,
}

/// One row of a list.
#[derive(Debug, Default, Deserialize, Serialize, ToSchema)]
pub struct ListRow {
    /// Its ID.
    pub id: String,
    /// The `filter` of its group; empty without groups.
    pub group: String,
    /// The values of each column, and of the fields in `group` and `with`.
    #[schema(value_type = Object)]
    pub values: BTreeMap<String, Vec<Value>>,
    /// The same as people read them.
    pub cells: BTreeMap<String, Vec<String>>,
    /// The IDs of the devices in each column of the type `device`.
    pub devices: BTreeMap<String, Vec<String>>,
    /// With `nested`, the finding as `/findings?max_linked=64` has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    pub finding: Option<Value>,
}

/// A completion of a typed text.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ListSuggestion {
    /// A whole term, or the start of one.
    pub text: String,
    /// Its field's heading.
    pub label: String,
    /// Its condition in words; empty for the start of a term.
    pub words: String,
    /// Number of the selected rows that pass it; null for the start of a term.
    pub count: Option<usize>,
}
