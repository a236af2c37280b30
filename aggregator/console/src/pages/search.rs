//! One search over devices, models, advisories, findings, networks and peers.

use std::net::IpAddr;

use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Redirect};
use ipnet::IpNet;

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
fn section(
    title: &str,
    all: Link,
    answer: &Result<Value, Failure>,
    table: impl FnOnce(&Value) -> Html,
) -> Html {
    match answer {
        Ok(list) if list.items().is_empty() => Html::default(),
        Ok(list) => ui::card_with(title, html! { a href=(all) { "Show all" } }, table(list)),
        Err(failure) => {
            ui::card(&format!("{title} were not searched"), html! { p { (failure.detail) } })
        }
    }
}

/// The devices of a subnet, or else those with the text, or else those with such a protocol.
async fn devices(
    page: &Page,
    text: &str,
    subnet: Option<IpNet>,
) -> (&'static str, Result<Value, Failure>) {
    let read = async |filter| {
        page.take(
            Link::api("/devices")
                .with("seen", "any")
                .with("site", page.site())
                .with("external", false)
                .with("sort", "risk")
                .with(filter, text),
            TOP,
        )
        .await
    };
    let first = if subnet.is_some() { "ip" } else { "q" };
    let found = read(first).await;
    if subnet.is_none() && found.as_ref().is_ok_and(|list| list.items().is_empty()) {
        for filter in ["service", "firmware"] {
            if let Some(list) = read(filter).await.ok().filter(|list| !list.items().is_empty()) {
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
    page.get(list).await.ok()?["summary"]["corrected"].as_str().map(str::to_owned)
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
    let mut found = page.take(devices.clone(), 5).await?;
    if found.items().is_empty()
        && let Some(words) = corrected(page, text).await
    {
        found = page.take(devices.with("q", words), 5).await?;
    }
    for one in found.items() {
        all.push(entry(
            "Device",
            ui::device_name(one),
            &page.site_titles(&one["sites"]),
            page.link("/devices").join(one["id"].text()),
        ));
    }
    for one in page.take(Link::api("/advisories").with("q", text), 3).await?.items() {
        all.push(entry(
            "Advisory",
            one["id"].text(),
            one["title"].text(),
            page.link("/vulnerabilities").join(one["id"].text()),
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
    if devices.as_ref().is_ok_and(|list| list.items().is_empty())
        && let Some(found) = pasted::lookup(&page, text).await?.filter(|_| !lower.contains("cve-"))
    {
        return page.render("Search", found);
    }
    let keep = |answer: Result<Value, Failure>, is_wanted: &dyn Fn(&Value) -> bool| {
        answer.map(|list| {
            list.items().iter().filter(|one| is_wanted(one)).take(TOP).cloned().collect::<Value>()
        })
    };
    let is_model = |row: &Value| {
        row["values"]["model"].is_string() && row["values"].plain().to_lowercase().contains(&lower)
    };
    let models = keep(page.take(models::source(&page, text), 100).await, &is_model);
    let is_network = |row: &Value| match (subnet, row["prefix"].text().parse::<IpNet>()) {
        (Some(wanted), Ok(own)) => own.contains(&wanted) || wanted.contains(&own),
        _ => ["name", "zone", "vlan"]
            .iter()
            .any(|name| row[name].plain().to_lowercase().contains(&lower)),
    };
    let networks = keep(page.all(here("/networks")).await, &is_network);
    let advisories = page.take(Link::api("/advisories").with("q", text), TOP).await;
    let found =
        page.take(findings::brief_source().with("site", page.site()).with("q", text), TOP).await;
    let items = page.take(here("/work-items").with("q", text), TOP).await;
    // Traffic is scanned only for what may be a host that the inventory lacks.
    let is_peer = text.contains(['.', ':'])
        && !text.contains('/')
        && devices.as_ref().is_ok_and(|list| list.items().is_empty());
    let peers = if is_peer {
        page.take(here("/flows/pairs").with("peer", text).with("since", "-7d"), TOP).await
    } else {
        Ok(Value::Null)
    };
    let is_unknown_cve =
        lower.starts_with("cve-") && advisories.as_ref().is_ok_and(|list| list.items().is_empty());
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
        (section("Devices", page.link("/devices").with(filter, text), &devices, |list| Table::new("Devices").columns(&["Device", "Risk", "Class", "Address", "Site"]).rows(list.items(), |one| html! {
            td.name { (ui::device_link(one)) } td { (ui::risk(&one["risk"])) } td { (ui::label(one["class"].or("unidentified"))) small { (one["model"].text()) } }
            td.mono { (ui::or_dash(one["ips"][0].text())) } td { (page.site_titles(&one["sites"])) }
        })))
        (section("Models", page.link("/models").with("q", text), &models, |list| models::table(&page, Table::new("Models"), list.items())))
        (section("Advisories", page.link("/vulnerabilities/library").with("q", text), &advisories, |list| Table::new("Advisories").columns(&["Advisory", "Title"]).rows(list.items(), |one| html! {
            td.nowrap { a href=(page.link("/vulnerabilities").join(one["id"].text())) { (one["id"].text()) } } td { (one["title"].text()) }
        })))
        (section("Findings", page.link("/findings").with("q", text), &found, |list| findings::brief(&page, "Findings", "", list)))
        (section("Work items", page.link("/work-items/all").with("filter", super::lists::term("q", text)), &items, |list| work::table(&page, Table::new("Work items"), list)))
        (section("Networks", page.link("/coverage/networks"), &networks, |list| Table::new("Networks").columns(&["Network", "Name", "Zone", "Site"]).rows(list.items(), |one| html! {
            td.mono { a href=(Link::console("/devices").with("site", one["site"].text()).with("subnet", one["prefix"].text())) { (one["prefix"].text()) } }
            td { (ui::or_dash(one["name"].text())) } td { (ui::or_dash(one["zone"].text())) } td { (page.site_title(one["site"].text())) }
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
