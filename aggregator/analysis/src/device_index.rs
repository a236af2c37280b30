//! Indexes devices by class, vendor, site and address, so that a filtered page reads only its own devices.
//!
//! `apply` marks the changed devices, and each query updates the index first. A device can still be listed under
//! an address that it lost, so readers check the device itself. No device is ever missing.

use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasher, DefaultHasher, Hash, Hasher, RandomState};
use std::net::IpAddr;

use parking_lot::{Mutex, RwLock, RwLockReadGuard};
use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::net::MacAddress;
use wardmesh_domain::state::State;
use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::evidence::Field;

mod journal;
use crate::summary::respelt_vendor;

mod sets;

use journal::Journal;
use sets::{Sets, Words};

/// Touched devices that are noted: 32 MB. Beyond that, all count as touched.
const TOUCHED_MAX: usize = 1 << 19;

/// Devices that one step of a building looks at: two milliseconds during which nothing is applied.
const STEP: usize = 1_000;

/// Touched devices that are taken in at once: some milliseconds during which nothing is applied.
const TAKEN_MAX: usize = 5_000;

/// Entries by which the index may outgrow what it was built with before it is built anew: devices that
/// change their addresses all the time leave some behind.
const STALE_MAX: usize = 100_000;

/// Something that a device is found by.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Facet {
    /// It was seen there.
    Site(SiteId),
    /// It is of this class, in any case.
    Class(String),
    /// It is this maker's, in any case.
    Vendor(String),
    /// It was seen under this address.
    Ip(IpAddr),
    /// It has this address.
    Mac(MacAddress),
}

impl Facet {}

/// What has changed since the index was brought up to date.
#[derive(Debug, Default)]
struct Touched {
    devices: HashSet<(TenantId, DeviceId)>,
    /// Devices that are there no more, as they were.
    gone: Vec<Device>,
    /// Everything, because the state was replaced or too much has changed.
    all: bool,
}

impl Touched {
    /// Takes [`TAKEN_MAX`] of them out.
    fn some(&mut self) -> Vec<(TenantId, DeviceId)> {
        if self.devices.len() <= TAKEN_MAX {
            return std::mem::take(&mut self.devices).into_iter().collect();
        }
        let some: Vec<_> = self.devices.iter().take(TAKEN_MAX).cloned().collect();
        some.iter().for_each(|device| {
            self.devices.remove(device);
        });
        some
    }
}

/// The index of one node.
#[derive(Debug)]
pub struct Facets {
    touched: Mutex<Touched>,
    index: RwLock<Index>,
    journal: Mutex<Journal>,
}

impl Default for Facets {
    fn default() -> Self {
        let touched = Touched { all: true, ..Touched::default() };
        Self { touched: Mutex::new(touched), index: RwLock::default(), journal: Mutex::default() }
    }
}

#[derive(Debug, Default)]
struct Index {
    sets: Sets,
    /// What was last taken in of each device.
    seen: HashMap<DeviceId, Seen>,
    hasher: RandomState,
    building: Building,
    /// Entries when the index was last built.
    built: usize,
}

/// What was last taken in of a device.
#[derive(Clone, Copy, Debug, Default)]
struct Seen {
    /// A hash of all its facets.
    print: u64,
    /// What it has to be taken from when it gets others.
    words: Words,
}

/// How far the index has come.
#[derive(Debug, Default, PartialEq)]
enum Building {
    /// It was not begun.
    #[default]
    Due,
    /// Up to this device.
    Through(TenantId, DeviceId),
    /// It is complete.
    Done,
}

impl Facets {
    /// Notes which devices changed in what they are found by; called while nobody can read the new
    /// state yet.
    pub fn touch(&self, devices: &[(TenantId, DeviceId)]) {
        if devices.is_empty() {
            return;
        }
        self.journal.lock().record(devices.iter().cloned());
        let mut touched = self.touched.lock();
        if touched.all || touched.devices.len() + devices.len() > TOUCHED_MAX {
            *touched = Touched { all: true, ..Touched::default() };
        } else {
            touched.devices.extend(devices.iter().cloned());
        }
    }

    /// Notes which devices are there no more, as they were.
    pub fn lose(&self, devices: Vec<Device>) {
        if devices.is_empty() {
            return;
        }
        self.journal.lock().record(devices.iter().map(|one| (one.tenant.clone(), one.id)));
        let mut touched = self.touched.lock();
        // Where nobody asks for long, building anew costs less than to hold them.
        if touched.all || touched.gone.len() + devices.len() > TAKEN_MAX {
            *touched = Touched { all: true, ..Touched::default() };
        } else {
            touched.gone.extend(devices);
        }
    }

    /// Advances a cursor and returns the devices that were touched or lost meanwhile; `None` if that is unknown.
    #[doc(hidden)]
    pub fn changes(&self, cursor: &mut Option<u64>) -> Option<Vec<(TenantId, DeviceId)>> {
        self.journal.lock().read(cursor)
    }

    /// The state was replaced.
    pub fn reset(&self) {
        self.journal.lock().reset();
        *self.touched.lock() = Touched { all: true, ..Touched::default() };
    }

