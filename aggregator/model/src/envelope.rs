//! The parts that all lists and errors share.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
use crate::detection::history::MissingPeriod;
use crate::members::Time;
use crate::system::data_gaps::PeriodWithoutData;
use crate::vulnerabilities::coverage::CoverageView;

/// One page of a list.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct List<T> {
    /// Items on this page.
    pub data: Vec<T>,
    /// Pagination details.
    pub page: Page,
    /// Freshness and completeness of the response.
    pub meta: Meta,
}

/// Pagination details.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
pub struct Page {
    /// Cursor of the next page, also in the `Link` header; null on the last page. A short or empty
    /// page is not necessarily the last.
    pub next: Option<String>,
    /// Maximum number of items per page.
    pub limit: usize,
}

/// Freshness and completeness of the response.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
pub struct Meta {
    /// Time of the command at `applied_index`, by the leader's clock (RFC 3339 UTC, milliseconds).
    #[schema(value_type = String, format = DateTime)]
    pub as_of: Time,
    /// The Raft log index up to which all inputs of the response are current.
    pub applied_index: u64,
    /// True if `max_age` allowed an older result while a newer one is being computed; else absent.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    pub updating: bool,
    /// Read consistency: `local`, `leader` or `linearizable`.
    #[schema(value_type = String, example = "local")]
    pub consistency: Consistency,
    /// Milliseconds since this node's last contact with the leader; null if there was none.
    pub staleness_ms: Option<u64>,
    /// Sites with incomplete data because a sensor is silent, sees no traffic or is missing. Lists
    /// all sites after five minutes without leader contact.
    #[schema(value_type = Vec<String>)]
    pub partial_sites: Vec<SiteId>,
    /// Start of the time range (inclusive), if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub since: Option<Time>,
    /// End of the time range (exclusive), if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub until: Option<Time>,
    /// Oldest log index whose events this node can read. Event lists only.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub history_from: Option<u64>,
    /// Periods from which this page may lack events. Event lists only; absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing: Vec<MissingPeriod>,
    /// The periods of the time range for which a site lacks data. Lists of traffic and events only; absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub without_data: Vec<PeriodWithoutData>,
    /// The devices that were checked, and those that could not be. Lists of exposures, risks and
    /// recalls only.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub coverage: Option<Box<CoverageView>>,
    /// For a comparison with an earlier day: the reason that it cannot be made. The empty list then says nothing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_recorded: Option<String>,
}

/// A validation error in one part of the request.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
pub struct Fault {
    /// The parameter's name, or a JSON pointer (RFC 6901) into the body.
    pub pointer: String,
    /// Description of the error.
    pub detail: String,
    /// Maximum allowed value, if a limit was exceeded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<u64>,
    /// Requested value, if a limit was exceeded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub actual: Option<u64>,
}

impl Meta {
    #[must_use]
    pub fn covering(self, coverage: CoverageView) -> Self {
        Self { coverage: Some(Box::new(coverage)), ..self }
    }
}

wardmesh_common::closed_set! {
    /// How much an answer must know, weakest first.
    #[derive(Default)]
    pub enum Consistency {
        /// What this node has applied.
        Local = "local",
        /// Everything that the leader had committed when the request came.
        #[default]
        Leader = "leader",
        /// The same, with a quorum's word that the leader still leads.
        Linearizable = "linearizable",
    }
}
