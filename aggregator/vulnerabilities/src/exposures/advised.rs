//! An advisory or a CVE, with its records and its KEV and EPSS data.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock, OnceLock};

use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::advisory::Versions;
use wardmesh_domain::state::vulnerabilities::advisories::{AdvisedProduct, Notice};
use wardmesh_domain::state::vulnerabilities::descriptions::Descriptions;
use wardmesh_domain::state::vulnerabilities::publications::{
    Details, ProductDetails, Remediation, Score,
};
use wardmesh_domain::state::vulnerabilities::records::{
    CveRecord, Form, Origin, Product, StoredRecord,
};

use super::reach::Access;
use super::recorded::evaluate::title;
use crate::advisories::entry::Entry;
use crate::advisories::identifier::{Identifier, split_key};
use crate::advisories::name::Lexicon;
use crate::advisories::range::Range;
use crate::advisories::scheme::describe;
use crate::recalls::abridged;

/// Characters of a CVE's description that serve as its title.
const TITLE_MAX: usize = 120;

/// The position of the product in a scanner's result.
pub(super) const SCANNED: usize = usize::MAX;

static SCANNED_PRODUCT: LazyLock<AdvisedProduct> = LazyLock::new(|| AdvisedProduct {
    vendor: String::new(),
    name: "Reported by a scanner".to_owned(),
    versions: String::new(),
    understood: true,
});

static NO_DETAILS: LazyLock<ProductDetails> = LazyLock::new(ProductDetails::default);

/// An advisory, ready to be matched.
#[derive(Debug)]
pub struct Advised {
    /// Its ID, CVEs and affected products. The products of CVE records are not among them.
    pub notice: Notice,
    /// The leader's times at which its products or CVEs last changed, and one of its CVEs last entered KEV.
    pub since: (Timestamp, Option<Timestamp>),
    /// Its known exploited CVEs.
    pub exploited: Vec<String>,
    /// The highest EPSS probability of its CVEs, in parts per million.
    pub likelihood: Option<u32>,
    pub details: Details,
    /// The sites whose scans are its only source; `None` if it was published.
    pub(super) scanned_at: Option<Box<[SiteId]>>,
    /// A KEV catalogue is imported.
    pub(super) has_kev: bool,
    pub(super) descriptions: Option<Box<Descriptions>>,
    /// One for each CVE of the notice, or empty if none has a score.
    likelihoods: Vec<Option<u32>>,
    /// Stands in for the details of every product of an advisory that was stored without them.
    implied: Option<Box<ProductDetails>>,
    /// For an advisory made from VEX, each product's SBOM and statement by position.
    pub(super) statements: Vec<(usize, usize)>,
    pub(super) rows: Vec<Arc<StoredRecord>>,
    /// The way to the flaw of a CVE.
    access: OnceLock<Access>,
    /// The products of the records, for callers that need a reference to one.
    listed: OnceLock<Box<[AdvisedProduct]>>,
}

impl Advised {
    /// Whether a caller with these sites may know of it. `None` stands for all sites.
    pub fn is_within(&self, sites: Option<&[SiteId]>) -> bool {
        self.scanned_at
            .as_deref()
            .zip(sites)
            .is_none_or(|(own, sites)| own.iter().any(|site| sites.contains(site)))
    }

    pub(super) fn new(
        notice: Notice,
        details: Option<Details>,
        since: (Timestamp, Option<Timestamp>),
    ) -> Self {
        let details = details.unwrap_or_else(|| Details {
            vulnerabilities: notice.cves.clone(),
            ..Details::default()
        });
        let implied = (details.products.len() < notice.products.len()).then(|| {
            let vulnerabilities = (0..details.vulnerabilities.len() as u32).collect();
            Box::new(ProductDetails { vulnerabilities, ..ProductDetails::default() })
        });
        let (exploited, likelihood, descriptions, likelihoods, statements, rows, access, listed) =
            Default::default();
        Self {
            notice,
            since,
            exploited,
            likelihood,
            details,
            scanned_at: None,
            has_kev: false,
            descriptions,
            likelihoods,
            implied,
            statements,
            rows,
            access,
            listed,
        }
    }

    /// A CVE, or a record of OSV without one. NVD's record describes it best, and an update for several CVEs worst.
    pub(super) fn of_records(id: &str, mut rows: Vec<Arc<StoredRecord>>) -> Self {
        rows.sort_by_key(|row| (row.record.id != id, row.record.origin, row.record.cves.len()));
        let records = || rows.iter().map(|row| &row.record);
        let cves =
            Vec::from_iter(records().flat_map(|one| &one.cves).find(|cve| *cve == id).cloned());
        let summary = records().map(|one| &one.summary).find(|text| !text.is_empty());
        let named = records().filter_map(CveRecord::exploited_as).find(|name| !name.is_empty());
        let title = named
            .or(summary.map(String::as_str))
            .map_or_else(|| id.to_owned(), |text| abridged(text, TITLE_MAX));
        let score = records().find_map(|one| one.cvss.clone());
        let details = Details {
            vulnerabilities: vec![cves.first().cloned().unwrap_or_default()],
            scores: Vec::from_iter(score.map(|(base, vector)| Score {
                vulnerability: 0,
                base,
                vector,
            })),
            released_at: records().filter_map(|one| one.modified).max(),
            ..Details::default()
        };
        let created_at = rows.iter().map(|row| row.created_at).min().unwrap_or_default();
        let since = (created_at, rows.iter().filter_map(|row| row.exploited_at).max());
        let notice = Notice { id: id.to_owned(), title, cves, products: Vec::new() };
        Self { rows, ..Self::new(notice, Some(details), since) }
    }

