//! Custom fields.

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// A custom field of devices.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CustomField)]
pub struct FieldView {
    /// Name, in lower case with underscores.
    #[serde(skip_deserializing)]
    #[schema(read_only)]
    pub name: String,
    /// `text`, `number`, `date`, `boolean` or `choice`.
    pub r#type: String,
    /// The values of a `choice`.
    #[serde(default)]
    pub choices: Vec<String>,
}
