//! A device's software, with the source of each and whether it could be checked.

use wardmesh_model::inventory::devices::DeviceDetail;
use wardmesh_model::sets::Gap;
use wardmesh_model::vulnerabilities::exposures::{ClaimView, SoftwareView};

use crate::prelude::*;

pub(super) async fn tab(page: &Page, id: &str) -> Result<Html, Failure> {
    let source = Link::api("/devices").join(id).join("software");
    let software: List<SoftwareView> = page.list(source.clone()).await?;
    let table = Table::new("Software")
        .columns(&["Software", "Kind", "Version", "Source", "Vulnerability check"])
        .empty("No software is known", "Label the device, or import an equipment list or an SBOM of its model.")
        .export(&source)
        .paged(page, &software)
        .rows(&software.data, |one| html! {
            td { a href=(page.link("/devices").with("software", title(one))) { (one.name) } small { (one.vendor.text()) } }
            td { (ui::label(one.kind.as_str())) }
            td { (version(one.version.as_deref(), &one.conflict, "Unknown")) }
            td { (source_name(&one.source)) }
            td { (ui::badge(if one.not_checked.is_none() { Tone::Good } else { Tone::Medium }, ui::sentence(&one.coverage))) }
        });
    Ok(table)
}

/// A mark that says why a device is not fully checked. Nothing if it is.
pub(super) async fn gap(page: &Page, detail: &DeviceDetail) -> Result<Html, Failure> {
    let Some(reason) = &detail.risk.assessment_reason else { return Ok(Html::default()) };
    let id = &detail.device.id;
    let software: List<SoftwareView> =
        page.all(Link::api("/devices").join(id).join("software")).await?;
    let text = match software.data.iter().find(|one| one.not_checked.is_some()) {
        Some(one) if one.not_checked == Some(Gap::NoVersion) => {
            format!("The {} version is unknown, so it was not checked", one.name)
        }
        Some(one) => format!("{} was not checked: {}", one.name, one.coverage),
        None => format!("Not checked: {reason}"),
    };
    Ok(html! { p { (ui::gap(page.link("/devices").join(id).with("tab", "software"), &text)) } })
}

fn title(software: &SoftwareView) -> String {
    format!("{} {}", software.name, software.version.text()).trim_end().to_owned()
}

/// The version of a software, or each version with its source if they disagree.
pub(crate) fn version(version: Option<&str>, conflict: &[ClaimView], unknown: &str) -> Html {
    html! {
        @for claim in conflict {
            div { (claim.version) " (" (source_name(&claim.source)) ")" }
        }
        @if conflict.is_empty() { (version.or_text(unknown)) }
    }
}

pub(super) fn source_name(source: &str) -> String {
    match source {
        "people.inventory" => "Equipment list".to_owned(),
        "people.said" => "Manual label".to_owned(),
        other => ui::label(&other.replace('.', "_")),
    }
}
