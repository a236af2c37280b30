//! Tells whether a record may name a software under another name. Such a record is no match, and clears nothing.
//!
//! NVD keeps a renamed product under both names, and often lists a flaw under only one of them.

use wardmesh_common::advisory::Maker;
use wardmesh_domain::classify::Knowledge;
use wardmesh_domain::state::records::{Form, Product};

use super::subject::{Subject, readings};
use crate::advisories::identifier::split_key;
use crate::advisories::range::Membership;
use crate::advisories::scheme::{Scheme, is_unbounded};
use crate::advisories::vocabulary::{GENERIC, WEAK};
use crate::advisories::words::{is_among, texts};
use crate::exposures::recorded::index::known_key;
use crate::exposures::software::{Kind, Software};

/// A product's maker, and the words of its name that tell it from other products.
#[derive(Default)]
struct Identity {
    makers: Vec<Maker>,
    words: Vec<String>,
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

    /// `None` if the catalogue or a package URL gives all of the software's names.
    fn of(knowledge: &Knowledge, software: &Software) -> Option<Self> {
        let subjects = Subject::keys(software);
        if software.known.is_some() || subjects.is_empty() {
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

/// The products of some records that the catalogue does not know.
pub(in crate::exposures) struct Candidates<'a> {
    knowledge: &'a Knowledge,
    products: Vec<(Identity, &'a Product)>,
}

impl<'a> Candidates<'a> {
    pub(in crate::exposures) fn new(
        knowledge: &'a Knowledge,
        products: impl Iterator<Item = &'a Product>,
    ) -> Self {
        let products = products.filter(|one| known_key(&one.key).is_none()).filter_map(|product| {
            let (mut identity, (vendor, name)) = (Identity::default(), split_key(&product.key)?);
            identity.add(knowledge, vendor, name);
            Some((identity, product))
        });
        Self { knowledge, products: products.collect() }
    }

    /// Whether one of them has a similar name and may include the version, or is of the same maker and lists the version.
    pub(in crate::exposures) fn may_include(&self, software: &Software) -> bool {
        let own = (!self.products.is_empty()).then(|| Identity::of(self.knowledge, software));
        let Some(own) = own.flatten() else { return false };
        let is_model = software.kind == Kind::Firmware;
        let scheme = if is_model { Scheme::Firmware } else { Scheme::Upstream };
        self.products.iter().any(|(other, product)| {
            let is_makers = own.makers.iter().any(|maker| other.makers.contains(maker));
            let is_similar = match is_makers {
                true => own.words.iter().any(|word| other.words.contains(word)),
                false => own.is_within(other) && other.is_within(&own),
            };
            let versions = software.installed.versions.iter();
            let places = versions.map(|version| scheme.contains(version, &product.spans));
            match (is_makers || is_similar).then(|| places.min_by_key(|(place, _)| *place)) {
                None | Some(Some((Membership::Outside, _))) => false,
                _ if is_similar => true,
                // A maker's other models often have firmware below the same bound.
                Some(Some((Membership::Inside, Some(span)))) => {
                    if is_model {
                        span.form == Form::Exact
                    } else {
                        !is_unbounded(span)
                    }
                }
                Some(_) => false,
            }
        })
    }
}
