//! Periods whose events cannot be read.

use serde::Serialize;

use crate::ToSchema;
use crate::members::Time;

/// A period from which events may be missing.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct MissingPeriod {
    /// Start; null for all earlier time.
    #[schema(value_type = Option<String>)]
    pub from: Option<Time>,
    /// End.
    #[schema(value_type = String)]
    pub until: Time,
    /// `unavailable` (ClickHouse does not answer), `incomplete` (it lacks events that it was sent),
    /// `not-stored` (neither shipped nor backed up) or `expired` (older than the retention period).
    pub reason: &'static str,
}
