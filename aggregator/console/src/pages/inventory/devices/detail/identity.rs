//! A device's identity, addresses and services.

use wardmesh_common::net::Transport;
use wardmesh_model::inventory::devices::{DeviceDetail, DeviceView};
use wardmesh_model::sets::{Category, Criticality, Lifecycle, Use};

use super::service_name;
use crate::pages::inventory::address;
use crate::pages::inventory::devices::yes_or_no;
use crate::pages::vulnerabilities::models;
use crate::prelude::*;

pub(super) async fn tab(page: &Page, detail: &DeviceDetail) -> Result<Html, Failure> {
    let connection = if detail.device.seen {
        network(page, detail, sharing(page, detail).await?)
    } else {
        equipment_list(&detail.device)
    };
    Ok(html! {
        div.grid { (identity(page, detail)) (connection) }
        @if detail.device.seen { (services(page, detail)) }
    })
}

fn equipment_list(device: &DeviceView) -> Html {
    let facts = html! {
        dl.facts {
            (ui::fact("List", device.list.text()))
            (ui::fact("MAC address", device.macs.join(", ")))
        }
    };
    ui::card("Equipment list", facts)
}

fn services(page: &Page, detail: &DeviceDetail) -> Html {
    let table = Table::new("Services")
        .columns(&["Service", "Role", "Peers", "Last seen"])
        .empty("No services observed", "");
    let table = table.rows(detail.services.iter().filter(|one| matches!(one.transport, Transport::Tcp | Transport::Udp) || one.outside), |service| html! {
        td { (service_name(&service.transport.to_string(), service.port, service.protocol.as_deref())) }
        td { @if service.serves { "Server" } @else { "Client" } }
        td { @if service.outside { (ui::badge(Tone::High, "External")) } @else { "Internal" } }
        td { (ui::ago(page, service.last_seen)) }
    });
    let extent = if detail.services_dropped > 0 {
        "The device used more services than are kept"
    } else {
        ""
    };
    ui::card_with("Services", extent, table)
}

fn identity(page: &Page, detail: &DeviceDetail) -> Html {
    let DeviceDetail { device, in_effect, .. } = detail;
    let firmware_note = detail.firmware_note.as_deref().map(ui::sentence);
    let texts = [
        ("vendor", device.vendor.text()),
        ("model", device.model.text()),
        ("serial", device.serial.text()),
        ("asset_tag", device.asset_tag.text()),
        ("firmware", firmware_note.as_deref().unwrap_or(device.firmware.text())),
        ("os", device.os.text()),
        ("owner", device.owner.text()),
        ("location", device.location.text()),
        ("care_area", device.care_area.text()),
    ];
    let words = [
        ("life_support", yes_or_no(in_effect.life_support)),
        ("criticality", in_effect.criticality.map_or("", Criticality::as_str)),
        ("state", in_effect.state.as_str()),
    ];
    ui::card_with(
        "Identity",
        html! { @if let Some(model) = &device.model { a href=(models::link(page, device.vendor.text(), model)) { "About this model" } } },
        html! {
            dl.facts {
                (ui::fact("Class", ui::label(device.class.or_text("unidentified"))))
                (ui::fact("Category", ui::label(device.category.map_or("", Category::as_str))))
                @for (name, text) in texts { (ui::fact(&ui::label(name), text)) }
                (ui::fact("Support ends", ui::date(detail.risk.support_ends.text())))
                @for (name, word) in words { (ui::fact(&ui::label(name), ui::label(word))) }
                @if device.seen { (ui::fact("Approved", if device.lifecycle == Lifecycle::Approved.as_str() { "Yes" } else { "No" })) }
            }
        },
    )
}

/// The use of a shared address, and the devices through which this one is reached.
async fn sharing(page: &Page, detail: &DeviceDetail) -> Result<Html, Failure> {
    let sharing = &detail.sharing;
    let mut relays = Vec::<DeviceView>::new();
    for id in &sharing.via {
        relays.push(page.get(Link::api("/devices").join(id)).await?);
    }
    Ok(html! {
        @if sharing.kind != Use::Single {
            (ui::fact("Shared address", html! {
                (ui::label(sharing.kind.as_str()))
                @if sharing.use_suspected { ", " a href=(page.link("/coverage/questions")) { "not confirmed" } }
            }))
        }
        @if !relays.is_empty() {
            (ui::fact("Reached through", html! {
                @for relay in &relays { div { a href=(page.link("/devices").join(&relay.id)) { (relay.display_name) } } }
            }))
        }
    })
}

fn network(page: &Page, detail: &DeviceDetail, sharing: Html) -> Html {
    let device = &detail.device;
    let vlans: Vec<_> = device.vlans.iter().map(u16::to_string).collect();
    let lists = [
        ("IP address", &device.ips),
        ("MAC address", &device.macs),
        ("Host name", &device.hostnames),
        ("AE title", &device.ae_titles),
        ("VLAN", &vlans),
    ];
    ui::card(
        "Network",
        html! {
            dl.facts {
                @for (label, values) in lists { (ui::fact(label, html! { @for one in values { div { (address::link(page, one)) } } })) }
                (ui::fact("Network", detail.network_name.or_text(detail.network.text())))
                (sharing)
                (ui::fact("Zone", detail.zone.text()))
                (ui::fact("First seen", ui::time(device.first_seen)))
                (ui::fact("Last seen", html! {
                    @for at in &detail.presence { div { (ui::ago(page, at.last_seen)) " at " (page.site_title(&at.site)) } }
                }))
                (ui::fact("Traffic", ui::bytes(device.bytes)))
            }
        },
    )
}
