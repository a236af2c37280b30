//! The leader task that checks traffic against segmentation policies.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Deref;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::task::spawn_blocking;
use wardmesh_analysis::exposures::{Catalogues, Matcher};
use wardmesh_analysis::segmentation::monitor::Watched;
use wardmesh_analysis::segmentation::patch::is_affected;
use wardmesh_analysis::segmentation::site::{Devices, Site};
use wardmesh_analysis::segmentation::traffic::Traffic;
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::profiling::Library;
use wardmesh_domain::state::alerts::Alerts;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::segmentation::{Revision, Rollout};
use wardmesh_domain::state::{State, Stored};
use wardmesh_store::rollups::{Query, Rollups};

use super::{LeaderTask, Node};

/// The shortest pause between rounds.
const PERIOD: Duration = Duration::from_secs(2);

/// A pause lasts this many times as long as the round before it, which keeps the task to 5% of a core.
const PAUSE_FACTOR: u32 = 19;

/// The traffic in memory is read afresh this often, to follow retention and late attributions.
const RELOAD_AFTER: Duration = Duration::from_hours(1);

/// One site's traffic. Grown rows are added again, which inflates counts; the checks read only times.
#[derive(Default)]
struct Followed {
    traffic: Traffic,
    devices: Devices,
    cursor: u64,
}

#[derive(Default)]
pub(crate) struct PolicyMonitor {
    followed: BTreeMap<(TenantId, SiteId), Followed>,
    loaded_at: Timestamp,
    catalogues: Catalogues,
}

pub(super) struct CheckPolicies {
    node: Node,
    rollups: Arc<Rollups>,
    monitor: PolicyMonitor,
}

impl CheckPolicies {
    pub(super) fn new(node: Node, rollups: Arc<Rollups>) -> Self {
        Self { node, rollups, monitor: PolicyMonitor::default() }
    }
}

impl LeaderTask for CheckPolicies {
    const FIRST_PAUSE: Duration = PERIOD;

    /// The next round repeats anything that was not committed.
    async fn step(&mut self) -> Duration {
        let (begun, mut monitor) = (Instant::now(), std::mem::take(&mut self.monitor));
        let (replica, rollups) = (Arc::clone(&self.node.replica), Arc::clone(&self.rollups));
        let round = spawn_blocking(move || -> io::Result<_> {
            let actions = monitor.round(|| replica.state(), &rollups, replica.library())?;
            Ok((monitor, actions))
        });
        let actions;
        (self.monitor, actions) =
            round.await.unwrap_or_else(|cause| Err(cause.into())).unwrap_or_else(|cause| {
                tracing::warn!(%cause, "policies were not checked");
                Default::default()
            });
        let pause = PERIOD.max(begun.elapsed() * PAUSE_FACTOR);
        for action in actions {
            if let Err(cause) = self.node.consensus.propose(action).await {
                tracing::debug!(%cause, "policy findings were not committed");
                break;
            }
        }
        pause
    }
}

impl PolicyMonitor {
    /// Checks every watched policy and returns the commands to commit, in order.
    pub(crate) fn round<S: Deref<Target = State>>(
        &mut self,
        state: impl Fn() -> S,
        rollups: &Rollups,
        library: &Library,
    ) -> io::Result<Vec<Action>> {
        let now = state().at();
        if now.since(self.loaded_at) >= RELOAD_AFTER {
            (self.followed, self.loaded_at) = (BTreeMap::new(), now);
        }
        let mut tenants: BTreeSet<_> =
            Revision::all(&state()).map(|row| row.tenant.clone()).collect();
        tenants.extend(Rollout::all(&state()).map(|row| row.tenant.clone()));
        let mut actions = Vec::new();
        for tenant in &tenants {
            let watched = Watched::all(&state(), tenant);
            if watched.is_empty() {
                continue;
            }
            // Only a deployed patch needs the advisories compiled.
            let catalogue = LazyCell::new(|| self.catalogues.current(&state, library, tenant));
            let treatments = state().treatments();
            let matcher = LazyCell::new(|| Matcher::new(&catalogue, &treatments));
            let is_exposed =
                |device: &Device, advisory: &str| is_affected(&matcher, device, advisory);
            let ids: Vec<_> = watched.keys().cloned().collect();
            for (site, watched) in Site::read(&state, tenant, &ids).iter().zip(watched.values()) {
                let followed = self.followed.entry((tenant.clone(), site.id.clone())).or_default();
                let query =
                    Query { sites: Some(vec![site.id.clone()]), ..Query::all(tenant.clone()) };
                followed.update(watched.devices(site), &query, rollups, &state)?;
                let mut report = watched.check(site, &followed.traffic, now, &is_exposed);
                report.keep_new(&state(), tenant);
                let alerts = report
                    .alerts
                    .into_iter()
                    .map(|alert| Intent::Alerts(Alerts { raise: vec![alert], clear: Vec::new() }));
                let intents = alerts.chain(report.drifts.into_iter().map(Intent::ReportDrift));
                actions.extend(intents.map(|intent| intent.into_action(tenant.clone())));
            }
        }
        Ok(actions)
    }
}

impl Followed {
    /// Reads the recent rows of known devices, and all rows of new ones.
    fn update<S: Deref<Target = State>>(
        &mut self,
        devices: Devices,
        query: &Query,
        rollups: &Rollups,
        state: &impl Fn() -> S,
    ) -> io::Result<()> {
        let mut cursors = Vec::new();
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
                cursors.push(if scanned.is_rebuilding { 0 } else { scanned.cursor });
            }
        }
        (self.devices, self.cursor) = (devices, cursors.into_iter().min().unwrap_or(0));
        Ok(())
    }
}
