//! A model's links: how they are stored, changed and exchanged, and how they add names to its software.

use std::collections::{BTreeMap, HashMap};

use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};
use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{Kind as _, ProductLink, decode};
use wardmesh_domain::state::resources::documents::{ABSENT, Change};
use wardmesh_domain::state::vulnerabilities::advisories::Published;
use wardmesh_domain::state::vulnerabilities::sboms::Model;
use wardmesh_files::{Faults, Sheet, plain};
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::words::fold;

use super::offers::OFFERS_MAX;
use crate::advisories::company::Company;
use crate::advisories::identifier::{named_key, product_name, split_product};
use crate::advisories::records::products::NAME_BYTES_MAX;
use crate::exposures::Catalogue;
use crate::exposures::software::{Kind, Software, device, known};

/// Products in all decisions about one model.
const PRODUCTS_MAX: usize = 1_000;

/// Rows of an imported file.
const ROWS_MAX: usize = 50_000;

wardmesh_common::closed_set! {
    /// The state of one product for one model.
    pub enum Relation {
        Is = "is",
        IsNot = "is_not",
        /// An imported file says that it is, and nobody has confirmed that.
        Imported = "imported",
        Undecided = "undecided",
    }
}

impl Relation {
    pub(super) fn of(link: Option<&ProductLink>, product: &str) -> Self {
        let wanted = fold(product);
        let mut all = link.into_iter().flat_map(Self::all);
        all.find(|(_, own)| fold(own) == wanted).map_or(Self::Undecided, |(relation, _)| relation)
    }

    /// The products of a link.
    pub fn all(link: &ProductLink) -> impl Iterator<Item = (Self, &String)> {
        let lists =
            [(Self::Is, &link.is), (Self::IsNot, &link.is_not), (Self::Imported, &link.imported)];
        lists.into_iter().flat_map(|(relation, list)| list.iter().map(move |one| (relation, one)))
    }
}

/// One change of a model's link.
#[derive(Clone, Debug)]
pub struct Decision {
    pub model: Model,
    pub product: String,
    pub relation: Relation,
}

/// Reads a product as a person wrote it.
pub fn read_product(text: &str) -> Result<String, String> {
    let product = text.split_once(':').and_then(|(vendor, name)| product_name(vendor, name));
    product.filter(|name| !name.contains(char::is_control)).ok_or_else(|| {
        format!(
            "'{text:.80}' is not a product: write VENDOR:NAME in at most {NAME_BYTES_MAX} bytes"
        )
    })
}

#[derive(Clone, Debug)]
struct Stored {
    key: String,
    revision: u64,
    company: Company,
    link: ProductLink,
}

/// A tenant's links, by the model's folded name.
#[derive(Clone, Debug, Default)]
pub(in crate::exposures) struct Links(HashMap<String, Vec<Stored>>);

/// Keeps the `+` that tells `DS918+` from `DS918`.
fn model_key(name: &str) -> String {
    Model { vendor: String::new(), name: name.to_owned(), firmware: String::new() }.id()
}

impl Stored {
    fn is_of(&self, knowledge: &Knowledge, vendor: &str) -> bool {
        fold(vendor) == fold(&self.link.vendor)
            || self.company.is(&Company::read(knowledge, vendor))
    }

    fn set(&mut self, product: &str, relation: Relation) {
        let link = &mut self.link;
        let lists = [
            (Relation::Is, &mut link.is),
            (Relation::IsNot, &mut link.is_not),
            (Relation::Imported, &mut link.imported),
        ];
        for (own, list) in lists {
            list.retain(|one| fold(one) != fold(product));
            list.extend((own == relation).then(|| product.to_owned()));
        }
    }
}

impl Links {
    pub(in crate::exposures) fn of(
        published: &Published,
        tenant: &TenantId,
        knowledge: &Knowledge,
    ) -> Self {
        let mut links = Self::default();
        for typed in published.documents(tenant, ProductLink::NAME).flat_map(decode::<ProductLink>)
        {
            let stored = Stored {
                key: typed.row.key.clone(),
                revision: typed.row.revision,
                company: Company::read(knowledge, &typed.value.vendor),
                link: typed.value,
            };
            links.0.entry(model_key(&stored.link.model)).or_default().push(stored);
        }
        links
    }

