//! Decides which of a device's observations describe it. `docs/reference/inventory.md` states the rule.
//!
//! ```text
//! observations ─► those with standing ─► add one episode at a time ─► believed, set aside, conflicts
//! ```
//!
//! An episode is added unless it contradicts an answer whose source has more standing.

use std::time::Duration;

use wardmesh_domain::state::inventory::belief::Belief;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::{Evidence, Field, VALUE_LENGTH_MAX};
use wardmesh_domain::state::inventory::profile::ANSWERED;
use wardmesh_domain::state::inventory::sharing::Sharing;
use wardmesh_domain::state::inventory::source::Source;
use wardmesh_domain::state::inventory::standing::{LASTING, Period};

use super::input::classify_observed;
use super::observations::{self, Kind, Observation, Succession};
use super::{shared, systems};
use crate::classify::{Answer, Classification, Knowledge, acquires};

/// An answer with less confidence is inferred from a name or a weak banner.
const STATED: u16 = 700;

/// A conflict is shown until its claim has not been repeated for this long.
const SHOWN: Duration = Duration::from_hours(7 * 24);

const CONFLICTS_MAX: usize = 16;

pub(super) struct Weighed<'a> {
    /// In the order in which they count.
    pub(super) believed: Vec<Observation<'a>>,
    set_aside: Vec<Observation<'a>>,
    conflicts: Vec<Evidence>,
    /// Further sightings of known values may change the result.
    pub(super) is_open: bool,
}

impl Weighed<'_> {
    /// `result` is the classification of the believed observations.
    pub(super) fn belief(&self, device: &Device, result: &Classification) -> Belief {
        let is_shown = |claim: &&Evidence| {
            let is_settled = device.label_of(claim.field).is_some_and(|label| {
                label.source != Source::INVENTORY
                    && label.first_seen > claim.first_seen
                    && !is_version(claim.field)
            });
            !is_settled
                && device.last_seen.since(claim.last_seen) < SHOWN
                && result.answer(claim.field).is_none_or(|one| one.value != *claim.value)
        };
        let shown = self.conflicts.iter().rev().filter(is_shown).take(CONFLICTS_MAX);
        let aside = self.set_aside.iter().filter(|one| !matches!(one.kind, Kind::Service(_)));
        Belief::new(aside.map(|one| (one.key, one.period.first)), shown.cloned().collect())
    }
}

const fn is_version(field: Field) -> bool {
    matches!(field, Field::Software | Field::Platform)
}

pub(super) fn weigh<'a>(knowledge: &Knowledge, device: &'a Device) -> Weighed<'a> {
    let mut weighed = Weighed {
        believed: observations::of(device),
        set_aside: Vec::new(),
        conflicts: Vec::new(),
        is_open: false,
    };
    weighed.set_aside = shared::take_foreign(device, &mut weighed.believed);
    // An earlier holder may return without a new value.
    weighed.is_open = device.sharing() == Some(Sharing::Pool);
    // A router shows the systems of the hosts behind it.
    if !device.router {
        set_other_systems_aside(&mut weighed, device);
    }
    add_episodes(knowledge, device, &mut weighed);
    let mut others = shared::take_other_units(device, &mut weighed.believed);
    others.extend(shared::take_other_versions(&mut weighed.believed, &weighed.set_aside, |all| {
        Some(classify_observed(knowledge, device, all).answer(Field::Serial)?.value.to_string())
    }));
    weighed.is_open |= !others.is_empty();
    weighed.set_aside.extend(others);
    weighed
}

fn add_episodes<'a>(knowledge: &Knowledge, device: &'a Device, weighed: &mut Weighed<'a>) {
    let (standing, others): (Vec<_>, Vec<_>) =
        weighed.believed.iter().partition(|one| one.has_standing);
    let mut episodes = observations::episodes(others);
    if episodes.len() + usize::from(!standing.is_empty()) < 2 {
        return;
    }
    episodes.sort_by_key(|episode| episode.iter().any(|one| one.succession != Succession::Current));
    let record = if standing.is_empty() { episodes.remove(0) } else { standing };
    let result = classify_observed(knowledge, device, &record);
    let mut scale = Scale { knowledge, device, record, result, refused: Vec::new() };
    for episode in episodes {
        scale.add(episode, weighed);
    }
}

