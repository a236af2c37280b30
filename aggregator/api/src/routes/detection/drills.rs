//! `/drills`: timed exercises for staff.

use axum::http::header;
use wardmesh_detection::drills::{self, Exercise};
use wardmesh_domain::state::resources::drills::{Drill, DrillAnswer, DrillStart};
use wardmesh_model::choices::Exercises;
use wardmesh_model::detection::drills::{
    DrillDetail, DrillExercise, DrillSummary, NewDrill, NewDrillAnswer,
};

use crate::http::choices::not_among;
use crate::http::page::{Paging, descending};
use crate::routes::detection::drills::view::{drill_detail, drill_exercise, drill_summary};
use crate::routes::prelude::*;

mod view;

operations! {
    GET "/api/v1/drills" => list_drills: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/drills" => start_drill: SEE, Sites, Page, Seconds, Never, Bearer;
    GET "/api/v1/drills/exercises" => list_drill_exercises: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/drills/{id}" => get_drill: SEE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/drills/{id}/answers" => answer_drill: SEE, Sites, Page, Seconds, Never, Bearer;
}

fn validate_new_drill_answer(
    request: &NewDrillAnswer,
    view: &View<'_>,
    id: &str,
) -> Result<DrillAnswer, Problem> {
    let (drill, exercise) = find(view, id)?;
    if !view.is_participant(drill) {
        return Err(Problem::new(&kinds::FORBIDDEN, "Only the participant can answer a drill."));
    }
    let step = request.step.wrapping_sub(1);
    let script = exercise.steps.get(usize::from(step)).ok_or_else(|| {
        Problem::field("/step", format!("'step' must be from 1 to {}", exercise.steps.len()))
    })?;
    let letters: Vec<_> = script.lettered().map(|(letter, _)| letter).collect();
    let letters: Vec<_> = letters.iter().map(String::as_str).collect();
    let choice = letters.iter().position(|letter| *letter == request.choice);
    let choice =
        choice.ok_or_else(|| Problem::field("/choice", not_among(&request.choice, &letters)))?;
    Ok(DrillAnswer { drill: drill.id, step, choice: choice as u8 })
}

fn with_exercise(drill: &Drill) -> Option<(&Drill, &'static Exercise)> {
    Some((drill, drills::named(&drill.start.exercise)?))
}

fn find<'a>(view: &'a View<'_>, id: &str) -> Result<(&'a Drill, &'static Exercise), Problem> {
    let number = id.parse().ok();
    let drill = view.drills().find(|drill| Some(drill.id) == number).and_then(with_exercise);
    drill.ok_or_else(|| Problem::no_such("drill", format!("{id:.80}")))
}

fn detail(view: &View<'_>, id: &str) -> Result<DrillDetail, Problem> {
    find(view, id)
        .map(|(drill, exercise)| drill_detail(drill, exercise, view.is_participant(drill)))
}

/// List the exercises
#[describe(tag = "drills",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<DrillExercise>)))]
async fn list_drill_exercises(api: Api, asked: Asked) -> Reply {
    let paging = Paging::read(&asked)?;
    let fresh = api.freshen(&asked, Consistency::Local).await?;
    let all = (0_u64..).zip(drills::all());
    let taken =
        paging.take(all, |(position, _)| position.to_be_bytes(), |(_, one)| drill_exercise(one))?;
    Ok(fresh.list(
        &asked,
        taken.items,
        paging.page(taken.last, None, None),
        fresh.meta(&api.view(&asked)),
    ))
}

/// List drills
///
/// Newest first. Auditors and administrators also see other participants within their site scope.
/// The latest 200 drills of a participant and 20,000 of a tenant are kept.
#[describe(tag = "drills",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<DrillSummary>)))]
async fn list_drills(api: Api, request: ListRequest) -> Reply {
    let view = api.view(&request.asked);
    let drills = view.drills().filter_map(with_exercise);
    request.answer(
        &view,
        drills,
        |(drill, _)| descending(drill.id),
        |(drill, exercise)| drill_summary(drill, exercise),
    )
}

/// Start a drill
///
/// A drill creates no device, finding, audit entry or notification.
#[describe(tag = "drills",
    request_body = NewDrill,
    responses((status = 201, body = DrillDetail)))]
async fn start_drill(api: Api, asked: Asked, Body(NewDrill { exercise }): Body<NewDrill>) -> Reply {
    if drills::named(&exercise).is_none() {
        return Err(Problem::field("/exercise", not_among(&exercise, &Exercises::words())));
    }
    let start = DrillStart { exercise, sites: asked.principal.sites.clone().unwrap_or_default() };
    let (receipt, index) = api.decide(&asked, String::new(), Intent::StartDrill(start)).await?;
    decided(receipt, "drill", index)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    let drill = detail(&api.view(&asked), &index.to_string())?;
    let location = [(header::LOCATION, format!("/api/v1/drills/{index}"))];
    Ok(applied_at(index, (StatusCode::CREATED, location, Json(drill)).into_response()))
}

/// Get a drill's current step, or its debrief
#[describe(tag = "drills",
    params(("id" = String, Path, description = "Drill ID."), ReadParameters),
    responses((status = 200, body = DrillDetail)))]
async fn get_drill(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let view = api.view(&asked);
    Ok(fresh.one(view.applied(), detail(&view, &id)?))
}

/// Answer a step of a drill
///
/// Steps are answered in order. An answer can be repeated but not changed.
#[describe(tag = "drills",
    params(("id" = String, Path, description = "Drill ID.")),
    request_body = NewDrillAnswer,
    responses((status = 200, body = DrillDetail)))]
async fn answer_drill(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(new): Body<NewDrillAnswer>,
) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let answer = validate_new_drill_answer(&new, &api.view(&asked), &id)?;
    let (receipt, index) = api.decide(&asked, String::new(), Intent::DrillAnswer(answer)).await?;
    decided(receipt, "drill", &id)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    let drill = detail(&api.view(&asked), &id)?;
    Ok(applied_at(index, Json(drill).into_response()))
}
