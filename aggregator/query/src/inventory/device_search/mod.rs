//! Searches, filters, sorts and counts a tenant's devices, in a dictionary-encoded index.
//!
//! ```text
//! devices ─► Index ──── profiles ───► Scores ◄─ catalogue, weights, dispositions
//!              └─► Search: one scope ◄──┘
//!                    └─► filter ─► order, group, facet or survey
//! ```
//!
//! A filter is evaluated once for each distinct value, so a query reads a few numbers for each device.

use std::collections::BTreeMap;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_inventory::cmms::units::{Dispute, ListedVersions};
use wardmesh_vulnerabilities::exposures::Surveyor;
use wardmesh_vulnerabilities::risk::{OpenFindings, Profile};

mod alike;
mod attribute;
mod dictionary;
mod facet;
mod fields;
mod filter;
mod group;
mod index;
mod order;
mod overlap;
mod profiles;
mod scores;
mod text;

pub use crate::lists::language::Test;
pub use alike::{Alike, Kind};
pub use attribute::{Attribute, UNKNOWN, vlans};
use dictionary::Dictionary;
pub use facet::Breakdown;
pub use fields::DEVICES;
pub(crate) use fields::SUPERSEDED;
pub use filter::Filter;
pub(crate) use filter::{keep, narrow_by_code};
pub use group::Action;
use index::{Entry, Slot};
pub use index::{Index, Row, Scope, retired_at};
pub use order::{Order, Position};
pub use overlap::Overlap;
use scores::Scored;
pub use scores::{Scores, Unscored};
pub(crate) use text::notations;

/// The rows that one scope sees, with their scores.
pub struct Search<'a> {
    index: &'a Index,
    scores: &'a Scores,
    scope: Scope,
    /// For each cell of the site column, whether it is one of the scope's sites.
    is_own_site: Vec<bool>,
}

impl<'a> Search<'a> {
    /// The scope has its own rows, and the shared ones at `sites`. A profile that `scores` lacks has no risk.
    pub fn new(index: &'a Index, scores: &'a Scores, scope: Scope, sites: &[SiteId]) -> Self {
        let column = &index.columns[Attribute::Site as usize];
        let is_own = |cell| sites.iter().any(|site| site.as_str() == column.get(cell));
        Self { index, scores, scope, is_own_site: (0..column.len() as u32).map(is_own).collect() }
    }

    /// A superset of the devices that a gateway reports for, by the sites at which they were seen.
    pub fn described_in_hl7(&self) -> BTreeMap<String, Vec<DeviceId>> {
        let mut by_site = BTreeMap::<&str, Vec<_>>::new();
        for slot in self.slots_where(|entry| entry.is_in_hl7) {
            for site in self.cell(slot, Attribute::Site).lines() {
                by_site.entry(site).or_default().push(self.id(slot));
            }
        }
        by_site.into_iter().map(|(site, ids)| (site.to_owned(), ids)).collect()
    }

    /// The open findings of some devices.
    pub fn findings(&self, ids: &[DeviceId]) -> OpenFindings {
        let each = ids.iter().filter_map(|id| {
            let slot = self.slot_of(*id)?;
            let findings = self.index.profiles.get(self.profile(slot))?.findings();
            (!findings.is_empty()).then(|| (*id, findings.to_vec()))
        });
        each.collect()
    }

    /// Adds the devices, without external hosts, to a survey. Each profile is assessed once.
    pub fn survey(&self, surveyor: &mut Surveyor<'_>) {
        let (profiles, sites) = (&self.index.profiles, self.column(Attribute::Site));
        let (mut groups, mut site_sets) = (vec![None; profiles.len()], vec![None; sites.len()]);
        for slot in self.slots_where(|entry| {
            !entry.is_stand_in && !entry.is_external && !entry.is_at_retired_site
        }) {
            let profile = self.profile(slot);
            let cell = self.code(slot, Attribute::Site);
            let group = groups[profile as usize].get_or_insert_with(|| {
                surveyor.group_of(&profiles.get(profile)?.assessed(surveyor.matcher()))
            });
            let Some(group) = *group else { continue };
            let site_set = site_sets[cell as usize].get_or_insert_with(|| {
                surveyor
                    .site_set(sites.get(cell).lines().filter_map(|one| one.parse().ok()).collect())
            });
            surveyor.add_member(group, self.id(slot), *site_set, true);
        }
    }

