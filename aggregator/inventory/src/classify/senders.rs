//! Finds a product, its maker, software and serial number in the sender of an ASTM or HL7 header.
//!
//! These fields have no fixed layout, and often hold a site's own name. Only the catalogue tells a model from it.

use super::Knowledge;
use super::catalogue::Product;
use super::claim::{Claim, Field};
use super::input::{Fact, under};
use super::vendors::{is_brand_of, is_filler};

/// Above the class that sending ASTM results gives, so that a point-of-care analyser keeps its own.
const ASTM: u16 = 870;
const HL7: u16 = 720;

/// Words that may stand beside a product's name in a model.
const SUFFIXES: [&str; 9] =
    ["analyser", "analyzer", "compact", "flex", "instrument", "plus", "pro", "series", "system"];

/// The types of a universal ID that is no free text.
const SCHEMES: [&str; 6] = ["^EUI-64", "^ISO", "^DNS", "^GUID", "^UUID", "^URI"];

pub(super) fn identify<'a>(
    knowledge: &'a Knowledge,
    facts: &[Fact<'a>],
    claims: &mut Vec<Claim<'a>>,
) {
    let has = |key| under(facts, key).next().is_some();
    // An information system names itself in the same field.
    let is_analyser =
        has("astm.role") || !under(facts, "service.serves").any(|one| one.value.ends_with(" astm"));
    if let Some(sender) = under(facts, "astm.sender").next().filter(|_| is_analyser) {
        read(knowledge, sender, &components(sender).collect::<Vec<_>>(), claims);
    }
    let reports = under(facts, "hl7.message_type").any(|kind| kind.value.starts_with(['O', 'Q']));
    let mut applications = under(facts, "hl7.sending_application");
    if let (Some(sender), true) =
        (applications.next(), reports && applications.count() < 2 && !has("hl7.equipment_type"))
    {
        let keys =
            ["hl7.sending_application_id", "hl7.sending_facility", "hl7.sending_facility_id"];
        let others = keys.into_iter().filter_map(|key| under(facts, key).next());
        let others =
            others.filter(|fact| !SCHEMES.iter().any(|scheme| fact.value.ends_with(scheme)));
        read(
            knowledge,
            sender,
            &[sender].into_iter().chain(others).flat_map(components).collect::<Vec<_>>(),
            claims,
        );
    }
}

/// The components of a value, each with its attribute.
fn components(fact: Fact<'_>) -> impl Iterator<Item = Fact<'_>> {
    let parts = fact.value.split(['^', '\\', '!']).map(str::trim).filter(|part| !part.is_empty());
    parts.map(move |value| Fact { value, ..fact })
}

fn read<'a>(
    knowledge: &'a Knowledge,
    sender: Fact<'a>,
    parts: &[Fact<'a>],
    claims: &mut Vec<Claim<'a>>,
) {
    let is_astm = sender.key == "astm.sender";
    let mut claim = |field, value: &'a str| {
        claims.push(Claim::new(field, value, if is_astm { ASTM } else { HL7 }, vec![sender]))
    };
    let maker =
        |part: &Fact<'_>| knowledge.catalogues().find_map(|catalogue| catalogue.vendor(part.value));
    let makers: Vec<_> = parts.iter().filter_map(maker).collect();
    let is_named =
        |vendor: &str| makers.iter().any(|own| is_brand_of(own, knowledge.vendor(vendor)));
    let found = parts.iter().enumerate().filter_map(|(at, part)| {
        let (product, name) = knowledge.catalogues().find_map(|catalogue| {
            let any_analyser = || {
                catalogue
                    .product(part.value, |_| {
                        is_astm || has_digit(part.value) && part.key == sender.key
                    })
                    .filter(|(one, _)| one.class.ends_with("-analyser"))
            };
            catalogue.product(part.value, is_named).or_else(any_analyser)
        })?;
        // A facility may be called like a product.
        let is_facility = part.key.starts_with("hl7.sending_facility")
            && !is_named(&product.vendor)
            && !has_digit(name);
        (!is_facility && is_model(knowledge, part.value, product, name)).then_some((
            at,
            product,
            name.len(),
        ))
    });
    let Some((at, product, _)) = found.max_by_key(|(at, _, length)| (*length, usize::MAX - at))
    else {
        return makers
            .first()
            .filter(|_| is_astm)
            .into_iter()
            .for_each(|vendor| claim(Field::Vendor, vendor));
    };
    claim(Field::Vendor, &product.vendor);
    claim(Field::Model, parts[at].value);
    // A site's name usually comes first.
    let others = parts[at + 1..].iter().chain(&parts[..at]);
    let others = others
        .filter(|part| part.value != parts[at].value && part.key != "hl7.sending_facility")
        .map(|part| part.value);
    others
        .clone()
        .find(|text| is_version(text))
        .into_iter()
        .for_each(|text| claim(Field::Firmware, text));
    others
        .clone()
        .find(|text| is_serial(text))
        .into_iter()
        .for_each(|text| claim(Field::Serial, text));
}

fn has_digit(text: &str) -> bool {
    text.contains(|sign: char| sign.is_ascii_digit())
}

/// Whether a text has nothing but a product's name, its maker and the like. `Panther Clinic` is no model.
fn is_model(knowledge: &Knowledge, text: &str, product: &Product, name: &str) -> bool {
    let known = format!("{name} {} {}", product.name, product.vendor)
        .to_lowercase()
        .replace([' ', '-'], "");
    text.to_lowercase().split(|sign: char| !sign.is_alphanumeric()).all(|word| {
        word.len() <= 2
            || has_digit(word)
            || known.contains(word)
            || SUFFIXES.contains(&word)
            || is_filler(word)
            || knowledge.catalogues().any(|catalogue| catalogue.vendor(word).is_some())
    })
}

/// `4.2.2.1730`, `V1.6` or Sysmex's `00-24`.
fn is_version(text: &str) -> bool {
    let bare = text.trim_start_matches(['v', 'V', ' ']);
    let is_dashed =
        bare.split_once('-').is_some_and(|(major, minor)| major.len() <= 2 && minor.len() <= 2);
    bare.starts_with(|sign: char| sign.is_ascii_digit()) && (bare.contains('.') || is_dashed)
}

fn is_serial(text: &str) -> bool {
    let digits = text.bytes().filter(u8::is_ascii_digit).count();
    digits >= 4
        && !is_version(text)
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
}
