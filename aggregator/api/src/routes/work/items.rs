//! `/work-items`: work items and their units.

use std::borrow::Cow;

use wardmesh_domain::state::detection::work::{Origin, Progress, Task, WorkItem};
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_model::work::items::{ActionWork, WorkKind, WorkNote, WorkStatus, WorkView};
use wardmesh_query::work::items::progress::SELECTION_PREFIX;

use crate::http::choices::WorkStatuses;
use crate::http::page::Taken;
use crate::query::format::given;
use crate::query::work::items;
use crate::query::work::tickets::Subject;
use crate::routes::prelude::*;

mod acceptances;
mod change;
mod deadlines;
mod tickets;
mod units;

operations! {
    GET "/api/v1/work-items" => list_work: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/work-items/{id}" => get_work: SEE, Sites, Page, Seconds, Never, Bearer;
    + acceptances, change, deadlines, tickets, units
}

pub(crate) fn action_work(view: &View<'_>, item: &WorkItem) -> ActionWork {
    let (done, total) = item.tally();
    ActionWork {
        id: item.number,
        status: status(item, view.at()),
        owner: given(&item.owner),
        owner_name: view.owner_name(&item.owner),
        due: time(item.due),
        total,
        done,
    }
}

fn status(item: &WorkItem, now: Timestamp) -> WorkStatus {
    match item.closed_at {
        Some(_) => WorkStatus::Closed,
        None if item.is_overdue(now) => WorkStatus::Overdue,
        None => WorkStatus::Open,
    }
}

/// An item whose urgency is still to be found. That takes long, and so is done outside the state's lock.
struct Unrated {
    view: WorkView,
    /// `None` if it is closed.
    task: Option<Task>,
}

fn unrated(view: &View<'_>, item: &WorkItem, read_only: bool) -> Unrated {
    let task = item.closed_at.is_none().then(|| item.task.clone());
    Unrated { view: work_view(view, item, read_only), task }
}

fn work_view(view: &View<'_>, item: &WorkItem, read_only: bool) -> WorkView {
    let now = view.at();
    let ((done, total), task) = (item.tally(), &item.task);
    WorkView {
        id: item.number,
        title: item.title.clone(),
        kind: match task.origin {
            _ if task.subject.starts_with(SELECTION_PREFIX) => WorkKind::Selection,
            Origin::Advisory => WorkKind::Advisory,
            Origin::Recall => WorkKind::Recall,
            Origin::Remedy => WorkKind::Remedy,
            Origin::Finding => WorkKind::Finding,
        },
        subject: task.subject.clone(),
        sites: task.sites.to_vec(),
        open_sites: item
            .units
            .iter()
            .filter(|unit| unit.progress == Progress::Open)
            .filter_map(|unit| unit.site.as_ref())
            .cloned()
            .collect(),
        severity: task.severity,
        urgency: None,
        status: status(item, now),
        owner: given(&item.owner),
        owner_name: view.owner_name(&item.owner),
        due: time(item.due),
        ticket: given(&item.ticket),
        ticket_url: given(&item.ticket_url),
        tickets: view.tickets(Subject::Work(item.number)),
        fixed_version: given(&task.fixed_version),
        total,
        done,
        confirmed: item.count(Progress::Fixed),
        deferred: item.count(Progress::Deferred),
        untracked: item.untracked,
        notes: item
            .notes
            .iter()
            .map(|one| WorkNote { at: time(one.at), by: one.by.clone(), text: one.text.clone() })
            .collect(),
        created_at: time(item.created.0),
        created_by: item.created.1.clone(),
        closed_at: time_of(item.closed_at),
        read_only,
    }
}

fn number(id: &str) -> Result<u64, Problem> {
    id.trim_start_matches("work-")
        .parse()
        .map_err(|_| Problem::parameter("id", "must be the number of a work item"))
}

async fn with_urgencies(
    api: &Api,
    asked: &Asked,
    mut items: Vec<Unrated>,
) -> Result<Vec<WorkView>, Problem> {
    let open =
        items.iter_mut().filter_map(|item| Some((item.task.take()?, &mut item.view.urgency)));
    let (tasks, members): (Vec<_>, Vec<_>) = open.unzip();
    for (member, urgency) in members.into_iter().zip(api.urgencies(asked, &tasks).await?) {
        *member = urgency;
    }
    Ok(items.into_iter().map(|item| item.view).collect())
}

