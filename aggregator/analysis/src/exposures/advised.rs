//! An advisory with its KEV and EPSS data.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::advisory::Versions;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::advisories::{AdvisedProduct, Notice};
use wardmesh_domain::state::publications::{Details, ProductDetails, Remediation};

use crate::advisories::entry::Entry;
use crate::advisories::identifier::Identifier;
use crate::advisories::name::Lexicon;
use crate::advisories::range::Range;

/// An advisory, ready to be matched.
#[derive(Debug)]
pub struct Advised {
    /// Its ID, CVEs and affected products.
    pub notice: Notice,
    /// The leader's times at which its products or CVEs last changed, and one of its CVEs last entered KEV.
    pub since: (Timestamp, Option<Timestamp>),
    /// Its known exploited CVEs.
    pub exploited: Vec<String>,
    /// The highest EPSS probability of its CVEs, in parts per million.
    pub likelihood: Option<u32>,
    #[doc(hidden)]
    pub details: Details,
    pub(super) likelihoods: BTreeMap<String, u32>,
    /// Stands in for the details of every product of an advisory that was stored without them.
    implied: ProductDetails,
    /// For an advisory made from VEX, each product's SBOM and statement by position.
    pub(super) statements: Vec<(usize, usize)>,
}

impl Advised {
    pub(super) fn new(
        notice: Notice,
        details: Option<Details>,
        since: (Timestamp, Option<Timestamp>),
    ) -> Self {
        let details = details.unwrap_or_else(|| Details {
            vulnerabilities: notice.cves.clone(),
            ..Details::default()
        });
        let vulnerabilities = (0..details.vulnerabilities.len() as u32).collect();
        let implied = ProductDetails { vulnerabilities, ..ProductDetails::default() };
        let (exploited, likelihood, likelihoods, statements) = Default::default();
        Self { notice, since, exploited, likelihood, details, likelihoods, implied, statements }
    }

    pub(super) fn rate(
        &mut self,
        exploited: &BTreeSet<&str>,
        likelihood: impl Fn(&str) -> Option<u32>,
    ) {
        let cves = self.notice.cves.iter();
        self.exploited =
            cves.clone().filter(|cve| exploited.contains(cve.as_str())).cloned().collect();
        self.likelihoods = cves.filter_map(|cve| Some((cve.clone(), likelihood(cve)?))).collect();
        self.likelihood = self.likelihoods.values().copied().max();
    }

    /// Whether it has an ID, as stored or as published.
    #[doc(hidden)]
    pub fn has_id(&self, id: &str) -> bool {
        [&self.notice.id, &self.details.tracking_id]
            .iter()
            .any(|own| !own.is_empty() && own.eq_ignore_ascii_case(id.trim()))
    }

    /// Its CVSS vectors.
    #[doc(hidden)]
    pub fn vectors(&self) -> impl Iterator<Item = &str> {
        self.details
            .scores
            .iter()
            .map(|score| score.vector.as_str())
            .filter(|vector| !vector.is_empty())
    }

    /// The affected product at a position.
    #[doc(hidden)]
    pub fn product(&self, at: usize) -> (&AdvisedProduct, &ProductDetails) {
        (&self.notice.products[at], self.details.products.get(at).unwrap_or(&self.implied))
    }

    #[doc(hidden)]
    pub fn products(&self) -> impl Iterator<Item = (&AdvisedProduct, &ProductDetails)> {
        (0..self.notice.products.len()).map(|at| self.product(at))
    }

    #[doc(hidden)]
    pub fn cve(&self, vulnerability: u32) -> Option<&String> {
        self.details.vulnerabilities.get(vulnerability as usize).filter(|cve| !cve.is_empty())
    }

    /// The remediation that helps most with a product.
    pub(super) fn remedy(&self, product: &ProductDetails) -> Option<&Remediation> {
        let all = product
            .remediations
            .iter()
            .filter_map(|at| self.details.remediations.get(*at as usize));
        all.min_by_key(|one| {
            let rank = ["vendor_fix", "mitigation", "workaround"]
                .iter()
                .position(|known| *known == one.category);
            // CISA splits lists into one remediation a line, headings included.
            (one.details.trim_end().ends_with(':'), rank.unwrap_or(3))
        })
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
