//! An advisory's revision, scores, remediations and products, as the API shows them.

use serde::Serialize;
use utoipa::ToSchema;
use wardmesh_analysis::exposures::Advised;
use wardmesh_domain::state::advisories::AdvisedProduct;
use wardmesh_domain::state::publications::{Details, ProductDetails, Remediation};

use crate::http::format::time_of;

/// Publication data. Null for advisories imported before the cluster's upgrade to apply version 2.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct AdvisoryPublication {
    /// Highest CVSS base score.
    cvss: Option<f64>,
    /// Rating of that score: `none`, `low`, `medium`, `high` or `critical`.
    severity: Option<&'static str>,
    /// Publisher's name.
    publisher: Option<String>,
    /// Document version.
    revision: Option<String>,
    /// Release time of this revision.
    released_at: Option<String>,
    /// Address of the published advisory.
    url: Option<String>,
}

/// A CVSS score.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct AdvisoryScore {
    /// CVE ID, if the vulnerability has one.
    cve: Option<String>,
    /// CVSS base score.
    cvss: f64,
    /// CVSS vector.
    vector: String,
}

/// A remediation as published.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct AdvisoryRemediation {
    /// CSAF category, such as `vendor_fix` or `mitigation`.
    category: String,
    /// Instructions.
    details: String,
    /// Address of the fix or of further information.
    url: Option<String>,
}

/// A product listed in an advisory.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AdvisedProduct)]
pub(in crate::routes) struct AdvisedView {
    /// Vendor as published.
    vendor: String,
    /// Product name as published.
    name: String,
    /// Affected versions as published; empty for all versions.
    versions: String,
    /// Whether the version range could be parsed for matching.
    understood: bool,
    /// Product status, such as `affected`, `under_investigation` or `fixed`.
    status: &'static str,
    /// CVE IDs for which the product has this status.
    cves: Vec<String>,
    /// Product that contains or runs this one.
    part_of: Option<String>,
}

pub(in crate::routes) fn cvss(tenths: u8) -> f64 {
    f64::from(tenths) / 10.0
}

impl AdvisoryPublication {
    pub(super) fn of(details: &Details) -> Self {
        let stated = |text: &String| (!text.is_empty()).then(|| text.clone());
        let highest = details.scores.iter().map(|score| score.base).max();
        Self {
            cvss: highest.map(cvss),
            severity: highest.map(|tenths| match tenths {
                0 => "none",
                1..40 => "low",
                40..70 => "medium",
                70..90 => "high",
                90.. => "critical",
            }),
            publisher: stated(&details.publisher),
            revision: stated(&details.revision),
            released_at: time_of(details.released_at),
            url: details.url.clone(),
        }
    }
}

pub(super) fn scores(advised: &Advised) -> Vec<AdvisoryScore> {
    let all = advised.details.scores.iter();
    all.map(|one| AdvisoryScore {
        cve: advised.cve(one.vulnerability).cloned(),
        cvss: cvss(one.base),
        vector: one.vector.clone(),
    })
    .collect()
}

pub(super) fn remediations(advised: &Advised) -> Vec<AdvisoryRemediation> {
    let all = advised.details.remediations.iter().cloned();
    all.map(|Remediation { category, details, url }| AdvisoryRemediation { category, details, url })
        .collect()
}

impl AdvisedView {
    pub(in crate::routes) fn of(
        advised: &Advised,
        (product, details): (&AdvisedProduct, &ProductDetails),
    ) -> Self {
        let AdvisedProduct { vendor, name, versions, understood } = product.clone();
        let cves =
            details.vulnerabilities.iter().filter_map(|at| advised.cve(*at)).cloned().collect();
        let part_of = details.host.as_ref().map(|host| host.name.clone());
        Self { vendor, name, versions, understood, status: details.status.as_str(), cves, part_of }
    }
}
