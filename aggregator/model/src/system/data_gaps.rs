//! Requests and answers: data gaps.

use serde::Serialize;
use wardmesh_domain::state::sensing::periods::Cause;

use crate::ToSchema;

/// A period for which a site lacks data, so that an answer says nothing about it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct PeriodWithoutData {
    /// Site ID.
    pub site: String,
    /// Start; null for all earlier time.
    pub from: Option<String>,
    /// End.
    pub until: String,
    /// `not-begun` before the site's first event, `not-seen` for an outage or a blind mirror, or
    /// `incomplete` if only some data is missing, as after a full spool.
    pub cause: &'static str,
}

impl PeriodWithoutData {
    /// Whether it interrupts a site's history, and does not precede it.
    pub fn is_interruption(&self) -> bool {
        self.cause != Cause::NotBegun.as_str()
    }
}
