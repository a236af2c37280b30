//! Marks for what an answer could not cover, and the words of its urgency.

use crate::prelude::*;

/// A short mark beside a figure or a list that depends on a gap. It leads to the gap and its remedy.
pub(crate) fn gap(to: Link, text: &str) -> Html {
    html! { a.gap href=(to) { (text) } }
}

/// The mark for the API's `coverage` object, and its notes on the advisory that was asked for.
pub(crate) fn coverage(page: &Page, coverage: &Value) -> Html {
    let text = match coverage["checked"].number() {
        0 if coverage["devices"].number() > 0 => Some("No device is fully checked"),
        _ if coverage["checked"] != coverage["devices"] => {
            Some("Some devices are not fully checked")
        }
        _ => (!coverage["warnings"].items().is_empty()).then_some("A feed is incomplete"),
    };
    let notes = coverage["notes"].items();
    html! {
        @if text.is_some() || !notes.is_empty() {
            p {
                @if let Some(text) = text { (gap(page.link("/coverage"), text)) }
                @for note in notes { " " small { (ui::sentence(note.text())) "." } }
            }
        }
    }
}

/// When to act on an exposure, an advisory, an action or a work item. Nothing if it has no urgency.
pub(crate) fn urgency_badge(row: &Value) -> Html {
    let Some(word) = row["urgency"].as_str() else { return Html::default() };
    let tone = match word {
        "now" => Tone::Critical,
        "soon" => Tone::Medium,
        _ => Tone::Neutral,
    };
    ui::badge(tone, ui::label(word))
}

/// The same with its deadline, or a dash if nothing is to be done.
pub(crate) fn urgency(row: &Value) -> Html {
    ui::or_dash(html! {
        @if row["urgency"].is_string() {
            (urgency_badge(row)) small.nowrap { "Within " (ui::plural(row["act_within_days"].number(), "day")) }
        }
    })
}

/// Whether a row is about a manufacturer's letter. That has a rating, whose score nobody has stated.
pub(crate) fn is_letter(row: &Value) -> bool {
    row["advisory"].or(row["id"].text()).starts_with("LETTER-")
}

/// The CVSS score of one flaw of a row, or a dash.
pub(crate) fn score(row: &Value, flaw: &Value) -> Html {
    ui::or_dash(if is_letter(row) { String::new() } else { flaw["cvss"].plain() })
}

/// The counts of a row that stands for all CVEs of one software.
pub(crate) fn cve_counts(group: &Value) -> String {
    let all = ui::plural(group["cves"].number(), "CVE");
    match group["known_exploited"].number() {
        0 => all,
        exploited => format!("{all}, {} known exploited", ui::number(exploited)),
    }
}

/// One period of `without_data` or of a hunt's `unsearched`, as a sentence.
pub(crate) fn missing_period(page: &Page, period: &Value) -> Html {
    html! {
        @if period["cause"] == "incomplete" { "Some data is missing " } @else { "No data " }
        @if let Some(site) = period["site"].as_str() { "at " (page.site_title(site)) " " }
        @if period["from"].is_string() { "between " (ui::time(&period["from"])) " and " } @else { "before " }
        (ui::time(&period["until"])) "."
    }
}

/// The periods about which an answer says nothing. Empty if there are none.
pub(crate) fn without_data(page: &Page, periods: &Value) -> Html {
    let all = periods.items();
    html! { @match all {
        [] => {},
        [only] => p { small { (missing_period(page, only)) } },
        _ => details {
            summary { "Data is missing for " (ui::plural(all.len() as u64, "period")) }
            ul { @for period in all { li { (missing_period(page, period)) } } }
        },
    } }
}
