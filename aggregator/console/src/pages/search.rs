//! One search over devices, models, advisories, findings, networks and peers.

use std::net::IpAddr;

use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Redirect};
use ipnet::IpNet;
use serde::de::DeserializeOwned;
use wardmesh_model::inventory::device_row::DeviceRow;
use wardmesh_model::inventory::devices::list::DeviceCount;
use wardmesh_model::inventory::networks::NetworkView;
use wardmesh_model::lists::ListPage;
use wardmesh_model::vulnerabilities::advisories::AdvisoryRow;

use super::detection::findings;
use super::inventory::devices::pasted;
use super::vulnerabilities::models;
use super::{parts, segmentation, work};
use crate::navigation;
use crate::prelude::*;

/// Results of each kind.
const TOP: usize = 6;

pub(super) fn routes() -> Router {
    Router::new().route("/console/search", get(search))
}

/// A kind's card. A kind that could not be searched says so.
fn section<T>(
    title: &str,
    all: Link,
    answer: &Result<Vec<T>, Failure>,
    table: impl FnOnce(&[T]) -> Html,
) -> Html {
    match answer {
        Ok(list) if list.is_empty() => Html::default(),
        Ok(list) => ui::card_with(title, html! { a href=(all) { "Show all" } }, table(list)),
        Err(failure) => {
            ui::card(&format!("{title} were not searched"), html! { p { (failure.detail) } })
        }
    }
}

/// The results of one kind.
async fn top<T: DeserializeOwned>(page: &Page, source: Link) -> Result<Vec<T>, Failure> {
    Ok(page.take(source, TOP).await?.data)
}

/// The same with a filter that the API lacks.
fn top_where<T>(list: List<T>, is_wanted: impl Fn(&T) -> bool) -> Vec<T> {
    list.data.into_iter().filter(is_wanted).take(TOP).collect()
}

fn is_model(row: &DeviceCount, lower: &str) -> bool {
    let pairs =
        row.values.iter().filter_map(|(name, value)| Some(format!("{name}: {}", value.as_ref()?)));
    row.values.get("model").is_some_and(Option::is_some)
        && Vec::from_iter(pairs).join("; ").to_lowercase().contains(lower)
}

fn is_network(row: &NetworkView, lower: &str, subnet: Option<IpNet>) -> bool {
    if let (Some(wanted), Ok(own)) = (subnet, row.prefix.parse::<IpNet>()) {
        return own.contains(&wanted) || wanted.contains(&own);
    }
    let vlan = row.vlan.map_or_default(|vlan| vlan.to_string());
    [row.name.text(), row.zone.text(), &vlan].iter().any(|text| text.to_lowercase().contains(lower))
}

/// The devices of a subnet, or else those with the text, or else those with such a protocol.
async fn devices(
    page: &Page,
    text: &str,
    subnet: Option<IpNet>,
) -> (&'static str, Result<Vec<DeviceRow<'static>>, Failure>) {
    let read = async |filter| {
        top(
            page,
            Link::api("/devices")
                .with("seen", "any")
                .with("site", page.site())
                .with("external", false)
                .with("sort", "risk")
                .with(filter, text),
        )
        .await
    };
    let first = if subnet.is_some() { "ip" } else { "q" };
    let found = read(first).await;
    if subnet.is_none() && found.as_ref().is_ok_and(Vec::is_empty) {
        for filter in ["service", "firmware"] {
            if let Some(list) = read(filter).await.ok().filter(|list| !list.is_empty()) {
                return (filter, Ok(list));
            }
        }
    }
    (first, found)
}

/// The nearest words that a device has, if none has these.
async fn corrected(page: &Page, text: &str) -> Option<String> {
    let list =
        Link::api("/lists/devices").with("site", page.site()).with("filter", text).with("limit", 1);
    page.get::<ListPage>(list).await.ok()?.summary.corrected
}

/// The pages for a text: that of an address, and those with such a name.
fn pages(page: &Page, text: &str) -> Vec<(String, Link)> {
    let address = text
        .parse::<IpAddr>()
        .map(|ip| (format!("History of {ip}"), page.link("/addresses").join(ip)));
    address
        .into_iter()
        .chain(
            navigation::matching(page, text).into_iter().map(|(label, to)| (label.to_owned(), to)),
        )
        .collect()
}

/// What the search box offers while the visitor types. It reads only indexed lists.
async fn suggest(page: &Page, text: &str) -> Reply {
    let entry = |kind: &str, label: &str, note: &str, to: Link| json!({ "kind": kind, "label": label, "note": note, "href": to.to_string() });
    let mut all: Vec<_> = pages(page, text)
        .into_iter()
        .take(3)
        .map(|(label, to)| entry("Page", &label, "", to))
        .collect();
    let devices = Link::api("/devices")
        .with("seen", "any")
        .with("site", page.site())
        .with("external", false)
        .with("sort", "risk")
        .with("q", text);
    let mut found: List<DeviceRow<'_>> = page.take(devices.clone(), 5).await?;
    if found.data.is_empty()
        && let Some(words) = corrected(page, text).await
    {
        found = page.take(devices.with("q", words), 5).await?;
    }
    for one in &found.data {
        all.push(entry(
            "Device",
            &one.display_name,
            &page.site_titles(&one.sites),
            page.link("/devices").join(&one.id),
        ));
    }
    for one in &page.take::<AdvisoryRow>(Link::api("/advisories").with("q", text), 3).await?.data {
        all.push(entry(
            "Advisory",
            &one.id,
            &one.title,
            page.link("/vulnerabilities").join(&one.id),
        ));
    }
    Ok(([(CONTENT_TYPE, "application/json")], json!(all).to_string()).into_response())
}

