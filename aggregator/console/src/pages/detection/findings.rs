//! The triage queue.

mod evidence;
mod exceptions;
pub(super) mod finding;
mod incident;
mod record;
mod response;
mod suppressions;

use wardmesh_common::rule::RuleName;

use crate::pages::lists::{FINDINGS, List};
use crate::pages::parts;
use crate::pages::work::owners::{self, Owners};
use crate::prelude::*;

const STATUSES: [(&str, &str); 5] = [
    ("open", "Open"),
    ("ack", "Acknowledged"),
    ("in_progress", "In progress"),
    ("suppressed", "Suppressed"),
    ("resolved", "Resolved"),
];

/// The status that each triage button sets.
const TRANSITIONS: [(&str, &str); 4] = [
    ("ack", "Acknowledge"),
    ("in_progress", "In progress"),
    ("resolved", "Resolve"),
    ("open", "Reopen"),
];

pub(super) const VIEWS: [(&str, &str); 4] = [
    ("Queue", "/findings"),
    ("Rules", "/lists/detection-rules"),
    ("Exceptions", exceptions::PATH),
    ("Hunts", "/hunts"),
];

const VERDICTS: [&str; 3] = ["true_positive", "benign", "false_positive"];

pub(crate) fn routes() -> Router {
    Router::new()
        .route("/console/findings", get(queue).post(triage))
        .route("/console/findings/{id}", get(finding::show).post(response::update))
        .route("/console/findings/{id}/stix", get(finding::stix))
        .route("/console/findings/{id}/allow", post(response::allow))
        .route("/console/findings/{id}/block", post(response::block))
        .route("/console/findings/{id}/evidence/{event}", get(evidence::show))
        .route("/console/findings/{id}/expect", post(exceptions::expect))
        .route("/console/findings/{id}/authorise", post(exceptions::authorise))
        .route("/console/findings/{id}/record", get(record::show))
        .route("/console/findings/exceptions", get(exceptions::list).post(exceptions::create))
        .route("/console/findings/exceptions/{id}/end", post(exceptions::end))
        .route("/console/findings/suppressions", get(suppressions::show).post(suppressions::create))
}

pub(crate) fn status(finding: &Value) -> Html {
    let word = finding["status"].text();
    let known = STATUSES.iter().find(|(status, _)| *status == word);
    ui::badge(Tone::of(word), known.map_or(word, |(_, label)| label))
}

/// The site of a finding that has exactly one, or else `""`.
fn only_site(finding: &Value) -> &str {
    if let [site] = finding["sites"].items() { site.text() } else { "" }
}

/// The API's list, without the IDs of each campaign's parts.
pub(crate) fn brief_source() -> Link {
    Link::api("/findings").with("max_linked", 0)
}

/// Limits a list to the findings that still need a person.
pub(crate) fn pending(list: Link) -> Link {
    list.and("status", "open").and("status", "ack").and("status", "in_progress")
}

/// A short list of findings on another page.
pub(crate) fn brief(page: &Page, name: &str, empty: &str, findings: &Value) -> Html {
    Table::new(name).columns(&["Severity", "Finding", "Status", "Last seen"]).empty(empty, "").rows(
        findings.items(),
        |finding| {
            html! {
                td { (ui::status(finding["severity"].text())) }
                td.wide {
                    a href=(page.link("/findings").join(finding["id"].text())) { (title(finding)) }
                    small {
                        (sites(page, finding)) (reach(finding))
                    }
                }
                td { (status(finding)) small { (owners::shown(finding, "assignee")) } }
                td { (ui::ago(page, &finding["last_seen"])) }
            }
        },
    )
}

fn verdict_field() -> Html {
    Field::new("verdict", "Verdict").placeholder("None").keywords(&VERDICTS)
}

async fn queue(page: Page) -> Reply {
    let list = List::read(&page, &FINDINGS).await?;
    let counts = severity_counts(&page, &list).await?;
    let opened = finding::panel(&page).await?;
    let may_triage = page.may("POST", "/findings/triage") && list.total() > 0;
    let stream = page
        .forward(Link::api("/stream"), &["site"])
        .with("topics", "findings")
        .with("since", list.answer["meta"]["as_of"].text());
    let choices = Owners::read(&page).await?;
    let actions =
        list.actions(&[("Mine", owners::own(&page, page.link("/findings"), "assignee"))]).await?;
    let heading = Heading::new("Findings")
        .lead(crate::pages::vulnerabilities::coverage::detection_gap(&page).await?)
        .actions(html! {
            span.signal.neutral data-live-status aria-live="polite" { "Not live" }
            button.quiet type="button" data-live-pause { "Pause" }
            (actions)
        });
    list.reply(page.render(heading, html! {
        (parts::tabs(&page, "Queue", &VIEWS))
        (list.bar())
        div.queue {
            div.stack #queue data-stream=(stream) {
                (list.tools(counts.badges))
                (page.form(Link::console("/findings"), html! { (list.table(may_triage.then_some("id"))) @if may_triage { (bulk_actions(&choices)) } }))
                (counts.medians)
            }
            aside #panel aria-label="Opened finding" tabindex="-1" { (opened) }
        }
    }))
}

pub(crate) fn rules(page: &Page, list: &List<'_>, actions: Html) -> Reply {
    page.render(
        Heading::new("Findings").actions(actions),
        html! { (parts::tabs(page, "Rules", &VIEWS)) (list.whole()) },
    )
}

#[derive(Default)]
struct Counts {
    badges: Html,
    medians: Html,
}

