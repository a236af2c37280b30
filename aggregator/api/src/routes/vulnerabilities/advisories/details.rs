//! An advisory's revision, scores, remediations and products, as the API shows them.

use std::cmp::Reverse;

use url::form_urlencoded::byte_serialize;
use wardmesh_domain::state::vulnerabilities::advisories::AdvisedProduct;
use wardmesh_domain::state::vulnerabilities::publications::{ProductDetails, Remediation};
use wardmesh_model::vulnerabilities::advisories::{
    AdvisedView, AdvisoryPublication, AdvisoryRemediation, AdvisoryScore, AdvisoryVulnerability,
};
use wardmesh_vulnerabilities::exposures::{Advised, Vector};

use crate::query::format::{cvss, severity};
use crate::routes::prelude::*;

pub(super) fn advisory_publication(advised: &Advised) -> AdvisoryPublication {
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
    AdvisoryPublication {
        cvss: highest.map(cvss),
        severity: highest.map(severity),
        publisher: stated(&details.publisher).or_else(|| stated(&origins.join(", "))),
        revision: stated(&details.revision),
        released_at: time_of(details.released_at),
        published_at: time_of(advised.published()),
        url: details.url.clone().or(record_url),
    }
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
        attack_vector: Vector::read(score.map_or("", |score| &score.vector)).in_words().to_owned(),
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

/// The affected product at a position.
pub(in crate::routes) fn advised_at(advised: &Advised, position: usize) -> Option<AdvisedView> {
    advised
        .shown_product(position)
        .map(|(product, details)| advised_view(advised, (&product, &details)))
}

pub(in crate::routes) fn advised_view(
    advised: &Advised,
    (product, details): (&AdvisedProduct, &ProductDetails),
) -> AdvisedView {
    let AdvisedProduct { vendor, name, versions, understood } = product.clone();
    let cves = details.vulnerabilities.iter().filter_map(|at| advised.cve(*at)).cloned().collect();
    let part_of = details.host.as_ref().map(|host| host.name.clone());
    AdvisedView { vendor, name, versions, understood, status: details.status, cves, part_of }
}
