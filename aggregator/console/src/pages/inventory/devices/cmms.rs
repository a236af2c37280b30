//! The imported equipment lists, and where they disagree with the network.

use super::import::{IMPORT_DENIED, may_import};
use super::{product, section};
use crate::prelude::*;

const KINDS: [(&str, &str, Tone); 3] = [
    ("unlisted", "In no equipment list", Tone::High),
    ("unseen", "Not seen on the network", Tone::Neutral),
    ("differing", "Values differ", Tone::Medium),
];

pub(super) async fn show(page: Page) -> Reply {
    let lists = page.all(Link::api("/devices/lists")).await?;
    let advice = match may_import(&page) {
        true => {
            "Upload a CSV or Excel export of your CMMS to add owners and locations, and to find devices that it lacks."
        }
        false => IMPORT_DENIED,
    };
    let table = Table::new("Equipment lists")
        .columns(&["List", "Site", "Updated"])
        .numbers(&["Entries", "Seen on the network"])
        .empty("No equipment list yet", advice)
        .rows(lists.items(), |list| {
            html! {
                td { @if list["name"].text().starts_with("site:") { "The site's list" } @else { (list["name"].text()) } @if list["incomplete"] == true { " " (ui::badge(Tone::High, "Incomplete")) small { "Its latest import has not finished. Upload the file again." } } }
                td { (page.site_title(list["site"].or("All sites"))) }
                td { (ui::ago(&page, &list["changed_at"])) }
                td.num { (ui::number(list["entries"].number())) }
                td.num { (ui::number(list["matched"].number())) }
            }
        });
    if lists.items().is_empty() {
        return section(&page, table);
    }
    let source = page.forward(Link::api("/devices/reconciliation"), &["site", "kind", "q"]);
    let rows = page.list(source.clone()).await?;
    let filters = page.filters(&["kind", "q"], html! {
        (Field::new("kind", "Discrepancy").value(page.query("kind")).placeholder("Any").select(KINDS.map(|(kind, label, _)| (kind, label))))
        (Field::new("q", "Search").value(page.query("q")).input("search"))
    });
    let discrepancies = Table::new("Discrepancies")
        .columns(&["Equipment", "Discrepancy", "Product", "Serial", "Site"])
        .empty("No discrepancy matches", "")
        .paged(&page, &rows)
        .export(&source)
        .rows(rows.items(), |row| cells(&page, row));
    section(&page, html! { (ui::card("Imported lists", table)) (filters) (discrepancies) })
}

fn cells(page: &Page, row: &Value) -> Html {
    let name = row["name"].or(row["asset_tag"].or(row["serial"].or("Unnamed device")));
    html! {
        td.name { (ui::device_link(&json!({ "id": row["device"], "name": name }))) }
        td {
            @if let Some((_, label, tone)) = KINDS.iter().find(|(kind, ..)| row["kind"] == *kind) { (ui::badge(*tone, label)) }
            @for one in row["differences"].items() {
                small { (ui::label(one["field"].text())) ": listed as " (one["listed"].text()) ", seen as " (one["seen"].text()) }
            }
        }
        td { (ui::or_dash(product(row))) }
        td { (ui::or_dash(row["serial"].text())) }
        td { (ui::or_dash(page.site_title(row["site"].text()))) small { (row["location"].text()) } }
    }
}
