//! A finding on paper, with nothing cut: every part, device, note and decision.

use super::finding::{self, Step};
use crate::prelude::*;

/// The notes of a finding and its parts, and the decisions about them, oldest first.
async fn history(page: &Page, findings: &[&Value]) -> Result<Html, Failure> {
    let mut rows = Vec::new();
    for one in findings {
        let (title, id) = (super::title(one), one["id"].text());
        for entry in page.all(Link::api("/activity").with("subject", id)).await?.items() {
            let what = [entry["action"].text(), entry["detail"].text()].join(" ");
            rows.push((
                entry["at"].clone(),
                entry["person"].or(entry["by"].text()).to_owned(),
                page.prose(what.trim()),
                title.clone(),
            ));
        }
        for note in one["notes"].items() {
            rows.push((
                note["at"].clone(),
                note["by"].plain(),
                format!("Note: {}", note["text"].text()),
                title.clone(),
            ));
        }
    }
    rows.sort_by_key(|(at, ..)| ui::timestamp(at));
    let table = Table::new("Notes and decisions")
        .columns(&["Time", "Person", "What"])
        .empty("No note or decision is recorded", "");
    Ok(table.rows(rows, |(at, by, what, about)| {
        html! {
            td { (ui::time(&at)) }
            td { (by) }
            td.lines { (what) @if findings.len() > 1 { small { (about) } } }
        }
    }))
}

pub(super) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let source = Link::api("/findings").join(&id);
    let (whole, mut parts) = (page.get(source.clone()).await?, Vec::new());
    for part in whole["linked"].items().iter().filter(|_| super::has_parts(&whole)) {
        parts.extend(
            Some(page.optional(Link::api("/findings").join(part.text())).await?)
                .filter(Value::is_object),
        );
    }
    parts.sort_by_key(|part| ui::timestamp(&part["first_seen"]));
    let devices = page.all(source.join("devices")).await?;
    let history = history(&page, &Vec::from_iter([&whole].into_iter().chain(&parts))).await?;
    let mut steps = finding::steps(&whole);
    // A campaign lists only its first parts.
    let rest = parts.iter().filter(|part| steps.iter().all(|step| step.id != part["id"].text()));
    let rest =
        rest.map(|part| Step { id: part["id"].text(), words: part["display_title"].text(), part });
    steps.extend(Vec::from_iter(rest));
    let timeline = Table::new("Timeline")
        .columns(&["Began", "Finding", "Severity", "Status"])
        .rows(&steps, |Step { words, part, .. }| {
            html! {
                td { (ui::time(part.get("at").unwrap_or(&part["first_seen"]))) }
                td.wide { (words) @if let Some(evidence) = part.get("evidence").and_then(Value::as_str) { small { (page.prose(evidence)) } } }
                td { (ui::status(part["severity"].text())) }
                td { (super::status(part)) }
            }
        });
    let heading = Heading::new(super::title(&whole))
        .parent("Finding", page.link("/findings").join(&id))
        .lead(html! { "Record as of " (ui::time(&page.sites["meta"]["as_of"])) })
        .actions(html! { button.primary type="button" data-print { "Print" } });
    page.render(heading, html! {
        article.report.record {
            section { h2 { "Summary" } dl.facts {
                (ui::fact("Severity", ui::label(whole["severity"].text())))
                (ui::fact("Status", super::status(&whole)))
                (ui::fact("Verdict", ui::label(whole["verdict"].text())))
                (finding::main_facts(&page, &whole))
                @for advice in whole["advice"].items() { (ui::fact("What to do", advice["text"].text())) }
            } }
            @if !parts.is_empty() { section { h2 { "Timeline" } (timeline) } }
            section {
                h2 { "Devices" }
                @if whole["truncated"].flag() { p { "The finding reached its size limit, so further devices were involved that are not listed." } }
                @if whole["read_only"].flag() { p { "It also concerns sites that this record leaves out." } }
                (finding::device_rows(&page, &whole, Table::new("Devices").empty("No device is involved", ""), &devices))
            }
            section { h2 { "Notes and decisions" } (history) }
        }
    })
}
