//! Merged devices: the interfaces of one machine, a replaced network card, or a pump and its gateway's record of it.
//!
//! Each member keeps its row and receives its own events. They are combined on read, so a split loses nothing.

use std::borrow::Cow;
use std::ops::{Bound, Deref};
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, TenantId};

use super::devices::{Device, of_tenant};
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::effects::Effects;
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;

mod joined;

/// Parts of one device: a server has eight interfaces, a switch is one station.
pub const PARTS_MAX: usize = 32;

/// Devices that [`State::scan_devices`] takes while it holds the state.
const SCAN_STEP: usize = 1_024;

/// What is to be put together, or taken apart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assembly {
    /// The device that it is about.
    pub device: DeviceId,
    /// Its parts; when it is taken apart, none means all.
    pub parts: Vec<DeviceId>,
}

record!(Assembly { device, parts });

impl Assembly {
    fn scope(&self) -> Scope {
        Scope::Devices(std::iter::once(self.device).chain(self.parts.iter().copied()).collect())
    }

    fn told(&self) -> String {
        self.parts.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
    }
}

/// A device with parts, or that had some.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Whole {
    /// Whose it is.
    pub tenant: TenantId,
    /// The device that stands for all.
    pub device: DeviceId,
    /// Those that are it as well, in order. A device that is a part itself keeps its own, for the day when it is none.
    pub parts: Vec<DeviceId>,
    /// Those that people took off, in order: no evidence puts them back.
    pub apart: Vec<DeviceId>,
    /// Those that no person put there, but evidence.
    pub found: Vec<DeviceId>,
}

record!(Whole { tenant, device, parts, apart, found });

impl Entity for Whole {
    type Key = (TenantId, DeviceId);
    const KIND: u8 = 12;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.device)
    }
}

pub(in crate::state) const MERGE: Handler<Assembly> = Handler {
    apply: |state, call, assembly| {
        state.merge(call.actor.tenant, assembly, PARTS_MAX, call.effects)
    },
    audit: Some(|assembly| ("merge", assembly.device.to_string(), assembly.told())),
    scope: Assembly::scope,
};

pub(in crate::state) const SPLIT: Handler<Assembly> = Handler {
    apply: |state, call, assembly| state.split(call.actor.tenant, assembly, call.effects),
    audit: Some(|assembly| ("split", assembly.device.to_string(), assembly.told())),
    scope: Assembly::scope,
};

impl State {
    /// The device that stands for one: itself, unless it is a part or a folded copy.
    #[must_use]
    pub fn whole_of(&self, device: DeviceId) -> DeviceId {
        let original = match self.tables.copies.len() {
            0 => device,
            _ => self.originals.get(&device).copied().unwrap_or(device),
        };
        self.wholes.get(&original).copied().unwrap_or(original)
    }

    /// A device's parts.
    #[must_use]
    pub fn parts_of(&self, device: &Device) -> &[DeviceId] {
        if self.tables.wholes.len() == 0 || self.whole_of(device.id) != device.id {
            return &[];
        }
        self.tables.wholes.get(&device.key()).map_or(&[], |whole| &whole.parts)
    }

    /// The devices that people merged into one, each with the parts that it brought along.
    pub fn merged_by_hand(&self, device: &Device) -> Vec<(DeviceId, Vec<DeviceId>)> {
        let Some(whole) = self.tables.wholes.get(&device.key()) else { return Vec::new() };
        let mut all: Vec<_> =
            whole.parts.iter().map(|part| (*part, self.parts(&device.tenant, *part))).collect();
        let nested: Vec<_> = all.iter().flat_map(|(_, own)| own).copied().collect();
        all.retain(|(part, _)| !whole.found.contains(part) && !nested.contains(part));
        all
    }

    /// A device as it is shown: with all its parts; `None` for what is a part of another.
    #[must_use]
    pub fn shown<'a>(&'a self, device: &'a Device) -> Option<Cow<'a, Device>> {
        if self.tables.wholes.len() == 0 {
            return Some(Cow::Borrowed(device));
        }
        if self.whole_of(device.id) != device.id {
            return None;
        }
        let parts = self.parts_of(device).iter();
        let mut parts = parts.filter_map(|id| self.device(&device.tenant, *id)).peekable();
        if parts.peek().is_none() {
            return Some(Cow::Borrowed(device));
        }
        Some(Cow::Owned(device.with_parts(parts)))
    }

