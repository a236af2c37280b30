//! Evidence for a device's fields: each value with its source, weight, times and sensor.
//!
//! Conflicting values are all kept, within limits. The best value of a field has the highest
//! weight, and is the earliest among equals unless its source has since reported a replacement.

use wardmesh_common::id::SensorId;
use wardmesh_common::time::Timestamp;

use super::source::Source;
use super::standing::Period;
use crate::state::storage::record::{record, words};

/// Maximum number of evidence entries per device, across all fields. A busy archive server stays
/// below 60.
pub(crate) const EVIDENCE_MAX: usize = 96;

/// Maximum number of values per field and source. More values than this do not identify a device.
/// In a full list, a new value replaces the one unseen for longest. From apply version 4 on, a
/// value that was reported over a long period is kept for longer.
pub(crate) const VALUES_PER_SOURCE_MAX: usize = 8;

/// Maximum stored length of a value, in bytes. A dissector's longest allow-listed field has 255.
pub const VALUE_LENGTH_MAX: usize = 256;

/// The property of a device that a piece of evidence describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Field {
    /// The device class, such as `infusion-pump`.
    Class,
    /// The device's vendor.
    Vendor,
    /// The vendor's model name.
    Model,
    /// The serial number.
    Serial,
    /// Software or firmware with its version, as self-reported.
    Software,
    /// The operating system or platform, as self-reported.
    Platform,
    /// A host name, which does not identify a device across sites.
    Hostname,
    /// A DICOM application entity title (PS3.5, AE).
    AeTitle,
    /// An HL7 sending application (MSH-3).
    Application,
    /// An HL7 sending facility (MSH-4).
    Facility,
    /// The identifier of equipment that the device reports for (OBX-18, PRT-16, UDI).
    Equipment,
    /// A class of devices that this device serves.
    Serves,
    /// The vendor of the network interface, if the OUI belongs to a component maker and so does not
    /// identify the device's vendor.
    Interface,
    /// The MAC address of another of the device's interfaces.
    Mac,
    /// The name that staff use for the device.
    Name,
    /// The person or team responsible for the device.
    Owner,
    /// The physical location.
    Location,
    /// The care area, such as `intensive care`.
    CareArea,
    /// The clinical importance: the name of a [`Criticality`].
    Criticality,
    /// Whether the device provides life support: `yes` or `no`.
    LifeSupport,
    /// The hospital's asset number.
    AssetTag,
    /// The approval status: the name of a [`Lifecycle`].
    Lifecycle,
}

wardmesh_common::words_in_json!(Field);

words!(Field {
    Class => "class",
    Vendor => "vendor",
    Model => "model",
    Serial => "serial",
    Software => "software",
    Platform => "platform",
    Hostname => "hostname",
    AeTitle => "ae_title",
    Application => "application",
    Facility => "facility",
    Equipment => "equipment",
    Serves => "serves",
    Interface => "interface",
    Mac => "mac",
    Name => "name",
    Owner => "owner",
    Location => "location",
    CareArea => "care_area",
    Criticality => "criticality",
    LifeSupport => "life_support",
    AssetTag => "asset_tag",
    Lifecycle => "lifecycle",
});

/// The impact of losing a device, as assessed by staff.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Criticality {
    /// A day's outage would go unnoticed.
    Low,
    /// An outage slows work down.
    Medium,
    /// An outage impairs patient care.
    High,
    /// An outage may cost a life.
    Critical,
}

wardmesh_common::words_in_json!(Criticality);

words!(Criticality { Low => "low", Medium => "medium", High => "high", Critical => "critical" });

/// A device's approval status, as set by staff.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lifecycle {
    /// Seen on the network and not yet reviewed.
    Discovered,
    /// Proposed for use.
    Proposed,
    /// Approved for use.
    Approved,
    /// Taken out of service; the device should no longer appear.
    Retired,
}

words!(Lifecycle {
    Discovered => "discovered",
    Proposed => "proposed",
    Approved => "approved",
    Retired => "retired",
});
wardmesh_common::words_in_json!(Lifecycle);

/// One source's support for one value of a field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Evidence {
    /// The field that the value describes.
    pub field: Field,
    /// The value, at most [`VALUE_LENGTH_MAX`] bytes.
    pub value: Box<str>,
    /// The origin of the value, such as an event attribute or a manual label.
    pub source: Source,
    /// The weight, per mille.
    pub weight: u16,
    /// The event time of the earliest event with this value.
    pub first_seen: Timestamp,
    /// The event time of the latest event with this value.
    pub last_seen: Timestamp,
    /// The number of events with this value. An event seen by several sensors counts once.
    pub sightings: u32,
    /// The sensor of the earliest event, which determines the site (`Device::site_of`).
    pub sensor: SensorId,
}

record!(Evidence { field, value, source, weight, first_seen, last_seen, sightings, sensor });

/// One observed value of a device's field, before it is merged into the evidence.
#[derive(Clone, Copy, Debug)]
pub(in crate::state) struct Saying<'a> {
    pub(in crate::state) field: Field,
    pub(in crate::state) value: &'a str,
    pub(in crate::state) source: Source,
    pub(in crate::state) weight: u16,
}

