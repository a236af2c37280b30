//! Follows the open findings of devices, one changed finding at a time.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, FindingId, MintedId, SiteId};
use wardmesh_domain::state::State;
use wardmesh_domain::state::findings::Finding;

use super::OpenFinding;

/// The hash and ID of each row of the findings table when it was last read.
#[derive(Default)]
pub struct FindingCursor {
    rows: Vec<(u64, FindingId)>,
    print: u64,
}

impl FindingCursor {
    /// The findings of any tenant that were added, changed or removed since the last call. Some may repeat.
    pub fn advance(&mut self, state: &State) -> Vec<FindingId> {
        let (mut changed, mut count) = (Vec::new(), 0);
        if std::mem::replace(&mut self.print, state.findings_print()) == self.print {
            return changed;
        }
        for (hash, finding) in state.hashed_findings() {
            match self.rows.get_mut(count) {
                Some(known) if known.0 == hash => {}
                Some(known) => {
                    changed.extend([std::mem::replace(known, (hash, finding.id)).1, finding.id])
                }
                None => {
                    self.rows.push((hash, finding.id));
                    changed.push(finding.id);
                }
            }
            count += 1;
        }
        changed.extend(self.rows.drain(count..).map(|(_, id)| id));
        changed
    }
}

/// The open findings of each device, as callers with one scope see them.
#[derive(Default)]
pub struct DeviceFindings {
    by_device: BTreeMap<(DeviceId, FindingId), Arc<OpenFinding>>,
    by_finding: HashMap<FindingId, (Arc<OpenFinding>, Vec<DeviceId>)>,
}

impl DeviceFindings {
    /// A device's findings, the oldest first.
    pub fn of(&self, device: DeviceId) -> impl Iterator<Item = (FindingId, &Arc<OpenFinding>)> {
        let [first, last] = [0, u128::MAX].map(|id| (device, FindingId(MintedId(id))));
        self.by_device.range(first..=last).map(|((_, id), open)| (*id, open))
    }

    /// Reads a finding again; `None` if it is gone. Adds the devices whose findings differ now to `changed`.
    pub fn update(
        &mut self,
        state: &State,
        sites: Option<&[SiteId]>,
        (id, finding): (FindingId, Option<&Finding>),
        changed: &mut Vec<DeviceId>,
    ) {
        let new = finding.and_then(|finding| {
            let devices = state.open_devices(finding, sites);
            (!devices.is_empty()).then(|| (Arc::new(OpenFinding::of(finding)), devices))
        });
        if new.as_ref() == self.by_finding.get(&id) {
            return;
        }
        let old = self.by_finding.remove(&id);
        for (own, other) in [(&old, &new), (&new, &old)] {
            let Some((open, devices)) = own else { continue };
            let alike = other.as_ref().filter(|(other, _)| other == open);
            let alike = alike.map_or(&[][..], |(_, devices)| devices);
            changed.extend(devices.iter().filter(|device| alike.binary_search(device).is_err()));
        }
        for device in old.iter().flat_map(|(_, devices)| devices) {
            self.by_device.remove(&(*device, id));
        }
        if let Some((open, devices)) = new {
            self.by_device.extend(devices.iter().map(|device| ((*device, id), Arc::clone(&open))));
            self.by_finding.insert(id, (open, devices));
        }
    }
}
