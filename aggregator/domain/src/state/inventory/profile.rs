//! A device's raw facts, and the classification that the leader committed for them.

use std::net::IpAddr;

use wardmesh_common::id::{SensorId, SiteId};
use wardmesh_common::map::HashKey;
use wardmesh_common::time::Timestamp;

use super::devices::Device;
use super::evidence::{self, Evidence, Field};
use super::facts::Fact;
use super::identity::Identity;
use crate::advisory::Maker;
use crate::correlate::EventRef;
use crate::state::storage::digest::keyed;
use crate::state::storage::record::{Record, record, variants, words};

/// The fields that the classifier decides. `Platform` holds the operating system and `Software` the firmware.
pub const ANSWERED: [Field; 6] =
    [Field::Class, Field::Vendor, Field::Model, Field::Platform, Field::Software, Field::Serial];

/// A broad group of device classes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Category {
    /// Medical devices and clinical systems.
    Medical,
    /// Computers, printers, telephones and storage.
    It,
    /// Network infrastructure.
    Network,
    /// Building automation, industrial control and physical security.
    Building,
    /// Phones, tablets and consumer devices.
    Personal,
}

words!(Category {
    Medical => "medical",
    It => "it",
    Network => "network",
    Building => "building",
    Personal => "personal",
});

impl Category {
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|category| category.as_str() == name)
    }
}

/// The classification data in a device's row. Empty under apply version 1.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Profile {
    /// Values that `Device::evidence` does not hold already.
    pub facts: Vec<Fact>,
    /// Counts the changes to the facts.
    pub(super) changes: u32,
    /// No fact or service has changed since the answers were committed.
    pub is_answered: bool,
    pub(crate) answers: Option<Answers>,
    /// Replaced answers, oldest first.
    pub(super) former: Vec<Evidence>,
    /// The latest change of class or vendor that traffic caused.
    pub(in crate::state) turned: Option<Box<Turn>>,
    /// Held until the answers show whether this is a fixed-function device.
    pub(in crate::state) contacts: Vec<Contact>,
    /// The category label and the time it was set.
    pub category: Option<(Category, Timestamp)>,
}

record!(Profile { facts, changes, is_answered, answers, former, turned, contacts, category });

/// A committed classification.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answers {
    /// `Device::input_hash` at the time.
    pub(crate) input: u64,
    /// `Device::last_seen` at the time.
    pub until: Timestamp,
    /// At most one for each field. The weight is the confidence and the source is the deciding fact.
    pub values: Vec<Evidence>,
    pub traits: Traits,
    /// The number of rows that were merged into the device.
    pub(super) parts: u8,
    /// New knowledge, not new traffic, gave it its vendor or model.
    pub(in crate::state) is_renamed: bool,
}

record!(Answers { input, until, values, traits, parts, is_renamed });

impl Answers {
    pub fn get(&self, field: Field) -> Option<&Evidence> {
        self.values.iter().find(|answer| answer.field == field)
    }

    /// Drops answers, and with the class what follows from it.
    fn retain(&mut self, keep: impl FnMut(&mut Evidence) -> bool) {
        self.values.retain_mut(keep);
        if self.get(Field::Class).is_none() {
            self.traits = Traits::default();
        }
    }
}

/// What follows from a device's class and product.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Traits {
    pub category: Option<Category>,
    /// Per mille.
    pub criticality: u16,
    pub fixed_function: bool,
}

record!(Traits { category, criticality, fixed_function });

impl Traits {
    /// Whether the device may be an ordinary computer.
    pub(in crate::state) const fn is_general_purpose(self) -> bool {
        !self.fixed_function
            && matches!(self.category, None | Some(Category::It | Category::Personal))
    }
}

/// A change of class or vendor that traffic caused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::state) struct Turn {
    pub(in crate::state) at: Timestamp,
    pub(in crate::state) what: String,
    pub(in crate::state) before: Traits,
}

record!(Turn { at, what, before });

/// An internet host, by address or by name, or a JA4 fingerprint.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::state) enum Counterpart {
    Address(IpAddr),
    Name(String),
    TlsClient(String),
}

variants!(Counterpart { 0 => Address, 1 => Name, 2 => TlsClient });

