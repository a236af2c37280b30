//! The knowledge that the classifier works from: the built-in files and any imported packs.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, LazyLock};

use serde::Deserialize;
use serde::de::DeserializeOwned;
use wardmesh_domain::packs::Attribute;

use super::catalogue::{Catalogue, Product, Vendor};
use super::claim::Claim;
use super::classes::Definition;
use super::dicom::Modalities;
use super::import::{ImportedPack, PACKS_MAX, PackError};
use super::input::Fact;
use super::recog::{Fingerprints, Vocabulary};
use super::rules::{Hit, Rule, Rules};
use super::vendors::Interfaces;
use super::{enterprises, version1};

/// The name and text of a file in `knowledge/`.
macro_rules! embed {
    ($name:literal) => {
        ($name, include_str!(concat!("../../../knowledge/", $name, ".toml")))
    };
}

/// The built-in files that have the format of a version 2 pack.
pub(super) const DOCUMENTS: &[(&str, &str)] = &[
    embed!("classes"),
    embed!("vendors"),
    embed!("rules/building"),
    embed!("rules/consumer"),
    embed!("rules/discovery"),
    embed!("rules/it"),
    embed!("rules/medical"),
    embed!("rules/network"),
    embed!("rules/os"),
    embed!("rules/roles"),
    embed!("products/anaesthesia"),
    embed!("products/dialysis"),
    embed!("products/dispensing"),
    embed!("products/imaging"),
    embed!("products/laboratory"),
    embed!("products/monitors"),
    embed!("products/other"),
    embed!("products/point-of-care"),
    embed!("products/pumps"),
    embed!("products/vendors"),
    embed!("products/ventilators"),
];

#[expect(clippy::expect_used, reason = "the files are part of the build, and the tests load them")]
pub(super) static BUILT_IN: LazyLock<BuiltIn> =
    LazyLock::new(|| BuiltIn::load().expect("the built-in knowledge is valid"));

/// A version 2 pack as written.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Document {
    #[serde(rename = "version")]
    _version: u32,
    class: BTreeMap<String, Definition>,
    vendor: Vec<Vendor>,
    product: Vec<Product>,
    pub(super) rule: Vec<Rule>,
}

/// The compiled content of one imported pack, or of all built-in files.
#[derive(Debug, Default)]
pub(super) struct Layer {
    /// `None` for the built-in layer.
    pub(super) name: Option<String>,
    pub(super) classes: HashMap<String, Definition>,
    pub(super) catalogue: Catalogue,
    pub(super) rules: Rules,
    pub(super) attributes: Vec<Attribute>,
    pub(super) fingerprints: Option<Fingerprints>,
}

impl Document {
    pub(super) fn compile(self) -> Result<Layer, String> {
        Ok(Layer {
            classes: self.class.into_iter().collect(),
            catalogue: Catalogue::new(&self.vendor, self.product)?,
            rules: Rules::new(self.rule)?,
            ..Layer::default()
        })
    }
}

#[derive(Debug)]
pub(super) struct BuiltIn {
    pub(super) layer: Layer,
    pub(super) modalities: Modalities,
    pub(super) interfaces: Interfaces,
    pub(super) recog: Vocabulary,
}

fn parse<T: DeserializeOwned>((name, text): (&str, &str)) -> Result<T, String> {
    toml::from_str(text).map_err(|cause| format!("{name}: {cause}"))
}

impl BuiltIn {
    fn load() -> Result<Self, String> {
        let mut all = Document::default();
        for file in DOCUMENTS {
            let Document { class, vendor, product, rule, .. } = parse(*file)?;
            all.class.extend(class);
            all.vendor.extend(vendor);
            all.product.extend(product);
            all.rule.extend(rule);
        }
        Ok(Self {
            layer: all.compile()?,
            modalities: parse(embed!("dicom"))?,
            interfaces: parse(embed!("interfaces"))?,
            recog: parse(embed!("recog"))?,
        })
    }
}

/// The built-in knowledge and a set of imported packs. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Knowledge {
    pub(super) built_in: &'static BuiltIn,
    /// Sorted by name, so that the order of import does not matter.
    packs: Vec<Arc<ImportedPack>>,
}

impl Knowledge {
    /// The knowledge of this build, compiled on the first call.
    #[must_use]
    pub fn built_in() -> Self {
        Self { built_in: &BUILT_IN, packs: Vec::new() }
    }

    /// Adds a pack, replacing one of the same name.
    ///
    /// # Errors
    /// There would be more than [`PACKS_MAX`] packs.
    pub fn with(mut self, pack: Arc<ImportedPack>) -> Result<Self, PackError> {
        self.packs.retain(|other| other.name() != pack.name());
        if self.packs.len() >= PACKS_MAX {
            return Err(PackError::TooMany);
        }
        let at = self.packs.partition_point(|other| other.name() < pack.name());
        self.packs.insert(at, pack);
        Ok(self)
    }

    /// The product catalogues in order of precedence: imported ones, then the built-in one.
    pub fn catalogues(&self) -> impl Iterator<Item = &Catalogue> {
        self.layers().map(|layer| &layer.catalogue)
    }

    pub(super) fn layers(&self) -> impl Iterator<Item = &Layer> {
        self.packs.iter().map(|pack| &pack.layer).chain([&self.built_in.layer])
    }

    /// The first pass: adds the claims of all facts, and returns the hits that need the second.
    pub(super) fn apply<'a>(
        &'a self,
        facts: &[Fact<'a>],
        claims: &mut Vec<Claim<'a>>,
    ) -> Vec<Hit<'a>> {
        let mut hits = Vec::with_capacity(16);
        for layer in self.layers() {
            let (pack, first) = (layer.name.as_deref(), claims.len());
            for fact in facts {
                layer.rules.find(*fact, pack, &mut hits);
                layer.fingerprints.iter().for_each(|recog| recog.claim(*fact, claims));
                for attribute in layer.attributes.iter().filter(|one| one.key == fact.key) {
                    claims.extend(version1::claims(attribute, *fact, |_| true));
                }
            }
            claims.iter_mut().skip(first).for_each(|claim| claim.pack = pack);
        }
        hits.extract_if(.., |hit| !hit.is_deferred()).for_each(|hit| hit.claim(facts, claims));
        facts
            .iter()
            .copied()
            .flat_map(version1::frozen_claims)
            .for_each(|claim| claims.push(claim));
        claims.extend(
            facts.iter().filter_map(|fact| enterprises::vendor(&self.built_in.interfaces, *fact)),
        );
        hits
    }

    /// The second pass: rules read each premise as a fact, and their claims cite its evidence.
    pub(super) fn derive<'a>(
        &'a self,
        premises: &[(&'a str, &'a Claim<'a>)],
        facts: &[Fact<'a>],
        mut hits: Vec<Hit<'a>>,
    ) -> Vec<Claim<'a>> {
        hits.retain(|hit| facts.contains(&hit.fact));
        let derived = premises.iter().map(|(key, claim)| Fact { key, value: &claim.value });
        for layer in self.layers() {
            derived
                .clone()
                .for_each(|fact| layer.rules.find(fact, layer.name.as_deref(), &mut hits));
        }
        let facts: Vec<_> = derived.chain(facts.iter().copied()).collect();
        let mut claims = Vec::new();
        hits.iter().for_each(|hit| hit.claim(&facts, &mut claims));
        for fact in claims.iter_mut().flat_map(|claim| &mut claim.basis) {
            let premise = premises.iter().find(|(key, _)| *key == fact.key);
            *fact = *premise.and_then(|(_, claim)| claim.basis.first()).unwrap_or(fact);
        }
        claims
    }
}
