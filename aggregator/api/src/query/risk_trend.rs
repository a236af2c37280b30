//! Measures the points of the risk trend, and the counts behind the sites' rates.
//!
//! A site is scored as a caller limited to that site would see it, so its history tells nothing of other sites.
//! The pass builds no search index and scores outside the state's lock.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use wardmesh_analysis::risk::{Assessor, tally};
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::risk_history::{Measurement, RiskTally};
use wardmesh_domain::state::site_rates::SiteCounts;
use wardmesh_domain::state::sites::Site;
use wardmesh_domain::state::work::{Progress, Unit};
use wardmesh_domain::state::{State, Stored};

use super::exposures::{aside, device_within, visible_devices};
use super::view::View;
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
        .filter(|tenant| {
            state
                .needs_upgrade(&Intent::RecordRisk(Vec::new()).into_action(tenant.clone()))
                .is_none()
        })
        .collect()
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
    let (measurement, rates) = aside(move || measure(&reader, &everywhere, &assessors)).await?;
    for intent in [Intent::RecordRates(rates), Intent::RecordRisk(measurement)] {
        let action = intent.into_action(tenant.clone());
        if api.backend.state().needs_upgrade(&action).is_none() {
            api.backend.propose(action).await.map_err(|cause| api.failed(&cause))?;
        }
    }
    Ok(())
}

/// Adds a site's deployed policies and overdue work.
fn add_protection(view: &View<'_>, site: &SiteId, counts: &mut SiteCounts) {
    for policy in view.latest_policies().iter().filter(|one| one.content.target.kind() == "policy")
    {
        let rollouts = view.rollouts(&policy.name);
        let deployed = rollouts
            .iter()
            .filter(|one| one.site == *site)
            .filter_map(|one| one.deployment.as_ref());
        counts.segmented += deployed
            .filter(|one| !one.drifted && one.revision == policy.number)
            .map(|one| one.protected.len() as u64)
            .sum::<u64>();
    }
    let is_open_here =
        |unit: &Unit| unit.progress == Progress::Open && unit.site.as_ref() == Some(site);
    counts.overdue_work = view
        .work_items()
        .filter(|item| item.is_overdue(view.at()) && item.units.iter().any(is_open_here))
        .count() as u64;
}

fn measure(
    api: &Api,
    everywhere: &Principal,
    assessors: &BTreeMap<Option<SiteId>, Assessor>,
) -> (Measurement, Vec<(SiteId, SiteCounts)>) {
    let mut scopes: BTreeMap<_, _> = assessors
        .iter()
        .map(|(site, one)| {
            (site.clone(), (one.scorer(), RiskTally::default(), SiteCounts::default()))
        })
        .collect();
    let mut count = |site: Option<SiteId>, device: &Device| {
        if let Some((scorer, tally, counts)) = scopes.get_mut(&site) {
            scorer.assess(device, None, |risk| {
                tally::add(tally, risk.score());
                if site.is_some() {
                    tally::add_to_site(counts, device, risk);
                }
            });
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
    let rates = scopes.iter().filter_map(|(site, (.., counts))| {
        let (site, mut counts) = (site.clone().filter(|_| counts.devices > 0)?, counts.clone());
        add_protection(&api.view_of(everywhere), &site, &mut counts);
        Some((site, counts))
    });
    let rates = rates.collect();
    (scopes.into_iter().map(|(site, (_, tally, _))| (site, tally)).collect(), rates)
}
