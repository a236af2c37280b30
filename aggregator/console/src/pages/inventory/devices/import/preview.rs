//! What an import would do.

use wardmesh_common::wording::STATUS_ADVICE;

use crate::prelude::*;

pub(super) fn totals(result: &Value) -> Html {
    let stats = [
        ("matched", "Seen on the network", Tone::Neutral),
        ("added", "New to the list", Tone::Neutral),
        ("updated", "With changed values", Tone::Neutral),
        ("removed", "No longer in the file", Tone::High),
        ("refused", "Rows with errors", Tone::Critical),
    ];
    let removed = result["removed"].number();
    let named = &result["removed_entries"];
    let remarks = result["remarks"].items().iter().map(Json::text);
    let (warnings, remarks): (Vec<_>, Vec<_>) =
        remarks.partition(|one| one.ends_with(STATUS_ADVICE));
    html! {
        div.stats {
            @for (name, note, tone) in stats {
                @let count = result[name].number();
                (ui::stat(&ui::label(name), ui::number(count), note, if count > 0 { tone } else { Tone::Neutral }, None))
            }
        }
        @if removed > 0 {
            (ui::notice(Tone::High, &format!("The import removes {} from the list", ui::plural(removed, "entry")), html! {
                (named.plain()) @if removed > named.items().len() as u64 { " and more" }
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

pub(super) fn rows(result: &Value) -> Html {
    let total: u64 =
        ["matched", "unmatched", "refused"].iter().map(|name| result[name].number()).sum();
    let rows = result["rows"].items();
    let table = Table::new("Rows").columns(&["Line", "Result", "Details"]).rows(rows, |row| html! {
        td { (row["line"].number()) }
        td {
            @match row["status"].text() {
                "matched" => (ui::badge(Tone::Good, "Matched")),
                "refused" => (ui::badge(Tone::Critical, "Refused")),
                _ => (ui::badge(Tone::Neutral, "Not seen on the network")),
            }
        }
        td {
            @if let Some(id) = row["device"].as_str() {
                a href=(Link::console("/devices").join(id)) target="_blank" { (ui::label(row["matched_by"].text())) " matches a device" }
            }
            @for note in row["errors"].items().iter().chain(row["remarks"].items()) { p { (ui::sentence(note.text())) } }
        }
    });
    let extent = html! {
        @if total > rows.len() as u64 { (rows.len()) " of " (ui::number(total)) ", preferring rows with errors or remarks" }
    };
    ui::card_with("Rows", extent, table)
}
