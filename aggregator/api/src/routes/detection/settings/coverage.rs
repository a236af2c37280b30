//! `GET /detection/coverage`: which behaviours can be detected at each site.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use wardmesh_detection::behaviours::coverage::{RECENT, Seen, Sight};
use wardmesh_model::detection::settings::BehaviourCoverage;
use wardmesh_store::rollups::{Grain, Query};

use crate::access::principal::Principal;
use crate::query::Error;
use crate::query::requester::Requester;
use crate::routes::prelude::*;

/// The default `max_age`.
const REUSED_FOR: Duration = Duration::from_mins(10);

operations! {
    GET "/api/v1/detection/coverage" => list_detection_coverage: SEE, Sites, Page, Seconds, List, Bearer;
}

type SeenBySite = BTreeMap<SiteId, Seen>;

/// Reads the week before each site's latest event.
async fn scan(
    api: Api,
    principal: Principal,
    sites: Vec<(SiteId, Option<Timestamp>)>,
) -> Result<SeenBySite, Error> {
    let mut all = SeenBySite::new();
    for (site, last) in sites {
        let since = last.map(|last| last.minus(RECENT));
        let query = Query {
            sites: Some(vec![site.clone()]),
            since,
            grain: Grain::Day,
            ..Query::all(principal.tenant.clone())
        };
        let (api, principal) = (api.clone(), principal.clone());
        let seen = aside(move || {
            let mut seen = Seen::default();
            api.scan_traffic(&principal, query, |_| true, |row, _| seen.add(row)).map(|_| seen)
        });
        all.insert(site, seen.await??);
    }
    Ok(all)
}

/// The traffic at all of the tenant's sites. Every scope reads the same scan, so one that is prepared serves all.
async fn seen_by_site(api: &Api, asked: &Asked) -> Result<Arc<SeenBySite>, Problem> {
    let everywhere = Principal::system(asked.principal.tenant.clone());
    let sites: Vec<_> = {
        let view = api.view_of(&everywhere);
        let active = view.sites().filter(|site| !view.retired_sites().any(|id| *id == site.id));
        active.map(|site| (site.id.clone(), site.last_event)).collect()
    };
    let key = format!("coverage {:?}", Vec::from_iter(sites.iter().map(|(site, _)| site)));
    // The console's default waits for the visitor's latest write, which changes no traffic.
    let parameters = asked.parameters();
    let max_age = parameters.span("max_age")?.unwrap_or(REUSED_FOR);
    let tolerant = asked.tolerating(max_age, parameters.read("min_index")?.unwrap_or(0));
    let requester = Requester { principal: everywhere.clone(), ..tolerant };
    Ok(api.reuse(&requester, &key, scan(api.clone(), everywhere, sites)).await?)
}

/// List detection coverage
///
/// Each behaviour of an intrusion is watched, still being learned or not visible at a site.
#[describe(tag = "findings",
    params(("site" = Option<String>, Query, description = "Filter by site."), FullPageParameters, ReadParameters),
    responses((status = 200, body = List<BehaviourCoverage>)))]
async fn list_detection_coverage(api: Api, request: ListRequest) -> Reply {
    let parameters = request.asked.parameters();
    let wanted = parameters.read::<SiteId>("site")?;
    let retired: Vec<_> = api.view(&request.asked).retired_sites().cloned().collect();
    let is_wanted = |site: &SiteId| {
        !retired.contains(site) && wanted.as_ref().is_none_or(|wanted| wanted == site)
    };
    let fault = match api.backend.rollups() {
        None => Some("traffic rollups are turned off: set rollups.days above 0"),
        Some(rollups) if rollups.is_rebuilding() => Some("the traffic rollups are being rebuilt"),
        Some(_) if api.view(&request.asked).apply_version() < 3 => {
            Some("the cluster's upgrade is not finished")
        }
        Some(_) => None,
    };
    let seen = match fault {
        None => seen_by_site(&api, &request.asked).await?,
        Some(_) => Arc::default(),
    };
    let (state, nothing, mut rows) = (api.view(&request.asked), Seen::default(), Vec::new());
    for site in state.sites().filter(|site| is_wanted(&site.id)) {
        let sight = Sight {
            seen: seen.get(&site.id).unwrap_or(&nothing),
            sensors: state
                .sensors()
                .filter(|sensor| sensor.site == site.id && sensor.revoked_at.is_none())
                .collect(),
            fault,
            learning_until: api.learning_until(&state, site),
        };
        rows.extend((0_u8..).zip(sight.coverage()).map(|(number, one)| {
            let view = BehaviourCoverage {
                site: site.id.clone(),
                behaviour: one.behaviour.to_owned(),
                rule: one.rule.to_owned(),
                tactic: one.tactic.to_owned(),
                state: one.state,
                reason: one.reason,
            };
            ([site.id.as_str().as_bytes(), &[0, number]].concat(), view)
        }));
    }
    rows.sort_by(|(one, _), (other, _)| one.cmp(other));
    request.answer(&state, rows.into_iter(), |(key, _)| key.clone(), |(_, view)| view.clone())
}
