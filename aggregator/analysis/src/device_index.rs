//! The journal of changed devices, and the released index by class, vendor, site and address.
//!
//! A node reads only the journal: [`crate::search`] serves its queries. The index is built on its first use.
//! It can list a device under an address that it has lost, so readers check the device itself. No device is ever missing.

use std::collections::{BTreeSet, HashMap};
use std::hash::BuildHasher;
use std::net::IpAddr;
use std::ops::Bound;

use parking_lot::{Mutex, RwLock, RwLockReadGuard};
use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::map::HashKey;
use wardmesh_common::net::MacAddress;
use wardmesh_domain::state::State;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;

use crate::summary::respelt_vendor;

mod journal;

use journal::Journal;

/// A value by which devices are found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Facet {
    /// A site at which the device was seen.
    Site(SiteId),
    /// Its class, in any case.
    Class(String),
    /// Its vendor, in any case.
    Vendor(String),
    /// One of its IP addresses.
    Ip(IpAddr),
    /// One of its MAC addresses.
    Mac(MacAddress),
}

impl Facet {
    fn key(&self, tenant: &TenantId) -> u64 {
        let text = match self {
            Self::Site(site) => site.to_string(),
            Self::Class(word) | Self::Vendor(word) => word.to_ascii_lowercase(),
            Self::Ip(ip) => ip.to_string(),
            Self::Mac(mac) => mac.to_string(),
        };
        HashKey::default().hash_one((tenant, std::mem::discriminant(self), text))
    }

    fn all_of(device: &Device) -> impl Iterator<Item = Self> {
        // A vendor is also found by the name that it had before it was normalised.
        let vendors = [device.vendor(), device.reported(Field::Vendor)].into_iter().flatten();
        let vendors = vendors.map(|known| &*known.value).chain(respelt_vendor(device));
        (device.sites.iter().map(|at| Self::Site(at.site.clone())))
            .chain(device.class().map(|known| Self::Class(known.value.to_string())))
            .chain(vendors.map(|name| Self::Vendor(name.to_owned())))
            .chain(device.ips.iter().map(|address| Self::Ip(address.ip)))
            .chain(device.macs().map(Self::Mac))
    }
}

/// The journal and index of one node.
#[derive(Debug, Default)]
pub struct Facets {
    journal: Mutex<Journal>,
    index: RwLock<Index>,
}

#[derive(Debug, Default)]
struct Index {
    /// Its position in the journal.
    cursor: Option<u64>,
    devices: HashMap<u64, BTreeSet<DeviceId>>,
    keys: HashMap<DeviceId, Vec<u64>>,
}

impl Facets {
    /// Records changed devices. Call it before anything can read the new state.
    pub fn touch(&self, devices: &[(TenantId, DeviceId)]) {
        self.journal.lock().record(devices.iter().cloned());
    }

    /// Records removed devices.
    pub fn lose(&self, devices: Vec<Device>) {
        self.journal.lock().record(devices.into_iter().map(|one| (one.tenant, one.id)));
    }

    /// Advances a cursor and returns the devices that were touched or lost meanwhile; `None` if that is unknown.
    pub fn changes(&self, cursor: &mut Option<u64>) -> Option<Vec<(TenantId, DeviceId)>> {
        self.journal.lock().read(cursor)
    }

    /// Records that the state was replaced.
    pub fn reset(&self) {
        self.journal.lock().reset();
    }

    /// Brings the index up to date, and returns whether it is complete, which it always is.
    pub fn refresh(&self, state: &State) -> bool {
        let cursor = self.index.read().cursor;
        if self.journal.lock().ends_at(cursor) {
            return true;
        }
        let mut index = self.index.write();
        let Some(changed) = self.changes(&mut index.cursor) else {
            *index = Index { cursor: index.cursor, ..Index::default() };
            state.devices_of_all(None).for_each(|device| index.insert(state, device));
            return true;
        };
        for (tenant, id) in changed {
            index.remove(id);
            state.device(&tenant, id).into_iter().for_each(|device| index.insert(state, device));
        }
        true
    }

    /// A tenant's devices that have a facet of the most selective group, in ID order; `None` without a group.
    pub fn narrowed(
        &self,
        state: &State,
        tenant: &TenantId,
        groups: &[Vec<Facet>],
        after: Option<DeviceId>,
    ) -> Option<Narrowed<'_>> {
        if groups.is_empty() || !self.refresh(state) {
            return None;
        }
        let index = self.index.read();
        let keys = |group: &Vec<Facet>| Vec::from_iter(group.iter().map(|one| one.key(tenant)));
        let size = |keys: &Vec<u64>| index.sets(keys).map(BTreeSet::len).sum::<usize>();
        let wanted = groups.iter().map(keys).min_by_key(size)?;
        Some(Narrowed { index, wanted, after })
    }
}

impl Index {
    fn sets(&self, keys: &[u64]) -> impl Iterator<Item = &BTreeSet<DeviceId>> {
        keys.iter().filter_map(|key| self.devices.get(key))
    }

    /// A member of a merged device is found as that device.
    fn insert(&mut self, state: &State, row: &Device) {
        let Some(device) = state.shown(row) else { return };
        self.remove(device.id);
        let keys = Vec::from_iter(Facet::all_of(&device).map(|one| one.key(&device.tenant)));
        keys.iter().for_each(|key| _ = self.devices.entry(*key).or_default().insert(device.id));
        self.keys.insert(device.id, keys);
    }

    fn remove(&mut self, id: DeviceId) {
        for key in self.keys.remove(&id).unwrap_or_default() {
            if self.devices.get_mut(&key).is_some_and(|set| set.remove(&id) && set.is_empty()) {
                self.devices.remove(&key);
            }
        }
    }
}

/// Device IDs in ascending order. The index cannot change while this exists.
pub struct Narrowed<'a> {
    index: RwLockReadGuard<'a, Index>,
    wanted: Vec<u64>,
    after: Option<DeviceId>,
}

impl Iterator for Narrowed<'_> {
    type Item = DeviceId;

    fn next(&mut self) -> Option<DeviceId> {
        let rest = (self.after.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded);
        let next = *self.index.sets(&self.wanted).filter_map(|set| set.range(rest).next()).min()?;
        self.after = Some(next);
        Some(next)
    }
}

#[cfg(test)]
mod tests;
