//! Why a device is identified as it is, and how that knowledge grew.

use crate::prelude::*;

pub(super) async fn tab(page: &Page, id: &str) -> Result<Html, Failure> {
    let source = Link::api("/devices").join(id);
    let conclusions = page.get(source.clone().join("classification")).await?;
    let observations = page.get(source.join("evidence")).await?;
    let conclusions = Table::new("Conclusions")
        .columns(&["Attribute", "Value", "Based on", "Evidence"])
        .empty(
            "Not identified yet",
            "Its traffic has not revealed what it is. A label or an equipment list can.",
        )
        .rows(conclusions.items(), |one| {
            html! {
                td { (attribute(&one["field"])) }
                td.name { strong { (value(page, &one["field"], &one["value"])) } }
                td.name { @for fact in one["evidence"].items() { div { (supporting_fact(fact)) } } }
                (strength(&one["confidence"]))
            }
        });
    let observations = Table::new("Observations")
        .columns(&["Attribute", "Value", "Source", "Last seen", "Evidence"])
        .numbers(&["Sightings"])
        .rows(observations.items(), |one| {
            html! {
                td { (attribute(&one["field"])) }
                td.name { (value(page, &one["field"], &one["value"])) }
                td { (origin(&one["source"])) small { (page.site_title(one["site"].text())) } }
                td { (ui::ago(page, &one["last_seen"])) }
                (strength(&one["weight"]))
                td.num { (ui::number(one["sightings"].number())) }
            }
        });
    Ok(
        html! { (ui::card("Conclusions", conclusions)) (ui::disclosure("All observations, as the device sent them", observations)) },
    )
}

pub(super) async fn timeline(page: &Page, id: &str) -> Result<Html, Failure> {
    let source = Link::api("/devices").join(id).join("history");
    let history = page.list(source.clone()).await?;
    let mut titles = std::collections::BTreeMap::new();
    for id in history
        .items()
        .iter()
        .filter(|change| change["what"] == "finding")
        .map(|change| change["source"].text())
    {
        let finding = page.optional(Link::api("/findings").join(id)).await?;
        titles.extend(finding.is_object().then(|| (id, crate::pages::finding_title(&finding))));
    }
    // The API puts a device's involvement before the title.
    let finding = |change: &Value| {
        let (text, title) = (change["value"].text(), titles.get(change["source"].text()));
        let involvement = text
            .split_once(": ")
            .map(|(first, _)| first)
            .filter(|first| first.starts_with("Reached"));
        html! { (title.map_or(text, String::as_str)) small { (involvement.unwrap_or_default()) } }
    };
    let table = Table::new("Timeline").columns(&["Time", "Change", "Value", "Source"]);
    Ok(table.paged(page, &history).export(&source).rows(history.items(), |change| html! {
        td { (ui::time(&change["at"])) }
        @if change["what"] == "finding" {
            td { (ui::badge(Tone::High, "Finding")) }
            td { a href=(page.link("/findings").join(change["source"].text())) { (finding(change)) } }
            td { "Detection rule" }
        } @else {
            td { (ui::badge(if change["by"].is_null() { Tone::Neutral } else { Tone::Info }, attribute(&change["what"]))) }
            td.name { (value(page, &change["what"], &change["value"])) small { (change["reason"].text()) } }
            td { (change["by"].or(&origin(&change["source"]))) }
        }
    }))
}

fn attribute(field: &Value) -> String {
    match field.text() {
        "software" => "Firmware".into(),
        other => ui::label(other),
    }
}

fn value(page: &Page, field: &Value, value: &Value) -> String {
    match field.text() {
        "class" | "category" => ui::label(value.text()),
        "site" => page.site_title(value.text()).into(),
        _ => value.plain(),
    }
}

/// An observation key as words: `dhcp.vendor_class` becomes `DHCP vendor class`.
fn origin(key: &Value) -> String {
    super::software::source_name(key.or("traffic"))
}

fn supporting_fact(fact: &Value) -> Html {
    match fact["meaning"].as_str() {
        Some(meaning) => html! { (ui::sentence(meaning)) },
        None => html! { span.muted { (origin(&fact["key"])) ": " } (fact["value"].text()) },
    }
}

/// A confidence ranks evidence and is no probability, so it is not shown as a percentage.
fn strength(confidence: &Value) -> Html {
    let word = match confidence.number() {
        800.. => "Strong",
        600.. => "Fair",
        _ => "Weak",
    };
    html! { td { (word) } }
}
