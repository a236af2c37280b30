//! Tells whether the descriptions that come from one address are those of different units.

use std::time::Duration;

use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::sharing::{UNIT_KEY, Value, is_own_serial, values};
use wardmesh_domain::state::inventory::standing::Period;

use super::holders;

/// Units that are seen within this time of each other are active together.
const TOGETHER: Duration = Duration::from_hours(1);

/// A shorter value is part of another by chance.
const PART_BYTES_MIN: usize = 4;

/// The attributes with which a unit describes itself in one protocol.
struct Dialect {
    protocol: &'static str,
    serial: &'static str,
    model: &'static str,
    /// It shows a unit that gives neither.
    kind: &'static str,
}

const DIALECTS: [Dialect; 6] = [
    Dialect {
        protocol: "dicom",
        serial: "dicom.serial",
        model: "dicom.model",
        kind: "dicom.modality",
    },
    Dialect { protocol: "hl7", serial: "hl7.serial", model: "hl7.model", kind: "hl7.system_type" },
    Dialect { protocol: "astm", serial: "", model: "", kind: "astm.role" },
    Dialect {
        protocol: "intellivue",
        serial: "intellivue.serial",
        model: "intellivue.model",
        kind: "",
    },
    Dialect { protocol: "poct1a", serial: "poct1a.serial", model: "poct1a.model", kind: "" },
    Dialect { protocol: "sdc", serial: "sdc.serial_number", model: "sdc.model_name", kind: "" },
];

pub(crate) fn is_serial(key: &str) -> bool {
    key == "hl7.equipment_serial" || DIALECTS.iter().any(|dialect| dialect.serial == key)
}

/// The model and serial number with which a unit introduces itself.
#[derive(Clone, Copy, Debug)]
pub struct Introduction<'a> {
    /// Its model.
    pub model: &'a str,
    /// Its serial number.
    pub serial: &'a str,
}

/// The introduction of a row that has given one serial number as its own, and no other.
pub fn introduction(row: &Device) -> Option<Introduction<'_>> {
    descriptions(values(row)).into_iter().find_map(|one| match one.serials[..] {
        [serial] if is_own_serial(serial.key) => {
            Some(Introduction { model: one.models.first()?.text, serial: serial.text })
        }
        _ => None,
    })
}

/// All that an address has said about equipment in one protocol.
struct Description<'a> {
    protocol: &'static str,
    serials: Vec<Value<'a>>,
    models: Vec<Value<'a>>,
    period: Period,
}

/// The earliest first.
fn descriptions<'a>(values: impl Iterator<Item = Value<'a>>) -> Vec<Description<'a>> {
    let mut all = Vec::<Description<'a>>::new();
    for value in values {
        let has_key = |one: &&Dialect| [one.serial, one.model, one.kind].contains(&value.key);
        let Some(&Dialect { protocol, serial, model, .. }) = DIALECTS.iter().find(has_key) else {
            continue;
        };
        let period = value.period;
        let at = all.iter().position(|one| one.protocol == protocol).unwrap_or_else(|| {
            all.push(Description { protocol, serials: Vec::new(), models: Vec::new(), period });
            all.len() - 1
        });
        all[at].period = all[at].period.joined(period);
        all[at].serials.extend((value.key == serial).then_some(value));
        all[at].models.extend((value.key == model).then_some(value));
    }
    all.sort_by_key(|one| one.period.first);
    all
}

/// Whether two lists share a value, however it is spelt; `None` if one is empty. Another protocol may add to it.
fn agree(own: &[Value<'_>], theirs: &[Value<'_>]) -> Option<bool> {
    let plain = |value: &Value<'_>| value.text.to_lowercase().replace([' ', '-', '_'], "");
    let is_within = |one: &Value<'_>, other: &Value<'_>| {
        let may_be_part = one.key != other.key && one.text.len() >= PART_BYTES_MIN;
        plain(one) == plain(other) || may_be_part && plain(other).contains(&plain(one))
    };
    let is_shared = own
        .iter()
        .any(|one| theirs.iter().any(|other| is_within(one, other) || is_within(other, one)));
    (!own.is_empty() && !theirs.is_empty()).then_some(is_shared)
}

