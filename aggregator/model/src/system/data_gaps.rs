//! Periods for which a site has no data.

use serde::Serialize;
use wardmesh_common::id::SiteId;
use wardmesh_domain::state::sensing::periods::Cause;

use crate::ToSchema;
use crate::members::Time;

/// A period for which a site lacks data, so that an answer says nothing about it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct PeriodWithoutData {
    /// Site ID.
    #[schema(value_type = String)]
    pub site: SiteId,
    /// Start; null for all earlier time.
    #[schema(value_type = Option<String>)]
    pub from: Option<Time>,
    /// End.
    #[schema(value_type = String)]
    pub until: Time,
    /// `not-begun` before the site's first event, `not-seen` for an outage or a blind mirror, or
    /// `incomplete` if only some data is missing, as after a full spool.
    #[schema(value_type = String)]
    pub cause: Cause,
}

impl PeriodWithoutData {
    /// Whether it interrupts a site's history, and does not precede it.
    pub fn is_interruption(&self) -> bool {
        self.cause != Cause::NotBegun
    }
}