/// The sensor and time of an observation. `counts` is false for a duplicate of another sensor's
/// event.
#[derive(Clone, Copy, Debug)]
pub(in crate::state) struct Origin {
    pub(in crate::state) sensor: SensorId,
    pub(in crate::state) at: Timestamp,
    pub(in crate::state) counts: bool,
    /// Set from apply version 4 on. A value's history (see `standing`) then decides which value a
    /// full list evicts, and when a returning value starts a new period.
    pub(in crate::state) keeps_standing: bool,
}

impl Origin {
    /// An origin under the rules of the first apply versions.
    pub(in crate::state) const fn new(sensor: SensorId, at: Timestamp, counts: bool) -> Self {
        Self { sensor, at, counts, keeps_standing: false }
    }

    /// The eviction rank of a value: a full list evicts the lowest.
    pub(super) fn rank(self, period: Period) -> Timestamp {
        if self.keeps_standing { period.kept_until() } else { period.last }
    }
}

/// Merges an observation into a device's evidence. Allocates only for a new value.
///
/// Returns whether the field's best value may have changed.
pub(in crate::state) fn note(
    evidence: &mut Vec<Evidence>,
    saying: Saying<'_>,
    origin: Origin,
) -> bool {
    let value = clipped(saying.value);
    if value.is_empty() {
        return false;
    }
    let same = |known: &Evidence| known.field == saying.field && known.source == saying.source;
    let (mut place, mut latest) = (None, Timestamp::EPOCH);
    for (at, known) in evidence.iter().enumerate().filter(|(_, known)| same(known)) {
        match *known.value == *value {
            true => place = Some(at),
            false => latest = latest.max(known.first_seen),
        }
    }
    let rivals = evidence.iter().filter(|known| same(known)).map(Evidence::period);
    let is_over = |place: &mut usize| {
        origin.keeps_standing && evidence[*place].period().starts_anew(origin.at, rivals)
    };
    if let Some(over) = place.take_if(is_over) {
        evidence.remove(over);
    }
    if let Some(known) = place.and_then(|place| evidence.get_mut(place)) {
        // The value has returned after another value replaced it.
        let is_back = known.last_seen < latest && latest <= origin.at;
        return known.again(saying.weight, origin) || is_back;
    }
    let new = Evidence {
        field: saying.field,
        value: value.into(),
        source: saying.source,
        weight: saying.weight,
        first_seen: origin.at,
        last_seen: origin.at,
        sightings: u32::from(origin.counts),
        sensor: origin.sensor,
    };
    let crowded = evidence.iter().filter(|known| same(known)).count() >= VALUES_PER_SOURCE_MAX;
    if !crowded && evidence.len() < EVIDENCE_MAX {
        // `push` would double the capacity, leaving up to half of it unused in every device.
        evidence.reserve_exact(1);
        evidence.push(new);
        return true;
    }
    let room = evidence.iter_mut().filter(|known| !known.source.is_given());
    let room = room.filter(|known| !crowded || same(known));
    let longest_unseen = room.min_by_key(|known| (origin.rank(known.period()), known.weight));
    let Some(known) = longest_unseen.filter(|known| known.last_seen <= origin.at) else {
        return false;
    };
    *known = new;
    true
}

impl Evidence {
    /// Whether both give one value of one field, from one source.
    pub(crate) fn repeats(&self, other: &Self) -> bool {
        (self.field, self.source, &self.value) == (other.field, other.source, &other.value)
    }

    fn again(&mut self, weight: u16, origin: Origin) -> bool {
        let heavier = weight > self.weight || origin.at < self.first_seen;
        if origin.at < self.first_seen {
            self.first_seen = origin.at;
            self.sensor = origin.sensor;
        }
        self.last_seen = self.last_seen.max(origin.at);
        self.sightings = self.sightings.saturating_add(u32::from(origin.counts));
        self.weight = self.weight.max(weight);
        heavier
    }
}

/// The best observed value of a field, ignoring manual labels and imported equipment lists.
#[must_use]
pub fn best_observed(evidence: &[Evidence], field: Field) -> Option<&Evidence> {
    best_of(evidence.iter().filter(move |known| known.field == field && !known.source.is_given()))
}

/// Picks the evidence with the highest weight, breaking ties by earliest sighting and then
/// alphabetically.
///
/// If the same source began to report another value of equal weight after the winner was last seen,
/// the newest such value wins instead: the device was renamed, for example.
pub(super) fn best_of<'a>(
    about: impl Iterator<Item = &'a Evidence> + Clone,
) -> Option<&'a Evidence> {
    let heaviest = about
        .clone()
        .min_by_key(|known| (std::cmp::Reverse(known.weight), known.first_seen, &known.value))?;
    let since = about.filter(|known| {
        (known.source, known.weight) == (heaviest.source, heaviest.weight)
            && known.first_seen > heaviest.last_seen
    });
    Some(since.max_by_key(|known| (known.first_seen, &known.value)).unwrap_or(heaviest))
}

pub(in crate::state) fn clipped(value: &str) -> &str {
    if let [b'!'..=b'~', .., b'!'..=b'~'] = value.as_bytes()
        && value.len() <= VALUE_LENGTH_MAX
    {
        return value;
    }
    value.get(..value.floor_char_boundary(VALUE_LENGTH_MAX)).unwrap_or_default().trim()
}
