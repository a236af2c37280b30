//! Tells whether a source may name a component or system under another name. Such a source is no match, and clears nothing.
//!
//! NVD keeps a renamed product under both names, and often lists a flaw under only one of them. Models have `products` instead.

use std::borrow::Cow;
use std::collections::BTreeSet;

use wardmesh_domain::advisory::Maker;
use wardmesh_domain::state::vulnerabilities::advisories::AdvisedProduct;
use wardmesh_domain::state::vulnerabilities::records::{CveRecord, Form, Product, ProductKind};
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::words::{has_digit, is_among, texts};

use super::subject::{Subject, readings};
use crate::advisories::company::Company;
use crate::advisories::identifier::{named_key, split_key};
use crate::advisories::range::Membership;
use crate::advisories::records::span;
use crate::advisories::scheme::{Scheme, is_unbounded};
use crate::advisories::vocabulary::{GENERIC, WEAK};
use crate::exposures::recorded::index::known_key;
use crate::exposures::software::{Kind, Software};
use crate::exposures::vendors::Vendor;
use crate::exposures::{Advised, Catalogue, Part};

/// A product's maker, and the words of its name that tell it from other products.
#[derive(Default)]
struct Identity {
    makers: Vec<Maker>,
    words: Vec<String>,
    /// An appliance's system has many relatives of its maker, so one shared word or version says nothing.
    is_system: bool,
}

impl Identity {
    fn add(&mut self, knowledge: &Knowledge, vendor: &str, name: &str) {
        let (of_vendor, words) = (texts(vendor), texts(&name.replace('_', " ")));
        let is_distinct = |word: &String| {
            word.len() > 2
                && !of_vendor.contains(word)
                && !is_among(word, GENERIC)
                && !is_among(word, WEAK)
        };
        self.makers.extend(readings(knowledge, vendor));
        self.words.extend(words.into_iter().filter(is_distinct));
    }

    /// `None` for a model, and if the catalogue or a package URL gives all of the software's names.
    fn of(knowledge: &Knowledge, software: &Software) -> Option<Self> {
        if let Some(known) = software.known.filter(|one| one.is_appliance()) {
            let mut own = Self { is_system: true, ..Self::default() };
            known.names().for_each(|name| own.add(knowledge, &known.vendor, name));
            own.words.sort();
            own.words.dedup();
            return Some(own);
        }
        let subjects = Subject::keys(software);
        if software.known.is_some() || software.kind == Kind::Firmware || subjects.is_empty() {
            return None;
        }
        let (mut own, name) = (Self::default(), software.installed.name.as_str());
        let subjects = subjects.iter().filter_map(|key| Subject::read(knowledge, key));
        own.makers.extend(subjects.flat_map(|subject| subject.makers));
        software.vendors.iter().for_each(|vendor| own.add(knowledge, vendor, name));
        for (vendor, name) in software.identifiers.iter().filter_map(|one| split_key(&one.package))
        {
            own.add(knowledge, vendor, name);
        }
        if own.makers.is_empty() {
            own.add(knowledge, "", name);
            own.makers.extend(
                name.split_once(' ').into_iter().flat_map(|(first, _)| readings(knowledge, first)),
            );
        }
        Some(own)
    }

    fn is_within(&self, other: &Self) -> bool {
        !self.words.is_empty() && self.words.iter().all(|word| other.words.contains(word))
    }
}

/// The products of some advisories that the software catalogue does not know.
pub(in crate::exposures) struct Candidates<'a> {
    knowledge: &'a Knowledge,
    /// An entry of a CSAF advisory is restated as an owned product.
    products: Vec<(Identity, Cow<'a, Product>)>,
}

/// The products that may be a software, in advisories that do not name it: similar names of its maker, and namesakes.
/// `stated` has the other advisories that name its device.
pub(in crate::exposures) fn other_names(
    catalogue: &Catalogue,
    Part { software, names, .. }: &Part,
    stated: &[u32],
) -> BTreeSet<Box<str>> {
    let (knowledge, index) = (&catalogue.knowledge, catalogue.index());
    let Some(own) = Identity::of(knowledge, software) else { return BTreeSet::new() };
    let numbers =
        |name: &str| Vec::from_iter(texts(name).into_iter().filter(|word| has_digit(word)));
    let own_numbers = numbers(&software.installed.name);
    // A name with other numbers is another model of the series.
    let is_similar = |name: &str| {
        let other = || numbers(name);
        own.words.iter().any(|word| name.contains(word.as_str()))
            && (own_numbers.is_empty() || other().is_empty() || other() == own_numbers)
    };
    let company = Company(software.installed.makers.clone());
    let vendors = catalogue.vendors_of(company);
    let all: BTreeSet<_> = index
        .of_makers(&own.makers, is_similar)
        .chain(vendors.flat_map(Vendor::advisories))
        .chain(index.of_namesakes(&software.installed.name))
        .collect();
    let naming = index.advisories(names);
    let others =
        all.into_iter().filter(|at| naming.binary_search(at).is_err() && !stated.contains(at));
    Candidates::new(knowledge, others.map(|at| &catalogue.advisories[at as usize]), is_similar)
        .including(software)
        .map(|product| product.key.clone())
        .collect()
}

impl<'a> Candidates<'a> {
    pub(in crate::exposures) fn new(
        knowledge: &'a Knowledge,
        advisories: impl Iterator<Item = &'a Advised>,
        is_wanted: impl Fn(&str) -> bool,
    ) -> Self {
        let restated = |one: &AdvisedProduct| Product {
            key: named_key(&one.vendor, &one.name).into(),
            kind: ProductKind::Unstated,
            scope: "".into(),
            spans: vec![span(
                if one.versions.is_empty() { Form::FromBefore } else { Form::Text },
                &one.versions,
                "",
            )],
        };
        let products = advisories.flat_map(|advised| {
            let recorded = advised.records().flat_map(CveRecord::products).map(Cow::Borrowed);
            recorded.chain(advised.notice.products.iter().map(restated).map(Cow::Owned))
        });
        let products = products
            .filter(|one| is_wanted(&one.key) && known_key(&one.key).is_none())
            .filter_map(|product| {
                let (mut identity, (vendor, name)) =
                    (Identity::default(), split_key(&product.key)?);
                identity.add(knowledge, vendor, name);
                Some((identity, product))
            });
        Self { knowledge, products: products.collect() }
    }

    /// Those that have a similar name and may include the version, or are of the same maker and list the version.
    pub(in crate::exposures) fn including(
        &self,
        software: &Software,
    ) -> impl Iterator<Item = &Product> {
        let own =
            (!self.products.is_empty()).then(|| Identity::of(self.knowledge, software)).flatten();
        let found = self.products.iter().filter(move |(other, product)| {
            let Some(own) = &own else { return false };
            let is_makers = own.makers.iter().any(|maker| other.makers.contains(maker));
            let is_similar = match is_makers {
                true => {
                    let shared = own.words.iter().filter(|word| other.words.contains(word));
                    shared.count() > usize::from(own.is_system)
                }
                false => own.is_within(other) && other.is_within(own),
            };
            if own.is_system && !(is_makers && is_similar) {
                return false;
            }
            let versions = software.installed.versions.iter();
            let places = versions.map(|version| Scheme::Upstream.contains(version, &product.spans));
            match (is_makers || is_similar).then(|| places.min_by_key(|(place, _)| *place)) {
                None | Some(Some((Membership::Outside, _))) => false,
                _ if is_similar => true,
                Some(Some((Membership::Inside, Some(span)))) => !is_unbounded(span),
                Some(_) => false,
            }
        });
        found.map(|(_, product)| &**product)
    }
}
