//! A finding on paper, with nothing cut: every part, device, note and decision.

use wardmesh_model::detection::findings::FindingView;
use wardmesh_model::work::activity::ActivityView;

use super::finding::{self, Step};
use crate::prelude::*;

/// A note or a decision.
struct Entry<'a> {
    at: Time,
    by: String,
    what: String,
    about: &'a str,
}

/// The notes of a finding and its parts, and the decisions about them, oldest first.
async fn history(page: &Page, findings: &[&FindingView]) -> Result<Html, Failure> {
    let mut rows = Vec::new();
    for one in findings {
        let about = &one.display_title;
        let activity: List<ActivityView> =
            page.all(Link::api("/activity").with("subject", one.id)).await?;
        for entry in activity.data {
            let what = page.prose(format!("{} {}", entry.action, entry.detail.text()).trim());
            rows.push(Entry {
                at: entry.at,
                by: entry.person.or_text(&entry.by).to_owned(),
                what,
                about,
            });
        }
        for note in &one.notes {
            let what = format!("Note: {}", note.text);
            rows.push(Entry { at: note.at, by: note.by.clone(), what, about });
        }
    }
    rows.sort_by_key(|entry| entry.at);
    let table = Table::new("Notes and decisions")
        .columns(&["Time", "Person", "What"])
        .empty("No note or decision is recorded", "");
    Ok(table.rows(rows, |Entry { at, by, what, about }| {
        html! {
            td { (ui::time(at)) }
            td { (by) }
            td.lines { (what) @if findings.len() > 1 { small { (about) } } }
        }
    }))
}

pub(super) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let source = Link::api("/findings").join(&id);
    let whole: FindingView = page.get(source.clone()).await?;
    let mut parts: Vec<FindingView> = Vec::new();
    for id in whole.linked.iter().filter(|_| super::has_parts(&whole)) {
        parts.extend(page.optional::<FindingView>(Link::api("/findings").join(id)).await?);
    }
    parts.sort_by_key(|part| part.first_seen);
    let devices = page.all(source.join("devices")).await?;
    let history = history(&page, &Vec::from_iter([&whole].into_iter().chain(&parts))).await?;
    let mut steps = finding::steps(&whole);
    // A campaign lists only its first parts.
    let rest = parts.iter().filter(|part| steps.iter().all(|step| step.id != part.id));
    steps.extend(Vec::from_iter(rest.map(Step::of_finding)));
    let timeline = Table::new("Timeline")
        .columns(&["Began", "Finding", "Severity", "Status"])
        .rows(&steps, |step| {
            html! {
                td { (ui::time(step.at)) }
                td.wide { (step.words) @if let Some(evidence) = step.evidence { small { (page.prose(evidence)) } } }
                td { (ui::status(step.severity.as_str())) }
                td { (super::status(step.status)) }
            }
        });
    let heading = Heading::new(&whole.display_title)
        .parent("Finding", page.link("/findings").join(&id))
        .lead(html! { "Record as of " (ui::time(page.sites.meta.as_of)) })
        .actions(html! { button.primary type="button" data-print { "Print" } });
    page.render(heading, html! {
        article.report.record {
            section { h2 { "Summary" } dl.facts {
                (ui::fact("Severity", ui::label(whole.severity.as_str())))
                (ui::fact("Status", super::status(whole.status)))
                (ui::fact("Verdict", whole.verdict.map_or_default(|verdict| ui::label(verdict.as_str()))))
                (finding::main_facts(&page, &whole))
                @for advice in &whole.advice { (ui::fact("What to do", &advice.text)) }
            } }
            @if !parts.is_empty() { section { h2 { "Timeline" } (timeline) } }
            section {
                h2 { "Devices" }
                @if whole.truncated { p { "The finding reached its size limit, so further devices were involved that are not listed." } }
                @if whole.read_only { p { "It also concerns sites that this record leaves out." } }
                (finding::device_rows(&page, &whole, Table::new("Devices").empty("No device is involved", ""), &devices))
            }
            section { h2 { "Notes and decisions" } (history) }
        }
    })
}
