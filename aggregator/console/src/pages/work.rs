//! Work items, a person's own work, accepted risks and the way to the activity list.

use wardmesh_model::sets::Topic;
use wardmesh_model::work::items::{
    AcceptanceScope, AcceptanceView, ActionWork, WorkKind, WorkStatus, WorkView,
};
use wardmesh_model::work::views::WorkSink;

use super::lists::{List, Part, WORK_ITEMS};
use super::parts;
use super::work::owners::Owners;
use crate::figures::Figures;
use crate::prelude::*;

pub(crate) mod activity;
mod deadlines;
mod item;
pub(crate) mod overview;
pub(crate) mod owners;
pub(crate) mod report;
pub(super) mod tickets;
pub(super) mod units;
pub(crate) mod views;

pub(crate) use deadlines::timeliness;
pub(super) use item::{offer, open};

const VIEWS: [(&str, &str); 6] = [
    ("My work", "/work-items"),
    ("All work", "/work-items/all"),
    ("By device", "/lists/work-units"),
    ("Accepted risks", "/work-items/acceptances"),
    ("Deadlines", "/work-items/deadlines"),
    ("Activity", "/work-items/changes"),
];

pub(super) fn routes() -> Router {
    Router::new()
        .route("/console/work-items", get(mine).post(item::create))
        .route("/console/work-items/all", get(all))
        .route("/console/tickets/{subject}", post(tickets::create))
        .route("/console/work-items/units", post(units::mark))
        .route("/console/work-items/new", get(item::choose))
        .route("/console/work-items/acceptances", get(acceptances))
        .route("/console/work-items/acceptances/{id}/end", post(end_acceptance))
        .route("/console/work-items/deadlines", get(deadlines::show).post(deadlines::save))
        .route("/console/work-items/changes", get(super::work::activity::list))
        .route("/console/work-items/changes/{id}/undo", post(super::work::activity::undo))
        .route("/console/work-items/{id}", get(item::show).post(item::update))
}

pub(super) fn render(page: &Page, view: &str, body: Html) -> Reply {
    page.render(
        Heading::new("Work").lead("Updates, recalls and responses, followed device by device."),
        html! { (parts::tabs(page, view, &VIEWS)) (body) },
    )
}

pub(super) fn link(page: &Page, item: &WorkView) -> Html {
    html! { a href=(page.link("/work-items").join(item.id)) { (item.title) } }
}

fn progress(item: &WorkView) -> Html {
    let (done, total) = (item.done, item.total);
    html! { @if total > 0 { b { (ui::number(done)) " of " (ui::number(total)) " done" } (chart::meter(done as u64, total as u64, Tone::Good)) } @else { (ui::or_dash("")) } }
}

fn owner(owner: Option<&str>, name: Option<&str>) -> Html {
    html! { @if owner.is_some() { (owners::shown(owner, name)) } @else { "Unassigned" } }
}

/// An action's work item with its owner, due date and progress.
pub(super) fn brief(page: &Page, item: &ActionWork) -> Html {
    html! {
        a.nowrap href=(page.link("/work-items").join(item.id)) { "Work " (item.id) }
        @if item.status != WorkStatus::Open { " " (ui::status(item.status.as_str())) }
        small { (owner(item.owner.as_deref(), item.owner_name.as_deref())) " · due " (ui::day(item.due)) }
        small.nowrap { (ui::number(item.done)) " of " (ui::number(item.total)) " done" }
    }
}

/// The same word as on the page of its action, advisory or finding.
fn urgency(item: &WorkView) -> Html {
    match item.kind {
        WorkKind::Finding | WorkKind::Recall => ui::status(item.severity.as_str()),
        _ => ui::urgency_badge(item.urgency),
    }
}

pub(super) fn table(page: &Page, table: Table, items: &[WorkView]) -> Html {
    table.columns(&["Work", "Urgency", "Owner", "Due", "Progress"]).rows(items, |item| html! {
        td.wide { (link(page, item)) small { "Work " (item.id) " · " (parts::scope(page, &item.sites)) @for one in &item.tickets { " · " (one.number.or_text("Ticket")) ": " (one.summary) } @if item.tickets.is_empty() { @if let Some(ticket) = &item.ticket { " · " (ticket) } } } }
        td { (ui::or_dash(urgency(item))) }
        td { (owner(item.owner.as_deref(), item.owner_name.as_deref())) }
        td.nowrap { (ui::day(item.due)) @if item.status != WorkStatus::Open { small { (ui::status(item.status.as_str())) } } }
        td.gauge { (progress(item)) }
    })
}

fn advice(page: &Page) -> Html {
    html! {
        "Create work from an " a href=(page.link("/lists/exposures")) { "advisory" } ", a " a href=(page.link("/vulnerabilities/recalls")) { "recall" }
        ", an " a href=(page.link("/vulnerabilities")) { "action" } " or a " a href=(page.link("/findings")) { "finding" } "."
    }
}

