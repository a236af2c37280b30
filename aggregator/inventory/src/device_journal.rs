//! The IDs of changed devices, for the inventory and the classifier.
//!
//! It records nothing before its first reader, and stops again when every reader has fallen too far behind.

use std::collections::VecDeque;

use parking_lot::Mutex;
use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_domain::state::inventory::devices::Device;

/// A reader that has missed more changes rebuilds, which then costs about as much.
const CHANGES_MAX: usize = 1 << 18;

/// The journal of one node, shared by `apply` and its readers.
#[derive(Debug, Default)]
pub struct DeviceJournal(Mutex<Journal>);

impl DeviceJournal {
    /// Records changed devices. Call it before anything can read the new state.
    pub fn touch(&self, devices: &[(TenantId, DeviceId)]) {
        self.0.lock().record(devices.iter().cloned());
    }

    /// Records removed devices.
    pub fn lose(&self, devices: Vec<Device>) {
        self.0.lock().record(devices.into_iter().map(|one| (one.tenant, one.id)));
    }

    /// Advances a cursor and returns the devices that were touched or lost meanwhile; `None` if that is unknown.
    pub fn changes(&self, cursor: &mut Option<u64>) -> Option<Vec<(TenantId, DeviceId)>> {
        self.0.lock().read(cursor)
    }

    /// Records that the state was replaced.
    pub fn reset(&self) {
        self.0.lock().reset();
    }
}

#[derive(Debug, Default)]
struct Journal {
    changes: VecDeque<(TenantId, DeviceId)>,
    /// The sequence number of the first change.
    start: u64,
    /// How far the latest reader has come; `None` while nothing is recorded.
    read: Option<u64>,
}

impl Journal {
    fn record(&mut self, devices: impl Iterator<Item = (TenantId, DeviceId)>) {
        let Some(read) = self.read else { return };
        self.changes.extend(devices);
        let excess = self.changes.len().saturating_sub(CHANGES_MAX);
        self.changes.drain(..excess);
        self.start += excess as u64;
        if read < self.start {
            self.reset();
        }
    }

    /// Stops recording and invalidates every cursor.
    fn reset(&mut self) {
        *self = Self { start: self.start + self.changes.len() as u64 + 1, ..Self::default() };
    }

    /// Advances a cursor and returns the changes that it passed; `None` if some are missing.
    fn read(&mut self, cursor: &mut Option<u64>) -> Option<Vec<(TenantId, DeviceId)>> {
        let end = self.start + self.changes.len() as u64;
        self.read = Some(end);
        let known = cursor.replace(end)?.checked_sub(self.start)?;
        Some(self.changes.iter().skip(known as usize).cloned().collect())
    }
}

#[cfg(test)]
mod tests {
    use wardmesh_common::id::MintedId;

    use super::*;

    #[test]
    fn records_only_while_a_reader_keeps_up() {
        let ids = |count: usize| {
            (0..count as u128).map(|id| (TenantId::default_tenant(), DeviceId(MintedId(id))))
        };
        let (mut journal, mut fast, mut slow) = (Journal::default(), None, None);
        journal.record(ids(5));
        assert_eq!(journal.changes.capacity(), 0);
        assert_eq!((journal.read(&mut fast), journal.read(&mut slow)), (None, None));
        for count in [3, 0, CHANGES_MAX] {
            journal.record(ids(count));
            assert_eq!(journal.read(&mut fast), Some(ids(count).collect()));
        }
        assert_eq!(journal.read(&mut slow), None);
        journal.record(ids(CHANGES_MAX + 1));
        assert_eq!((journal.changes.capacity(), journal.read(&mut fast)), (0, None));
        journal.reset();
        assert_eq!(journal.read(&mut fast), None);
    }
}
