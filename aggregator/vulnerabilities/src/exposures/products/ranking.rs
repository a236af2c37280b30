//! Ranks the sources' products for a model: its maker's, those that mention its maker, and its maker's systems.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use wardmesh_domain::advisory::Maker;
use wardmesh_inventory::words::{fold, has_digit, is_among, texts};

use super::list::{Entry, List, whole_word, whole_words};
use crate::advisories::identifier::split_product;
use crate::advisories::records::products::release;
use crate::advisories::resemblance::{STRONG, Terms};
use crate::advisories::vocabulary::{GENERIC, WEAK};
use crate::exposures::recorded::subject::{Subject, readings};
use crate::exposures::{Catalogue, Software};

/// A lower score is chance.
const SCORE_MIN: f32 = 0.2;

/// Candidates that are kept for one query.
const CANDIDATES_MAX: usize = 40;

/// A word that more products have leads to none of them.
const SHARERS_MAX: usize = 500;

/// A vendor sells under a maker's brand if this many of its products mention the brand.
const BRANDED_MIN: usize = 5;

/// The factor for a match with the description or a linked name, and for a weak one under a brand's owner.
const BY_OTHER_NAME: f32 = 0.85;

/// The score of a maker's product that is named only by its kind. NVD then gives the models as its versions.
const BY_KIND: f32 = 0.45;

/// The score of a name that has every word of another, however many it adds.
const SPELLING_FROM: f32 = 0.72;

/// The share of the way to a full score that a strong name gains, and a product whose description has the model's number.
const BONUS: f32 = 0.3;

/// The score of a system that the model may run, and the number of a vendor's that are offered without any sign.
const SYSTEM: f32 = 0.3;
const SYSTEMS_OFFERED: usize = 2;

/// A vendor with more systems has one for each of its businesses, and some list any release by chance.
const FEW_SYSTEMS: usize = 8;

/// The releases of a system that may be any model's, although no record lists the unit's own.
const RELEASES_MIN: usize = 3;

/// The reason to think that a candidate is the model, the weakest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Ground {
    Weak,
    /// Records list it on the model's hardware, or it is the maker's usual system.
    System,
    /// Its name is strong under a vendor that sells the maker's brand, or follows from a settled name.
    Brand,
    /// Its name is strong, and it is of the maker. Imports keep its records.
    Name,
}

#[derive(Clone, Debug)]
pub(super) struct Candidate {
    pub(super) product: String,
    pub(super) words: String,
    pub(super) score: f32,
    pub(super) ground: Ground,
}

impl Candidate {
    pub(super) fn named(product: &str, score: f32, ground: Ground) -> Self {
        Self { product: product.to_owned(), words: String::new(), score, ground }
    }

    fn of(entry: &Entry, score: f32, ground: Ground) -> Self {
        Self {
            words: entry.product.words.clone(),
            ..Self::named(&entry.product.name, score, ground)
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Query {
    vendors: Vec<String>,
    name: String,
    /// The register's description and the linked names. They rank, and make no candidate strong.
    other_names: Vec<String>,
    /// A person typed the name, so a product of any vendor may be meant.
    is_search: bool,
}

impl Query {
    pub(super) fn of(model: &Software, other_names: Vec<String>) -> Self {
        Self {
            vendors: model.vendors.clone(),
            name: model.installed.name.clone(),
            other_names,
            is_search: false,
        }
    }

    pub(super) fn search(model: &Software, text: &str) -> Self {
        Self { name: text.to_owned(), is_search: true, ..Self::of(model, Vec::new()) }
    }
}

/// Whether a word is a model's code, such as `ap9630`.
fn is_code(word: &str) -> bool {
    word.len() > 3 && has_digit(word) && word.contains(char::is_alphabetic)
}

fn distinctive_words(text: &str) -> Vec<String> {
    let lower = text.to_lowercase();
    let words =
        whole_words(&lower).filter(|word| !is_among(word, GENERIC) && !is_among(word, WEAK));
    words.map(str::to_owned).collect()
}

/// The first word of each spelling of a maker, and the initials of a long one.
fn brands(vendors: &[String]) -> BTreeSet<String> {
    let first = vendors.iter().filter_map(|vendor| distinctive_words(vendor).into_iter().next());
    let long = vendors.iter().map(|vendor| texts(vendor)).filter(|words| words.len() > 2);
    let initials =
        long.map(|words| words.iter().take(3).filter_map(|word| word.chars().next()).collect());
    first.chain(initials).collect()
}

/// The products that have a word, unless it is too common.
fn sharers<'a>(list: &'a List, word: &str) -> impl Iterator<Item = usize> + use<'a> {
    Some(list.with_word(word)).filter(|all| all.len() <= SHARERS_MAX).into_iter().flatten()
}

/// A maker's vendors by position: those of `makers`, and those such as `arubanetworks` for the brand `aruba`.
fn vendors(list: &List, makers: &[Maker], brands: &BTreeSet<String>) -> BTreeMap<usize, Ground> {
    let named =
        brands.iter().flat_map(|brand| list.vendors_named(brand)).map(|at| (at, Ground::Brand));
    named.chain(list.vendors_of(makers).map(|at| (at, Ground::Name))).collect()
}

/// A candidate that may not be kept.
struct Scored<'a> {
    entry: &'a Entry,
    score: f32,
    ground: Ground,
}

