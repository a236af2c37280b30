//! One finding or campaign: its facts and devices beside the response.

use axum::body::Bytes;
use wardmesh_common::rule::RuleName;
use wardmesh_common::wording;

use super::incident::Incident;
use super::{evidence, response};
use crate::export;
use crate::pages::detection::campaigns;
use crate::pages::work::owners::{self, Owners};
use crate::prelude::*;

const DEVICES_PER_PAGE: usize = 12;

pub(in crate::pages) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let source = Link::api("/findings").join(&id);
    let finding = page.get(source.clone()).await?;
    let guide = page.optional(Link::api("/guides").join(finding["rule"].text())).await?;
    let devices = devices(&page, &finding, source.join("devices")).await?;
    let heading =
        Heading::new(short_title(&page, &finding)).parent("Findings", page.link("/findings"));
    let contacts = response::contacts(&page, &finding).await?;
    let mut work = crate::pages::work::offer(&page, "finding", &id).await?;
    let spread = match RuleName::find(finding["rule"].text()) {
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
        (ui::status(finding["severity"].text())) " " (super::status(&finding)) " "
        @if let [first, ..] = finding["timeline"].items() {
            span { (page.site_titles(&finding["sites"])) " · began " (ui::ago(&page, &first["at"])) " · last activity " (ui::ago(&page, &finding["last_seen"])) }
        } @else { span { (guide["what"].text()) } }
    });
    let share = html! {
        p.muted { "The redacted bundle leaves out your sites, devices and their addresses, for sharing with an ISAC." }
        p.row {
            a.button href=(stix) { "STIX 2.1" }
            a.button href=(stix.clone().with("redact", true)) { "Redacted STIX" }

        }
    };
    // An incident has its own advice and contacts at the top.
    let is_incident = finding["rule"] == RuleName::Incident;
    let guide = response::guide(&page, &finding, &guide);
    let guide =
        if is_incident { ui::disclosure("General guide for incidents", guide) } else { guide };
    page.render(heading, html! {
        (block)
        (spread)
        div.split {
            div.stack { (ui::card("Facts", facts(&page, &finding))) (guide) (devices) (connections(&finding)) }
            div.stack { (super::exceptions::harmless(&page, &finding)) (response::actions(&page, &finding, &choices)) (tickets) @if !is_incident && !contacts.items().is_empty() { (ui::card("Site contacts", ui::contacts(&contacts))) } div.no-print { (ui::card("Share", share)) } }
        }
    })
}

/// An incident's only site stands below its title.
fn short_title(page: &Page, finding: &Value) -> String {
    let title = super::title(finding);
    match (RuleName::find(finding["rule"].text()), super::only_site(finding)) {
        (Some(RuleName::Incident), site) if !site.is_empty() => {
            title.replacen(&format!(" at {} ", page.site_title(site)), " ", 1)
        }
        _ => title,
    }
}

/// The finding that the queue's `open` names, for the space beside the list.
pub(super) async fn panel(page: &Page) -> Result<Html, Failure> {
    let id = page.query("open");
    let finding = if id.is_empty() {
        Value::Null
    } else {
        page.optional(Link::api("/findings").join(id)).await?
    };
    if finding.is_null() {
        return Ok(Html::default());
    }
    let guide = page.optional(Link::api("/guides").join(finding["rule"].text())).await?;
    let choices = Owners::read(page).await?;
    Ok(html! {
        section.card {
            div.card-head {
                div.row { (ui::status(finding["severity"].text())) (super::status(&finding)) }
                div.row { a href=(page.link("/findings").join(id)) { "Open the full page" } a.button.small href=(page.back().without("open")) data-open { "Close" } }
            }
            h2 { (super::title(&finding)) }
            p.muted { (guide["what"].text()) }
            dl.facts { (main_facts(page, &finding)) }
        }
        (timeline(page, &finding))
        (response::triage(page, &finding, &choices))
        @if guide.is_object() { (ui::card("First steps", response::first_steps(page, &guide))) }
    })
}

pub(super) async fn stix(page: Page, Path(id): Path<String>) -> Reply {
    let source = page.forward(Link::api("/findings").join(&id).join("stix"), &["redact"]);
    let bundle = page.call("GET", &source, &[], Bytes::new()).await?.into_body();
    let suffix = if page.query("redact") == "true" { "-redacted" } else { "" };
    Ok(export::attachment(&format!("{id}{suffix}.stix.json"), "application/stix+json", bundle))
}

