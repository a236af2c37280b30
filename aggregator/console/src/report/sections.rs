//! The report's tables of coverage, inventory, risks, findings and segmentation.

use wardmesh_model::detection::findings::FindingCounts;
use wardmesh_model::inventory::device_row::EquipmentState;
use wardmesh_model::segmentation::policies::{RolloutStatus, RolloutView};
use wardmesh_model::sets::{Severity, Standing};
use wardmesh_model::system::sites::SiteView;

use super::evidence::{EXPOSED, Evidence, TOP, facet_count, facet_values, is_deployed};
use crate::prelude::*;

fn count_cell(count: impl ui::Count) -> Html {
    html! { td.num { (ui::number(count)) } }
}

/// The heading of a ranking that shows at most [`TOP`] of `total` rows.
fn ranking(title: &str, total: usize) -> Html {
    html! { h3 { (title) @if total > TOP { " " small { (TOP) " of " (ui::number(total)) } } } }
}

pub(super) fn coverage(evidence: &Evidence) -> Html {
    let at = |key: &str, site: &SiteView| evidence.figures.at_site(key, site);
    let table = Table::new("Sites")
        .columns(&[
            "Site",
            "Monitoring",
            if evidence.is_capture { "Latest traffic" } else { "Last sensor report" },
        ])
        .numbers(&["Blind spots", "Devices", "High risk"])
        .empty("No site is monitored", "");
    html! {
        p {
            "Sensors find devices by listening to the network. "
            "A blind spot is a configured network from which no traffic is seen; other networks may be missing unnoticed."
        }
        (table.rows(evidence.covered_sites(), |site| html! {
            td { b { (evidence.site_names(&[&site.id])) } }
            td { (ui::status(if evidence.is_capture { "capture" } else { site.health.as_str() })) }
            td { (ui::time(site.last_event)) }
            (count_cell(at("blind_spots", site)))
            (count_cell(at("devices", site)))
            (count_cell(at("high_risk", site)))
        }))
        @if evidence.covered_sites().count() > 1 { p { small { "A device that was seen at several sites counts at each." } } }
        @if let Some(site) = &evidence.contacts && !site.contacts.is_empty() {
            figure { h3 { "Contacts" } (ui::contacts(&site.contacts)) }
        }
    }
}

pub(super) fn sites(evidence: &Evidence) -> Html {
    let keys = [
        "medical_devices",
        "without_model",
        "unlisted",
        "vulnerable",
        "unchecked",
        "segmented",
        "contained",
        "overdue_work",
    ];
    let sites = evidence.active_sites().collect();
    html! {
        (evidence.figures.by_site(&keys, sites, usize::MAX, false))
        p { small { "Percentages are shares of the medical devices. A segmented device can make only the connections that its rules allow. For a contained device, only the usual paths of ransomware are closed." } }
    }
}

pub(super) fn inventory(evidence: &Evidence) -> Html {
    let medical = facet_values(&evidence.medical, "class");
    let classes = medical
        .iter()
        .take(TOP)
        .map(|row| (ui::label(row.value.or_text("unidentified")), row.count, Tone::Info));
    let categories = ["medical", "it", "network", "building", "personal", ""].map(|category| {
        let tone = if category == "medical" { Tone::Info } else { Tone::Neutral };
        (
            ui::label(if category.is_empty() { "unknown" } else { category }),
            facet_count(&evidence.inventory, "category", category),
            tone,
        )
    });
    html! {
        p {
            (ui::plural(evidence.devices(), "device")) ": " (ui::number(facet_count(&evidence.inventory, "class", ""))) " unidentified, and "
            (ui::number(evidence.inventory.end_of_life)) " known to run an unsupported operating system. " (evidence.cmms())
        }
        @if evidence.devices() > 0 { div.grid {
            figure { h3 { "Devices by category" } (chart::bars(categories)) }
            @if !medical.is_empty() { figure { (ranking("Medical device classes", medical.len())) (chart::bars(classes)) } }
        } }
        @if let count @ 1.. = (evidence.inventory.total as u64).saturating_sub(evidence.devices()) {
            p { small { "This section's counts and charts also have " (ui::plural(count, "listed device")) " that may be counted twice, as a sensor has seen others of the same model." } }
        }
    }
}

