//! The first page of the report: headline numbers, their limits, priorities and the trend.

use super::evidence::{Evidence, TREND_DAYS, high_risk};
use crate::prelude::*;

pub(super) fn summary(evidence: &Evidence) -> Markup {
    let stat = |label, value: u64, note: &str, tone| {
        ui::stat(label, ui::number(value), note, if value > 0 { tone } else { Tone::Neutral }, None)
    };
    let severe = evidence.counts.severe();
    let campaigns = evidence.counts.campaigns["total"].number();
    let (limits, actions) = (limits(evidence), evidence.actions.items());
    html! {
        div.stats {
            (stat("Medical devices", evidence.medical["total"].number(), &format!("of {}", ui::plural(evidence.devices(), "device")), Tone::Neutral))
            (stat("Devices at high risk", high_risk(evidence.today()), "score of 40 or more", Tone::High))
            (stat("Severe findings", severe, &format!("of {} unresolved", ui::number(evidence.counts.unresolved())), Tone::Critical))
            @if evidence.has_advisories() {
                (stat("Open advisories", evidence.open_advisories().count() as u64, "matching equipment", Tone::High))
            } @else {
                (ui::stat("Open advisories", "–", "not assessed", Tone::Neutral, None))
            }
        }
        @if campaigns > 0 {
            (ui::notice(Tone::Critical, &ui::plural(campaigns, "unresolved campaign"), "The same hostile activity was seen at several sites. See Findings."))
        }
        (first_things(evidence))
        @if !actions.is_empty() {
            h3 { "Actions that remove the most risk in total" }
            ol.priorities { @for action in actions {
                li { span { (crate::pages::in_words(action["action"].text())) } small { "Highest score " (action["max_risk"].number()) } }
            } }
        }
        @if !limits.is_empty() {
            (ui::notice(Tone::Medium, "These figures may understate the risk", html! { ul { @for limit in limits { li { (limit) } } } }))
        }
    }
}

/// Life-support devices with a value of `exposed`.
fn vital(evidence: &Evidence, exposed: &str) -> u64 {
    evidence
        .vital
        .items()
        .iter()
        .find(|row| row["values"]["exposed"].text() == exposed)
        .map_or(0, |row| row["count"].number())
}

/// What comes before routine work, in the overview's order.
fn first_things(evidence: &Evidence) -> Markup {
    let severe = crate::pages::without_parts(&evidence.findings)
        .filter(|one| matches!(one["severity"].text(), "critical" | "high"));
    // The titles of findings and work may name other sites.
    let is_own = |sites: &Value| evidence.site.is_empty() || sites.items().len() == 1;
    let items = html! {
        @for one in severe.filter(|one| is_own(&one["sites"])).take(3) { li { span { "Incident: " (crate::pages::finding_title(one)) } small { (ui::label(one["severity"].text())) } } }
        @for one in evidence.rates.overdue.items().iter().take(3) {
            li {
                span { "Overdue: " @if is_own(&one["sites"]) { (one["title"].text()) } @else { "work item " (one["id"].number()) } }
                small { "Due " (format!("{:.10}", one["due"].text())) }
            }
        }
        @if let count @ 1.. = vital(evidence, "yes") { li { span { (ui::plural(count, "life-support device")) " with known vulnerabilities" } } }
        @if let count @ 1.. = evidence.networks.items().len() { li { span { "No traffic is seen from " (ui::plural(count as u64, "network")) } } }
    };
    html! { @if !items.0.is_empty() { h3 { "First" } ol.priorities { (items) } } }
}

/// The figures and limits that a mail states above the report.
pub(crate) fn headlines(evidence: &Evidence) -> (Vec<(String, u64)>, String) {
    let figures = [
        ("Severe findings", evidence.counts.severe()),
        ("Overdue work", evidence.rates.overdue.items().len() as u64),
        ("Vulnerable life support", vital(evidence, "yes")),
        ("Blind spots", evidence.networks.items().len() as u64),
        ("Devices at high risk", high_risk(evidence.today())),
        ("Medical devices", evidence.medical["total"].number()),
    ];
    (
        figures.into_iter().map(|(name, count)| (name.to_owned(), count)).collect(),
        limits(evidence).join(" "),
    )
}

