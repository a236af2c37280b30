//! The mirror port (SPAN) faults that each sensor has recently reported. Since apply version 6.

use std::time::Duration;

use wardmesh_common::doctor::mirror::{Kind, MirrorFault};
use wardmesh_common::id::SensorId;
use wardmesh_common::time::Timestamp;

use crate::state::State;
use crate::state::sensing::sensors::Sensor;
use crate::state::storage::record::{coded, record};
use crate::state::storage::table::Entity;

/// How long a report stays current. A sensor repeats its report of a fault every minute, so two
/// missed reports mean that the fault has ended.
const CURRENT_FOR: Duration = Duration::from_secs(150);

/// Maximum number of stored reports per sensor: twice the most that a sensor sends at once.
const REPORTS_MAX: usize = 256;

#[derive(Clone, Debug, PartialEq, Eq)]
struct Report {
    /// The leader's time when the report was applied.
    at: Timestamp,
    fault: MirrorFault,
}

impl Report {
    /// Whether `now` is within [`CURRENT_FOR`] of the report, before or after it: the clock may
    /// have been set back since the report.
    fn is_current(&self, now: Timestamp) -> bool {
        now.since(self.at).max(self.at.since(now)) < CURRENT_FOR
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::state) struct Mirror {
    sensor: SensorId,
    reports: Vec<Report>,
}

coded!(Kind);
record!(MirrorFault { kind, network, hosts, host_count, permille });
record!(Report { at, fault });
record!(Mirror { sensor, reports });

impl Entity for Mirror {
    type Key = SensorId;
    const KIND: u8 = 222;

    fn key(&self) -> SensorId {
        self.sensor
    }
}

impl State {
    pub(in crate::state) fn note_mirror_fault(
        &mut self,
        sensor: SensorId,
        fault: MirrorFault,
        at: Timestamp,
    ) {
        let is_kept = |report: &Report| {
            report.is_current(at)
                && (report.fault.kind, &report.fault.network) != (fault.kind, &fault.network)
        };
        if self.tables.mirrors.get(&sensor).is_none() {
            self.tables.mirrors.insert(Mirror { sensor, reports: Vec::new() });
        }
        let Some(mirror) = self.tables.mirrors.get_mut(&sensor) else { return };
        mirror.reports.retain(is_kept);
        if mirror.reports.len() < REPORTS_MAX {
            mirror.reports.push(Report { at, fault });
        }
    }

    /// The faults of a sensor's mirror port as of its latest batch. Omits packet loss of up to
    /// twice the sensor's own drop rate, because those drops can explain it.
    #[must_use]
    pub fn mirror_faults(&self, sensor: &Sensor) -> Vec<MirrorFault> {
        let reports = self.tables.mirrors.get(&sensor.id).into_iter().flat_map(|row| &row.reports);
        let current =
            reports.filter(|one| sensor.last_received.is_some_and(|at| one.is_current(at)));
        let mut faults = Vec::from_iter(current.map(|report| report.fault.clone()));
        let drops = faults.iter().find(|fault| fault.kind == Kind::Drops);
        let dropped = drops.map_or(0, |fault| fault.permille);
        faults.retain(|fault| fault.kind != Kind::Loss || fault.permille > 2 * dropped);
        faults.sort_by(|one, other| (one.kind, &one.network).cmp(&(other.kind, &other.network)));
        faults
    }
}
