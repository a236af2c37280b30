//! Answers to a policy's review.

use std::collections::BTreeMap;

use serde::Deserialize;

use crate::ToSchema;

/// Answers to the questions of one site.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AnswerPolicy {
    /// Site ID.
    pub site: String,
    /// The revision whose questions were read. The request fails if it is no longer the latest.
    pub revision: Option<u64>,
    /// By question ID. For a need: `yes`, `yes:PREFIX,PREFIX`, `not-needed`, `covered` or `open`.
    /// For a network: `network`, `hosts` or `open`. For a name: `internet`, `hosts` or `open`.
    pub answers: BTreeMap<String, String>,
    /// Reason for the audit log.
    #[serde(default)]
    pub reason: String,
}
