//! One finding or campaign: its facts and devices beside the response.

use std::collections::HashSet;

use axum::body::Bytes;
use wardmesh_common::id::FindingId;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wording;
use wardmesh_model::detection::findings::{
    FindingDevice, FindingHost, FindingPart, FindingView, HostPart, IncidentStep,
};
use wardmesh_model::detection::guides::GuideView;
use wardmesh_model::sets::{DeviceRole, FindingStatus, Severity};

use super::incident::Incident;
use super::{evidence, response};
use crate::export;
use crate::pages::detection::campaigns;
use crate::pages::work::owners::Owners;
use crate::prelude::*;

const DEVICES_PER_PAGE: usize = 12;

pub(in crate::pages) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let source = Link::api("/findings").join(&id);
    let finding: FindingView = page.get(source.clone()).await?;
    let guide: Option<GuideView> = page.optional(Link::api("/guides").join(&finding.rule)).await?;
    let devices = devices(&page, &finding, source.join("devices")).await?;
    let heading =
        Heading::new(short_title(&page, &finding)).parent("Findings", page.link("/findings"));
    let contacts = response::contacts(&page, &finding).await?;
    let mut work = crate::pages::work::offer(&page, "finding", &id).await?;
    let spread = match RuleName::find(&finding.rule) {
        Some(RuleName::Campaign) => campaigns::spread(&page, &finding).await?,
        Some(RuleName::Incident) => {
            let incident = Incident::read(&page, &finding).await;
            html! { div.incident { (incident.picture()) (incident.responses(&std::mem::take(&mut work), &contacts)) } }
        }
        _ => Html::default(),
    };
    let block = response::block_card(&page, &id).await?;
    let choices = Owners::read(&page).await?;
    let tickets = crate::pages::work::tickets::card(&page, &id).await?;
    let stix = Link::console("/findings").join(&id).join("stix");
    let heading = heading.actions(html! { (work) a.button href=(page.link("/findings").join(&id).join("record")) { "Printable record" } (response::shortcuts(&page, &finding)) }).lead(html! {
        (ui::status(finding.severity.as_str())) " " (super::status(finding.status)) " "
        @if let Some(first) = finding.timeline.first() {
            span { (page.site_titles(&finding.sites)) " · began " (ui::ago(&page, first.at)) " · last activity " (ui::ago(&page, finding.last_seen)) }
        } @else { span { (guide.as_ref().map_or("", |guide| &guide.what)) } }
    });
    let share = html! {
        p.muted { "The redacted bundle leaves out your sites, devices and their addresses, for sharing with an ISAC." }
        p.row {
            a.button href=(stix) { "STIX 2.1" }
            a.button href=(stix.clone().with("redact", true)) { "Redacted STIX" }

        }
    };
    // An incident has its own advice and contacts at the top.
    let is_incident = finding.rule == RuleName::Incident;
    let guide = guide.map_or_default(|guide| response::guide(&page, &finding, &guide));
    let guide =
        if is_incident { ui::disclosure("General guide for incidents", guide) } else { guide };
    page.render(heading, html! {
        (block)
        (spread)
        div.split {
            div.stack { (ui::card("Facts", facts(&page, &finding))) (guide) (devices) (connections(&finding)) }
            div.stack { (super::exceptions::harmless(&page, &finding)) (response::actions(&page, &finding, &choices)) (tickets) @if !is_incident && !contacts.is_empty() { (ui::card("Site contacts", ui::contacts(&contacts))) } div.no-print { (ui::card("Share", share)) } }
        }
    })
}

/// An incident's only site stands below its title.
fn short_title(page: &Page, finding: &FindingView) -> String {
    let title = &finding.display_title;
    match (RuleName::find(&finding.rule), super::only_site(finding)) {
        (Some(RuleName::Incident), site) if !site.is_empty() => {
            title.replacen(&format!(" at {} ", page.site_title(site)), " ", 1)
        }
        _ => title.clone(),
    }
}

