//! The summary of a device: its head, its actions and findings, and last its risk with the reasons.

use super::head;
use crate::pages::detection::findings::brief_source;
use crate::pages::inventory::devices::{context, service};
use crate::prelude::*;

const FINDINGS_SHOWN: usize = 5;

pub(super) async fn tab(page: &Page, device: &Value, usage: &Value) -> Result<Html, Failure> {
    let id = device["id"].text();
    let gap = crate::pages::vulnerabilities::coverage::detection_gap(page).await?;
    let head = head::show(page, device, usage, &gap).await?;
    let findings = page.take(brief_source().with("device", id), FINDINGS_SHOWN).await?;
    let findings = Table::new("Findings")
        .columns(&["Severity", "Finding", "Status"])
        .empty("No findings", gap)
        .rows(findings.items(), |finding| html! {
            td { (ui::status(finding["severity"].text())) }
            td.wide {
                a href=(page.link("/findings").join(finding["id"].text())) { (crate::pages::detection::findings::title(finding)) }
                small { (ui::ago(page, &finding["last_seen"])) (crate::pages::detection::findings::involvement(finding)) }
            }
            td { (crate::pages::detection::findings::status(finding)) }
        });
    let remedies = remedies(page, device).await?;
    let attachment = context::attachment(page, device).await?;
    let records = context::records(page, device).await?;
    let all = html! { a href=(Link::console("/findings").with("device", id)) { "Open in the triage queue" } };
    Ok(html! {
        (head)
        (conflicts(page, device))
        div.split {
            div.stack { (remedies) (ui::card_with("Latest findings", all, findings)) (risk(&device["risk"], super::software::gap(page, device).await?)) }
            div.stack { (attachment) (service::card(page, device)) (records) }
        }
    })
}

/// The summary of equipment that only a list knows.
pub(super) async fn listed(page: &Page, device: &Value) -> Result<Html, Failure> {
    Ok(html! {
        (head::listed(page, device).await?)
        p.muted { "No sensor has seen this device. It is known from the equipment list “" (device["list"].text()) "”. Once it is seen, it keeps its labels, and this page adds its traffic and findings." }
        div.split {
            div.stack { (remedies(page, device).await?) (risk(&device["risk"], super::software::gap(page, device).await?)) }
            div.stack { (service::card(page, device)) (context::records(page, device).await?) }
        }
    })
}

/// Versions that differ, and claims that contradict the record and have not lasted.
fn conflicts(page: &Page, device: &Value) -> Html {
    let (claims, versions) = (device["conflicts"].items(), device["risk"]["conflicts"].items());
    let list = html! {
        ul { @for text in versions { li { (ui::sentence(text.text())) } } @for claim in claims {
            li {
                @if claim["field"] == "mac" { "Another system used its address" } @else { (ui::label(claim["field"].text())) ": " (claim["value"].text()) }
                ", " (ui::ago(page, &claim["last_seen"]))
            }
        } }
        @if !claims.is_empty() { "The record changes if a claim lasts for 12 hours. A class, model or vendor can be settled under " a href=(page.link("/coverage/questions")) { "Questions" } "." }
    };
    html! { @if !claims.is_empty() || !versions.is_empty() { (ui::notice(Tone::Medium, "Sources disagree on this device", list)) } }
}

/// The device's remedies, recalls and open work, each with a link.
async fn remedies(page: &Page, device: &Value) -> Result<Html, Failure> {
    let (id, score) = (device["id"].text(), device["risk"]["score"].number());
    let ranking = Link::api("/risks")
        .with("risk", format!("{score}-{score}"))
        .with("serial", device["serial"].text())
        .with("name", device["display_name"].text());
    let ranking = page
        .get(ranking.with("mac", device["macs"][0].text()).with("ip", device["ips"][0].text()))
        .await?;
    let own = ranking.items().iter().find(|row| row["equipment"] == device["id"]);
    let actions = own.map(|row| row["remedies"].items()).unwrap_or_default();
    let recalls =
        page.optional(Link::api("/recalls").with("device", id).with("open", true)).await?;
    let work =
        page.optional(Link::api("/work-items").with("device", id).with("status", "open")).await?;
    let tab = |name| page.link("/devices").join(id).with("tab", name);
    let target = |remedy: &Value| match remedy["kind"].text() {
        "investigate" => Link::console("/findings").with("device", id),
        "update" | "mitigate" | "verify" => tab("exposures"),
        "replace" => tab("software"),
        _ if device["seen"] == false => tab("software"),
        _ => tab("peers"),
    };
    let list = html! {
        @for action in actions { li { a href=(target(action)) { (ui::remedy_title(action)) } } }
        @for recall in recalls.items() { li { a href=(page.link("/recalls").join(recall["id"].text())) { "Check it against recall " (recall["id"].text()) } } }
    };
    let assigned = html! { @for item in work.items() { p { "Work " (item["id"].number()) ": " (crate::pages::work::link(page, item)) } } };
    let is_empty = actions.is_empty() && recalls.items().is_empty() && work.items().is_empty();
    let urgency = &device["in_effect"];
    let urgency = html! { @if urgency["urgency"].is_string() { span { "Urgency: " (ui::urgency_badge(urgency)) } } };
    Ok(
        html! { @if !is_empty { (ui::card_with("What to do", urgency, html! { ol { (list) } (assigned) })) } },
    )
}

fn risk(risk: &Value, gap: Html) -> Html {
    let factor = |name| match name {
        "exposures" => "Known vulnerabilities".to_owned(),
        "findings" => "Open findings".to_owned(),
        "services" => "Insecure services".to_owned(),
        "internet" => "Internet traffic".to_owned(),
        "criticality" => "Clinical impact".to_owned(),
        other => ui::label(other),
    };
    let reasons = Table::new("Reasons")
        .columns(&["Reason"])
        .numbers(&["Points"])
        .empty("No known risk factors", "");
    let reasons = reasons.rows(risk["reasons"].items(), |reason| {
        html! {
            td.wide { (factor(reason["factor"].text())) small { (ui::risk_reason(reason)) } }
            td.num { b { (format!("{:+}", reason["points"].as_i64().unwrap_or_default())) } }
        }
    });
    ui::card(
        "Risk",
        html! {
            @if risk["assessment"] == "not_checked" { p { (ui::risk(risk)) } }
            @else { p.score { strong { (risk["score"].number()) } span.muted { "of 100: " (ui::label(risk["level"].text())) } } }
            (chart::meter(risk["score"].number(), 100, if risk["assessment"] == "not_checked" { Tone::Neutral } else { Tone::of(risk["level"].text()) }))
            (gap)
            (reasons)
        },
    )
}