/// A host's name, followed by the addresses that the name does not repeat.
pub(in crate::pages) fn host(host: &Value) -> Html {
    let addresses = [host["ip"].text(), host["mac"].text()].into_iter();
    let addresses: Vec<_> =
        addresses.filter(|one| !one.is_empty() && *one != ui::device_name(host)).collect();
    html! { @if host.is_object() { (ui::device_link(host)) " " small { (addresses.join(" · ")) } @if let Some(place) = host["attachment"].as_str() { div { small { "On " (wording::prose(place, |_| None)) } } } } }
}

/// Who, where and when.
pub(super) fn main_facts(page: &Page, finding: &Value) -> Html {
    let service = ["protocol", "transport", "ports"]
        .map(|name| finding[name].plain().to_uppercase())
        .join(" ");
    html! {
        (ui::fact("Sites", page.site_titles(&finding["sites"])))
        (ui::fact("Assigned to", owners::shown(finding, "assignee")))
        (ui::fact("Source", host(&finding["source"])))
        (ui::fact("Peer", host(&finding["peer"])))
        (ui::fact("Service", service.trim()))
        @for sentence in finding["at_stake"].items() { (ui::fact("At stake", sentence.text())) }
        @if finding["reached_count"].number() > 0 {
            dt { "Reached" }
            dd { (ui::plural(finding["reached_count"].number(), "device")) ", " (ui::number(finding["medical_reached_count"].number())) " of them medical" }
        }
        (ui::fact("First seen", ui::time(&finding["first_seen"])))
        (ui::fact("Last seen", ui::time(&finding["last_seen"])))
    }
}

fn facts(page: &Page, finding: &Value) -> Html {
    let rule = finding["rule"].text();
    html! {
        dl.facts {
            (ui::fact("Rule", html! { a href=(page.link("/findings").with("rule", rule)) { (ui::rule_name(rule)) } }))
            (main_facts(page, finding))
            (ui::fact("Occurrences", ui::number(finding["count"].number())))
            (ui::fact("MITRE ATT&CK", html! {
                @for technique in finding["techniques"].items() {
                    a href={ "https://attack.mitre.org/techniques/" (technique.text().replace('.', "/")) } rel="noreferrer" { (technique.text()) } " "
                }
            }))
            @if !super::has_parts(finding) {
                @for (name, value) in finding["detail"].members().filter(|(name, _)| *name != "action" && !name.starts_with("amount.") && !name.ends_with("dependents")) { (detail(page, name, value.text())) }
                @for campaign in finding["linked"].items() {
                    dt { "Part of" } dd { a href=(page.link("/findings").join(campaign.text())) { "A campaign or incident" } }
                }
            }
            (ui::fact("Evidence", evidence::link(finding)))
            @if let Some(link) = finding["packet_link"].as_str() { dt { "Packets" } dd { a href=(link) rel="noreferrer" { "Open in the packet store" } } }
        }
        @if finding["truncated"].flag() { p.muted { "This finding reached its size limit, so some ports or devices are not listed." } }
    }
}

/// The parts of a campaign or an incident, in the order of time.
fn timeline(page: &Page, whole: &Value) -> Html {
    let steps = steps(whole);
    let total = whole["linked"].items().len();
    html! {
        @if !steps.is_empty() {
            (ui::card_with("Timeline", html! { @if steps.len() < total { (steps.len()) " of " (total) " parts" } }, html! {
                ol.timeline { @for Step { id, words, part } in steps {
                    li.(Tone::of(part["severity"].text())) {
                        p { a href=(page.link("/findings").join(id)) { (words) } }
                        small { (ui::time(&part["at"])) " · " (ui::label(part["severity"].text())) }
                    }
                } }
            }))
        }
    }
}

/// A step of an incident or a part of a campaign. `part` has its `at`, `severity` and `status`.
pub(super) struct Step<'a> {
    pub(super) id: &'a str,
    pub(super) words: &'a str,
    pub(super) part: &'a Value,
}