    /// Brings the index up to what `state` has; `false` where that is to be gone on with, and what was
    /// built so far serves nobody yet.
    pub fn refresh(&self, state: &State) -> bool {
        let mut noted = self.touched.lock();
        let is_same = noted.devices.is_empty() && noted.gone.is_empty() && !noted.all;
        if is_same && self.index.read().building == Building::Done {
            return true;
        }
        // Whoever comes next waits at `touched` until this one has the index for itself.
        let mut index = self.index.write();
        let all = std::mem::take(&mut noted.all);
        let (touched, gone) = (noted.some(), std::mem::take(&mut noted.gone));
        let is_rest = !noted.devices.is_empty();
        drop(noted);
        if all || index.is_stale() {
            *index = Index::default();
        }
        index.take_in(state, touched);
        gone.iter().for_each(|device| index.lose(device));
        index.build(state) && !is_rest
    }

    /// The devices of a tenant that have one of the facets of the group with the fewest, in the order
    /// of their ids; `None` where there is no group or the index is not complete.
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
        let numbers = |group: &Vec<Facet>| index.sets.numbers(tenant, group);
        let wanted = groups.iter().map(numbers).min_by_key(|wanted| index.sets.count(wanted))?;
        Some(Narrowed { index, wanted, after })
    }
}

impl Index {
    fn is_stale(&self) -> bool {
        self.building == Building::Done && self.sets.len() > 2 * self.built + STALE_MAX
    }

    fn take_in(&mut self, state: &State, mut touched: Vec<(TenantId, DeviceId)>) {
        // The order of sets must not be the order of the index.
        touched.sort_unstable();
        for (tenant, id) in touched {
            if let Some(device) = state.device(&tenant, id) {
                self.learn(state, device);
            }
        }
    }

    /// Goes on building; whether it is done.
    fn build(&mut self, state: &State) -> bool {
        let after = match &self.building {
            Building::Done => return true,
            Building::Due => None,
            Building::Through(tenant, id) => Some((tenant.clone(), *id)),
        };
        let (mut last, mut count) = (None, 0);
        for device in state.devices_of_all(after).take(STEP) {
            self.learn(state, device);
            (last, count) = (Some(device), count + 1);
        }
        self.building = match last {
            Some(last) if count == STEP => Building::Through(last.tenant.clone(), last.id),
            _ => Building::Done,
        };
        if self.building == Building::Done {
            self.built = self.sets.len();
        }
        self.building == Building::Done
    }

    fn learn(&mut self, state: &State, part: &Device) {
        let Some(device) = state.shown(part) else { return self.forget(part) };
        let device = device.as_ref();
        let mut hasher: DefaultHasher = self.hasher.build_hasher();
        each(device, |facet| facet.hash(&mut hasher));
        let print = hasher.finish();
        let known = self.seen.get(&device.id).copied();
        if known.is_some_and(|known| known.print == print) {
            return;
        }
        let mut words = Words::default();
        each(device, |facet| words.note(self.sets.put(&device.tenant, facet, device.id)));
        if let Some(known) = known {
            self.sets.take_out(&device.tenant, device.id, known.words, words);
        }
        self.seen.insert(device.id, Seen { print, words });
    }

    /// Nobody finds it any more.
    fn lose(&mut self, device: &Device) {
        each(device, |facet| self.sets.remove(&device.tenant, facet, device.id));
        self.seen.remove(&device.id);
    }

    /// What is a part of another device is found as that one.
    fn forget(&mut self, part: &Device) {
        if let Some(known) = self.seen.remove(&part.id) {
            self.sets.take_out(&part.tenant, part.id, known.words, Words::default());
        }
    }
}

/// A facet as a device has it.
#[derive(Clone, Copy, Debug, Hash)]
enum Had<'a> {
    Word(Kind, &'a str),
    Ip(IpAddr),
    Mac(MacAddress),
}

/// What a word is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Kind {
    Site,
    Class,
    Vendor,
}

fn each<'a>(device: &'a Device, mut take: impl FnMut(Had<'a>)) {
    device.sites.iter().for_each(|at| take(Had::Word(Kind::Site, at.site.as_str())));
    // A vendor is also found by the name that it had before it was normalised.
    let vendor = device.vendor();
    let reported = device
        .reported(Field::Vendor)
        .filter(|one| vendor.is_some_and(|shown| !shown.value.eq_ignore_ascii_case(&one.value)));
    let words = [(Kind::Class, device.class()), (Kind::Vendor, vendor), (Kind::Vendor, reported)];
    for (kind, known) in words {
        known.into_iter().for_each(|known| take(Had::Word(kind, &known.value)));
    }
    let is_new = |name: &&str| {
        [vendor, reported].iter().flatten().all(|known| !known.value.eq_ignore_ascii_case(name))
    };
    respelt_vendor(device)
        .filter(is_new)
        .into_iter()
        .for_each(|name| take(Had::Word(Kind::Vendor, name)));
    device.ips.iter().for_each(|address| take(Had::Ip(address.ip)));
    device.macs().for_each(|mac| take(Had::Mac(mac)));
}

/// Ids in their order, as long as they are asked for. Holds the index as it is.
pub struct Narrowed<'a> {
    index: RwLockReadGuard<'a, Index>,
    wanted: Vec<sets::Number>,
    after: Option<DeviceId>,
}

impl Iterator for Narrowed<'_> {
    type Item = DeviceId;

    fn next(&mut self) -> Option<DeviceId> {
        let next = self.index.sets.next(&self.wanted, self.after)?;
        self.after = Some(next);
        Some(next)
    }
}

#[cfg(test)]
mod tests;
