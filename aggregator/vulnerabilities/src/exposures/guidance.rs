//! Gathers what all sources say about removing a product's flaws, so that a further source never takes advice away.

use super::advised::SCANNED;
use super::{Assessed, Rated};

/// The flaws that are named with KEV's advice or a link.
const NAMED_MAX: usize = 3;

/// The remedies for a product's vulnerabilities that have no version to update to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Outlook {
    /// KEV says to apply the vendor's fix for this exploited CVE.
    VendorFix(String),
    /// This advisory or scanner result describes a fix or a mitigation.
    Described(String),
    /// No source says whether this flaw has a fix.
    Unknown(String),
    /// For every flaw, a source says that there is none.
    NoFix,
}

pub(crate) struct Guidance {
    pub(crate) outlook: Outlook,
    /// The sources' words and links.
    pub(crate) detail: Option<String>,
}

impl Rated<'_> {
    fn product(&self) -> usize {
        self.hit.as_stated().map_or(usize::MAX, |matched| matched.product)
    }

    /// Its source's words on how to remove or contain it.
    fn remediation(&self) -> Option<String> {
        match self.hit.as_stated().filter(|matched| matched.product == SCANNED) {
            Some(scanned) => scanned.remedy.clone(),
            None => self.advisory.remedy(self.product()),
        }
    }

    /// Whether those words only say that there is no remedy.
    fn denies_fix(&self) -> bool {
        let all = self.advisory.remediations(self.product());
        let is_none = |category: &str| ["none_available", "no_fix_planned"].contains(&category);
        !all.is_empty() && all.iter().all(|one| is_none(&one.category))
    }
}

/// KEV's other actions say that the product has reached its end of life, or point elsewhere.
fn says_to_apply(action: &str) -> bool {
    action.starts_with("Apply")
}

fn says_to_retire(action: &str) -> bool {
    let action = action.to_lowercase();
    action.contains("end-of-life")
        && !["upgrade", "update", "mitigation"].iter().any(|word| action.contains(word))
}

impl Assessed<'_> {
    /// A flaw's own exposure, and those of the advisories that have the same CVE for this equipment.
    fn sources_of<'a>(&'a self, flaw: &Rated<'a>) -> impl Iterator<Item = Rated<'a>> + use<'a> {
        let record = flaw.hit.advisory;
        let advisories =
            self.assessment.links.iter().filter_map(move |link| link.advisory_of(record));
        [*flaw].into_iter().chain(advisories.filter_map(|at| self.exposure(at)))
    }

    /// The guidance for some flaws of one product, the strongest first. `None` without any.
    pub(crate) fn guidance<'a>(&'a self, flaws: &[Rated<'a>]) -> Option<Guidance> {
        let mut flaws = flaws.to_vec();
        flaws.sort_by_key(|flaw| !flaw.hit.is_exploited);
        let mut described = Vec::new();
        let mut references = Vec::new();
        let mut outlooks = Vec::new();
        for flaw in &flaws {
            let sources = Vec::from_iter(self.sources_of(flaw));
            described.extend(sources.iter().filter_map(Rated::remediation));
            let exploited = flaw.exploited_cve();
            let required = exploited.and_then(|cve| Some((cve, self.catalogue.required.get(cve)?)));
            let id = &flaw.advisory.notice.id;
            let link = flaw.advisory.records().flat_map(|record| record.links()).next();
            references.extend(match required {
                Some((cve, action)) => {
                    let links = action.links.iter().map(String::as_str);
                    let links =
                        Vec::from_iter(links.chain(link.filter(|_| action.links.is_empty())));
                    Some(
                        format!("CISA on {cve}: {} {}", action.text, links.join(" "))
                            .trim_end()
                            .to_owned(),
                    )
                }
                None => link.map(|link| format!("The vendor on {id}: {link}")),
            });
            let helping =
                sources.iter().find(|one| one.remediation().is_some() && !one.denies_fix());
            outlooks.push(match (helping, required) {
                (Some(source), _) => Outlook::Described(source.advisory.notice.id.clone()),
                _ if sources.iter().any(Rated::denies_fix) => Outlook::NoFix,
                (None, Some((cve, action))) if says_to_apply(&action.text) => {
                    Outlook::VendorFix(cve.clone())
                }
                (None, Some((_, action))) if says_to_retire(&action.text) => Outlook::NoFix,
                (None, _) => Outlook::Unknown(exploited.unwrap_or(id).clone()),
            });
        }
        let rank = |outlook: &Outlook| match outlook {
            Outlook::VendorFix(_) | Outlook::Described(_) => 0,
            Outlook::Unknown(_) => 1,
            Outlook::NoFix => 2,
        };
        let outlook = outlooks.into_iter().min_by_key(rank)?;
        let mut parts = Vec::new();
        for part in described.into_iter().chain(references.into_iter().take(NAMED_MAX)) {
            if !parts.contains(&part) {
                parts.push(part);
            }
        }
        Some(Guidance { outlook, detail: Some(parts.join(" ")).filter(|text| !text.is_empty()) })
    }
}
