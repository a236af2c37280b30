//! Decides whether a model's identity is settled. Until it is, the model is not `checked`.
//!
//! | The model has | Result |
//! |---|---|
//! | A link or an exact name | Settled, unless an undecided strong candidate may open a further flaw |
//! | Only names that a heuristic matched | Not settled |
//! | Only strong candidates | Not settled. The first one's flaws are `unknown` |

use std::collections::BTreeSet;

use wardmesh_inventory::words::fold;

use super::links::{Relation, add_names, watch_key};
use super::list::PRODUCT_LIST_KEY;
use super::ranking::{Candidate, Ground, Query, best};
use crate::advisories::company::Company;
use crate::advisories::identifier::{product_name, split_key};
use crate::advisories::likeness::Likeness;
use crate::advisories::resemblance::STRONG;
use crate::exposures::assessment::Assessment;
use crate::exposures::coverage::Gap;
use crate::exposures::recorded::index::Naming;
use crate::exposures::recorded::similar;
use crate::exposures::recorded::subject::Subject;
use crate::exposures::vendors::Role;
use crate::exposures::{Catalogue, Hit, Kind, Software, Standing};

/// A product that the automatic matching takes for a model.
pub(super) struct Matched {
    pub(super) product: String,
    pub(super) is_exact: bool,
}

/// The open points about one model of an assessment.
#[derive(Debug, Default)]
pub(in crate::exposures) struct Doubt {
    pub(in crate::exposures) gap: Option<Gap>,
    /// A strong candidate waits for a decision.
    pub(in crate::exposures) is_pending: bool,
    /// One of them may be another name of its system.
    pub(in crate::exposures) is_about_system: bool,
    /// The advisories that the strong candidates would open, sorted.
    pub(in crate::exposures) advisories: Vec<u32>,
    /// The folded names of its weak, undecided candidates, until it has a name of its own.
    pub(in crate::exposures) weak: Vec<String>,
}

impl Catalogue {
    /// Gives each model its linked names. One that no source names takes its maker's first strong name, with a doubt.
    pub(in crate::exposures) fn identified(&self, software: &[Software]) -> Vec<Software> {
        let mut all = software.to_vec();
        for (at, model) in software.iter().enumerate() {
            if model.kind != Kind::Firmware || !model.linked.is_empty() {
                continue;
            }
            let link = self.links.of_model(&self.knowledge, model);
            if let Some(link) = link.filter(|link| !link.is.is_empty()) {
                add_names(&mut all, at, &link.is);
            } else if let Some(product) = self.proposed(model) {
                let why =
                    format!("confirm the product: it may be {}", product.replacen(':', " ", 1));
                all[at].doubt = Some((Standing::Unknown, why));
                all[at].is_proposed = true;
                all[at].linked = vec![product];
            }
        }
        all
    }

    fn proposed(&self, model: &Software) -> Option<String> {
        let mut vendors = self.vendors_of(Company(model.installed.makers.clone()));
        let is_named = !self.part(model).names.keys.is_empty()
            || vendors
                .any(|vendor| !vendor.mentions(self, &model.installed.name).entries.is_empty());
        let is_answered = self.links.answered(&self.knowledge, model).is_some();
        if is_named || is_answered || model.appliance_of.is_some() || model.doubt.is_some() {
            return None;
        }
        let link = self.links.of_model(&self.knowledge, model);
        let all = self.resembling(&Query::of(model, Vec::new()));
        let mut strong = all.iter().filter(|one| one.ground == Ground::Name);
        let first = strong.find(|one| Relation::of(link, &one.product) != Relation::IsNot)?;
        Some(first.product.clone())
    }

    /// The products that match a model without its links. Its parts and hosts are not among them.
    pub(super) fn matched(&self, model: &Software) -> Vec<Matched> {
        let part = self.part(&model.unlinked());
        let recorded = part.names.keys.iter().filter_map(|(key, naming)| {
            let (vendor, name) =
                split_key(key).filter(|_| *naming != Naming::Product(Likeness::Part))?;
            let is_exact = *naming == Naming::Product(Likeness::Same);
            Some(Matched { product: product_name(vendor, name)?, is_exact })
        });
        let mut all = Vec::from_iter(recorded);
        for vendor in self.vendors_of(Company(model.installed.makers.clone())) {
            let mentions = vendor.mentions(self, &model.installed.name);
            for (position, _, role) in &mentions.entries {
                let is_exact = mentions.exact.contains(position);
                let is_whole =
                    matches!(role, Role::Product(own) | Role::Model(own) if *own != Likeness::Part);
                let name = &self.advisories[position.0].product(position.1).0.name;
                let product = product_name(&vendor.name, name).filter(|_| is_exact || is_whole);
                all.extend(product.map(|product| Matched { product, is_exact }));
            }
        }
        all
    }

