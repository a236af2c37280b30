//! `/exposures`: the devices that advisories match, with the reason, priority and disposition.

use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_model::envelope::Page;
use wardmesh_model::vulnerabilities::exposures::ExposureView;
use wardmesh_vulnerabilities::exposures::{Cursor, Matcher, Selection, Standing, Surveyed};

use crate::http::choices::{ExposureStates, Groupings};
use crate::http::page::LIMIT_MAX;
use crate::routes::prelude::*;
use crate::routes::vulnerabilities::exposures::view::{ranked_exposure, selected_exposure};

mod coverage;
pub(crate) mod equipment;
mod matrix;
mod models;
mod software;
mod treat;
mod view;

pub(crate) use coverage::coverage;
pub(super) use equipment::with_equipment;
pub(super) use matrix::counts;
pub(super) use models::read_model;

operations! {
    GET "/api/v1/devices/{id}/exposures" => of_device: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/exposures" => list_exposures: SEE, Sites, Page, Seconds, List, Bearer;
    + matrix, models, software, treat
}

fn is_folded(parameters: &Parameters<'_>) -> Result<bool, Problem> {
    Ok(!parameters.all_of("group", &Groupings::words())?.is_empty())
}

async fn selection(
    api: &Api,
    asked: &Asked,
    parameters: &Parameters<'_>,
) -> Result<Selection, Problem> {
    let states = parameters.all_of("state", &ExposureStates::words())?;
    let mut selection = Selection {
        sites: parameters.all_read("site")?,
        devices: Vec::new(),
        seen: parameters.read("seen")?,
        advisories: parameters.all("advisory").map(str::to_owned).collect(),
        states: Standing::ALL.into_iter().filter(|one| states.contains(&one.as_str())).collect(),
        software: parameters.all("software").map(|name| name.trim().to_owned()).collect(),
        is_folded: is_folded(parameters)?,
    };
    for name in parameters.all("device").collect::<Vec<_>>() {
        selection.devices.push(match api.resolve_any_device(asked, name).await {
            Ok(found) => found.equipment().id(),
            // An entry that was removed has no exposures.
            Err(error) => Unseen::parse_reference(name).ok_or(error)?,
        });
    }
    Ok(selection)
}

/// List exposures
///
/// Sorted by descending exposure priority, then severity. Includes CMMS entries that no sensor has
/// seen, unless they are retired. `meta.coverage` counts the devices that could not be checked.
#[describe(tag = "advisories",
    params(
        ("site" = Option<Vec<String>>, Query, description = "Filter by site."),
        ("advisory" = Option<Vec<String>>, Query, description = "Filter by advisory ID or CVE."),
        ("device" = Option<Vec<String>>, Query, description = "Filter by device, or by the `asset_` ID of a CMMS entry."),
        ("software" = Option<Vec<String>>, Query, description = "Filter by the name of a software, with or without its version."),
        ("group" = inline(Option<Groupings>), Query, description = "One row for each device and software with five or more CVEs, and none for a CVE that an advisory's row has."),
        ("seen" = Option<bool>, Query, description = "Filter by whether a sensor has seen the equipment."),
        ("state" = inline(Option<Vec<ExposureStates>>), Query,
            description = "Filter by exposure status."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<ExposureView>)))]
async fn list_exposures(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let after = paging.after(Cursor::from_bytes)?;
    let selection = selection(&api, &asked, &parameters).await?;
    let survey = api.survey(&asked).await?;
    let (treatments, meta) = {
        let state = api.view(&asked);
        (state.treatments(), fresh.meta(&state))
    };
    let deadlines = api.view(&asked).deadlines()?;
    let (principal, limit) = (asked.principal.clone(), paging.limit);
    let page = aside(move || {
        let mut wanted = survey.select(&selection, after);
        let rows: Vec<Surveyed> = wanted.by_ref().take(limit).collect();
        let matcher = Matcher::new(&survey.catalogue, &treatments);
        // An exposure that has ended since the survey is left out.
        let views = rows.iter().filter_map(|one| {
            with_equipment(&api, &principal, &survey, one.device, |equipment| {
                let assessed = matcher.assess_equipment(&principal.tenant, equipment);
                selected_exposure(
                    &assessed,
                    &assessed.exposure(one.advisory)?,
                    &selection,
                    deadlines,
                )
            })?
        });
        let last =
            rows.last().filter(|_| wanted.next().is_some()).map(|one| Cursor::of(one).to_bytes());
        (views.collect::<Vec<_>>(), last, coverage(&api, &principal, &survey, &selection))
    });
    let (views, last, coverage) = page.await?;
    Ok(fresh.list(&asked, views, paging.page(last, None, None), meta.covering(coverage)))
}

/// List a device's exposures
///
/// Sorted by descending exposure priority.
#[describe(tag = "devices",
    params(("id" = String, Path, description = "Device ID."),
        ("group" = inline(Option<Groupings>), Query, description = "One row for each software with five or more CVEs."),
        ReadParameters),
    responses((status = 200, body = List<ExposureView>)))]
async fn of_device(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let selection = Selection { is_folded: is_folded(&parameters)?, ..Selection::default() };
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let catalogue = api.catalogue(&asked).await?;
    let found = api.resolve_any_device(&asked, &id).await?;
    let treatments = api.view(&asked).treatments();
    let meta = fresh.meta(&api.view(&asked));
    let deadlines = api.view(&asked).deadlines()?;
    let principal = asked.principal.clone();
    let listed = aside(move || {
        let matcher = Matcher::new(&catalogue, &treatments);
        let assessed = matcher.assess_equipment(&principal.tenant, found.equipment());
        (
            ranked_exposure(&assessed, &selection, deadlines),
            coverage::of_equipment(&api, &principal, &assessed),
        )
    });
    let (views, coverage) = listed.await?;
    Ok(fresh.list(&asked, views, Page { next: None, limit: LIMIT_MAX }, meta.covering(coverage)))
}
