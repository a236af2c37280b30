//! Collects the status, scores and remediations that a document gives each product (section 3.2.3).

use std::collections::{BTreeMap, BTreeSet, HashMap};

use wardmesh_domain::state::vulnerabilities::publications::{ProductStatus, Remediation, Score};

use super::schema::{Document, Vulnerability};
use super::{CsafError, tenths};

/// Pairs of product and remediation. Product groups let a small document state very many.
const LINKS_MAX: usize = 4_000_000;

/// Positions in the lists of a document.
pub(super) type Positions = BTreeSet<u32>;

#[derive(Default)]
pub(super) struct Statements<'a> {
    pub(super) scores: Vec<Score>,
    pub(super) remediations: Vec<Remediation>,
    /// The vulnerabilities of each product ID, by status.
    pub(super) statuses: HashMap<&'a str, BTreeMap<ProductStatus, Positions>>,
    /// By product ID. The empty ID holds those that name no product.
    pub(super) scored: HashMap<&'a str, Positions>,
    pub(super) remedied: HashMap<&'a str, Positions>,
}

impl<'a> Statements<'a> {
    pub(super) fn of(document: &'a Document) -> Result<Self, CsafError> {
        let groups = document.product_tree.product_groups.iter();
        let groups: HashMap<_, _> =
            groups.map(|group| (&group.group_id, &group.product_ids)).collect();
        let (mut all, mut known, mut links) = (Self::default(), HashMap::new(), 0);
        for (at, vulnerability) in (0..).zip(&document.vulnerabilities) {
            all.add_statuses(at, vulnerability);
            all.add_scores(at, vulnerability);
            for one in vulnerability.remediations.iter() {
                let position =
                    *known.entry((&one.category, &one.details, &one.url)).or_insert_with(|| {
                        let (category, details, url) =
                            (one.category.clone(), one.details.clone(), one.url.clone());
                        all.remediations.push(Remediation { category, details, url });
                        all.remediations.len() as u32 - 1
                    });
                let members =
                    one.group_ids.iter().filter_map(|id| groups.get(id).copied()).flatten();
                let ids = one.product_ids.iter().chain(members).take(LINKS_MAX + 1);
                links += link(&mut all.remedied, ids, position);
                if links > LINKS_MAX {
                    let limit = format!(
                        "the document links products to remediations more than {LINKS_MAX} times"
                    );
                    return Err(CsafError::TooLarge(limit));
                }
            }
        }
        Ok(all)
    }

    fn add_statuses(&mut self, at: u32, vulnerability: &'a Vulnerability) {
        for (group, ids) in &vulnerability.product_status {
            let status = match group.as_str() {
                "known_affected" => ProductStatus::Affected,
                "first_affected" => ProductStatus::FirstAffected,
                "last_affected" => ProductStatus::LastAffected,
                "fixed" | "first_fixed" => ProductStatus::Fixed,
                "known_not_affected" => ProductStatus::NotAffected,
                // A recommended version may still be vulnerable.
                "recommended" => {
                    for id in ids {
                        self.statuses.entry(id).or_default();
                    }
                    continue;
                }
                "under_investigation" => ProductStatus::UnderInvestigation,
                _ => ProductStatus::Unstated,
            };
            for id in ids {
                self.statuses.entry(id).or_default().entry(status).or_default().insert(at);
            }
        }
    }

    fn add_scores(&mut self, at: u32, vulnerability: &'a Vulnerability) {
        for metric in vulnerability.scores.iter().chain(vulnerability.metrics.iter()) {
            let content = metric.content.as_deref().unwrap_or(metric);
            // CVSS 2 uses another scale, so it counts only alone.
            let old = content
                .cvss_v2
                .iter()
                .filter(|_| content.cvss_v3.is_none() && content.cvss_v4.is_none());
            for cvss in content.cvss_v4.iter().chain(&content.cvss_v3).chain(old) {
                let Some(base) = tenths(&cvss.base_score) else { continue };
                link(&mut self.scored, metric.products.iter(), self.scores.len() as u32);
                self.scores.push(Score {
                    vulnerability: at,
                    base,
                    vector: cvss.vector_string.clone(),
                });
            }
        }
    }
}

/// Returns the number of product IDs.
fn link<'a>(
    links: &mut HashMap<&'a str, Positions>,
    ids: impl Iterator<Item = &'a String>,
    position: u32,
) -> usize {
    let mut count = 0;
    for id in ids {
        links.entry(id).or_default().insert(position);
        count += 1;
    }
    if count == 0 {
        links.entry("").or_default().insert(position);
    }
    count
}