    /// The candidates by a model's own name, and its possible systems.
    pub(super) fn candidates(
        &self,
        present: &Assessment,
        model: &Software,
        matched: &[Matched],
        by_name: &[Candidate],
    ) -> Vec<Candidate> {
        let exact = matched.iter().filter(|one| one.is_exact).map(|one| one.product.clone());
        let linked = model.linked.iter().filter(|_| !model.is_proposed).cloned();
        let hardware = Vec::from_iter(exact.chain(linked));
        let mut all = by_name.to_vec();
        all.extend(hardware.iter().flat_map(|name| self.codes_of(name)));
        for name in model.linked.iter().filter(|_| !model.is_proposed) {
            all.extend(self.spellings_of(model, name));
            all.extend(self.lists_of_family(model, name));
        }
        if model.appliance_of.is_some() {
            for system in present.own().filter(|one| one.known == model.appliance_of) {
                let keys = similar::other_names(self, &self.part(system), &[]);
                let names = keys.iter().filter_map(|key| {
                    split_key(key).and_then(|(vendor, name)| product_name(vendor, name))
                });
                all.extend(names.map(|name| Candidate::named(&name, STRONG, Ground::System)));
            }
        } else {
            let mut systems = self.systems_of_maker(model);
            // A maker of medical devices has other businesses, whose systems they do not run.
            if !systems.is_empty() && self.class_of_model(model).is_some() {
                systems.clear();
            }
            all.append(&mut systems);
            all.extend(
                hardware.iter().flat_map(|name| self.systems_on(name, STRONG, Ground::System)),
            );
            let likely = by_name.iter().take(3);
            all.extend(
                likely.flat_map(|one| self.systems_on(&one.product, one.score * 0.8, Ground::Weak)),
            );
        }
        let mut all = best(all);
        let settled: BTreeSet<_> = hardware.iter().map(|name| fold(name)).collect();
        all.retain(|one| !settled.contains(&fold(&one.product)));
        all
    }

    /// Whether no import has left out a record of a candidate.
    pub(super) fn has_records_of(&self, model: &Software, product: &str, ground: Ground) -> bool {
        let [_, left_out] = self.product_lists();
        // An import keeps the strong names of only those models that it knew.
        let was_kept = || {
            ground == Ground::Name && Subject::keys(model).iter().all(|key| self.was_watched(key))
        };
        self.was_watched(&watch_key(product))
            || self.was_watched(PRODUCT_LIST_KEY)
                && (left_out.namesakes(product).next().is_none() || was_kept())
    }

    /// The open hits that a model's units would gain with further names.
    pub(super) fn further_hits(
        &self,
        present: &Assessment,
        model: &Software,
        products: &[String],
    ) -> Vec<Hit> {
        let mut all = Vec::from_iter(present.own().cloned());
        let Some(at) = all.iter().position(|one| one == model) else { return Vec::new() };
        if model.is_proposed {
            all[at] = model.unlinked();
        }
        add_names(&mut all, at, products);
        let trial = Assessment::matched(self, &all, &[]);
        let settled = || {
            present.open_hits().filter(|(part, _)| !part.software.is_proposed).map(|(_, hit)| hit)
        };
        let known: BTreeSet<_> = settled().map(|hit| hit.advisory).collect();
        let mut hits = Vec::from_iter(
            trial.open_hits().map(|(_, hit)| hit).filter(|hit| !known.contains(&hit.advisory)),
        );
        let cves = |hit: &'_ Hit| -> Vec<String> {
            hit.as_stated()
                .map_or(&self.advisories[hit.advisory as usize].notice.cves, |one| &one.cves)
                .clone()
        };
        if !hits.is_empty() {
            let open: BTreeSet<_> = settled().flat_map(cves).collect();
            hits.retain(|hit| {
                cves(hit).is_empty() || cves(hit).iter().any(|cve| !open.contains(cve))
            });
        }
        hits.sort_by_key(|hit| hit.advisory);
        hits.dedup_by_key(|hit| hit.advisory);
        hits.into_iter().cloned().collect()
    }

    /// `has_source` says whether a source names the model, or its system.
    pub(in crate::exposures) fn doubt(
        &self,
        present: &Assessment,
        model: &Software,
        has_source: bool,
    ) -> Doubt {
        let link = self.links.of_model(&self.knowledge, model);
        let matched = self.matched(model);
        let by_name = self.resembling(&Query::of(model, Vec::new()));
        let mut undecided = self.candidates(present, model, &matched, &by_name);
        undecided.retain(|one| Relation::of(link, &one.product) > Relation::IsNot);
        let (strong, weak): (Vec<_>, Vec<_>) =
            undecided.into_iter().partition(|one| one.ground > Ground::Weak);
        let products = Vec::from_iter(strong.iter().map(|one| one.product.clone()));
        let hits = if strong.is_empty() {
            Vec::new()
        } else {
            self.further_hits(present, model, &products)
        };

        let is_linked = !model.linked.is_empty() && !model.is_proposed;
        let is_exact =
            is_linked || model.appliance_of.is_some() || matched.iter().any(|one| one.is_exact);
        let is_pending = match is_exact {
            true => {
                !hits.is_empty()
                    || strong
                        .iter()
                        .any(|one| !self.has_records_of(model, &one.product, one.ground))
            }
            false => !strong.is_empty(),
        };
        let awaits_records = |product: &String| {
            let ground = by_name
                .iter()
                .find(|one| one.product == *product)
                .map_or(Ground::Weak, |one| one.ground);
            !self.has_records_of(model, product, ground)
        };
        let gap = match () {
            () if is_linked && model.linked.iter().any(awaits_records) => Some(Gap::NotYetAssessed),
            () => (is_pending || has_source && !is_exact).then_some(Gap::SimilarProduct),
        };
        let weak = weak.iter().filter(|_| !is_exact).map(|one| fold(&one.product)).collect();
        let is_about_system = is_pending && strong.iter().any(|one| one.ground == Ground::System);
        Doubt {
            gap,
            is_pending,
            is_about_system,
            weak,
            advisories: hits.iter().map(|hit| hit.advisory).collect(),
        }
    }
}
