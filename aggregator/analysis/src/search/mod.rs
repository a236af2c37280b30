//! Searches, filters, sorts and counts the devices of one scope, in a dictionary-encoded index.
//!
//! ```text
//! devices ─► index ─► filter ─► order, group or facet
//! ```
//!
//! A filter is evaluated once for each distinct value, so a query reads a few numbers for each device.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use hashbrown::HashMap;
use wardmesh_common::id::DeviceId;
use wardmesh_common::map::HashKey;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::classify::Knowledge;
use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::evidence::Field;
use wardmesh_domain::state::identity::Identity;
use wardmesh_domain::state::networks::Network;
use wardmesh_domain::state::source::Source;
use wardmesh_domain::state::surroundings::Surroundings;
use wardmesh_domain::state::unseen::is_stand_in;

use super::exposures::Checked;
use super::risk::{Risk, Step};

mod attribute;
mod dictionary;
mod facet;
mod filter;
mod group;
mod order;
mod text;

pub use attribute::{Attribute, UNKNOWN};
use dictionary::Dictionary;
pub use facet::Breakdown;
pub use filter::{Filter, Test};
pub use group::Action;
pub(crate) use order::natural_key;
pub use order::{Order, Position};

/// Outdated values that an index may hold, beyond one for each device, before a rebuild pays.
const GARBAGE_MAX: usize = 100_000;

const ATTRIBUTES: usize = Attribute::ALL.len();

/// A device's position in every column of the index.
type Slot = u32;

/// The traits that most queries read. Keep it small: a query's time is that of reading its columns.
struct Entry {
    /// The number of its list of remedies.
    plan: u32,
    score: u8,
    is_stand_in: bool,
    is_external: bool,
    is_end_of_life: bool,
    has_matches: bool,
    is_listed: bool,
    is_vital: bool,
    /// HL7 messages describe it, so a gateway may report for it.
    is_in_hl7: bool,
    /// It is retired and not seen.
    is_retired: bool,
    checked: Checked,
}

pub struct Index {
    entries: Vec<Entry>,
    ids: Vec<DeviceId>,
    first_seen: Vec<Timestamp>,
    last_seen: Vec<Timestamp>,
    /// Numbers in `texts`.
    searchable: Vec<u32>,
    /// Numbers in `columns`, by attribute.
    cells: [Vec<u32>; ATTRIBUTES],
    slots: HashMap<DeviceId, usize, HashKey>,
    columns: [Dictionary; ATTRIBUTES],
    texts: Dictionary,
    /// Distinct lists of remedies.
    plans: Vec<Arc<[Step]>>,
    plan_numbers: BTreeMap<Arc<[Step]>, u32>,
    buffer: String,
}

impl Index {
    pub fn new(key: HashKey) -> Self {
        Self {
            entries: Vec::new(),
            ids: Vec::new(),
            first_seen: Vec::new(),
            last_seen: Vec::new(),
            searchable: Vec::new(),
            cells: std::array::from_fn(|_| Vec::new()),
            slots: HashMap::with_hasher(key),
            columns: std::array::from_fn(|_| Dictionary::new(key)),
            texts: Dictionary::new(key),
            plans: Vec::new(),
            plan_numbers: BTreeMap::new(),
            buffer: String::new(),
        }
    }

    /// Adds or replaces a device.
    pub fn put(
        &mut self,
        device: &Device,
        network: Option<&Network>,
        around: &Surroundings<'_>,
        risk: &Risk<'_>,
    ) {
        let (score, steps) = (risk.score(), risk.steps());
        let cells = Attribute::ALL.map(|(attribute, _)| {
            attribute.write((device, network, around), (risk, score), &mut self.buffer);
            self.columns[attribute as usize].intern(&self.buffer)
        });
        let plan = self.plan_numbers.get(steps.as_slice()).copied().unwrap_or_else(|| {
            let steps: Arc<[Step]> = steps.into();
            self.plans.push(Arc::clone(&steps));
            *self.plan_numbers.entry(steps).or_insert(self.plans.len() as u32 - 1)
        });
        let cell = |one: Attribute| self.columns[one as usize].get(cells[one as usize]);
        let slot = *self.slots.entry(device.id).or_insert(self.entries.len());
        let entry = Entry {
            plan,
            score,
            is_stand_in: is_stand_in(device.id),
            is_external: device.is_external(),
            is_end_of_life: risk.end_of_life().is_some(),
            has_matches: risk.assessed.has_exposures(),
            is_listed: device.evidence.iter().any(|one| one.source == Source::INVENTORY),
            is_vital: supports_life(device),
            is_in_hl7: matches!(device.identity, Identity::Equipment { .. })
                || device.evidence.iter().any(|one| one.source.as_str().starts_with("hl7.")),
            is_retired: risk.assessed.is_retired,
            checked: risk.checked,
        };
        set(&mut self.entries, slot, entry);
        set(&mut self.ids, slot, device.id);
        set(&mut self.first_seen, slot, device.first_seen);
        set(&mut self.last_seen, slot, device.last_seen);
        set(&mut self.searchable, slot, self.texts.intern(&text::of(device, around, cell)));
        self.cells.iter_mut().zip(cells).for_each(|(column, cell)| set(column, slot, cell));
    }