    pub(super) fn rate(
        &mut self,
        (exploited, has_kev): (&BTreeSet<String>, bool),
        likelihood: impl Fn(&str) -> Option<u32>,
    ) {
        let cves = self.notice.cves.iter();
        self.has_kev = has_kev;
        self.exploited =
            cves.clone().filter(|cve| exploited.contains(cve.as_str())).cloned().collect();
        self.likelihood = cves.clone().filter_map(|cve| likelihood(cve)).max();
        self.likelihoods =
            cves.filter(|_| self.likelihood.is_some()).map(|cve| likelihood(cve)).collect();
    }

    /// The first publication of its CVE records.
    pub fn published(&self) -> Option<Timestamp> {
        self.records()
            .filter(|_| self.details.tracking_id.is_empty())
            .filter_map(|one| one.published)
            .min()
    }

    /// Whether its records give any software the same hit as another's.
    pub(super) fn matches_like(&self, other: &Self) -> bool {
        (&self.notice, &self.rows, &self.details) == (&other.notice, &other.rows, &other.details)
            && (&self.exploited, &self.likelihoods) == (&other.exploited, &other.likelihoods)
            && self.descriptions == other.descriptions
    }

    /// The EPSS probability of one of its CVEs, in parts per million.
    pub fn likelihood_of(&self, cve: &str) -> Option<u32> {
        *self.likelihoods.iter().zip(&self.notice.cves).find(|(_, own)| *own == cve)?.0
    }

    /// Whether it has an ID, as stored, as published, or as that of one of its records.
    pub fn has_id(&self, id: &str) -> bool {
        self.ids().any(|own| own.eq_ignore_ascii_case(id.trim()))
    }

    pub(super) fn ids(&self) -> impl Iterator<Item = &String> {
        let records = self.rows.iter().map(|row| &row.record.id);
        let ids = [&self.notice.id, &self.details.tracking_id].into_iter().chain(records);
        ids.filter(|id| !id.is_empty())
    }

    /// Whether NVD or the CVE List has rejected it, or every record of it is withdrawn, or it is a withdrawn letter.
    pub fn is_withdrawn(&self) -> bool {
        let mut own = self.rows.iter().map(|row| &row.record);
        let latest = own
            .clone()
            .filter(|one| one.origin != Origin::Osv && one.id == self.notice.id)
            .max_by_key(|one| one.modified);
        self.notice.products.is_empty()
            && (!self.rows.is_empty()
                || self.notice.id.starts_with(crate::advisories::letter::PREFIX))
            && (latest.is_some_and(|one| one.is_withdrawn) || own.all(|one| one.is_withdrawn))
    }

    pub(super) fn records(&self) -> impl Iterator<Item = &CveRecord> + Clone {
        self.rows.iter().map(|row| &row.record)
    }

    /// The databases that its records come from.
    pub fn origins(&self) -> BTreeSet<Origin> {
        self.records()
            .filter(|_| self.details.tracking_id.is_empty())
            .map(|one| one.origin)
            .collect()
    }

