//! What a device message of IHE PCD says of devices: the allow-listed OBX by their reference names in
//! ISO/IEEE 11073-10101, and whether it is the sender that they describe.
//!
//! A gateway reports for others: what it says of them has keys of its own, lest a central station be taken
//! for a monitor. No other value of an OBX is ever read.

use std::net::Ipv4Addr;

use wardmesh_common::net::MacAddress;

use super::message::{Field, Header, Segment};
use super::unit::{Identifier, Unit};
use super::versions;
use crate::dissect::Observation;

/// Distinct values kept of a field that each OBX or PRT repeats: modules of one monitor.
const VALUES_MAX: usize = 32;

/// The arc of IHE's patient care devices, under which its profiles are registered (MSH-21, third component).
const PROFILES: &str = "1.3.6.1.4.1.19376.1.6.";

/// Names of coding systems that OBX-3 gives for ISO/IEEE 11073-10101; empty where it gives none.
const CODINGS: [&str; 3] = ["MDC", "ISO11073", ""];

/// Value types (OBX-2) that names, numbers and versions can have: texts and codes.
const TYPES: [&str; 6] = ["ST", "CWE", "CE", "CNE", "EI", "TX"];

/// Reference names of values, with the key where the sender says it of itself, and the key for any
/// instrument.
const VALUES: [(&[&str], &str, &str); 6] = [
    (&["MDC_ATTR_ID_MODEL", "MDC_ID_MODEL_NUMBER"], "hl7.model", "hl7.equipment_model"),
    (&["MDC_ID_MODEL_MANUFACTURER"], "hl7.manufacturer", "hl7.equipment_manufacturer"),
    (&["MDC_ID_PROD_SPEC_SERIAL"], "hl7.serial", "hl7.equipment_serial"),
    (&["MDC_ID_PROD_SPEC_HW"], "hl7.hardware", "hl7.equipment_hardware"),
    (&["MDC_ID_PROD_SPEC_SW"], "hl7.software", "hl7.equipment_software"),
    (&["MDC_ID_PROD_SPEC_FW"], "hl7.firmware", "hl7.equipment_firmware"),
];

/// Adds what the message says about an instrument. `sender` is MSH-3, if the instrument can be the sender.
pub(super) fn describe(
    unit: &Unit<'_>,
    sender: Option<Field<'_>>,
    source: Option<MacAddress>,
    seen: &mut Observation,
) {
    let systems = unit.facts.iter().filter(|(name, _)| is_system(name));
    let systems = distinct(systems.map(|(_, obx)| obx.first(3).component(2)));
    let system_ids = values(unit, &["MDC_ATTR_SYS_ID"]);
    let mut said = VALUES.map(|(names, ..)| values(unit, names));
    let is_described = !systems.is_empty() || said.iter().any(|values| !values.is_empty());
    let [models, _, serials, _, software, firmware] = &mut said;
    let parts = [software, firmware].into_iter().flatten().flat_map(versions::take_parts).collect();
    if serials.is_empty() {
        *serials = distinct(unit.participants.iter().map(|prt| prt.first(20).whole()));
    }
    let sender = sender.filter(|_| is_described).filter(|sender| match &unit.id {
        Some(id) => is_sender(id, *sender, source, &system_ids, models),
        None => unit.participants.is_empty() && eui64(&sender.component(2)).is_some(),
    });
    match (&unit.id, sender) {
        (Some(id), _) => seen.say("hl7.unit_id", written(id)),
        (None, Some(sender)) => {
            seen.say("hl7.unit_id", format!("{0}^^{0}^EUI-64", sender.component(2)))
        }
        (None, None) => {}
    }
    let keys = VALUES.into_iter().map(|(_, own, any)| (own, any));
    let kind = (("hl7.system_type", "hl7.equipment_type"), systems);
    for ((own, any), values) in [kind].into_iter().chain(keys.zip(said)) {
        let is_distinct = matches!(&values[..], [only] if !only.is_empty());
        let values = if is_distinct { values } else { distinct(values.into_iter()) };
        if sender.is_some() {
            seen.say_all(own, values.clone());
        }
        seen.say_all(any, values);
    }
    seen.say_all("hl7.system_id", system_ids);
    seen.say_all("hl7.equipment_parts", parts);
    seen.say_all("hl7.equipment_mac", addresses(unit, "_MAC", mac));
    seen.say_all(
        "hl7.equipment_ip",
        addresses(unit, "_IPV4_ADDR", |text| {
            text.parse().ok().filter(|ip: &Ipv4Addr| !ip.is_unspecified())
        }),
    );
}

/// The instrument's own addresses in a status report (IHE PCD-15), such as `MDC_NCC_WIRELESS_MAC`.
fn addresses<T: ToString>(unit: &Unit<'_>, end: &str, read: fn(&str) -> Option<T>) -> Vec<String> {
    let is_own = |name: &[u8]| {
        let link = name.strip_circumfix(b"MDC_NCC_", end.as_bytes());
        // An access point, a gateway or a server has a further word in its name.
        link.is_some_and(|link| !link.contains(&b'_'))
    };
    let said = unit.facts.iter().filter(|(name, _)| is_own(name));
    distinct(said.filter_map(|(_, obx)| Some(read(obx.first(5).whole().trim())?.to_string())))
}

