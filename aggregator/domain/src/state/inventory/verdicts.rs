//! The classifier's results as the leader commits them.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_common::time::Timestamp;

use super::devices::{Device, LATENESS};
use super::evidence::{Evidence, Field, clipped};
use super::profile::{Answers, Traits, Turn};
use super::source::Source;
use crate::state::State;
use crate::state::storage::record::record;

/// Replaced answers that a device keeps for its history.
const FORMER_MAX: usize = 8;

/// The classifications of some devices.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verdicts {
    /// Each value once: most devices share theirs with others.
    texts: Vec<String>,
    sources: Vec<Source>,
    pub(in crate::state) devices: Vec<Verdict>,
}

record!(Verdicts { texts, sources, devices });

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::state) struct Verdict {
    pub(in crate::state) device: DeviceId,
    /// The verdict is dropped if `Device::input_hash` has changed since.
    pub(in crate::state) input: u64,
    /// `None` confirms the committed answers.
    outcome: Option<(Traits, Vec<Packed>)>,
}

record!(Verdict { device, input, outcome });

/// A [`Value`] with indices into the batch's texts and sources.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Packed {
    field: Field,
    text: u32,
    source: u32,
    confidence: u16,
    since: Timestamp,
    is_turn: bool,
}

record!(Packed { field, text, source, confidence, since, is_turn });

/// The classification of one device.
#[derive(Clone, Debug)]
pub struct Outcome {
    pub traits: Traits,
    pub values: Vec<Value>,
}

/// The answer for one field.
#[derive(Clone, Debug)]
pub struct Value {
    pub field: Field,
    pub text: String,
    /// The key of the deciding fact.
    pub source: Source,
    pub confidence: u16,
    /// The event time from which it holds.
    pub since: Timestamp,
    /// New traffic contradicts the previous answer.
    pub is_turn: bool,
}

impl Outcome {
    /// Whether committing it would change nothing.
    pub fn confirms(&self, answers: &Answers) -> bool {
        let is_same = |(new, old): (&Value, &Evidence)| {
            (new.field, clipped(&new.text), new.source, new.confidence, new.since)
                == (old.field, &*old.value, old.source, old.weight, old.first_seen)
        };
        self.traits == answers.traits
            && self.values.len() == answers.values.len()
            && self.values.iter().zip(&answers.values).all(is_same)
    }
}

impl Verdicts {
    /// Packs each device's id, input hash and changed outcome.
    pub fn pack(all: impl IntoIterator<Item = (DeviceId, u64, Option<Outcome>)>) -> Self {
        let (mut texts, mut sources) = (BTreeMap::new(), BTreeMap::new());
        let mut pack = |Value { field, text, source, confidence, since, is_turn }| {
            let (text, source) = (index(&mut texts, text), index(&mut sources, source));
            Packed { field, text, source, confidence, since, is_turn }
        };
        let devices = all.into_iter().map(|(device, input, outcome)| {
            let outcome =
                outcome.map(|one| (one.traits, one.values.into_iter().map(&mut pack).collect()));
            Verdict { device, input, outcome }
        });
        Self { devices: devices.collect(), texts: by_index(texts), sources: by_index(sources) }
    }

    pub(in crate::state) fn outcome(&self, verdict: &Verdict) -> Option<Outcome> {
        let (traits, values) = verdict.outcome.as_ref()?;
        let unpack = |&Packed { field, text, source, confidence, since, is_turn }| {
            let (text, source) =
                (self.texts.get(text as usize)?.clone(), *self.sources.get(source as usize)?);
            Some(Value { field, text, source, confidence, since, is_turn })
        };
        Some(Outcome { traits: *traits, values: values.iter().filter_map(unpack).collect() })
    }
}

fn index<T: Ord>(indices: &mut BTreeMap<T, u32>, item: T) -> u32 {
    let next = indices.len() as u32;
    *indices.entry(item).or_insert(next)
}

fn by_index<T>(indices: BTreeMap<T, u32>) -> Vec<T> {
    let mut items: Vec<_> = indices.into_iter().collect();
    items.sort_unstable_by_key(|(_, index)| *index);
    items.into_iter().map(|(item, _)| item).collect()
}

