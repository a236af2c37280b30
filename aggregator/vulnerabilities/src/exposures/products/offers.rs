//! The products that a person chooses from for one model.

use std::cmp::Reverse;
use std::sync::Arc;

use wardmesh_domain::documents::ProductLink;

use super::doubts::Doubt;
use super::links::Relation;
use super::ranking::{Candidate, Ground, Query, best};
use crate::advisories::identifier::split_product;
use crate::advisories::resemblance::STRONG;

use crate::exposures::coverage::Gap;
use crate::exposures::{Assessed, Catalogue, Kind, Software};

/// Undecided candidates that are offered at once.
pub(super) const OFFERS_MAX: usize = 10;

/// A model that no source names is a question only if a candidate has this score.
const ASKED_FROM: f32 = 0.35;

/// One product for one model.
#[derive(Clone, Debug)]
pub struct Offer {
    /// `vendor:name`.
    pub product: String,
    pub relation: Relation,
    /// The proper names in a description of the product.
    pub words: String,
    /// It keeps the model from being `checked` if it may open a flaw.
    pub is_strong: bool,
    /// Until the next update, a link to it finds only some of its flaws.
    pub lacks_records: bool,
}

/// A flaw that a link would open.
#[derive(Clone, Debug)]
pub struct Opened {
    pub advisory: String,
    pub is_exploited: bool,
}

/// One model of a piece of equipment.
pub struct Identity<'a> {
    assessed: &'a Assessed<'a>,
    catalogue: &'a Catalogue,
    model: &'a Software,
    /// Among the equipment's models.
    position: usize,
    link: Option<&'a ProductLink>,
}

impl Assessed<'_> {
    /// Its models. Most equipment has one, or none.
    pub fn identities(&self) -> impl Iterator<Item = Identity<'_>> {
        let catalogue = self.catalogue;
        let models = self.assessment.own().filter(|one| one.kind == Kind::Firmware);
        models.enumerate().map(move |(position, model)| Identity {
            position,
            assessed: self,
            catalogue,
            model,
            link: catalogue.links.of_model(&catalogue.knowledge, model),
        })
    }
}

impl Catalogue {
    /// Whether a source names a product in any spelling, or a link has it already.
    pub fn has_product(&self, product: &str) -> bool {
        self.links.has(product) || self.entries_of(product).next().is_some()
    }
}

