//! `/exposures`: the devices that advisories match, with the reason, priority and disposition.

use std::collections::BTreeSet;

use axum::extract::{Path, State};
use axum::response::Response;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;
use wardmesh_analysis::exposures::{Matcher, Standing, Survey, Surveyed};
use wardmesh_common::id::{DeviceId, MintedId, SiteId};

use crate::Api;
use crate::backend::Consistency;
use crate::http::choices::ExposureStates;
use crate::http::consistency::ReadParameters;
use crate::http::page::{LIMIT_MAX, List, Page, PageParameters, Paging};
use crate::http::parameters::{Asked, Parameters};
use crate::http::problem::{Problem, ProblemBody};
use crate::query::exposures::aside;

mod equipment;
mod matrix;
mod models;
mod treat;
mod view;

pub(super) use equipment::{EquipmentView, with_equipment};
pub(super) use matrix::{SiteCounts, counts};
pub(super) use models::read_model;
use view::ExposureView;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new()
        .routes(routes!(list))
        .routes(routes!(matrix::matrix))
        .routes(routes!(of_device))
        .routes(routes!(treat::treat))
        .routes(routes!(models::list, models::set))
}

/// Which exposures are asked for: one of each kind that is named must match.
struct Filter {
    sites: Vec<SiteId>,
    advisories: Vec<String>,
    states: Vec<String>,
    seen: Option<bool>,
}

impl Filter {
    fn read(parameters: &Parameters<'_>) -> Result<Self, Problem> {
        let states = parameters.all_of("state", &ExposureStates::words())?;
        Ok(Self {
            seen: parameters.read("seen")?,
            sites: parameters.all_read("site")?,
            advisories: parameters.all("advisory").map(str::to_owned).collect(),
            states: states.into_iter().map(str::to_owned).collect(),
        })
    }

    fn on<'a>(&'a self, survey: &'a Survey) -> impl Fn(&&Surveyed) -> bool {
        let candidates: BTreeSet<u32> =
            self.advisories.iter().flat_map(|id| survey.catalogue.select(id)).collect();
        let is_wanted = Standing::ALL.map(|one| {
            self.states.is_empty() || self.states.iter().any(|state| state == one.as_str())
        });
        move |one| {
            is_wanted[one.standing as usize]
                && (self.advisories.is_empty()
                    || candidates.contains(&one.advisory)
                        && self.advisories.iter().any(|id| survey.concerns(one, id)))
                && (self.sites.is_empty()
                    || self.sites.iter().any(|site| survey.sites(one).contains(site)))
                && self.seen.is_none_or(|seen| seen == one.is_seen())
        }
    }
}

/// An exposure's place in the ranking: its score, the device, and the advisory's place in the catalogue.
fn key(one: &Surveyed) -> Vec<u8> {
    let (score, device) = (one.score.0.to_be_bytes(), one.device.0.0.to_be_bytes());
    [&score[..], &device, &one.advisory.to_be_bytes()].concat()
}

fn read_key(key: &[u8]) -> Option<(u16, DeviceId, u32)> {
    let (score, rest) = key.split_first_chunk::<2>()?;
    let (device, advisory) = rest.split_first_chunk::<16>()?;
    let device = DeviceId(MintedId(u128::from_be_bytes(*device)));
    Some((u16::from_be_bytes(*score), device, u32::from_be_bytes(advisory.try_into().ok()?)))
}

/// List exposures
///
/// Sorted by descending exposure priority. Includes CMMS entries that no sensor has seen.
#[utoipa::path(get, path = "/exposures", tag = "advisories",
    operation_id = "list_exposures",
    params(
        ("site" = Option<Vec<String>>, Query, description = "Filter by site."),
        ("advisory" = Option<Vec<String>>, Query, description = "Filter by advisory ID or CVE."),
        ("seen" = Option<bool>, Query, description = "Filter by whether a sensor has seen the equipment."),
        ("state" = inline(Option<Vec<ExposureStates>>), Query,
            description = "Filter by exposure status."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<ExposureView>),
        (status = "default", body = ProblemBody, content_type = "application/problem+json")))]
async fn list(State(api): State<Api>, asked: Asked) -> Result<Response, Problem> {
    let parameters = asked.list(&["site", "advisory", "state", "seen"])?;
    let filter = Filter::read(&parameters)?;
    let paging = Paging::read(&asked, &parameters)?;
    let after = paging.after(read_key)?;
    let fresh = api.freshen(&parameters, Consistency::Leader).await?;
    let survey = api.survey(&asked).await?;
    let (treatments, meta) = {
        let state = api.view(&asked);
        (state.treatments(), fresh.meta(&state))
    };
    let (principal, limit) = (asked.principal.clone(), paging.limit);
    let page = aside(move || {
        let mut wanted = survey.ranked(after).filter(filter.on(&survey));
        let rows: Vec<Surveyed> = wanted.by_ref().take(limit).copied().collect();
        let matcher = Matcher::new(&survey.catalogue, &treatments);
        // An exposure that has ended since the survey is left out.
        let views = rows.iter().filter_map(|one| {
            let advisory = &survey.catalogue.advisory(one.advisory as usize)?.notice.id;
            with_equipment(&api, &principal, &survey, one.device, |equipment| {
                ExposureView::find(
                    &matcher.assess_equipment(&principal.tenant, equipment),
                    advisory,
                )
            })?
        });
        (views.collect::<Vec<_>>(), rows.last().filter(|_| wanted.next().is_some()).map(key))
    });
    let (views, last) = page.await?;
    Ok(fresh.list(&asked, views, paging.page(last, None, None), meta))
}

/// List a device's exposures
///
/// Sorted by descending exposure priority.
#[utoipa::path(get, path = "/devices/{id}/exposures", tag = "devices",
    operation_id = "of_device",
    params(("id" = String, Path, description = "Device ID."), ReadParameters),
    responses((status = 200, body = List<ExposureView>),
        (status = "default", body = ProblemBody, content_type = "application/problem+json")))]
async fn of_device(
    State(api): State<Api>,
    Path(id): Path<String>,
    asked: Asked,
) -> Result<Response, Problem> {
    let fresh = api.freshen(&asked.read(&[])?, Consistency::Leader).await?;
    let catalogue = api.catalogue(&asked.principal).await?;
    let id = api.resolve_device(&asked, &id).await?;
    let (device, treatments, meta) = {
        let state = api.view(&asked);
        (super::devices::find(&state, id)?.into_owned(), state.treatments(), fresh.meta(&state))
    };
    let views =
        aside(move || ExposureView::ranked(&Matcher::new(&catalogue, &treatments).assess(&device)))
            .await?;
    Ok(fresh.list(&asked, views, Page { next: None, limit: LIMIT_MAX }, meta))
}
