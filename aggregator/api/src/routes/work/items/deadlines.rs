//! `/work-items/deadlines`: the days for each urgency, and the share of work that met them.

use wardmesh_domain::documents::Deadlines;
use wardmesh_domain::state::resources::documents::{ABSENT, Change};
use wardmesh_model::work::items::{DeadlinesChange, DeadlinesView};

use crate::query::work::items::Timeliness;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/work-items/deadlines" => get_deadlines: SEE, Sites, Page, Seconds, Never, Bearer;
    PATCH "/api/v1/work-items/deadlines" => update_deadlines: LABEL, Tenant, Page, Seconds, Never, Bearer;
}

/// Ten years.
const DAYS_MAX: u16 = 3_650;

fn current(view: &View<'_>, sites: &[SiteId]) -> Result<DeadlinesView, Problem> {
    let Deadlines { now, soon, routine, .. } = view.deadlines()?;
    let Timeliness { met, missed } = Timeliness::of(view, sites);
    let met_percent = (100 * met).checked_div(met + missed);
    Ok(DeadlinesView { now, soon, routine, met, missed, met_percent })
}

/// Get the deadlines by urgency, and the share of work done in time
#[describe(tag = "work",
    params(("site" = Option<Vec<String>>, Query, description = "Count only the units at this site."), ReadParameters),
    responses((status = 200, body = DeadlinesView)))]
async fn get_deadlines(api: Api, asked: Asked) -> Reply {
    let sites = asked.parameters().all_read("site")?;
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let view = api.view(&asked);
    Ok(fresh.one(view.applied(), current(&view, &sites)?))
}

/// Change the deadlines by urgency
///
/// They apply to actions, exposures and new work. Existing work keeps its due date. Returns 409 before apply version 4.
#[describe(tag = "work",
    request_body = DeadlinesChange, responses((status = 200, body = DeadlinesView)))]
async fn update_deadlines(api: Api, asked: Asked, Body(new): Body<DeadlinesChange>) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let stored = api
        .view(&asked)
        .document::<Deadlines>(Deadlines::KEY)?
        .map(|one| (one.value, one.row.revision));
    let (mut deadlines, revision) = stored.unwrap_or((Deadlines::default(), ABSENT));
    deadlines.now = new.now.unwrap_or(deadlines.now);
    deadlines.soon = new.soon.unwrap_or(deadlines.soon);
    deadlines.routine = new.routine.unwrap_or(deadlines.routine);
    for (name, days, least) in [
        ("now", deadlines.now, 1),
        ("soon", deadlines.soon, deadlines.now),
        ("routine", deadlines.routine, deadlines.soon),
    ] {
        if !(least..=DAYS_MAX).contains(&days) {
            let cause = format!(
                "'{name}' is {days} days, and must be from {least} to {DAYS_MAX}: a lower urgency needs at least as long as a higher one"
            );
            return Err(Problem::field(&format!("/{name}"), cause));
        }
    }
    let change = Change::put(Deadlines::KEY, Vec::new(), &deadlines).expecting(revision);
    let intent = asked.principal.write_documents(vec![change]);
    let (receipt, index) = api.decide(&asked, String::new(), intent).await?;
    decided(receipt, "setting", "deadlines")?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(applied_at(index, Json(current(&api.view(&asked), &[])?).into_response()))
}
