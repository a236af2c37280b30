//! A site's networks and its do-not-block list.

use wardmesh_model::inventory::networks::{NetworkView, NetworksImported};
use wardmesh_model::segmentation::policies::exempt::DoNotBlock;
use wardmesh_model::sets::HomeBasis;

use crate::pages::parts;
use crate::prelude::*;

pub(super) async fn card(page: &Page, site: &str) -> Result<Html, Failure> {
    let (source, may_edit) =
        (Link::api("/networks").with("site", site), page.may("POST", "/networks"));
    let networks: List<NetworkView> = page.list(source.clone()).await?;
    let root = Link::console("/admin/sites").join(site).join("networks");
    let table = Table::new("Networks")
        .columns(&["Network", "VLAN", "Zone", "Source", "Last traffic"])
        .columns(if may_edit { &["Actions"] } else { &[] })
        .empty("No networks yet", "With the site's subnets listed, Wardmesh reports those that no sensor sees.")
        .export(&source)
        .paged(page, &networks)
        .rows(&networks.data, |network| html! {
            @let prefix = &network.prefix;
            td { span.mono { (prefix) } small { (network.name.text()) } }
            td { (ui::or_dash(vlan(network))) }
            td { (ui::or_dash(network.zone.text())) }
            td {
                (ui::label(network.source.as_str()))
                @if network.shared { small { "Shared by all sites" } }
                @if let Some(text) = seen_elsewhere(page, network) { small { (text) } }
            }
            td { @if network.blind_spot == Some(true) { (ui::badge(Tone::High, "Blind spot")) " " } (ui::ago(page, network.last_seen)) }
            @if may_edit { td { div.row {
                a.button.small href={ (page.back().with("edit", prefix)) "#network" } { "Edit" }
                (parts::action(page, root.clone().join("remove").with("prefix", prefix), "Remove", &format!("Remove {prefix}? Its devices stay.")))
            } } }
        });
    let edited = networks.data.iter().find(|network| network.prefix == page.query("edit"));
    Ok(ui::card(
        "Networks",
        html! {
            (table)
            p { a href=(Link::console("/admin/sites").join(site).join("uses")) { "Shared addresses" } ": NAT, load balancers and VPN pools." }
            @if may_edit {
                (page.form(root.clone(), fields(edited)))
                details {
                    summary { "Import networks from a file" }
                    (page.upload_form(root.join("import"), html! {
                        (Field::new("file", "CSV or Excel file").hint("Columns: prefix, and optionally name, vlan, zone, shared and site.").required().input("file"))
                        button { "Import networks" }
                    }))
                }
            }
        },
    ))
}

fn vlan(network: &NetworkView) -> String {
    network.vlan.map_or_default(|vlan| vlan.to_string())
}

fn fields(edited: Option<&NetworkView>) -> Html {
    html! {
        div.filters #network {
            (Field::new("prefix", "Prefix").value(edited.map_or("", |network| &network.prefix)).placeholder("10.20.1.0/24").required().text())
            (Field::new("name", "Network name").value(edited.map_or("", |network| network.name.text())).text())
            (Field::new("vlan", "VLAN").value(&edited.map_or_default(vlan)).input("number"))
            (Field::new("zone", "Zone").value(edited.map_or("", |network| network.zone.text())).placeholder("clinical").text())
            (Field::new("shared", "Shared by all sites").checkbox(edited.is_some_and(|network| network.shared)))
            button { @if edited.is_none() { "Add network" } @else { "Save network" } }
        }
    }
}

pub(super) async fn add(page: Page, Path(site): Path<String>, form: Form) -> Reply {
    let mut network = json!({ "prefix": form.get("prefix"), "name": form.optional("name"), "zone": form.optional("zone") });
    network["site"] = site.into();
    network["vlan"] = json!(parts::integer(&form, "vlan")?);
    network["shared"] = form.optional("shared").is_some().into();
    page.send("POST", Link::api("/networks"), &network).await?;
    page.done(page.back().without("edit"), "Network saved.")
}

pub(super) async fn remove(page: Page, Path(site): Path<String>, _: Form) -> Reply {
    let (address, length) = page
        .query("prefix")
        .split_once('/')
        .ok_or_else(|| Failure::invalid("The link names no prefix."))?;
    page.send("DELETE", Link::api("/networks").join(site).join(address).join(length), &Value::Null)
        .await?;
    page.done(page.back(), "Network removed.")
}

pub(super) async fn import(page: Page, Path(site): Path<String>, upload: Upload) -> Reply {
    let target = Link::api("/networks/import").with("site", site);
    let NetworksImported { created, updated, unchanged, layout, .. } =
        parts::import(&page, target, &upload).await?.read()?;
    let mut remarks = layout.remarks;
    remarks.extend(
        layout.ignored_columns.iter().map(|name| format!("The column '{name}' was not used.")),
    );
    parts::imported(
        &page,
        &format!("Networks: {created} added, {updated} updated, {unchanged} unchanged."),
        &remarks,
    )
}

pub(super) async fn do_not_block(page: &Page, site: &str) -> Result<Html, Failure> {
    let list: DoNotBlock = page.get(Link::api("/sites").join(site).join("do-not-block")).await?;
    let (action, may_edit) = (
        Link::console("/admin/sites").join(site).join("do-not-block"),
        page.may("POST", "/sites/{id}/do-not-block"),
    );
    Ok(ui::card(
        "Do-not-block list",
        html! {
            p.muted { "Policies always allow these hosts. List alarm gateways and nurse call servers here." }
            (page.form(action.clone(), html! {
                // Tells this form from the next when rejected input is filled in again.
                (ui::hidden("list", "current"))
                ul.list {
                    @for address in &list.addresses {
                        li.row {
                            code { (address) }
                            @if may_edit { button.small name="remove" value=(address) data-confirm="Allow future rules to block this host?" { "Remove" } }
                        }
                    }
                    @if list.addresses.is_empty() { li { "The list is empty." } }
                }
            }))
            @if may_edit {
                (page.form(action, html! { div.filters { (Field::new("add", "Addresses or prefixes").required().text()) button { "Add to the list" } } }))
            }
        },
    ))
}

pub(super) async fn protect(page: Page, Path(site): Path<String>, form: Form) -> Reply {
    let change = json!({ "add": parts::words(form.get("add")), "remove": form.all("remove") });
    page.send("POST", Link::api("/sites").join(site).join("do-not-block"), &change).await?;
    page.done(page.back(), "List saved. Rules that are already loaded do not change.")
}

/// The other sites that see a network, and why its hosts count at this one.
fn seen_elsewhere(page: &Page, network: &NetworkView) -> Option<String> {
    let why = match network.home_reason? {
        HomeBasis::Listing => "it is listed here",
        _ => "the same connections were seen, and this site is nearest",
    };
    let sites = page.site_titles(&network.seen_at);
    (!sites.is_empty()).then(|| format!("Also seen at {sites}. It counts here, because {why}."))
}