/// An external peer that a device reached, or a TLS client fingerprint that it showed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::state) struct Contact {
    pub(in crate::state) counterpart: Counterpart,
    /// The address at which a named host was reached.
    pub(in crate::state) address: Option<IpAddr>,
    pub(in crate::state) at: Timestamp,
    pub(in crate::state) site: SiteId,
    pub(in crate::state) evidence: EventRef,
}

record!(Contact { counterpart, address, at, site, evidence });

impl Profile {
    pub const fn has_category_label(&self) -> bool {
        self.category.is_some()
    }

    /// Marks the answers as out of date.
    pub(in crate::state) const fn invalidate(&mut self) {
        self.changes = self.changes.wrapping_add(1);
        self.is_answered = false;
    }

    /// Adds the facts and the label of a merged row. The answers of the first row cover all rows.
    pub(super) fn take_in(&mut self, part: &Device) {
        let other = part.profile();
        other.facts.iter().for_each(|fact| fact.merge_into(&mut self.facts));
        let id = keyed(HashKey([0; 16]), &part.id.0.0.to_le_bytes()) as u32;
        self.changes = self.changes.wrapping_add(other.changes).wrapping_add(id);
        self.category = self.category.into_iter().chain(other.category).max_by_key(|(_, at)| *at);
    }

    /// Goes back to what was known at a time.
    pub(super) fn rewind(&mut self, at: Timestamp) {
        self.facts.retain(|fact| fact.first_seen <= at);
        self.category.take_if(|(_, since)| *since > at);
        let Some(answers) = &mut self.answers else { return };
        answers.retain(|answer| answer.first_seen <= at);
        for former in std::mem::take(&mut self.former).into_iter().rev() {
            if (former.first_seen..former.last_seen).contains(&at)
                && answers.get(former.field).is_none()
            {
                answers.values.push(former);
            }
        }
    }

    /// Keeps the facts and answers that `is_visible` accepts, given their sensor, first and last time.
    pub(in crate::state) fn restrict(
        &mut self,
        is_visible: impl Fn(&mut SensorId, &mut Timestamp, Timestamp) -> bool,
    ) {
        let Self { mut facts, answers, category, .. } = std::mem::take(self);
        facts.retain_mut(|fact| is_visible(&mut fact.sensor, &mut fact.first_seen, fact.last_seen));
        let answers = answers.map(|Answers { values, traits, .. }| {
            let mut answers = Answers { values, traits, ..Answers::default() };
            // Like a label, an answer about look-alikes comes from no sensor.
            answers.retain(|one| {
                one.source.look_alike_service().is_some()
                    || is_visible(&mut one.sensor, &mut one.first_seen, one.last_seen)
            });
            answers
        });
        *self = Self { facts, answers, category, ..Self::default() };
    }
}

impl Device {
    /// Its operating system.
    #[must_use]
    pub fn os(&self) -> Option<&str> {
        self.decided(Field::Platform).map(|known| &*known.value)
    }

    /// Its firmware version.
    #[must_use]
    pub fn firmware(&self) -> Option<&str> {
        self.decided(Field::Software).map(|known| &*known.value)
    }

    /// Its category.
    #[must_use]
    pub fn category(&self) -> Option<Category> {
        let label = self.profile().category.map(|(category, _)| category);
        label.or_else(|| self.answers()?.traits.category)
    }

    /// `None` under apply version 1, and until the device is first classified.
    pub fn answers(&self) -> Option<&Answers> {
        self.profile().answers.as_ref()
    }

    /// Whether it has no class and is protected as equipment, because it is in a clinical network.
    pub fn is_presumed_equipment(&self) -> bool {
        self.answers().is_some_and(|answers| answers.traits.fixed_function)
            && self.decided(Field::Class).is_none()
    }

    /// The classifier's answer for a field, even where a label overrides it.
    pub fn answer(&self, field: Field) -> Option<&Evidence> {
        self.answers()?.get(field)
    }

    /// The believed evidence, then the classifier's answers.
    pub fn evidence_and_answers(&self) -> impl Iterator<Item = &Evidence> + Clone {
        self.believed().chain(self.answers().into_iter().flat_map(|answers| &answers.values))
    }