async fn find(api: &Api, asked: &Asked, number: u64) -> Result<WorkView, Problem> {
    let item = {
        let view = api.view(asked);
        let item = view.work_item(number).ok_or_else(|| Problem::no_such("work item", number))?;
        unrated(&view, &item, matches!(item, Cow::Owned(_)))
    };
    Ok(with_urgencies(api, asked, vec![item]).await?.remove(0))
}

/// List work items
///
/// Open items by due date, then closed ones, the newest first. `status=open` includes overdue items.
#[describe(tag = "work",
    params(("status" = inline(Option<Vec<WorkStatuses>>), Query, description = "Filter by status."),
        ("owner" = Option<Vec<String>>, Query, description = "Filter by owner, or `none`."),
        ("site" = Option<Vec<String>>, Query, description = "Only items with units at this site. The counts and `status` then cover those units."),
        ("subject" = Option<Vec<String>>, Query, description = "Filter by advisory, recall, finding or remedy."),
        ("device" = Option<Vec<String>>, Query, description = "Filter by the device ID of a unit."),
        ("q" = Option<String>, Query, description = "Search the title, subject and ticket."),
        ("filter" = Option<Vec<String>>, Query, description = "Terms of `/lists/work-units`. An item passes if one of its devices passes them all."),
        ("tz" = Option<String>, Query, description = "IANA time zone of the filter. Defaults to UTC."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<WorkView>)))]
async fn list_work(api: Api, request: ListRequest) -> Reply {
    let Taken { items, last } = page_of(&api, &request).await?;
    let ListRequest { asked, paging, fresh } = &request;
    let items = with_urgencies(&api, asked, items).await?;
    Ok(fresh.list(asked, items, paging.page(last, None, None), fresh.meta(&api.view(asked))))
}

async fn page_of(api: &Api, request: &ListRequest) -> Result<Taken<Unrated>, Problem> {
    let parameters = request.asked.parameters();
    let (statuses, sites) = (
        parameters.all_of("status", &WorkStatuses::words())?,
        parameters.all_read::<SiteId>("site")?,
    );
    let devices = parameters.all("device").map(Unseen::parse_any_id).collect::<Result<Vec<_>, _>>();
    let devices = devices.map_err(|cause| Problem::parameter("device", cause))?;
    let text = parameters.one("q")?.unwrap_or_default().trim().to_lowercase();
    let among = api.work_passing(&request.asked, &parameters).await?;
    let view = api.view(&request.asked);
    let passes = |name, value: &str| {
        parameters.all(name).next().is_none()
            || parameters.all(name).any(|one| one.trim().eq_ignore_ascii_case(value))
    };
    let wanted = view.work_items().filter(|item| {
        let is_here = items::is_at(item, &sites);
        let has_status = |word: &&str| match *word {
            "overdue" => item.is_overdue(view.at()) && items::is_left_at(item, &sites),
            word => item.closed_at.is_some() == (word == "closed"),
        };
        is_here
            && among.as_ref().is_none_or(|numbers| numbers.contains(&item.number))
            && (statuses.is_empty() || statuses.iter().any(has_status))
            && passes("owner", if item.owner.is_empty() { "none" } else { &item.owner })
            && passes("subject", &item.task.subject)
            && (devices.is_empty() || devices.iter().any(|id| item.unit(*id).is_some()))
            && [&item.title, &item.task.subject, &item.ticket]
                .iter()
                .any(|own| own.to_lowercase().contains(&text))
    });
    let key = |item: &WorkItem| {
        [
            item.closed_at.map_or(item.due.as_millis(), |at| !at.as_millis()).to_be_bytes(),
            item.number.to_be_bytes(),
        ]
        .concat()
    };
    let mut wanted: Vec<_> = wanted.collect();
    wanted.sort_by_cached_key(|item| key(item));
    request.paging.take(
        wanted.into_iter(),
        |item| key(item),
        |item| {
            let mut here = WorkItem::clone(item);
            here.units.retain(|unit| {
                sites.is_empty() || unit.site.as_ref().is_some_and(|site| sites.contains(site))
            });
            unrated(&view, &here, matches!(item, Cow::Owned(_)))
        },
    )
}

/// Get a work item
#[describe(tag = "work",
    params(("id" = String, Path, description = "Number of the work item."), ReadParameters),
    responses((status = 200, body = WorkView)))]
async fn get_work(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let item = find(&api, &asked, number(&id)?).await?;
    Ok(fresh.one(api.view(&asked).applied(), item))
}
