//! Why a device is identified as it is, and how that knowledge grew.

use wardmesh_model::detection::findings::{FindingView, Involvement};
use wardmesh_model::inventory::devices::EvidenceView;
use wardmesh_model::inventory::devices::classification::{ClassifiedAttribute, SupportingFact};
use wardmesh_model::inventory::devices::history::ChangeView;

use crate::prelude::*;

pub(super) async fn tab(page: &Page, id: &str) -> Result<Html, Failure> {
    let source = Link::api("/devices").join(id);
    let conclusions: List<ClassifiedAttribute> =
        page.get(source.clone().join("classification")).await?;
    let observations: List<EvidenceView> = page.get(source.join("evidence")).await?;
    let conclusions = Table::new("Conclusions")
        .columns(&["Attribute", "Value", "Based on", "Evidence"])
        .empty(
            "Not identified yet",
            "Its traffic has not revealed what it is. A label or an equipment list can.",
        )
        .rows(&conclusions.data, |one| {
            html! {
                td { (attribute(&one.field)) }
                td.name { strong { (value(page, &one.field, &one.value)) } }
                td.name { @for fact in &one.evidence { div { (supporting_fact(fact)) } } }
                (strength(one.confidence))
            }
        });
    let observations = Table::new("Observations")
        .columns(&["Attribute", "Value", "Source", "Last seen", "Evidence"])
        .numbers(&["Sightings"])
        .rows(&observations.data, |one| {
            html! {
                td { (attribute(one.field.as_str())) }
                td.name { (value(page, one.field.as_str(), &one.value)) }
                td { (origin(&one.source)) small { (page.site_title(&one.site)) } }
                td { (ui::ago(page, one.last_seen)) }
                (strength(one.weight))
                td.num { (ui::number(one.sightings)) }
            }
        });
    Ok(
        html! { (ui::card("Conclusions", conclusions)) (ui::disclosure("All observations, as the device sent them", observations)) },
    )
}

pub(super) async fn timeline(page: &Page, id: &str) -> Result<Html, Failure> {
    let source = Link::api("/devices").join(id).join("history");
    let history: List<ChangeView> = page.list(source.clone()).await?;
    let mut titles = std::collections::BTreeMap::new();
    for id in history
        .data
        .iter()
        .filter(|change| change.what == "finding")
        .map(|change| change.source.text())
    {
        let finding: Option<FindingView> = page.optional(Link::api("/findings").join(id)).await?;
        titles.extend(finding.map(|finding| (id, finding.display_title)));
    }
    let finding = |change: &ChangeView| {
        let (text, title) = (change.value.as_str(), titles.get(change.source.text()));
        let involvement = change.involvement.and_then(Involvement::reach);
        html! { (title.map_or(text, String::as_str)) small { (involvement.unwrap_or_default()) } }
    };
    let table = Table::new("Timeline").columns(&["Time", "Change", "Value", "Source"]);
    Ok(table.paged(page, &history).export(&source).rows(&history.data, |change| html! {
        td { (ui::time(change.at)) }
        @if change.what == "finding" {
            td { (ui::badge(Tone::High, "Finding")) }
            td { a href=(page.link("/findings").join(change.source.text())) { (finding(change)) } }
            td { "Detection rule" }
        } @else {
            td { (ui::badge(if change.by.is_none() { Tone::Neutral } else { Tone::Info }, attribute(&change.what))) }
            td.name { (value(page, &change.what, &change.value)) small { (change.reason.text()) } }
            td { (change.by.or_text(&origin(change.source.text()))) }
        }
    }))
}

fn attribute(field: &str) -> String {
    match field {
        "software" => "Firmware".into(),
        other => ui::label(other),
    }
}

fn value(page: &Page, field: &str, value: &str) -> String {
    match field {
        "class" | "category" => ui::label(value),
        "site" => page.site_title(value).into(),
        _ => value.to_owned(),
    }
}

/// An observation key as words: `dhcp.vendor_class` becomes `DHCP vendor class`.
fn origin(key: &str) -> String {
    super::software::source_name(key.or_text("traffic"))
}

fn supporting_fact(fact: &SupportingFact) -> Html {
    match &fact.meaning {
        Some(meaning) => html! { (ui::sentence(meaning)) },
        None => html! { span.muted { (origin(&fact.key)) ": " } (fact.value) },
    }
}

/// A confidence ranks evidence and is no probability, so it is not shown as a percentage.
fn strength(confidence: u16) -> Html {
    let word = match confidence {
        800.. => "Strong",
        600.. => "Fair",
        _ => "Weak",
    };
    html! { td { (word) } }
}
