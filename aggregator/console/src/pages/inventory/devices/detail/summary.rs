//! The summary of a device: its head, its actions and findings, and last its risk with the reasons.

use wardmesh_model::detection::findings::FindingView;
use wardmesh_model::inventory::device_row::{Assessment, RiskView};
use wardmesh_model::inventory::devices::DeviceDetail;
use wardmesh_model::inventory::utilisation::Utilisation;
use wardmesh_model::sets::{EvidenceField, Factor, RemedyKind};
use wardmesh_model::vulnerabilities::recalls::RecallView;
use wardmesh_model::vulnerabilities::risks::RankedDevice;
use wardmesh_model::work::items::WorkView;

use super::head;
use crate::pages::detection::findings::brief_source;
use crate::pages::inventory::devices::{context, service};
use crate::prelude::*;

const FINDINGS_SHOWN: usize = 5;

pub(super) async fn tab(
    page: &Page,
    detail: &DeviceDetail,
    usage: Option<&Utilisation>,
) -> Result<Html, Failure> {
    let id = &detail.device.id;
    let gap = crate::pages::vulnerabilities::coverage::detection_gap(page).await?;
    let head = head::show(page, detail, usage, &gap).await?;
    let findings: List<FindingView> =
        page.take(brief_source().with("device", id), FINDINGS_SHOWN).await?;
    let findings = Table::new("Findings")
        .columns(&["Severity", "Finding", "Status"])
        .empty("No findings", gap)
        .rows(&findings.data, |finding| html! {
            td { (ui::status(finding.severity.as_str())) }
            td.wide {
                a href=(page.link("/findings").join(finding.id)) { (finding.display_title) }
                small { (ui::ago(page, finding.last_seen)) (crate::pages::detection::findings::involvement(finding)) }
            }
            td { (crate::pages::detection::findings::status(finding.status)) }
        });
    let remedies = remedies(page, detail).await?;
    let attachment = context::attachment(page, detail).await?;
    let records = context::records(page, detail).await?;
    let all = html! { a href=(Link::console("/findings").with("device", id)) { "Open in the triage queue" } };
    Ok(html! {
        (head)
        (conflicts(page, detail))
        div.split {
            div.stack { (remedies) (ui::card_with("Latest findings", all, findings)) (risk(&detail.risk, super::software::gap(page, detail).await?)) }
            div.stack { (attachment) (service::card(page, detail)) (records) }
        }
    })
}

/// The summary of equipment that only a list knows.
pub(super) async fn listed(page: &Page, detail: &DeviceDetail) -> Result<Html, Failure> {
    Ok(html! {
        (head::listed(page, detail).await?)
        p.muted { "No sensor has seen this device. It is known from the equipment list “" (detail.device.list.text()) "”. Once it is seen, it keeps its labels, and this page adds its traffic and findings." }
        div.split {
            div.stack { (remedies(page, detail).await?) (risk(&detail.risk, super::software::gap(page, detail).await?)) }
            div.stack { (service::card(page, detail)) (context::records(page, detail).await?) }
        }
    })
}

/// Versions that differ, and claims that contradict the record and have not lasted.
fn conflicts(page: &Page, detail: &DeviceDetail) -> Html {
    let (claims, versions) = (&detail.conflicts, &detail.risk.conflicts);
    let list = html! {
        ul { @for text in versions { li { (ui::sentence(text)) } } @for claim in claims {
            li {
                @if claim.field == EvidenceField::Mac { "Another system used its address" } @else { (ui::label(claim.field.as_str())) ": " (claim.value) }
                ", " (ui::ago(page, claim.last_seen))
            }
        } }
        @if !claims.is_empty() { "The record changes if a claim lasts for 12 hours. A class, model or vendor can be settled under " a href=(page.link("/coverage/questions")) { "Questions" } "." }
    };
    html! { @if !claims.is_empty() || !versions.is_empty() { (ui::notice(Tone::Medium, "Sources disagree on this device", list)) } }
}

/// The device's remedies, recalls and open work, each with a link.
async fn remedies(page: &Page, detail: &DeviceDetail) -> Result<Html, Failure> {
    let (device, score) = (&detail.device, detail.risk.score);
    let id = &device.id;
    let ranking = Link::api("/risks")
        .with("risk", format!("{score}-{score}"))
        .with("serial", device.serial.text())
        .with("name", &device.display_name)
        .with("mac", device.macs.first().map_or("", String::as_str))
        .with("ip", device.ips.first().map_or("", String::as_str));
    let ranking: List<RankedDevice<'_>> = page.get(ranking).await?;
    let own = ranking.data.iter().find(|row| row.equipment == *id);
    let actions = own.map_or_default(|row| row.remedies.as_slice());
    let recalls: Vec<RecallView> =
        page.items(Link::api("/recalls").with("device", id).with("open", true)).await?;
    let work: Vec<WorkView> =
        page.items(Link::api("/work-items").with("device", id).with("status", "open")).await?;
    let tab = |name| page.link("/devices").join(id).with("tab", name);
    let target = |kind| match kind {
        RemedyKind::Investigate => Link::console("/findings").with("device", id),
        RemedyKind::Update | RemedyKind::Mitigate | RemedyKind::Verify => tab("exposures"),
        RemedyKind::Replace => tab("software"),
        _ if !device.seen => tab("software"),
        _ => tab("peers"),
    };
    let list = html! {
        @for action in actions { li { a href=(target(action.kind)) { (ui::with_dates(&action.display_title)) } } }
        @for recall in &recalls { li { a href=(page.link("/recalls").join(&recall.id)) { "Check it against recall " (recall.id) } } }
    };
    let assigned = html! { @for item in &work { p { "Work " (item.id) ": " (crate::pages::work::link(page, item)) } } };
    let is_empty = actions.is_empty() && recalls.is_empty() && work.is_empty();
    let urgency = detail.in_effect.urgency;
    let urgency =
        html! { @if urgency.is_some() { span { "Urgency: " (ui::urgency_badge(urgency)) } } };
    Ok(
        html! { @if !is_empty { (ui::card_with("What to do", urgency, html! { ol { (list) } (assigned) })) } },
    )
}

fn risk(risk: &RiskView, gap: Html) -> Html {
    let factor = |factor| match factor {
        Factor::Exposures => "Known vulnerabilities".to_owned(),
        Factor::Findings => "Open findings".to_owned(),
        Factor::Services => "Insecure services".to_owned(),
        Factor::Internet => "Internet traffic".to_owned(),
        Factor::Criticality => "Clinical impact".to_owned(),
        other => ui::label(other.as_str()),
    };
    let reasons = Table::new("Reasons")
        .columns(&["Reason"])
        .numbers(&["Points"])
        .empty("No known risk factors", "");
    let reasons = reasons.rows(&risk.reasons, |reason| {
        html! {
            td.wide { (factor(reason.factor)) small { (ui::risk_reason(reason)) } }
            td.num { b { (format!("{:+}", reason.points)) } }
        }
    });
    ui::card(
        "Risk",
        html! {
            @if risk.assessment == Assessment::NotChecked { p { (ui::risk(risk)) } }
            @else { p.score { strong { (risk.score) } span.muted { "of 100: " (ui::label(risk.level.as_str())) } } }
            (chart::meter(risk.score.into(), 100, if risk.assessment == Assessment::NotChecked { Tone::Neutral } else { Tone::of(risk.level.as_str()) }))
            (gap)
            (reasons)
        },
    )
}
