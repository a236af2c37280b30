//! Measures the points of the risk trend, and the counts behind the sites' rates.
//!
//! A site is scored as a caller limited to that site would see it, so its history tells nothing of other sites.
//! The pass reads pins and builds no search index, which a leader without readers does not keep.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::work::{Progress, Unit};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::resources::risk_history::{Measurement, RiskTally};
use wardmesh_domain::state::resources::site_rates::SiteCounts;
use wardmesh_domain::state::sensing::sites::Site;
use wardmesh_domain::state::{State, Stored};
use wardmesh_vulnerabilities::exposures::Catalogue;
use wardmesh_vulnerabilities::risk::tally;

use crate::access::principal::Principal;
use crate::long_reads::{device_within, visible_devices};
use crate::requester::Requester;
use crate::view::View;
use crate::{Error, QueryApi, aside};

/// Measures and commits the risk of each tenant that has no measurement in this clock hour, and the figures of a day that has ended.
pub async fn record_due(api: &QueryApi) {
    let tenants = due(&api.backend.state());
    for tenant in tenants {
        if let Err(cause) = record(api, tenant).await {
            tracing::warn!(?cause, "the risk trend was not recorded; retrying in a minute");
        }
    }
    let tenants: BTreeSet<_> =
        crate::inserted(Site::all(&api.backend.state()).map(|site| site.tenant.clone()));
    for tenant in tenants.into_iter().filter(|_| api.has_people()) {
        if let Err(cause) = crate::work::figures::history::record_due(api, tenant).await {
            tracing::warn!(?cause, "yesterday's figures were not recorded; retrying in a minute");
        }
    }
}

fn due(state: &State) -> BTreeSet<TenantId> {
    let hour = |at: Timestamp| at.as_millis() / 3_600_000;
    Site::all(state)
        .filter(|site| site.devices > 0)
        .map(|site| site.tenant.clone())
        .filter(|tenant| {
            state.risk_recorded_at(tenant).map(hour) != Some(hour(state.times().later()))
        })
        .filter(|tenant| {
            state
                .needs_upgrade(&Intent::RecordRisk(Vec::new()).into_action(tenant.clone()))
                .is_none()
        })
        .collect()
}

async fn record(api: &QueryApi, tenant: TenantId) -> Result<(), Error> {
    let everywhere = Requester::new(Principal::system(tenant.clone()));
    let (reader, catalogue) = (api.clone(), api.catalogue(&everywhere).await?);
    let (measurement, rates) =
        aside(move || measure(&reader, &everywhere.principal, &catalogue)).await?;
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
    let own = view.protections().into_iter().filter(|one| one.is_allow_list && one.site == *site);
    counts.segmented += BTreeSet::from_iter(own.flat_map(|one| one.devices)).len() as u64;
    let is_open_here =
        |unit: &Unit| unit.progress == Progress::Open && unit.site.as_ref() == Some(site);
    counts.overdue_work = view
        .work_items()
        .filter(|item| item.is_overdue(view.at()) && item.units.iter().any(is_open_here))
        .count() as u64;
}

fn measure(
    api: &QueryApi,
    everywhere: &Principal,
    catalogue: &Arc<Catalogue>,
) -> (Measurement, Vec<(SiteId, SiteCounts)>) {
    let (pins, sites) = (
        api.pins(),
        Vec::from_iter(api.view_of(everywhere).sites().map(|site| Some(site.id.clone()))),
    );
    let assessor = |site: Option<SiteId>| {
        let scoped = Principal { sites: site.clone().map(|site| vec![site]), ..everywhere.clone() };
        let view = api.view_at(pins(), &scoped);
        (site, view.assessor(Arc::clone(catalogue), view.open_findings_by_device()))
    };
    let assessors: BTreeMap<_, _> = crate::inserted(sites.into_iter().chain([None]).map(assessor));
    let mut scopes: BTreeMap<_, _> = crate::inserted(assessors.iter().map(|(site, one)| {
        (site.clone(), (one.scorer(), RiskTally::default(), SiteCounts::default()))
    }));
    let mut count = |site: Option<SiteId>, device: &Device| {
        if let Some((scorer, tally, counts)) = scopes.get_mut(&site) {
            scorer.assess(device, None, |risk| {
                tally::add(tally, risk.score());
                if site.is_some() && !risk.assessed.is_retired {
                    tally::add_to_site(counts, device, risk);
                }
            });
        }
    };
    for device in visible_devices(api, everywhere) {
        count(None, &device);
        for site in device.present_sites() {
            if let Some(part) = device_within(api, Arc::clone(&device), std::slice::from_ref(site))
            {
                count(Some(site.clone()), &part);
            }
        }
    }
    let rates = scopes.iter().filter_map(|(site, (.., counts))| {
        let (site, mut counts) = (site.clone().filter(|_| counts.devices > 0)?, counts.clone());
        add_protection(&api.view_at(pins(), everywhere), &site, &mut counts);
        Some((site, counts))
    });
    let rates = rates.collect();
    (scopes.into_iter().map(|(site, (_, tally, _))| (site, tally)).collect(), rates)
}
