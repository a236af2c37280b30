//! One work item, and the form that creates it.

use wardmesh_model::detection::findings::FindingView;
use wardmesh_model::work::items::{WorkKind, WorkStatus, WorkView};

use super::{owner, progress, units};
use crate::pages::lists::List;
use crate::pages::parts;
use crate::pages::work::owners::Owners;
use crate::prelude::*;

const KINDS: [&str; 4] = ["advisory", "recall", "remedy", "finding"];

/// Buttons to a subject's open work, and to new work.
pub(in crate::pages) async fn offer(
    page: &Page,
    kind: &str,
    subject: &str,
) -> Result<Html, Failure> {
    let open: Vec<WorkView> = page
        .items(Link::api("/work-items").with("subject", subject).with("status", "open"))
        .await?;
    Ok(html! {
        @for item in open.iter().take(3) {
            a.button href=(page.link("/work-items").join(item.id)) { "Work " (item.id) ": " (item.done) " of " (item.total) " done" }
        }
        @if page.may("POST", "/work-items") { a.button href=(page.link("/work-items/new").with(kind, subject)) { "Create work item" } }
    })
}

fn fields(item: Option<&WorkView>, choices: &Owners) -> Html {
    let due = item.map_or_default(|item| format!("{:.10}", item.due));
    let owner = item.map_or("", |item| item.owner.text());
    let fields = [
        ("due", "Due", due.as_str(), "date"),
        ("ticket", "Ticket", item.map_or("", |item| item.ticket.text()), "text"),
        ("ticket_url", "Ticket link", item.map_or("", |item| item.ticket_url.text()), "url"),
    ];
    html! {
        div.fields {
            (choices.field(Field::new("owner", "Owner").placeholder("Nobody"), owner))
            (ui::hidden("was_owner", owner))
            @for (name, label, value, kind) in fields {
                @let hint = if name == "due" && item.is_none() { "By default it follows from the urgency." } else { "" };
                (Field::new(name, label).value(value).hint(hint).input(kind))
                (ui::hidden(&format!("was_{name}"), value))
            }
        }
        (Field::new("note", "Note").placeholder("No patient names").textarea(2))
    }
}

/// The subject of new work, in words.
async fn about(page: &Page, kind: &str, subject: &str) -> Result<String, Failure> {
    Ok(match kind {
        "finding" => {
            page.get::<FindingView>(Link::api("/findings").join(subject)).await?.display_title
        }
        "remedy" => parts::remedy_name(subject),
        _ => format!("For the {kind} {subject}"),
    })
}

pub(super) async fn choose(page: Page) -> Reply {
    let kind = KINDS.into_iter().find(|kind| !page.query(kind).is_empty());
    let kind = kind.ok_or_else(|| {
        Failure::invalid("Create work from the page of an advisory, recall, remedy or finding.")
    })?;
    let choices = Owners::read(&page).await?;
    let form = page.form(Link::console("/work-items"), html! {
        (ui::hidden(kind, page.query(kind)))
        (Field::new("title", "Title").hint("By default that of the subject.").text())
        (fields(None, &choices))
        @if kind == "recall" { (Field::new("fixed_version", "Fixed firmware").hint("If an update ends the recall, devices that report it close themselves.").text()) }
        @if kind != "finding" { (parts::some_sites(&page)) }
        button.primary { "Create work item" }
    });
    let heading = Heading::new("New work item")
        .parent("Work", page.link("/work-items/all"))
        .lead(about(&page, kind, page.query(kind)).await?);
    page.render(heading, html! { div.card { (form) } })
}

pub(super) async fn create(page: Page, form: Form) -> Reply {
    let mut new = parts::filled(
        &form,
        &[&KINDS[..], &["title", "owner", "due", "ticket", "ticket_url", "note", "fixed_version"]]
            .concat(),
    );
    new["sites"] = json!(form.all("sites"));
    open(&page, &new).await
}

/// Creates a work item, and leads to it.
pub(in crate::pages) async fn open(page: &Page, new: &Value) -> Reply {
    let item: WorkView = page.send("POST", Link::api("/work-items"), new).await?.read()?;
    let message = format!(
        "Created work {} with {}, due {}.",
        item.id,
        ui::plural(item.total, "device"),
        ui::day(item.due)
    );
    page.done(Link::console("/work-items").join(item.id), &message)
}