/// A query, prepared for comparison.
struct Scorer<'a> {
    query: &'a Query,
    makers: Vec<Maker>,
    brands: BTreeSet<String>,
    /// The brands, and the first word of each vendor that sells under one of them.
    sellers: BTreeSet<String>,
    name: Terms,
    other_names: Vec<Terms>,
}

impl<'a> Scorer<'a> {
    fn new(catalogue: &Catalogue, query: &'a Query) -> Self {
        let vendor = query.vendors.join(" ");
        let both = query.other_names.first().map(|other| format!("{} {other}", query.name));
        let spellings =
            query.vendors.iter().map(String::as_str).chain(query.vendors.is_empty().then_some(""));
        let makers = spellings
            .flat_map(|vendor| Subject::of_model(&catalogue.knowledge, vendor, &query.name).makers);
        let brands = brands(&query.vendors);
        let mut sellers = brands.clone();
        for list in catalogue.product_lists() {
            let owners = brands
                .iter()
                .flat_map(|brand| list.vendors_with_word(brand))
                .filter(|(_, some)| some.len() >= BRANDED_MIN);
            sellers.extend(owners.map(|(at, _)| {
                whole_word(&list.entries[list.vendors[at].products.start].product.name).to_owned()
            }));
        }
        Self {
            query,
            makers: makers.collect(),
            brands,
            sellers,
            name: Terms::read(&vendor, &query.name),
            other_names: query
                .other_names
                .iter()
                .chain(&both)
                .map(|one| Terms::read(&vendor, one))
                .collect(),
        }
    }