/// The finding that the queue's `open` names, for the space beside the list.
pub(super) async fn panel(page: &Page) -> Result<Html, Failure> {
    let id = page.query("open");
    if id.is_empty() {
        return Ok(Html::default());
    }
    let Some(finding) = page.optional::<FindingView>(Link::api("/findings").join(id)).await? else {
        return Ok(Html::default());
    };
    let guide: Option<GuideView> = page.optional(Link::api("/guides").join(&finding.rule)).await?;
    let choices = Owners::read(page).await?;
    Ok(html! {
        section.card {
            div.card-head {
                div.row { (ui::status(finding.severity.as_str())) (super::status(finding.status)) }
                div.row { a href=(page.link("/findings").join(id)) { "Open the full page" } a.button.small href=(page.back().without("open")) data-open { "Close" } }
            }
            h2 { (finding.display_title) }
            p.muted { (guide.as_ref().map_or("", |guide| &guide.what)) }
            dl.facts { (main_facts(page, &finding)) }
        }
        (timeline(page, &finding))
        (response::triage(page, &finding, &choices))
        @if let Some(guide) = &guide { (ui::card("First steps", response::first_steps(page, guide))) }
    })
}

pub(super) async fn stix(page: Page, Path(id): Path<String>) -> Reply {
    let source = page.forward(Link::api("/findings").join(&id).join("stix"), &["redact"]);
    let bundle = page.call("GET", &source, &[], Bytes::new()).await?.into_body();
    let suffix = if page.query("redact") == "true" { "-redacted" } else { "" };
    Ok(export::attachment(&format!("{id}{suffix}.stix.json"), "application/stix+json", bundle))
}

/// A host's name, followed by the addresses that the name does not repeat.
pub(in crate::pages) fn host(host: &FindingHost) -> Html {
    let name = ui::host_name(host);
    let addresses = [host.ip.text(), host.mac.text()].into_iter();
    let addresses: Vec<_> = addresses.filter(|one| !one.is_empty() && *one != name).collect();
    html! { (ui::host_link(host)) " " small { (addresses.join(" · ")) } @if let Some(place) = &host.attachment { div { small { "On " (wording::prose(place, |_| None)) } } } }
}

/// `SMB TCP 445`.
pub(super) fn service(protocol: &str, transport: &str, ports: &[u16]) -> String {
    let ports = Vec::from_iter(ports.iter().map(u16::to_string)).join(", ");
    format!("{protocol} {transport} {ports}").trim().to_uppercase()
}

/// Who, where and when.
pub(super) fn main_facts(page: &Page, finding: &FindingView) -> Html {
    html! {
        (ui::fact("Sites", page.site_titles(&finding.sites)))
        (ui::fact("Assigned to", super::assignee(finding)))
        (ui::fact("Source", finding.source.as_ref().map_or_default(host)))
        (ui::fact("Peer", finding.peer.as_ref().map_or_default(host)))
        (ui::fact("Service", service(finding.protocol.text(), finding.transport.text(), &finding.ports)))
        @for sentence in &finding.at_stake { (ui::fact("At stake", sentence)) }
        @if finding.reached_count > 0 {
            dt { "Reached" }
            dd { (ui::plural(finding.reached_count, "device")) ", " (ui::number(finding.medical_reached_count)) " of them medical" }
        }
        (ui::fact("First seen", ui::time(finding.first_seen)))
        (ui::fact("Last seen", ui::time(finding.last_seen)))
    }
}