pub(super) async fn update(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let mut change = parts::filled(&form, &["note", "status"]);
    for name in ["owner", "due", "ticket", "ticket_url"]
        .into_iter()
        .filter(|name| form.get(name) != form.get(&format!("was_{name}")))
    {
        change[name] = json!(form.optional(name));
    }
    // A row's ID begins with the item's number.
    let devices =
        Vec::from_iter(form.all("unit").into_iter().filter_map(|id| id.rsplit('~').next()));
    if let Some(mark) = form.optional("mark") {
        change[if mark == "done" { "done" } else { "reopen" }] = json!(devices);
        if let Some(note) = form.optional("note").filter(|_| !devices.is_empty()) {
            change["note"] = units::note_about(&page, &id, &devices, note).await?.into();
        }
    }
    let item: WorkView =
        page.send("PATCH", Link::api("/work-items").join(id), &change).await?.read()?;
    let what = match (form.get("mark"), form.get("status")) {
        ("done", _) => format!("Marked {} done", ui::plural(devices.len(), "device")),
        ("reopen", _) => format!("Reopened {}", ui::plural(devices.len(), "device")),
        (_, "closed") => "Closed".to_owned(),
        (_, "open") => "Reopened".to_owned(),
        _ => "Saved".to_owned(),
    };
    page.done(page.back(), &format!("{what}. {} of {} done.", item.done, item.total))
}

fn subject(page: &Page, item: &WorkView) -> Html {
    let id = &item.subject;
    html! {
        @match item.kind {
            WorkKind::Advisory => a href=(page.link("/vulnerabilities").join(id)) { (id) },
            WorkKind::Recall => a href=(page.link("/recalls").join(id)) { "Recall " (id) },
            WorkKind::Remedy => a href=(page.link("/devices").with("remedy", id)) { "Devices that need this remedy" },
            WorkKind::Selection => "Selected devices",
            WorkKind::Finding => a href=(page.link("/findings").join(id)) { "The finding" },
        }
    }
}

pub(super) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let item: WorkView = page.get(Link::api("/work-items").join(&id)).await?;
    let number = item.id;
    let part = units::part(number);
    if let Some(reply) = part.suggestions(&page).await {
        return reply;
    }
    let mut list = List::read_part(&page, part, page.query("cursor")).await?;
    list.supplements = units::supplements(&page, number, list.rows()).await?;
    let (here, may_change, is_closed) = (
        Link::console("/work-items").join(&id),
        page.may("PATCH", "/work-items/{id}"),
        item.status == WorkStatus::Closed,
    );
    let summary = html! {
        dl.facts {
            (ui::fact("About", subject(&page, &item)))
            (ui::fact("Evidence", format!("{} confirmed by the network, {} by people or lists", item.confirmed, item.done - item.confirmed)))
            @if item.deferred > 0 { (ui::fact("Deferred", ui::plural(item.deferred, "device"))) }
            @if item.untracked > 0 { (ui::fact("Not listed", format!("{} beyond the limit of one item", ui::plural(item.untracked, "device")))) }
            (ui::fact("Fixed firmware", item.fixed_version.text()))
            (ui::fact("Sites", parts::scope(&page, &item.sites)))
            (ui::fact("Ticket", html! {
                @if let Some(url) = item.ticket_url.as_ref().filter(|url| url.starts_with("http")) { a.anywhere href=(url) rel="noreferrer" { (item.ticket.or_text(url)) } }
                @else { (item.ticket.text()) }
            }))
        }
        small { "A device whose model or software is unknown cannot be matched, and is not counted. A new version can take up to 12 hours of reports to count as fixed." }
        @if !item.notes.is_empty() {
            ol.timeline { @for note in item.notes.iter().rev() { li { p.lines { (note.text) } small { (note.by) " · " (ui::ago(&page, note.at)) } } } }
        }
    };
    let choices = Owners::read(&page).await?;
    let tickets = super::tickets::card(&page, &id).await?;
    let editor = page.form(here.clone(), html! {
        (fields(Some(&item), &choices))
        div.row { button.primary { "Save" } button name="status" value=(if is_closed { "open" } else { "closed" }) { @if is_closed { "Reopen" } @else { "Close work" } } }
    });
    let lead = html! { "Work " (item.id) " " (super::urgency(&item)) " " (ui::status(item.status.as_str())) };
    list.reply(page.render(Heading::new(&item.title).parent("Work", page.link("/work-items/all")).lead(lead), html! {
        div.work-head {
            div { (progress(&item)) }
            span { "Owner: " b { (owner(item.owner.as_deref(), item.owner_name.as_deref())) } }
            span { "Due " b { (ui::day(item.due)) } }
            a href="#details" { "Details and notes" }
        }
        (units::markable(&page, &list, here))
        small { "Idle times start two-hour windows without observed use. Confirm at the bedside before you touch a device." }
        div.split #details {
            (ui::card("Details", summary))
            div.stack {
                (tickets)
                @if item.read_only { (ui::card("Your part", "This item covers further sites. You see and can mark only your own devices.")) }
                @else if may_change { (ui::card("Change", editor)) }
            }
        }
    }))
}
