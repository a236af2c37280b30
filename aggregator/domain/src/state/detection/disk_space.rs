//! Findings about full volumes. Nodes and sensors report their own, and a finding stays until the next report.

use wardmesh_common::id::{NodeId, TenantId};

use crate::correlate::{Shortage, Subject};
use crate::state::inventory::track::Place;
use crate::state::receipt::Receipt;
use crate::state::{Entry, State};

/// The health counter of a sensor that waited for room on its volume.
pub(in crate::state) const DISK_FULL_SECONDS: &str = "spool.disk_full_seconds";

/// See `Action::ReportNode`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReportNode {
    /// Which node.
    pub node: NodeId,
    /// Its name for people.
    pub name: String,
    /// The folder on the volume.
    pub path: String,
    /// Bytes that are left.
    pub free: u64,
    /// Whether that is enough again.
    pub enough: bool,
    /// Whether it has run short since the last report.
    pub short: bool,
}

impl State {
    pub(in crate::state) fn report_node(
        &mut self,
        entry: &mut Entry,
        report: &ReportNode,
    ) -> Receipt {
        let ReportNode { node, name, path, free, enough, short } = report;
        let detail = [
            ("node", node.to_string()),
            ("path", path.clone()),
            ("free_bytes", free.to_string()),
            ("has_room", enough.to_string()),
        ];
        let shortage = Shortage {
            of_node: true,
            subject: node.to_string(),
            name,
            site: None,
            path: Some(path),
            enough: *enough,
            times: u64::from(*short),
            first_at: entry.at,
            last_at: entry.at,
            evidence: None,
            detail: &detail,
        };
        self.run_short(entry, &TenantId::default_tenant(), shortage);
        Receipt::Done
    }

    /// A sensor's health event says that it waited for room.
    pub(in crate::state) fn spool_ran_short(
        &mut self,
        entry: &mut Entry,
        place: &Place<'_>,
        seconds: u64,
    ) {
        let Some(sensor) = self.tables.sensors.get(&place.sensor) else { return };
        let name = sensor.name.clone();
        let detail = [("waited_seconds", seconds.to_string())];
        let shortage = Shortage {
            of_node: false,
            subject: place.sensor.to_string(),
            name: &name,
            site: Some(place.site),
            path: None,
            enough: true,
            times: 1,
            first_at: entry.at,
            last_at: entry.at,
            evidence: Some(entry.reference()),
            detail: &detail,
        };
        self.run_short(entry, place.tenant, shortage);
    }

    /// Goes on with the finding that there is; without one, only running short makes it.
    fn run_short(&mut self, entry: &mut Entry, tenant: &TenantId, mut shortage: Shortage<'_>) {
        let Some((cause, _)) = self.judged(tenant, &Subject::Volume(shortage.clone())).pop() else {
            return;
        };
        match self.finding_by_cause(&cause) {
            None if shortage.times == 0 => return,
            None => {}
            Some(known) => {
                if shortage.times == 0 {
                    shortage.last_at = known.last_seen;
                }
                shortage.times += known.count;
                shortage.first_at = known.first_seen;
                shortage.evidence = shortage.evidence.or(known.evidence.first().copied());
            }
        }
        let verdicts = self.judged(tenant, &Subject::Volume(shortage));
        self.raise_all(entry, verdicts);
    }
}