fn set_other_systems_aside(weighed: &mut Weighed<'_>, device: &Device) {
    for newcomer in systems::newcomers(&weighed.believed) {
        let is_visitor = newcomer.is_visitor(device.first_seen);
        let is_foreign = |one: &mut Observation<'_>| {
            if is_visitor { newcomer.may_have_caused(one) } else { newcomer.outdates(one) }
        };
        let foreign: Vec<_> = weighed.believed.extract_if(.., is_foreign).collect();
        if is_visitor && !foreign.is_empty() {
            weighed.conflicts.push(claim(Field::Mac, newcomer.sign.value, 0, &newcomer.sign));
        }
        weighed.set_aside.extend(foreign);
        weighed.is_open |= !newcomer.has_succeeded;
    }
}

fn claim(field: Field, value: &str, weight: u16, basis: &Observation<'_>) -> Evidence {
    let Period { first, last, sightings } = basis.period;
    Evidence {
        field,
        value: value.get(..value.floor_char_boundary(VALUE_LENGTH_MAX)).unwrap_or_default().into(),
        source: Source::named(basis.key),
        weight,
        first_seen: first,
        last_seen: last,
        sightings,
        sensor: basis.sensor,
    }
}

/// The record so far, against which the next episode is weighed.
struct Scale<'k, 'a> {
    knowledge: &'k Knowledge,
    device: &'a Device,
    record: Vec<Observation<'a>>,
    result: Classification,
    /// The observations that were refused as another device's.
    refused: Vec<Observation<'a>>,
}

