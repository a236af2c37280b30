//! `POST /work-items` and `PATCH /work-items/{id}`.

use std::time::Duration;

use wardmesh_domain::state::detection::findings::NOTE_LENGTH_MAX;
use wardmesh_domain::state::detection::work::{Edit, Origin};
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_model::members::Change;
use wardmesh_model::work::items::{NewWorkItem, WorkUpdate, WorkView};

use super::{find, number};
use crate::http::body::web_link;
use crate::query::format::deadline;
use crate::query::propose::{label, text};
use crate::query::work::items::{CreatedWork, WorkRequest, selection};
use crate::routes::prelude::*;

const DAY: Duration = Duration::from_hours(24);

operations! {
    POST "/api/v1/work-items" => create_work: JUDGE, Sites, Page, Seconds, Never, Bearer;
    PATCH "/api/v1/work-items/{id}" => update_work: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

fn due(text: &str, now: Timestamp) -> Result<Timestamp, Problem> {
    let (text, read) = (text.trim(), deadline(text, now));
    let cause = || {
        format!(
            "'{text:.80}' is not a date such as 2027-01-31 or a span such as 14d, within ten years"
        )
    };
    read.filter(|at: &Timestamp| at.since(now).max(now.since(*at)) < DAY * 3_660)
        .ok_or_else(|| Problem::field("/due", cause()))
}

fn unit_id(text: &str) -> Result<DeviceId, Problem> {
    Unseen::parse_any_id(text)
        .map_err(|_| Problem::field("/done", format!("'{text:.80}' is not the ID of a unit")))
}

fn read_work_update(update: WorkUpdate, now: Timestamp) -> Result<Edit, Problem> {
    let line = |member, change: Change<String>| {
        change.map(|text| label(member, text.as_deref())).transpose()
    };
    let ticket_url = web_link("/ticket_url", update.ticket_url)?;
    let closes = match update.status.as_deref() {
        None => None,
        Some(word @ ("closed" | "open")) => Some(word == "closed"),
        Some(_) => return Err(Problem::field("/status", "must be closed or open")),
    };
    if let Some(id) = update.done.iter().find(|id| update.reopen.contains(id)) {
        return Err(Problem::field(
            "/reopen",
            format!("'{id:.80}' cannot be marked done and reopened at once"),
        ));
    }
    let units =
        update.done.iter().map(|id| (id, true)).chain(update.reopen.iter().map(|id| (id, false)));
    Ok(Edit {
        title: line("/title", update.title.map(Some))?.filter(|title| !title.is_empty()),
        owner: line("/owner", update.owner)?,
        due: update.due.map(|text| due(&text, now)).transpose()?,
        ticket: line("/ticket", update.ticket)?,
        ticket_url,
        note: text("/note", update.note.map(Some), NOTE_LENGTH_MAX)?
            .filter(|note| !note.trim().is_empty()),
        closes,
        units: units
            .map(|(id, is_done)| Ok((unit_id(id)?, is_done)))
            .collect::<Result<_, Problem>>()?,
    })
}

/// Create a work item
///
/// Its units are the equipment that needs the work, including what appears later. Returns 409 before apply version 3.
#[describe(tag = "work",
    request_body = NewWorkItem,
    responses((status = 201, body = WorkView)))]
async fn create_work(api: Api, asked: Asked, Body(new): Body<NewWorkItem>) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let selected = selection::units(&api, &asked, &new.devices, new.filter.as_deref()).await?;
    let subjects = [
        (
            Origin::Remedy,
            selected
                .as_deref()
                .map(|units| selection::subject(units, new.title.as_deref()))
                .transpose()?,
        ),
        (Origin::Advisory, new.advisory),
        (Origin::Recall, new.recall),
        (Origin::Remedy, new.remedy),
        (Origin::Finding, new.finding),
    ];
    let subjects: Vec<_> = subjects
        .into_iter()
        .filter_map(|(origin, subject)| Some((origin, subject?.trim().to_owned())))
        .collect();
    let Ok([(origin, subject)]) = <[_; 1]>::try_from(subjects) else {
        return Err(Problem::new(
            &kinds::INVALID_BODY,
            "Exactly one of 'advisory', 'recall', 'remedy', 'finding', 'devices' and 'filter' is required.",
        ));
    };
    let fixed_version = label("/fixed_version", new.fixed_version.as_deref())?;
    let update = WorkUpdate {
        title: new.title,
        owner: new.owner.map(Some),
        due: new.due,
        ticket: new.ticket.map(Some),
        ticket_url: new.ticket_url.map(Some),
        note: new.note,
        ..WorkUpdate::default()
    };
    let edit = read_work_update(update, api.view(&asked).at())?;
    let request = WorkRequest { origin, subject, selected, sites: new.sites, fixed_version, edit };
    let CreatedWork { number, index } = api.create_work(&asked, request).await?;
    Ok(applied_at(
        index,
        (StatusCode::CREATED, Json(find(&api, &asked, number).await?)).into_response(),
    ))
}

/// Update or close a work item, or mark its units
#[describe(tag = "work",
    params(("id" = String, Path, description = "Number of the work item.")),
    request_body = WorkUpdate,
    responses((status = 200, body = WorkView)))]
async fn update_work(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(update): Body<WorkUpdate>,
) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let number = number(&id)?;
    let edit = read_work_update(update, api.view(&asked).at())?;
    let index = api.change_work(&asked, number, edit).await?;
    Ok(applied_at(index, Json(find(&api, &asked, number).await?).into_response()))
}
