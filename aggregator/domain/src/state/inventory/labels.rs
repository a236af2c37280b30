//! What people say of a device: evidence that outweighs all that is observed, and that nothing crowds out.

use wardmesh_common::id::{DeviceId, SensorId, TenantId};
use wardmesh_common::time::Timestamp;

use super::devices::Device;
use super::evidence::{Evidence, Field, Lifecycle, clipped};
use super::profile::Category;
use super::source::Source;
use crate::state::actor::{Handler, Scope};
use crate::state::effects::Effects;
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, words};
use crate::state::{Feature, State};

/// Labels that are remembered after they were replaced, for one device.
const FORMER_MAX: usize = 32;

/// The weight of a person's lifecycle label once a list has retired the device: below the list's.
const OVERTAKEN: u16 = 960;

/// Who says it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Speaker {
    /// Somebody who looked at the device.
    People,
    /// The list of equipment that a hospital keeps (CMMS).
    Inventory,
}

words!(Speaker { People => "people.said", Inventory => "people.inventory" });

impl Speaker {
    pub(in crate::state) const fn source(self) -> Source {
        Source::known(match self {
            Self::People => &"people.said",
            Self::Inventory => &"people.inventory",
        })
    }

    /// People's word outweighs their lists', and those every number that a device says of itself.
    const fn weight(self) -> u16 {
        match self {
            Self::People => 1_000,
            Self::Inventory => 970,
        }
    }
}

/// What is said of a device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Label {
    /// Which device.
    pub device: DeviceId,
    /// The revisions of which it must have one; empty: whichever it has.
    pub expected: Vec<u64>,
    /// Who says it.
    pub speaker: Speaker,
    /// Each field with its value; an empty one takes back what was said.
    pub values: Vec<(Field, String)>,
}

record!(Label { device, expected, speaker, values });

impl Label {
    /// The values in the words of the audit log.
    pub fn told(&self) -> String {
        let told = self.values.iter().map(|(field, value)| match value.as_str() {
            "" => format!("{field} taken back"),
            value => format!("{field}={value}"),
        });
        told.collect::<Vec<_>>().join(", ")
    }
}

impl Device {
    /// Puts what somebody says in the place of what they said before.
    pub(super) fn label(&mut self, speaker: Speaker, values: &[(Field, String)], at: Timestamp) {
        let source = speaker.source();
        let mut changed = false;
        for (field, value) in values {
            let value = clipped(value);
            let is_about = |known: &Evidence| known.field == *field && known.source == source;
            if self.evidence.iter().any(|known| is_about(known) && *known.value == *value) {
                continue;
            }
            changed |= self.withdraw(is_about, at) || !value.is_empty();
            if value.is_empty() {
                continue;
            }
            self.evidence.push(Evidence {
                field: *field,
                value: value.into(),
                source,
                weight: speaker.weight(),
                first_seen: at,
                last_seen: at,
                sightings: 1,
                sensor: SensorId::default(),
            });
        }
        self.revision = self.revision.saturating_add(changed.into());
        self.kept = true;
    }

    /// Takes back what people said, and remembers until when it held; `false` where nobody had said it.
    fn withdraw(&mut self, is_meant: impl Fn(&Evidence) -> bool, at: Timestamp) -> bool {
        let Some(place) = self.evidence.iter().position(is_meant) else { return false };
        let said = Evidence { last_seen: at, ..self.evidence.remove(place) };
        let labels = &mut self.story.get_or_insert_default().labels;
        labels.push(said);
        let more = labels.len().saturating_sub(FORMER_MAX);
        labels.drain(..more);
        true
    }
}

pub(in crate::state) const LABEL: Handler<Label> = Handler {
    apply: |state, call, label| {
        let mut replaced = Vec::new();
        let receipt = state.relabel(call, label, &mut replaced);
        state.record_undoable(call.actor.tenant, call.actor.by, replaced, Vec::new());
        receipt
    },
    audit: Some(|label| ("label", label.device.to_string(), label.told())),
    scope: |label| Scope::Devices(vec![label.device]),
};

/// Labels together with a category, which is not a [`Field`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CategoryLabel {
    /// The device and its other labels.
    pub label: Label,
    /// `None` removes the category label.
    pub category: Option<Category>,
}

record!(CategoryLabel { label, category });

