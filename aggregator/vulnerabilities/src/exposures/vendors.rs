//! Groups documents by vendor, and finds those that name a product. A vendor's names are parsed when a device first needs them.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use wardmesh_domain::state::vulnerabilities::recalls::StoredRecall;
use wardmesh_domain::state::vulnerabilities::sboms::StoredSbom;
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::words::{fold, has_digit};

use super::memo::Memo;
use super::{Advised, Catalogue, Software};
use crate::advisories::company::Company;
use crate::advisories::entry::Entry;
use crate::advisories::identifier::spelled;
use crate::advisories::likeness::Likeness;
use crate::advisories::name::{Lexicon, Name};

/// The positions of an advisory in the catalogue and of a product in the advisory.
pub(super) type Position = (usize, usize);

/// The documents with one spelling of a vendor.
#[derive(Debug, Default)]
pub(super) struct Vendor {
    pub(super) name: String,
    pub(super) company: Company,
    products: Vec<Position>,
    hosts: Vec<Position>,
    sboms: Vec<usize>,
    recalls: Vec<usize>,
    parsed: OnceLock<Parsed>,
    /// The places among the parsed products, by their folded names.
    by_name: OnceLock<BTreeMap<String, Vec<usize>>>,
    mentions: Memo<Arc<Mentions>>,
}

#[derive(Debug)]
struct Parsed {
    lexicon: Lexicon,
    products: Vec<(Position, Arc<Entry>)>,
    hosts: Vec<(Position, Arc<Entry>)>,
    titles: BTreeMap<usize, Name>,
    sboms: Vec<(usize, Name)>,
    recalls: Vec<(usize, Name)>,
}

/// The way in which an advisory names a product.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    Product(Likeness),
    /// In the version field, so in all versions.
    Model(Likeness),
    /// As the host of an affected component.
    Host(Likeness),
    /// In the title only.
    Title,
}

/// The documents that name a product, whatever its version.
#[derive(Debug, Default)]
pub(super) struct Mentions {
    pub(super) entries: Vec<(Position, Arc<Entry>, Role)>,
    /// The entries that name that very model, and no family or part of it.
    pub(super) exact: Vec<Position>,
    pub(super) sboms: Vec<usize>,
    pub(super) recalls: Vec<usize>,
}

/// Vendors by their name, or by the product's name if the document gives no vendor.
#[derive(Default)]
struct Groups<'a>(BTreeMap<(&'a str, &'a str), Vendor>);

impl<'a> Groups<'a> {
    fn of(&mut self, vendor: &'a str, product: &'a str) -> &mut Vendor {
        self.0.entry((vendor, if vendor.is_empty() { product } else { "" })).or_default()
    }
}

pub(super) fn group(
    knowledge: &Knowledge,
    advisories: &[Advised],
    sboms: &[Arc<StoredSbom>],
    recalls: &[Arc<StoredRecall>],
) -> Vec<Vendor> {
    let mut groups = Groups::default();
    for (at, advised) in advisories.iter().enumerate().filter(|(_, one)| one.statements.is_empty())
    {
        for (number, (product, details)) in advised.products().enumerate() {
            groups.of(&product.vendor, &product.name).products.push((at, number));
            if let Some(host) = &details.host {
                groups.of(&host.vendor, &host.name).hosts.push((at, number));
            }
        }
    }
    for (at, row) in sboms.iter().enumerate() {
        groups.of(&row.sbom.model.vendor, "").sboms.push(at);
    }
    for (at, row) in recalls.iter().enumerate() {
        groups.of(&row.recall.firm, "").recalls.push(at);
    }
    let named = groups.0.into_iter().map(|((vendor, product), group)| {
        let (name, company) = match vendor {
            "" => (
                product.split(' ').next().unwrap_or_default(),
                Company::of_model(knowledge, product),
            ),
            _ => (vendor, Company::read(knowledge, vendor)),
        };
        Vendor { name: name.to_owned(), company, ..group }
    });
    named.collect()
}

impl Catalogue {
    /// The spellings of a company in advisories, SBOMs and recalls.
    pub(super) fn vendors_of(&self, company: Company) -> impl Iterator<Item = &Vendor> {
        self.vendors.iter().filter(move |vendor| vendor.company.is(&company))
    }
}

impl Vendor {
    pub(super) const fn has_advisories(&self) -> bool {
        !self.products.is_empty()
    }

    /// The positions of its advisories. Some repeat.
    pub(super) fn advisories(&self) -> impl Iterator<Item = u32> {
        self.products.iter().map(|(at, _)| *at as u32)
    }

    pub(super) fn mentions(&self, catalogue: &Catalogue, product: &str) -> Arc<Mentions> {
        let find = || {
            Arc::new(self.parsed.get_or_init(|| self.parse(catalogue)).mentions(catalogue, product))
        };
        self.mentions.get(product.as_bytes(), find)
    }