fn facts(page: &Page, finding: &FindingView) -> Html {
    let rule = &finding.rule;
    html! {
        dl.facts {
            (ui::fact("Rule", html! { a href=(page.link("/findings").with("rule", rule)) { (ui::rule_name(rule)) } }))
            (main_facts(page, finding))
            (ui::fact("Occurrences", ui::number(finding.count)))
            (ui::fact("MITRE ATT&CK", html! {
                @for technique in &finding.techniques {
                    a href={ "https://attack.mitre.org/techniques/" (technique.replace('.', "/")) } rel="noreferrer" { (technique) } " "
                }
            }))
            @if !super::has_parts(finding) {
                @for (name, value) in finding.detail.iter().filter(|(name, _)| *name != "action" && !name.starts_with("amount.") && !name.ends_with("dependents")) { (detail(page, name, value)) }
                @for campaign in &finding.linked {
                    dt { "Part of" } dd { a href=(page.link("/findings").join(campaign)) { "A campaign or incident" } }
                }
            }
            (ui::fact("Evidence", evidence::link(finding)))
            @if let Some(link) = &finding.packets.packet_link { dt { "Packets" } dd { a href=(link) rel="noreferrer" { "Open in the packet store" } } }
        }
        @if finding.truncated { p.muted { "This finding reached its size limit, so some ports or devices are not listed." } }
    }
}

/// The parts of a campaign or an incident, in the order of time.
fn timeline(page: &Page, whole: &FindingView) -> Html {
    let steps = steps(whole);
    let total = whole.linked.len();
    html! {
        @if !steps.is_empty() {
            (ui::card_with("Timeline", html! { @if steps.len() < total { (steps.len()) " of " (total) " parts" } }, html! {
                ol.timeline { @for step in steps {
                    li.(Tone::of(step.severity.as_str())) {
                        p { a href=(page.link("/findings").join(step.id)) { (step.words) } }
                        small { (ui::time(step.at)) " · " (ui::label(step.severity.as_str())) }
                    }
                } }
            }))
        }
    }
}

/// A step of an incident or a part of a campaign.
pub(super) struct Step<'a> {
    pub(super) id: FindingId,
    pub(super) words: &'a str,
    pub(super) at: Time,
    pub(super) severity: Severity,
    pub(super) status: FindingStatus,
    pub(super) evidence: Option<&'a str>,
}

impl<'a> Step<'a> {
    fn of_incident(step: &'a IncidentStep) -> Self {
        let IncidentStep { finding: id, at, severity, status, .. } = *step;
        Self { id, words: &step.summary, at, severity, status, evidence: step.evidence.as_deref() }
    }

    fn of_part(part: &'a FindingPart) -> Self {
        let FindingPart { id, at, severity, status, .. } = *part;
        Self { id, words: &part.display_title, at, severity, status, evidence: None }
    }

    pub(super) fn of_finding(finding: &'a FindingView) -> Self {
        let FindingView { id, first_seen: at, severity, status, .. } = *finding;
        Self { id, words: &finding.display_title, at, severity, status, evidence: None }
    }
}

pub(super) fn steps(whole: &FindingView) -> Vec<Step<'_>> {
    if whole.rule == RuleName::Incident {
        whole.timeline.iter().map(Step::of_incident).collect()
    } else {
        whole.parts.iter().map(Step::of_part).collect()
    }
}

fn connections(finding: &FindingView) -> Html {
    let connections = &finding.packets.connections;
    let table = Table::new("Connections")
        .columns(&["Began", "Client", "Server", "Community ID"])
        .rows(connections, |one| {
            html! {
                td { (ui::time(one.start)) }
                td { (one.client) }
                td { (one.server) }
                td {
                    @match &one.packet_link {
                        Some(link) => a href=(link) rel="noreferrer" { (one.community_id) },
                        None => (one.community_id),
                    }
                }
            }
        });
    html! { @if !connections.is_empty() { (ui::card("Connections", table)) } }
}

