//! The triage queue.

mod evidence;
mod exceptions;
pub(super) mod finding;
mod incident;
mod record;
mod response;
mod suppressions;

use wardmesh_common::rule::RuleName;
use wardmesh_model::detection::findings::{FindingCounts, FindingView, Involvement, Triaged};
use wardmesh_model::sets::FindingStatus;

use crate::pages::lists::{FINDINGS, List};
use crate::pages::parts;
use crate::pages::work::owners::{self, Owners};
use crate::prelude::*;

/// The status that each triage button sets.
const TRANSITIONS: [(FindingStatus, &str); 4] = [
    (FindingStatus::Ack, "Acknowledge"),
    (FindingStatus::InProgress, "In progress"),
    (FindingStatus::Resolved, "Resolve"),
    (FindingStatus::Open, "Reopen"),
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

pub(crate) fn status(status: FindingStatus) -> Html {
    let label = match status {
        FindingStatus::Open => "Open",
        FindingStatus::Ack => "Acknowledged",
        FindingStatus::InProgress => "In progress",
        FindingStatus::Suppressed => "Suppressed",
        FindingStatus::Resolved => "Resolved",
    };
    ui::badge(Tone::of(status.as_str()), label)
}

/// The site of a finding that has exactly one, or else `""`.
fn only_site(finding: &FindingView) -> &str {
    if let [site] = &finding.sites[..] { site.as_str() } else { "" }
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
pub(crate) fn brief(page: &Page, name: &str, empty: &str, findings: &[FindingView]) -> Html {
    Table::new(name).columns(&["Severity", "Finding", "Status", "Last seen"]).empty(empty, "").rows(
        findings,
        |finding| {
            html! {
                td { (ui::status(finding.severity.as_str())) }
                td.wide {
                    a href=(page.link("/findings").join(finding.id)) { (finding.display_title) }
                    small {
                        (sites(page, finding)) (reach(finding))
                    }
                }
                td { (status(finding.status)) small { (assignee(finding)) } }
                td { (ui::ago(page, finding.last_seen)) }
            }
        },
    )
}

fn assignee(finding: &FindingView) -> Html {
    owners::shown(finding.assignee.as_deref(), finding.assignee_name.as_deref())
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
        .with("since", list.meta().map_or_default(|meta| meta.as_of.to_string()));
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
    let is_nested = list.summary().group.is_empty();
    let counts: FindingCounts =
        page.get(list.selection(Link::api("/findings/counts")).with("nested", is_nested)).await?;
    let badges = html! { div.row.severities { @for severity in parts::SEVERITIES {
        @if let Some(&count) = counts.by_severity.get(severity) {
            a.badge.count.(Tone::of(severity)) href=(list.refined(|term| term.field == "severity", &format!("severity:{severity}"))) { b { (ui::number(count)) } " " (severity) }
        }
    } } };
    let medians = html! { p.row { @for (median, verb) in [(counts.median_seconds_to_acknowledge, "acknowledge"), (counts.median_seconds_to_resolve, "resolve")] {
        @if let Some(seconds) = median { small { "Median time to " (verb) ": " (ui::duration(seconds)) } }
    } } };
    Ok(Counts { badges, medians })
}

/// For a device that a finding's source only reached, whether it answered.
pub(crate) fn involvement(finding: &FindingView) -> &'static str {
    match finding.involvement {
        Some(Involvement::Answered) => " · reached this device, which answered",
        Some(Involvement::Reached) => " · reached this device, which did not answer",
        Some(Involvement::Affected) | None => "",
    }
}

/// Whether a finding is a campaign or an incident.
pub(super) fn has_parts(finding: &FindingView) -> bool {
    RuleName::find(&finding.rule).is_some_and(RuleName::has_parts)
}

/// The title for people of a finding in the API's JSON. Older nodes send only `title`.
#[must_use]
pub fn finding_title(finding: &Value) -> String {
    finding["display_title"].as_str().or_text(finding["title"].as_str().text()).to_owned()
}

pub(crate) fn sites(page: &Page, finding: &FindingView) -> String {
    match finding.sites.len() {
        ..3 => page.site_titles(&finding.sites),
        count => ui::plural(count, "site"),
    }
}

/// The end of a line about a finding: how many medical devices its source reached.
pub(crate) fn reach(finding: &FindingView) -> String {
    match finding.medical_reached_count {
        0 => String::new(),
        count => format!(" · reached {}", ui::plural(count, "medical device")),
    }
}

/// The first advice of a pending incident. Empty for another finding.
pub(crate) fn first_step(finding: &FindingView) -> Html {
    let is_pending = !matches!(finding.status, FindingStatus::Resolved | FindingStatus::Suppressed);
    let advice = finding.advice.first().filter(|_| is_pending);
    html! { @if let Some(advice) = advice { small { b { "First: " } (advice.text) } } }
}

pub(crate) fn title_cell(page: &Page, finding: &FindingView) -> Html {
    let id = finding.id.to_string();
    let suppress = page.may("POST", "/findings/triage").then(|| suppressions::link(finding));
    let parts = &finding.parts;
    let open = |id: &str| page.back().with("open", id);
    html! {
        a id=(id) href=(open(&id)) data-open data-suppress=[suppress] aria-current=[(page.query("open") == id).then_some("true")] { (finding.display_title) }
        small {
            (ui::rule_name(&finding.rule))
            @if !finding.sites.is_empty() { " · " (sites(page, finding)) }
            @if finding.count > 1 && parts.is_empty() { " · " (ui::plural(finding.count, "time")) }
            (reach(finding)) (involvement(finding))
            @if !has_parts(finding) && !finding.linked.is_empty() { " · part of an incident or campaign, which may have an owner" }
            @if let Some(verdict) = finding.verdict { " · " (ui::label(verdict.as_str())) }
        }
        (first_step(finding))
        @if !parts.is_empty() {
            details.parts {
                summary { (ui::plural(finding.linked_count, "part")) }
                ul { @for part in parts { li.signal.(Tone::of(part.severity.as_str())) { a href=(open(&part.id.to_string())) data-open { (part.display_title) } } } }
            }
        }
    }
}

fn bulk_actions(choices: &Owners) -> Html {
    let (common, rare): (Vec<_>, Vec<_>) = TRANSITIONS
        .into_iter()
        .partition(|(status, _)| matches!(status, FindingStatus::Ack | FindingStatus::Resolved));
    let buttons = |transitions: &[(FindingStatus, &str)]| {
        html! {
            @for (status, label) in transitions { button.primary[*status == FindingStatus::Ack] name="status" value=(status.as_str()) { (label) } }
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
    if form.all("id").is_empty() || change == json!({}) {
        return Err(Failure::invalid(
            "Select findings, then choose a status, an assignee or a note.",
        ));
    }
    change["ids"] = json!(form.all("id"));
    let answer: Triaged =
        page.send("POST", Link::api("/findings/triage"), &change).await?.read()?;
    page.changed(page.back(), &format!("Updated {}.", ui::plural(answer.updated, "finding"))).await
}
