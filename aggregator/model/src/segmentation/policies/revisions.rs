//! Differences between revisions, and rollbacks.

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// The differences between two revisions. An entry that moved is both removed and added.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct PolicyDiff {
    /// Older revision; 0 is an empty policy.
    pub from: u64,
    /// Newer revision.
    pub to: u64,
    /// Entries, bindings and settings of `from` only.
    pub removed: Vec<String>,
    /// Entries, bindings and settings of `to` only.
    pub added: Vec<String>,
}

/// The revision to restore.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PolicyRollback {
    /// By default the one before the latest.
    pub revision: Option<u64>,
    /// Reason for the audit log.
    pub reason: String,
}
