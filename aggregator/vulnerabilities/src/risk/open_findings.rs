//! Follows the open findings of devices, one changed finding at a time.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, FindingId, MintedId, SiteId};
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::findings::Finding;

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

/// An open finding and its sorted devices.
type Affected = (Arc<OpenFinding>, Vec<DeviceId>);

/// The open findings of each device, as callers with one scope see them.
#[derive(Default)]
pub struct DeviceFindings {
    by_device: BTreeMap<(DeviceId, FindingId), Arc<OpenFinding>>,
    by_finding: HashMap<FindingId, Affected>,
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
        for (device, _) in difference(old.as_ref(), new.as_ref()) {
            self.by_device.remove(&(device, id));
            changed.push(device);
        }
        for (device, open) in difference(new.as_ref(), old.as_ref()) {
            self.by_device.insert((device, id), Arc::clone(open));
            changed.push(device);
        }
        self.by_finding.extend(new.map(|new| (id, new)));
    }
}

/// The devices of `own` for which `other` is not the same open finding.
fn difference<'a>(
    own: Option<&'a Affected>,
    other: Option<&'a Affected>,
) -> impl Iterator<Item = (DeviceId, &'a Arc<OpenFinding>)> {
    own.into_iter().flat_map(move |(open, devices)| {
        let same = other.filter(|(other, _)| other == open);
        let mut same = same.map_or(&[][..], |(_, devices)| devices).iter().peekable();
        devices.iter().filter_map(move |device| {
            while same.next_if(|one| *one < device).is_some() {}
            (same.peek() != Some(&device)).then_some((*device, open))
        })
    })
}

#[cfg(test)]
mod tests {
    use wardmesh_domain::state::detection::findings::Severity::{Critical, High};

    use super::*;

    #[test]
    fn only_devices_whose_finding_changed_differ() {
        let affected = |severity, ids: &[u128]| {
            let open = OpenFinding { rule: "host-scan".to_owned(), severity };
            (Arc::new(open), ids.iter().map(|id| DeviceId(MintedId(*id))).collect())
        };
        let own = affected(High, &[2, 5, 6, 9]);
        for (other, expected) in [
            (None, &[2, 5, 6, 9][..]),
            (Some(affected(High, &[2, 5, 6, 9])), &[]),
            (Some(affected(High, &[1, 3, 4, 5, 6, 7])), &[2, 9]),
            (Some(affected(Critical, &[2, 5, 6, 9])), &[2, 5, 6, 9]),
        ] {
            let found = difference(Some(&own), other.as_ref()).map(|(device, _)| device.0.0);
            assert_eq!(Vec::from_iter(found), expected, "{other:?}");
        }
    }
}
