//! Evaluates an installed product against one entry of an advisory.
//!
//! Only the product's own version, outside a fully understood range, gives `not_affected`.

use std::collections::BTreeSet;
use std::sync::Arc;

use wardmesh_domain::state::vulnerabilities::advisories::AdvisedProduct;
use wardmesh_domain::state::vulnerabilities::publications::{ProductDetails, ProductStatus};
use wardmesh_inventory::version::{Relation, Version};

use super::software::Software;
use super::vendors::{Position, Role};
use super::{Advised, Standing};
use crate::advisories::entry::Entry;
use crate::advisories::likeness::Likeness;
use crate::advisories::range::{Membership, NOT_UNDERSTOOD, Range};
use crate::advisories::remedies;
use crate::recalls::abridged;

const ALL_VERSIONS: &str = "every version is affected";

/// Phrases with which a remedy says that an update leaves a flaw open.
const STILL_VULNERABLE: [&str; 7] = [
    "still present",
    "still vulnerable",
    "still affected",
    "remain vulnerable",
    "remains vulnerable",
    "remain affected",
    "remains affected",
];

/// Characters of a remedy that a reason quotes.
const SENTENCE_MAX: usize = 240;

/// Parts that a reason names.
const PARTS_MAX: usize = 5;

#[derive(Clone, Debug)]
pub(super) struct Verdict {
    pub(super) position: Position,
    pub(super) software: Arc<Software>,
    pub(super) standing: Standing,
    pub(super) version: Option<String>,
    pub(super) reason: String,
    pub(super) vulnerabilities: Vec<u32>,
    pub(super) fixed_version: Option<String>,
    /// The affected versions end before a known one, which need not exist.
    pub(super) is_bounded: bool,
    /// The device hosts the affected product, whose version is not known.
    pub(super) is_host: bool,
}

impl Verdict {
    /// Lowers a verdict that is more certain than `limit`.
    pub(super) fn doubt(&mut self, limit: Standing, why: &str) {
        if self.standing < limit {
            (self.standing, self.reason) = (limit, format!("{why}; {}", self.reason));
        }
    }
}

/// One entry of an advisory and one installed product.
pub(super) struct Pairing<'a> {
    pub(super) advised: &'a Advised,
    pub(super) position: Position,
    pub(super) software: &'a Arc<Software>,
}

impl<'a> Pairing<'a> {
    pub(super) fn verdict(&self, standing: Standing, reason: impl Into<String>) -> Verdict {
        Verdict {
            position: self.position,
            software: Arc::clone(self.software),
            standing,
            version: None,
            reason: reason.into(),
            vulnerabilities: self.product().1.vulnerabilities.clone(),
            fixed_version: None,
            is_bounded: false,
            is_host: false,
        }
    }

    fn product(&self) -> (&'a AdvisedProduct, &'a ProductDetails) {
        self.advised.product(self.position.1)
    }

    pub(super) fn evaluate(&self, entry: &Entry, role: Role) -> Option<Verdict> {
        let (product, details) = self.product();
        let part = || {
            self.verdict(
                Standing::Unknown,
                format!("check this part: {} {}", product.name, product.versions).trim_end(),
            )
        };
        let mut verdict = match role {
            Role::Title => return Some(self.parts()),
            Role::Host(_) => {
                let is_excluded = self
                    .software
                    .installed
                    .versions
                    .iter()
                    .map(|one| entry.range.contains(one))
                    .min()
                    == Some(Membership::Outside);
                return (!is_excluded).then(|| Verdict { is_host: true, ..part() });
            }
            // A number that looks like a model may be a version after all.
            Role::Product(likeness) if entry.models.is_some() => {
                Some(self.by_version(&entry.range)).filter(|one| {
                    likeness == Likeness::Same && one.standing == Standing::Affected
                })?
            }
            Role::Product(Likeness::Part) | Role::Model(Likeness::Part) => part(),
            Role::Product(Likeness::Series) | Role::Model(Likeness::Series) => self.verdict(
                Standing::Unknown,
                format!("check the model: the advisory names {}", product.name),
            ),
            Role::Model(Likeness::Same) => self.verdict(Standing::Affected, ALL_VERSIONS),
            Role::Product(Likeness::Same) => self.by_version(&entry.range),
            Role::Product(Likeness::Kind) | Role::Model(Likeness::Kind) => {
                let mut verdict = self.by_version(&entry.range);
                verdict.doubt(Standing::Likely, &format!("the advisory names {}", product.name));
                verdict
            }
        };
        let restriction = (!details.restriction.is_empty())
            .then(|| format!("check this condition: {}", details.restriction));
        let status = match details.status {
            ProductStatus::UnderInvestigation => Some("the publisher is still investigating"),
            ProductStatus::Unstated => Some("the advisory gives the product no status"),
            _ => None,
        };
        if let Some(why) = status.filter(|_| verdict.standing < Standing::Unknown) {
            (verdict.standing, verdict.reason) = (Standing::Unknown, why.to_owned());
        }
        if self.software.is_banner {
            verdict.doubt(Standing::Likely, "this version shows no patch level or backport");
        }
        entry
            .condition
            .iter()
            .chain(&restriction)
            .for_each(|why| verdict.doubt(Standing::Unknown, why));
        Some(verdict)
    }

