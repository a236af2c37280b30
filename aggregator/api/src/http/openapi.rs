//! The committed description of this API (OpenAPI 3.1). A test generates it, so the product needs no generator.

use std::collections::HashMap;
use std::sync::LazyLock;

use axum::http::Method;
use serde::Deserialize;
use serde_json::Value;

#[cfg(test)]
mod generate;

#[cfg(test)]
pub(crate) use utoipa::{IntoParams, ToSchema};
#[cfg(not(test))]
pub(crate) use wardmesh_describe::{IntoParams, ToSchema};

pub(crate) static DOCUMENT: &str = include_str!("../../../openapi.json");

/// The query parameters that an operation describes. A request with any other is refused.
#[derive(Default, Deserialize)]
#[serde(from = "Operation")]
pub(super) struct Described {
    pub(super) names: Vec<String>,
    /// The default of `limit`.
    pub(super) limit: Option<usize>,
}

/// The part of the document that requests are checked against.
#[derive(Default, Deserialize)]
struct Document {
    /// By a route's pattern, and then by the method in lower case.
    paths: HashMap<String, HashMap<String, Described>>,
}

#[derive(Deserialize)]
struct Operation {
    #[serde(default)]
    parameters: Vec<Parameter>,
}

#[derive(Deserialize)]
struct Parameter {
    name: String,
    #[serde(rename = "in")]
    location: String,
    #[serde(default)]
    schema: Schema,
}

#[derive(Default, Deserialize)]
struct Schema {
    #[serde(default)]
    default: Value,
}

impl From<Operation> for Described {
    fn from(operation: Operation) -> Self {
        let mut described = Self::default();
        for parameter in operation.parameters.into_iter().filter(|one| one.location == "query") {
            if parameter.name == "limit" {
                described.limit = parameter.schema.default.as_u64().map(|limit| limit as usize);
            }
            described.names.push(parameter.name);
        }
        described
    }
}

impl Described {
    /// Looks an operation up by its route's pattern.
    pub(super) fn of(method: &Method, route: &str) -> Option<&'static Self> {
        static PARSED: LazyLock<Document> =
            LazyLock::new(|| serde_json::from_str(DOCUMENT).unwrap_or_default());
        let method = if method == Method::HEAD { "GET" } else { method.as_str() };
        let found =
            PARSED.paths.get(route)?.iter().find(|(own, _)| own.eq_ignore_ascii_case(method));
        found.map(|(_, described)| described)
    }
}
