//! Searches, filters, sorts and counts the devices of one scope, in a dictionary-encoded index.
//!
//! ```text
//! devices ─► index ─► filter ─► order, group or facet
//! ```
//!
//! A filter is evaluated once for each distinct value, so a query reads a few numbers for each device.

use std::collections::BTreeSet;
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

/// One device. Its texts are numbers in the index's dictionaries.
struct Entry {
    id: DeviceId,
    /// Its position among the entries and in each attribute's cells.
    slot: u32,
    text: u32,
    score: u8,
    steps: Arc<[Step]>,
    first_seen: Timestamp,
    last_seen: Timestamp,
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
    /// By attribute, so that a query reads only those that it tests.
    cells: [Vec<u32>; ATTRIBUTES],
    slots: HashMap<DeviceId, usize, HashKey>,
    columns: [Dictionary; ATTRIBUTES],
    texts: Dictionary,
    /// Distinct lists of remedies.
    plans: BTreeSet<Arc<[Step]>>,
    buffer: String,
}

impl Index {
    pub fn new(key: HashKey) -> Self {
        Self {
            entries: Vec::new(),
            cells: std::array::from_fn(|_| Vec::new()),
            slots: HashMap::with_hasher(key),
            columns: std::array::from_fn(|_| Dictionary::new(key)),
            texts: Dictionary::new(key),
            plans: BTreeSet::new(),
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
        let steps = self.plans.get(steps.as_slice()).cloned().unwrap_or_else(|| {
            let steps: Arc<[Step]> = steps.into();
            self.plans.insert(Arc::clone(&steps));
            steps
        });
        let cell = |one: Attribute| self.columns[one as usize].get(cells[one as usize]);
        let slot = *self.slots.entry(device.id).or_insert(self.entries.len());
        let entry = Entry {
            id: device.id,
            slot: slot as u32,
            text: self.texts.intern(&text::of(device, around, cell)),
            score,
            steps,
            first_seen: device.first_seen,
            last_seen: device.last_seen,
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
        self.cells.iter_mut().zip(cells).for_each(|(column, cell)| set(column, slot, cell));
    }

    pub fn remove(&mut self, id: DeviceId) {
        let Some(slot) = self.slots.remove(&id) else { return };
        self.entries.swap_remove(slot);
        self.cells.iter_mut().for_each(|column| _ = column.swap_remove(slot));
        if let Some(moved) = self.entries.get_mut(slot) {
            moved.slot = slot as u32;
            self.slots.insert(moved.id, slot);
        }
    }

    /// Updates a device's times, which change too often to follow.
    pub fn set_times(&mut self, device: &Device) {
        if let Some(entry) = self.slots.get(&device.id).and_then(|slot| self.entries.get_mut(*slot))
        {
            (entry.first_seen, entry.last_seen) = (device.first_seen, device.last_seen);
        }
    }

    /// The devices whose indexed time of last sighting is before `time`. They may have been seen since.
    pub fn seen_before(&self, time: Timestamp) -> impl Iterator<Item = DeviceId> {
        let seen = self.entries.iter().filter(|entry| !is_stand_in(entry.id));
        seen.filter(move |entry| entry.last_seen < time).map(|entry| entry.id)
    }

    /// A superset of the devices that a gateway reports for.
    pub fn described_in_hl7(&self) -> impl Iterator<Item = DeviceId> {
        self.entries.iter().filter(|entry| entry.is_in_hl7).map(|entry| entry.id)
    }

    /// The devices that an advisory names.
    pub fn matched(&self) -> impl Iterator<Item = DeviceId> {
        self.entries.iter().filter(|entry| entry.has_matches).map(|entry| entry.id)
    }

    pub fn needs_rebuild(&self) -> bool {
        let sizes = self.columns.iter().chain([&self.texts]).map(Dictionary::len);
        sizes.chain([self.plans.len()]).any(|size| size > 2 * self.entries.len() + GARBAGE_MAX)
    }

    /// The number of an entry's cell in the attribute's dictionary.
    fn code(&self, entry: &Entry, attribute: Attribute) -> u32 {
        self.cells[attribute as usize][entry.slot as usize]
    }

    fn cell(&self, entry: &Entry, attribute: Attribute) -> &str {
        self.columns[attribute as usize].get(self.code(entry, attribute))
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

/// The entries that pass a filter.
pub struct Selection<'a> {
    index: &'a Index,
    entries: Vec<&'a Entry>,
}

impl Selection<'_> {
    /// Up to `most` devices for each combination of some attributes' values.
    pub fn samples(&self, by: &[Attribute], most: usize) -> Vec<DeviceId> {
        let mut counts = std::collections::BTreeMap::<Vec<_>, usize>::new();
        let has_room = |entry: &&&Entry| {
            let count = counts
                .entry(by.iter().map(|one| self.index.code(entry, *one)).collect())
                .or_default();
            *count += 1;
            *count <= most
        };
        self.entries.iter().filter(has_room).map(|entry| entry.id).collect()
    }

    /// In no particular order.
    pub fn ids(&self) -> Vec<DeviceId> {
        self.entries.iter().map(|entry| entry.id).collect()
    }
}
