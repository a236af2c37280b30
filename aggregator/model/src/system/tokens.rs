//! Enrolment tokens.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{SensorId, SiteId};

use crate::ToSchema;
use crate::members::Time;
use crate::sets::TokenState;

/// Settings of a new enrolment token.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewToken {
    /// Site that the sensors enrol at.
    #[schema(example = "st-jude")]
    pub site: String,
    /// Display name of the sensors. Defaults to each sensor's hostname.
    #[serde(default)]
    pub name: String,
    /// Token lifetime in seconds. Defaults to one hour; at most 30 days.
    #[serde(default)]
    pub ttl_seconds: Option<u64>,
    /// Maximum number of enrolments. Defaults to 1.
    #[serde(default)]
    pub uses: Option<u32>,
    /// ID of a sensor to replace. The new sensor inherits its history.
    #[serde(default)]
    pub replaces: Option<String>,
    /// Whether each sensor needs approval before its events are accepted.
    #[serde(default)]
    pub approval: bool,
    /// Reason for the audit log, at most 1,000 bytes.
    #[serde(default)]
    pub reason: String,
}

/// A new enrolment token with its secret.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct TokenMade {
    /// Token ID.
    pub id: u64,
    /// Secret token, shown once and not stored.
    pub token: String,
    /// Enrolment command to run on the sensor host.
    pub command: String,
    /// Expiry time.
    #[schema(value_type = String, format = DateTime)]
    pub expires_at: Time,
}

/// Metadata of an enrolment token, without the secret.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = EnrolmentToken)]
pub struct TokenView {
    /// Token ID.
    pub id: u64,
    /// Token status: `open`, `spent`, `expired` or `withdrawn`.
    #[schema(value_type = String, example = "open")]
    pub state: TokenState,
    /// Site that the sensors enrol at.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// Display name of the sensors; empty to use each sensor's hostname.
    pub name: String,
    /// Maximum number of enrolments.
    pub uses: u32,
    /// Number of enrolments so far.
    pub used: u32,
    /// ID of a sensor to replace. The new sensor inherits its history.
    #[schema(value_type = Option<String>)]
    pub replaces: Option<SensorId>,
    /// Whether each sensor needs approval before its events are accepted.
    pub approval: bool,
    /// Expiry time.
    #[schema(value_type = String, format = DateTime)]
    pub expires_at: Time,
    /// User who created the token.
    pub by: String,
    /// Creation time.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
}