    /// [`Self::shown`] by ID.
    pub fn shown_device(&self, tenant: &TenantId, id: DeviceId) -> Option<Cow<'_, Device>> {
        self.shown(self.device(tenant, id)?)
    }

    /// So many of a tenant's devices after one, as they are shown, to look at without the state; and the last one that
    /// was looked at, where there may be more.
    #[must_use]
    pub fn shared_devices(
        &self,
        tenant: &TenantId,
        after: Option<DeviceId>,
        count: usize,
    ) -> (Vec<Arc<Device>>, Option<DeviceId>) {
        let all = self.tables.devices.shared(of_tenant(tenant, after)).take(count);
        let (mut devices, mut last, mut looked) = (Vec::new(), None, 0);
        for device in all {
            (last, looked) = (Some(device.id), looked + 1);
            devices.extend(self.shown_shared(device));
        }
        (devices, last.filter(|_| looked == count))
    }

    /// The device that an ID means after merges, as [`Self::shared_devices`] gives it.
    #[must_use]
    pub fn shared_device(&self, tenant: &TenantId, id: DeviceId) -> Option<Arc<Device>> {
        let key = Bound::Included((tenant.clone(), self.whole_of(id)));
        self.shown_shared(self.tables.devices.shared((key.clone(), key)).next()?)
    }

    fn shown_shared(&self, device: Arc<Device>) -> Option<Arc<Device>> {
        Some(match self.shown(&device)? {
            Cow::Owned(whole) => Arc::new(whole),
            Cow::Borrowed(_) => device,
        })
    }

    /// All devices of a tenant as they are shown. `state` locks the state, which is held only while references are taken.
    pub fn scan_devices<Locked: Deref<Target = Self>>(
        state: impl Fn() -> Locked,
        tenant: &TenantId,
    ) -> impl Iterator<Item = Arc<Device>> {
        let mut next = Some(None);
        let steps = std::iter::from_fn(move || {
            let (devices, last) = state().shared_devices(tenant, next?, SCAN_STEP);
            next = last.map(Some);
            Some(devices)
        });
        steps.flatten()
    }

    pub(in crate::state) fn merge(
        &mut self,
        tenant: &TenantId,
        assembly: &Assembly,
        most: usize,
        effects: &mut Effects,
    ) -> Receipt {
        let id = assembly.device;
        let is_known = |id: DeviceId| self.device(tenant, id).is_some();
        if !is_known(id) || !assembly.parts.iter().all(|part| is_known(*part)) {
            return Receipt::NotFound;
        }
        let whole = self.whole_of(id);
        if whole != id {
            return Receipt::Refused(format!(
                "{id} is a part of {whole}: merge into {whole} instead"
            ));
        }
        let mut parts = self.parts(tenant, id);
        for part in &assembly.parts {
            let owner = self.whole_of(*part);
            if owner == id {
                continue;
            }
            if owner != *part {
                return Receipt::Refused(format!(
                    "{part} is a part of {owner}: split {owner} first"
                ));
            }
            parts.push(*part);
            parts.extend(self.parts(tenant, *part));
        }
        parts.sort_unstable();
        parts.dedup();
        if parts.len() > most {
            return Receipt::Refused(format!("a device has at most {most} parts"));
        }
        effects.refaceted.extend(parts.iter().map(|part| (tenant.clone(), *part)));
        self.assemble(tenant, id, parts, effects);
        Receipt::Accepted
    }

    pub(in crate::state) fn split(
        &mut self,
        tenant: &TenantId,
        assembly: &Assembly,
        effects: &mut Effects,
    ) -> Receipt {
        let whole = self.whole_of(assembly.device);
        if whole != assembly.device {
            let device = assembly.device;
            return Receipt::Refused(format!(
                "{device} is a part of {whole}: split {whole} instead"
            ));
        }
        let parts = self.parts(tenant, assembly.device);
        let of_parts: Vec<_> = parts.iter().flat_map(|part| self.parts(tenant, *part)).collect();
        let is_gone = |part: &DeviceId| match assembly.parts.as_slice() {
            [] => !of_parts.contains(part),
            named => named.contains(part),
        };
        let (gone, mut kept): (Vec<_>, Vec<_>) = parts.into_iter().partition(is_gone);
        if gone.is_empty() || gone.len() < assembly.parts.len() {
            let device = assembly.device;
            return Receipt::Refused(format!("{device} has no such part: nothing was changed"));
        }
        for part in &gone {
            self.wholes.remove(part);
            // What was put together with it before goes with it.
            let mut own = self.parts(tenant, *part);
            own.retain(|part| kept.contains(part));
            kept.retain(|part| !own.contains(part));
            self.assemble(tenant, *part, own, effects);
        }
        for part in &kept {
            self.leave_with(tenant, *part, &kept);
        }
        self.assemble(tenant, assembly.device, kept, effects);
        if let Some(whole) = self.tables.wholes.get_mut(&(tenant.clone(), assembly.device)) {
            whole.found.retain(|part| !gone.contains(part));
            whole.apart.extend(gone);
            whole.apart.sort_unstable();
            whole.apart.dedup();
        }
        Receipt::Accepted
    }

    /// Takes from a part's own parts those that are not among the kept.
    fn leave_with(&mut self, tenant: &TenantId, part: DeviceId, kept: &[DeviceId]) {
        let key = (tenant.clone(), part);
        let own = self.tables.wholes.get(&key);
        if own.is_some_and(|own| own.parts.iter().any(|part| !kept.contains(part)))
            && let Some(own) = self.tables.wholes.get_mut(&key)
        {
            own.parts.retain(|part| kept.contains(part));
        }
    }

    /// The parts of a device, also of one that is a part itself.
    pub(in crate::state) fn parts(&self, tenant: &TenantId, device: DeviceId) -> Vec<DeviceId> {
        let known = self.tables.wholes.get(&(tenant.clone(), device));
        known.map(|whole| whole.parts.clone()).unwrap_or_default()
    }

    /// Sets a device's parts.
    fn assemble(
        &mut self,
        tenant: &TenantId,
        device: DeviceId,
        parts: Vec<DeviceId>,
        effects: &mut Effects,
    ) {
        parts.iter().for_each(|part| self.wholes.insert(*part, device));
        effects.refaceted.push((tenant.clone(), device));
        let key = (tenant.clone(), device);
        if let Some(whole) = self.tables.wholes.get_mut(&key) {
            whole.apart.retain(|part| !parts.contains(part));
            whole.parts = parts;
        } else if !parts.is_empty() {
            let (tenant, apart, found) = (key.0, Vec::new(), Vec::new());
            self.tables.wholes.insert(Whole { tenant, device, parts, apart, found });
        }
    }

    /// Names the wholes of parts that are found by something else than before.
    pub(in crate::state) fn reface(&self, effects: &mut Effects) {
        if self.tables.wholes.len() == 0 {
            return;
        }
        let of = |(tenant, part): &(TenantId, DeviceId)| (tenant.clone(), self.whole_of(*part));
        let wholes: Vec<_> = effects.refaceted.iter().map(of).collect();
        effects.refaceted.extend(wholes);
    }
}
