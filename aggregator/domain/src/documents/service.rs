//! Statements on whether equipment is in service.

use wardmesh_common::time::Timestamp;

use super::Kind;
use crate::state::storage::record::record;

/// A list's or a person's statement. A person's is a document under the key `SITE/DEVICE`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServiceStatement {
    /// The time at which it was first made.
    pub at: Timestamp,
    /// The reason for being out of service; `None` for equipment in service.
    pub reason: Option<String>,
    /// The start of the absence.
    pub from: Option<Timestamp>,
    /// The end of the absence.
    pub until: Option<Timestamp>,
}

record!(ServiceStatement { at, reason, from, until });

impl Kind for ServiceStatement {
    const NAME: &str = "service-statement";
    const VERSION: u16 = 1;
}