    pub fn remove(&mut self, id: DeviceId) {
        let Some(slot) = self.slots.remove(&id) else { return };
        self.entries.swap_remove(slot);
        self.ids.swap_remove(slot);
        self.first_seen.swap_remove(slot);
        self.last_seen.swap_remove(slot);
        self.searchable.swap_remove(slot);
        self.cells.iter_mut().for_each(|column| _ = column.swap_remove(slot));
        if let Some(moved) = self.ids.get(slot) {
            self.slots.insert(*moved, slot);
        }
    }

    /// Updates a device's times, which change too often to follow.
    pub fn set_times(&mut self, device: &Device) {
        if let Some(&slot) = self.slots.get(&device.id) {
            (self.first_seen[slot], self.last_seen[slot]) = (device.first_seen, device.last_seen);
        }
    }

    /// The devices whose indexed time of last sighting is before `time`. They may have been seen since.
    pub fn seen_before(&self, time: Timestamp) -> impl Iterator<Item = DeviceId> {
        let seen = self.slots_where(|entry| !entry.is_stand_in);
        seen.filter(move |slot| self.last_seen[*slot as usize] < time).map(|slot| self.id(slot))
    }

    /// A superset of the devices that a gateway reports for.
    pub fn described_in_hl7(&self) -> impl Iterator<Item = DeviceId> {
        self.slots_where(|entry| entry.is_in_hl7).map(|slot| self.id(slot))
    }

    /// The devices that an advisory names.
    pub fn matched(&self) -> impl Iterator<Item = DeviceId> {
        self.slots_where(|entry| entry.has_matches).map(|slot| self.id(slot))
    }

    pub fn needs_rebuild(&self) -> bool {
        let sizes = self.columns.iter().chain([&self.texts]).map(Dictionary::len);
        sizes.chain([self.plans.len()]).any(|size| size > 2 * self.entries.len() + GARBAGE_MAX)
    }

    fn slots_where(&self, test: impl Fn(&Entry) -> bool) -> impl Iterator<Item = Slot> {
        (0..).zip(&self.entries).filter(move |(_, entry)| test(entry)).map(|(slot, _)| slot)
    }

    fn id(&self, slot: Slot) -> DeviceId {
        self.ids[slot as usize]
    }

    fn entry(&self, slot: Slot) -> &Entry {
        &self.entries[slot as usize]
    }

    /// The number of a device's cell in the attribute's dictionary.
    fn code(&self, slot: Slot, attribute: Attribute) -> u32 {
        self.cells[attribute as usize][slot as usize]
    }

    fn cell(&self, slot: Slot, attribute: Attribute) -> &str {
        self.columns[attribute as usize].get(self.code(slot, attribute))
    }
}

/// Replaces an item, or appends it.
fn set<T>(items: &mut Vec<T>, slot: usize, item: T) {
    match items.get_mut(slot) {
        Some(known) => *known = item,
        None => items.push(item),
    }
}

/// By its label, or else by its class.
fn supports_life(device: &Device) -> bool {
    static BUILT_IN: LazyLock<Knowledge> = LazyLock::new(Knowledge::built_in);
    let by_class =
        || device.value(Field::Class).is_some_and(|class| BUILT_IN.class(class).life_support);
    device.value(Field::LifeSupport).map_or_else(by_class, |word| word == "yes")
}

/// The devices that pass a filter.
pub struct Selection<'a> {
    index: &'a Index,
    slots: Vec<Slot>,
}

impl Selection<'_> {
    /// Up to `most` devices for each combination of some attributes' values.
    pub fn samples(&self, by: &[Attribute], most: usize) -> Vec<DeviceId> {
        let mut ids = Vec::new();
        self.grouped(by, |count: &mut usize, slot| {
            *count += 1;
            ids.extend((*count <= most).then(|| self.index.id(slot)));
        });
        ids
    }

    /// In no particular order.
    pub fn ids(&self) -> Vec<DeviceId> {
        self.slots.iter().map(|slot| self.index.id(*slot)).collect()
    }

    /// Folds the devices that have the same cells. The result is keyed by the cells' numbers.
    fn grouped<T: Default>(
        &self,
        by: &[Attribute],
        mut add: impl FnMut(&mut T, Slot),
    ) -> BTreeMap<Vec<u32>, T> {
        let (mut groups, mut codes) = (BTreeMap::new(), Vec::new());
        let code = |slot: &Slot, one: &Attribute| self.index.code(*slot, *one);
        for alike in self.slots.chunk_by(|a, b| by.iter().all(|one| code(a, one) == code(b, one))) {
            codes.clear();
            codes.extend(by.iter().map(|one| code(&alike[0], one)));
            let group = match groups.get_mut(&codes) {
                Some(group) => group,
                None => groups.entry(codes.clone()).or_default(),
            };
            alike.iter().for_each(|slot| add(group, *slot));
        }
        groups
    }
}
