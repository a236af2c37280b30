//! The half of the index that describes devices. It does not depend on vulnerability data.
//!
//! A device has one row for the whole tenant. Site scopes share that row if all of it belongs to one site.
//! Otherwise each scope has its own row, built from its own part of the device.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::BuildHasher;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::map::HashKey;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::{Field, Lifecycle};
use wardmesh_domain::state::inventory::identity::Identity;
use wardmesh_domain::state::inventory::networks::Network;
use wardmesh_domain::state::inventory::source::Source;
use wardmesh_domain::state::inventory::surroundings::Surroundings;
use wardmesh_domain::state::inventory::unseen::is_stand_in;
use wardmesh_inventory::cmms::service::Absence;
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_inventory::look_alikes::Part;
use wardmesh_inventory::summary::{built_in, primary_ip};
use wardmesh_vulnerabilities::risk::ProfileKey;

use super::profiles::Profiles;
use super::{Attribute, Dictionary, text};
use crate::inventory::in_effect;

/// Outdated values that an index may hold, beyond one for each row, before a rebuild pays.
const GARBAGE_MAX: usize = 100_000;

const ATTRIBUTES: usize = Attribute::ALL.len();

/// A row's position in every column.
pub(super) type Slot = u32;

/// The number of a set of sites that callers are limited to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Scope(pub u32);

impl Scope {
    /// All sites.
    pub const TENANT: Self = Self(0);

    /// Marks a free slot.
    const VACANT: Self = Self(u32::MAX);
}

/// A device as one scope sees it.
pub struct Row<'a> {
    pub scope: Scope,
    /// Scopes that include its only site see the same.
    pub is_shared: bool,
    pub device: &'a Device,
    /// The listed equipment that the device stands in for.
    pub unseen: Option<&'a Unseen>,
    pub network: Option<&'a Network>,
    pub around: Surroundings<'a>,
    pub absence: Option<Absence<'a>>,
    pub profile: ProfileKey,
}

/// The traits that most queries read. Keep it small: a query's time is that of reading its columns.
#[derive(Clone, Copy)]
pub(super) struct Entry {
    pub(super) scope: Scope,
    pub(super) is_shared: bool,
    pub(super) is_stand_in: bool,
    /// A stand-in for equipment that is retired or only planned.
    pub(super) is_dormant: bool,
    /// A retired device that has left the rankings.
    pub(super) is_gone: bool,
    pub(super) is_external: bool,
    pub(super) is_at_retired_site: bool,
    pub(super) is_listed: bool,
    pub(super) is_vital: bool,
    /// HL7 messages describe it, so a gateway may report for it.
    pub(super) is_in_hl7: bool,
    pub(super) has_left_port: bool,
    pub(super) part: Part,
}

pub struct Index {
    pub(super) entries: Vec<Entry>,
    pub(super) ids: Vec<DeviceId>,
    pub(super) first_seen: Vec<Timestamp>,
    pub(super) last_seen: Vec<Timestamp>,
    /// Numbers in `profiles`.
    pub(super) profile_numbers: Vec<u32>,
    /// Numbers in `texts`.
    pub(super) searchable: Vec<u32>,
    /// Numbers in `columns`, by attribute. Those of assessed attributes stay empty.
    pub(super) cells: [Vec<u32>; ATTRIBUTES],
    pub(super) columns: [Dictionary; ATTRIBUTES],
    pub(super) texts: Dictionary,
    pub(super) profiles: Profiles,
    /// In discovery order.
    pub(super) slots: BTreeMap<(DeviceId, Scope), Slot>,
    /// The time of each label `retired`.
    pub(super) retired: BTreeMap<Slot, Timestamp>,
    /// The listed unit of each stand-in, and the reverse.
    pub(super) units: BTreeMap<Slot, DeviceId>,
    pub(super) stand_ins: BTreeSet<(DeviceId, Slot)>,
    /// The rows by the hash of each MAC and IP address.
    addresses: BTreeSet<(u32, Slot)>,
    /// The hash of what a row has from networks, label rules, its service state and the most recent of its addresses.
    contexts: Vec<u64>,
    vacant: Vec<Slot>,
    revision: u64,
    key: HashKey,
}

