//! One IP address: who held it, and what it did.

use std::net::IpAddr;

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
    pairs: &Value,
) -> Result<Vec<Value>, Failure> {
    let (list, mut holders) = (
        Link::api("/devices").with("ip", ip).with("site", page.site()).with("expand", "detail"),
        Vec::<Value>::new(),
    );
    // An earlier inventory has no index, so it is read only for a period that the visitor chose.
    let is_chosen = period::NAMES.iter().any(|name| !page.query(name).is_empty());
    let until = period.value("until");
    let mut times = vec![until];
    times.extend(is_chosen.then(|| period.value("since")));
    for at in times {
        holders
            .extend_from_slice(page.take(list.clone().with("at", at), HOLDERS_MAX).await?.items());
    }
    let hosts = pairs
        .items()
        .iter()
        .flat_map(|pair| [&pair["client"], &pair["server"]])
        .filter(|host| host["ip"] == ip);
    for id in hosts.filter_map(|host| host["id"].as_str()) {
        if holders.iter().all(|known| known["id"] != id) {
            holders.extend(
                Some(page.optional(Link::api("/devices").join(id)).await?).filter(Value::is_object),
            );
        }
    }
    let mut seen = std::collections::BTreeSet::new();
    let end = ui::timestamp(&until.into());
    let came_later =
        |device: &Value| end.is_some() && ui::timestamp(&held(device, ip)["first_seen"]) > end;
    holders.retain(|device| seen.insert(device["id"].plain()) && !came_later(device));
    Ok(holders)
}

/// A device's record of an address.
fn held<'a>(device: &'a Value, ip: &str) -> &'a Value {
    device["addresses"].items().iter().find(|one| one["ip"] == ip).unwrap_or(&Value::Null)
}

/// The terms for the findings in which the address took part during the period.
fn finding_filter(ip: &str, period: &Link, pairs: &Value) -> String {
    let mut terms = vec![crate::pages::lists::term("ip", ip)];
    if let Some(since) = pairs["meta"]["since"].as_str() {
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
    let pairs = page.list(source.clone().with("max_age", "5m")).await?;
    let holders = holders(&page, &ip, &source, &pairs).await?;
    let filter = finding_filter(&ip, &source, &pairs);
    let found = page
        .take(findings::brief_source().with("site", page.site()).with("filter", &filter), 10)
        .await?;
    let mut rows: Vec<_> = holders.iter().map(|device| (device, held(device, &ip))).collect();
    rows.sort_by_cached_key(|(_, held)| std::cmp::Reverse(ui::timestamp(&held["last_seen"])));
    let table = Table::new("Holders")
        .columns(&["Device", "Site", "MAC address", "From", "Until"])
        .empty("No holder was found", "An earlier holder without traffic below is found only if the chosen period starts or ends while it had the address.");
    let table = table.rows(rows, |(device, held)| html! {
        td.name { (ui::device_link(device)) small { (ui::label(device["class"].or("unidentified"))) } }
        td { (page.site_titles(&device["sites"])) }
        td.mono { (ui::or_dash(device["macs"].plain())) }
        td { (ui::time(&held["first_seen"])) }
        td { (ui::time(&held["last_seen"])) }
    });
    let connections = Table::new("Connections")
        .empty("No sensor saw its traffic in this period", "")
        .export(&source)
        .paged(&page, &pairs);
    page.render(Heading::new(&ip).lead("The devices that have used this address, and its traffic."), html! {
        (page.filters(&period::NAMES, period::fields(&page, "Last 30 days")))
        (ui::card("Holders", table))
        @if !found.items().is_empty() {
            (ui::card_with("Findings", html! { a href=(page.link("/findings").with("filter", &filter)) { "Show all" } }, findings::brief(&page, "Findings", "", &found)))
        }
        (ui::card("Connections", segmentation::hosts::table(&page, connections, &pairs)))
    })
}