pub(super) fn steps(whole: &Value) -> Vec<Step<'_>> {
    let (list, id, words) = match RuleName::find(whole["rule"].text()) {
        Some(RuleName::Incident) => ("timeline", "finding", "summary"),
        _ => ("parts", "id", "display_title"),
    };
    let parts = whole[list].items().iter();
    parts.map(|part| Step { id: part[id].text(), words: part[words].text(), part }).collect()
}

fn connections(finding: &Value) -> Html {
    let table = Table::new("Connections").columns(&["Began", "Client", "Server", "Community ID"]).rows(finding["connections"].items(), |one| html! {
        td { (ui::time(&one["start"])) }
        td { (one["client"].text()) }
        td { (one["server"].text()) }
        td {
            @match one["packet_link"].as_str() {
                Some(link) => a href=(link) rel="noreferrer" { (one["community_id"].text()) },
                None => (one["community_id"].text()),
            }
        }
    });
    html! { @if !finding["connections"].items().is_empty() { (ui::card("Connections", table)) } }
}

/// A rule's own fact. `at.SITE` holds a time or an interval.
fn detail(page: &Page, name: &str, value: &str) -> Html {
    let Some(site) = name.strip_prefix("at.") else {
        return ui::fact(&ui::label(&name.replace('.', "_")), ui::advice(page, &page.prose(value)));
    };
    let times: Vec<Value> = value.split('/').map(Value::from).collect();
    ui::fact(
        &format!("At {}", page.site_title(site)),
        html! {
            @if times.iter().all(|time| ui::timestamp(time).is_some()) {
                @for (index, time) in times.iter().enumerate() { @if index > 0 { " to " } (ui::time(time)) }
            } @else { (value) }
        },
    )
}

async fn devices(page: &Page, finding: &Value, source: Link) -> Result<Html, Failure> {
    let list = page.take(page.forward(source.clone(), &["cursor"]), DEVICES_PER_PAGE).await?;
    if list.items().is_empty() {
        return Ok(html! {});
    }
    Ok(ui::card(
        "Devices",
        device_rows(page, finding, Table::new("Devices").export(&source).paged(page, &list), &list),
    ))
}

/// The targets of an incident's steps that a complete list of its devices lacks, such as a server that refused logons.
fn further_targets(finding: &Value, list: &Value) -> Vec<Value> {
    let mut further = Vec::new();
    for step in
        finding["timeline"].items().iter().filter(|step| step["target"]["device"].is_string())
    {
        let mut target = step["target"].clone();
        if list.items().iter().chain(&further).all(|one| one["device"] != target["device"]) {
            target["role"] = "reached".into();
            target["detail"] = step["action"].clone();
            target["last_seen"] = step["until"].clone();
            further.push(target);
        }
    }
    further
}

pub(super) fn device_rows(page: &Page, finding: &Value, table: Table, list: &Value) -> Html {
    let further = if page.shows_all(list) { further_targets(finding, list) } else { Vec::new() };
    table.columns(&["Device", "Class", "Involvement", "Last seen"]).rows(list.items().iter().chain(&further), |device| html! {
        td.name { (host(device)) }
        td { (ui::or_dash(ui::label(device["class"].text()))) @if device["medical"].flag() { small { "Medical device" } } }
        td {
            @if device["role"] == "reached" || device["part"] == "reached" {
                @if device["answered"].flag() { (ui::badge(Tone::High, "Reached and answered")) } @else { (ui::badge(Tone::Neutral, "Reached")) }
            } @else if device["part"] == "acting" || finding["rule"] == RuleName::Campaign || device["device"] == finding["source"]["device"] {
                (ui::badge(Tone::Critical, "Acting"))
            } @else { (ui::badge(Tone::High, "Affected")) }
            small { (page.prose(device["detail"].text())) }
        }
        td { (ui::time(&device["last_seen"])) }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_steps_target_is_listed_once() {
        let step =
            |device: Value| json!({ "action": "Tried passwords", "target": { "device": device } });
        let steps = [json!("listed"), json!("other"), json!("other"), Value::Null].map(step);
        let list = json!({ "data": [{ "device": "listed" }] });
        let further = further_targets(&json!({ "timeline": steps }), &list);
        assert!(matches!(&further[..], [one] if one["device"] == "other"), "{further:?}");
    }
}
