//! One device. Each section reads only its own data.

use wardmesh_model::inventory::device_row::EquipmentState;
use wardmesh_model::inventory::devices::DeviceDetail;

use super::{labels, product, utilisation};
use crate::prelude::*;

mod evidence;
mod head;
mod identity;
mod peers;
mod protection;
mod software;
mod summary;

pub(crate) use software::version;

/// A part of a device's page. `name` is the value of the parameter `tab`.
struct Section {
    name: &'static str,
    label: &'static str,
    tab: &'static str,
    needs_traffic: bool,
}

/// A tab opens its first section.
const SECTIONS: [Section; 9] = [
    Section { name: "", label: "Summary", tab: "Summary", needs_traffic: false },
    Section { name: "peers", label: "Peers", tab: "Activity", needs_traffic: true },
    Section { name: "timeline", label: "Timeline", tab: "Activity", needs_traffic: true },
    Section { name: "use", label: "Use", tab: "Activity", needs_traffic: true },
    Section {
        name: "exposures",
        label: "Vulnerabilities",
        tab: "Vulnerabilities",
        needs_traffic: false,
    },
    Section { name: "identity", label: "Identity", tab: "Details", needs_traffic: false },
    Section { name: "evidence", label: "Evidence", tab: "Details", needs_traffic: true },
    Section { name: "software", label: "Software", tab: "Details", needs_traffic: false },
    Section { name: "policy", label: "Policy", tab: "Details", needs_traffic: true },
];

pub(super) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let detail: DeviceDetail = page.get(Link::api("/devices").join(id)).await?;
    let device = &detail.device;
    let id = device.id.as_str();
    let tab = page.query("tab");
    let is_seen = device.seen;
    let may_label = page.may("PATCH", "/devices/{id}");
    let usage = if is_seen { utilisation::of_device(&page, id).await } else { None };
    let needs_traffic = SECTIONS.iter().any(|one| one.name == tab && one.needs_traffic);
    let content = match tab {
        _ if needs_traffic && !is_seen => {
            Err(Failure::not_found("No sensor has seen this device, so it has no such tab."))
        }
        "" if is_seen => summary::tab(&page, &detail, usage.as_ref()).await,
        "" => summary::listed(&page, &detail).await,
        "identity" => identity::tab(&page, &detail).await,
        "evidence" => evidence::tab(&page, id).await,
        "timeline" => evidence::timeline(&page, id).await,
        "peers" => peers::tab(&page, device).await,
        "use" => utilisation::tab(&page, id).await,
        "software" => software::tab(&page, id).await,
        "exposures" => protection::exposures(&page, &detail).await,
        "policy" => protection::policies(&page, id).await,
        "labels" if may_label => labels::editor(&page, &detail).await,
        _ => Err(Failure::not_found("This device has no such tab.")),
    }?;
    let link = |tab: &str| page.link("/devices").join(id).with("tab", tab);
    let role = [ui::label(device.class.text()), device.location.text().to_owned()];
    let name = device.display_name.clone();
    let (title, first) = match role {
        [class, _] if class.is_empty() => (name, "Unidentified".to_owned()),
        [class, room] if room.is_empty() => (class, name),
        role => (role.join(" · "), name),
    };
    let room = if device.class.is_none() { device.location.text() } else { "" };
    let sites = page.site_titles(&device.sites);
    let address = device.ips.first().filter(|ip| **ip != device.display_name);
    let product = product(device.vendor.text(), device.model.text());
    let mut description =
        vec![first.as_str(), &product, &sites, room, address.map_or("", String::as_str)];
    description.retain(|part| !part.is_empty());
    let state = detail.in_effect.state;
    let heading = Heading::new(title)
        .parent("Devices", page.link("/devices"))
        .lead(html! {
            div.row {
                span { (description.join(" · ")) }
                @if detail.in_effect.life_support == Some(true) { (ui::badge(Tone::Critical, "Life support")) }
                @if state != EquipmentState::InService { (ui::badge(Tone::Medium, ui::label(state.as_str()))) }
                @if let Some(usage) = &usage { (utilisation::state(usage)) }
                @if !is_seen { (ui::badge(Tone::Neutral, "Not seen on the network")) }
            }
        })
        .actions(html! { @if is_seen { a.button href=(page.link("/devices/impact").with("of", id)) { "Outage impact" } }
            @if page.may("PUT", "/views/{name}") { (watch_menu(id)) }
            @if may_label && tab != "labels" { a.button href=(link("labels")) { "Edit labels" } } });
    page.render(heading, html! { (navigation(tab, is_seen, link)) (content) })
}

/// The four tabs, and the sections of the current one if it has several.
fn navigation(current: &str, is_seen: bool, link: impl Fn(&str) -> Link) -> Html {
    let sections = Vec::from_iter(SECTIONS.iter().filter(|one| is_seen || !one.needs_traffic));
    let tabs = Vec::from_iter(sections.chunk_by(|one, next| one.tab == next.tab));
    let is_current = |sections: &[&Section]| sections.iter().any(|one| one.name == current);
    let parts = tabs.iter().find(|sections| sections.len() > 1 && is_current(sections));
    html! {
        (ui::tabs("Device", tabs.iter().map(|sections| (sections[0].tab, link(sections[0].name), is_current(sections)))))
        @if let Some(sections) = parts {
            div.sections { (ui::tabs(sections[0].tab, sections.iter().map(|one| (one.label, link(one.name), one.name == current)))) }
        }
    }
}

fn watch_menu(id: &str) -> Html {
    let watch = |term: &str| {
        Link::console("/devices")
            .with("filter", format!("id:{id} {term}"))
            .with("columns", "model,serial,site,location,switch,port,access_point,seen")
            .with("watch", 1)
    };
    html! { @if !id.starts_with("asset_") { details.menu.right {
        summary.button { "Watch this device" }
        div { a href=(watch("seen:<1h")) { "When it returns" } a href=(watch("seen:>24h")) { "When it is silent for a day" } a href=(watch("risk:>=high")) { "When its risk is high" } }
    } } }
}

/// A service such as `DICOM (TCP 104)`.
fn service_name(transport: &str, port: Option<u16>, protocol: Option<&str>) -> String {
    let port = format!("{transport} {}", port.map_or_default(|port| port.to_string()));
    match protocol {
        Some(protocol) => format!("{protocol} ({})", port.trim()).to_uppercase(),
        None => port.trim().to_uppercase(),
    }
}
