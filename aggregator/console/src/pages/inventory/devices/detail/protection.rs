//! The advisories and recalls that match a device, and the policies that cover it.

use wardmesh_model::inventory::devices::DeviceDetail;
use wardmesh_model::segmentation::policies::{AllowedView, PolicyView};
use wardmesh_model::sets::{PolicyKind, PolicyLevel};
use wardmesh_model::vulnerabilities::exposures::ExposureView;
use wardmesh_model::vulnerabilities::recalls::RecallView;

use crate::pages::vulnerabilities::software_cell;
use crate::prelude::*;

pub(super) async fn exposures(page: &Page, detail: &DeviceDetail) -> Result<Html, Failure> {
    let id = &detail.device.id;
    let exposures: List<ExposureView> = page
        .get(Link::api("/devices").join(id).join("exposures").with("group", "software"))
        .await?;
    let recalls: List<RecallView> = page.all(Link::api("/recalls").with("device", id)).await?;
    let table = Table::new("Advisories")
        .columns(&["Advisory", "Status", "Installed", "Remedy"])
        .numbers(&["CVSS", "Urgency"])
        .empty("No advisory matches", "This covers the imported advisories only, and needs a known model or software.")
        .rows(&exposures.data, |one| html! {
            @if let Some(group) = &one.group { (software_cell(page, group, &one.advisory)) } @else { td {
                a href=(page.link("/vulnerabilities").join(&one.advisory)) { (one.advisory) }
                @if !one.known_exploited.is_empty() { " " (ui::badge(Tone::Critical, "Known exploited")) }
                small { (one.title) }
            } }
            td { (ui::status(one.state.as_str())) small { (one.treatment.as_ref().map_or("", |treatment| &treatment.reason).or_text(&one.reason)) } }
            td { (one.installed.name) small { (super::version(one.installed.version.as_deref(), &one.installed.conflict, "Version unknown")) } }
            td {
                @if let Some(version) = &one.fixed_version { "Fixed in " (version) }
                @else { (one.remedy.or_text("See the advisory")) }
            }
            td.num { (ui::score(&one.advisory, one.cvss)) }
            td.num title=(ui::sentence(&one.priority.exploitation.because)) { (ui::urgency(one.urgency, one.act_within_days)) }
        });
    Ok(html! {
        @if !recalls.data.is_empty() {
            (ui::notice(Tone::High, "A recall names this model", html! {
                @for recall in &recalls.data { p { a href=(page.link("/recalls").join(&recall.id)) { (recall.id) } " " (recall.reason) } }
            }))
        }
        (super::software::gap(page, detail).await?)
        (table)
    })
}

pub(super) async fn policies(page: &Page, id: &str) -> Result<Html, Failure> {
    let policies: List<PolicyView> = page.all(Link::api("/policies").with("device", id)).await?;
    let advice = html! { a href=(page.link("/segmentation")) { "Learn a policy" } " from the traffic of devices like this one." };
    let table = Table::new("Policies")
        .columns(&["Policy", "Allows", "Rollout"])
        .empty("No policy covers this device", advice);
    let naming: List<PolicyView> = page.all(Link::api("/policies").with("peer", id)).await?;
    let rows = |table: Table, policies: &[PolicyView]| {
        table.rows(policies, |policy| html! {
        td {
            a href=(page.link("/policies").join(&policy.name)) { (policy.name) }
            small { (ui::label(policy.kind.as_str())) ", revision " (policy.revision) }
        }
        td {
            @if policy.level == Some(PolicyLevel::Boundary) { "Any port with the care networks" }
            @else if policy.level == Some(PolicyLevel::Peers) { "Any port with known care hosts" }
            @else if policy.kind == PolicyKind::Policy { (ui::or_dash(policy.allowed.iter().map(allowed).collect::<Vec<_>>().join(", "))) }
            @else { "Whatever its rules do not block" }
        }
        td {
            @for site in &policy.sites { div { (page.site_title(&site.site)) ": " (ui::label(site.status.as_str())) } }
            @if policy.sites.is_empty() { "Not simulated yet" }
        }
    })
    };
    let as_peer = Table::new("Policies that name it").columns(&["Policy", "Allows", "Rollout"]);
    Ok(html! {
        (rows(table, &policies.data))
        @if !naming.data.is_empty() {
            (ui::card_with("Policies that name it as a peer", "Check these before its address changes", rows(as_peer, &naming.data)))
        }
    })
}

fn allowed(service: &AllowedView) -> String {
    let protocol = match service.protocol {
        Some(1) => "ICMP".to_owned(),
        Some(6) => "TCP".to_owned(),
        Some(17) => "UDP".to_owned(),
        Some(number) => format!("IP protocol {number}"),
        None => "Any protocol".to_owned(),
    };
    match service.port {
        Some(port) => format!("{protocol} {port}"),
        None => protocol,
    }
}