impl<'a> Scale<'_, 'a> {
    fn add(&mut self, mut episode: Vec<Observation<'a>>, weighed: &mut Weighed<'a>) {
        let trial =
            classify_observed(self.knowledge, self.device, &[&episode[..], &self.record].concat());
        let contradicted: Vec<_> =
            ANSWERED.into_iter().filter(|field| self.contradicts(*field, &trial)).collect();
        if contradicted.is_empty() {
            self.record.extend(episode);
            self.result = trial;
            return;
        }
        let held: Vec<_> = contradicted
            .iter()
            .copied()
            .filter(|field| self.holds(*field, &trial, &episode))
            .collect();
        let is_other_device = held.iter().any(|field| !is_version(*field));
        // The versions of another device are no claim about this one.
        let is_update = contradicted.iter().all(|field| is_version(*field));
        // Beside the record, another device's objects make a relay of it. Alone they name that device.
        let alone = (!is_update).then(|| classify_observed(self.knowledge, self.device, &episode));
        for field in contradicted.into_iter().filter(|field| is_version(*field) == is_update) {
            let mut claims = alone.iter().chain([&trial]).filter_map(|result| result.answer(field));
            let Some((answer, basis)) =
                claims.find_map(|answer| Some((answer, basis(answer, &episode)?)))
            else {
                continue;
            };
            // A version opens exposures only until the usual one is reported again.
            let is_pending = basis.succession == Succession::Current
                || is_other_device && !basis.period.has_lasted();
            weighed
                .conflicts
                .extend(is_pending.then(|| claim(field, &answer.value, answer.confidence, basis)));
        }
        weighed.is_open |= episode.iter().any(|one| one.succession != Succession::Former);
        let versions: Vec<_> =
            held.iter().filter_map(|field| trial.answer(*field)?.evidence.first()).collect();
        let is_refused = |one: &mut Observation<'a>| {
            is_other_device || versions.iter().any(|basis| one.is(basis))
        };
        let refused: Vec<_> = episode.extract_if(.., is_refused).collect();
        weighed.believed.retain(|one| {
            !refused.iter().any(|other| {
                (other.key, other.value, other.period) == (one.key, one.value, one.period)
            })
        });
        if is_other_device {
            weighed.set_aside.extend(&refused);
            self.refused.extend(refused);
        } else {
            self.record.extend(episode);
            self.result = classify_observed(self.knowledge, self.device, &self.record);
        }
    }

    /// Whether a classification loses or changes an answer of the record. A more precise class does neither.
    fn contradicts(&self, field: Field, trial: &Classification) -> bool {
        let Some(old) = self.result.answer(field).map(|one| &one.value) else { return false };
        let Some(new) = trial.answer(field).map(|one| &one.value) else { return true };
        if field != Field::Class {
            return !new.eq_ignore_ascii_case(old);
        }
        let (before, after) = (self.knowledge.class(old), self.knowledge.class(new));
        let is_peer =
            before.generic && before.category == after.category && !self.knowledge.is_a(old, new);
        !(self.knowledge.is_a(new, old) || is_peer)
    }

    /// Whether the record's answer has more standing than an episode that contradicts it.
    fn holds(&self, field: Field, trial: &Classification, episode: &[Observation<'a>]) -> bool {
        let Some(old) = self.result.answer(field) else { return false };
        let mut supports =
            self.record.iter().filter(|one| old.evidence.iter().any(|basis| one.is(basis)));
        let has_rivals = supports.clone().any(|own| episode.iter().any(|new| new.is_rival_of(own)));
        if has_rivals {
            return supports.any(|own| {
                episode.iter().any(|new| new.is_rival_of(own) && self.outweighs(own, new))
            });
        }
        let began = episode.iter().map(|one| one.period.first).min().unwrap_or_default();
        let is_better_source =
            trial.answer(field).is_some_and(|new| self.is_better_source(field, old, new, episode));
        !is_better_source
            && supports.any(|own| own.has_standing && began.since(own.period.first) >= LASTING)
    }

    /// Compares two values of one attribute. Values that were refused before count for the new one: a host that sends
    /// the objects of many devices is none of them.
    fn outweighs(&self, own: &Observation<'_>, new: &Observation<'_>) -> bool {
        let against = self
            .refused
            .iter()
            .filter(|one| one.is_rival_of(own) && one.succession != Succession::Former);
        let against = || against.clone().chain([new]);
        let sightings: u64 = against().map(|one| u64::from(one.period.sightings)).sum();
        new.succession == Succession::Former
            || own.has_standing && own.period.sightings as usize > against().count()
            || u64::from(own.period.sightings) > 2 * sightings
                && own.period.span() >= new.period.span()
    }

    /// Whether a source that had not spoken before knows better at once: a statement against an inference, or equipment
    /// against the computer that it runs on.
    fn is_better_source(
        &self,
        field: Field,
        old: &Answer,
        new: &Answer,
        episode: &[Observation<'a>],
    ) -> bool {
        if field != Field::Class {
            return old.confidence < STATED && new.confidence > old.confidence
                || new.value.contains(&old.value);
        }
        let [before, after] = [old, new].map(|one| self.knowledge.class(&one.value).fixed_function);
        // Any computer can send an image. A modality also asks for its worklist.
        let acquires = || {
            self.record
                .iter()
                .chain(episode)
                .any(|one| one.key == "dicom.proposes" && acquires(one.value))
        };
        let is_by_images =
            new.evidence.first().is_some_and(|basis| basis.key.starts_with("dicom."));
        !before && after && (!is_by_images || acquires())
    }
}

/// The observation of an episode that an answer rests on.
fn basis<'e, 'a>(answer: &Answer, episode: &'e [Observation<'a>]) -> Option<&'e Observation<'a>> {
    answer.evidence.iter().find_map(|basis| episode.iter().find(|one| one.is(basis)))
}