/// A rule's own fact. `at.SITE` holds a time or an interval.
fn detail(page: &Page, name: &str, value: &str) -> Html {
    let Some(site) = name.strip_prefix("at.") else {
        return ui::fact(&ui::label(&name.replace('.', "_")), ui::advice(page, &page.prose(value)));
    };
    let times: Vec<_> = value.split('/').collect();
    ui::fact(
        &format!("At {}", page.site_title(site)),
        html! {
            @if times.iter().all(|time| time.parse::<Timestamp>().is_ok()) {
                @for (index, time) in times.iter().enumerate() { @if index > 0 { " to " } (ui::written_time(time)) }
            } @else { (value) }
        },
    )
}

async fn devices(page: &Page, finding: &FindingView, source: Link) -> Result<Html, Failure> {
    let list = page.take(page.forward(source.clone(), &["cursor"]), DEVICES_PER_PAGE).await?;
    if list.data.is_empty() {
        return Ok(html! {});
    }
    Ok(ui::card(
        "Devices",
        device_rows(page, finding, Table::new("Devices").export(&source).paged(page, &list), &list),
    ))
}

/// The targets of an incident's steps that a complete list of its devices lacks, such as a server that refused logons.
fn further_targets<'a>(
    timeline: &'a [IncidentStep],
    listed: &[FindingDevice],
) -> Vec<(&'a FindingHost, &'a IncidentStep)> {
    let mut known: HashSet<_> = listed.iter().filter_map(|one| one.host.device).collect();
    let targets = timeline.iter().filter_map(|step| Some((step.target.as_ref()?, step)));
    targets.filter(|(target, _)| target.device.is_some_and(|id| known.insert(id))).collect()
}

fn involvement(finding: &FindingView, device: &FindingDevice) -> Html {
    let source = finding.source.as_ref().and_then(|source| source.device);
    if device.role == DeviceRole::Reached || device.part == HostPart::Reached {
        reached(device.answered)
    } else if device.part == HostPart::Acting
        || finding.rule == RuleName::Campaign
        || device.host.device == source
    {
        ui::badge(Tone::Critical, "Acting")
    } else {
        ui::badge(Tone::High, "Affected")
    }
}

fn reached(has_answered: bool) -> Html {
    if has_answered {
        ui::badge(Tone::High, "Reached and answered")
    } else {
        ui::badge(Tone::Neutral, "Reached")
    }
}

pub(super) fn device_rows(
    page: &Page,
    finding: &FindingView,
    table: Table,
    list: &List<FindingDevice>,
) -> Html {
    let cells = |device: &FindingHost, involvement: Html, detail: &str, last_seen: Time| {
        html! {
            td.name { (host(device)) }
            td { (ui::or_dash(ui::label(device.class.text()))) @if device.medical { small { "Medical device" } } }
            td { (involvement) small { (page.prose(detail)) } }
            td { (ui::time(last_seen)) }
        }
    };
    let listed = list
        .data
        .iter()
        .map(|one| cells(&one.host, involvement(finding, one), one.detail.text(), one.last_seen));
    let further = if page.shows_all(list) {
        further_targets(&finding.timeline, &list.data)
    } else {
        Vec::new()
    };
    let further = further
        .into_iter()
        .map(|(target, step)| cells(target, reached(false), &step.action, step.until));
    table
        .columns(&["Device", "Class", "Involvement", "Last seen"])
        .rows(listed.chain(further), |row| row)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::described::completed;

    #[test]
    fn a_steps_target_is_listed_once() {
        const LISTED: &str = "dev_01JGZ8K3M5N7P9Q1R3S5T7V9W1";
        const OTHER: &str = "dev_01JGZ8K3M5N7P9Q1R3S5T7V9W2";
        let steps = [Some(LISTED), Some(OTHER), Some(OTHER), None].map(|device| {
            completed(
                "IncidentStep",
                json!({ "action": "Tried passwords", "target": { "device": device } }),
            )
        });
        let further =
            further_targets(&steps, &[completed("FindingDevice", json!({ "device": LISTED }))]);
        assert!(
            matches!(&further[..], [(one, _)] if one.device == Some(OTHER.parse().unwrap())),
            "{further:?}"
        );
    }
}
