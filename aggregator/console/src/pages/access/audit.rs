//! The audit log.

use wardmesh_model::access::audit::DeedView;

use crate::prelude::*;

const FILTERS: [(&str, &str); 3] = [("by", "User"), ("what", "Action"), ("about", "Target ID")];

pub(crate) async fn list(page: Page) -> Reply {
    let names = FILTERS.map(|(name, _)| name);
    let source = page.forward(Link::api("/audit"), &names);
    let entries: List<DeedView> = page.list(source.clone()).await?;
    let table = Table::new("Audit log")
        .columns(&["Time", "User", "Action", "Target", "Detail"])
        .empty("No entries found", "Filters must match exactly, such as the action “denied”.")
        .export(&source)
        .paged(&page, &entries)
        .rows(&entries.data, |entry| {
            let only = |name: &str, value: &str| html! { @if !value.is_empty() { a href=(page.here().with(name, value)) { (value) } } };
            html! {
                td { (ui::written_time(&entry.at)) small { "Entry " (entry.number) } }
                td.anywhere {
                    (only("by", &entry.by))
                    small { (entry.person.text()) " " (entry.from.text()) }
                    small { (entry.credential.text()) @if let Some(issuer) = &entry.issuer { ", issued by " (issuer) } }
                }
                td.nowrap { (only("what", &entry.what)) }
                td.name { @if !entry.about.is_empty() {
                    a href=(page.here().with("about", &entry.about)) { (page.prose(entry.title.or_text(page.site_title(&entry.about)))) }
                } }
                td.anywhere { code { (entry.detail) } @if let Some(reason) = &entry.reason { small { "Reason: " (reason) } } }
            }
        });
    crate::pages::system::render(
        &page,
        "Audit log",
        "Changes, exports and denied requests at all sites, newest first. The export includes the hash chain.",
        html! {
            (page.filters(&names, html! { @for (name, label) in FILTERS { (Field::new(name, label).value(page.query(name)).text()) } }))
            (table)
            p { a href=(page.link("/work-items/changes")) { "See changes by title, or undo one" } }
        },
    )
}