impl Device {
    /// Gives a reader's copy of a device the answers for its facts.
    pub fn show(&mut self, outcome: &Outcome) {
        let answers = self.answers_from(outcome);
        self.single = answers.traits.fixed_function;
        self.profile_mut().answers = Some(answers);
    }

    pub(in crate::state) fn answers_from(&self, outcome: &Outcome) -> Answers {
        let values = outcome.values.iter().map(|value| {
            let Value { field, source, confidence: weight, since, .. } = *value;
            let facts = self.profile().facts.iter().filter(|fact| fact.key() == source.as_str());
            let evidence = self.evidence.iter().filter(|known| known.source == source);
            let origins = facts.map(|fact| (fact.first_seen, fact.sensor));
            let origins = origins.chain(evidence.map(|known| (known.first_seen, known.sensor)));
            let origin = origins.min_by_key(|(at, _)| at.as_nanos().abs_diff(since.as_nanos()));
            let sensor = origin.map(|(_, sensor)| sensor).unwrap_or_default();
            let value = clipped(&value.text).into();
            Evidence {
                field,
                value,
                source,
                weight,
                first_seen: since,
                last_seen: since,
                sightings: 1,
                sensor,
            }
        });
        Answers { values: values.collect(), traits: outcome.traits, ..Answers::default() }
    }

    /// Replaces the answers, and remembers those that traffic has changed.
    pub(in crate::state) fn revise(
        &mut self,
        (outcome, mut new): (&Outcome, Answers),
        (input, parts): (u64, u8),
        (now, has_lasted): (Timestamp, bool),
    ) {
        let (last_seen, is_established) = (self.last_seen, now.since(self.known_at) > LATENESS);
        let profile = self.profile_mut();
        let old = profile.answers.take();
        let has_new_input =
            has_lasted || old.as_ref().map_or(!is_established, |old| old.input != input);
        let old = old.unwrap_or_default();
        let keeps =
            |field| old.get(field).map(|one| &one.value) == new.get(field).map(|one| &one.value);
        new.is_renamed = if keeps(Field::Vendor) && keeps(Field::Model) {
            old.is_renamed
        } else {
            !has_new_input
        };
        // New knowledge corrects the past as well, and so does a merge or a split.
        for was in old.values.into_iter().filter(|_| has_new_input && old.parts == parts) {
            let next = outcome.values.iter().find(|value| value.field == was.field);
            // The class comes first, and tells more than the vendor that changes with it.
            if let Some(next) = outcome.values.iter().find(|value| value.is_turn)
                && next.field == was.field
            {
                let what = format!("{} instead of {}", clipped(&next.text), was.value);
                profile.turned = Some(Box::new(Turn { at: next.since, what, before: old.traits }));
            }
            let until = next.map_or(last_seen, |next| next.since);
            if until > was.first_seen {
                if profile.former.len() >= FORMER_MAX {
                    profile.former.remove(0);
                }
                profile.former.reserve_exact(1);
                profile.former.push(Evidence { last_seen: until, ..was });
            }
        }
        profile.answers = Some(new);
    }

    /// Marks the answers as those for an input hash and a number of merged rows.
    pub(in crate::state) fn confirm(&mut self, (input, parts): (u64, u8)) {
        let until = self.last_seen;
        let profile = self.profile_mut();
        let Some(answers) = &mut profile.answers else { return };
        answers.until = until;
        (answers.input, answers.parts, profile.is_answered) = (input, parts, true);
        self.single = answers.traits.fixed_function;
    }
}

impl State {
    /// What is classified for a row: a merged device as a whole, and each of its parts alone.
    pub(in crate::state) fn subject<'a>(&'a self, row: &'a Device) -> Cow<'a, Device> {
        self.shown(row).unwrap_or(Cow::Borrowed(row))
    }

    /// The subjects of a range of rows. They stay valid after the state's lock is released.
    pub fn subjects(&self, from: Bound<(TenantId, DeviceId)>) -> impl Iterator<Item = Arc<Device>> {
        self.tables.devices.shared((from, Bound::Unbounded)).map(|row| match self.subject(&row) {
            Cow::Owned(whole) => Arc::new(whole),
            Cow::Borrowed(_) => row,
        })
    }
}
