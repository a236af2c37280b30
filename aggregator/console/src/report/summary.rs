//! The first page of the report: headline numbers, their limits, priorities and the trend.

use wardmesh_common::id::SiteId;
use wardmesh_model::sets::{Feed, FeedState, Severity};

use super::evidence::{Evidence, facet_count};
use crate::prelude::*;

pub(super) fn summary(evidence: &Evidence) -> Html {
    let figures = &evidence.figures;
    let stat = |key: &str, note: &str, tone| {
        let value = figures.value(key);
        ui::stat(
            figures.title(key),
            ui::number(value),
            note,
            if value > 0 { tone } else { Tone::Neutral },
            None,
        )
    };
    let (limits, actions) = (limits(evidence), &evidence.actions);
    html! {
        div.stats {
            (stat("medical_devices", &format!("of {}", ui::plural(evidence.devices(), "device")), Tone::Neutral))
            (stat("high_risk", "risk of 40 or more out of 100", Tone::High))
            (stat("severe_findings", &format!("of {} unresolved", ui::number(evidence.counts.unresolved())), Tone::Critical))
            @if evidence.has_advisories() {
                (stat("vulnerable", &format!("{} not fully checked", ui::number(figures.value("unchecked"))), Tone::High))
            } @else {
                (ui::stat("Vulnerable", "–", "not assessed", Tone::Neutral, None))
            }
        }
        (first_things(evidence))
        @if !actions.is_empty() {
            h3 { "What to do next" }
            ol.priorities {
                @for action in actions {
                    li { span { (ui::with_dates(action.display_title.or_text(&action.title))) } small { (crate::pages::remedy_units(action)) } }
                }
            }
        }
        @if !limits.is_empty() {
            (ui::notice(Tone::Medium, "These figures may understate the risk", html! { ul { @for limit in limits { li { (limit) } } } }))
        }
    }
}

/// What comes before routine work, in the overview's order.
fn first_things(evidence: &Evidence) -> Html {
    let severe = evidence.findings.iter().filter(|one| one.severity >= Severity::High);
    // The titles of findings and work may name other sites.
    let is_own = |sites: &[SiteId]| evidence.site.is_empty() || sites.len() == 1;
    let items = html! {
        @for one in severe.filter(|one| is_own(&one.sites)).take(3) { li { span { (one.display_title) } small { (ui::label(one.severity.as_str())) } } }
        @for one in &evidence.overdue {
            li {
                span { "Overdue: " @if is_own(&one.sites) { (one.title) } @else { "work item " (one.id) } }
                small {
                    @if is_own(&one.sites) { (one.owner_name.or_text(one.owner.or_text("Unassigned"))) " · " }
                    "Due " (ui::day(one.due))
                }
            }
        }
        @if let count @ 1.. = evidence.figures.value("vulnerable_life_support") { li { span { (ui::plural(count, "life-support device")) " with known vulnerabilities" } } }
        @if let count @ 1.. = evidence.figures.value("blind_spots") { li { span { "No traffic is seen from " (ui::plural(count, "network")) } } }
    };
    html! { @if let Some(items) = ui::non_empty(items) { h3 { "Most urgent" } ol.priorities { (items) } } }
}

/// The figures and limits that a mail states above the report.
pub(crate) fn headlines(evidence: &Evidence) -> (Vec<(String, u64)>, String) {
    let keys = [
        "severe_findings",
        "overdue_work",
        "vulnerable_life_support",
        "blind_spots",
        "high_risk",
        "medical_devices",
        "vulnerable",
    ];
    let figures =
        keys.map(|key| (evidence.figures.title(key).to_owned(), evidence.figures.value(key)));
    (figures.into(), limits(evidence).join(" "))
}

fn limits(evidence: &Evidence) -> Vec<String> {
    let (reporting, active) = evidence.reporting();
    let blind_spots = evidence.figures.value("blind_spots");
    let coverage = [
        (evidence.figures.seen("devices") == 0, "No device has been seen yet.".to_owned()),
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
            evidence.figures.listed("devices") > 0,
            format!(
                "The figures include {} that no sensor has seen. An equipment list's versions may be outdated.",
                ui::plural(evidence.figures.listed("devices"), "listed device")
            ),
        ),
        (evidence.figures.value("unchecked") > 0, evidence.checked()),
        (
            evidence.figures.value("unchecked") == 0
                && evidence.coverage.as_ref().is_some_and(|all| all.checked != all.devices),
            "Some equipment that is not medical was not fully checked.".to_owned(),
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
            evidence.is_unconfirmed,
            "Wardmesh's servers could not confirm this data, so it may be outdated.".to_owned(),
        ),
    ];
    let feeds = evidence.feeds.feeds.iter().filter_map(|feed| {
        let state = match (feed.feed, feed.state) {
            (_, FeedState::Current) | (Feed::Osv | Feed::Recalls, FeedState::Missing) => {
                return None;
            }
            (_, FeedState::Missing) => "not loaded",
            (_, FeedState::Partial) => "only partly loaded",
            (_, FeedState::Stale) => "out of date",
        };
        let name = match feed.feed {
            Feed::Csaf => "Vulnerability advisories",
            Feed::Kev => "Records of known exploitation (KEV)",
            Feed::Epss => "Forecasts of exploitation (EPSS)",
            Feed::Nvd => "CVE records (NVD)",
            Feed::Osv => "Records of vulnerable packages (OSV)",
            Feed::Recalls => "Recalls",
        };
        Some(format!("{name} are {state}."))
    });
    coverage
        .into_iter()
        .filter_map(|(applies, text)| applies.then_some(text))
        .chain(feeds)
        .collect()
}

pub(super) fn trend(evidence: &Evidence) -> Html {
    let levels = ["critical", "high", "medium", "low", "none"].map(|level| {
        (ui::label(level), facet_count(&evidence.inventory, "risk", level), Tone::of(level))
    });
    let keys = [
        "severe_findings",
        "overdue_work",
        "vulnerable_life_support",
        "high_risk",
        "medical_devices",
        "unidentified",
        "vulnerable",
        "exploited",
        "unchecked",
        "segmented",
        "contained",
        "days_to_remediate",
    ];
    html! {
        figure { h3 { "Devices by risk level now" } (chart::shares(&levels)) }
        @if evidence.is_capture {
            p.muted { "Packet captures give one measurement. A trend needs continuous monitoring." }
        } @else {
            figure { (evidence.figures.chart()) }
            figure { (evidence.figures.over_time(&keys)) }
            p { (crate::pages::work::timeliness(&evidence.deadlines)) }
            p { small {
                "Percentages are shares of the medical devices. Days to remediate run from opening a work item until it is done on a device."
                @if evidence.figures.listed("devices") > 0 { " The lines and the changes, with their percentages, count only devices that a sensor has seen." }
                @if evidence.figures.has_imported_days() { " Some earlier days were imported, not measured here." }
            } }
        }
    }
}
