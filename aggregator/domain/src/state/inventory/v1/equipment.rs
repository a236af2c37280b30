//! The evidence that version 1 takes from an HL7 message about equipment.

use wardmesh_common::wire::v1::ArchivedEvent;

use crate::state::inventory::batch_keys::Words;
use crate::state::inventory::devices::Device;
use crate::state::inventory::evidence::{Field, Origin, Saying};
use crate::state::inventory::facts::EQUIPMENT;
use crate::state::inventory::source::{Source, meaning};

pub(in crate::state) fn describe(
    device: &mut Device,
    words: &Words<'_>,
    event: &ArchivedEvent,
    origin: Origin,
) {
    for (name, values) in words.named(event) {
        let said = EQUIPMENT.iter().find(|(key, ..)| *key == name);
        for value in values {
            if let Some((key, field, weight)) = said {
                let (source, field, weight) = (Source::known(key), *field, *weight);
                device.note(Saying { field, value, source, weight }, origin);
            }
            if name == "hl7.equipment_type"
                && let Some(value) = meaning("hl7.system_type", Field::Class, value)
            {
                let (source, field) = (Source::known(&"hl7.equipment_type"), Field::Class);
                device.note(Saying { field, value, source, weight: 900 }, origin);
            }
        }
    }
}
