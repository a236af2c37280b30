//! Withdraws a finding that would not have been raised, had its hosts had their classes in time.

use std::collections::BTreeMap;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey};
use wardmesh_domain::state::detection::findings::{Finding, Severity};
use wardmesh_store::rollups::{DAY, floor};

use super::Fleet;
use super::case::Case;
use super::history::History;
use super::roles::Role;
use super::weighing::Verdict;
use crate::findings::traffic;

/// The member of `detail` that names the ends whose use was unknown.
pub(super) const UNCLASSIFIED: &str = "unclassified";
const ENDS: [&str; 2] = ["source", "target"];

/// A host at a site, and a UTC day.
type Examination = (DeviceId, SiteId, Timestamp);

/// An open finding, one of whose hosts has got a role since.
#[derive(Clone, Debug)]
pub(super) struct Outdated {
    key: AlertKey,
    examination: Examination,
    classified: DeviceId,
}

impl Outdated {
    pub(super) fn of(state: &State, finding: &Finding) -> Option<Self> {
        let ends = finding.detail.get(UNCLASSIFIED)?;
        let actor = state.whole_of(*finding.devices.first()?);
        let target =
            traffic(state, finding).peer.and_then(|peer| Some(state.whole_of(peer.device?)));
        let hosts =
            ENDS.into_iter().zip([Some(actor), target]).filter(|(end, _)| ends.contains(end));
        let classified = hosts.filter_map(|(_, id)| id).find(|id| {
            let device = state.shown_device(&finding.cause.tenant, *id);
            device.is_some_and(|device| Role::of(&device) != Role::Other)
        })?;
        let key = AlertKey::of(finding)?;
        let day = floor(finding.last_seen, DAY);
        let examination = (actor, key.site.clone()?, day);
        // One examination covers two days.
        (finding.first_seen >= day.minus(DAY)).then_some(Self { key, examination, classified })
    }
}

/// The outdated findings, each with its examination until that has run.
#[derive(Clone, Debug, Default)]
pub(super) struct LateClasses(BTreeMap<AlertKey, Option<Examination>>);

impl LateClasses {
    /// The outdated findings of an examination that it has not raised again.
    pub(super) fn withdrawn(&mut self, history: &History, raised: &[Alert]) -> Vec<AlertKey> {
        let is_own = |(id, site, day): &mut Examination| {
            (*id, &*site, *day) == (history.id, &history.site, history.day)
        };
        let own =
            self.0.iter_mut().filter_map(|(key, due)| due.take_if(is_own).map(|_| key.clone()));
        own.filter(|key| !raised.iter().any(|one| one.key == *key && one.severity > Severity::Low))
            .collect()
    }
}

impl Fleet {
    pub(super) fn review_outdated(&mut self) {
        for Outdated { key, examination, classified } in &self.baseline.disputes.outdated {
            self.late_classes.0.entry(key.clone()).or_insert_with(|| {
                self.hosts.forget(*classified);
                self.due.insert(examination.clone());
                Some(examination.clone())
            });
        }
    }
}

impl Case<'_> {
    pub(super) fn mark_unclassified(&self, alert: &mut Alert, verdict: &Verdict<'_>) {
        let hosts = [Some(self.host), self.responder(verdict.deed.used).map(|(host, _)| host)];
        let unknown = ENDS
            .into_iter()
            .zip(hosts)
            .filter(|(_, host)| host.is_some_and(|one| one.role == Role::Other));
        let ends = Vec::from_iter(unknown.map(|(end, _)| end)).join(" and ");
        if alert.severity > Severity::Low && !ends.is_empty() {
            alert.set_detail(UNCLASSIFIED, ends);
        }
    }
}