fn limits(evidence: &Evidence) -> Vec<String> {
    let (reporting, active) = evidence.reporting();
    let blind_spots = evidence.networks.items().len() as u64;
    let coverage = [
        (evidence.devices() == 0, "No device has been seen yet.".to_owned()),
        (evidence.is_capture, "Only the traffic in the capture files was analysed.".to_owned()),
        (
            !evidence.is_capture && reporting < active,
            format!(
                "Data is missing from {} of {}.",
                active - reporting,
                ui::plural(active, "site")
            ),
        ),
        (
            evidence.risks.items().iter().any(|row| row["seen"] == false),
            "Listed equipment that no sensor has seen is ranked among the risks, but not counted as devices.".to_owned(),
        ),
        (
            evidence.coverage()["checked"] != evidence.coverage()["devices"],
            format!("Vulnerabilities: {}.", evidence.coverage()["summary"].text()),
        ),
        (
            evidence.unread_files > 0,
            format!("{} could not be read.", ui::plural(evidence.unread_files, "input file")),
        ),
        (
            blind_spots > 0,
            format!("No traffic is seen from {}.", ui::plural(blind_spots, "configured network")),
        ),
        (
            evidence.sites["meta"]["consistency"] == "local",
            "The data was read without the cluster's leader and may be outdated.".to_owned(),
        ),
    ];
    let feeds = evidence.feeds["feeds"].items().iter().filter_map(|feed| {
        let name = match (feed["feed"].text(), feed["state"].text()) {
            (_, "current") | ("osv" | "recalls", "missing") => return None,
            ("csaf", _) => "Vulnerability advisories",
            ("kev", _) => "Records of known exploitation (KEV)",
            ("epss", _) => "Forecasts of exploitation (EPSS)",
            ("nvd", _) => "CVE records (NVD)",
            ("osv", _) => "Records of vulnerable packages (OSV)",
            _ => "Recalls",
        };
        let state = match feed["state"].text() {
            "missing" => "not loaded",
            "partial" => "only partly loaded",
            _ => "out of date",
        };
        Some(format!("{name} are {state}."))
    });
    coverage
        .into_iter()
        .filter_map(|(applies, text)| applies.then_some(text))
        .chain(feeds)
        .collect()
}

pub(super) fn trend(evidence: &Evidence) -> Markup {
    let days = evidence.trend.items();
    let levels = ["critical", "high", "medium", "low", "none"].map(|level| {
        (ui::label(level), evidence.today()["levels"][level].number(), Tone::of(level))
    });
    let series = |name, level: &str| {
        (
            name,
            Tone::of(level),
            days.iter().map(|day| day["levels"][level].number() as f64).collect(),
        )
    };
    let dates: Vec<_> = days.iter().map(|day| ui::day(day["date"].text())).collect();
    html! {
        figure { h3 { "Devices by risk level now" } (chart::shares(&levels)) }
        @if let [first, .., last] = days {
            p {
                "Since " (first["date"].text()) ", devices at high or critical risk went from " (ui::number(high_risk(first)))
                " to " b { (ui::number(high_risk(last))) } ", the mean score from " (first["mean_score"].plain())
                " to " b { (last["mean_score"].plain()) } " and the inventory from " (ui::number(first["devices"].number()))
                " to " (ui::plural(last["devices"].number(), "device")) ". " (days.len()) " of the last " (TREND_DAYS) " days were measured."
            }
            figure { (chart::lines("Devices at risk on each measured day", &dates, &[series("Critical", "critical"), series("High", "high")])) }
        } @else if evidence.is_capture {
            p.muted { "Packet captures give one measurement. A trend needs continuous monitoring." }
        } @else {
            p.muted { "No earlier day has been measured yet. The trend starts on the second day of monitoring." }
        }
    }
}
