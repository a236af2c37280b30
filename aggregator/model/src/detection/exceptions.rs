//! Exceptions to detection.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::Rules;
use crate::members::Time;
use crate::sets::ExceptionKind;

/// A reason why findings are not raised or not shown.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Exception)]
pub struct ExceptionView {
    /// Exception ID.
    pub id: String,
    /// `suppression`, `expected`, `role` or `vendor`.
    #[schema(value_type = String, example = "suppression")]
    pub kind: ExceptionKind,
    /// Names, addresses or prefixes of the acting hosts; empty for any.
    pub who: Vec<String>,
    /// A rule, a role or a vendor; null for every rule.
    pub what: Option<String>,
    /// Names, addresses, domains, services or classes of the targets; empty for any.
    pub targets: Vec<String>,
    /// Site ID; null for every site.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// Start time, if it is known.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub from: Option<Time>,
    /// End time; null if it has none.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub until: Option<Time>,
    /// `scheduled`, `active` or `ended`.
    #[schema(value_type = String, example = "scheduled")]
    pub status: ExceptionStatus,
    /// The reason given.
    pub reason: String,
    /// The user or token that added it.
    pub by: String,
    /// Times that it applied, at most one for each minute of traffic. Counted from apply version 4.
    pub applied: u64,
    /// Event time at which it last applied.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub last_applied: Option<Time>,
    /// Number of findings that it hides now. The other kinds than `suppression` hide none.
    pub hidden: usize,
}

/// A suppression of the findings that match every given field.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewException {
    /// Match findings of this rule.
    #[schema(value_type = Option<Rules>, inline)]
    pub rule: Option<String>,
    /// Match findings that concern only this site.
    pub site: Option<String>,
    /// Match findings whose devices all have one of these addresses or prefixes, at most 256.
    #[serde(default)]
    pub hosts: Vec<String>,
    /// Match findings of the behaviour rules whose targets are all under this domain, or in this prefix.
    #[schema(example = "example.com")]
    pub target: Option<String>,
    /// Start time (RFC 3339). The default is now.
    pub from: Option<String>,
    /// End time (RFC 3339). It may be left out with a target, or with a rule and hosts.
    #[schema(example = "2027-01-31T00:00:00Z")]
    pub until: Option<String>,
    /// IANA time zone of a `from` or `until` without an offset, such as `2027-01-30T22:00`.
    #[schema(example = "Europe/Berlin")]
    pub tz: Option<String>,
    /// Reason for the audit log, at most 1,000 bytes.
    #[schema(example = "Switch maintenance")]
    pub reason: String,
    /// A finding's `subject`. With the rule `indicator-seen`, it needs no end.
    #[serde(default)]
    pub subject: Option<String>,
}

wardmesh_common::closed_set! {
    pub enum ExceptionStatus { Scheduled = "scheduled", Active = "active", Ended = "ended" }
}
