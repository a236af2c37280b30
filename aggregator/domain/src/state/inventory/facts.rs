//! Records what an event says about a device, without interpreting it.
//!
//! An attribute that is itself a field's value, such as a host name or a serial number, becomes evidence. Any other
//! becomes a `Fact`. The classifier reads both.

use wardmesh_common::event::EventKind;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::v1::ArchivedEvent;

use super::batch_keys::{Word, Words};
use super::devices::Device;
use super::evidence::{Field, Origin, Saying, VALUE_LENGTH_MAX};
use super::source::{Says, Source, is_link_level};

mod fact;
mod keys;
mod proposal;

pub(crate) use fact::Fact;
use keys::Keep;
pub(super) use keys::{Key, tag};

/// The attributes that become evidence about a unit of equipment, with their weights. Frozen.
pub(super) static EQUIPMENT: [(&str, Field, u16); 6] = [
    ("hl7.equipment_manufacturer", Field::Vendor, 850),
    ("hl7.equipment_model", Field::Model, 900),
    ("hl7.equipment_serial", Field::Serial, 950),
    ("hl7.equipment_firmware", Field::Software, 900),
    ("hl7.equipment_software", Field::Software, 850),
    ("hl7.equipment_id", Field::Equipment, 950),
];

/// The attributes of an HL7 message that describes its own sender. Frozen.
pub(in crate::state) const OWN: [&str; 7] = [
    "hl7.firmware",
    "hl7.hardware",
    "hl7.manufacturer",
    "hl7.model",
    "hl7.serial",
    "hl7.software",
    "hl7.system_type",
];

const PROPOSES: &str = "dicom.proposes";

/// The attribute for the name that DNS gives a host. Since apply version 4.
pub const DNS_NAME: &str = "dns.name";

/// It ranks below any name that the host gives itself.
const DNS_NAME_WEIGHT: u16 = 100;

/// Whether the values of an attribute reach the classifier.
pub fn is_recorded(key: &str) -> bool {
    Keep::of(key) != Keep::Never
        || Source::of(key).and_then(verbatim).is_some()
        || EQUIPMENT.iter().any(|(known, ..)| *known == key)
        || matches!(key, "dicom.called_ae" | "dicom.calling_ae" | DNS_NAME)
}

/// The field and weight of an attribute whose values are evidence as they are.
fn verbatim((source, says): (Source, &[Says])) -> Option<(Source, Field, u16)> {
    match says.first()? {
        Says::Itself(field, weight) => Some((source, *field, *weight)),
        Says::Means(..) => None,
    }
}

/// The latest proposal of the caller of a DICOM association. The acceptance does not repeat it.
#[derive(Debug, Default)]
pub(in crate::state) struct PeerFacts(String);

impl PeerFacts {
    /// A proposal after `accepted_at` is another association's, which a faster sensor has reported.
    pub(in crate::state) fn of(peer: &Device, accepted_at: Option<Timestamp>) -> Self {
        let proposals = peer.profile().facts.iter().filter(|fact| fact.key() == PROPOSES);
        let latest = proposals.max_by_key(|fact| fact.last_seen);
        // A later association proposed nothing but verification or private classes.
        let is_latest = |fact: &&Fact| {
            let mut titles =
                peer.evidence.iter().filter(|one| one.source.as_str() == "dicom.calling_ae");
            titles.all(|title| title.last_seen <= fact.last_seen)
                && accepted_at.is_none_or(|at| fact.last_seen <= at)
        };
        Self(latest.filter(is_latest).map(Fact::value).unwrap_or_default().to_owned())
    }
}

/// One event on its way into a device.
struct Recorder<'a> {
    device: &'a mut Device,
    origin: Origin,
    has_changed: bool,
}

