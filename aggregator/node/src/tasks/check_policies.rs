//! The leader task that checks traffic against segmentation policies.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::Handle;
use wardmesh_api::NodeApi;
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::detection::alerts::{AlertKey, Alerts};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::resources::documents::Batch;
use wardmesh_domain::state::resources::segmentation::{Revision, Rollout};
use wardmesh_domain::state::{State, Stored};
use wardmesh_segmentation::monitor::{Watched, withdrawn};
use wardmesh_segmentation::patch::is_affected;
use wardmesh_segmentation::site::{Devices, Site};
use wardmesh_segmentation::traffic::Traffic;
use wardmesh_store::rollups::{Query, Rollups};
use wardmesh_vulnerabilities::exposures::{Catalogue, Matcher};

use super::periodic::{Pace, Round};
use crate::replica::Replica;

/// The shortest pause between rounds.
const PERIOD: Duration = Duration::from_secs(2);

/// The cached traffic is reloaded this often, to reflect retention and flows that were attributed
/// to a device later.
const RELOAD_AFTER: Duration = Duration::from_hours(1);

/// One site's cached traffic. A rollup row that has grown is added again, which inflates the flow
/// and byte totals. That is harmless, because the checks do not read those totals.
#[derive(Default)]
struct Followed {
    traffic: Traffic,
    devices: Devices,
    cursor: u64,
    is_rebuilding: bool,
}

#[derive(Default)]
pub(crate) struct PolicyMonitor {
    followed: BTreeMap<(TenantId, SiteId), Followed>,
    loaded_at: Timestamp,
    /// `State::homes_sum` at that time.
    homes: u64,
}

pub(super) struct CheckPolicies {
    replica: Arc<Replica>,
    rollups: Arc<Rollups>,
    api: NodeApi,
    monitor: PolicyMonitor,
}

impl CheckPolicies {
    pub(super) fn new(replica: Arc<Replica>, rollups: Arc<Rollups>, api: NodeApi) -> Self {
        Self { replica, rollups, api, monitor: PolicyMonitor::default() }
    }
}

impl Round for CheckPolicies {
    const NAME: &str = "policies";
    const PACE: Pace = Pace { idle_factor: 19, min: PERIOD, max: Duration::MAX };

    /// Needs no `roll_back`, because the next round computes any uncommitted command again.
    fn run(&mut self) -> io::Result<Vec<Action>> {
        let catalogue =
            |tenant: &TenantId| Handle::current().block_on(self.api.catalogue(tenant.clone()));
        // Take the monitor, so that a failed scan discards it instead of leaving it incomplete.
        let mut monitor = std::mem::take(&mut self.monitor);
        // Read the live state: a pinned copy could be older than the rollup rows, and lack their
        // devices.
        let actions = monitor.round(|| self.replica.state(), &self.rollups, catalogue)?;
        self.monitor = monitor;
        Ok(actions)
    }
}

impl PolicyMonitor {
    /// Checks each site's traffic against the policies that are monitored or deployed there.
    /// Returns the commands to commit, in order.
    pub(crate) fn round<S: Deref<Target = State>>(
        &mut self,
        state: impl Fn() -> S,
        rollups: &Rollups,
        catalogue: impl Fn(&TenantId) -> io::Result<Arc<Catalogue>>,
    ) -> io::Result<Vec<Action>> {
        let now = state().at();
        let homes = state().homes_sum();
        if now.since(self.loaded_at) >= RELOAD_AFTER || homes != self.homes {
            (self.followed, self.loaded_at, self.homes) = (BTreeMap::new(), now, homes);
        }
        let mut tenants: BTreeSet<_> =
            Revision::all(&state()).map(|row| row.tenant.clone()).collect();
        tenants.extend(Rollout::all(&state()).map(|row| row.tenant.clone()));
        let mut actions = Vec::new();
        for tenant in &tenants {
            actions.extend(
                clearing(withdrawn(&state(), tenant)).map(|one| one.into_action(tenant.clone())),
            );
            let watched = Watched::all(&state(), tenant);
            if watched.is_empty() {
                continue;
            }
            // Compile the advisories lazily, because only a deployed virtual patch needs them.
            let catalogue = LazyCell::new(|| catalogue(tenant));
            let treatments = state().treatments();
            let matcher =
                LazyCell::new(|| catalogue.as_ref().map(|one| Matcher::new(one, &treatments)));
            let is_exposed = |device: &Device, advisory: &str| {
                // If the advisories cannot be loaded, assume that the device is still affected and
                // needs its virtual patch.
                matcher.as_ref().map_or(true, |matcher| is_affected(matcher, device, advisory))
            };
            let ids: Vec<_> = watched.keys().cloned().collect();
            for (site, watched) in Site::read(&state, tenant, &ids).iter().zip(watched.values()) {
                let followed = self.followed.entry((tenant.clone(), site.id.clone())).or_default();
                let query =
                    Query { sites: Some(vec![site.id.clone()]), ..Query::all(tenant.clone()) };
                followed.update(watched.devices(site), &query, rollups, &state)?;
                let mut report = watched.check(site, &followed.traffic, now, &is_exposed);
                report.keep_new(&state(), tenant);
                // While the rollups are incomplete, missing traffic does not prove that a finding's
                // cause has ended.
                if followed.is_rebuilding {
                    report.ended.clear();
                    report.coverage.clear();
                }
                let alerts = report
                    .alerts
                    .into_iter()
                    .map(|alert| Intent::Alerts(Alerts { raise: vec![alert], clear: Vec::new() }));
                let coverage =
                    report.coverage.into_iter().map(|change| Batch::new(None, vec![change]));
                let intents = alerts
                    .chain(clearing(report.ended.into_iter().map(|one| one.key).collect()))
                    .chain(report.drifts.into_iter().map(Intent::ReportDrift))
                    .chain(coverage.map(Intent::WriteDocuments));
                actions.extend(intents.map(|intent| intent.into_action(tenant.clone())));
            }
        }
        Ok(actions)
    }
}

fn clearing(clear: Vec<AlertKey>) -> Option<Intent> {
    (!clear.is_empty()).then(|| Intent::Alerts(Alerts { raise: Vec::new(), clear }))
}

impl Followed {
    /// Adds the rollup rows of `devices` to the cache. For a device of the previous update, reads
    /// only the rows that changed after the cursor. For a new device, reads all rows.
    fn update<S: Deref<Target = State>>(
        &mut self,
        devices: Devices,
        query: &Query,
        rollups: &Rollups,
        state: &impl Fn() -> S,
    ) -> io::Result<()> {
        let mut cursors = Vec::new();
        self.is_rebuilding = false;
        for (some, changed_after) in
            [(&devices & &self.devices, self.cursor), (&devices - &self.devices, 0)]
        {
            if !some.is_empty() {
                let query = Query {
                    devices: Some(some.into_iter().collect()),
                    changed_after,
                    ..query.clone()
                };
                let scanned = rollups.scan(&query, state, |row| self.traffic.add(row))?;
                self.is_rebuilding |= scanned.is_rebuilding;
                cursors.push(if scanned.is_rebuilding { 0 } else { scanned.cursor });
            }
        }
        (self.devices, self.cursor) = (devices, cursors.into_iter().min().unwrap_or(0));
        Ok(())
    }
}
