//! A CVE of NVD's API 2.0 and of its 2.0 feeds.

use serde::Deserialize;
use serde::de::IgnoredAny;
use wardmesh_domain::state::vulnerabilities::records::{
    Configuration, CveRecord, Form, Origin, Product, Span,
};

use super::cve_list::{self, Affected};
use super::{Description, is_link, merge, span, summary, time};
use crate::advisories::identifier::Cpe;
use crate::advisories::tenths;
use crate::recalls::abridged;

/// Characters that are kept of the name that CISA gives a flaw.
const NAME_MAX: usize = 120;

#[derive(Deserialize)]
pub(super) struct Item {
    pub(super) cve: Cve,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Cve {
    id: String,
    published: Option<String>,
    last_modified: Option<String>,
    vuln_status: Option<String>,
    cisa_exploit_add: Option<IgnoredAny>,
    #[serde(default)]
    cisa_vulnerability_name: serde_json::Value,
    #[serde(default)]
    descriptions: Vec<Description>,
    #[serde(default)]
    metrics: Metrics,
    #[serde(default)]
    configurations: Vec<Applicability>,
    /// A copy of the numbering authority's product list.
    #[serde(default)]
    affected: Vec<Stated>,
    #[serde(default)]
    references: Vec<Reference>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Reference {
    url: String,
    tags: Vec<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Stated {
    #[serde(default)]
    affected_data: Vec<Affected>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Metrics {
    cvss_metric_v31: Vec<Metric>,
    cvss_metric_v30: Vec<Metric>,
    cvss_metric_v40: Vec<Metric>,
    cvss_metric_v2: Vec<Metric>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Metric {
    cvss_data: Cvss,
    /// CVSS 2 has no such metric in its vector.
    #[serde(default)]
    user_interaction_required: bool,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Cvss {
    base_score: serde_json::Value,
    vector_string: String,
}

impl Cvss {
    pub(super) fn score(&self) -> Option<(u8, String)> {
        Some((tenths(&self.base_score)?, format!("{:.200}", self.vector_string)))
    }
}

/// A CPE applicability statement (NIST IR 7698).
#[derive(Deserialize)]
pub(super) struct Applicability {
    operator: Option<String>,
    #[serde(default)]
    negate: bool,
    #[serde(default)]
    nodes: Vec<Node>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Node {
    operator: Option<String>,
    #[serde(default)]
    negate: bool,
    #[serde(default)]
    cpe_match: Vec<CpeMatch>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct CpeMatch {
    vulnerable: bool,
    criteria: String,
    version_start_including: Option<String>,
    version_start_excluding: Option<String>,
    version_end_including: Option<String>,
    version_end_excluding: Option<String>,
}

impl Cve {
    pub(super) fn record(self) -> Result<CveRecord, String> {
        let Metrics { cvss_metric_v31, cvss_metric_v30, cvss_metric_v40, cvss_metric_v2 } =
            &self.metrics;
        let versions = [cvss_metric_v31, cvss_metric_v30, cvss_metric_v40, cvss_metric_v2];
        // Scorers disagree: Microsoft's primary score makes Zerologon (CVE-2020-1472) a local flaw.
        let metric = versions
            .iter()
            .find_map(|all| all.iter().max_by_key(|one| tenths(&one.cvss_data.base_score)));
        let mut cvss = metric.and_then(|one| one.cvss_data.score());
        if let Some((_, vector)) = &mut cvss
            && metric.is_some_and(|one| one.user_interaction_required)
        {
            vector.push_str("/UI:R");
        }
        let mut configurations: Vec<_> =
            self.configurations.iter().flat_map(Applicability::configurations).collect();
        let stated = self.affected.iter().flat_map(|one| &one.affected_data);
        configurations.push(cve_list::configuration(stated)?);
        let id = self.id.trim().to_ascii_uppercase();
        let mut record = CveRecord {
            cves: vec![id.clone()],
            id,
            origin: Origin::Nvd,
            published: self.published.as_deref().and_then(time),
            modified: self.last_modified.as_deref().and_then(time),
            is_withdrawn: self.vuln_status.is_some_and(|one| one.eq_ignore_ascii_case("Rejected")),
            summary: summary(&self.descriptions),
            cvss,
            configurations,
        };
        if self.cisa_exploit_add.is_some() {
            record.mark_exploited(&abridged(
                self.cisa_vulnerability_name.as_str().unwrap_or_default(),
                NAME_MAX,
            ));
        }
        let tagged = |tag: &str| {
            let has_tag = |one: &&Reference| one.tags.iter().any(|own| own == tag);
            self.references.iter().filter(|one| is_link(&one.url)).find(has_tag)
        };
        if let Some(reference) = tagged("Vendor Advisory").or_else(|| tagged("Patch")) {
            record.add_link(&reference.url);
        }
        Ok(record)
    }
}

impl Applicability {
    /// Names that are not vulnerable are platforms only where `AND` joins them to vulnerable ones.
    pub(super) fn configurations(&self) -> Vec<Configuration> {
        let is_and = |operator: &Option<String>| operator.as_deref() == Some("AND");
        let of = |nodes: &[Node], is_joined: bool| {
            let mut configuration = Configuration::default();
            for node in nodes {
                // A negated statement cannot be evaluated without the whole software list, so its versions are open to doubt.
                let is_negated = self.negate || node.negate;
                for (one, mut product) in
                    node.cpe_match.iter().filter_map(|one| Some((one, one.product()?)))
                {
                    if is_joined && one.is_narrowed_by(nodes, node) {
                        continue;
                    }
                    if is_negated {
                        product.spans = vec![span(Form::Text, "a negated statement", "")];
                    }
                    match one.vulnerable {
                        true => merge(&mut configuration.products, product),
                        false if is_joined && !is_negated => {
                            merge(&mut configuration.platforms, product)
                        }
                        false => {}
                    }
                }
            }
            configuration
        };
        match is_and(&self.operator) {
            true => vec![of(&self.nodes, true)],
            false => self.nodes.chunks(1).map(|node| of(node, is_and(&node[0].operator))).collect(),
        }
    }
}

impl CpeMatch {
    fn has_no_version(&self) -> bool {
        self.range().is_none() && matches!(self.criteria.split(':').nth(5), Some("*" | "-"))
    }

    /// Whether it names a product without a version, and another side of an `AND` gives that product's versions. Both must hold.
    fn is_narrowed_by(&self, nodes: &[Node], own: &Node) -> bool {
        let others = nodes.iter().filter(|node| !std::ptr::eq(*node, own));
        self.vulnerable
            && self.has_no_version()
            && others
                .flat_map(|node| &node.cpe_match)
                .filter(|other| other.vulnerable && !other.has_no_version())
                .any(|other| other.criteria.split(':').take(5).eq(self.criteria.split(':').take(5)))
    }

    fn product(&self) -> Option<Product> {
        let cpe = Cpe::read(&self.criteria)?;
        let spans = vec![self.range().unwrap_or_else(|| cpe.span())];
        Some(Product { key: cpe.key().into(), kind: cpe.kind, scope: cpe.target().into(), spans })
    }

    fn range(&self) -> Option<Span> {
        let from = self.version_start_including.as_ref().or(self.version_start_excluding.as_ref());
        let to = self.version_end_including.as_ref().or(self.version_end_excluding.as_ref());
        from.or(to)?;
        let form =
            match (self.version_start_excluding.is_some(), self.version_end_including.is_some()) {
                (false, false) => Form::FromBefore,
                (false, true) => Form::FromThrough,
                (true, false) => Form::AfterBefore,
                (true, true) => Form::AfterThrough,
            };
        let [from, to] =
            [from, to].map(|bound| bound.map_or_else(String::new, |one| one.replace('\\', "")));
        Some(span(form, &from, &to))
    }
}
