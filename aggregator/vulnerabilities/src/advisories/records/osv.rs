//! A record in the OSV schema (ossf.github.io/osv-schema).

use serde::Deserialize;
use wardmesh_domain::state::vulnerabilities::records::{
    Configuration, CveRecord, Form, Origin, Product, ProductKind, Span,
};

use super::{SUMMARY_MAX, merge, span, time};
use crate::advisories::identifier::Identifier;
use crate::advisories::range::Membership;
use crate::advisories::scheme::Scheme;
use crate::recalls::abridged;

/// The ecosystems that `advisories update` fetches, each with the start of its package URLs.
pub const ECOSYSTEMS: [(&str, &str); 14] = [
    ("AlmaLinux", "pkg:rpm/almalinux/"),
    ("Alpine", "pkg:apk/alpine/"),
    ("Debian", "pkg:deb/debian/"),
    ("Go", "pkg:golang/"),
    ("Maven", "pkg:maven/"),
    ("NuGet", "pkg:nuget/"),
    ("Packagist", "pkg:composer/"),
    ("PyPI", "pkg:pypi/"),
    ("Red Hat", "pkg:rpm/redhat/"),
    ("Rocky Linux", "pkg:rpm/rocky/"),
    ("RubyGems", "pkg:gem/"),
    ("Ubuntu", "pkg:deb/ubuntu/"),
    ("crates.io", "pkg:cargo/"),
    ("npm", "pkg:npm/"),
];

/// The ecosystem of a package.
pub fn ecosystem(key: &str) -> Option<&'static str> {
    ECOSYSTEMS.iter().find(|(_, start)| key.starts_with(start)).map(|(name, _)| *name)
}

#[derive(Deserialize)]
pub(super) struct Document {
    id: String,
    modified: String,
    published: Option<String>,
    withdrawn: Option<String>,
    aliases: Option<Vec<String>>,
    upstream: Option<Vec<String>>,
    related: Option<Vec<String>>,
    summary: Option<String>,
    details: Option<String>,
    severity: Option<Vec<Severity>>,
    affected: Option<Vec<Affected>>,
}

#[derive(Deserialize)]
struct Severity {
    score: String,
}

#[derive(Deserialize)]
struct Affected {
    package: Option<Package>,
    ranges: Option<Vec<Range>>,
    versions: Option<Vec<String>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Package {
    ecosystem: String,
    name: String,
    purl: Option<String>,
}

#[derive(Deserialize)]
struct Range {
    #[serde(rename = "type")]
    kind: String,
    events: Vec<Event>,
}

#[derive(Deserialize)]
struct Event {
    introduced: Option<String>,
    fixed: Option<String>,
    last_affected: Option<String>,
}

impl Document {
    pub(super) fn record(self) -> CveRecord {
        let mut products = Vec::new();
        let affected = self.affected.iter().flatten().filter_map(Affected::product);
        affected.for_each(|product| merge(&mut products, product));
        let cves = |ids: &mut dyn Iterator<Item = &String>| -> Vec<String> {
            ids.filter(|id| wardmesh_domain::advisory::cve(id).is_some()).cloned().collect()
        };
        let mut own = self.aliases.iter().chain(&self.upstream).flatten().chain([&self.id]);
        let mut own = cves(&mut own);
        // Distributions listed the CVEs of an update as related before `upstream` existed.
        if own.is_empty() && products.iter().any(|one| Identifier::is_distributed(&one.key)) {
            own = cves(&mut self.related.iter().flatten());
        }
        own.sort();
        own.dedup();
        let vectors = self.severity.iter().flatten().map(|one| &one.score);
        let scores = vectors.filter_map(|vector| {
            let score = vector.parse::<cvss::Cvss>().ok()?.score();
            Some(((score * 10.0).round() as u8, vector.clone()))
        });
        let summary = self.summary.filter(|text| !text.is_empty()).or(self.details);
        CveRecord {
            id: self.id.trim().to_owned(),
            origin: Origin::Osv,
            published: self.published.as_deref().and_then(time),
            modified: time(&self.modified),
            is_withdrawn: self.withdrawn.is_some(),
            cves: own,
            summary: abridged(&summary.unwrap_or_default(), SUMMARY_MAX),
            cvss: scores.min_by_key(|(_, vector)| !vector.starts_with("CVSS:3")),
            configurations: vec![Configuration { products, platforms: Vec::new() }],
        }
    }
}

impl Affected {
    fn product(&self) -> Option<Product> {
        let Package { ecosystem, name, purl } = self.package.as_ref()?;
        let mut parts = ecosystem.split(':');
        let family = parts.next()?;
        let known = ECOSYSTEMS.iter().find(|(known, _)| *known == family);
        let purl = known
            .map(|(_, start)| format!("{start}{}", name.replace(':', "/").replace('@', "%40")))
            .or(purl.clone());
        let key = Identifier::read(&purl?)?.package;
        // `Debian:12`, `Alpine:v3.17`, `Ubuntu:Pro:18.04:LTS`, `Red Hat:enterprise_linux:8::baseos`
        let mut releases = parts.map(|part| part.trim_start_matches('v'));
        let release = releases.find(|part| part.starts_with(|c: char| c.is_ascii_digit()));
        let ranges = self.ranges.iter().flatten().filter(|range| range.kind != "GIT");
        let mut spans: Vec<_> = ranges.flat_map(Range::spans).collect();
        // A version is affected if it is listed or in a range.
        let scheme = Scheme::of(&key).unwrap_or(Scheme::Upstream);
        let listed = self.versions.iter().flatten();
        let further = listed.filter(|one| scheme.contains(one, &spans).0 != Membership::Inside);
        let further: Vec<_> = further.map(|one| span(Form::Exact, one, "")).collect();
        spans.extend(further);
        if spans.is_empty() {
            spans.push(span(Form::Text, "Git commits", ""));
        }
        let scope = release.filter(|_| Identifier::is_distributed(&key)).unwrap_or_default().into();
        Some(Product { key: key.into(), kind: ProductKind::Package, scope, spans })
    }
}

impl Range {
    /// Pairs the n-th start with the n-th end. The schema promises no order, so events that do not alternate are sorted.
    fn spans(&self) -> Vec<Span> {
        let mut starts: Vec<_> =
            self.events.iter().filter_map(|one| one.introduced.as_deref()).collect();
        let ends = self.events.iter().filter_map(|one| {
            let fixed = one.fixed.as_deref().map(|version| (Form::FromBefore, version));
            fixed.or(one.last_affected.as_deref().map(|version| (Form::FromThrough, version)))
        });
        let mut ends: Vec<_> = ends.collect();
        if !self
            .events
            .iter()
            .enumerate()
            .all(|(at, one)| one.introduced.is_some() == (at % 2 == 0))
        {
            starts.sort_by_key(|start| wardmesh_inventory::keys::natural_key(start));
            ends.sort_by_key(|(_, end)| wardmesh_inventory::keys::natural_key(end));
            starts.dedup();
            ends.dedup();
        }
        // Of several ends after the last start, the highest clears least.
        if let Some(last) = starts.len().checked_sub(1).filter(|last| last + 1 < ends.len()) {
            ends.drain(last..ends.len() - 1);
        }
        let ends = ends.into_iter().chain(std::iter::repeat((Form::FromBefore, "")));
        let pairs = starts.into_iter().zip(ends);
        pairs
            .map(|(from, (form, to))| span(form, if from == "0" { "" } else { from }, to))
            .collect()
    }
}