    /// Whether the scope sees a row. Every query applies this first.
    fn has(&self, slot: Slot) -> bool {
        let entry = self.entry(slot);
        entry.scope == self.scope
            || entry.is_shared && self.is_own_site[self.code(slot, Attribute::Site) as usize]
    }

    fn slots_where(&self, test: impl Fn(&Entry) -> bool) -> impl Iterator<Item = Slot> {
        let all = (0..).zip(&self.index.entries);
        all.filter(move |(slot, entry)| self.has(*slot) && test(entry)).map(|(slot, _)| slot)
    }

    fn id(&self, slot: Slot) -> DeviceId {
        self.index.ids[slot as usize]
    }

    fn entry(&self, slot: Slot) -> &'a Entry {
        &self.index.entries[slot as usize]
    }

    fn profile(&self, slot: Slot) -> u32 {
        self.index.profile_numbers[slot as usize]
    }

    fn scored(&self, slot: Slot) -> &'a Scored {
        self.scores.get(self.profile(slot))
    }

    fn column(&self, attribute: Attribute) -> &'a Dictionary {
        match attribute.assessed() {
            Some(at) => &self.scores.columns[at],
            None => &self.index.columns[attribute as usize],
        }
    }

    /// The number of a device's cell in the attribute's dictionary.
    fn code(&self, slot: Slot, attribute: Attribute) -> u32 {
        self.codes(attribute)(slot)
    }

    /// Like [`Self::code`] for many rows: the column is looked up once.
    fn codes(&self, attribute: Attribute) -> impl Fn(Slot) -> u32 + Copy {
        let (assessed, cells) = (attribute.assessed(), &self.index.cells[attribute as usize][..]);
        move |slot| assessed.map_or_else(|| cells[slot as usize], |at| self.scored(slot).cells[at])
    }

    fn cell(&self, slot: Slot, attribute: Attribute) -> &'a str {
        self.column(attribute).get(self.code(slot, attribute))
    }
}

/// The devices that pass a filter.
pub struct Selection<'a> {
    index: &'a Search<'a>,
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

    /// One device for each combination of some attributes' values, with the number of all that have it.
    pub fn representatives(&self, by: &[Attribute]) -> BTreeMap<DeviceId, u32> {
        let groups = self.grouped(by, |group: &mut Option<(DeviceId, u32)>, slot| {
            group.get_or_insert_with(|| (self.index.id(slot), 0)).1 += 1;
        });
        groups.into_values().flatten().collect()
    }

    /// Each open dispute about firmware, with the number of its units.
    pub(crate) fn disputes(&self) -> BTreeMap<&Dispute, u32> {
        let mut counts = BTreeMap::new();
        for slot in &self.slots {
            let profile = self.index.index.profiles.get(self.index.profile(*slot));
            if let Some(ListedVersions::Disputed(dispute)) = profile.and_then(Profile::versions)
                && dispute.is_open()
            {
                *counts.entry(&**dispute).or_default() += 1;
            }
        }
        counts
    }

    /// In no particular order.
    pub fn ids(&self) -> Vec<DeviceId> {
        self.slots.iter().map(|slot| self.index.id(*slot)).collect()
    }

    /// The IDs of its devices and listed units.
    pub fn lasting_ids(&self) -> Vec<DeviceId> {
        self.slots.iter().map(|slot| self.index.lasting_id(*slot)).collect()
    }

    /// Folds the devices that have the same cells. The result is keyed by the cells' numbers.
    fn grouped<T: Default>(
        &self,
        by: &[Attribute],
        mut add: impl FnMut(&mut T, Slot),
    ) -> BTreeMap<Vec<u32>, T> {
        let (mut groups, mut codes) = (BTreeMap::new(), Vec::new());
        let columns: Vec<_> = by.iter().map(|one| self.index.codes(*one)).collect();
        for alike in self.slots.chunk_by(|a, b| columns.iter().all(|code| code(*a) == code(*b))) {
            codes.clear();
            codes.extend(columns.iter().map(|code| code(alike[0])));
            let group = match groups.get_mut(&codes) {
                Some(group) => group,
                None => groups.entry(codes.clone()).or_default(),
            };
            alike.iter().for_each(|slot| add(group, *slot));
        }
        groups
    }
}
