//! The allow-list: which fields of a message become attributes, and nothing else does.
//!
//! MSH, OBX-18, PRT-10 and PRT-16 to PRT-22 without the number of a donation; what the OBX of device messages
//! may say stands in `device.rs`. OBR-4 is compared with one constant and never copied. `activity.rs` only tests values.
//! No other segment may ever be named here.

use wardmesh_common::net::MacAddress;

use super::device::{self, distinct};
use super::message::{Field, Header, Message, Segment};
use super::unit;
use crate::dissect::Observation;

/// Fields of PRT that describe a participating device (HL7 2.8.2 chapter 7). PRT-21 tells whose tissue a
/// product was made of.
const PARTICIPANT: [(usize, &str); 7] = [
    (10, "hl7.udi"),
    (16, "hl7.device_id"),
    (17, "hl7.device_made"),
    (18, "hl7.device_expires"),
    (19, "hl7.device_lot"),
    (20, "hl7.device_serial"),
    (22, "hl7.device_type"),
];

/// OBR-4 of everything that Mindray's monitors send under their patient data share protocol, which fills
/// in no sender.
const MINDRAY_MONITOR: &str = "Mindray Monitor";

/// What one message says of the devices and interfaces that it passed. MSH-10 is left out: it is another
/// with each message, and without it equal messages are reported once in a while.
fn describe_header(message: &Message<'_>, header: &Header<'_>) -> Observation {
    let mut seen = Observation { attributes: Vec::with_capacity(8), ..Observation::default() };
    let sender = header.first(3);
    seen.say("hl7.sending_application", sender.name());
    seen.say("hl7.sending_application_id", universal_id(sender));
    seen.say("hl7.sending_facility", header.first(4).name());
    seen.say("hl7.sending_facility_id", universal_id(header.first(4)));
    seen.say("hl7.receiving_application", header.first(5).name());
    seen.say("hl7.receiving_facility", header.first(6).name());
    seen.say("hl7.message_type", header.first(9).whole());
    seen.say("hl7.version", header.first(12).name());
    let profile = distinct(header.field(21).map(Field::name));
    if profile.is_empty() && is_mindray(message) {
        seen.say("hl7.profile", "mindray-patient-data-share");
    }
    seen.say_all("hl7.profile", profile);
    seen
}

/// One observation for each instrument of the message, or one if it names none.
pub(super) fn describe(
    message: &Message<'_>,
    source: Option<MacAddress>,
    is_whole: bool,
) -> Vec<Observation> {
    let header = message.header();
    let mut common = describe_header(message, &header);
    let is_device_message = device::is_device_message(&header);
    let units = unit::units(message, is_device_message);
    if units.iter().all(|unit| unit.participants.is_empty()) {
        common
            .say_all("hl7.device_id", distinct(message.segments(b"PRT").filter_map(product_name)));
    }
    let mut found = vec![common; units.len().max(1)];
    for (unit, seen) in units.iter().zip(&mut found) {
        seen.say_all("hl7.equipment_id", distinct(unit.equipment.iter().map(|id| id.whole())));
        for (number, key) in PARTICIPANT {
            let said = unit.participants.iter().flat_map(|prt| prt.field(number));
            seen.say_all(key, distinct(said.map(Field::whole)));
        }
        // The part that was cut off may have named another instrument.
        let may_be_sender = units.len() == 1 && (is_whole || unit.id.is_some());
        device::describe(unit, may_be_sender.then(|| header.first(3)), source, seen);
    }
    // A truncated message may have lost the row that shows use.
    for (at, seen) in found.iter_mut().enumerate().filter(|_| is_whole) {
        let activity = units.get(at).map(|unit| unit.activity).unwrap_or_default();
        activity
            .clue(message, &header, is_device_message, units.len() == 1)
            .into_iter()
            .for_each(|clue| clue.add_to(seen));
    }
    found
}

/// Some senders write a product's name into PRT-16. Unlike a UDI's parts it has spaces, and stands alone.
fn product_name(prt: Segment<'_>) -> Option<String> {
    let stands_alone =
        PARTICIPANT.iter().all(|(number, _)| *number == 16 || prt.first(*number).is_empty());
    let name = prt.first(16).component(1);
    (stands_alone && name.starts_with(char::is_alphabetic) && name.contains(' ')).then_some(name)
}

fn is_mindray(message: &Message<'_>) -> bool {
    message.segments(b"OBR").any(|obr| obr.first(4).whole() == MINDRAY_MONITOR)
}

/// The universal id and its type of a hierarchic designator (HL7 2.x section 2A, HD) that has a
/// name too: `0012211839000001^EUI-64`.
fn universal_id(field: Field<'_>) -> String {
    let (id, kind) = (field.component(2), field.component(3));
    match (id.is_empty() || field.component(1).is_empty(), kind.is_empty()) {
        (true, _) => String::new(),
        (false, true) => id,
        (false, false) => [id, kind].join("^"),
    }
}