    fn parts(&self) -> Verdict {
        let names: BTreeSet<&str> =
            self.advised.products().map(|(one, _)| one.name.as_str()).collect();
        let more = if names.len() > PARTS_MAX { ", …" } else { "" };
        let names: Vec<_> = names.into_iter().take(PARTS_MAX).collect();
        let vulnerabilities = (0..self.advised.details.vulnerabilities.len() as u32).collect();
        Verdict {
            vulnerabilities,
            ..self
                .verdict(Standing::Unknown, format!("check this part: {}{more}", names.join(", ")))
        }
    }

    /// The worst verdict among the installed versions.
    fn by_version(&self, range: &Range) -> Verdict {
        let boundary = self.boundary(range);
        let range = boundary.as_ref().unwrap_or(range);
        let worst = self
            .software
            .installed
            .versions
            .iter()
            .map(|one| self.of_version(range, one))
            .min_by_key(|one| one.standing);
        let mut verdict = worst.unwrap_or_else(|| match (range.is_all(), range.is_complete) {
            (true, _) => self.verdict(Standing::Affected, ALL_VERSIONS),
            (false, true) => self.verdict(Standing::Likely, "its version is not known"),
            (false, false) => self.verdict(Standing::Unknown, NOT_UNDERSTOOD),
        });
        if verdict.standing.is_open() {
            let version = self
                .software
                .installed
                .versions
                .first()
                .filter(|_| range.is_all())
                .or(verdict.version.as_ref())
                .map(String::as_str);
            let bound = range.first_unaffected(version);
            let remedies = self.advised.remediations(self.position.1);
            verdict.is_bounded = bound.is_some();
            verdict.fixed_version = self.next_fix(version).or_else(|| {
                bound.filter(|bound| remedies::offer(&remedies, bound)).map(str::to_owned)
            });
        } else if let Some(sentence) = self.remaining_flaws(verdict.version.as_deref()) {
            let named =
                |at: &u32| self.advised.cve(*at).is_some_and(|cve| sentence.contains(cve.as_str()));
            if verdict.vulnerabilities.iter().any(named) {
                verdict.vulnerabilities.retain(named);
            }
            verdict.standing = Standing::Likely;
            verdict.reason = format!(
                "{}, but a remedy says: {}",
                verdict.reason,
                abridged(sentence, SENTENCE_MAX)
            );
        } else if let Some(was) = self
            .software
            .installed
            .former
            .iter()
            .find(|was| range.contains(was) == Membership::Inside)
        {
            (verdict.standing, verdict.reason) =
                (Standing::Fixed, format!("{}; it had {was}, which is", verdict.reason));
        }
        verdict
    }

