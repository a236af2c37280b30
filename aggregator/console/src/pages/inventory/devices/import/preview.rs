//! What an import would do.

use wardmesh_common::wording::STATUS_ADVICE;
use wardmesh_model::inventory::equipment_import::ImportView;
use wardmesh_model::sets::RowStatus;

use crate::prelude::*;

pub(super) fn totals(result: &ImportView) -> Html {
    let stats = [
        ("matched", result.matched, "Seen on the network", Tone::Neutral),
        ("added", result.added, "New to the list", Tone::Neutral),
        ("updated", result.updated, "With changed values", Tone::Neutral),
        ("removed", result.removed, "No longer in the file", Tone::High),
        ("refused", result.refused, "Rows with errors", Tone::Critical),
    ];
    let removed = result.removed;
    let named = &result.removed_entries;
    let remarks = result.layout.remarks.iter();
    let (warnings, remarks): (Vec<_>, Vec<_>) =
        remarks.partition(|one| one.ends_with(STATUS_ADVICE));
    html! {
        div.stats {
            @for (name, count, note, tone) in stats {
                (ui::stat(&ui::label(name), ui::number(count), note, if count > 0 { tone } else { Tone::Neutral }, None))
            }
        }
        @if removed > 0 {
            (ui::notice(Tone::High, &format!("The import removes {} from the list", ui::plural(removed, "entry")), html! {
                (named.join(", ")) @if removed > named.len() { " and more" }
            }))
        }
        @for warning in warnings {
            (ui::notice(Tone::Medium, "Some statuses are unknown", ui::sentence(&warning.replace(STATUS_ADVICE, "under Statuses"))))
        }
        @if !remarks.is_empty() {
            (ui::notice(Tone::Info, "How the file was read", html! {
                @for remark in remarks { p { (ui::sentence(remark)) } }
            }))
        }
    }
}

pub(super) fn rows(result: &ImportView) -> Html {
    let total = result.matched + result.unmatched + result.refused;
    let rows = &result.rows;
    let table = Table::new("Rows").columns(&["Line", "Result", "Details"]).rows(rows, |row| html! {
        td { (row.line) }
        td {
            @match row.status {
                RowStatus::Matched => (ui::badge(Tone::Good, "Matched")),
                RowStatus::Refused => (ui::badge(Tone::Critical, "Refused")),
                RowStatus::Unmatched => (ui::badge(Tone::Neutral, "Not seen on the network")),
            }
        }
        td {
            @if let Some(id) = row.device {
                a href=(Link::console("/devices").join(id)) target="_blank" { (ui::label(row.matched_by.text())) " matches a device" }
            }
            @for note in row.errors.iter().chain(&row.remarks) { p { (ui::sentence(note)) } }
        }
    });
    let extent = html! {
        @if total > rows.len() { (rows.len()) " of " (ui::number(total)) ", preferring rows with errors or remarks" }
    };
    ui::card_with("Rows", extent, table)
}
