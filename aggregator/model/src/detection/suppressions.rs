//! Suppressions of findings.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{DeviceId, SiteId};

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::Rules;
use crate::members::Time;

/// A temporary suppression of the findings that match every given field.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSuppression {
    /// Match findings of this rule.
    #[schema(value_type = Option<Rules>, inline)]
    pub rule: Option<String>,
    /// Match findings that concern only this site.
    pub site: Option<String>,
    /// Match findings that concern only this device.
    pub device: Option<String>,
    /// Match findings with this `subject`.
    pub subject: Option<String>,
    /// Expiry time (RFC 3339).
    #[schema(example = "2027-01-31T00:00:00Z")]
    pub until: String,
    /// Reason for the audit log, at most 1,000 bytes.
    #[schema(example = "The new wing opens this month")]
    pub reason: String,
}

/// A temporary suppression of findings.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Suppression)]
pub struct SuppressionView {
    /// Suppression ID.
    pub id: u64,
    /// Match findings of this rule.
    pub rule: Option<String>,
    /// Match findings that concern only this site.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// Match findings that concern only this device.
    #[schema(value_type = Option<String>)]
    pub device: Option<DeviceId>,
    /// Match findings with this `subject`.
    pub subject: Option<String>,
    /// Match findings whose devices are all in these prefixes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub hosts: Vec<String>,
    /// Match findings whose targets are all under this domain or in this prefix.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub target: Option<String>,
    /// Start time, if one was given.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub from: Option<Time>,
    /// Expiry time. Expired suppressions remain listed.
    #[schema(value_type = String, format = DateTime)]
    pub until: Time,
    /// Whether the suppression is in effect.
    pub active: bool,
    /// Reason for the suppression.
    pub reason: String,
    /// User who made the change.
    pub by: String,
    /// Creation time.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// Number of findings currently suppressed.
    pub hidden: usize,
}

/// The findings that a suppression would hide.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct Preview {
    /// Number of matching findings.
    pub hidden: usize,
    /// Titles of up to 20 matching findings.
    pub titles: Vec<String>,
}

/// A request to end a suppression or another exception.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Lifting {
    /// Reason for the audit log, at most 1,000 bytes.
    #[serde(default)]
    pub reason: String,
}
