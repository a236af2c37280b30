//! Turns a classification into what the state stores, and tells a changed device from changed knowledge.

use wardmesh_common::advisory::Maker;
use wardmesh_common::time::Timestamp;

use super::input;
use crate::classify::{Answer, Basis, Classification, Knowledge};
use crate::state::devices::Device;
use crate::state::evidence::{Evidence, Field, VALUE_LENGTH_MAX};
use crate::state::profile::{ANSWERED, Category, Traits};
use crate::state::source::Source;
use crate::state::verdicts::{Outcome, Value};

pub(super) fn of(knowledge: &Knowledge, device: &Device, is_relearning: bool) -> Outcome {
    let full = input::run(knowledge, device, |_| true, None);
    // A labelled field stores what traffic shows. It applies again once the label is removed.
    let mut unlabelled = None;
    let values = ANSWERED.into_iter().filter_map(|field| {
        let result = match device.label_of(field) {
            Some(_) => &*unlabelled.get_or_insert_with(|| observed(knowledge, device)),
            None => &full,
        };
        let mut value = value(knowledge, device, field, answer(result, field)?)?;
        // A fact that the committed answers already covered may matter only through new knowledge.
        value.is_turn &=
            !is_relearning || device.answers().is_some_and(|old| value.since > old.until);
        Some(value)
    });
    let traits = Traits {
        category: full.category.as_ref().and_then(|category| Category::named(&category.value)),
        criticality: full.criticality,
        fixed_function: full.fixed_function,
    };
    Outcome { traits, values: values.collect() }
}

/// The device with the answers that some knowledge gives.
pub fn reclassified(knowledge: &Knowledge, mut device: Device) -> Device {
    device.show(&of(knowledge, &device, true));
    device
}

/// The name, old value and new value of each classified attribute that differs.
pub fn differences(
    old: &Device,
    new: &Device,
) -> Vec<(&'static str, Option<String>, Option<String>)> {
    let attributes = |device: &Device| {
        let texts = [
            ("class", device.value(Field::Class)),
            ("category", device.category().map(Category::as_str)),
            ("vendor", device.value(Field::Vendor)),
            ("model", device.value(Field::Model)),
            ("os", device.os()),
            ("firmware", device.firmware()),
            ("serial", device.value(Field::Serial)),
        ];
        let traits = device.answers().map(|answers| answers.traits);
        texts.map(|(name, text)| (name, text.map(str::to_owned))).into_iter().chain([
            ("criticality", traits.map(|traits| traits.criticality.to_string())),
            ("fixed_function", traits.map(|traits| traits.fixed_function.to_string())),
        ])
    };
    let pairs = attributes(old).zip(attributes(new)).filter(|(old, new)| old != new);
    pairs.map(|((name, old), (_, new))| (name, old, new)).collect()
}

fn observed(knowledge: &Knowledge, device: &Device) -> Classification {
    input::run(knowledge, device, |known| !known.source.is_given(), None)
}

const fn answer(result: &Classification, field: Field) -> Option<&Answer> {
    match field {
        Field::Class => result.class.as_ref(),
        Field::Vendor => result.vendor.as_ref(),
        Field::Model => result.model.as_ref(),
        Field::Platform => result.os.as_ref(),
        Field::Software => result.firmware.as_ref(),
        Field::Serial => result.serial.as_ref(),
        _ => None,
    }
}

fn value(knowledge: &Knowledge, device: &Device, field: Field, answer: &Answer) -> Option<Value> {
    let text = answer.value.get(..answer.value.floor_char_boundary(VALUE_LENGTH_MAX))?.trim();
    let deciding = answer.evidence.first()?;
    let (mut since, mut is_turn) = (first_seen(device, deciding), false);
    match device.answer(field) {
        Some(old) if *old.value == *text && device.has_former(field) => since = old.first_seen,
        Some(old) if *old.value == *text => since = since.min(old.first_seen),
        Some(old) if !device.is_classified() => {
            let newest = answer.evidence.iter().map(|basis| first_seen(device, basis)).max()?;
            // A value can return without a new fact, as after a firmware rollback.
            let later = [since, newest].into_iter().find(|at| *at > old.first_seen);
            since = later.unwrap_or(device.last_seen);
            is_turn = contradicts(knowledge, device, old, (answer, since));
        }
        _ => {}
    }
    let (text, source) = (text.to_owned(), Source::named(&deciding.key));
    Some(Value { field, text, source, confidence: answer.confidence, since, is_turn })
}

/// Whether traffic, and not a label or new knowledge, replaced a specific class or vendor.
fn contradicts(
    knowledge: &Knowledge,
    device: &Device,
    old: &Evidence,
    (new, since): (&Answer, Timestamp),
) -> bool {
    let was_specific = match old.field {
        Field::Class => !knowledge.class(&old.value).generic,
        Field::Vendor => !Maker::read(&new.value).is(&Maker::read(&old.value)),
        _ => false,
    };
    let gives = |device: &Device, value: &str| {
        answer(&observed(knowledge, device), old.field).is_some_and(|one| one.value == value)
    };
    was_specific
        && !old.source.is_of_address()
        && device.label_of(old.field).is_none()
        && gives(device, &new.value)
        && device.as_of(since.shifted(-1)).is_some_and(|before| gives(&before, &old.value))
}

/// When a supporting fact first appeared.
fn first_seen(device: &Device, Basis { key, value }: &Basis) -> Timestamp {
    let facts =
        device.profile().facts.iter().filter(|fact| (fact.key(), fact.value()) == (key, value));
    let evidence =
        device.evidence.iter().filter(|one| one.source.as_str() == key && *one.value == **value);
    let services = device.services.iter().filter(|service| {
        let role = if service.serves { "service.serves" } else { "service.uses" };
        let name = || format!("{}/{}", service.transport, service.port.unwrap_or(0));
        key == role && value.split(' ').next() == Some(&name())
    });
    let times = facts.map(|fact| fact.first_seen).chain(evidence.map(|known| known.first_seen));
    times.chain(services.map(|service| service.first_seen)).min().unwrap_or(device.first_seen)
}
