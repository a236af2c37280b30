//! A device's software, with the source of each and whether it could be checked.

use crate::prelude::*;

pub(super) async fn tab(page: &Page, id: &str) -> Result<Html, Failure> {
    let source = Link::api("/devices").join(id).join("software");
    let software = page.list(source.clone()).await?;
    let table = Table::new("Software")
        .columns(&["Software", "Kind", "Version", "Source", "Vulnerability check"])
        .empty("No software is known", "Label the device, or import an equipment list or an SBOM of its model.")
        .export(&source)
        .paged(page, &software)
        .rows(software.items(), |one| html! {
            td { a href=(page.link("/devices").with("software", title(one))) { (one["name"].text()) } small { (one["vendor"].text()) } }
            td { (ui::label(one["kind"].text())) }
            td { (version(one, "Unknown")) }
            td { (source_name(one["source"].text())) }
            td { (ui::badge(if one["not_checked"].is_null() { Tone::Good } else { Tone::Medium }, ui::sentence(one["coverage"].text()))) }
        });
    Ok(table)
}

/// A mark that says why a device is not fully checked. Nothing if it is.
pub(super) async fn gap(page: &Page, device: &Value) -> Result<Html, Failure> {
    let (Some(reason), id) = (device["risk"]["assessment_reason"].as_str(), device["id"].text())
    else {
        return Ok(Html::default());
    };
    let software = page.all(Link::api("/devices").join(id).join("software")).await?;
    let text = match software.items().iter().find(|one| !one["not_checked"].is_null()) {
        Some(one) if one["not_checked"] == "no_version" => {
            format!("The {} version is unknown, so it was not checked", one["name"].text())
        }
        Some(one) => format!("{} was not checked: {}", one["name"].text(), one["coverage"].text()),
        None => format!("Not checked: {reason}"),
    };
    Ok(html! { p { (ui::gap(page.link("/devices").join(id).with("tab", "software"), &text)) } })
}

fn title(software: &Value) -> String {
    format!("{} {}", software["name"].text(), software["version"].text()).trim_end().to_owned()
}

/// The version of a software, or each version with its source if they disagree.
pub(crate) fn version(software: &Value, unknown: &str) -> Html {
    html! {
        @for claim in software["conflict"].items() {
            div { (claim["version"].text()) " (" (source_name(claim["source"].text())) ")" }
        }
        @if software["conflict"].items().is_empty() { (software["version"].or(unknown)) }
    }
}

pub(super) fn source_name(source: &str) -> String {
    match source {
        "people.inventory" => "Equipment list".to_owned(),
        "people.said" => "Manual label".to_owned(),
        other => ui::label(&other.replace('.', "_")),
    }
}