async fn search(page: Page) -> Reply {
    let text = page.query("q");
    if !page.query("suggest").is_empty() {
        return suggest(&page, text).await;
    }
    if text.is_empty() {
        return page.render(
            "Search",
            ui::empty("Enter a name, address, subnet, model, CVE or protocol", ""),
        );
    }
    let subnet = text.parse().ok().or_else(|| text.parse::<IpAddr>().ok().map(IpNet::from));
    let (lower, here) = (text.to_lowercase(), |path| Link::api(path).with("site", page.site()));
    let (filter, devices) = devices(&page, text, subnet).await;
    if devices.as_ref().is_ok_and(Vec::is_empty)
        && let Some(found) = pasted::lookup(&page, text).await?.filter(|_| !lower.contains("cve-"))
    {
        return page.render("Search", found);
    }
    let models = page.take(models::source(&page, text), 100).await;
    let models = models.map(|list| top_where(list, |row| is_model(row, &lower)));
    let networks = page.all(here("/networks")).await;
    let networks = networks.map(|list| top_where(list, |row| is_network(row, &lower, subnet)));
    let advisories = top::<AdvisoryRow>(&page, Link::api("/advisories").with("q", text)).await;
    let found =
        top(&page, findings::brief_source().with("site", page.site()).with("q", text)).await;
    let items = top(&page, here("/work-items").with("q", text)).await;
    // Traffic is scanned only for what may be a host that the inventory lacks.
    let is_peer = text.contains(['.', ':'])
        && !text.contains('/')
        && devices.as_ref().is_ok_and(Vec::is_empty);
    let peers = if is_peer {
        top(&page, here("/flows/pairs").with("peer", text).with("since", "-7d")).await
    } else {
        Ok(Vec::new())
    };
    let is_unknown_cve = lower.starts_with("cve-") && advisories.as_ref().is_ok_and(Vec::is_empty);
    let coverage = if is_unknown_cve {
        parts::coverage(&page, Link::api("/exposures").with("advisory", text))
            .await
            .unwrap_or_default()
    } else {
        Html::default()
    };
    let pages = pages(&page, text);
    let results = html! {
        @if !pages.is_empty() { p.row { @for (label, to) in pages { a.button href=(to) { (label) } } } }
        (section("Devices", page.link("/devices").with(filter, text), &devices, |list| Table::new("Devices").columns(&["Device", "Risk", "Class", "Address", "Site"]).rows(list, |one| html! {
            td.name { (ui::device_link(Some(&one.id), &one.display_name)) } td { (ui::risk(&one.risk)) } td { (ui::label(one.class.or_text("unidentified"))) small { (one.model.text()) } }
            td.mono { (ui::or_dash(one.ips.first().map_or_default(IpAddr::to_string))) } td { (page.site_titles(&one.sites)) }
        })))
        (section("Models", page.link("/models").with("q", text), &models, |list| models::table(&page, Table::new("Models"), list)))
        (section("Advisories", page.link("/vulnerabilities/library").with("q", text), &advisories, |list| Table::new("Advisories").columns(&["Advisory", "Title"]).rows(list, |one| html! {
            td.nowrap { a href=(page.link("/vulnerabilities").join(&one.id)) { (one.id) } } td { (one.title) }
        })))
        (section("Findings", page.link("/findings").with("q", text), &found, |list| findings::brief(&page, "Findings", "", list)))
        (section("Work items", page.link("/work-items/all").with("filter", super::lists::term("q", text)), &items, |list| work::table(&page, Table::new("Work items"), list)))
        (section("Networks", page.link("/coverage/networks"), &networks, |list| Table::new("Networks").columns(&["Network", "Name", "Zone", "Site"]).rows(list, |one| html! {
            td.mono { a href=(Link::console("/devices").with("site", &one.site).with("subnet", &one.prefix)) { (one.prefix) } }
            td { (ui::or_dash(one.name.text())) } td { (ui::or_dash(one.zone.text())) } td { (page.site_title(&one.site)) }
        })))
        (section("Peers", page.link("/segmentation/hosts").with("peer", text).with("since", "-7d"), &peers, |list| segmentation::hosts::table(&page, Table::new("Peers"), list)))
    };
    let results = ui::non_empty(results);
    if results.is_none()
        && page.query("typed").is_empty()
        && let Some(words) = corrected(&page, text).await
    {
        return Ok(Redirect::to(&page.here().with("q", words).with("typed", text).to_string())
            .into_response());
    }
    let lead = html! { "Results for “" (text) "”" @if !page.query("typed").is_empty() { ", because nothing has “" (page.query("typed")) "”" } };
    page.render(Heading::new("Search").lead(lead), html! {
        @if results.is_none() { div.card { (ui::empty("Nothing matches", "Wardmesh knows only what its sensors have seen and what was imported.")) } }
        (coverage) (results.unwrap_or_default())
        small {
            "Searched: devices, listed equipment, models, imported advisories, findings, work and networks"
            @if is_peer { ", and the traffic of the last 7 days" } ". "
            a href=(page.link("/models/review").with("model", text)) { "Review it as a model" } ", " a href=(Link::console("/help").with("q", text)) { "search the manual" } " or " a href=(page.link("/hunts")) { "hunt for it in all history" } "."
        }
    })
}
