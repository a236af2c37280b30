//! Decides which records of a feed are stored: those about watched or catalogued products or strong candidates, and those in KEV.

use std::cell::LazyCell;
use std::collections::{BTreeSet, HashMap, HashSet};

use serde::{Deserialize, Serialize};
use wardmesh_domain::advisory::Maker;
use wardmesh_domain::state::vulnerabilities::records::{CveRecord, Origin};
use wardmesh_inventory::classify::Knowledge;

use super::index::{WINDOWS, known_key, nameable};
use super::subject::{Named, Subject, readings};
use crate::advisories::identifier::{Identifier, split_key};
use crate::advisories::name::Lexicon;
use crate::advisories::records::osv;
use crate::exposures::PRODUCT_LIST_KEY;
use crate::exposures::software::known;

/// Remembered decisions, at about 100 bytes each. NVD has 150,000 product names.
const DECISIONS_MAX: usize = 500_000;

/// What a cluster wants from the feeds. It stays between the cluster and its own clients.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct WatchList {
    /// Each product's key and the generation in which it was added.
    pub products: Vec<(String, u32)>,
    /// The CVEs in KEV.
    pub exploited: BTreeSet<String>,
    /// The IDs of the stored records and of scanners' CVEs, whose revisions are always wanted.
    pub stored: BTreeSet<String>,
    /// The CVEs in KEV that an earlier import of NVD left out.
    pub overdue: Vec<String>,
}

impl WatchList {
    /// The generation of the whole list.
    pub fn latest(&self) -> u32 {
        self.products.iter().map(|(_, generation)| *generation).max().unwrap_or(0)
    }

    /// Whether the cluster lists the products of the records that are left out.
    pub fn wants_products(&self) -> bool {
        self.products.iter().any(|(key, _)| key == PRODUCT_LIST_KEY)
    }

    /// The latest generation that added a product for an ecosystem of OSV, or else for NVD.
    pub fn generation(&self, ecosystem: Option<&str>) -> u32 {
        let counts = |key: &str| key.starts_with("known:") || osv::ecosystem(key) == ecosystem;
        self.products
            .iter()
            .filter(|(key, _)| counts(key))
            .map(|(_, generation)| *generation)
            .max()
            .unwrap_or(0)
    }
}

/// The keys of the catalogued software. A distribution is left out, because NVD lists it for every package.
pub(in crate::exposures) fn built_in_keys() -> impl Iterator<Item = String> {
    let own = known::all().filter(|one| one.distribution.is_none() && !one.part_of_windows);
    own.map(|one| format!("known:{}", one.name)).chain([WINDOWS.to_owned()])
}

pub struct Filter {
    pub list: WatchList,
    knowledge: Knowledge,
    keys: HashSet<String>,
    subjects: Vec<Subject>,
    makers: HashMap<Maker, Vec<usize>>,
    names: HashMap<String, Vec<usize>>,
    /// The vendors of the product catalogue.
    catalogued: HashSet<Maker>,
    /// By vendor: its subjects, and its part of the product catalogue.
    vendors: HashMap<String, (Vec<usize>, Option<Box<Lexicon>>)>,
    decisions: HashMap<Box<str>, bool>,
}

impl Filter {
    pub fn new(list: WatchList) -> Self {
        let knowledge = Knowledge::built_in();
        let subjects: Vec<_> =
            list.products.iter().filter_map(|(key, _)| Subject::read(&knowledge, key)).collect();
        let (mut makers, mut names) = (HashMap::<_, Vec<_>>::new(), HashMap::<_, Vec<_>>::new());
        for (at, subject) in subjects.iter().enumerate() {
            subject
                .makers
                .iter()
                .for_each(|maker| makers.entry(maker.clone()).or_default().push(at));
            subject.lookup().into_iter().for_each(|name| names.entry(name).or_default().push(at));
        }
        let vendors = knowledge.catalogues().flat_map(|catalogue| catalogue.makers());
        Self {
            keys: list.products.iter().map(|(key, _)| key.clone()).collect(),
            catalogued: vendors.flat_map(|(vendor, _)| readings(&knowledge, vendor)).collect(),
            list,
            knowledge,
            subjects,
            makers,
            names,
            vendors: HashMap::new(),
            decisions: HashMap::new(),
        }
    }

    /// Whether a record is stored.
    pub fn keeps(&mut self, record: &CveRecord) -> bool {
        self.list.stored.contains(&record.id)
            || record.cves.iter().any(|cve| self.list.exploited.contains(cve))
            || record
                .configurations
                .iter()
                .flat_map(nameable)
                .any(|product| self.wants(&product.key))
    }

    /// Drops the unwanted packages of a distribution's record, which may list hundreds of kernel flavours.
    pub fn trim(&mut self, record: &mut CveRecord) {
        for configuration in
            record.configurations.iter_mut().filter(|_| record.origin == Origin::Osv)
        {
            let has_many = configuration.products.len() > 16;
            configuration.products.retain(|one| {
                !has_many || !Identifier::is_distributed(&one.key) || self.wants(&one.key)
            });
        }
    }

    fn wants(&mut self, key: &str) -> bool {
        if let Some(decision) = self.decisions.get(key) {
            return *decision;
        }
        if self.decisions.len() >= DECISIONS_MAX {
            self.decisions.clear();
            self.vendors.clear();
        }
        let decision = self.decide(key);
        self.decisions.insert(key.into(), decision);
        decision
    }

    fn decide(&mut self, key: &str) -> bool {
        if let Some(known) = known::of_key(key) {
            // A distribution's kernel records are wanted only where an SBOM lists that package.
            let is_bulk = known.distribution.is_some()
                || Identifier::is_distributed(key) && Some(known) == known::kernel();
            return known.distribution.is_none() && self.keys.contains(key) || !is_bulk;
        }
        if self.keys.contains(key) || known_key(key).is_some() {
            return true;
        }
        let Some((named, (vendor, _))) = Named::of(key).zip(split_key(key)) else { return false };
        let Self { knowledge, subjects, makers, names, catalogued, vendors, .. } = self;
        let (own, lexicon) = vendors.entry(vendor.to_owned()).or_insert_with(|| {
            let readings = readings(knowledge, vendor);
            let own: BTreeSet<_> =
                readings.iter().filter_map(|maker| makers.get(maker)).flatten().copied().collect();
            let is_catalogued = readings.iter().any(|maker| catalogued.contains(maker));
            (
                own.into_iter().collect(),
                is_catalogued.then(|| Box::new(Lexicon::of(knowledge, &vendor.replace('_', " ")))),
            )
        });
        let lookups = named.lookups();
        let mut namesakes = lookups.iter().filter_map(|name| names.get(name)).flatten();
        let terms = LazyCell::new(|| named.terms());
        lexicon.as_ref().is_some_and(|lexicon| lexicon.class(named.text()).is_some())
            || own.iter().any(|at| subjects[*at].resembles(&terms))
            || own.iter().any(|at| subjects[*at].likeness(knowledge, &named).is_some())
            || namesakes.any(|at| subjects[*at].by_name_alone(&named).is_some())
    }
}