/// The number of the list's findings of each severity, and their times to respond.
async fn severity_counts(page: &Page, list: &List<'_>) -> Result<Counts, Failure> {
    if list.total() == 0 {
        return Ok(Counts::default());
    }
    let is_nested = list.answer["summary"]["group"].items().is_empty();
    let counts =
        page.get(list.selection(Link::api("/findings/counts")).with("nested", is_nested)).await?;
    let badges = html! { div.row.severities { @for severity in parts::SEVERITIES {
        @if let Some(count) = counts["by_severity"][severity].as_u64() {
            a.badge.count.(Tone::of(severity)) href=(list.refined(|term| term["field"] == "severity", &format!("severity:{severity}"))) { b { (ui::number(count)) } " " (severity) }
        }
    } } };
    let medians = html! { p.row { @for (name, verb) in [("median_seconds_to_acknowledge", "acknowledge"), ("median_seconds_to_resolve", "resolve")] {
        @if let Some(seconds) = counts[name].as_u64() { small { "Median time to " (verb) ": " (ui::duration(seconds)) } }
    } } };
    Ok(Counts { badges, medians })
}

/// For a device that a finding's source only reached, whether it answered.
pub(crate) fn involvement(finding: &Value) -> &'static str {
    match finding["involvement"].text() {
        "answered" => " · reached this device, which answered",
        "reached" => " · reached this device, which did not answer",
        _ => "",
    }
}

/// Whether a finding is a campaign or an incident.
pub(super) fn has_parts(finding: &Value) -> bool {
    RuleName::find(finding["rule"].text()).is_some_and(RuleName::has_parts)
}

/// The title of a finding of the API, for people. Older nodes send only `title`.
pub fn title(finding: &Value) -> String {
    finding["display_title"].or(finding["title"].text()).to_owned()
}

pub(crate) fn sites(page: &Page, finding: &Value) -> String {
    match finding["sites"].items().len() {
        ..3 => page.site_titles(&finding["sites"]),
        count => ui::plural(count as u64, "site"),
    }
}

/// The end of a line about a finding: how many medical devices its source reached.
pub(crate) fn reach(finding: &Value) -> String {
    match finding["medical_reached_count"].number() {
        0 => String::new(),
        count => format!(" · reached {}", ui::plural(count, "medical device")),
    }
}

/// The first advice of a pending incident. Empty for another finding.
pub(crate) fn first_step(finding: &Value) -> Html {
    let is_pending = !matches!(finding["status"].text(), "resolved" | "suppressed");
    let advice = finding["advice"].items().first().filter(|_| is_pending);
    html! { @if let Some(advice) = advice { small { b { "First: " } (advice["text"].text()) } } }
}

pub(crate) fn title_cell(page: &Page, finding: &Value) -> Html {
    let id = finding["id"].text();
    let title = title(finding);
    let suppress = page.may("POST", "/findings/triage").then(|| suppressions::link(finding));
    let parts = finding["parts"].items();
    let open = |id: &str| page.back().with("open", id);
    html! {
        a id=(id) href=(open(id)) data-open data-suppress=[suppress] aria-current=[(page.query("open") == id).then_some("true")] { (title) }
        small {
            (ui::rule_name(finding["rule"].text()))
            @if !finding["sites"].items().is_empty() { " · " (sites(page, finding)) }
            @if finding["count"].number() > 1 && parts.is_empty() { " · " (ui::plural(finding["count"].number(), "time")) }
            (reach(finding)) (involvement(finding))
            @if !has_parts(finding) && !finding["linked"].items().is_empty() { " · part of an incident or campaign, which may have an owner" }
            @if let Some(verdict) = finding["verdict"].as_str() { " · " (ui::label(verdict)) }
        }
        (first_step(finding))
        @if !parts.is_empty() {
            details.parts {
                summary { (ui::plural(finding["linked_count"].number(), "part")) }
                ul { @for part in parts { li.signal.(Tone::of(part["severity"].text())) { a href=(open(part["id"].text())) data-open { (part["display_title"].text()) } } } }
            }
        }
    }
}

fn bulk_actions(choices: &Owners) -> Html {
    let (common, rare): (Vec<_>, Vec<_>) =
        TRANSITIONS.into_iter().partition(|(status, _)| matches!(*status, "ack" | "resolved"));
    let buttons = |transitions: &[(&str, &str)]| {
        html! {
            @for (status, label) in transitions { button.primary[*status == "ack"] name="status" value=(status) { (label) } }
        }
    };
    let update = html! {
        div.fields {
            (choices.field(Field::new("assignee", "Assign to").placeholder("No change"), ""))
            (Field::new("note", "Note").placeholder("No patient names").text())
            (verdict_field())
        }
        div.row { button.primary { "Save" } (buttons(&rare)) }
    };
    html! {
        (ui::selection_bar(&Html::default(), &html! { (ui::selection_menu("Update", &update)) (buttons(&common)) }))
        p.row.muted.no-print.keys {
            @for (key, effect) in [("j", "next"), ("k", "previous"), ("Enter", "open"), ("x", "select"), ("a", "acknowledge"), ("r", "resolve"), ("s", "suppress")] {
                small { kbd { (key) } " " (effect) }
            }
        }
    }
}

async fn triage(page: Page, form: Form) -> Reply {
    let mut change = parts::filled(&form, &["status", "assignee", "note", "verdict"]);
    if form.all("id").is_empty() || change.members().next().is_none() {
        return Err(Failure::invalid(
            "Select findings, then choose a status, an assignee or a note.",
        ));
    }
    change["ids"] = json!(form.all("id"));
    let answer = page.send("POST", Link::api("/findings/triage"), &change).await?;
    page.changed(
        page.back(),
        &format!("Updated {}.", ui::plural(answer["updated"].number(), "finding")),
    )
    .await
}
