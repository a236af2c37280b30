//! Adds rows to the device table, within its size limits.

use wardmesh_common::id::DeviceId;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::observe::Step;
use crate::state::detection::alerts::Alert;
use crate::state::inventory::devices::Device;
use crate::state::inventory::evidence::Origin;
use crate::state::inventory::identity::{Identity, Mark};
use crate::state::inventory::track::Place;
use crate::state::storage::pages::Slot;
use crate::state::{DEVICES_MAX, Entry, Known, NAMELESS_MAX, State};

impl State {
    /// Adds a device, or returns `None` if the table has no room. If the event is in a medical
    /// protocol and the table is full, even a recently seen expendable device may be evicted. A
    /// refusal raises `inventory-full`, and so does any eviction from a full table for such an
    /// event.
    pub(super) fn admit_device(
        &mut self,
        step: &mut Step<'_, '_>,
        place: &Place<'_>,
        identity: Identity,
    ) -> Option<Slot> {
        let hash = identity.hash(step.run.hash_key);
        if step.is_medical() {
            let is_full = self.tables.devices.len() >= DEVICES_MAX;
            let room = is_full.then(|| self.make_room().or_else(|| self.force_room())).flatten();
            if room.is_some() {
                self.report_full(step);
            }
            if !is_full || room.is_some() {
                return Some(
                    self.insert_device(step.entry, place, (identity, hash), step.at, room).slot,
                );
            }
        }
        let added = self.add(step.entry, place, (identity, hash), step.at);
        if added.is_none() {
            self.report_full(step);
        }
        added.map(|known| known.slot)
    }

    fn report_full(&mut self, step: &Step<'_, '_>) {
        let (place, evidence) = (step.place, step.entry.reference());
        if let Some(alert) =
            Alert::catalogued(RuleName::InventoryFull, place.site, step.at, evidence)
        {
            self.alert(place.tenant, alert);
        }
    }

    /// Adds a device. If the table is filling up, may evict an expendable device that has long been
    /// unseen. Returns `None` if there is no room; devices without a lasting identity, such as a
    /// random MAC address, have the lower limit `NAMELESS_MAX`.
    pub(super) fn add(
        &mut self,
        entry: &mut Entry,
        place: &Place<'_>,
        (identity, hash): (Identity, Mark),
        at: Timestamp,
    ) -> Option<Known> {
        let is_full = self.tables.devices.len() >= NAMELESS_MAX
            && (self.tables.devices.len() >= DEVICES_MAX || self.is_nameless(&identity));
        let recycles = self.is_recycling() && self.is_nameless(&identity);
        let room = if is_full || recycles { self.make_room() } else { None };
        if is_full && room.is_none() {
            self.core.devices_refused = self.core.devices_refused.saturating_add(1);
            return None;
        }
        Some(self.insert_device(entry, place, (identity, hash), at, room))
    }

    /// Adds a device. `room` is the slot of an evicted device to reuse, if there is one.
    fn insert_device(
        &mut self,
        entry: &mut Entry,
        place: &Place<'_>,
        (identity, hash): (Identity, Mark),
        at: Timestamp,
        room: Option<Slot>,
    ) -> Known {
        let id = DeviceId(entry.mint());
        let mut device = Device::new(id, identity, place.tenant, place, at);
        let origin = Origin::new(place.sensor, at, true);
        device.note_maker(&self.tables.makers, origin);
        let slot = match room {
            Some(slot) => {
                self.scratch.forgotten.extend(self.tables.devices.replace(slot, device));
                slot
            }
            None => self.tables.devices.insert(device),
        };
        let known = Known { slot, router: false };
        self.identities.insert(hash, known);
        known
    }
}
