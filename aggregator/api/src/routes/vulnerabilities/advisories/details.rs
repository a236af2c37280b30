//! An advisory's revision, scores, remediations and products, as the API shows them.

use std::cmp::Reverse;

use url::form_urlencoded::byte_serialize;
use wardmesh_domain::state::vulnerabilities::advisories::AdvisedProduct;
use wardmesh_domain::state::vulnerabilities::publications::{ProductDetails, Remediation};
use wardmesh_vulnerabilities::exposures::{Advised, Vector};

use crate::query::format::{cvss, severity};
use crate::routes::prelude::*;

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
    /// For a CVE: the time at which its first record was published.
    #[serde(skip_serializing_if = "Option::is_none")]
    published_at: Option<String>,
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

impl AdvisoryPublication {
    pub(super) fn of(advised: &Advised) -> Self {
        let (details, id) = (&advised.details, &advised.notice.id);
        let stated = |text: &String| (!text.is_empty()).then(|| text.clone());
        let highest = details.scores.iter().map(|score| score.base).max();
        let origins: Vec<_> = advised.origins().into_iter().map(|origin| origin.as_str()).collect();
        let record_url = (!origins.is_empty()).then(|| match id.starts_with("CVE-") {
            true => format!("https://www.cve.org/CVERecord?id={id}"),
            false => format!(
                "https://osv.dev/vulnerability/{}",
                byte_serialize(id.as_bytes()).collect::<String>()
            ),
        });
        Self {
            cvss: highest.map(cvss),
            severity: highest.map(severity),
            publisher: stated(&details.publisher).or_else(|| stated(&origins.join(", "))),
            revision: stated(&details.revision),
            released_at: time_of(details.released_at),
            published_at: time_of(advised.published()),
            url: details.url.clone().or(record_url),
        }
    }
}

/// One vulnerability of an advisory.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct AdvisoryVulnerability {
    /// CVE ID, if it has one.
    cve: Option<String>,
    /// The flaw in the publisher's words.
    description: Option<String>,
    /// Highest CVSS base score.
    cvss: Option<f64>,
    /// The attack vector of that score in words, such as `needs local access`.
    attack_vector: &'static str,
    /// Whether the imported KEV catalogue or its own record reports attacks.
    known_exploited: bool,
    /// EPSS probability, in parts per million.
    likelihood: Option<u32>,
}

pub(super) fn vulnerabilities(advised: &Advised) -> Vec<AdvisoryVulnerability> {
    let each = (0..advised.details.vulnerabilities.len() as u32).map(|at| {
        let scores = advised.details.scores.iter().filter(|score| score.vulnerability == at);
        (at, advised.cve(at), scores.max_by_key(|score| score.base))
    });
    let mut all: Vec<_> = each.collect();
    let is_exploited =
        |cve: Option<&String>| cve.is_some_and(|cve| advised.exploited.contains(cve));
    all.sort_by_key(|(_, cve, score)| Reverse((is_exploited(*cve), score.map(|score| score.base))));
    let views = all.into_iter().map(|(at, cve, score)| AdvisoryVulnerability {
        cve: cve.cloned(),
        description: advised.description(at).map(str::to_owned),
        cvss: score.map(|score| cvss(score.base)),
        attack_vector: Vector::read(score.map_or("", |score| &score.vector)).in_words(),
        known_exploited: is_exploited(cve),
        likelihood: cve.and_then(|cve| advised.likelihood_of(cve)),
    });
    views.collect()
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
    /// The affected product at a position.
    pub(in crate::routes) fn at(advised: &Advised, position: usize) -> Option<Self> {
        advised
            .shown_product(position)
            .map(|(product, details)| Self::of(advised, (&product, &details)))
    }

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
