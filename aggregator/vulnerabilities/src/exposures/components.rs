//! Matches CSAF entries against catalogued software, and against SBOM components by package URL, CPE name or exact name.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use wardmesh_domain::state::vulnerabilities::sboms::Component;
use wardmesh_inventory::words::{fold, is_among};

use super::software::{Software, known};
use super::stated::Described;
use super::vendors::{Position, Role};
use super::verdict::{Pairing, Verdict};
use super::{Catalogue, Standing, vex};
use crate::advisories::company::Company;
use crate::advisories::identifier::Identifier;
use crate::advisories::likeness::Likeness;
use crate::advisories::name::Lexicon;
use crate::advisories::vocabulary::{GENERIC, WEAK};
use crate::exposures::software::windows::releases_named;

/// Advisory entries by package, by folded name, and as `known:NAME` by catalogued software.
#[derive(Debug)]
pub(super) struct ComponentIndex(HashMap<String, Vec<Position>>);

fn identifiers(texts: &[String]) -> Vec<Identifier> {
    texts.iter().filter_map(|text| Identifier::read(text)).collect()
}

/// The first word of a vendor's name, folded.
fn brand(vendor: &str) -> String {
    vendor.split_whitespace().map(fold).find(|word| word != "the").unwrap_or_default()
}

impl ComponentIndex {
    fn new(catalogue: &Catalogue) -> Self {
        let mut index = HashMap::<_, Vec<_>>::new();
        for (at, advised) in
            catalogue.advisories.iter().enumerate().filter(|(_, one)| one.statements.is_empty())
        {
            for (number, (product, details)) in advised.products().enumerate() {
                if releases_named(&product.vendor, &product.name).is_some() {
                    continue;
                }
                let known = known::named(&product.vendor, &product.name)
                    .filter(|_| !product.vendor.is_empty());
                let (name, brand) = (fold(&product.name), brand(&product.vendor));
                let other = name
                    .strip_prefix(&brand)
                    .map_or_else(|| format!("{brand}{name}"), str::to_owned);
                let packages = identifiers(&details.identifiers).into_iter().map(|one| one.package);
                for key in packages
                    .chain([fold(&product.vendor) + &name, name, other])
                    .chain(known.map(|known| format!("known:{}", known.name)))
                    .filter(|key| !key.is_empty())
                {
                    index.entry(key).or_default().push((at, number));
                }
            }
        }
        Self(index)
    }

    fn candidates(&self, component: &Component, software: &Software) -> BTreeSet<Position> {
        let keys =
            software.identifiers.iter().flat_map(|one| [fold(one.name()), one.package.clone()]);
        let found = keys.chain([fold(&component.name)]).filter_map(|key| self.0.get(&key));
        found.flatten().chain(self.known(software)).copied().collect()
    }

    fn known(&self, software: &Software) -> &[Position] {
        let found = software.known.and_then(|known| self.0.get(&format!("known:{}", known.name)));
        found.filter(|_| !software.is_distribution()).map_or(&[], Vec::as_slice)
    }
}

fn verdict(catalogue: &Catalogue, position: Position, software: &Arc<Software>) -> Option<Verdict> {
    let advised = &catalogue.advisories[position.0];
    let entry = advised.entry(position.1, &catalogue.lexicon);
    Pairing { advised, position, software }.evaluate(&entry, Role::Product(Likeness::Same))
}

/// Evaluates an operating system or a server.
pub(super) fn of_known(catalogue: &Catalogue, software: &Arc<Software>) -> Vec<Verdict> {
    let index = catalogue.components.get_or_init(|| ComponentIndex::new(catalogue));
    let mut verdicts: Vec<_> =
        index.known(software).iter().filter_map(|at| verdict(catalogue, *at, software)).collect();
    for verdict in verdicts.iter_mut().filter(|_| software.is_unversioned()) {
        verdict.standing = verdict.standing.max(Standing::Unknown);
    }
    verdicts
}

/// Evaluates an SBOM. It clears nothing unless the device certainly has the SBOM's firmware.
pub(super) fn evaluate(catalogue: &Catalogue, described: &Described) -> Vec<Verdict> {
    let index = catalogue.components.get_or_init(|| ComponentIndex::new(catalogue));
    let sbom = &catalogue.sboms[described.sbom].sbom;
    let mut verdicts = vex::evaluate(catalogue, described);
    for (component, software) in sbom.components.iter().zip(catalogue.components_of(described.sbom))
    {
        for position in index.candidates(component, software) {
            let limit = match index.known(software).binary_search(&position) {
                Ok(_) => Some(Standing::Affected),
                Err(_) => certainty(catalogue, component, software, position),
            };
            let Some((limit, mut verdict)) =
                limit.and_then(|limit| Some((limit, verdict(catalogue, position, software)?)))
            else {
                continue;
            };
            verdict
                .doubt(limit, &format!("the SBOM names another supplier, {}", component.supplier));
            // A hospital cannot update a component by itself.
            verdict.fixed_version = None;
            verdict.is_bounded = false;
            if described.is_certain {
                vex::apply(
                    sbom,
                    (&described.model, component),
                    &catalogue.advisories[position.0],
                    &mut verdict,
                );
            }
            verdicts.push(verdict);
        }
    }
    if !described.is_certain {
        verdicts.retain(|one| one.standing.is_open());
        let why =
            format!("the SBOM is for firmware {}, which the device may have", sbom.model.firmware);
        verdicts.iter_mut().for_each(|one| one.doubt(Standing::Likely, &why));
    }
    verdicts
}

/// The most certain status that an entry can give a component; `None` if it names another product.
fn certainty(
    catalogue: &Catalogue,
    component: &Component,
    software: &Software,
    position: Position,
) -> Option<Standing> {
    let (product, details) = catalogue.advisories[position.0].product(position.1);
    let (own, named) = (&software.identifiers, identifiers(&details.identifiers));
    if own.iter().any(|own| named.iter().any(|named| named.package == own.package)) {
        return Some(Standing::Affected);
    }
    let has_purl = |all: &[Identifier]| all.iter().any(|one| one.package.starts_with("pkg:"));
    if has_purl(own)
        && has_purl(&named)
        && own.iter().chain(&named).any(Identifier::is_language_package)
    {
        return None;
    }
    let (lexicon, brand) =
        (Lexicon::of(&catalogue.knowledge, &product.vendor), brand(&product.vendor));
    let is_language = own.iter().any(Identifier::is_language_package);
    let mut texts =
        own.iter().map(|one| &one.package).chain([&component.name, &component.supplier]);
    if lexicon.company.is(&Company::read(&catalogue.knowledge, &component.supplier))
        || brand.len() > 2 && texts.any(|text| fold(text).contains(&brand))
    {
        return Some(Standing::Affected);
    }
    // A library called `ellipse` is not the defibrillator, and npm's `connect` is no industrial product.
    let name = fold(&component.name);
    let is_namesake = is_language || is_among(&name, WEAK) || is_among(&name, GENERIC);
    let limit = if component.supplier.is_empty() { Standing::Affected } else { Standing::Likely };
    (!lexicon.has_products() && !is_namesake).then_some(limit)
}

/// Whether any CSAF entry names a component as catalogued software or by one of its identifiers.
pub(super) fn is_named(catalogue: &Catalogue, software: &Software) -> bool {
    let index = catalogue.components.get_or_init(|| ComponentIndex::new(catalogue));
    !index.known(software).is_empty()
        || software.identifiers.iter().any(|one| index.0.contains_key(&one.package))
}
