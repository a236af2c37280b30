//! The inventory: the device list, each device's page, and equipment lists from the CMMS.

use crate::prelude::*;

mod cmms;
mod context;
mod detail;
mod fields;
mod import;
mod labels;
mod list;
pub(crate) mod look_alikes;
pub(crate) mod pasted;
mod service;
mod switches;
#[cfg(test)]
mod tests;
pub(super) mod utilisation;

pub(crate) use detail::version;
pub(crate) use service::RETIREMENT;

pub(crate) fn routes() -> Router {
    Router::new()
        .route("/console/devices", get(list::show))
        .route("/console/devices/export", get(crate::pages::lists::export::devices))
        .route("/console/devices/labels", post(labels::save_many))
        .route("/console/devices/fields", get(fields::show).post(fields::add_field))
        .route("/console/devices/fields/{name}/remove", post(fields::remove_field))
        .route("/console/devices/label-rules", post(fields::set_rule))
        .route("/console/devices/label-rules/{name}/remove", post(fields::remove_rule))
        .route("/console/devices/switches", get(switches::show).post(switches::locate))
        .route("/console/devices/switches/ports", post(switches::import))
        .route("/console/devices/{id}/annotations", post(context::annotate))
        .route("/console/devices/{id}/service-state", post(service::save))
        .route("/console/devices/look-alikes", get(look_alikes::show).post(look_alikes::answer))
        .route("/console/devices/look-alikes/{id}/undo", post(look_alikes::undo))
        .route("/console/devices/utilisation", get(utilisation::fleets))
        .route("/console/devices/impact", get(utilisation::impact))
        .route("/console/devices/cmms", get(cmms::show))
        .route("/console/devices/import", get(import::choose))
        .form("/console/devices/import", import::submit, "POST /api/v1/devices/import")
        .route("/console/devices/{id}", get(detail::show).post(labels::save))
}

/// Adds listed equipment to a device filter, unless that chooses for itself or asks for silent devices.
pub(crate) fn with_listed(filter: Link) -> Link {
    let is_open = ["seen", "not_seen_since"].iter().all(|name| filter.value(name).is_empty());
    if is_open { filter.with("seen", "any") } else { filter }
}

/// Unlike the list, a saved view or an export without a `filter` has only seen devices by default.
pub(crate) fn only_seen_by_default(link: Link) -> Link {
    if link.value("seen").is_empty() && link.value("filter").is_empty() {
        link.with("seen", true)
    } else {
        link
    }
}

/// The frame of the lists of devices, models and equipment.
pub(crate) fn section(page: &Page, body: Html) -> Reply {
    section_with(page, &Html::default(), body)
}

fn section_with(page: &Page, actions: &Html, body: Html) -> Reply {
    let tabs = [
        ("Inventory", "/devices"),
        ("Models", "/models"),
        ("Look-alikes", "/devices/look-alikes"),
        ("Utilisation", "/devices/utilisation"),
        ("Equipment lists", "/devices/cmms"),
    ]
    .map(|(label, path)| (label, page.link(path), page.link(path).path() == page.here().path()));
    page.render(
        Heading::new("Devices").actions(html! {
            (actions)
            details.menu.right {
                summary.button.compact { (ui::icon("M5 12h.5M12 12h.5M19 12h.5")) span { "More" } }
                div {
                    @if import::may_import(page) { a href=(page.link("/devices/import")) { "Upload equipment list" } }
                    a href=(page.link("/devices/switches")) { "Switches" }
                    a href=(page.link("/devices/fields")) { "Fields and rules" }
                }
            }
        }),
        html! { (ui::tabs("Device views", tabs)) (body) },
    )
}

/// The vendor and model, as far as they are known.
fn product(vendor: &str, model: &str) -> String {
    format!("{vendor} {model}").trim().to_owned()
}

/// The keyword of a flag, or `""` if it is not set.
const fn yes_or_no(flag: Option<bool>) -> &'static str {
    match flag {
        Some(true) => "yes",
        Some(false) => "no",
        None => "",
    }
}
