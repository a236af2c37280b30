//! Periods for which a site has no data.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
use crate::members::Time;
use crate::sets::Cause;

/// A period for which a site lacks data, so that an answer says nothing about it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, ToSchema)]
pub struct PeriodWithoutData {
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// Start; null for all earlier time.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub from: Option<Time>,
    /// End.
    #[schema(value_type = String, format = DateTime)]
    pub until: Time,
    /// `not-begun` before the site's first event, `not-seen` for an outage or a blind mirror, or
    /// `incomplete` if only some data is missing, as after a full spool.
    #[schema(value_type = String, example = "incomplete")]
    pub cause: Cause,
}

impl PeriodWithoutData {
    /// Whether it interrupts a site's history, and does not precede it.
    pub fn is_interruption(&self) -> bool {
        self.cause != Cause::NotBegun
    }
}
