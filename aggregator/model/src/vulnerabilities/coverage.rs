//! How many devices were checked for vulnerabilities.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// The devices that were checked, and those that could not be. CMMS entries count as devices.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = ExposureCoverage)]
pub struct CoverageView {
    /// The counts as a sentence.
    pub summary: String,
    /// Number of selected devices.
    pub devices: u64,
    /// Devices that were fully checked.
    pub checked: u64,
    /// Devices of which some software was checked, or all of it against an incomplete feed.
    pub partly_checked: u64,
    /// Devices that could not be checked.
    pub not_checked: u64,
    /// The devices that were not fully checked, by their main reason: `no_product`, `no_version`,
    /// `no_source`, `not_yet_assessed`, `incomplete_feed`, `similar_product` or `not_named`.
    pub reasons: BTreeMap<String, u64>,
    /// Sentences about the requested advisories and CVEs, such as the products that they name.
    pub notes: Vec<String>,
    /// One sentence for each missing, partial or stale feed.
    pub warnings: Vec<String>,
}
