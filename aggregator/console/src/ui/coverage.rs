//! Marks for what an answer could not cover, and the words of its urgency.

use wardmesh_model::detection::hunts::UnsearchedPeriod;
use wardmesh_model::sets::{Cause, Urgency};
use wardmesh_model::system::data_gaps::PeriodWithoutData;
use wardmesh_model::vulnerabilities::coverage::CoverageView;
use wardmesh_model::vulnerabilities::exposures::GroupView;

use crate::prelude::*;

/// A short mark beside a figure or a list that depends on a gap. It leads to the gap and its remedy.
pub(crate) fn gap(to: Link, text: &str) -> Html {
    html! { a.gap href=(to) { (text) } }
}

/// The mark for an answer's coverage, and its notes on the advisory that was asked for.
pub(crate) fn coverage(page: &Page, coverage: Option<&CoverageView>) -> Html {
    let Some(coverage) = coverage else { return Html::default() };
    let text = match coverage.checked {
        0 if coverage.devices > 0 => Some("No device is fully checked"),
        checked if checked != coverage.devices => Some("Some devices are not fully checked"),
        _ => (!coverage.warnings.is_empty()).then_some("A feed is incomplete"),
    };
    html! {
        @if text.is_some() || !coverage.notes.is_empty() {
            p {
                @if let Some(text) = text { (gap(page.link("/coverage"), text)) }
                @for note in &coverage.notes { " " small { (ui::sentence(note)) "." } }
            }
        }
    }
}

/// When to act on an exposure, an advisory, an action or a work item. Nothing if it has no urgency.
pub(crate) fn urgency_badge(urgency: Option<Urgency>) -> Html {
    let Some(urgency) = urgency else { return Html::default() };
    let tone = match urgency {
        Urgency::Now => Tone::Critical,
        Urgency::Soon => Tone::Medium,
        Urgency::Routine => Tone::Neutral,
    };
    ui::badge(tone, ui::label(urgency.as_str()))
}

/// The same with its deadline, or a dash if nothing is to be done.
pub(crate) fn urgency(urgency: Option<Urgency>, within_days: Option<u16>) -> Html {
    ui::or_dash(html! {
        @if urgency.is_some() {
            (urgency_badge(urgency)) small.nowrap { "Within " (ui::plural(within_days.unwrap_or(0), "day")) }
        }
    })
}

/// Whether an advisory is a manufacturer's letter. That has a rating, whose score nobody has stated.
pub(crate) fn is_letter(advisory: &str) -> bool {
    advisory.starts_with("LETTER-")
}

/// The CVSS score of one flaw of an advisory, or a dash.
pub(crate) fn score(advisory: &str, cvss: Option<f64>) -> Html {
    let stated = cvss.filter(|_| !is_letter(advisory));
    ui::or_dash(stated.map_or_default(|score| format!("{score:.1}")))
}

/// The counts of a row that stands for all CVEs of one software.
pub(crate) fn cve_counts(group: &GroupView) -> String {
    let all = ui::plural(group.cves, "CVE");
    match group.known_exploited {
        0 => all,
        exploited => format!("{all}, {} known exploited", ui::number(exploited)),
    }
}

/// A period that a hunt did not search, as a sentence.
pub(crate) fn unsearched(page: &Page, period: &UnsearchedPeriod) -> Html {
    html! {
        @if period.cause == Some(Cause::Incomplete) { "Some data is missing " } @else { "No data " }
        @if let Some(site) = &period.site { "at " (page.site_title(site)) " " }
        @if period.from.is_some() { "between " (ui::time(period.from)) " and " } @else { "before " }
        (ui::time(period.until)) "."
    }
}

/// The same for a period without data.
pub(crate) fn missing_period(page: &Page, period: &PeriodWithoutData) -> Html {
    let PeriodWithoutData { site, from, until, cause } = period.clone();
    unsearched(page, &UnsearchedPeriod { site: Some(site), cause: Some(cause), from, until })
}

/// The periods about which an answer says nothing. Empty if there are none.
pub(crate) fn without_data(page: &Page, periods: &[PeriodWithoutData]) -> Html {
    missing_periods(&Vec::from_iter(periods.iter().map(|period| missing_period(page, period))))
}

/// The same from one sentence for each period.
pub(crate) fn missing_periods(periods: &[Html]) -> Html {
    html! { @match periods {
        [] => {},
        [only] => p { small { (only) } },
        _ => details {
            summary { "Data is missing for " (ui::plural(periods.len(), "period")) }
            ul { @for period in periods { li { (period) } } }
        },
    } }
}