    fn rank<'l>(&self, list: &'l List, found: &mut Vec<Scored<'l>>) {
        let vendors = vendors(list, &self.makers, &self.sellers);
        // Another maker's product is found only by a search, or by the code of a model whose maker is unknown.
        let takes_any_vendor = self.query.is_search
            || self.query.vendors.is_empty() && is_code(&fold(&self.query.name));
        let mut others = BTreeMap::new();
        let mut numbered = BTreeSet::new();
        let namesakes = list.namesakes(&format!(":{}", self.query.name));
        others.extend(namesakes.filter(|_| takes_any_vendor).map(|at| (at, Ground::Weak)));
        for word in distinctive_words(&self.query.name).iter().filter(|word| word.len() > 2) {
            for at in sharers(list, word) {
                others.extend(self.query.is_search.then_some((at, Ground::Weak)));
                numbered.extend(is_code(word).then_some(at));
            }
        }
        let mentioning = self
            .brands
            .iter()
            .flat_map(|brand| list.vendors_with_word(brand))
            .filter(|(at, _)| !vendors.contains_key(at))
            .flat_map(|(_, some)| some);
        others.extend(mentioning.map(|at| (at, Ground::Brand)));
        others.retain(|at, _| !vendors.contains_key(&list.entries[*at].vendor));
        let stems: BTreeSet<_> =
            self.other_names.iter().chain([&self.name]).flat_map(Terms::wanted_stems).collect();
        let mut own = Vec::from_iter(
            numbered.iter().filter_map(|at| Some((*at, *vendors.get(&list.entries[*at].vendor)?))),
        );
        for (vendor, ground) in &vendors {
            own.extend(
                stems
                    .iter()
                    .flat_map(|stem| list.with_stem(*vendor, *stem))
                    .map(|at| (at, *ground)),
            );
        }
        own.sort_unstable();
        own.dedup();
        for (at, ground) in own.into_iter().chain(others) {
            found.extend(self.candidate(&list.entries[at], ground, numbered.contains(&at)));
        }
    }

    /// `ground` is the one that a strong name would give.
    fn candidate<'l>(
        &self,
        entry: &'l Entry,
        ground: Ground,
        has_number: bool,
    ) -> Option<Scored<'l>> {
        let by_name = self.name.resemblance(entry.terms());
        let others =
            self.other_names.iter().map(|other| other.resemblance(entry.terms()) * BY_OTHER_NAME);
        let mut score = others.fold(by_name, f32::max);
        for _ in [has_number, by_name >= STRONG].into_iter().filter(|applies| *applies) {
            score += BONUS * (1.0 - score);
        }
        if self.other_names.iter().any(|other| entry.terms().is_kind_in(other)) {
            score = score.max(BY_KIND);
        }
        if ground == Ground::Brand && by_name < STRONG {
            score *= BY_OTHER_NAME;
        }
        let ground = if by_name >= STRONG && !self.query.is_search { ground } else { Ground::Weak };
        (score >= SCORE_MIN).then_some(Scored { entry, score, ground })
    }
}

/// Sorts candidates, and keeps one of each spelling with its best ground.
pub(super) fn best(mut all: Vec<Candidate>) -> Vec<Candidate> {
    all.sort_by(|a, b| b.score.total_cmp(&a.score).then_with(|| a.product.cmp(&b.product)));
    let mut kept = Vec::<Candidate>::new();
    let mut places = BTreeMap::<String, usize>::new();
    for candidate in all {
        let place = *places.entry(fold(&candidate.product)).or_insert(kept.len());
        match kept.get_mut(place) {
            Some(first) => first.ground = first.ground.max(candidate.ground),
            None => kept.push(candidate),
        }
    }
    kept
}

impl Catalogue {
    /// The stored products, and those that were left out.
    pub(super) fn product_lists(&self) -> [&List; 2] {
        let stored =
            self.products.stored.get_or_init(|| List::of_stored(&self.knowledge, &self.advisories));
        [stored, self.products.left_out.list(&self.knowledge)]
    }

    /// The products that resemble a name, the closest first. No strong one is left out.
    pub(super) fn resembling(&self, query: &Query) -> Arc<[Candidate]> {
        self.products.ranked.get(query, || {
            let scorer = Scorer::new(self, query);
            let mut found = Vec::new();
            self.product_lists().iter().for_each(|list| scorer.rank(list, &mut found));
            found.sort_by(|a, b| b.score.total_cmp(&a.score));
            let all = found.into_iter().enumerate();
            let kept =
                all.filter(|(place, one)| *place < CANDIDATES_MAX || one.ground > Ground::Weak);
            best(kept.map(|(_, one)| Candidate::of(one.entry, one.score, one.ground)).collect())
                .into()
        })
    }

