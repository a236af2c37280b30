//! `GET /exposures/matrix`: each advisory with its matching devices at each site.

use std::collections::BTreeMap;

use axum::extract::State;
use axum::response::Response;
use serde::Serialize;
use utoipa::ToSchema;
use wardmesh_analysis::exposures::{Counts, Standing, Survey, Surveyed};

use crate::Api;
use crate::backend::Consistency;
use crate::http::consistency::ReadParameters;
use crate::http::page::{List, PageParameters, Paging};
use crate::http::parameters::Asked;
use crate::http::problem::{Problem, ProblemBody};

/// Devices at one site, by how they stand to an advisory; those without any are left out.
pub(in crate::routes) type SiteCounts = BTreeMap<String, BTreeMap<&'static str, u32>>;

/// An advisory with counts of matching devices.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct MatrixRow {
    /// Advisory ID.
    advisory: String,
    /// Advisory title.
    title: String,
    /// The advisory's CVEs that are known exploited, according to the latest imported KEV
    /// catalogue.
    known_exploited: Vec<String>,
    /// Highest priority among the advisory's exposures, from 0 to 1,000.
    score: u16,
    /// Device counts by site and exposure status: `{"north": {"affected": 3}}`. Listed equipment
    /// without a site is under `(no site)`.
    #[schema(value_type = BTreeMap<String, BTreeMap<String, u32>>)]
    sites: SiteCounts,
}

/// The devices that an advisory means, by site and state.
pub(in crate::routes) fn counts(survey: &Survey, advisory: u32) -> SiteCounts {
    let named = |counts: &Counts| {
        let all = Standing::ALL.iter().zip(counts).filter(|(_, count)| **count > 0);
        all.map(|(standing, count)| (standing.as_str(), *count)).collect()
    };
    let sites = survey.at_sites(advisory).map(|(site, counts)| (site.to_string(), named(counts)));
    sites
        .chain(survey.without_site(advisory).map(|counts| ("(no site)".to_owned(), named(counts))))
        .collect()
}

fn row(survey: &Survey, most_urgent: &Surveyed) -> Option<MatrixRow> {
    let known = survey.catalogue().advisory(most_urgent.advisory as usize)?;
    Some(MatrixRow {
        advisory: known.notice.id.clone(),
        title: known.notice.title.clone(),
        known_exploited: known.exploited.clone(),
        score: most_urgent.score.0,
        sites: counts(survey, most_urgent.advisory),
    })
}

/// Count exposures by advisory and site
///
/// Lists advisories that match at least one device, sorted by descending priority.
#[utoipa::path(get, path = "/exposures/matrix", tag = "advisories",
    operation_id = "matrix",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<MatrixRow>),
        (status = "default", body = ProblemBody, content_type = "application/problem+json")))]
pub(super) async fn matrix(State(api): State<Api>, asked: Asked) -> Result<Response, Problem> {
    let parameters = asked.list(&[])?;
    let paging = Paging::read(&asked, &parameters)?;
    let after = paging.after(|key| Some(str::from_utf8(key).ok()?.to_owned()))?;
    let fresh = api.freshen(&parameters, Consistency::Leader).await?;
    let survey = api.survey(&asked).await?;
    let all = survey.advisories();
    let id = |one: &Surveyed| {
        let known = survey.catalogue().advisory(one.advisory as usize);
        known.map(|known| known.notice.id.clone()).unwrap_or_default()
    };
    // What has moved in the ranking since may come twice.
    let from = after.map_or(0, |after| {
        all.iter().position(|one| id(one) == after).map_or(0, |place| place + 1)
    });
    let page = all.get(from..).unwrap_or_default();
    let (page, rest) = page.split_at(page.len().min(paging.limit));
    let last = page.last().filter(|_| !rest.is_empty());
    let last = last.map(|one| id(one).into_bytes());
    let rows = page.iter().filter_map(|one| row(&survey, one)).collect();
    let meta = fresh.meta(&api.view(&asked));
    Ok(fresh.list(&asked, rows, paging.page(last, None, None), meta))
}
