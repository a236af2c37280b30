//! The imported equipment lists, and where they disagree with the network.

use wardmesh_common::id::SiteId;
use wardmesh_model::inventory::devices::lists::EquipmentList;
use wardmesh_model::inventory::devices::reconciliation::{Discrepancy, ReconciledView};

use super::import::{IMPORT_DENIED, may_import};
use super::{product, section};
use crate::prelude::*;

const KINDS: [(Discrepancy, &str, Tone); 3] = [
    (Discrepancy::Unlisted, "In no equipment list", Tone::High),
    (Discrepancy::Unseen, "Not seen on the network", Tone::Neutral),
    (Discrepancy::Differing, "Values differ", Tone::Medium),
];

pub(super) async fn show(page: Page) -> Reply {
    let lists: List<EquipmentList> = page.all(Link::api("/devices/lists")).await?;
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
        .rows(&lists.data, |list| {
            html! {
                td { @if list.name.starts_with("site:") { "The site's list" } @else { (list.name) } @if list.incomplete { " " (ui::badge(Tone::High, "Incomplete")) small { "Its latest import has not finished. Upload the file again." } } }
                td { (page.site_title(list.site.as_ref().map_or("All sites", SiteId::as_str))) }
                td { (ui::ago(&page, list.changed_at)) }
                td.num { (ui::number(list.entries)) }
                td.num { (ui::number(list.matched)) }
            }
        });
    if lists.data.is_empty() {
        return section(&page, table);
    }
    let source = page.forward(Link::api("/devices/reconciliation"), &["site", "kind", "q"]);
    let rows: List<ReconciledView> = page.list(source.clone()).await?;
    let filters = page.filters(&["kind", "q"], html! {
        (Field::new("kind", "Discrepancy").value(page.query("kind")).placeholder("Any").select(KINDS.map(|(kind, label, _)| (kind.as_str(), label))))
        (Field::new("q", "Search").value(page.query("q")).input("search"))
    });
    let discrepancies = Table::new("Discrepancies")
        .columns(&["Equipment", "Discrepancy", "Product", "Serial", "Site"])
        .empty("No discrepancy matches", "")
        .paged(&page, &rows)
        .export(&source)
        .rows(&rows.data, |row| cells(&page, row));
    section(&page, html! { (ui::card("Imported lists", table)) (filters) (discrepancies) })
}

fn cells(page: &Page, row: &ReconciledView) -> Html {
    let name = row.name.or_text(row.asset_tag.or_text(row.serial.or_text("Unnamed device")));
    html! {
        td.name { (ui::device_link(row.device.as_ref(), name)) }
        td {
            @if let Some((_, label, tone)) = KINDS.iter().find(|(kind, ..)| row.kind == *kind) { (ui::badge(*tone, label)) }
            @for one in &row.differences {
                small { (ui::label(&one.field)) ": listed as " (one.listed) ", seen as " (one.seen) }
            }
        }
        td { (ui::or_dash(product(row.vendor.text(), row.model.text()))) }
        td { (ui::or_dash(row.serial.text())) }
        td { (ui::or_dash(page.site_title(row.site.as_ref().map_or("", SiteId::as_str)))) small { (row.location.text()) } }
    }
}
