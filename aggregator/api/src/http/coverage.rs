//! The part of `meta` that says which devices an answer about vulnerabilities covers.

use std::collections::BTreeMap;

use serde::Serialize;
use wardmesh_vulnerabilities::exposures::{Coverage, Gap};

use super::page::Meta;
use crate::http::openapi::ToSchema;

/// The devices that were checked, and those that could not be. CMMS entries count as devices.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = ExposureCoverage)]
pub(crate) struct CoverageView {
    /// The counts as a sentence.
    summary: String,
    /// Number of selected devices.
    devices: u64,
    /// Devices that were fully checked.
    checked: u64,
    /// Devices of which some software was checked, or all of it against an incomplete feed.
    partly_checked: u64,
    /// Devices that could not be checked.
    not_checked: u64,
    /// The devices that were not fully checked, by their main reason: `no_product`, `no_version`,
    /// `no_source`, `not_yet_assessed`, `incomplete_feed`, `similar_product` or `not_named`.
    reasons: BTreeMap<&'static str, u64>,
    /// Sentences about the requested advisories and CVEs, such as the products that they name.
    pub(crate) notes: Vec<String>,
    /// One sentence for each missing, partial or stale feed.
    warnings: Vec<String>,
}

impl CoverageView {
    pub(crate) fn new(coverage: &Coverage, warnings: Vec<String>) -> Self {
        Self {
            summary: coverage.in_words(),
            devices: coverage.devices(),
            checked: coverage.checked,
            partly_checked: coverage.partly_checked,
            not_checked: coverage.not_checked,
            reasons: Gap::ALL.map(Gap::as_str).into_iter().zip(coverage.gaps).collect(),
            notes: Vec::new(),
            warnings,
        }
    }
}

impl Meta {
    pub(crate) fn covering(self, coverage: CoverageView) -> Self {
        Self { coverage: Some(Box::new(coverage)), ..self }
    }
}