    fn find(&self, knowledge: &Knowledge, vendor: &str, model: &str) -> Option<&Stored> {
        self.0.get(&model_key(model))?.iter().find(|one| one.is_of(knowledge, vendor))
    }

    fn stored(&self, knowledge: &Knowledge, model: &Software) -> Option<&Stored> {
        let mut vendors =
            model.vendors.iter().map(String::as_str).chain(model.vendors.is_empty().then_some(""));
        vendors.find_map(|vendor| self.find(knowledge, vendor, &model.installed.name))
    }

    pub(super) fn of_model(&self, knowledge: &Knowledge, model: &Software) -> Option<&ProductLink> {
        self.stored(knowledge, model).map(|one| &one.link)
    }

    /// The key and the log index of a model's document.
    pub(in crate::exposures) fn revision(
        &self,
        knowledge: &Knowledge,
        model: &Software,
    ) -> Option<(&str, u64)> {
        self.stored(knowledge, model).map(|one| (one.key.as_str(), one.revision))
    }

    /// The time and the log index of the answer to a model's question: a link, or the rejection of a whole offer.
    pub(super) fn answered(
        &self,
        knowledge: &Knowledge,
        model: &Software,
    ) -> Option<(Timestamp, u64)> {
        let Stored { link, revision, .. } = self.stored(knowledge, model)?;
        // A lone link may have been set by hand, without a look at the candidates.
        let is_answered = !link.is.is_empty() && link.is.len() + link.is_not.len() > 1
            || link.is_not.len() >= OFFERS_MAX;
        (is_answered && link.imported.is_empty()).then_some((link.at, *revision))
    }

    pub(super) fn has(&self, product: &str) -> bool {
        let mut all =
            self.0.values().flatten().flat_map(|one| one.link.is.iter().chain(&one.link.imported));
        all.any(|own| own == product)
    }

    /// The watch-list keys of all linked products.
    pub(in crate::exposures) fn watch_keys(&self) -> impl Iterator<Item = String> {
        self.0.values().flatten().flat_map(|one| &one.link.is).map(|product| watch_key(product))
    }

    fn decide(
        mut self,
        knowledge: &Knowledge,
        decisions: &[Decision],
        overrules: bool,
        by: &str,
        at: Timestamp,
    ) -> Result<Vec<Change>, String> {
        let mut changed = BTreeMap::new();
        for Decision { model, product, relation } in decisions {
            let all = self.0.entry(model_key(&model.name)).or_default();
            let place = all.iter().position(|one| one.is_of(knowledge, &model.vendor));
            all.extend(place.is_none().then(|| new_link(knowledge, model)));
            let place = place.unwrap_or(all.len() - 1);
            let stored = &mut all[place];
            let former = Relation::of(Some(&stored.link), product);
            if former == *relation || !overrules && former <= Relation::IsNot {
                continue;
            }
            stored.set(product, *relation);
            if Relation::all(&stored.link).count() > PRODUCTS_MAX {
                return Err(format!(
                    "'{}' has decisions about more than {PRODUCTS_MAX} products",
                    model.name
                ));
            }
            by.clone_into(&mut stored.link.by);
            stored.link.at = at;
            changed.insert(stored.key.clone(), (model_key(&model.name), place));
        }
        let changes = changed.into_values().filter_map(|(model, place)| {
            let Stored { key, revision, link, .. } = &self.0[&model][place];
            let change = match Relation::all(link).next() {
                Some(_) => Change::put(key, Vec::new(), link),
                None if *revision == ABSENT => return None,
                None => Change::delete::<ProductLink>(key),
            };
            Some(change.expecting(*revision))
        });
        Ok(changes.collect())
    }
}