impl Index {
    pub fn new(key: HashKey) -> Self {
        Self {
            entries: Vec::new(),
            ids: Vec::new(),
            first_seen: Vec::new(),
            last_seen: Vec::new(),
            profile_numbers: Vec::new(),
            searchable: Vec::new(),
            cells: std::array::from_fn(|_| Vec::new()),
            columns: std::array::from_fn(|_| Dictionary::new(key)),
            texts: Dictionary::new(key),
            profiles: Profiles::default(),
            slots: BTreeMap::new(),
            retired: BTreeMap::new(),
            units: BTreeMap::new(),
            stand_ins: BTreeSet::new(),
            addresses: BTreeSet::new(),
            contexts: Vec::new(),
            vacant: Vec::new(),
            revision: 0,
            key,
        }
    }

    /// Adds or replaces a row.
    pub fn put(&mut self, row: Row<'_>) {
        let (context, device, mut buffer) = (self.context_of(&row), row.device, String::new());
        let cells = Attribute::ALL.map(|(attribute, _)| {
            attribute.write(&row, &mut buffer);
            self.columns[attribute as usize].intern(&buffer)
        });
        let cell = |one: Attribute| self.columns[one as usize].get(cells[one as usize]);
        let searchable = self.texts.intern(&text::of(device, &row.around, cell));
        let is_gone =
            row.unseen.is_none() && row.profile.is_retired() && !device.is_at_retired_site();
        let profile = self.profiles.acquire(row.profile, device, row.unseen);
        let entry = Entry {
            scope: row.scope,
            is_shared: row.is_shared,
            is_stand_in: is_stand_in(device.id),
            is_dormant: row.unseen.is_some_and(|one| !one.listed.is_in_service()),
            is_gone,
            is_external: device.is_external(),
            is_at_retired_site: device.is_at_retired_site()
                || row.unseen.is_some_and(|one| one.is_at_retired_site),
            is_listed: device.believed().any(|one| one.source == Source::INVENTORY),
            is_vital: in_effect::life_support(device) == Some(true),
            has_left_port: has_left_port(&row.around),
            part: Part::of(built_in(), device),
            is_in_hl7: matches!(device.identity, Identity::Equipment { .. })
                || device.believed().any(|one| one.source.as_str().starts_with("hl7.")),
        };
        let before = self.slots.get(&(device.id, row.scope)).map(|slot| self.surveyed(*slot));
        self.vacate(device.id, row.scope);
        let slot = self.vacant.pop().unwrap_or(self.entries.len() as Slot);
        set(&mut self.entries, slot, entry);
        set(&mut self.profile_numbers, slot, profile);
        set(&mut self.ids, slot, device.id);
        set(&mut self.first_seen, slot, device.first_seen);
        set(&mut self.last_seen, slot, device.last_seen);
        set(&mut self.searchable, slot, searchable);
        set(&mut self.contexts, slot, context);
        for (attribute, _) in Attribute::ALL.into_iter().filter(|one| one.0.assessed().is_none()) {
            set(&mut self.cells[attribute as usize], slot, cells[attribute as usize]);
        }
        self.slots.insert((device.id, row.scope), slot);
        self.retired.extend(retired_at(device).map(|at| (slot, at)));
        self.units.extend(row.unseen.map(|unit| (slot, unit.id)));
        self.stand_ins.extend(row.unseen.map(|unit| (unit.id, slot)));
        self.addresses.extend(self.addresses_of(slot));
        self.revision += u64::from(before != Some(self.surveyed(slot)));
    }

    /// Updates a row's times. Returns `false` if its profile, address, network or labels differ, so that it needs a [`put`](Self::put).
    pub fn refresh(&mut self, row: &Row<'_>) -> bool {
        let Some(&slot) = self.slots.get(&(row.device.id, row.scope)) else { return false };
        let (slot, device) = (slot as usize, row.device);
        (self.first_seen[slot], self.last_seen[slot]) = (device.first_seen, device.last_seen);
        let profile = self.profile_numbers[slot];
        self.entries[slot].is_shared == row.is_shared
            && self.contexts[slot] == self.context_of(row)
            && self.profiles.get(profile).is_some_and(|known| known.key == row.profile)
    }

    /// Removes a device's rows, apart from those of some scopes.
    pub fn retain(&mut self, id: DeviceId, is_kept: impl Fn(Scope) -> bool) {
        let gone = self.slots_of(id).map(|(scope, _)| scope).filter(|scope| !is_kept(*scope));
        for scope in gone.collect::<Vec<_>>() {
            self.vacate(id, scope);
            self.revision += 1;
        }
    }

    /// Removes a scope's own rows.
    pub fn remove_scope(&mut self, scope: Scope) {
        let own = self.slots.keys().filter(|(_, own)| *own == scope).map(|(id, _)| *id);
        own.collect::<Vec<_>>().into_iter().for_each(|id| self.vacate(id, scope));
    }

