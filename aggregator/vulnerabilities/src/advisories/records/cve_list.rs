//! A record of the CVE List, in CVE JSON 5.

use serde::Deserialize;
use wardmesh_domain::state::vulnerabilities::records::{
    Configuration, CveRecord, Form, Origin, Product, ProductKind, Span,
};
use wardmesh_inventory::words::is_among;

use super::nvd::{Applicability, Cvss};
use super::{Description, merge, span, summary, time};
use crate::advisories::identifier::{Cpe, Identifier, named_key};

/// Words that stand for no vendor, product or bound.
const PLACEHOLDERS: &str = " - n/a na unspecified unknown none";

/// The memory for the versions of one record. Each name of a product gets a copy of its versions.
const SPANS_BYTES_MAX: usize = 64 << 20;

/// The hosts of package registries, and their package URL types.
const REGISTRIES: [(&str, &str); 8] = [
    ("maven", "maven"),
    ("pypi.", "pypi"),
    ("npmjs.", "npm"),
    ("nuget.", "nuget"),
    ("crates.io", "cargo"),
    ("rubygems.", "gem"),
    ("packagist.", "composer"),
    ("pkg.go.dev", "golang"),
];

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Document {
    cve_metadata: Metadata,
    #[serde(default)]
    containers: Containers,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Metadata {
    cve_id: String,
    #[serde(default)]
    state: String,
    date_published: Option<String>,
    date_updated: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Containers {
    cna: Container,
    /// Additions by other publishers, such as CISA's.
    adp: Vec<Container>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Container {
    #[serde(alias = "rejectedReasons")]
    descriptions: Vec<Description>,
    affected: Vec<Affected>,
    cpe_applicability: Vec<Applicability>,
    metrics: Vec<Metric>,
}

#[derive(Deserialize)]
struct Metric {
    #[serde(rename = "cvssV3_1")]
    v31: Option<Cvss>,
    #[serde(rename = "cvssV3_0")]
    v30: Option<Cvss>,
    #[serde(rename = "cvssV4_0")]
    v40: Option<Cvss>,
    #[serde(rename = "cvssV2_0")]
    v20: Option<Cvss>,
    #[serde(default)]
    other: serde_json::Value,
}

impl Metric {
    /// CISA adds its KEV entry and its SSVC decision points.
    fn reports_attacks(&self) -> bool {
        let mut options = self.other["content"]["options"].as_array().into_iter().flatten();
        self.other["type"] == "kev" || options.any(|one| one["Exploitation"] == "active")
    }
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Affected {
    vendor: Option<String>,
    product: Option<String>,
    #[serde(rename = "collectionURL")]
    collection_url: Option<String>,
    package_name: Option<String>,
    #[serde(rename = "packageURL")]
    package_url: Option<String>,
    cpes: Vec<String>,
    default_status: Option<String>,
    versions: Vec<Versions>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Versions {
    version: String,
    status: String,
    version_type: String,
    less_than: Option<String>,
    less_than_or_equal: Option<String>,
    changes: Vec<Change>,
}

#[derive(Deserialize)]
struct Change {
    at: String,
    status: String,
}

impl Document {
    pub(super) fn record(self) -> Result<CveRecord, String> {
        let (metadata, Containers { cna, adp }) = (self.cve_metadata, &self.containers);
        let all = || [cna].into_iter().chain(adp);
        let scores = all()
            .flat_map(|one| &one.metrics)
            .flat_map(|one| (0..).zip([&one.v31, &one.v30, &one.v40, &one.v20]));
        let scores = scores.filter_map(|(rank, cvss)| Some((rank, cvss.as_ref()?.score()?)));
        let applicability = all().flat_map(|one| &one.cpe_applicability);
        let mut configurations: Vec<_> =
            applicability.flat_map(Applicability::configurations).collect();
        configurations.push(configuration(all().flat_map(|one| &one.affected))?);
        let id = metadata.cve_id.trim().to_ascii_uppercase();
        let mut record = CveRecord {
            cves: vec![id.clone()],
            id,
            origin: Origin::CveList,
            published: metadata.date_published.as_deref().and_then(time),
            modified: metadata.date_updated.as_deref().and_then(time),
            is_withdrawn: metadata.state == "REJECTED",
            summary: summary(&cna.descriptions),
            cvss: scores.min_by_key(|(rank, _)| *rank).map(|(_, score)| score),
            configurations,
        };
        if all().flat_map(|one| &one.metrics).any(Metric::reports_attacks) {
            record.mark_exploited("");
        }
        Ok(record)
    }
}

/// The products of some lists that have an affected version.
pub(super) fn configuration<'a>(
    lists: impl Iterator<Item = &'a Affected>,
) -> Result<Configuration, String> {
    let (mut products, mut bytes) = (Vec::new(), 0);
    for affected in lists {
        let Some(spans) = affected.spans() else { continue };
        let size: usize =
            spans.iter().map(|one| size_of::<Span>() + one.from.len() + one.to.len()).sum();
        for key in affected.keys() {
            bytes += size;
            if bytes > SPANS_BYTES_MAX {
                return Err(format!(
                    "its versions exceed the limit of {} MiB",
                    SPANS_BYTES_MAX >> 20
                ));
            }
            let (kind, scope, spans) = (ProductKind::Unstated, "".into(), spans.clone());
            merge(&mut products, Product { key: key.into(), kind, scope, spans });
        }
    }
    for product in products.iter_mut().filter(|one| one.spans.is_empty()) {
        product.spans.push(span(Form::Text, "Git commits", ""));
    }
    Ok(Configuration { products, platforms: Vec::new() })
}

fn stated(text: Option<&String>) -> Option<&str> {
    text.map(|text| text.trim()).filter(|text| !is_among(text, PLACEHOLDERS))
}

impl Affected {
    /// The versions in its CPE names are not read: Microsoft puts the fixed build there.
    fn keys(&self) -> Vec<String> {
        let package = stated(self.package_name.as_ref());
        let registry = self.collection_url.as_ref().and_then(|url| {
            REGISTRIES.iter().find(|(host, _)| url.contains(host)).map(|(_, kind)| kind)
        });
        let purl = registry
            .zip(package)
            .map(|(kind, name)| format!("pkg:{kind}/{}", name.replace(':', "/")));
        let purls = self.package_url.iter().chain(&purl).filter_map(|one| Identifier::read(one));
        let mut keys: Vec<_> = purls.map(|one| one.package).collect();
        // A distributor names its own product, and the package that it ships.
        let is_shipped = package.is_some() && self.cpes.iter().any(|cpe| cpe.starts_with("cpe:/"));
        if let Some(name) = stated(self.product.as_ref()).filter(|_| !is_shipped).or(package) {
            keys.push(named_key(stated(self.vendor.as_ref()).unwrap_or_default(), name));
        }
        let cpes = self.cpes.iter().filter(|_| !is_shipped).filter_map(|one| Cpe::read(one));
        keys.extend(cpes.map(|cpe| cpe.key()));
        keys.sort();
        keys.dedup();
        keys
    }

    /// `None` if no version is affected, and empty if only Git commits are listed.
    fn spans(&self) -> Option<Vec<Span>> {
        let default = self.default_status.as_deref();
        let is_commit = |one: &&Versions| one.version_type == "git";
        let mut spans: Vec<Span> =
            self.versions.iter().filter(|one| !is_commit(one)).flat_map(Versions::spans).collect();
        if default == Some("affected") {
            spans.push(span(Form::FromBefore, "", ""));
        } else if self.versions.is_empty() && default != Some("unaffected") {
            spans.push(span(Form::Text, "not stated", ""));
        } else if spans.iter().all(|one| one.is_unaffected) {
            return self.versions.iter().find(is_commit).map(|_| Vec::new());
        }
        Some(spans)
    }
}

impl Versions {
    fn spans(&self) -> Vec<Span> {
        let with = |status: &str, span: Span| match status {
            "affected" => Some(span),
            "unaffected" => Some(Span { is_unaffected: true, ..span }),
            _ => None,
        };
        let (form, to) = match (&self.less_than, &self.less_than_or_equal) {
            (Some(to), _) => (Form::FromBefore, to.trim()),
            (_, Some(to)) => (Form::FromThrough, to.trim()),
            (None, None) => return Vec::from_iter(with(&self.status, self.single())),
        };
        // Some authorities repeat the upper bound, or the product's name, as the lower one.
        let from = Some(self.version.trim()).filter(|from| {
            from.contains(|c: char| c.is_ascii_digit())
                && from.split(' ').count() < 4
                && *from != "0"
                && (*from != to || form == Form::FromThrough)
                && to.strip_suffix('*') != Some(from)
        });
        let is_open = to.ends_with('*') && !to.ends_with(".*") || is_among(to, PLACEHOLDERS);
        let (mut start, mut spans) = ((from.unwrap_or_default(), self.status.as_str()), Vec::new());
        let mut changes: Vec<_> = self.changes.iter().collect();
        changes.sort_by_key(|one| wardmesh_inventory::keys::natural_key(&one.at));
        for Change { at, status } in changes {
            spans.extend(with(start.1, span(Form::FromBefore, start.0, at)));
            start = (at, status);
        }
        spans.extend(with(start.1, span(form, start.0, if is_open { "" } else { to })));
        spans
    }

    /// One version, or a range in words such as `5.7.16 and earlier`.
    fn single(&self) -> Span {
        let text = self.version.trim();
        let is_plain = text.contains(|c: char| c.is_ascii_digit())
            && !text.contains([' ', '<', '>', '=', '*', ',', 'x']);
        match text {
            _ if is_plain && text != "0" => span(Form::Exact, text, ""),
            "0" | "*" => span(Form::FromBefore, "", ""),
            _ => span(Form::Text, &format!("{text:.300}"), ""),
        }
    }
}