    /// Those of its CVEs that a record is about.
    pub(super) fn cves_of<'a>(
        &'a self,
        record: &'a CveRecord,
    ) -> impl Iterator<Item = &'a String> + Clone {
        self.notice.cves.iter().filter(|cve| record.cves.binary_search(cve).is_ok())
    }

    /// The CVSS score and the access that count for a match with one of its records.
    pub(super) fn severity_of(&self, record: &CveRecord) -> (Option<u8>, Access) {
        match (&self.details.scores[..], &record.cvss) {
            ([score], _) => (Some(score.base), *self.access.get_or_init(|| self.access(score))),
            (_, Some((base, vector))) => (Some(*base), Access::new(vector, &record.summary)),
            _ => (None, *self.access.get_or_init(|| Access::new("", &record.summary))),
        }
    }

    pub(super) fn access(&self, score: &Score) -> Access {
        Access::new(&score.vector, self.description(score.vulnerability).unwrap_or_default())
    }

    /// The impact in the publisher's words.
    pub fn summary(&self) -> Option<&str> {
        let stated = self.descriptions.iter().map(|one| one.summary.as_str());
        let recorded = self.records().filter(|_| self.details.tracking_id.is_empty());
        stated.chain(recorded.map(|one| one.summary.as_str())).find(|text| !text.is_empty())
    }

    /// The description of the vulnerability at a position.
    pub fn description(&self, vulnerability: u32) -> Option<&str> {
        match &self.descriptions {
            Some(all) => all
                .vulnerabilities
                .get(vulnerability as usize)
                .map(String::as_str)
                .filter(|text| !text.is_empty()),
            None => self.summary(),
        }
    }

    /// Its CVSS vectors.
    pub fn vectors(&self) -> impl Iterator<Item = &str> {
        self.details
            .scores
            .iter()
            .map(|score| score.vector.as_str())
            .filter(|vector| !vector.is_empty())
    }

    /// The product of the notice at a position.
    pub(super) fn product(&self, at: usize) -> (&AdvisedProduct, &ProductDetails) {
        let details = self.details.products.get(at).or(self.implied.as_deref());
        (&self.notice.products[at], details.unwrap_or(&NO_DETAILS))
    }

    /// The products of the notice.
    pub(super) fn products(&self) -> impl Iterator<Item = (&AdvisedProduct, &ProductDetails)> {
        (0..self.notice.products.len()).map(|at| self.product(at))
    }

    fn recorded(&self) -> impl Iterator<Item = &Product> {
        self.records().flat_map(CveRecord::products)
    }

    /// The number of products in the notice and the records.
    pub fn count_products(&self) -> usize {
        self.notice.products.len() + self.recorded().count()
    }

    /// The position of a record's product, after those of the notice.
    pub(super) fn position_of(&self, product: &Product) -> usize {
        self.notice.products.len()
            + self.recorded().position(|one| std::ptr::eq(one, product)).unwrap_or(0)
    }

    /// The product of the notice or of a record at a position.
    pub fn shown_product(
        &self,
        at: usize,
    ) -> Option<(Cow<'_, AdvisedProduct>, Cow<'_, ProductDetails>)> {
        if at == SCANNED {
            return Some((Cow::Borrowed(&SCANNED_PRODUCT), Cow::Borrowed(&NO_DETAILS)));
        }
        let Some(at) = at.checked_sub(self.notice.products.len()) else {
            let (product, details) = self.product(at);
            return Some((Cow::Borrowed(product), Cow::Borrowed(details)));
        };
        let vulnerabilities = (0..self.details.vulnerabilities.len() as u32).collect();
        let details = ProductDetails { vulnerabilities, ..ProductDetails::default() };
        Some((Cow::Owned(shown(self.recorded().nth(at)?)), Cow::Owned(details)))
    }

    /// The same product as a reference, which keeps the products of all its records in memory.
    pub(super) fn listed_product(&self, at: usize) -> Option<&AdvisedProduct> {
        if at == SCANNED {
            return Some(&SCANNED_PRODUCT);
        }
        let listed = || self.listed.get_or_init(|| self.recorded().map(shown).collect());
        self.notice.products.get(at).or_else(|| listed().get(at - self.notice.products.len()))
    }

    pub fn cve(&self, vulnerability: u32) -> Option<&String> {
        self.details.vulnerabilities.get(vulnerability as usize).filter(|cve| !cve.is_empty())
    }

    /// The remediations of the product at a position, in the source's order. A record's product has them all.
    pub(super) fn remediations(&self, product: usize) -> Vec<&Remediation> {
        let all = &self.details.remediations;
        let mut own = match product < self.notice.products.len() {
            true => {
                let mut places = self.product(product).1.remediations.clone();
                places.sort_unstable();
                Vec::from_iter(places.iter().filter_map(|at| all.get(*at as usize)))
            }
            false => all.iter().collect(),
        };
        // An advisory repeats them for each of its flaws.
        let mut seen = BTreeSet::new();
        own.retain(|one| seen.insert(&one.details));
        own
    }

    /// Those remediations as one text. CISA gives each sentence, item and link a line of its own.
    pub(super) fn remedy(&self, product: usize) -> Option<String> {
        let lines = Vec::from_iter(self.remediations(product).iter().map(|one| one.details.trim()));
        Some(lines.join(" ")).filter(|text| !text.is_empty())
    }

    pub(super) fn entry(&self, at: usize, lexicon: &Lexicon) -> Entry {
        let (product, details) = self.product(at);
        let mut entry = Entry::read(lexicon, &product.name, &product.versions);
        // The first reader's flag has two causes. Text that it could not parse is tried again; a status is not.
        let was_unparsed = || {
            !product.versions.is_empty()
                && Versions::read(&product.versions) == Versions::NotUnderstood
        };
        if !product.understood && !was_unparsed() {
            (entry.range, entry.models) = (Range::default(), None);
        }
        for name in details.identifiers.iter().filter(|text| Identifier::read(text).is_none()) {
            entry.add_name(lexicon, name);
        }
        entry
    }
}

fn shown(product: &Product) -> AdvisedProduct {
    let (vendor, name) = match split_key(&product.key) {
        Some((vendor, name)) => (vendor.replace('_', " "), name.replace('_', " ")),
        None if product.scope.is_empty() => (String::new(), title(&product.key)),
        None => (String::new(), format!("{} (release {})", product.key, product.scope)),
    };
    let understood = product
        .spans
        .iter()
        .all(|span| span.form != Form::Text || Range::read(&span.from).is_complete);
    AdvisedProduct { vendor, name, versions: describe(&product.spans), understood }
}
