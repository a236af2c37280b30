//! Reads packs in format version 1, and the evidence that apply version 1 stored.

use std::collections::HashMap;
use std::sync::LazyLock;

use wardmesh_domain::packs::{Attribute, PACK};

use super::claim::{Claim, Field};
use super::input::{Fact, Input, Stored};

/// Keys of the frozen pack for which `knowledge/rules/` has more careful rules.
const SUPERSEDED: [&str; 11] = [
    "bacnet.device_instance",
    "carescape.message",
    "cdp.capabilities",
    "cdp.platform",
    "lldp.capabilities",
    "mdns.service",
    "mdns.txt",
    "netbios.os_version",
    "ntlm.os_version",
    "rtsp.server",
    "wsd.types",
];

static FROZEN: LazyLock<HashMap<&str, &Attribute>> =
    LazyLock::new(|| PACK.attribute.iter().map(|one| (one.key.as_str(), one)).collect());

/// What an attribute of a version 1 pack claims for a fact, for the wanted fields.
pub(super) fn claims<'a>(
    attribute: &'a Attribute,
    fact: Fact<'a>,
    is_wanted: fn(&Field) -> bool,
) -> impl Iterator<Item = Claim<'a>> {
    let field = move |name: &str| Field::named(name).filter(is_wanted);
    let verbatim = attribute.says.iter().filter_map(move |(name, weight)| {
        Some(Claim::new(field(name)?, fact.value, *weight, vec![fact]))
    });
    verbatim.chain(attribute.means.iter().filter_map(move |means| {
        Some(Claim::new(field(&means.field)?, means.of(fact.value)?, means.weight, vec![fact]))
    }))
}

/// What the frozen pack claims. Its `platform` and `software` are unparsed banners and are left out.
pub(super) fn frozen_claims(fact: Fact<'_>) -> impl Iterator<Item = Claim<'_>> {
    let attribute = FROZEN.get(fact.key).filter(|_| !SUPERSEDED.contains(&fact.key));
    let is_wanted = |field: &Field| !matches!(field, Field::Os | Field::Firmware);
    attribute.into_iter().flat_map(move |attribute| claims(attribute, fact, is_wanted))
}

pub(super) fn is_frozen_key(key: &str) -> bool {
    FROZEN.contains_key(key)
}

/// Stored evidence that still holds the attribute's raw value.
pub(super) fn stored_facts<'a>(input: &Input<'a>) -> impl Iterator<Item = Fact<'a>> {
    observed(input).filter(|stored| is_verbatim(stored)).map(Stored::fact)
}

/// Stored conclusions whose raw value is lost. `dicom` weighs those about associations.
pub(super) fn stored_claims<'a>(input: &Input<'a>) -> impl Iterator<Item = Claim<'a>> {
    let is_association =
        |one: &Stored<'_>| matches!(one.source, "dicom.abstract_syntax" | "dicom.result");
    observed(input)
        .filter(move |one| !is_verbatim(one) && !is_association(one))
        .filter_map(Stored::claim)
}

/// Observed evidence that neither a raw fact nor `Input::oui_vendor` replaces.
fn observed<'a>(input: &Input<'a>) -> impl Iterator<Item = &'a Stored<'a>> {
    input.stored.iter().filter(|stored| {
        let is_registrant = matches!(
            (stored.source, stored.field),
            ("link.oui_vendor" | "hl7.equipment_id", "vendor" | "interface")
        );
        !is_registrant
            && !stored.fact().is_label()
            && input.facts.iter().all(|fact| fact.key != stored.source)
    })
}

fn is_verbatim(stored: &Stored<'_>) -> bool {
    stored.field == "ae_title"
        || stored.source.starts_with("hl7.equipment_") && stored.field != "class"
        || FROZEN.get(stored.source).is_some_and(|one| one.says.contains_key(stored.field))
}
