//! Who changed what, for a shift's hand-over, with a way to undo it.

use super::parts;
use crate::prelude::*;

const PERIODS: [(&str, &str); 4] = [
    ("-12h", "Last 12 hours"),
    ("-24h", "Last 24 hours"),
    ("-7d", "Last 7 days"),
    ("-30d", "Last 30 days"),
];

fn subject(page: &Page, entry: &Value) -> Markup {
    let list = match entry["kind"].text() {
        "finding" => "/findings",
        "device" => "/devices",
        "work" => "/work-items",
        _ => return html! { (entry["title"].text()) },
    };
    html! { a href=(page.link(list).join(entry["subject"].text())) { (entry["title"].text()) } }
}

pub(super) async fn list(page: Page) -> Reply {
    let day = |name: &str, time: &str| {
        Some(page.query(name)).filter(|date| !date.is_empty()).map(|date| format!("{date}T{time}Z"))
    };
    let source = page
        .forward(Link::api("/activity"), &["site", "by"])
        .with("since", day("from", "00:00:00").as_deref().unwrap_or(page.query("since")))
        .with("until", day("to", "23:59:59.999").unwrap_or_default());
    let (entries, may_undo) =
        (page.list(source.clone()).await?, page.may("POST", "/changes/{id}/undo"));
    let table = Table::new("Activity")
        .columns(&["Time", "Person", "Change", "Subject", "Undo"])
        .empty("No change in this period", "Changes of findings, devices, work and policies appear here.")
        .export(&source)
        .paged(&page, &entries)
        .rows(entries.items(), |entry| html! {
            td.nowrap { (ui::time(&entry["at"])) }
            td { a href=(page.here().with("by", entry["by"].text())) { (entry["person"].or(entry["by"].text())) } }
            td.anywhere { (entry["action"].text()) small { (entry["detail"].text()) } }
            td.wide { (subject(&page, entry)) small.lines { (entry["note"].text()) } }
            td {
                @if let Some(change) = entry["change"].as_u64().filter(|_| may_undo) {
                    @let together = entries.items().iter().filter(|other| other["change"] == change && other["subject"] != entry["subject"]).count();
                    @let question = if together > 0 { "Undo this for all that was changed together with it?" } else { "" };
                    (parts::action(&page, Link::console("/work-items/changes").join(change).join("undo"), "Undo", question))
                }
            }
        });
    let filters = page.filters(&["since", "from", "to", "by"], html! {
        (Field::new("since", "Period").value(page.query("since")).placeholder("Any time").select(PERIODS))
        (Field::new("from", "Or from (UTC)").value(page.query("from")).input("date"))
        (Field::new("to", "To (UTC)").value(page.query("to")).input("date"))
        @if !page.query("by").is_empty() { (Field::new("by", "Only the chosen person").value(page.query("by")).checkbox(true)) }
    });
    super::work::render(&page, "Activity", html! { (filters) (table) })
}

pub(super) async fn undo(page: Page, Path(id): Path<String>, _: Form) -> Reply {
    let change =
        page.send("POST", Link::api("/changes").join(id).join("undo"), &Value::Null).await?;
    let kept = match change["kept"].number() {
        0 => String::new(),
        count => format!(" Kept {} that had been changed again.", ui::plural(count, "value")),
    };
    page.done(page.back(), &format!("Undone: {}.{kept}", change["summary"].text()))
}
