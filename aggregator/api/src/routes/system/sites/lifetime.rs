//! End dates, retirement and reopening of sites.

use wardmesh_common::time::span;
use wardmesh_domain::state::detection::undo::DEVICES_MAX;
use wardmesh_domain::state::inventory::evidence::{Field, Lifecycle};
use wardmesh_model::system::sites::{Equipment, SiteEndDate, SiteReason, SiteRetirement, SiteView};

use crate::query::requester::Requester;
use crate::routes::prelude::*;
use crate::routes::system::sites::site_view;

operations! {
    PUT "/api/v1/sites/{id}/end-date" => set_site_end_date: RUN, Tenant, Page, Seconds, Never, Bearer;
    POST "/api/v1/sites/{id}/retire" => retire_site: RUN, Tenant, Page, Seconds, Never, Bearer;
    POST "/api/v1/sites/{id}/reopen" => reopen_site: RUN, Tenant, Page, Seconds, Never, Bearer;
}

/// Reads an end date. A past one is refused, because a mistyped year would revoke the site's sensors.
pub(super) fn end_date(text: &str, now: Timestamp) -> Result<Timestamp, Problem> {
    let day = format!("{text}T23:59:59Z").parse().ok();
    let relative = || span(text.trim_start_matches('+')).map(|span| now.plus(span));
    let fault = match day.or_else(|| text.parse().ok()).or_else(relative) {
        Some(at) if at > now => return Ok(at),
        Some(_) => "is in the past: use 'wardmesh sites retire' to retire a site now",
        None => "is not a date (2027-03-31), an RFC 3339 time or a duration (30d)",
    };
    Err(Problem::field("/ends_at", format!("'{text:.80}' {fault}")))
}

/// Set or clear the date on which a site is retired
#[describe(tag = "sites",
    params(("id" = String, Path, description = "Site ID.")),
    request_body = SiteEndDate,
    responses((status = 200, body = SiteView)))]
async fn set_site_end_date(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(body): Body<SiteEndDate>,
) -> Reply {
    let now = api.view(&asked).at();
    let ends_at = body.ends_at.map(|text| end_date(&text, now)).transpose()?;
    change(&api, asked, (&id, &body.reason), |site| Intent::SetSiteEnd((site, ends_at))).await
}

/// Retire a site
///
/// Revokes its sensors and enrolment tokens. Devices that no other site has seen leave the current figures. Their history stays.
#[describe(tag = "sites",
    params(("id" = String, Path, description = "Site ID.")),
    request_body = SiteRetirement,
    responses((status = 200, body = SiteView)))]
async fn retire_site(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(body): Body<SiteRetirement>,
) -> Reply {
    let site: SiteId = id.parse().map_err(|_| Problem::no_such("site", &id))?;
    let devices = match body.equipment == Equipment::Retired {
        true => equipment_of(&api, &asked, site).await?,
        false => Vec::new(),
    };
    let (labelling, why) = (Requester::new(asked.principal.clone()), reason(&body.reason, false)?);
    // The site goes first, so that a refusal labels nothing.
    let answer = change(&api, asked, (&id, &body.reason), Intent::RetireSite).await?;
    for part in devices.chunks(DEVICES_MAX) {
        let labels = vec![(Field::Lifecycle, Lifecycle::Retired.as_str().to_owned())];
        let (receipt, index) =
            api.decide(&labelling, why.clone(), Intent::LabelMany((part.to_vec(), labels))).await?;
        decided(receipt, "device", part[0])?;
        api.applied_here(index, WAIT_DEFAULT).await?;
    }
    Ok(answer)
}

/// The devices that no site in operation, other than this one, has seen.
async fn equipment_of(api: &Api, asked: &Asked, site: SiteId) -> Result<Vec<DeviceId>, Problem> {
    let (reader, principal) = (api.clone(), asked.principal.clone());
    let devices = crate::query::aside(move || {
        let state = reader.pinned(&principal);
        let retired: Vec<_> = state.retired_sites().chain([&site]).collect();
        let all = state.devices(None).filter_map(|row| row.device);
        let left = all.filter(|one| {
            one.is_at(&site) && one.sites.iter().all(|here| retired.contains(&&here.site))
        });
        left.map(|one| one.id).collect::<Vec<_>>()
    });
    Ok(devices.await?)
}

/// Reopen a retired site
///
/// Clears its end date. Revoked sensors stay revoked: enrol them again.
#[describe(tag = "sites",
    params(("id" = String, Path, description = "Site ID.")),
    request_body = SiteReason,
    responses((status = 200, body = SiteView)))]
async fn reopen_site(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(body): Body<SiteReason>,
) -> Reply {
    change(&api, asked, (&id, &body.reason), Intent::ReopenSite).await
}

async fn change(
    api: &Api,
    asked: Asked,
    (id, why): (&str, &str),
    intent: impl FnOnce(SiteId) -> Intent,
) -> Reply {
    let site: SiteId = id.parse().map_err(|_| Problem::no_such("site", id))?;
    let (receipt, index) = api.decide(&asked, reason(why, false)?, intent(site.clone())).await?;
    decided(receipt, "site", id)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let id = id.to_owned();
    let node = api.clone();
    api.read_pinned(asked, move |state, _| {
        let row =
            state.sites().find(|row| row.id == site).ok_or_else(|| Problem::no_such("site", id))?;
        let health = node.watch(state, fresh.now(state)).health(&site);
        let devices = state.devices_by_site().get(&site).copied().unwrap_or_default();
        Ok(fresh.one(index, site_view(state, row, health, devices)))
    })
    .await
}