pub(super) fn risks(evidence: &Evidence) -> Html {
    let devices = Table::new("Devices at most risk")
        .columns(&["Risk", "Device", "Main reason and remedy"])
        .empty("No risk was found", "This covers only the devices that could be checked.");
    let at_risk = evidence.risks.iter().filter(|row| row.risk.score > 0);
    let advisories = Table::new("Advisories").columns(&["Advisory"]).numbers(&[
        "Affected",
        "To verify",
        "Mitigated",
        "Accepted",
    ]);
    let open = evidence.open_advisories().count();
    html! {
        p {
            "The score, from 0 to 100, weighs a device's vulnerabilities, findings and network exposure by its importance to care."
        }
        p { (evidence.vulnerabilities()) }
        (devices.rows(at_risk, |row| html! {
            td { (ui::risk(&row.risk)) }
            td.subject {
                b { (row.name) }
                small {
                    (ui::label(row.class.or_text("unidentified"))) " · " (evidence.site_names(&row.sites))
                    @if row.in_effect.life_support == Some(true) { " · life support" }
                    @if row.in_effect.state != EquipmentState::InService { " · " (row.in_effect.state.as_str().replace('-', " ")) }
                    @if !row.seen { " · not seen on the network" }
                }
            }
            td {
                @if let Some(reason) = row.risk.reasons.first() { (ui::risk_reason(reason)) }
                small { @if let Some(remedy) = row.remedies.first().map(|one| &one.display_title).or(row.actions.first()) { (ui::with_dates(remedy)) } }
                @if let Some(urgency) = row.in_effect.urgency { small { "Urgency: " (ui::label(urgency.as_str())) } }
            }
        }))
        @if open > 0 {
            (ranking("Most urgent advisories", open))
            (advisories.rows(evidence.open_advisories().take(TOP), |row| html! {
                td {
                    b { (row.group.as_ref().map_or("", |group| &group.software).or_text(&row.advisory)) }
                    @if !row.known_exploited.is_empty() { " " (ui::badge(Tone::Critical, "Known exploited")) }
                    @if let Some(group) = &row.group { small { (ui::cve_counts(group)) ". Most urgent: " (row.advisory) } }
                    @else { small { (row.title) } }
                }
                @for states in [&EXPOSED[..1], &EXPOSED[1..], &[Standing::Mitigated], &[Standing::Accepted]] { (count_cell(evidence.exposures(row, states))) }
            }))
        }
    }
}

pub(super) fn findings(evidence: &Evidence) -> Html {
    let stages = &evidence.counts;
    let columns = [&stages.open, &stages.handled, &stages.suppressed, &stages.resolved];
    let counts = [
        Severity::Critical,
        Severity::High,
        Severity::Medium,
        Severity::Low,
        Severity::Informational,
    ]
    .map(|severity| {
        let count =
            |stage: &FindingCounts| stage.by_severity.get(severity.as_str()).copied().unwrap_or(0);
        (severity, columns.map(count))
    });
    let totals = Table::new("Findings by severity")
        .columns(&["Severity"])
        .numbers(&["Not yet handled", "Being handled", "Suppressed", "Resolved"])
        .empty("No finding has been raised", "");
    let worst =
        Table::new("Unresolved findings").columns(&["Severity", "Finding", "Status", "Last seen"]);
    html! {
        figure { (totals.rows(counts.into_iter().filter(|(_, row)| *row != [0; 4]), |(severity, row)| html! {
            td { (ui::status(severity.as_str())) } @for count in row { (count_cell(count)) }
        })) }
        @if !evidence.findings.is_empty() {
            (ranking("Most severe unresolved findings", evidence.counts.unresolved() as usize))
            (worst.rows(&evidence.findings, |row| html! {
                td { (ui::status(row.severity.as_str())) }
                td {
                    // The title of a shared finding may name other sites and their devices.
                    @if !evidence.site.is_empty() && row.sites.len() > 1 {
                        (ui::rule_name(&row.rule)) ", shared with other sites"
                    } @else { (row.display_title) }
                    small { (evidence.site_names(&row.sites)) }
                }
                td { (ui::status(row.status.as_str())) }
                td { (ui::time(row.last_seen)) }
            }))
        }
    }
}

pub(super) fn segmentation(evidence: &Evidence) -> Html {
    let mut rollouts = evidence.rollouts();
    let drifted = |sites: &[&RolloutView]| {
        sites.iter().filter(|one| one.status == RolloutStatus::Drifted).count()
    };
    let deployed = |sites: &[&RolloutView]| sites.iter().filter(|one| is_deployed(one)).count();
    rollouts.sort_by_key(|(_, sites)| std::cmp::Reverse((drifted(sites), deployed(sites))));
    let table = Table::new("Policies").columns(&["Name", "Kind"]).numbers(&[
        "Sites deployed",
        "Sites with outdated rules",
        "Devices protected",
    ]);
    html! {
        p { (evidence.deployment()) " Rules that are managed outside Wardmesh are not counted." }
        p { (evidence.remote_access()) }
        @if !rollouts.is_empty() {
            (ranking("Policies and virtual patches", rollouts.len()))
            (table.rows(rollouts.iter().take(TOP), |(policy, sites)| html! {
                td { b { (policy.name) } }
                td { (ui::label(policy.kind.as_str())) }
                (count_cell(deployed(sites)))
                (count_cell(drifted(sites)))
                (count_cell(sites.iter().filter_map(|one| one.protected_devices).sum::<usize>()))
            }))
        }
    }
}
