//! `/changes`: the latest changes of labels and findings, and their undoing.

use wardmesh_common::wording::counted;
use wardmesh_domain::state::detection::findings::Status;
use wardmesh_domain::state::detection::undo::Undoable;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_inventory::summary::display_name;
use wardmesh_model::work::changes::ChangeView;

use crate::http::page::descending;
use crate::http::permits::{LABEL, Permit, Reach};
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/changes" => list_changes: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/changes/{id}" => get_change: SEE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/changes/{id}/undo" => undo_change: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

fn summary(view: &View<'_>, change: &Undoable) -> String {
    if let Some(first) = change.findings.first() {
        let findings = counted(change.findings.len() as u64, "finding");
        let moved = change.findings.iter().find(|one| one.before.0 != one.after.0);
        return match moved.map(|one| one.after.0) {
            Some(Status::Resolved) => format!("Resolved {findings}"),
            Some(Status::Open) => format!("Reopened {findings}"),
            Some(Status::Ack) => format!("Acknowledged {findings}"),
            Some(Status::Suppressed) => format!("Suppressed {findings}"),
            Some(_) => format!("Started work on {findings}"),
            None if first.after.1.is_empty() => format!("Unassigned {findings}"),
            None => format!("Assigned {findings} to {}", first.after.1),
        };
    }
    let values: std::collections::BTreeMap<_, _> =
        change.labels.iter().map(|one| (one.field, &one.after)).collect();
    let values = values.into_iter().map(|(field, value)| {
        let name = match field {
            Field::Platform => "operating system".to_owned(),
            Field::Software => "firmware".to_owned(),
            field => field.to_string().replace('_', " "),
        };
        if value.is_empty() { format!("removed {name}") } else { format!("{name} = {value}") }
    });
    let devices: Vec<_> = change
        .labels
        .chunk_by(|one, next| one.device == next.device)
        .map(|own| own[0].device)
        .collect();
    let only = devices.first().filter(|_| devices.len() == 1).and_then(|id| view.device(*id));
    let subject = only
        .map_or_else(|| counted(devices.len() as u64, "device"), |device| display_name(&device));
    format!("Labelled {subject}: {}", values.collect::<Vec<_>>().join(", "))
}

fn change_view(view: &View<'_>, change: &Undoable) -> ChangeView {
    let (undone, kept) = (change.kept.is_some(), change.kept.unwrap_or(0));
    ChangeView {
        id: change.number,
        summary: summary(view, change),
        by: change.by.clone(),
        at: time(change.at),
        undone,
        kept,
    }
}

/// The change, and whether it is one of labels.
fn find(api: &Api, asked: &Asked, id: &str) -> Result<(ChangeView, bool), Problem> {
    let (view, number) = (
        api.view(asked),
        id.parse::<u64>()
            .map_err(|_| Problem::parameter("id", "must be the number of a change"))?,
    );
    let change = view
        .undoables()
        .find(|change| change.number == number)
        .ok_or_else(|| Problem::no_such("change", number))?;
    Ok((change_view(&view, change), change.findings.is_empty()))
}

/// List the changes that can be undone
///
/// The latest 500 changes of labels and findings, newest first.
#[describe(tag = "work",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<ChangeView>)))]
async fn list_changes(api: Api, request: ListRequest) -> Reply {
    let view = api.view(&request.asked);
    request.answer(
        &view,
        view.undoables(),
        |change| descending(change.number),
        |change| change_view(&view, change),
    )
}

/// Get a change
#[describe(tag = "work",
    params(("id" = String, Path, description = "Number of the change."), ReadParameters),
    responses((status = 200, body = ChangeView)))]
async fn get_change(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let (change, _) = find(&api, &asked, &id)?;
    Ok(fresh.one(api.view(&asked).applied(), change))
}

/// Undo a change
///
/// Restores the labels, statuses and assignees that it replaced, except those that were changed again. Notes stay.
#[describe(tag = "work",
    params(("id" = String, Path, description = "Number of the change.")),
    responses((status = 200, body = ChangeView)))]
async fn undo_change(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let (change, has_labels) = find(&api, &asked, &id)?;
    if has_labels {
        Permit { need: LABEL, reach: Reach::Sites }.check(&asked.principal)?;
    }
    let intent = Intent::Undo((change.id, asked.principal.sites.clone().unwrap_or_default()));
    let (receipt, index) = api.decide(&asked, change.summary, intent).await?;
    decided(receipt, "change", &id)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(applied_at(index, Json(find(&api, &asked, &id)?.0).into_response()))
}
