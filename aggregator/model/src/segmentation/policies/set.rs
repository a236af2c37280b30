//! A policy that a person writes.

use serde::Deserialize;
use serde_json::Value;
use wardmesh_domain::state::resources::segmentation::Definition;

use crate::ToSchema;

/// A segmentation policy to set, from one of `mud`, `definition` and `file`. It needs at least one of
/// `class`, `vendor` and `model`, here or in the definition, or a binding of `role:covered`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPolicy {
    /// Device class that the policy applies to.
    #[schema(example = "infusion-pump")]
    pub class: Option<String>,
    /// Vendor that the policy applies to.
    pub vendor: Option<String>,
    /// Model that the policy applies to.
    pub model: Option<String>,
    /// A Manufacturer Usage Description (MUD, RFC 8520).
    #[schema(value_type = Option<Object>)]
    pub mud: Option<Value>,
    /// Entries and bindings, as a policy returns them.
    #[schema(value_type = Option<Object>)]
    pub definition: Option<Definition>,
    /// Text of a policy file, in TOML or JSON.
    pub file: Option<String>,
    /// Fail with 412 unless this is still the latest revision.
    pub expected_revision: Option<u64>,
    /// Reason for the audit log, at most 1,000 bytes.
    #[serde(default)]
    pub reason: String,
}
