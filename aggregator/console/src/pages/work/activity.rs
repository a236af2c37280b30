//! Who changed what, for a shift's hand-over, with a way to undo it.

use wardmesh_model::work::activity::{ActivityKind, ActivityView};
use wardmesh_model::work::changes::ChangeView;

use crate::pages::{parts, period};
use crate::prelude::*;

fn subject(page: &Page, entry: &ActivityView) -> Html {
    let list = match entry.kind {
        Some(ActivityKind::Finding) => "/findings",
        Some(ActivityKind::Device) => "/devices",
        Some(ActivityKind::Work) => "/work-items",
        None => return html! { (page.prose(page.site_title(&entry.title))) },
    };
    html! { a href=(page.link(list).join(entry.subject.text())) { (entry.title) } }
}

pub(super) async fn list(page: Page) -> Reply {
    let source = period::apply(&page, page.forward(Link::api("/activity"), &["site", "by"]), "");
    let (entries, may_undo) =
        (page.list::<ActivityView>(source.clone()).await?, page.may("POST", "/changes/{id}/undo"));
    let table = Table::new("Activity")
        .columns(&["Time", "Person", "Change", "Subject", "Undo"])
        .empty("No change in this period", "Changes of findings, devices, work and policies appear here.")
        .export(&source)
        .paged(&page, &entries)
        .rows(&entries.data, |entry| html! {
            td.nowrap { (ui::time(entry.at)) }
            td { a href=(page.here().with("by", &entry.by)) { (entry.person.or_text(&entry.by)) } }
            td.anywhere { (entry.action) small { (page.prose(entry.detail.text())) } }
            td.wide { (subject(&page, entry)) small.lines { (entry.note.text()) } }
            td {
                @if let Some(change) = entry.change.filter(|_| may_undo) {
                    @let together = entries.data.iter().filter(|other| other.change == Some(change) && other.subject != entry.subject).count();
                    @let question = if together > 0 { "Undo this for all that was changed together with it?" } else { "" };
                    (parts::action(&page, Link::console("/work-items/changes").join(change).join("undo"), "Undo", question))
                }
            }
        });
    let filters = page.filters(&["since", "start", "end", "by"], html! {
        (period::fields(&page, "All recorded"))
        @if !page.query("by").is_empty() { (Field::new("by", "Only the chosen person").value(page.query("by")).checkbox(true)) }
    });
    super::render(&page, "Activity", html! { (filters) (table) })
}

pub(super) async fn undo(page: Page, Path(id): Path<String>, _: Form) -> Reply {
    let change: ChangeView = page
        .send("POST", Link::api("/changes").join(id).join("undo"), &Value::Null)
        .await?
        .read()?;
    let kept = match change.kept {
        0 => String::new(),
        count => format!(" Kept {} that had been changed again.", ui::plural(count, "value")),
    };
    page.done(page.back(), &format!("Undone: {}.{kept}", change.summary))
}
