//! Measures the points of the risk trend.
//!
//! A site is scored as a caller limited to that site would see it, so its history tells nothing of other sites.
//! The pass builds no search index and scores outside the state's lock.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use wardmesh_analysis::risk::{Assessor, tally};
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::risk_history::{Measurement, RiskTally};
use wardmesh_domain::state::sites::Site;
use wardmesh_domain::state::{State, Stored};

use super::exposures::{aside, device_within, visible_devices};
use crate::Api;
use crate::access::principal::Principal;
use crate::backend::Backend;
use crate::http::problem::Problem;

/// Measures and commits the risk of each tenant that has no measurement in this clock hour.
pub async fn record_due(backend: &Arc<dyn Backend>) {
    let tenants = due(&backend.state());
    for tenant in tenants {
        if let Err(cause) = record(Api::new(Arc::clone(backend)), tenant).await {
            tracing::warn!(?cause, "the risk trend was not recorded; retrying in a minute");
        }
    }
}

fn due(state: &State) -> BTreeSet<TenantId> {
    let hour = |at: Timestamp| at.as_millis() / 3_600_000;
    Site::all(state)
        .filter(|site| site.devices > 0)
        .map(|site| site.tenant.clone())
        .filter(|tenant| state.risk_recorded_at(tenant).map(hour) != Some(hour(state.at())))
        .filter(|tenant| state.needs_upgrade(&action(tenant.clone(), Vec::new())).is_none())
        .collect()
}

fn action(tenant: TenantId, measurement: Measurement) -> Action {
    let (by, reason) = Default::default();
    Action::Decide(Decision { tenant, by, reason, intent: Intent::RecordRisk(measurement) })
}

async fn record(api: Api, tenant: TenantId) -> Result<(), Problem> {
    let everywhere = Principal { tenant: tenant.clone(), ..Principal::anyone() };
    let sites: Vec<_> =
        api.view_of(&everywhere).sites().map(|site| Some(site.id.clone())).collect();
    let mut assessors = BTreeMap::new();
    for site in sites.into_iter().chain([None]) {
        let scoped = Principal { sites: site.clone().map(|site| vec![site]), ..everywhere.clone() };
        assessors.insert(site, api.assessor(&scoped).await?);
        tokio::task::yield_now().await;
    }
    let reader = api.clone();
    let measurement = aside(move || measure(&reader, &everywhere, &assessors)).await?;
    let committed = api.backend.propose(action(tenant, measurement)).await;
    committed.map(drop).map_err(|cause| api.failed(&cause))
}

fn measure(
    api: &Api,
    everywhere: &Principal,
    assessors: &BTreeMap<Option<SiteId>, Assessor>,
) -> Measurement {
    let mut scopes: BTreeMap<_, _> = assessors
        .iter()
        .map(|(site, one)| (site.clone(), (one.scorer(), RiskTally::default())))
        .collect();
    let mut count = |site: Option<SiteId>, device: &Device| {
        if let Some((scorer, tally)) = scopes.get_mut(&site) {
            scorer.assess(device, None, |risk| tally::add(tally, risk.score()));
        }
    };
    for device in visible_devices(api, everywhere) {
        count(None, &device);
        for site in device.sites.iter().map(|presence| &presence.site) {
            if let Some(part) = device_within(api, Arc::clone(&device), std::slice::from_ref(site))
            {
                count(Some(site.clone()), &part);
            }
        }
    }
    scopes.into_iter().map(|(site, (_, tally))| (site, tally)).collect()
}