impl Recorder<'_> {
    fn fact(&mut self, key: Key<'_>, value: &str) {
        if key.keep != Keep::Never {
            self.has_changed |=
                fact::note(&mut self.device.profile_mut().facts, key, value, self.origin);
        }
    }

    fn evidence(&mut self, (source, field, weight): (Source, Field, u16), value: &str) {
        self.has_changed |= self.device.note(Saying { field, value, source, weight }, self.origin);
    }

    fn attributes(
        &mut self,
        words: &Words<'_>,
        event: &ArchivedEvent,
        is_wanted: impl Fn(Key<'_>) -> bool,
    ) {
        for attribute in event.attributes.iter() {
            let at = attribute.key.to_native();
            let Some(key) = words.key(at).filter(|key| is_wanted(*key)) else { continue };
            let values = attribute.values.iter();
            match words.reading(at).and_then(verbatim) {
                Some(reading) => values.for_each(|value| self.evidence(reading, value)),
                None if key.name == DNS_NAME && self.origin.keeps_standing => {
                    let reading = (Source::known(&DNS_NAME), Field::Hostname, DNS_NAME_WEIGHT);
                    values.for_each(|value| self.evidence(reading, value));
                }
                None if event.kind() == EventKind::Observation => {
                    values.for_each(|value| self.fact(key, value))
                }
                None => {}
            }
        }
    }

    fn association(&mut self, words: &Words<'_>, event: &ArchivedEvent, peer: &PeerFacts) {
        let Some(association) = words.association(event) else { return };
        if let Some(title) = association.title() {
            self.has_changed |= self.device.note(title, self.origin);
        }
        if association.requests {
            let mut buffer = [0; VALUE_LENGTH_MAX];
            self.fact(
                const { Key::derived(PROPOSES) },
                proposal::abbreviate(words.syntaxes(event), &mut buffer),
            );
        } else if association.accepts {
            self.fact(const { Key::derived("dicom.caller") }, association.calling);
            self.fact(const { Key::derived("dicom.accepts") }, &peer.0);
        }
    }

    fn unit(&mut self, words: &Words<'_>, event: &ArchivedEvent) {
        let is_alone = words.values(event, Word::Unit).nth(1).is_none();
        for (name, values) in words.named(event) {
            let reading = EQUIPMENT.iter().find(|(key, ..)| *key == name);
            if let Some((key, field, weight)) =
                reading.filter(|one| is_alone || one.1 != Field::Equipment)
            {
                values
                    .for_each(|value| self.evidence((Source::known(key), *field, *weight), value));
            }
        }
        self.attributes(words, event, |key| key.name == "hl7.equipment_type");
    }

    fn finish(self) -> bool {
        if self.has_changed {
            self.device.profile_mut().invalidate();
        }
        self.has_changed
    }
}

impl Device {
    /// Records the facts about an event's sender. Returns whether its classification may change.
    pub(in crate::state) fn record(
        &mut self,
        words: &Words<'_>,
        event: &ArchivedEvent,
        peer: &PeerFacts,
        origin: Origin,
    ) -> bool {
        let mut recorder = Recorder { device: self, origin, has_changed: false };
        let is_relay = |key: Key<'_>| key.keep == Keep::Relay;
        if event.attributes.iter().filter_map(|one| words.key(one.key.to_native())).any(is_relay) {
            recorder.attributes(words, event, is_relay);
        } else {
            recorder.attributes(words, event, |_| true);
            recorder.association(words, event, peer);
        }
        recorder.finish()
    }

    /// The same for the unit of equipment that an HL7 message reports for.
    pub(in crate::state) fn record_equipment(
        &mut self,
        words: &Words<'_>,
        event: &ArchivedEvent,
        origin: Origin,
    ) -> bool {
        let mut recorder = Recorder { device: self, origin, has_changed: false };
        if words.named(event).any(|(name, _)| OWN.contains(&name)) {
            recorder.attributes(words, event, |key| OWN.contains(&key.name));
        } else {
            recorder.unit(words, event);
        }
        recorder.finish()
    }

    /// Records one value of an attribute. Returns whether the classification may change.
    pub(in crate::state) fn record_value(
        &mut self,
        key: &str,
        value: &str,
        origin: Origin,
    ) -> bool {
        let mut recorder = Recorder { device: self, origin, has_changed: false };
        match Source::of(key).and_then(verbatim) {
            Some(reading) => recorder.evidence(reading, value),
            None => recorder.fact(Key::derived(key), value),
        }
        recorder.finish()
    }

    /// Drops what the HL7 messages of a replaced unit have said.
    pub(in crate::state) fn forget_unit(&mut self) {
        self.evidence.retain(|known| !known.source.as_str().starts_with("hl7."));
        self.extension_mut().own_unit = None;
        let profile = self.profile_mut();
        profile.facts.retain(|fact| !fact.key().starts_with("hl7."));
        profile.invalidate();
    }

    /// Drops observed facts. `keep` is told whether a fact is about the MAC address rather than the IP address.
    pub(in crate::state) fn retain_facts(&mut self, keep: impl Fn(bool) -> bool) {
        self.evidence.retain(|known| known.source.is_given() || keep(known.source.is_on_link()));
        self.single = false;
        let profile = self.profile_mut();
        profile.facts.retain(|fact| keep(is_link_level(fact.key()) || fact.key() == "ndp.router"));
        profile.contacts.retain(|_| keep(false));
        // The answers were about two devices at once, and are no history of either.
        (profile.answers, profile.former, profile.turned) = Default::default();
        profile.invalidate();
    }
}