impl Identity<'_> {
    pub fn vendor(&self) -> &str {
        self.link.map(|link| &link.vendor).or(self.model.vendors.first()).map_or("", String::as_str)
    }

    pub fn name(&self) -> &str {
        &self.model.installed.name
    }

    pub const fn link(&self) -> Option<&ProductLink> {
        self.link
    }

    /// The products that match the model's own name exactly.
    pub fn exact_names(&self) -> Vec<String> {
        let exact = self.catalogue.matched(self.model).into_iter().filter(|one| one.is_exact);
        let mut all = Vec::from_iter(exact.map(|one| one.product));
        all.sort();
        all.dedup();
        all
    }

    /// The rejected products whose flaws the model still has, because its own name matches them.
    pub fn rejected_matches(&self) -> Vec<String> {
        let matched = self.catalogue.matched(self.model).into_iter().map(|one| one.product);
        matched.filter(|product| Relation::of(self.link, product) == Relation::IsNot).collect()
    }

    fn offer(&self, candidate: Candidate) -> Offer {
        Offer {
            relation: Relation::of(self.link, &candidate.product),
            is_strong: candidate.ground > Ground::Weak,
            lacks_records: !self.catalogue.has_records_of(
                self.model,
                &candidate.product,
                candidate.ground,
            ),
            product: candidate.product,
            words: candidate.words,
        }
    }

    /// The undecided candidates, the closest first: imported ones, those that a heuristic matched, and the ranking's.
    fn undecided(&self, description: &str) -> Vec<Candidate> {
        let linked =
            self.link.iter().flat_map(|link| &link.is).map(|product| split_product(product).1);

        let other_names = [description].into_iter().chain(linked).filter(|name| !name.is_empty());
        let by_name = self
            .catalogue
            .resembling(&Query::of(self.model, other_names.map(str::to_owned).collect()));
        let matched = self.catalogue.matched(self.model);
        let given = |product: &String, score| Candidate::named(product, score, Ground::Weak);
        let mut all =
            self.catalogue.candidates(&self.assessed.assessment, self.model, &matched, &by_name);
        all.extend(
            matched.iter().filter(|one| !one.is_exact).map(|one| given(&one.product, STRONG)),
        );
        all.extend(
            self.link.iter().flat_map(|link| &link.imported).map(|product| given(product, 2.0)),
        );
        // A link to the closest name would make its relatives strong, so one answer covers them too.
        if let Some(closest) = by_name.first().filter(|one| one.ground > Ground::Weak) {
            let relatives = [
                self.catalogue.spellings_of(self.model, &closest.product),
                self.catalogue.lists_of_family(self.model, &closest.product),
                self.catalogue.codes_of(&closest.product),
            ];
            let score = |one: &Candidate| one.score.min(closest.score * 0.99);
            all.extend(relatives.iter().flatten().map(|one| given(&one.product, score(one))));
        }
        let mut all = best(all);
        let is_exact =
            |one: &Candidate| matched.iter().any(|own| own.is_exact && own.product == one.product);
        all.retain(|one| Relation::of(self.link, &one.product) > Relation::IsNot && !is_exact(one));
        // A system is offered even behind many spellings of the hardware.
        let mut others = OFFERS_MAX
            .saturating_sub(all.iter().filter(|one| one.ground == Ground::System).count().min(3));
        all.retain(|one| {
            one.ground == Ground::System
                || others.checked_sub(1).map(|left| others = left).is_some()
        });
        all.truncate(OFFERS_MAX);
        all
    }

    /// The linked products, and then the undecided candidates. `description` is that of the register.
    pub fn offers(&self, description: &str) -> Vec<Offer> {
        let by_name = self.catalogue.resembling(&Query::of(self.model, Vec::new()));
        let linked = self.link.iter().flat_map(|link| &link.is).map(|product| {
            let known = by_name.iter().find(|one| one.product == *product).cloned();
            known.unwrap_or_else(|| Candidate::named(product, 0.0, Ground::Weak))
        });
        linked.chain(self.undecided(description)).map(|one| self.offer(one)).collect()
    }

    /// The products of any vendor that resemble a text, whatever was decided about them.
    pub fn search(&self, text: &str) -> Vec<Offer> {
        let found = self.catalogue.resembling(&Query::search(self.model, text));
        found.iter().take(2 * OFFERS_MAX).map(|one| self.offer(one.clone())).collect()
    }

    /// The stored flaws that a link to a product would add, the most severe first.
    pub fn opened_by(&self, product: &str) -> Vec<Opened> {
        let mut hits = self.catalogue.further_hits(
            &self.assessed.assessment,
            self.model,
            &[product.to_owned()],
        );
        hits.sort_by_key(|hit| Reverse((hit.is_exploited, hit.cvss)));
        let each = hits.iter().map(|hit| Opened {
            advisory: self.assessed.advisory_id(hit.advisory).to_owned(),
            is_exploited: hit.is_exploited,
        });
        each.collect()
    }

    /// The candidates to ask about. Empty if nothing resembles the model, or no import has brought anything since its answer.
    pub fn asked(&self, description: &str) -> Arc<[Offer]> {
        let key = (self.position, description.to_owned());
        self.assessed.assessment.asked.get(&key, || self.worth_asking(description).into())
    }

    fn worth_asking(&self, description: &str) -> Vec<Offer> {
        let assessment = &self.assessed.assessment;
        let Some((check, doubt)) = assessment.doubt_about(self.model) else { return Vec::new() };
        let is_decided = self.link.is_some_and(|link| link.imported.is_empty());
        let is_imported = self.link.is_some() && !is_decided;
        let is_settled = self.model.appliance_of.is_some()
            || check.has_source() && doubt.gap != Some(Gap::SimilarProduct);
        if !doubt.is_pending && !is_imported && (is_decided || is_settled) {
            return Vec::new();
        }
        let all = self.undecided(description);
        if self.is_answered(doubt, &all) {
            return Vec::new();
        }
        let is_plausible =
            doubt.is_pending || all.first().is_some_and(|one| one.score >= ASKED_FROM);
        all.into_iter().filter(|_| is_plausible).map(|one| self.offer(one)).collect()
    }

    /// Whether a person has answered, and no import has brought a strong candidate or a flaw of one since.
    fn is_answered(&self, doubt: &Doubt, undecided: &[Candidate]) -> bool {
        let catalogue = self.catalogue;
        let Some((at, revision)) = catalogue.links.answered(&catalogue.knowledge, self.model)
        else {
            return false;
        };
        let is_later = |place: u32| catalogue.advisories[place as usize].since.0 > at;
        let [_, left_out] = catalogue.product_lists();
        let is_new = |one: &Candidate| {
            let mut entries = left_out.namesakes(&one.product).map(|at| &left_out.entries[at]);
            one.ground > Ground::Weak
                && entries
                    .any(|entry| entry.product.name == one.product && entry.revision > revision)
        };
        // The flaws of a name that a heuristic matches are open already, so the doubt lacks them.
        let is_guessed = catalogue
            .matched(self.model)
            .iter()
            .any(|own| !own.is_exact && undecided.iter().any(|one| one.product == own.product));
        let guessed = self.assessed.assessment.open_hits().filter(|_| is_guessed);
        let mut flaws =
            guessed.map(|(_, hit)| hit.advisory).chain(doubt.advisories.iter().copied());
        !flaws.any(is_later) && !undecided.iter().any(is_new)
    }

    /// Whether a link to a strong candidate may open flaws that no exposure shows yet.
    pub fn may_hide_flaws(&self, first: &Offer) -> bool {
        let assessment = &self.assessed.assessment;
        let Some((_, doubt)) = assessment.doubt_about(self.model) else { return false };
        doubt.advisories.iter().any(|at| assessment.find(*at).is_none())
            || first.is_strong && first.lacks_records
    }

    /// The known exploited flaws that its strong candidates would open.
    pub fn exploited_in_doubt(&self) -> u32 {
        let doubts = self.assessed.assessment.doubt_about(self.model).into_iter();
        let advisories = doubts.flat_map(|(_, doubt)| &doubt.advisories);
        advisories
            .filter(|at| !self.catalogue.advisories[**at as usize].exploited.is_empty())
            .count() as u32
    }
}