impl Description<'_> {
    fn differs_from(&self, other: &Self) -> bool {
        let serials = agree(&self.serials, &other.serials);
        let models = agree(&self.models, &other.models);
        if self.protocol == other.protocol {
            return serials.or(models) == Some(false);
        }
        // A monitor or an analyser may speak several protocols, and name its model differently in each.
        let is_other_trade = self.protocol == "dicom" || other.protocol == "dicom";
        models != Some(true) && serials.map_or(is_other_trade, |is_shared| !is_shared)
    }
}

/// The time for which the later of two was active beside the earlier, unless it has replaced that.
fn beside(one: Period, other: Period) -> Option<Period> {
    let (earlier, later) = if one.first <= other.first { (one, other) } else { (other, one) };
    let is_together = earlier.last > later.first
        || later.first.since(earlier.last) <= TOGETHER && !later.has_succeeded(earlier);
    is_together.then(|| Period { last: later.last.min(earlier.last.plus(TOGETHER)), ..later })
}

/// The longest time for which two different units were active at a row's address.
pub(super) fn together(row: &Device) -> Option<Period> {
    let all = descriptions(values(row));
    let mut periods = Vec::new();
    for (at, one) in all.iter().enumerate() {
        let others = all[..at].iter().filter(|other| one.differs_from(other));
        periods.extend(others.filter_map(|other| beside(one.period, other.period)));
    }
    // Under one AE title, another unit's object is an imported study.
    let titles = row.evidence.iter().filter(|one| one.source.as_str() == "dicom.calling_ae");
    let has_titles = titles.count() > 1 && row.facts_of(UNIT_KEY).count() > 1;
    for description in &all {
        let units = match description.serials[..] {
            [first, _, ..] if is_own_serial(first.key) => &description.serials,
            _ if description.protocol != "dicom" || !has_titles => continue,
            [_, _, ..] => &description.serials,
            _ => &description.models,
        };
        for (at, one) in units.iter().enumerate() {
            periods.extend(units[..at].iter().filter_map(|other| beside(one.period, other.period)));
        }
    }
    periods.into_iter().max_by_key(|period| (period.has_lasted(), std::cmp::Reverse(period.first)))
}

/// The protocols that describe another unit than the record's: the earliest one that no other has succeeded.
pub(crate) fn foreign_protocols<'a>(values: impl Iterator<Item = Value<'a>>) -> Vec<&'static str> {
    let all = descriptions(values);
    let is_current = |one: &&Description<'_>| {
        !all.iter().any(|other| other.period.has_succeeded(one.period) && other.differs_from(one))
    };
    let Some(own) = all.iter().find(is_current) else { return Vec::new() };
    all.iter().filter(|other| other.differs_from(own)).map(|other| other.protocol).collect()
}

/// The time for which a row has shown itself to be another host than a second row.
pub(super) fn as_other_host(row: &Device, other: &Device) -> Option<Period> {
    let own = descriptions(values(row));
    let theirs = descriptions(values(other));
    if let (Some(one), false) = (own.first(), theirs.is_empty()) {
        let differ = own.iter().all(|one| theirs.iter().all(|other| one.differs_from(other)));
        return differ.then_some(one.period);
    }
    // A server's aliases only answer, so they show no TCP stack.
    let stacks = [row, other].map(holders::families);
    let period = stacks[0].values().copied().reduce(Period::joined)?;
    beside(period, stacks[1].values().copied().reduce(Period::joined)?)?;
    let names = [row, other].map(holders::names);
    let are_disjoint = |[own, theirs]: &[holders::Systems; 2]| {
        !own.is_empty() && !theirs.is_empty() && own.keys().all(|one| !theirs.contains_key(one))
    };
    let is_computer_beside_unit = own.is_empty() != theirs.is_empty()
        && names[0].is_empty() != own.is_empty()
        && names[1].is_empty() != theirs.is_empty();
    (are_disjoint(&stacks) || are_disjoint(&names) || is_computer_beside_unit).then_some(period)
}
