//! Switches and access points: polls, locations and pasted MAC address tables.

use wardmesh_model::inventory::networks::{PortsImported, SwitchView};

use crate::pages::parts;
use crate::prelude::*;

pub(super) async fn show(page: Page) -> Reply {
    let list = parts::list_where(&page, Link::api("/networks/switches"), |one: &SwitchView| {
        parts::in_view(&page, std::slice::from_ref(&one.site))
    })
    .await?;
    let table = Table::new("Switches").columns(&["Switch or access point", "Site", "Location", "Latest poll", "Outage"])
        .empty("No switch is polled or has a location", "Ports come from mirrored RADIUS accounting, DHCP option 82, LLDP and CDP, from a sensor’s snmp source, and from pasted tables.")
        .paged(&page, &list)
        .rows(&list.data, |one| html! {
            td { a href=(Link::console("/devices").with("site", &one.site).with("q", &one.name)) { (one.name) } small { (one.address.text()) } }
            td { (page.site_title(&one.site)) }
            td { (ui::or_dash(one.location.text())) }
            td {
                @if one.polled_at.is_some() { (ui::ago(&page, one.polled_at)) } @else { "Not polled" }
                @if let Some(fault) = &one.fault { " " (ui::badge(Tone::High, "Failed")) small { (ui::sentence(fault)) } }
            }
            td { a href=(Link::console("/devices/impact").with("site", &one.site).with("of", &one.name)) { "Impact" } }
        });
    let site = |name| Field::new(name, "Site").value(page.site()).select(page.site_options());
    let heading = Heading::new("Switches").parent("Devices", page.link("/devices"));
    page.render(heading, html! {
        (table)
        @if page.may("POST", "/networks/ports/import") {
            (ui::disclosure("Paste a MAC address table", page.form(Link::console("/devices/switches/ports"), html! {
                div.fields { (site("ports_site")) (Field::new("switch", "Switch").hint("Not needed if the text starts with its prompt").text()) }
                (Field::new("table", "Output of “show mac address-table”").required().textarea(10))
                button.primary { "Import ports" }
            })))
        }
        @if page.may("POST", "/networks/switches") {
            (ui::disclosure("Set a location", page.form(Link::console("/devices/switches"), html! {
                div.fields {
                    (site("site"))
                    (Field::new("name", "Switch or access point").required().text())
                    (Field::new("location", "Ward or room").hint("Its devices inherit it. Leave empty to remove it.").text())
                }
                button.primary { "Save location" }
            })))
        }
    })
}

pub(super) async fn locate(page: Page, form: Form) -> Reply {
    page.send(
        "POST",
        Link::api("/networks/switches"),
        &parts::filled(&form, &["site", "name", "location"]),
    )
    .await?;
    page.done(page.back(), "Location saved.")
}

pub(super) async fn import(page: Page, form: Form) -> Reply {
    let to = Link::api("/networks/ports/import")
        .with("site", form.get("ports_site"))
        .with("switch", form.get("switch"));
    let answer: PortsImported = page
        .send_bytes(
            "POST",
            to,
            &[("content-type", "text/csv")],
            form.get("table").to_owned().into(),
        )
        .await?
        .read()?;
    let uplinks = answer.uplinks.iter().map(|(port, count)| {
        format!("{port} has {count} addresses, so it was taken for an uplink.")
    });
    let skipped =
        answer.skipped.iter().map(|one| format!("Line {} was skipped: {}.", one.line, one.reason));
    parts::imported(
        &page,
        &format!("MAC addresses with a port: {}.", answer.attached),
        &uplinks.chain(skipped).collect::<Vec<_>>(),
    )
}