async fn mine(page: Page) -> Reply {
    let owned = |link: Link, parameter| match page.query("owner") {
        "" => owners::own(&page, link, parameter),
        owner => link.with(parameter, owner),
    };
    let open = Link::api("/work-items").with("site", page.site()).with("status", "open");
    let (items, unowned) = (
        page.all(owned(open.clone(), "owner")).await?,
        page.all(open.with("owner", "none")).await?,
    );
    let queue = owned(page.link("/findings"), "assignee");
    let findings = super::detection::findings::pending(owned(
        super::detection::findings::brief_source().with("site", page.site()),
        "assignee",
    ));
    let findings = page.take(findings.with("sort", "severity"), 20).await?;
    let none = html! { "The work of others is under " a href=(page.link("/work-items/all")) { "All work" } ". " (advice(&page)) };
    let choice = Field::new("owner", "Person or team").placeholder("Me and my teams");
    let choice = Owners::read(&page).await?.field(choice, page.query("owner"));
    render(
        &page,
        "My work",
        html! {
            (page.filters(&["owner"], choice))
            (ui::card("Work items", table(&page, Table::new("Work items").empty("No open work under this name", none), &items.data)))
            (ui::card_with("Findings", html! { a href=(queue) { "Open in the queue" } }, super::detection::findings::brief(&page, "Assigned findings", "No pending finding is assigned to this name", &findings.data)))
            @if !unowned.data.is_empty() { (ui::card("Work without an owner", table(&page, Table::new("Work without an owner"), &unowned.data))) }
        },
    )
}

/// The filter of all work, which starts with the open items.
fn filter(page: &Page) -> Part {
    let part = Part::new(&WORK_ITEMS, Link::console("/work-items/all"), String::new());
    part.adding(if page.query("filter").is_empty() { "status:open" } else { "" })
}

async fn all(page: Page) -> Reply {
    let part = filter(&page);
    if let Some(reply) = part.suggestions(&page).await {
        return reply;
    }
    // The cursor is that of the items.
    let filter = List::read_part(&page, part, "").await?;
    if filter.has_mistake() {
        return filter.reply(render(&page, "All work", filter.bar()));
    }
    let source = filter.selection(Link::api("/work-items"));
    let items = page.list(source.clone()).await?;
    let sinks: Vec<WorkSink> = page.items(Link::api("/views/sinks")).await?;
    let mut topics = sinks.iter().flat_map(|sink| &sink.topics);
    let is_announced = topics.any(|topic| matches!(topic, Topic::Work | Topic::Assignments));
    let figures = Figures::today(&page).await?;
    let list = Table::new("Work items")
        .empty("No work item matches", advice(&page))
        .export(&source)
        .paged(&page, &items);
    render(
        &page,
        "All work",
        html! {
            div.stats {
                (figures.stat(&page, "overdue_work", Tone::High, figures.change(&page, "overdue_work")))
                (figures.stat(&page, "vulnerable", Tone::High, figures.unchecked_or_change(&page, "vulnerable")))
                @if figures.has_value("days_to_remediate") { (figures.stat(&page, "days_to_remediate", Tone::Neutral, "")) }
            }
            (filter.bar()) (filter.correction()) (table(&page, list, &items.data))
            @if !is_announced { p { (ui::gap(Link::console("/setup"), "Nobody is told of new or overdue work")) } }
        },
    )
}

async fn end_acceptance(page: Page, Path(id): Path<String>, _: Form) -> Reply {
    page.send("DELETE", Link::api("/acceptances").join(id), &Value::Null).await?;
    page.done(page.back(), "Decision ended.")
}

async fn acceptances(page: Page) -> Reply {
    let source = page.forward(Link::api("/acceptances"), &["site", "within"]);
    let rows = page.list::<AcceptanceView>(source.clone()).await?;
    let table = Table::new("Accepted risks")
        .columns(&["Expires", "Advisory", "Device", "Decision", "Reason"])
        .empty("No decision matches", "A risk is accepted or mitigated on its advisory's page. Decisions without an expiry are listed under “At any time”.")
        .export(&source)
        .paged(&page, &rows)
        .rows(&rows.data, |row| html! {
            td.nowrap { @if row.until.is_none() { "Never" } @else { (ui::day(row.until)) } @if row.expired { small { (ui::status("expired")) } } }
            td { (parts::decided_about(&page, &row.advisory)) }
            @let id = row.device.map_or_else(|| row.id.clone(), |device| device.to_string());
            td { (ui::device_link(Some(&id), ui::first_name(&[&row.name, &id]))) small { @if row.scope == AcceptanceScope::Model { "Whole model · " } (parts::scope(&page, &row.sites)) } }
            td { (ui::label(row.state.as_str())) small { (row.by) " · " (ui::ago(&page, row.at)) } }
            td.anywhere {
                (row.reason)
                @if !row.expired && page.may("DELETE", "/acceptances/{id}") {
                    @let end = Link::console("/work-items/acceptances").join(&row.id).join("end");
                    (parts::action(&page, end, "End now", &format!("End this decision? The exposures of {} are then open again.", row.name)))
                }
            }
        });
    let spans =
        [("30d", "Within 30 days"), ("92d", "Within three months"), ("366d", "Within a year")];
    let filters = page.filters(
        &["within"],
        Field::new("within", "Expires")
            .value(page.query("within"))
            .placeholder("At any time")
            .select(spans),
    );
    render(&page, "Accepted risks", html! { (filters) (table) })
}
