//! Looks for a catalogued product in a device's model, application names, banners and host names.

use std::cmp::Reverse;

use super::catalogue::Product;
use super::claim::{Claim, Field};
use super::input::{Fact, OUI_VENDOR, under};
use super::rules::{BANNERS, HOST_NAMES};
use super::vendors::is_brand_of;
use super::{Answer, Knowledge, decide};

/// A model ranks just below a device type that a medical protocol states.
const MODEL_MAX: u16 = 880;

/// Words that mark a name as that of a product's server or client: `pyxis-srv01`.
const COMPANIONS: [&str; 16] = [
    "app", "db", "gateway", "gw", "pc", "printer", "prn", "server", "sql", "srv", "svr", "sw",
    "switch", "viewer", "wks", "ws",
];

/// Companions that in a banner also label a value: `SW: 8.0`, `GW=10.0.0.1`.
const FIELD_LABELS: [&str; 3] = ["app", "gw", "sw"];

/// Words that, after an instrument's name, name the software that collects its results.
const MIDDLEWARE: [&str; 8] =
    ["ams", "datamanager", "dms", "gateway", "link", "manager", "middleware", "server"];

/// A product, and the claim to its name.
pub(super) struct Match<'a> {
    pub(super) product: &'a Product,
    vendor: &'a str,
    model: Claim<'a>,
}

impl<'a> Match<'a> {
    pub(super) fn class(&self) -> Claim<'a> {
        Claim {
            field: Field::Class,
            value: self.product.class.as_str().into(),
            ..self.model.clone()
        }
    }

    pub(super) fn fits(&self, class: &Answer) -> bool {
        class.value == self.product.class
    }

    /// The vendor and the model, ranked below the device's own statement of either.
    pub(super) fn identity(&self) -> [Claim<'a>; 2] {
        let model = Claim { confidence: self.model.confidence / 10 * 9, ..self.model.clone() };
        [Claim { field: Field::Vendor, value: self.vendor.into(), ..model.clone() }, model]
    }
}

/// The text to search in a fact, and the confidence of a product found there.
fn searchable<'a>(fact: Fact<'a>, facts: &[Fact<'_>]) -> Option<(&'a str, u16)> {
    match fact.key {
        // An acknowledgement repeats the name that the sender addressed.
        "hl7.sending_application" if super::intermediaries::only_acknowledges(facts) => None,
        "hl7.sending_application" | "dicom.implementation_version_name" => Some((fact.value, 700)),
        "dicom.calling_ae" => Some((fact.value, 580)),
        key if BANNERS.contains(&key) => Some((fact.value, 650)),
        key if HOST_NAMES.contains(&key) => Some((fact.value.split('.').next()?, 480)),
        _ => None,
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphabetic()).filter(|word| !word.is_empty())
}

fn has_word(text: &str, word: &str) -> bool {
    words(text).any(|one| one.eq_ignore_ascii_case(word))
}

fn names_companion(key: &str, text: &str, product: &str) -> bool {
    // A banner may hold a host name, in which every companion counts: `Linux pyxis-sw01 5.4`.
    let is_in_name = |word: &str| {
        let mut parts = text.split([' ', '\t', '\r', '\n', ',', ';', '/', '(']);
        parts.any(|part| has_word(part, word) && words(product).any(|own| has_word(part, own)))
    };
    COMPANIONS.iter().any(|word| {
        let may_be_label = BANNERS.contains(&key) && FIELD_LABELS.contains(word);
        has_word(text, word) && !has_word(product, word) && (!may_be_label || is_in_name(word))
    })
}

fn names_middleware(text: &str, product: &str) -> bool {
    let (text, product) = (text.to_lowercase(), product.to_lowercase());
    let is_break = |letter: char| !letter.is_alphabetic();
    let first = product.split(is_break).next().unwrap_or_default();
    let rest = text.split_once(first).map_or(text.as_str(), |(_, rest)| rest);
    rest.split(is_break).any(|word| MIDDLEWARE.contains(&word) && !product.contains(word))
}

pub(super) fn identify<'a>(
    knowledge: &'a Knowledge,
    facts: &[Fact<'a>],
    claims: &[Claim<'a>],
) -> Option<Match<'a>> {
    let vendor_claim = |name: &str| {
        let mut vendors = claims.iter().filter(|claim| claim.field == Field::Vendor);
        vendors.find(|one| is_brand_of(knowledge.vendor(&one.value), knowledge.vendor(name)))
    };
    let find = |text: &str, confidence: u16, basis: &[Fact<'a>]| {
        knowledge.layers().find_map(|layer| {
            let (product, name) =
                layer.catalogue.product(text, |one| vendor_claim(one).is_some())?;
            if knowledge.is_a(&product.class, "medical-device") && names_middleware(text, name) {
                return None;
            }
            let mut model = Claim::new(Field::Model, name, confidence, basis.to_vec());
            model.basis.extend(vendor_claim(&product.vendor).and_then(|claim| claim.basis.first()));
            model.pack = layer.name.as_deref();
            Some(Match { product, vendor: knowledge.vendor(&product.vendor), model })
        })
    };
    if let Some(model) = decide::best(claims, Field::Model)
        && let Some(found) = find(&model.value, model.confidence.min(MODEL_MAX), &model.basis)
    {
        return Some(found);
    }
    let is_virtual = || {
        under(facts, OUI_VENDOR).any(|oui| knowledge.built_in.interfaces.is_hypervisor(oui.value))
    };
    let named = facts.iter().filter_map(|fact| {
        let (text, confidence) = searchable(*fact, facts)?;
        let mut found = find(text, confidence, &[*fact])?;
        let is_equipment = knowledge.is_a(&found.product.class, "medical-device");
        if fact.key == "hl7.sending_application" && super::intermediaries::is_gateway(claims) {
            if knowledge.is_a(&found.product.class, "central-station") {
                // Reporting for several monitors confirms the name.
                found.model.confidence = MODEL_MAX;
            } else if is_equipment {
                return None;
            }
        }
        (!is_equipment || !is_virtual() && !names_companion(fact.key, text, &found.model.value))
            .then_some(found)
    });
    named.min_by_key(|found| Reverse(found.model.confidence))
}