    /// The answers that the stored evidence does not repeat, each with the sightings of its source.
    pub fn derived_evidence(&self) -> Vec<Evidence> {
        let answers = self.answers().into_iter().flat_map(|answers| &answers.values);
        let derived =
            answers.filter(|answer| !self.evidence.iter().any(|known| known.repeats(answer)));
        let updated = derived.map(|answer| {
            let facts =
                self.profile().facts.iter().filter(|fact| fact.key() == answer.source.as_str());
            let evidence = self.evidence.iter().filter(|known| known.source == answer.source);
            let seen = facts.map(|one| (one.last_seen, one.sightings, one.sensor));
            let seen = seen.chain(evidence.map(|one| (one.last_seen, one.sightings, one.sensor)));
            let (last_seen, sightings, sensor) =
                seen.max().unwrap_or((answer.last_seen, 1, self.first_sensor));
            Evidence {
                last_seen: last_seen.max(answer.first_seen),
                sightings,
                sensor,
                ..answer.clone()
            }
        });
        updated.collect()
    }

    /// The manual label of a field, or else its CMMS value.
    pub fn label_of(&self, field: Field) -> Option<&Evidence> {
        let labels = self.evidence.iter().filter(|one| one.field == field && one.source.is_given());
        labels.max_by_key(|label| label.weight)
    }

    pub(super) fn decided(&self, field: Field) -> Option<&Evidence> {
        self.label_of(field).or_else(|| self.answer(field))
    }

    /// Whether a field has a value, ignoring case. A vendor or model also matches as it was reported, so
    /// a selector keeps its devices when new knowledge normalises the name.
    pub fn has_value(&self, field: Field, wanted: &str) -> bool {
        let is_wanted = |known: &&Evidence| known.value.eq_ignore_ascii_case(wanted);
        let Some(shown) = self.best(field) else { return false };
        let is_spelling = |reported: &Evidence| {
            reported.source == shown.source
                || field == Field::Vendor
                    && Maker::read(&reported.value).is(&Maker::read(&shown.value))
        };
        is_wanted(&shown)
            || matches!(field, Field::Vendor | Field::Model)
                && self.reported(field).filter(is_wanted).is_some_and(is_spelling)
    }

    /// The heaviest stored evidence for a field, without the classifier's answer.
    pub fn reported(&self, field: Field) -> Option<&Evidence> {
        evidence::best_of(self.believed().filter(|known| known.field == field))
    }

    /// The answers for a field that traffic has replaced, oldest first.
    pub fn former_answers(&self, field: Field) -> impl DoubleEndedIterator<Item = &Evidence> {
        self.profile().former.iter().filter(move |former| former.field == field)
    }

    /// Whether traffic has ever changed the answer for a field.
    pub fn has_former(&self, field: Field) -> bool {
        self.former_answers(field).next().is_some()
    }

    /// Whether a gateway reports it, or one of its merged rows. The gateway has equipment types too, beside other HL7 facts.
    pub fn is_reported(&self) -> bool {
        let keys = self.profile().facts.iter().map(Fact::key);
        let hl7 = keys.filter(|key| key.starts_with("hl7."));
        let describes = |known: &Evidence| {
            known.source.as_str().strip_prefix("hl7.equipment_").is_some_and(|name| name != "id")
        };
        matches!(self.identity, Identity::Equipment { .. })
            || self.evidence.iter().any(describes)
            || hl7.map(|key| key == "hl7.equipment_type").min() == Some(true)
    }

    /// A hash that changes with everything that the classifier reads.
    pub fn input_hash(&self) -> u64 {
        let mut bytes = Vec::with_capacity(512);
        (self.profile().changes, ((self.router, self.is_hl7_relay()), self.mac()))
            .write(&mut bytes);
        for known in &self.evidence {
            (known.field, known.weight).write(&mut bytes);
            known.value.write(&mut bytes);
        }
        for one in &self.services {
            ((one.transport, one.port), (one.protocol, one.serves)).write(&mut bytes);
        }
        keyed(HashKey([0; 16]), &bytes)
    }

    /// Whether its answers follow from its present facts. Call it on a merged device as a whole.
    pub fn is_classified(&self) -> bool {
        self.profile().is_answered
            && self.answers().is_some_and(|one| one.input == self.input_hash())
    }
}
