//! `/hunts`: searches of archived and new events for indicators of compromise (IOCs).

use wardmesh_domain::state::Feature;
use wardmesh_domain::state::detection::hunts::{NewSearch, Search};
use wardmesh_model::detection::hunts::{HuntView, NewHunt};

use self::view::with_remarks;
use crate::http::body::Upload;
use crate::http::page::descending;
use crate::routes::detection::hunts::request::{hunt_options, indicators_of};
use crate::routes::detection::hunts::view::{hunt_view, hunt_without_hits};
use crate::routes::prelude::*;

mod request;
mod view;

use crate::query::detection::hunts::Runner;
use request::Indicators;

operations! {
    GET "/api/v1/hunts" => list_hunts: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/hunts" => start_hunt: JUDGE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/hunts/{id}/stop" => stop_hunt: JUDGE, Sites, Page, Seconds, Never, Bearer;
    GET "/api/v1/hunts/{id}" => get_hunt: SEE, Sites, Page, Seconds, Never, Bearer;
}

fn find(state: &View<'_>, id: u64) -> Result<Search, Problem> {
    state.hunt(id).ok_or_else(|| Problem::no_such("hunt", id))
}

/// List IOC hunts
///
/// Sorted newest first.
#[describe(tag = "findings",
    params(FullPageParameters, ReadParameters),
    responses((status = 200, body = List<HuntView>)))]
async fn list_hunts(api: Api, request: ListRequest) -> Reply {
    let state = api.view(&request.asked);
    request.answer(
        &state,
        state.hunts(),
        |hunt| descending(hunt.id),
        |hunt| hunt_without_hits(&state, hunt),
    )
}

/// Get an IOC hunt and its hits
#[describe(tag = "findings",
    params(("id" = u64, Path, description = "Hunt ID."), ReadParameters),
    responses((status = 200, body = HuntView)))]
async fn get_hunt(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let number: u64 = id.parse().map_err(|cause| Problem::parameter("id", cause))?;
    let state = api.view(&asked);
    Ok(fresh.one(state.applied(), hunt_view(&state, &find(&state, number)?)))
}

/// Start a hunt for indicators of compromise (IOCs)
///
/// Searches the archive and any ClickHouse history, in the background. Unless it is a lookup, each
/// matched indicator raises a finding. Returns 409 at apply version 1, and before 6 if an indicator has
/// a port, a confidence, a valid period or another term.
#[describe(tag = "findings", operation_id = "start",
    request_body = NewHunt,
    responses((status = 202, body = HuntView)))]
async fn start_hunt(api: Api, asked: Asked, Upload(bytes): Upload) -> Reply {
    let permit = crate::query::detection::hunts::permit(&api)?;
    let read = aside(move || {
        let request: NewHunt = wardmesh_files::json(&bytes)
            .map_err(|cause| Problem::new(&kinds::INVALID_BODY, format!("{cause}.")))?;
        indicators_of(&request).map(|list| (request, list, permit))
    });
    let (request, Indicators { list, has_terms, remarks }, permit) = read.await??;
    if has_terms && let Some(refusal) = api.view(&asked).needs_feature(Feature::IndicatorTerms) {
        return Err(refusal.into());
    }
    let options = hunt_options(&request, &api.view(&asked), asked.principal.sites.as_deref())?;
    let intent = Intent::StartSearch(NewSearch { options, list });
    let (receipt, id) = api.decide(&asked, reason(&request.reason, false)?, intent).await?;
    decided(receipt, "hunt", id)?;
    api.applied_here(id, WAIT_DEFAULT).await?;

    let hunt = find(&api.view(&asked), id)?;
    let view = with_remarks(hunt_view(&api.view(&asked), &hunt), remarks);
    let list = api.view(&asked).indicators_of(&hunt).into_owned();
    let (runner, scan) = Runner::prepare(&api, &asked.principal, hunt, list).await?;
    tokio::spawn(runner.run(scan, permit));
    Ok(applied_at(id, (StatusCode::ACCEPTED, Json(view)).into_response()))
}

/// Stop watching a hunt's indicators
#[describe(tag = "findings",
    params(("id" = u64, Path, description = "Hunt ID.")),
    responses((status = 200, body = HuntView)))]
async fn stop_hunt(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let id: u64 = id.parse().map_err(|cause| Problem::parameter("id", cause))?;
    let hunt = api.view(&asked).hunt(id);
    if let Some(name) = hunt.as_ref().and_then(|hunt| api.view(&asked).feed_of(hunt)) {
        return Err(Problem::new(
            &kinds::REFUSED,
            format!("Hunt {id} follows the threat feed '{name}'. Remove that connector to end it."),
        ));
    }
    let (receipt, index) = api.decide(&asked, String::new(), Intent::StopWatch(id)).await?;
    decided(receipt, "hunt", id)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    let state = api.view(&asked);
    Ok(applied_at(index, Json(hunt_view(&state, &find(&state, id)?)).into_response()))
}
