//! A device's identity, addresses and services.

use super::service_name;
use crate::prelude::*;

pub(super) async fn tab(page: &Page, device: &Value) -> Result<Html, Failure> {
    let connection = if device["seen"] == false {
        equipment_list(device)
    } else {
        network(page, device, sharing(page, device).await?)
    };
    Ok(html! {
        div.grid { (identity(page, device)) (connection) }
        @if device["seen"] != false { (services(page, device)) }
    })
}

fn equipment_list(device: &Value) -> Html {
    let facts = html! {
        dl.facts {
            (ui::fact("List", device["list"].text()))
            (ui::fact("MAC address", device["macs"].plain()))
        }
    };
    ui::card("Equipment list", facts)
}

fn services(page: &Page, device: &Value) -> Html {
    let table = Table::new("Services")
        .columns(&["Service", "Role", "Peers", "Last seen"])
        .empty("No services observed", "");
    let table = table.rows(device["services"].items().iter().filter(|one| matches!(one["transport"].text(), "tcp" | "udp") || one["outside"].flag()), |service| html! {
        td { (service_name(service)) }
        td { @if service["serves"].flag() { "Server" } @else { "Client" } }
        td { @if service["outside"].flag() { (ui::badge(Tone::High, "External")) } @else { "Internal" } }
        td { (ui::ago(page, &service["last_seen"])) }
    });
    let extent = if device["services_dropped"].number() > 0 {
        "The device used more services than are kept"
    } else {
        ""
    };
    ui::card_with("Services", extent, table)
}

fn identity(page: &Page, device: &Value) -> Html {
    let in_effect = &device["in_effect"];
    let texts = [
        "vendor",
        "model",
        "serial",
        "asset_tag",
        "firmware",
        "os",
        "owner",
        "location",
        "care_area",
    ];
    let text = |name: &str| match (name, device["firmware_note"].as_str()) {
        ("firmware", Some(note)) => ui::sentence(note),
        _ => device[name].text().to_owned(),
    };
    ui::card_with(
        "Identity",
        html! { @if device["model"].is_string() { a href=(crate::pages::vulnerabilities::models::link(page, device)) { "About this model" } } },
        html! {
            dl.facts {
                (ui::fact("Class", ui::label(device["class"].or("unidentified"))))
                (ui::fact("Category", ui::label(device["category"].text())))
                @for name in texts { (ui::fact(&ui::label(name), text(name))) }
                (ui::fact("Support ends", ui::date(&device["risk"]["support_ends"])))
                @for name in ["life_support", "criticality", "state"] { (ui::fact(&ui::label(name), ui::label(&in_effect[name].plain()))) }
                @if device["seen"] != false { (ui::fact("Approved", if device["lifecycle"] == "approved" { "Yes" } else { "No" })) }
            }
        },
    )
}

/// The use of a shared address, and the devices through which this one is reached.
async fn sharing(page: &Page, device: &Value) -> Result<Html, Failure> {
    let mut relays = Vec::new();
    for id in device["via"].items() {
        relays.push(page.get(Link::api("/devices").join(id.text())).await?);
    }
    Ok(html! {
        @if device["use"] != "single" {
            (ui::fact("Shared address", html! {
                (ui::label(device["use"].text()))
                @if device["use_suspected"].flag() { ", " a href=(page.link("/coverage/questions")) { "not confirmed" } }
            }))
        }
        @if !relays.is_empty() {
            (ui::fact("Reached through", html! {
                @for relay in &relays { div { a href=(page.link("/devices").join(relay["id"].text())) { (relay["display_name"].text()) } } }
            }))
        }
    })
}

fn network(page: &Page, device: &Value, sharing: Html) -> Html {
    let lists = [
        ("IP address", "ips"),
        ("MAC address", "macs"),
        ("Host name", "hostnames"),
        ("AE title", "ae_titles"),
        ("VLAN", "vlans"),
    ];
    ui::card(
        "Network",
        html! {
            dl.facts {
                @for (label, name) in lists { (ui::fact(label, html! { @for one in device[name].items() { div { (crate::pages::inventory::address::link(page, &one.plain())) } } })) }
                (ui::fact("Network", device["network_name"].or(device["network"].text())))
                (sharing)
                (ui::fact("Zone", device["zone"].text()))
                (ui::fact("First seen", ui::time(&device["first_seen"])))
                (ui::fact("Last seen", html! {
                    @for at in device["presence"].items() { div { (ui::ago(page, &at["last_seen"])) " at " (page.site_title(at["site"].text())) } }
                }))
                (ui::fact("Traffic", ui::bytes(device["bytes"].number())))
            }
        },
    )
}
