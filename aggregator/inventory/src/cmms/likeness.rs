//! Compares the identifiers and manufacturer of a row with those of a device.

use wardmesh_common::net::MacAddress;
use wardmesh_domain::advisory::Maker;
use wardmesh_domain::state::inventory::assets::Listed;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::{Evidence, Field};
use wardmesh_files::plain;

use crate::summary::built_in;

/// What an interface engine names in HL7 describes the senders, which have their own rows.
pub fn is_own(device: &Device, known: &Evidence) -> bool {
    !(device.is_hl7_relay() && known.source.as_str().starts_with("hl7."))
}

pub(super) fn evidence(device: &Device, field: Field) -> impl Iterator<Item = &Evidence> {
    let relayed = device.value(Field::Class).and_then(|class| built_in().relays(class));
    let is_relayed = move |known: &Evidence| {
        relayed.into_iter().flatten().any(|prefix| known.source.as_str().starts_with(prefix))
    };
    let all = device.evidence_and_answers().filter(move |known| known.field == field);
    all.filter(move |known| is_own(device, known) && !is_relayed(known))
}

/// The values that a device reported itself.
pub(super) fn observed(device: &Device, field: Field) -> impl Iterator<Item = &str> {
    evidence(device, field).filter(|known| !known.source.is_given()).map(|known| &*known.value)
}

/// A serial number without the parts that spreadsheets and typists change.
pub(super) fn loose(serial: &str) -> String {
    let whole = serial.strip_suffix(".0").or_else(|| serial.strip_suffix(".00")).unwrap_or(serial);
    match plain(whole).trim_start_matches('0') {
        "" => serial.to_owned(),
        significant => significant.to_owned(),
    }
}

/// Whether both sides have MAC addresses and share none. That stops every join by a name or an IP address, of lists and of scans.
pub fn are_other_macs(own: &[MacAddress], others: impl IntoIterator<Item = MacAddress>) -> bool {
    let mut others = others.into_iter().peekable();
    !own.is_empty() && others.peek().is_some() && others.all(|other| !own.contains(&other))
}

/// Whether a row and a device both have an identifier, a manufacturer or an assigned model, and those differ.
pub(super) fn contradicts(device: &Device, listed: &Listed) -> bool {
    let differs = |field, value: &str| {
        !value.is_empty() && device.value(field).is_some_and(|own| loose(own) != loose(value))
    };
    differs(Field::Serial, &listed.serial)
        || differs(Field::AssetTag, &listed.asset_tag)
        || (device.label_of(Field::Model).is_some()
            && differs(Field::Model, listed.value(Field::Model).unwrap_or_default()))
        || are_other_macs(listed.mac.as_slice(), device.mac())
        || is_other_maker(device, listed)
}

/// Whether a device reports another class or model than a row has.
pub(super) fn is_other_product(device: &Device, listed: &Listed) -> bool {
    let knowledge = built_in();
    let reported = |field| {
        device.answer(field).filter(|one| !one.source.is_given() && !one.source.is_of_address())
    };
    let class = reported(Field::Class).map(|one| &*one.value).filter(|class| {
        let traits = knowledge.class(class);
        traits.fixed_function && !traits.generic
    });
    let is_other_class = class
        .zip(listed.value(Field::Class))
        .is_some_and(|(own, listed)| !knowledge.is_a(own, listed) && !knowledge.is_a(listed, own));
    let is_other_model =
        reported(Field::Model).zip(listed.value(Field::Model)).is_some_and(|(own, listed)| {
            let (own, listed) = (plain(&own.value), plain(listed));
            !own.contains(&listed) && !listed.contains(&own)
        });
    is_other_class || is_other_model
}

/// Whether a device reports a serial number other than the row's.
pub(super) fn reports_other_serial(device: &Device, listed: &Listed) -> bool {
    let mut own = observed(device, Field::Serial).peekable();
    !listed.serial.is_empty()
        && own.peek().is_some()
        && own.all(|one| loose(one) != loose(&listed.serial))
}

/// The registrant of a MAC address does not count: it often made only the network card. Neither does that of an
/// EUI-64, if the classifier does not take it for the vendor.
pub(super) fn is_other_maker(device: &Device, listed: &Listed) -> bool {
    let mut makers =
        evidence(device, Field::Vendor).filter(|known| !known.source.is_of_address()).peekable();
    let listed = listed
        .value(Field::Vendor)
        .filter(|_| makers.peek().is_some() && device.vendor().is_some());
    listed.is_some_and(|listed| makers.all(|maker| !are_alike(&maker.value, listed)))
}

/// Whether two names share a distinctive word, or are known to mean one manufacturer.
pub(super) fn are_alike(one: &str, other: &str) -> bool {
    const COMMON: [&str; 8] =
        ["medical", "healthcare", "health", "systems", "inc", "ltd", "gmbh", "corp"];
    let [one_words, others] = [one, other].map(str::to_lowercase);
    let mut words = one_words.split(|sign: char| !sign.is_alphanumeric());
    let others: Vec<_> = others.split(|sign: char| !sign.is_alphanumeric()).collect();
    one == other
        || words.any(|word| word.len() > 2 && !COMMON.contains(&word) && others.contains(&word))
        || Maker::read(one).is(&Maker::read(other))
}

/// One spelling of a model for lists, labels and traffic. A short name or a bare number counts only with its vendor.
pub fn model_key(vendor: &str, model: &str) -> String {
    let [vendor, whole] = [vendor, model].map(plain);
    let name = whole.strip_prefix(&vendor).filter(|rest| !rest.is_empty()).unwrap_or(&whole);
    match name.len() {
        0 => String::new(),
        4.. if name.contains(char::is_alphabetic) => name.to_owned(),
        _ => format!("{vendor}{name}"),
    }
}
