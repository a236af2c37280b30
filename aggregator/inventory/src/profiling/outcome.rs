//! Turns a classification into what the state stores, and tells a changed device from changed knowledge.

use wardmesh_common::time::Timestamp;
use wardmesh_domain::advisory::Maker;
use wardmesh_domain::state::inventory::belief::Belief;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::{Evidence, Field, VALUE_LENGTH_MAX};
use wardmesh_domain::state::inventory::profile::{ANSWERED, Category, Traits};
use wardmesh_domain::state::inventory::sharing::Sharing;
use wardmesh_domain::state::inventory::source::Source;
use wardmesh_domain::state::inventory::verdicts::{Outcome, Value};

use super::fleets::{Decided, Effect, first_use};
use super::input::{self, Given};
use super::weighing::weigh;
use crate::classify::look_alikes::SERVICE;
use crate::classify::{Answer, Basis, Classification, Knowledge};

/// Why a device is classified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Occasion {
    /// It has new facts.
    Change,
    /// Committed answers may come from other knowledge.
    Relearning,
    /// Its values were seen again, and one may have gained standing.
    Repeats,
}

/// A classification with what it has set aside.
pub(super) struct Judgement {
    pub(super) outcome: Outcome,
    pub(super) belief: Belief,
    /// Further sightings of known values may change it.
    pub(super) is_open: bool,
}

/// Without `decided`, the committed effect of the hospital's decisions stays.
pub(super) fn of(
    knowledge: &Knowledge,
    device: &Device,
    occasion: Occasion,
    decided: Option<&Decided>,
) -> Judgement {
    let weighed = weigh(knowledge, device);
    let effect = match decided {
        Some(decided) => Effect::of(knowledge, device, &weighed.believed, decided),
        None => Effect::committed(device),
    };
    let given = Given { naming: effect.naming.as_ref(), ..Given::default() };
    let full =
        input::run(knowledge, device, &weighed.believed, Given { has_labels: true, ..given });
    // A labelled field stores what traffic shows. It applies again once the label is removed.
    let is_labelled = ANSWERED.iter().any(|field| device.label_of(*field).is_some());
    let unlabelled = is_labelled.then(|| input::run(knowledge, device, &weighed.believed, given));
    let unlabelled = unlabelled.as_ref().unwrap_or(&full);
    let has_news = occasion == Occasion::Repeats || !device.is_classified();
    let values = ANSWERED.into_iter().filter_map(|field| {
        let result = if device.label_of(field).is_some() { unlabelled } else { &full };
        let mut value = value(knowledge, device, (field, result.answer(field)?), has_news)?;
        // A fact that the committed answers already covered may matter only through new knowledge.
        value.is_turn &= occasion != Occasion::Relearning
            || device.answers().is_some_and(|old| value.since > old.until);
        Some(value)
    });
    let traits = Traits {
        category: full.category.as_ref().and_then(|category| Category::named(&category.value)),
        criticality: full.criticality,
        fixed_function: full.fixed_function || full.class.is_none() && effect.may_be_equipment,
    };
    let mut belief = weighed.belief(device, unlabelled);
    let is_open_to_answers = device.label_of(Field::Class).is_none()
        && full
            .class
            .as_ref()
            .is_none_or(|class| knowledge.yields_to_answer(&class.value, class.confidence));
    belief.conflicts.extend(effect.conflicts.iter().filter(|_| is_open_to_answers).cloned());
    Judgement {
        outcome: Outcome { traits, values: values.collect() },
        belief,
        is_open: weighed.is_open,
    }
}

/// The device with the answers that some knowledge gives.
pub fn reclassified(knowledge: &Knowledge, mut device: Device) -> Device {
    let Judgement { outcome, belief, .. } = of(knowledge, &device, Occasion::Relearning, None);
    device.show(&outcome);
    device.believe(&belief);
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
    input::classify_observed(knowledge, device, &weigh(knowledge, device).believed)
}

fn value(
    knowledge: &Knowledge,
    device: &Device,
    (field, answer): (Field, &Answer),
    has_news: bool,
) -> Option<Value> {
    let text = answer.value.get(..answer.value.floor_char_boundary(VALUE_LENGTH_MAX))?.trim();
    let deciding = answer.evidence.first()?;
    let (mut since, mut is_turn) = (first_seen(device, deciding), false);
    match device.answer(field) {
        Some(old) if *old.value == *text && device.has_former(field) => since = old.first_seen,
        Some(old) if *old.value == *text => since = since.min(old.first_seen),
        Some(old) if has_news => {
            let newest = answer.evidence.iter().map(|basis| first_seen(device, basis)).max()?;
            // A value can return without a new fact, as after a firmware rollback.
            let later = [since, newest].into_iter().find(|at| *at > old.first_seen);
            since = later.unwrap_or(device.last_seen);
            is_turn = contradicts(knowledge, device, old, (answer, since));
        }
        _ => {}
    }
    let source = match deciding.key.as_str() {
        SERVICE => Source::of_look_alikes(&deciding.value),
        key => Source::named(key),
    };
    Some(Value {
        field,
        text: text.to_owned(),
        source,
        confidence: answer.confidence,
        since,
        is_turn,
    })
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
        observed(knowledge, device).answer(old.field).is_some_and(|one| one.value == value)
    };
    was_specific
        && device.sharing() != Some(Sharing::Pool)
        && !old.source.is_of_address()
        && device.label_of(old.field).is_none()
        && gives(device, &new.value)
        && device.as_of(since.shifted(-1)).is_some_and(|before| gives(&before, &old.value))
}

/// When a supporting fact first appeared.
fn first_seen(device: &Device, Basis { key, value }: &Basis) -> Timestamp {
    if key == SERVICE {
        return first_use(device, value);
    }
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