    /// A superset of the devices that are or were at any of some sites, each with whether its row is shared.
    pub fn devices_at(&self, sites: &[SiteId]) -> impl Iterator<Item = (DeviceId, bool)> {
        let is_there = |slot: usize| {
            let cell = self.cell(slot as Slot, Attribute::Site);
            cell.lines().any(|name| sites.iter().any(|site| site.as_str() == name))
        };
        let all = self.entries.iter().enumerate();
        all.filter(move |(slot, one)| {
            one.scope == Scope::TENANT && !one.is_stand_in && (!one.is_shared || is_there(*slot))
        })
        .map(|(slot, entry)| (self.ids[slot], entry.is_shared))
    }

    /// Changes whenever a survey of these rows may.
    pub const fn revision(&self) -> u64 {
        self.revision
    }

    pub fn needs_rebuild(&self) -> bool {
        let sizes = self.columns.iter().chain([&self.texts]).map(Dictionary::len);
        sizes.chain([self.profiles.len()]).any(|size| size > 2 * self.slots.len() + GARBAGE_MAX)
    }

    pub(super) fn slots_of(&self, id: DeviceId) -> impl Iterator<Item = (Scope, Slot)> {
        let all = self.slots.range((id, Scope::TENANT)..(id, Scope::VACANT));
        all.map(|((_, scope), slot)| (*scope, *slot))
    }

    /// A superset of the rows with a MAC or IP address, written as in their cells.
    pub(super) fn with_address(&self, address: &str) -> impl Iterator<Item = Slot> + use<'_> {
        let hash = self.key.hash_one(address) as u32;
        self.addresses.range((hash, 0)..=(hash, Slot::MAX)).map(|(_, slot)| *slot)
    }

    fn vacate(&mut self, id: DeviceId, scope: Scope) {
        let Some(slot) = self.slots.remove(&(id, scope)) else { return };
        for address in self.addresses_of(slot) {
            self.addresses.remove(&address);
        }
        self.retired.remove(&slot);
        if let Some(unit) = self.units.remove(&slot) {
            self.stand_ins.remove(&(unit, slot));
        }
        let entry = &mut self.entries[slot as usize];
        self.profiles.release(self.profile_numbers[slot as usize]);
        (entry.scope, entry.is_shared) = (Scope::VACANT, false);
        self.vacant.push(slot);
    }

    fn addresses_of(&self, slot: Slot) -> Vec<(u32, Slot)> {
        let all = [Attribute::Mac, Attribute::Ip]
            .into_iter()
            .flat_map(|one| self.cell(slot, one).lines());
        all.map(|address| (self.key.hash_one(address) as u32, slot)).collect()
    }

    /// All that a survey reads of a row.
    fn surveyed(&self, slot: Slot) -> impl PartialEq + use<> {
        let Entry { is_shared, is_external, is_at_retired_site, .. } = self.entries[slot as usize];
        (
            self.profile_numbers[slot as usize],
            is_shared,
            (is_external, is_at_retired_site),
            self.cells[Attribute::Site as usize][slot as usize],
        )
    }

    fn context_of(&self, Row { device, network, around, absence, .. }: &Row<'_>) -> u64 {
        let network = network.map(|one| (one.prefix, one.vlan, &one.zone));
        let inherited: Vec<_> =
            around.inherited.iter().map(|(field, one)| (*field as u8, &one.0)).collect();
        // A merged device moves when a member is seen at another site, which changes only times.
        let present = (device.sites.len() > 1).then(|| Vec::from_iter(device.present_sites()));
        self.key.hash_one((
            (primary_ip(device), present),
            network,
            inherited,
            &around.tags,
            &around.fields,
            absence.map(|one| one.has_begun),
            has_left_port(around),
        ))
    }

    fn cell(&self, slot: Slot, attribute: Attribute) -> &str {
        self.columns[attribute as usize].get(self.cells[attribute as usize][slot as usize])
    }
}

/// When a device got the lifecycle `retired`, if it has it.
pub fn retired_at(device: &Device) -> Option<Timestamp> {
    let label = device.best(Field::Lifecycle).filter(|_| !is_stand_in(device.id))?;
    (*label.value == *Lifecycle::Retired.as_str()).then_some(label.first_seen)
}

fn has_left_port(around: &Surroundings<'_>) -> bool {
    around.attachment.is_some_and(|(_, place)| place.has_ended)
}

/// Replaces an item, or appends it.
fn set<T>(items: &mut Vec<T>, slot: Slot, item: T) {
    match items.get_mut(slot as usize) {
        Some(known) => *known = item,
        None => items.push(item),
    }
}