fn mac(text: &str) -> Option<MacAddress> {
    let digits = text.replace([':', '-', '.', ' '], "");
    let [_, _, bytes @ ..] = u64::from_str_radix(&digits, 16)
        .ok()
        .filter(|number| digits.len() == 12 && *number != 0)?
        .to_be_bytes();
    Some(MacAddress(bytes)).filter(|mac| mac.is_unicast())
}

/// All four components, whatever delimiters the message uses.
fn written(id: &Identifier) -> String {
    if id.iter().any(|part| part.contains('^')) {
        return id.each_ref().map(|part| part.replace('^', "\\S\\")).join("^");
    }
    id.join("^")
}

/// Whether a name is that of a whole device, the first of its containment tree.
pub(super) fn is_system(name: &[u8]) -> bool {
    let is_name = |byte: &u8| byte.is_ascii_uppercase() || byte.is_ascii_digit() || *byte == b'_';
    name.starts_with(b"MDC_DEV_") && name.ends_with(b"_MDS") && name.iter().all(is_name)
}

/// Whether an instrument is the sender, by the EUI-64 of MSH-3 or by the MAC address that the frame came from.
///
/// The universal id alone says only who assigned the identifier, which a gateway does for all its instruments.
fn is_sender(
    [entity, _, universal, _]: &Identifier,
    sender: Field<'_>,
    source: Option<MacAddress>,
    system_ids: &[String],
    models: &[String],
) -> bool {
    let own = eui64(&sender.component(2));
    let is_own = |id: &String| {
        eui64(id).is_some_and(|id| Some(id) == own || (source.is_some() && address(id) == source))
    };
    let letters = |text: &str| text.replace(|c: char| !c.is_alphanumeric(), "").to_lowercase();
    let names_sender = |name: &String| {
        let name = letters(name);
        name.len() >= 3 && letters(&sender.component(1)).ends_with(&name)
    };
    let is_confirmed = || {
        entity.is_empty()
            || entity.eq_ignore_ascii_case(&sender.component(1))
            || system_ids.iter().any(is_own)
            || models.iter().chain([entity]).any(names_sender)
    };
    is_own(entity) || (is_own(universal) && is_confirmed())
}

/// An unsolicited observation report under a profile of IHE PCD, in any of its spellings.
pub(super) fn is_device_message(header: &Header<'_>) -> bool {
    let is_profile = |profile: Field<'_>| {
        let name = profile.name();
        profile.component(3).starts_with(PROFILES)
            || ["IHE_PCD", "IHE PCD", "PCD_DEC"].iter().any(|known| name.starts_with(known))
    };
    header.first(9).component(1) == "ORU" && header.field(21).any(is_profile)
}

/// OBX-5 of the segments whose OBX-3 has one of these names: those of the whole device, or where there
/// are none, of its parts.
fn values(unit: &Unit<'_>, names: &[&str]) -> Vec<String> {
    let is_one = |(name, obx): &&(&[u8], Segment<'_>)| {
        names.iter().any(|known| known.as_bytes() == *name)
            && CODINGS.map(str::as_bytes).contains(&obx.first(3).part(3))
            && TYPES.map(str::as_bytes).contains(&obx.first(2).part(1))
    };
    let said: Vec<Segment<'_>> = unit.facts.iter().filter(is_one).map(|(_, obx)| *obx).collect();
    let say = |obx: &Segment<'_>| obx.first(5).whole();
    if said.len() <= 1 {
        return distinct(said.iter().map(say));
    }
    let whole = distinct(said.iter().filter(|obx| is_of_whole(**obx)).map(say));
    if whole.is_empty() { distinct(said.iter().map(say)) } else { whole }
}

/// OBX-4 in PCD-01 is device, subsystem, channel, and the value's own number: `1.0.0.531972`.
fn is_of_whole(obx: Segment<'_>) -> bool {
    let place = obx.first(4).whole();
    let mut levels = place.split('.').skip(1);
    levels.next() == Some("0") && levels.next() == Some("0")
}

/// The sixteen digits of an EUI-64.
fn eui64(text: &str) -> Option<[u8; 8]> {
    let is_number = text.len() == 16 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    let number = is_number.then(|| u64::from_str_radix(text, 16).ok())??;
    Some(number.to_be_bytes())
}

/// The MAC address that an EUI-64 was made of (IEEE, EUI-48 mapped with FFFE or FFFF).
fn address([a, b, c, middle, last, d, e, f]: [u8; 8]) -> Option<MacAddress> {
    matches!((middle, last), (0xff, 0xfe | 0xff)).then_some(MacAddress([a, b, c, d, e, f]))
}

/// The values that say something, each once, in wire order.
pub(super) fn distinct(values: impl Iterator<Item = String>) -> Vec<String> {
    let mut kept: Vec<String> = Vec::new();
    for value in values {
        if kept.len() == VALUES_MAX {
            break;
        }
        if !value.is_empty() && !kept.contains(&value) {
            kept.push(value);
        }
    }
    kept
}
