//! Matches the components of an SBOM by package URL, CPE name or exact product name.

use std::collections::{BTreeSet, HashMap};

use wardmesh_domain::state::sboms::Component;
use wardmesh_domain::state::source::Source;

use super::vendors::{Position, Role};
use super::verdict::{Pairing, Verdict};
use super::{Catalogue, Installed, Standing, vex};
use crate::advisories::company::Company;
use crate::advisories::identifier::Identifier;
use crate::advisories::likeness::Likeness;
use crate::advisories::name::Lexicon;
use crate::advisories::words::fold;

/// Advisory entries by package and by folded name.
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
                let (name, brand) = (fold(&product.name), brand(&product.vendor));
                let other = name
                    .strip_prefix(&brand)
                    .map_or_else(|| format!("{brand}{name}"), str::to_owned);
                let packages = identifiers(&details.identifiers).into_iter().map(|one| one.package);
                for key in packages
                    .chain([fold(&product.vendor) + &name, name, other])
                    .filter(|key| !key.is_empty())
                {
                    index.entry(key).or_default().push((at, number));
                }
            }
        }
        Self(index)
    }

    fn candidates(&self, component: &Component) -> BTreeSet<Position> {
        let keys = identifiers(&component.references)
            .into_iter()
            .flat_map(|one| [fold(one.name()), one.package]);
        keys.chain([fold(&component.name)])
            .filter_map(|key| self.0.get(&key))
            .flatten()
            .copied()
            .collect()
    }
}

pub(super) fn installed(component: &Component) -> Installed {
    let versions =
        Vec::from_iter(Some(component.version.clone()).filter(|version| !version.is_empty()));
    Installed {
        makers: Vec::new(),
        name: component.name.clone(),
        versions,
        former: Vec::new(),
        source: Source::SBOM,
    }
}

/// Evaluates the SBOM at a position. It clears nothing unless the device certainly has the SBOM's firmware.
pub(super) fn evaluate(
    catalogue: &Catalogue,
    at: usize,
    device: &Installed,
    is_certain: bool,
) -> Vec<Verdict> {
    let index = catalogue.components.get_or_init(|| ComponentIndex::new(catalogue));
    let (sbom, lexicon) = (&catalogue.sboms[at].sbom, Lexicon::of(&catalogue.knowledge, ""));
    let mut verdicts = vex::evaluate(catalogue, at, device);
    for component in &sbom.components {
        for position in index.candidates(component) {
            let Some(limit) = certainty(catalogue, component, position) else { continue };
            let advised = &catalogue.advisories[position.0];
            let pairing = Pairing { advised, position, installed: &installed(component) };
            let Some(mut verdict) = pairing
                .evaluate(&advised.entry(position.1, &lexicon), Role::Product(Likeness::Same))
            else {
                continue;
            };
            verdict
                .doubt(limit, &format!("the SBOM names another supplier, {}", component.supplier));
            // A hospital cannot update a component by itself.
            verdict.fixed_version = None;
            if is_certain {
                vex::apply(sbom, (device, component), advised, &mut verdict);
            }
            verdicts.push(verdict);
        }
    }
    if !is_certain {
        verdicts.retain(|one| one.standing.is_open());
        let why =
            format!("the SBOM is for firmware {}, which the device may have", sbom.model.firmware);
        verdicts.iter_mut().for_each(|one| one.doubt(Standing::Likely, &why));
    }
    verdicts
}

/// The most certain status that an entry can give a component; `None` if it names another product.
fn certainty(catalogue: &Catalogue, component: &Component, position: Position) -> Option<Standing> {
    let (product, details) = catalogue.advisories[position.0].product(position.1);
    let (own, named) = (identifiers(&component.references), identifiers(&details.identifiers));
    if own.iter().any(|own| named.iter().any(|named| named.package == own.package)) {
        return Some(Standing::Affected);
    }
    let has_purl = |all: &[Identifier]| all.iter().any(|one| one.package.starts_with("pkg:"));
    if has_purl(&own)
        && has_purl(&named)
        && own.iter().chain(&named).any(Identifier::is_language_package)
    {
        return None;
    }
    let (lexicon, brand) =
        (Lexicon::of(&catalogue.knowledge, &product.vendor), brand(&product.vendor));
    let mut texts =
        own.iter().map(|one| &one.package).chain([&component.name, &component.supplier]);
    if lexicon.company.is(&Company::read(&catalogue.knowledge, &component.supplier))
        || brand.len() > 2 && texts.any(|text| fold(text).contains(&brand))
    {
        return Some(Standing::Affected);
    }
    // A library called `ellipse` is not the defibrillator.
    let limit = if component.supplier.is_empty() { Standing::Affected } else { Standing::Likely };
    (!lexicon.has_products()).then_some(limit)
}