    /// The sentence of a remedy that calls this version, or a later one, still vulnerable.
    fn remaining_flaws(&self, version: Option<&str>) -> Option<&'a str> {
        let own = Version::read(version?)?;
        let remedies = self.product().1.remediations.iter();
        let remedies =
            remedies.filter_map(|at| self.advised.details.remediations.get(*at as usize));
        let is_named = |sentence: &str, name: &str| {
            name.rsplit(' ').next().is_some_and(|last| sentence.contains(last))
        };
        let is_own = |sentence: &&str| {
            is_named(sentence, &self.product().0.name)
                || !self.advised.products().any(|(other, _)| is_named(sentence, &other.name))
        };
        remedies.flat_map(|one| one.details.split(". ")).filter(is_own).find(|sentence| {
            let words = sentence.split([' ', ':', ',', ';']).filter(|word| word.contains('.'));
            let mut named = words.filter_map(|word| Version::read(word.trim_end_matches('.')));
            STILL_VULNERABLE.iter().any(|phrase| sentence.contains(phrase))
                && named.any(|named| {
                    precedes(&own, &named)
                        || own.relation(&named) == Relation::Ordered(std::cmp::Ordering::Equal)
                })
        })
    }

    fn of_version(&self, range: &Range, version: &str) -> Verdict {
        let membership = range.contains(version);
        let mut verdict = match membership {
            Membership::Inside if range.is_all() => self.verdict(Standing::Affected, ALL_VERSIONS),
            Membership::Inside => self
                .verdict(Standing::Affected, format!("{version} is one of the affected versions")),
            Membership::Undecided(why) => self.verdict(Standing::Unknown, why),
            Membership::Outside => self.verdict(
                Standing::NotAffected,
                format!("{version} is none of the affected versions"),
            ),
        };
        verdict.version = (!range.is_all()).then(|| version.to_owned());
        let exempting = self.unaffected().filter(|(one, _)| {
            let exempt = Range::read(&one.versions).exact();
            exempt.is_complete && !exempt.is_all() && exempt.contains(version) == Membership::Inside
        });
        let exempt: BTreeSet<u32> =
            exempting.flat_map(|(_, more)| more.vulnerabilities.iter().copied()).collect();
        if verdict.vulnerabilities.iter().any(|at| !exempt.contains(at)) {
            verdict.vulnerabilities.retain(|at| !exempt.contains(at));
        } else if !exempt.is_empty() {
            (verdict.standing, verdict.version) = (Standing::NotAffected, Some(version.to_owned()));
            verdict.reason = format!("the advisory lists {version} as fixed or not affected");
        }
        verdict
    }

    /// Whether another entry is about the same product and one of the same vulnerabilities.
    fn is_sibling(&self, (other, more): (&AdvisedProduct, &ProductDetails)) -> bool {
        let (product, details) = self.product();
        (&other.name, &other.vendor, &more.host, &more.restriction)
            == (&product.name, &product.vendor, &details.host, &details.restriction)
            && more
                .vulnerabilities
                .iter()
                .any(|at| details.vulnerabilities.binary_search(at).is_ok())
    }

    fn unaffected(&self) -> impl Iterator<Item = (&'a AdvisedProduct, &'a ProductDetails)> {
        self.advised
            .details
            .unaffected
            .iter()
            .map(|(one, more)| (one, more))
            .filter(|other| self.is_sibling(*other))
    }

    /// The range of a first or last affected version. Without exactly one other end, it excludes nothing.
    fn boundary(&self, own: &Range) -> Option<Range> {
        let details = self.product().1;
        if !matches!(details.status, ProductStatus::FirstAffected | ProductStatus::LastAffected) {
            return None;
        }
        let with = |status: ProductStatus| -> Vec<&str> {
            let siblings = self
                .advised
                .products()
                .filter(|other| self.is_sibling(*other))
                .chain(self.unaffected());
            let ends = siblings.filter(|(_, more)| more.status == status);
            ends.map(|(one, more)| {
                if more.vulnerabilities == details.vulnerabilities {
                    one.versions.as_str()
                } else {
                    ""
                }
            })
            .collect()
        };
        let [first, last, fixed] =
            [ProductStatus::FirstAffected, ProductStatus::LastAffected, ProductStatus::Fixed]
                .map(with);
        let span = match (&first[..], &last[..], &fixed[..]) {
            ([first], _, [fixed]) => Range::read(&format!(">={first}|<{fixed}")),
            ([first], [last], _) => Range::read(&format!(">={first}|<={last}")),
            _ => Range::default(),
        };
        let mut open = own.clone();
        open.is_complete = false;
        Some(if span.is_complete { span } else { open })
    }

    /// The lowest fixed version after the installed one.
    fn next_fix(&self, installed: Option<&str>) -> Option<String> {
        let installed = installed.and_then(Version::read);
        let fixes = self.unaffected().filter(|(_, more)| more.status == ProductStatus::Fixed);
        let fixes = fixes.filter_map(|(one, _)| Version::read(one.versions.rsplit(">=").next()?));
        let later = fixes.filter(|fix| installed.as_ref().is_none_or(|own| precedes(own, fix)));
        later.reduce(|a, b| if precedes(&b, &a) { b } else { a }).map(|fix| fix.written)
    }
}

pub(super) fn precedes(a: &Version, b: &Version) -> bool {
    matches!(a.relation(b), Relation::Ordered(std::cmp::Ordering::Less) | Relation::Coarser)
}
