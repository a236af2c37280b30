//! The advisories and recalls that match a device, and the policies that cover it.

use crate::pages::vulnerabilities::software_cell;
use crate::prelude::*;

pub(super) async fn exposures(page: &Page, device: &Value) -> Result<Html, Failure> {
    let id = device["id"].text();
    let exposures = page
        .get(Link::api("/devices").join(id).join("exposures").with("group", "software"))
        .await?;
    let recalls = page.all(Link::api("/recalls").with("device", id)).await?;
    let table = Table::new("Advisories")
        .columns(&["Advisory", "Status", "Installed", "Remedy"])
        .numbers(&["CVSS", "Urgency"])
        .empty("No advisory matches", "This covers the imported advisories only, and needs a known model or software.")
        .rows(exposures.items(), |one| html! {
            @if one["group"].is_object() { (software_cell(page, one)) } @else { td {
                a href=(page.link("/vulnerabilities").join(one["advisory"].text())) { (one["advisory"].text()) }
                @if !one["known_exploited"].items().is_empty() { " " (ui::badge(Tone::Critical, "Known exploited")) }
                small { (one["title"].text()) }
            } }
            td { (ui::status(one["state"].text())) small { (one["treatment"]["reason"].or(one["reason"].text())) } }
            td { (one["installed"]["name"].text()) small { (super::version(&one["installed"], "Version unknown")) } }
            td {
                @if let Some(version) = one["fixed_version"].as_str() { "Fixed in " (version) }
                @else { (one["remedy"].or("See the advisory")) }
            }
            td.num { (ui::score(one, one)) }
            td.num title=(ui::sentence(one["priority"]["exploitation"]["because"].text())) { (ui::urgency(one)) }
        });
    Ok(html! {
        @if !recalls.items().is_empty() {
            (ui::notice(Tone::High, "A recall names this model", html! {
                @for recall in recalls.items() { p { a href=(page.link("/recalls").join(recall["id"].text())) { (recall["id"].text()) } " " (recall["reason"].text()) } }
            }))
        }
        (super::software::gap(page, device).await?)
        (table)
    })
}

pub(super) async fn policies(page: &Page, id: &str) -> Result<Html, Failure> {
    let policies = page.all(Link::api("/policies").with("device", id)).await?;
    let advice = html! { a href=(page.link("/segmentation")) { "Learn a policy" } " from the traffic of devices like this one." };
    let table = Table::new("Policies")
        .columns(&["Policy", "Allows", "Rollout"])
        .empty("No policy covers this device", advice);
    let naming = page.all(Link::api("/policies").with("peer", id)).await?;
    let rows = |table: Table, policies: &Value| {
        table.rows(policies.items(), |policy| html! {
        td {
            a href=(page.link("/policies").join(policy["name"].text())) { (policy["name"].text()) }
            small { (ui::label(policy["kind"].text())) ", revision " (policy["revision"].number()) }
        }
        td {
            @if policy["level"] == "boundary" { "Any port with the care networks" }
            @else if policy["level"] == "peers" { "Any port with known care hosts" }
            @else if policy["kind"] == "policy" { (ui::or_dash(policy["allowed"].items().iter().map(allowed).collect::<Vec<_>>().join(", "))) }
            @else { "Whatever its rules do not block" }
        }
        td {
            @for site in policy["sites"].items() { div { (page.site_title(site["site"].text())) ": " (ui::label(site["status"].text())) } }
            @if policy["sites"].items().is_empty() { "Not simulated yet" }
        }
    })
    };
    let as_peer = Table::new("Policies that name it").columns(&["Policy", "Allows", "Rollout"]);
    Ok(html! {
        (rows(table, &policies))
        @if !naming.items().is_empty() {
            (ui::card_with("Policies that name it as a peer", "Check these before its address changes", rows(as_peer, &naming)))
        }
    })
}

fn allowed(service: &Value) -> String {
    let protocol = match service["protocol"].as_u64() {
        Some(1) => "ICMP".to_owned(),
        Some(6) => "TCP".to_owned(),
        Some(17) => "UDP".to_owned(),
        Some(number) => format!("IP protocol {number}"),
        None => "Any protocol".to_owned(),
    };
    format!("{protocol} {}", service["port"].plain()).trim_end().to_owned()
}