    /// The systems of a model's maker, such as a NAS's. Their names seldom resemble the model's.
    pub(super) fn systems_of_maker(&self, model: &Software) -> Vec<Candidate> {
        // Unlike the ranking, this leaves out initials and owners: nothing else tells their systems from the maker's.
        let makers = Vec::from_iter(
            model.vendors.iter().flat_map(|vendor| readings(&self.knowledge, vendor)),
        );
        let brands = brands(&model.vendors);
        let mut systems = Vec::new();
        for list in self.product_lists() {
            let vendors = vendors(list, &makers, &brands).into_keys().map(|at| &list.vendors[at]);
            let own = vendors.flat_map(|vendor| vendor.systems.iter().enumerate());
            systems.extend(own.map(|(place, at)| (place, &list.entries[*at])));
        }
        let names: BTreeSet<_> = systems.iter().map(|(_, entry)| &entry.product.name).collect();
        let is_few = names.len() <= FEW_SYSTEMS;
        let versions = &model.installed.versions;
        let each = systems.iter().filter_map(|(place, entry)| {
            let is_listed = |version: &&String| {
                release(version)
                    .is_some_and(|own| entry.product.releases.iter().any(|one| one == own))
            };
            let listed = versions.iter().find(is_listed);
            // Any application has had a version `2.0`, and NVD calls some of them systems.
            let is_usual = match listed {
                Some(version) => entry.product.is_system || version.split('.').count() > 2,
                None => entry.product.is_system && entry.product.releases.len() >= RELEASES_MIN,
            };
            let is_strong = is_usual && (is_few || *place == 0 && listed.is_some());
            let score = if is_strong && listed.is_some() { STRONG } else { SYSTEM };
            let ground = if is_strong { Ground::System } else { Ground::Weak };
            (is_strong || listed.is_some() || *place < SYSTEMS_OFFERED)
                .then(|| Candidate::of(entry, score, ground))
        });
        each.collect()
    }

    /// The other spellings of a linked name, and the lists of models that include it. A name without a number has too many relatives.
    pub(super) fn spellings_of(&self, model: &Software, product: &str) -> Vec<Candidate> {
        let (vendor, name) = split_product(product);
        if !has_digit(name) {
            return Vec::new();
        }
        let mut query = Query { name: name.to_owned(), ..Query::of(model, Vec::new()) };
        query.vendors.push(vendor.to_owned());
        let all = self.resembling(&query);
        let close =
            all.iter().filter(|one| one.ground > Ground::Weak && one.score >= SPELLING_FROM);
        close
            .map(|one| Candidate {
                score: one.score * BY_OTHER_NAME,
                ground: Ground::Brand,
                ..one.clone()
            })
            .collect()
    }

    /// The names of a linked product's vendor that list the model's whole family among other equipment.
    pub(super) fn lists_of_family(&self, model: &Software, product: &str) -> Vec<Candidate> {
        let own = Terms::read(&model.vendors.join(" "), &model.installed.name);
        let Some(family) = own.family() else { return Vec::new() };
        let mut query = Query { name: family, ..Query::of(model, Vec::new()) };
        query.vendors.push(split_product(product).0.to_owned());
        let all = self.resembling(&query);
        let strong = all.iter().filter(|one| one.ground > Ground::Weak);
        let entries = strong.filter_map(|one| self.entries_of(&one.product).next());
        let lists = entries.filter(|entry| entry.terms().lists(&query.name));
        lists.map(|entry| Candidate::of(entry, STRONG, Ground::Brand)).collect()
    }

    /// A vendor's products that are named by one code of a longer name: `w1a52a` beside `laserjet pro m404 w1a52a`.
    pub(super) fn codes_of(&self, product: &str) -> Vec<Candidate> {
        let (vendor, name) = split_product(product);
        let codes =
            whole_words(name).filter(|word| is_code(word)).map(|code| format!("{vendor}:{code}"));
        let entries = codes.filter_map(|code| self.entries_of(&code).next());
        entries.map(|entry| Candidate::of(entry, STRONG, Ground::Brand)).collect()
    }

    /// The entries of one product, in any spelling.
    pub(super) fn entries_of(&self, product: &str) -> impl Iterator<Item = &Entry> + use<'_> {
        let wanted = fold(product);
        let namesakes =
            self.product_lists().map(|list| list.namesakes(product).map(|at| &list.entries[at]));
        namesakes.into_iter().flatten().filter(move |entry| fold(&entry.product.name) == wanted)
    }

    /// The shared firmware that records list on some hardware.
    pub(super) fn systems_on(&self, hardware: &str, score: f32, ground: Ground) -> Vec<Candidate> {
        let systems = self.entries_of(hardware).flat_map(|entry| &entry.product.systems);
        systems.map(|product| Candidate::named(product, score, ground)).collect()
    }
}
