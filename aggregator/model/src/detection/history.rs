//! Requests and answers: history.

use serde::Serialize;

use crate::ToSchema;

/// A period from which events may be missing.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct MissingPeriod {
    /// Start; null for all earlier time.
    pub from: Option<String>,
    /// End.
    pub until: String,
    /// `unavailable` (ClickHouse does not answer), `incomplete` (it lacks events that it was sent),
    /// `not-stored` (neither shipped nor backed up) or `expired` (older than the retention period).
    pub reason: &'static str,
}
