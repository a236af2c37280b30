//! Findings about full volumes and spools. Nodes and sensors report their own, and a finding stays until the next report.

use wardmesh_common::id::{NodeId, TenantId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::findings::{Cause, Finding};
use crate::correlate::{Shortage, Subject};
use crate::state::inventory::track::Place;
use crate::state::receipt::Receipt;
use crate::state::sensing::sensors::Sensor;
use crate::state::{Entry, State};

/// The health counter of a sensor that waited for room on its volume.
pub(in crate::state) const DISK_FULL_SECONDS: &str = "spool.disk_full_seconds";

/// Events that a sensor's spool refused or lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SpoolLoss {
    /// Their number; 0 if it is not known, as for a damaged spool.
    pub events: u64,
    /// The start of their period.
    pub from: Timestamp,
    /// Its end.
    pub until: Timestamp,
}

impl SpoolLoss {
    fn of(finding: &Finding) -> Option<Self> {
        let member = |name: &str| finding.detail.get(name);
        Some(Self {
            events: member("lost_events")?.parse().ok()?,
            from: member("lost_from")?.parse().ok()?,
            until: member("lost_until")?.parse().ok()?,
        })
    }

    fn detail(self) -> [(&'static str, String); 3] {
        [
            ("lost_events", self.events.to_string()),
            ("lost_from", self.from.to_rfc3339_millis()),
            ("lost_until", self.until.to_rfc3339_millis()),
        ]
    }

    fn joined(self, other: Self) -> Self {
        Self {
            events: self.events.saturating_add(other.events),
            from: self.from.min(other.from),
            until: self.until.max(other.until),
        }
    }

    /// Such as `lost 21638 events from TIME to TIME`.
    pub fn in_words(self) -> String {
        let events = match self.events {
            0 => "events".to_owned(),
            count => wardmesh_common::wording::counted(count, "event"),
        };
        let [from, until] = [self.from, self.until].map(Timestamp::to_rfc3339_millis);
        format!("lost {events} from {from:.19}Z to {until:.19}Z")
    }
}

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
            loss: None,
        };
        self.run_short(entry, &TenantId::default_tenant(), shortage);
        Receipt::Done
    }

    /// The losses of a sensor's spool that nobody has resolved.
    pub fn spool_loss(&self, sensor: &Sensor) -> Option<SpoolLoss> {
        let cause = Cause {
            tenant: sensor.tenant.clone(),
            kind: RuleName::SensorDiskFull.to_string(),
            subject: sensor.id.to_string(),
        };
        self.finding_by_cause(&cause).filter(|one| one.status.is_pending()).and_then(SpoolLoss::of)
    }

    /// A sensor's health event says that it waited for room, or lost events.
    pub(in crate::state) fn spool_ran_short(
        &mut self,
        entry: &mut Entry,
        place: &Place<'_>,
        seconds: u64,
        loss: Option<SpoolLoss>,
    ) {
        let Some(sensor) = self.tables.sensors.get(&place.sensor) else { return };
        let name = sensor.name.clone();
        let loss = self.spool_loss(sensor).into_iter().chain(loss).reduce(SpoolLoss::joined);
        let mut detail = vec![("waited_seconds", seconds.to_string())];
        detail.extend(loss.into_iter().flat_map(SpoolLoss::detail));
        let loss = loss.map(SpoolLoss::in_words);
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
            loss: loss.as_deref(),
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
