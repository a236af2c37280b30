//! One IP address: who held it, and what it did.

use std::net::IpAddr;

use wardmesh_common::time::Timestamp;
use wardmesh_model::detection::findings::FindingView;
use wardmesh_model::inventory::devices::{AddressView, DeviceDetail};
use wardmesh_model::inventory::flows::PairView;

use crate::pages::detection::findings;
use crate::pages::{period, segmentation};
use crate::prelude::*;

const HOLDERS_MAX: usize = 100;

pub(crate) fn routes() -> Router {
    Router::new().route("/console/addresses/{ip}", get(show))
}

pub(crate) fn link(page: &Page, ip: &str) -> Html {
    html! { @if ip.parse::<IpAddr>().is_ok() { a href=(period::keep(page, Link::console("/addresses").join(ip))) { (ip) } } @else { (ip) } }
}

/// The devices that had the address in the period's traffic or at its end, or at the start of a chosen period.
async fn holders(
    page: &Page,
    ip: &str,
    period: &Link,
    pairs: &[PairView],
) -> Result<Vec<DeviceDetail>, Failure> {
    let (list, mut holders) = (
        Link::api("/devices").with("ip", ip).with("site", page.site()).with("expand", "detail"),
        Vec::<DeviceDetail>::new(),
    );
    // An earlier inventory has no index, so it is read only for a period that the visitor chose.
    let is_chosen = period::NAMES.iter().any(|name| !page.query(name).is_empty());
    let until = period.value("until");
    let mut times = vec![until];
    times.extend(is_chosen.then(|| period.value("since")));
    for at in times {
        holders.extend(page.take(list.clone().with("at", at), HOLDERS_MAX).await?.data);
    }
    let hosts =
        pairs.iter().flat_map(|pair| [&pair.client, &pair.server]).filter(|host| host.ip == ip);
    for id in hosts.filter_map(|host| host.id) {
        let id = id.to_string();
        if holders.iter().all(|known| known.device.id != id) {
            holders.extend(page.optional::<DeviceDetail>(Link::api("/devices").join(id)).await?);
        }
    }
    let mut seen = std::collections::BTreeSet::new();
    let end = until.parse::<Timestamp>().ok();
    let came_later = |holder: &DeviceDetail| {
        held(holder, ip).zip(end).is_some_and(|(held, end)| held.first_seen.0 > end)
    };
    holders.retain(|holder| seen.insert(holder.device.id.clone()) && !came_later(holder));
    Ok(holders)
}

/// A device's record of an address.
fn held<'a>(holder: &'a DeviceDetail, ip: &str) -> Option<&'a AddressView> {
    holder.addresses.iter().find(|one| one.ip == ip)
}

/// The terms for the findings in which the address took part during the period.
fn finding_filter(ip: &str, period: &Link, since: Option<Time>) -> String {
    let mut terms = vec![crate::pages::lists::term("ip", ip)];
    if let Some(since) = since {
        terms.push(format!("active:>={since}"));
    }
    if !period.value("until").is_empty() {
        terms.push(format!("began:<={}", period.value("until")));
    }
    terms.join(" ")
}

async fn show(page: Page, Path(ip): Path<String>) -> Reply {
    let ip = ip
        .parse::<IpAddr>()
        .map_err(|_| Failure::not_found("That is not an IP address."))?
        .to_string();
    let source = period::apply(
        &page,
        Link::api("/flows/pairs").with("site", page.site()).with("peer", &ip),
        "-30d",
    );
    let pairs: List<PairView> = page.list(source.clone().with("max_age", "5m")).await?;
    let holders = holders(&page, &ip, &source, &pairs.data).await?;
    let filter = finding_filter(&ip, &source, pairs.meta.since);
    let found: List<FindingView> = page
        .take(findings::brief_source().with("site", page.site()).with("filter", &filter), 10)
        .await?;
    let mut rows: Vec<_> =
        holders.iter().map(|holder| (&holder.device, held(holder, &ip))).collect();
    rows.sort_by_key(|(_, held)| std::cmp::Reverse(held.map(|held| held.last_seen)));
    let table = Table::new("Holders")
        .columns(&["Device", "Site", "MAC address", "From", "Until"])
        .empty("No holder was found", "An earlier holder without traffic below is found only if the chosen period starts or ends while it had the address.");
    let table = table.rows(rows, |(device, held)| html! {
        td.name { (ui::device_link(Some(&device.id), &device.display_name)) small { (ui::label(device.class.or_text("unidentified"))) } }
        td { (page.site_titles(&device.sites)) }
        td.mono { (ui::or_dash(device.macs.join(", "))) }
        td { (ui::time(held.map(|held| held.first_seen))) }
        td { (ui::time(held.map(|held| held.last_seen))) }
    });
    let connections = Table::new("Connections")
        .empty("No sensor saw its traffic in this period", "")
        .export(&source)
        .paged(&page, &pairs);
    page.render(Heading::new(&ip).lead("The devices that have used this address, and its traffic."), html! {
        (page.filters(&period::NAMES, period::fields(&page, "Last 30 days")))
        (ui::card("Holders", table))
        @if !found.data.is_empty() {
            (ui::card_with("Findings", html! { a href=(page.link("/findings").with("filter", &filter)) { "Show all" } }, findings::brief(&page, "Findings", "", &found.data)))
        }
        (ui::card("Connections", segmentation::hosts::table(&page, connections, &pairs.data)))
    })
}
