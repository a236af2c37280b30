//! Periods whose events cannot be read.

use serde::{Deserialize, Serialize};

use crate::ToSchema;
use crate::members::Time;

/// A period from which events may be missing.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
pub struct MissingPeriod {
    /// Start; null for all earlier time.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub from: Option<Time>,
    /// End.
    #[schema(value_type = String, format = DateTime)]
    pub until: Time,
    /// `unavailable` (ClickHouse does not answer), `incomplete` (it lacks events that it was sent),
    /// `not-stored` (neither shipped nor backed up) or `expired` (older than the retention period).
    #[schema(value_type = String, example = "unavailable")]
    pub reason: MissingReason,
}

wardmesh_common::closed_set! {
    pub enum MissingReason {
        Unavailable = "unavailable",
        Incomplete = "incomplete",
        NotStored = "not-stored",
        Expired = "expired",
    }
}
