//! Recent activity.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
use crate::members::Time;

/// One change.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Activity)]
pub struct ActivityView {
    /// Time.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// The author's name in the audit log.
    pub by: String,
    /// The author's own name, if the author is a person.
    pub person: Option<String>,
    /// What was done, such as `Resolved`.
    pub action: String,
    /// The title or name of what was changed.
    pub title: String,
    /// `finding`, `device` or `work`; null for anything else.
    #[schema(value_type = Option<String>)]
    pub kind: Option<ActivityKind>,
    /// The ID of that finding, device or work item.
    pub subject: Option<String>,
    /// Further values of the change.
    pub detail: Option<String>,
    /// The author's note or reason.
    pub note: Option<String>,
    /// The sites of the subject; empty for all.
    #[schema(value_type = Vec<String>)]
    pub sites: Vec<SiteId>,
    /// The ID for `/changes`, while the change can be undone.
    pub change: Option<u64>,
}

wardmesh_common::closed_set! {
    pub enum ActivityKind { Finding = "finding", Device = "device", Work = "work" }
}
