//! `unapproved-remote-access`: the remote sessions of medical devices, compared with the vendors' approvals.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::time::Duration;

use wardmesh_common::id::DeviceId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::Feature;
use wardmesh_domain::state::detection::alerts::Alert;
use wardmesh_domain::state::detection::exceptions::vendor_id;
use wardmesh_domain::state::detection::expectations::TARGET;
use wardmesh_domain::state::resources::remote_access::VendorApproval;
use wardmesh_store::rollups::{End, Grain, Query, Row};

use super::Sources;
use super::sending::receiver;
use crate::findings::device_within;
use crate::remote_access::{Sessions, Target, Verdict};

/// Earlier sessions are reviewed again this often, because their devices' classes may have changed.
const REVIEW_EVERY: Duration = Duration::from_mins(5);

#[derive(Clone, Debug, Default)]
pub(super) struct RemoteAccess {
    /// The devices with remote sessions, each with the first day that is reviewed.
    devices: BTreeMap<DeviceId, Timestamp>,
    /// Those with new traffic.
    due: BTreeSet<DeviceId>,
    approvals: Vec<VendorApproval>,
    reviewed: Timestamp,
    /// There were more sessions than could be evaluated.
    pub(super) is_cut: bool,
}

impl RemoteAccess {
    pub(super) fn note(&mut self, row: &Row) {
        if row.behaviour().is_none() && row.remote_tool().is_some() && row.is_established() {
            for id in row.devices() {
                let since = self.devices.entry(id).or_insert(row.from);
                *since = row.from.min(*since);
                self.due.insert(id);
            }
        }
    }

    pub(super) fn alerts(&mut self, sources: &Sources<'_>) -> io::Result<Vec<Alert>> {
        let now = sources.state().at();
        let approvals: Vec<_> = sources.state().vendor_approvals(sources.tenant).cloned().collect();
        if approvals != self.approvals || now.since(self.reviewed) >= REVIEW_EVERY {
            self.due.extend(self.devices.keys());
            (self.approvals, self.reviewed) = (approvals, now);
        }
        let target = |id| Target::of(&*device_within(&sources.state(), sources.tenant, id, None)?);
        let medical: Vec<_> =
            std::mem::take(&mut self.due).into_iter().filter(|id| target(*id).is_some()).collect();
        let Some(since) = medical.iter().filter_map(|id| self.devices.get(id)).min().copied()
        else {
            return Ok(Vec::new());
        };
        let query = Query {
            devices: Some(medical),
            since: Some(since),
            grain: Grain::RemoteAccess,
            ..sources.query()
        };
        let mut sessions = Sessions::default();
        sources.rollups.scan(&query, sources.state, |row| {
            if row.is_established() {
                let mut row = row.clone();
                (row.initiator, row.responder) =
                    (sources.unmerged(row.initiator), sources.unmerged(row.responder));
                sessions.add(&row, target);
            }
        })?;
        self.is_cut |= sessions.is_cut;
        let has_paths = sources.state().has(Feature::Paging);
        let alerts = sessions.finish().filter_map(|session| {
            if let (Verdict::Approved, Some(vendor)) = session.review(&self.approvals) {
                let terms = self.approvals.iter().rfind(|one| {
                    let key = &one.vendor.key;
                    key.name == vendor
                        && key.site.as_ref().is_none_or(|site| *site == session.row.site)
                });
                sources
                    .excuses
                    .note(terms.map(|one| vendor_id(one.index)), session.row.counts.first);
            }
            let mut alert = session.alert(&self.approvals, has_paths, |end| sources.name(end))?;
            let place = (sources.tenant, &session.row.site);
            let target = receiver(&session.row).to_string();
            let act = (alert.key.rule.as_str(), alert.severity);
            let answer = sources.state().expectation(place, act, alert.facts.source, &target);
            alert.set_detail(TARGET, target);
            (!sources.excuses.note(answer, alert.at)).then_some(alert)
        });
        Ok(alerts.collect())
    }
}

impl Sources<'_> {
    /// An end with the device that it had before people merged that into another. Its findings then follow a split.
    fn unmerged(&self, end: End) -> End {
        let state = self.state();
        let has_address =
            |id: &DeviceId| state.device(self.tenant, *id).is_some_and(|row| row.has_ip(end.ip));
        let whole =
            end.device.filter(|id| !has_address(id)).and_then(|id| state.device(self.tenant, id));
        let mut merged = whole.into_iter().flat_map(|whole| state.merged_by_hand(whole));
        let own = merged.find(|(id, parts)| has_address(id) || parts.iter().any(has_address));
        End { device: own.map(|(id, _)| id).or(end.device), ..end }
    }
}