    /// The entries that have a linked product's name, or would match a model of that name.
    pub(super) fn linked(
        &self,
        catalogue: &Catalogue,
        model: &Software,
        name: &str,
    ) -> Vec<(Position, Arc<Entry>, Role)> {
        let parsed = self.parsed.get_or_init(|| self.parse(catalogue));
        let by_name = self.by_name.get_or_init(|| {
            let mut all = BTreeMap::<_, Vec<_>>::new();
            for (place, (at, _)) in parsed.products.iter().enumerate() {
                let name = &catalogue.advisories[at.0].product(at.1).0.name;
                all.entry(fold(&spelled(name))).or_default().push(place);
            }
            all
        });
        let equal =
            by_name.get(&fold(name)).into_iter().flatten().map(|place| &parsed.products[*place]);
        // An entry that lists models in its version field has not listed this one.
        let role = |entry: &Entry| match entry.models {
            Some(_) => Role::Model(Likeness::Series),
            None => Role::Product(Likeness::Same),
        };
        let mut all =
            Vec::from_iter(equal.map(|(at, entry)| (*at, Arc::clone(entry), role(entry))));
        // A list of models would also match the advisories of each other one.
        let is_list =
            name.contains(',') || name.split(' ').filter(|word| has_digit(word)).count() > 1;
        if !is_list {
            let mentions = self.mentions(catalogue, name);
            all.extend(
                mentions.entries.iter().filter(|(at, ..)| mentions.exact.contains(at)).cloned(),
            );
        }
        // A guess does not overrule an advisory's list of models, and no link overrules its exceptions.
        let own = parsed.lexicon.name(&model.installed.name);
        all.retain(|(_, entry, _)| {
            !(entry.products.excepts(&own) || model.is_proposed && entry.models.is_some())
        });
        all
    }

    fn parse(&self, catalogue: &Catalogue) -> Parsed {
        let Catalogue { advisories, sboms, recalls, knowledge, .. } = catalogue;
        let lexicon = Lexicon::new(knowledge, self.company.clone(), &self.name);
        let hosts = self.hosts.iter().filter_map(|at| {
            let host = advisories[at.0].product(at.1).1.host.as_ref()?;
            Some((*at, Arc::new(Entry::read(&lexicon, &host.name, &host.versions))))
        });
        let titled = self.products.chunk_by(|a, b| a.0 == b.0).map(|products| products[0].0);
        Parsed {
            products: self
                .products
                .iter()
                .map(|at| (*at, Arc::new(advisories[at.0].entry(at.1, &lexicon))))
                .collect(),
            hosts: hosts.collect(),
            titles: titled.map(|at| (at, Name::prose(&advisories[at].notice.title))).collect(),
            sboms: self
                .sboms
                .iter()
                .map(|at| (*at, lexicon.name(&sboms[*at].sbom.model.name)))
                .collect(),
            recalls: self
                .recalls
                .iter()
                .map(|at| (*at, Name::prose(&recalls[*at].recall.product)))
                .collect(),
            lexicon,
        }
    }
}

impl Parsed {
    fn mentions(&self, catalogue: &Catalogue, product: &str) -> Mentions {
        let (own, mut entries) = (self.lexicon.name(product), Vec::new());
        let head = own.head();
        for (products, (at, title)) in
            self.products.chunk_by(|a, b| a.0.0 == b.0.0).zip(&self.titles)
        {
            let before = entries.len();
            for (position, entry) in products {
                let model = entry
                    .models
                    .as_ref()
                    .and_then(|models| models.likeness(&own, title))
                    .map(Role::Model);
                let roles = entry
                    .products
                    .likeness(&own, title)
                    .map(Role::Product)
                    .into_iter()
                    .chain(model);
                entries.extend(roles.map(|role| (*position, Arc::clone(entry), role)));
            }
            let Some(head) = head.filter(|_| entries.len() == before) else { continue };
            let advised = &catalogue.advisories[*at];
            // An advisory that lists other models of the series leaves this one out on purpose.
            let lists_series = || {
                let mut names =
                    products.iter().flat_map(|(_, one)| one.models.iter().chain([&one.products]));
                let hosts = advised.details.products.iter().filter_map(|one| one.host.as_ref());
                let mut others = advised.details.unaffected.iter().map(|(one, _)| one).chain(hosts);
                names.any(|names| names.has(head))
                    || others.any(|one| Name::prose(&one.name).has(head))
            };
            if (own.is_cited_from(&advised.notice.id) || title.has(head) && own.is_named_in(title))
                && !lists_series()
            {
                entries.push((products[0].0, Arc::clone(&products[0].1), Role::Title));
            }
        }
        for (position, host) in &self.hosts {
            let likeness = host.products.likeness(&own, &Name::default());
            entries.extend(
                likeness.map(|likeness| (*position, Arc::clone(host), Role::Host(likeness))),
            );
        }
        let exact = entries.iter().filter(|(_, entry, role)| match role {
            Role::Product(Likeness::Same) | Role::Host(Likeness::Same) => {
                entry.products.settles(&own)
            }
            Role::Model(Likeness::Same) => {
                entry.models.as_ref().is_some_and(|one| one.settles(&own))
            }
            _ => false,
        });
        Mentions {
            exact: exact.map(|(position, ..)| *position).collect(),
            entries,
            sboms: self
                .sboms
                .iter()
                .filter(|(_, model)| model.is_model(&own))
                .map(|(at, _)| *at)
                .collect(),
            recalls: self
                .recalls
                .iter()
                .filter(|(_, text)| own.is_named_in(text))
                .map(|(at, _)| *at)
                .collect(),
        }
    }
}
