//! The devices of one work item, or of all for a round through a ward.

use std::collections::BTreeMap;

use wardmesh_model::envelope;
use wardmesh_model::lists::ListRow;
use wardmesh_model::sets::Progress;
use wardmesh_model::work::items::UnitView;

use crate::pages::lists::{DEVICES_OF_WORK, List, Part, Supplement};
use crate::pages::parts;
use crate::prelude::*;

/// The devices that a note names.
const NAMED_MAX: usize = 5;

pub(in crate::pages) fn frame(page: &Page, list: &List<'_>, actions: Html) -> Reply {
    page.render(
        Heading::new("Work").actions(actions),
        html! { (parts::tabs(page, "By device", &super::VIEWS)) (markable(page, list, Link::console("/work-items/units"))) },
    )
}

/// The list of one item's devices on its page.
pub(super) fn part(number: u64) -> Part {
    let home = Link::console("/work-items").join(number);
    Part::new(&DEVICES_OF_WORK, home, format!("item:{number}"))
}

/// Columns that help to find each device on the list's page, and to choose a time.
pub(super) async fn supplements(
    page: &Page,
    number: u64,
    rows: &[ListRow],
) -> Result<Vec<Supplement>, Failure> {
    if rows.is_empty() {
        return Ok(Vec::new());
    }
    let devices = rows.iter().filter_map(|row| row.id.split_once('~'));
    let source = Link::api("/work-items").join(number).join("units").with("limit", rows.len());
    let units: envelope::List<UnitView> = page
        .get_zoned(devices.fold(source, |link, (_, device)| link.and("device", device)))
        .await?;
    let column = |label, cell: fn(&Page, &UnitView) -> Html| Supplement {
        label,
        cells: units
            .data
            .iter()
            .map(|unit| (format!("{number}~{}", unit.device), cell(page, unit)))
            .collect(),
    };
    Ok(vec![column("Network", network), column("Notes", notes)])
}

fn network(page: &Page, unit: &UnitView) -> Html {
    html! {
        @if unit.last_seen.is_some() { "Seen " (ui::ago(page, unit.last_seen)) } @else { "Not seen on the network" }
        small { (page.prose(unit.attachment.text())) }
    }
}

fn notes(_: &Page, unit: &UnitView) -> Html {
    html! {
        @if unit.state == Progress::Open {
            @if unit.idle.is_empty() { span.muted { "No idle time known" } } @else { "Usually idle " (unit.idle.join(", ")) }
            small { (unit.reason.text()) }
        } @else { (unit.reason.text()) }
        @if let Some(by) = &unit.by { small { "By " (by) } }
    }
}

/// The filter bar and the rows, which the visitor may be allowed to mark.
pub(super) fn markable(page: &Page, list: &List<'_>, action: Link) -> Html {
    let may_mark = page.may("PATCH", "/work-items/{id}");
    html! {
        (list.bar()) (list.tools(""))
        (page.form(action, html! { (list.table(may_mark.then_some("unit"))) @if may_mark { (marks()) } }))
    }
}

fn marks() -> Html {
    let note = html! {
        (Field::new("note", "What was done").hint("Added to the work item. Do not name patients.").text())
        button.primary name="mark" value="done" { "Save as done" }
    };
    let buttons = html! {
        button.primary name="mark" value="done" { "Mark done" }
        button name="mark" value="reopen" { "Mark open" }
        (ui::selection_menu("With a note", &note))
    };
    ui::selection_bar(&Html::default(), &buttons)
}

/// A note that begins with the names of the first few of its devices.
pub(super) async fn note_about(
    page: &Page,
    item: &str,
    devices: &[&str],
    note: &str,
) -> Result<String, Failure> {
    let (named, others) = devices.split_at(devices.len().min(NAMED_MAX));
    let source = Link::api("/work-items").join(item).join("units");
    let found: envelope::List<UnitView> =
        page.get(named.iter().fold(source, |link, id| link.and("device", id))).await?;
    let mut parts = Vec::from_iter(found.data.into_iter().map(|one| one.name));
    parts.extend((!others.is_empty()).then(|| format!("{} more", others.len())));
    Ok(format!("{}: {note}", parts.join(", ")))
}

pub(super) async fn mark(page: Page, form: Form) -> Reply {
    let mut items = BTreeMap::<_, Vec<_>>::new();
    for (item, unit) in form.all("unit").into_iter().filter_map(|id| id.split_once('~')) {
        items.entry(item).or_default().push(unit);
    }
    if items.is_empty() {
        return Err(Failure::invalid("Select at least one device."));
    }
    let (member, result) =
        if form.get("mark") == "done" { ("done", "marked done") } else { ("reopen", "reopened") };
    let progress = |count: usize| format!("{} {result}.", ui::plural(count, "device"));
    let mut count = 0;
    for (item, units) in items {
        let mut change = json!({ member: units });
        if let Some(note) = form.optional("note") {
            change["note"] = note_about(&page, item, &units, note).await?.into();
        }
        if let Err(mut failure) =
            page.send("PATCH", Link::api("/work-items").join(item), &change).await
        {
            failure.detail =
                format!("{} Work {item} was not changed: {}", progress(count), failure.detail);
            return Err(failure);
        }
        count += units.len();
    }
    page.done(page.back(), &progress(count))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::FakeApi;

    #[tokio::test]
    async fn a_device_is_marked_done_with_a_note() {
        for path in ["/console/work-items/units", "/console/work-items/1"] {
            let named = json!({ "data": [{ "name": "Pump 3" }] });
            let api = FakeApi::new()
                .on("PATCH /work-items/1", json!({}))
                .on("GET /work-items/1/units?device=dev_1", named);
            api.post(path, &[("unit", "1~dev_1"), ("mark", "done"), ("note", "New battery")]).await;
            let expected = json!({ "done": ["dev_1"], "note": "Pump 3: New battery" });
            assert_eq!(api.sent("PATCH /work-items/1"), expected, "{path}");
        }
    }
}
