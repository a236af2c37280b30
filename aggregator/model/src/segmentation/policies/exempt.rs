//! The hosts that must never be blocked.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;
use wardmesh_domain::state::resources::segmentation::Prefix;

use crate::ToSchema;

/// A site's do-not-block list. Central stations are exempt without being listed.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct DoNotBlock {
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// Addresses and prefixes.
    pub addresses: Vec<String>,
}

/// A change to a do-not-block list.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChangeDoNotBlock {
    /// Addresses and prefixes to add.
    #[serde(default)]
    #[schema(value_type = Vec<String>)]
    pub add: Vec<Prefix>,
    /// Addresses and prefixes to remove.
    #[serde(default)]
    #[schema(value_type = Vec<String>)]
    pub remove: Vec<Prefix>,
    /// Reason for the audit log.
    #[serde(default)]
    pub reason: String,
}
