//! The devices whose classification may change although no new value appears, because a known one gains standing.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::time::Duration;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;
use wardmesh_domain::state::inventory::devices::Device;

use super::DeviceKey;

/// Watched devices that one round looks at.
const LOOKS_MAX: usize = 256;

/// A watched device is classified again after this much further traffic.
const STEP: Duration = Duration::from_mins(1);

/// The latest sighting of any of a device's rows. Its merged record may leave some of them out.
pub(super) fn last_sighting(state: &State, device: &Device) -> Timestamp {
    let rows = state.members(&device.tenant, device.id);
    rows.map(|row| row.last_seen).fold(device.last_seen, Timestamp::max)
}

#[derive(Clone, Debug, Default)]
pub(super) struct Watch {
    /// Each with its [`last_sighting`] when it was classified.
    devices: BTreeMap<DeviceKey, Timestamp>,
    /// The last one that the previous round looked at.
    position: Option<DeviceKey>,
}

impl Watch {
    /// Starts or, with `None`, stops watching a device.
    pub(super) fn set(&mut self, key: DeviceKey, last_seen: Option<Timestamp>) {
        match last_seen {
            Some(at) => self.devices.insert(key, at),
            None => self.devices.remove(&key),
        };
    }

    /// Takes those of the next devices that were seen again. Classifying them watches them anew.
    pub(super) fn take_due(&mut self, state: &State) -> Vec<DeviceKey> {
        let from = self.position.take().map_or(Bound::Unbounded, Bound::Excluded);
        let next: Vec<_> = self.devices.range((from, Bound::Unbounded)).take(LOOKS_MAX).collect();
        self.position = next.get(LOOKS_MAX - 1).map(|(key, _)| (*key).clone());
        let is_due = |((tenant, id), classified): &(&DeviceKey, &Timestamp)| {
            let row = state.device(tenant, *id);
            row.is_none_or(|row| last_sighting(state, row).since(**classified) >= STEP)
        };
        let due: Vec<_> = next.into_iter().filter(is_due).map(|(key, _)| key.clone()).collect();
        due.iter().for_each(|key| _ = self.devices.remove(key));
        due
    }
}
