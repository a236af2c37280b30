//! Blocks and allowances that answer a finding.

use std::net::IpAddr;

use serde::Deserialize;

use crate::ToSchema;

/// A block to propose.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NewBlock {
    /// Lifetime, such as `4h`; by default 24 hours and at most 30 days.
    pub duration: Option<String>,
    /// Address to block instead of the finding's offender, or beside those that are blocked already.
    #[schema(value_type = Option<String>)]
    pub peer: Option<IpAddr>,
    /// Reason for the audit log.
    pub reason: String,
}

/// A revision to propose.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NewAllowance {
    /// Reason for the audit log.
    pub reason: String,
}
