//! Cards, badges, notices and other small blocks.

use maud::ToHtml;
use wardmesh_model::detection::findings::FindingHost;
use wardmesh_model::inventory::device_row::{Assessment, RiskView};
use wardmesh_model::sets::RiskLevel;

use crate::prelude::*;

/// The colour of a status. It renders as its CSS class, and always accompanies a word.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tone {
    Critical,
    High,
    Medium,
    Good,
    Info,
    Neutral,
}

impl Tone {
    /// The tone of one of the API's severities, risk levels or states.
    pub(crate) fn of(word: &str) -> Self {
        match word {
            "critical" | "silent" | "blind" | "failed" | "failing" | "affected" => Self::Critical,
            "high" | "degraded" | "quarantined" | "stale" | "likely" => Self::High,
            "medium" | "unwatched" | "pending" | "possible" => Self::Medium,
            "ok" | "online" | "active" | "resolved" | "approved" | "fixed" | "mitigated" => {
                Self::Good
            }
            "low" | "open" | "new" | "running" | "enrolled" => Self::Info,
            "drifted" | "unapproved" | "overdue" | "blocked" | "expired" => Self::Critical,
            "lost" | "missing" | "partial" | "outside-window" => Self::High,
            "check" | "deferred" | "needs-second-approval" | "outdated" | "unreviewed" => {
                Self::Medium
            }
            "current" | "deployed" | "vendor_fix" | "done" | "allowed" => Self::Good,
            "needs-enrolment" => Self::Medium,
            "simulated" | "monitoring" | "watching" | "invited" => Self::Info,
            _ => Self::Neutral,
        }
    }
}

impl ToHtml for Tone {
    fn append_html_to(&self, output: &mut maud::Output) {
        output.push(match self {
            Self::Critical => "critical",
            Self::High => "high",
            Self::Medium => "medium",
            Self::Good => "good",
            Self::Info => "info",
            Self::Neutral => "neutral",
        });
    }
}

pub(crate) fn badge(tone: Tone, text: impl ToHtml) -> Html {
    html! { span.badge.(tone) { (text) } }
}

/// A badge for a severity, risk level or state. Nothing for an empty word.
pub(crate) fn status(word: &str) -> Html {
    html! { @if !word.is_empty() { (badge(Tone::of(word), ui::label(word))) } }
}

/// A device's risk score and level. A low score of an unchecked device is no all-clear.
pub(crate) fn risk(risk: &RiskView) -> Html {
    let (score, level) = (risk.score, risk.level.as_str());
    let reason = ui::sentence(risk.assessment_reason.text());
    let rated = badge(Tone::of(level), html! { b { (score) } " " (ui::label(level)) });
    let mark = |words: &str| html! { " " span.gap.check-mark title=(format!("{words}. {reason}").trim_end()) { span { (words) } } };
    html! {
        @match risk.assessment {
            Assessment::NotChecked if risk.level <= RiskLevel::Low => {
                span.badge.neutral title=(reason) { "Not checked" }
                @if score > 0 { " " small.inline { "at least " (score) } }
            }
            Assessment::NotChecked => { (rated) (mark("Not checked")) }
            Assessment::PartlyChecked => { (rated) (mark("Partly checked")) }
            Assessment::Checked => (rated),
        }
    }
}

pub(crate) fn notice(tone: Tone, title: &str, body: impl ToHtml) -> Html {
    html! { div.notice.(tone) { strong { (title) } (body) } }
}

pub(crate) fn card(title: &str, body: impl ToHtml) -> Html {
    card_with(title, "", body)
}

/// A card with a link or a remark beside its title.
pub(crate) fn card_with(title: &str, aside: impl ToHtml, body: impl ToHtml) -> Html {
    html! { section.card { div.card-head { h2 { (title) } div.row { (aside) } } (body) } }
}

/// A card that opens on demand, usually around a form.
pub(crate) fn disclosure(title: &str, body: impl ToHtml) -> Html {
    html! { details.card { summary { (title) } div.stack { (body) } } }
}

/// A headline number, for use inside `div.stats`.
pub(crate) fn stat(
    label: &str,
    value: impl ToHtml,
    note: &str,
    tone: Tone,
    link: Option<Link>,
) -> Html {
    let body = html! { span { (label) } strong { (value) } small { (note) } };
    html! {
        @if let Some(link) = link { a.stat.(tone) href=(link) { (body) } } @else { div.stat.(tone) { (body) } }
    }
}

/// Says why there is nothing to show and what to do next.
pub(crate) fn empty(title: &str, advice: impl ToHtml) -> Html {
    html! { div.empty { strong { (title) } div { (advice) } } }
}

/// Links to sibling views: label, URL and whether it is the current one.
pub(crate) fn tabs<L: ToHtml>(name: &str, tabs: impl IntoIterator<Item = (L, Link, bool)>) -> Html {
    html! {
        nav.tabs aria-label=(name) {
            @for (label, link, current) in tabs { a href=(link) aria-current=[current.then_some("page")] { (label) } }
        }
    }
}

/// A row of `dl.facts`. Nothing for an empty value.
pub(crate) fn fact(name: &str, value: impl ToHtml) -> Html {
    html! { @if let Some(value) = super::non_empty(value) { dt { (name) } dd { (value) } } }
}

/// A command or file with a button that copies it.
pub(crate) fn code(text: &str) -> Html {
    html! { div.code { pre tabindex="0" { (text) } button.small type="button" data-copy { "Copy" } } }
}

/// A link to a device or to listed equipment. Plain text if it has no id.
pub(crate) fn device_link(id: Option<impl ToString>, name: &str) -> Html {
    link_to_device(&id.map_or_default(|id| id.to_string()), name)
}

fn link_to_device(id: &str, name: &str) -> Html {
    html! { @if id.is_empty() { (name) } @else { a href=(Link::console("/devices").join(id)) { (name) } } }
}

pub(crate) fn host_link(host: &FindingHost) -> Html {
    device_link(host.device, &ui::host_name(host))
}