impl Catalogue {
    /// The changes of the link documents. Unless `overrules`, a product that people have decided keeps its relation.
    pub fn decide(
        &self,
        decisions: &[Decision],
        overrules: bool,
        by: &str,
        at: Timestamp,
    ) -> Result<Vec<Change>, String> {
        Links::clone(&self.links).decide(&self.knowledge, decisions, overrules, by, at)
    }
}

fn new_link(knowledge: &Knowledge, model: &Model) -> Stored {
    let mut link = ProductLink::default();
    link.vendor.clone_from(&model.vendor);
    link.model.clone_from(&model.name);
    let key = HEXLOWER.encode(&Sha256::digest(model.id())[..12]);
    Stored { key, revision: ABSENT, company: Company::read(knowledge, &model.vendor), link }
}

pub(in crate::exposures) fn watch_key(product: &str) -> String {
    let (vendor, name) = split_product(product);
    named_key(vendor, name)
}

/// Gives the model at a position further names. A catalogued system becomes software of its own, with all of its names.
pub(super) fn add_names(all: &mut Vec<Software>, model: usize, products: &[String]) {
    let mut has_new_system = false;
    for product in products {
        let (vendor, name) = split_product(product);
        let system = known::of_key(&format!("cpe:{vendor}:{name}").replace(' ', "_"));
        if let Some(system) = system.filter(|one| one.is_appliance())
            && all.iter().all(|one| one.known != Some(system))
        {
            let source = all[model].installed.source;
            all.push(Software::named(Some(system), Kind::OperatingSystem, "", None, source));
            has_new_system = true;
        }
        all[model].linked.push(product.clone());
        link_stated_system(all, model, product);
    }
    if has_new_system {
        *all = device::finish(std::mem::take(all));
    }
}

/// A list may state a linked product as the unit's system, such as `QTS 4.3.6`. With one version, the two are one software.
fn link_stated_system(all: &mut Vec<Software>, model: usize, product: &str) {
    let names = [fold(product), fold(split_product(product).1)];
    let is_stated = |one: &Software| {
        one.kind == Kind::OperatingSystem
            && one.known.is_none()
            && one.windows.is_none()
            && names.contains(&fold(&one.installed.name))
    };
    let Some(system) = (model..all.len()).find(|at| is_stated(&all[*at])) else { return };
    let stated = &all[system].installed.versions;
    let own = &all[model].installed.versions;
    if own.is_empty() {
        all[model].installed.versions = all.remove(system).installed.versions;
    } else if stated.iter().all(|version| own.contains(version)) {
        all.remove(system);
    } else {
        all[system].linked.push(product.to_owned());
    }
}

/// Reads a table with the columns of `models links export`. Without `is_confirmed`, its links wait for a decision.
pub fn read_links(
    bytes: &[u8],
    is_confirmed: bool,
    read_model: &dyn Fn(&str, &str) -> Result<Model, String>,
) -> Result<Vec<Decision>, Faults> {
    let fields: [&[&str]; 4] =
        [&["vendor", "maker", "manufacturer"], &["model"], &["relation"], &["product"]];
    let mut sheet = Sheet::read(bytes, &fields)?.at_most(ROWS_MAX)?;
    let columns = fields.map(|names| sheet.column(names));
    let mut decisions = Vec::new();
    sheet.each(|row| {
        let [vendor, model, relation, product] =
            columns.map(|column| row.cell(column).unwrap_or_default());
        let relation = match (plain(relation).as_str(), is_confirmed) {
            ("is", true) => Some(Relation::Is),
            ("isnot", true) => Some(Relation::IsNot),
            ("is", false) | ("imported", _) => Some(Relation::Imported),
            ("isnot", false) => None,
            _ => return Err(format!("the relation '{relation:.40}' must be 'is' or 'is_not'")),
        };
        let model = read_model(vendor, model)?;
        let product = read_product(product)?;
        decisions.extend(relation.map(|relation| Decision { model, product, relation }));
        Ok(())
    })?;
    Ok(decisions)
}