pub(in crate::state) const CATEGORISE: Handler<CategoryLabel> = Handler {
    apply: |state, call, change| state.categorise(call.actor.tenant, change, call.effects),
    audit: Some(|CategoryLabel { label, category }| {
        let own =
            category.map_or_else(|| "category removed".to_owned(), |one| format!("category={one}"));
        let detail = if label.values.is_empty() { own } else { format!("{own}, {}", label.told()) };
        ("label", label.device.to_string(), detail)
    }),
    scope: |change| Scope::Devices(vec![change.label.device]),
};

impl State {
    fn categorise(
        &mut self,
        tenant: &TenantId,
        change: &CategoryLabel,
        effects: &mut Effects,
    ) -> Receipt {
        let (at, id) = (self.core.at, self.whole_of(change.label.device));
        let Some(whole) = self.device(tenant, id).map(|row| self.subject(row)) else {
            return Receipt::NotFound;
        };
        let is_same = whole.profile().category.map(|(category, _)| category) == change.category;
        let revision = whole.revision.saturating_add(1);
        let receipt = self.label(tenant, &change.label, effects);
        if is_same || !matches!(receipt, Receipt::Updated { .. }) {
            return receipt;
        }
        for part in self.parts(tenant, id) {
            if let Some(part) = self.tables.devices.get_mut(&(tenant.clone(), part)) {
                part.profile_mut().category = None;
            }
        }
        if let Some(device) = self.tables.devices.get_mut(&(tenant.clone(), id)) {
            device.profile_mut().category = change.category.map(|category| (category, at));
            device.revision = revision;
        }
        Receipt::Updated { revision }
    }

    pub(in crate::state) fn label(
        &mut self,
        tenant: &TenantId,
        label: &Label,
        effects: &mut Effects,
    ) -> Receipt {
        let is_v1 = self.is_v1();
        let (at, id) = (self.core.at, self.whole_of(label.device));
        let Some(device) = self.tables.devices.get_mut(&(tenant.clone(), id)) else {
            return Receipt::NotFound;
        };
        if !label.expected.is_empty() && !label.expected.contains(&device.revision) {
            return Receipt::Stale { revision: device.revision };
        }
        device.label(label.speaker, &label.values, at);
        if is_v1 {
            device.single = device.has_one_purpose();
        }
        let receipt = Receipt::Updated { revision: device.revision };
        // What was said of a part before it was one does not speak against it.
        let source = label.speaker.source();
        for part in self.parts(tenant, id) {
            let key = (tenant.clone(), part);
            for (field, _) in &label.values {
                let is_said = |known: &Evidence| known.source == source && known.field == *field;
                let row = self.tables.devices.get(&key);
                if row.is_some_and(|row| row.evidence.iter().any(is_said))
                    && let Some(row) = self.tables.devices.get_mut(&key)
                {
                    row.withdraw(is_said, at);
                }
            }
        }
        if self.has(Feature::ValuesFollowLists)
            && label.values.iter().any(|(field, _)| *field == Field::Lifecycle)
        {
            self.rank_lifecycles(tenant, id, label.speaker);
        }
        effects.refaceted.push((tenant.clone(), id));
        receipt
    }

    /// Lets the later count of a list's retirement and a person's lifecycle. The person's counts again when the list's goes.
    fn rank_lifecycles(&mut self, tenant: &TenantId, id: DeviceId, speaker: Speaker) {
        let is_by = |one: &Evidence, speaker: Speaker| {
            one.field == Field::Lifecycle && one.source == speaker.source()
        };
        let retired_at = self.device(tenant, id).and_then(|device| {
            let listed = device.evidence.iter().find(|one| is_by(one, Speaker::Inventory))?;
            (*listed.value == *Lifecycle::Retired.as_str()).then_some(listed.first_seen)
        });
        let at = self.core.at;
        for row in self.parts(tenant, id).into_iter().chain([id]) {
            let Some(row) = self.tables.devices.get_mut(&(tenant.clone(), row)) else { continue };
            for said in row.evidence.iter_mut().filter(|one| is_by(one, Speaker::People)) {
                if speaker == Speaker::People {
                    said.last_seen = at;
                }
                let is_overtaken =
                    speaker == Speaker::Inventory && retired_at >= Some(said.last_seen);
                said.weight = if is_overtaken { OVERTAKEN } else { Speaker::People.weight() };
            }
        }
    }
}
