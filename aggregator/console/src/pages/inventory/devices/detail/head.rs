//! The head of a device's summary: whether a patient is at stake, what has happened, what to do, and whom to call.

use wardmesh_common::rule::RuleName;

use crate::pages::detection::findings;
use crate::prelude::*;

/// Dependent devices, steps and servers that are shown. A link leads to the others.
const ROWS_MAX: usize = 5;

/// The open findings that are read, the most severe first.
const FINDINGS_MAX: usize = 50;

const NO_DEPENDENTS: &str = "No medical device was seen to depend on it.";
const TOO_EARLY: &str = "It is too early to say whether a medical device depends on it: under a week of traffic is stored.";
const KEEP_RUNNING: &str = "Do not switch off, restart or unplug it.";
const ASK_THE_WARD: &str = "Ask the ward first: it may be treating a patient.";

/// A medical server that a device has used recently.
struct Server {
    id: String,
    name: String,
    is_in_incident: bool,
}

/// The facts that the head shows.
struct Head<'a> {
    page: &'a Page,
    device: &'a Value,
    usage: &'a Value,
    is_life_support: bool,
    /// The mark for attacks that cannot be detected now. Empty if there are none.
    detection_gap: &'a Html,
    /// The answer of `/impact`, or the reason why it is unknown.
    impact: Result<Value, Failure>,
    /// The open findings in which it acted or answered, and those in which it did not answer.
    findings: usize,
    probes: usize,
    /// Its incident, or else its most severe finding from high on. Null if it has neither.
    alarm: Value,
    /// The response guide of the alarm.
    guide: Value,
    /// `None` if its traffic could not be read.
    servers: Option<Vec<Server>>,
    contacts: Value,
}

/// Whether the device only failed to answer an attacker.
fn is_probe(finding: &Value) -> bool {
    finding["involvement"] == "reached"
}

async fn open_findings(page: &Page, id: &str) -> Result<Value, Failure> {
    page.take(
        findings::pending(findings::brief_source()).with("device", id).with("sort", "severity"),
        FINDINGS_MAX,
    )
    .await
}

async fn servers(page: &Page, id: &str) -> Result<Vec<Server>, Failure> {
    let filter = format!("client.id:{id} server.category:medical answered:yes");
    let source = Link::api("/lists/connections").with("filter", filter).with("columns", "server");
    let mut all = Vec::<Server>::new();
    for row in page.take(source, ROWS_MAX).await?.items() {
        let id = row["devices"]["server"][0].plain();
        if all.iter().all(|known| known.id != id) {
            let open = open_findings(page, &id).await?;
            let is_in_incident =
                open.items().iter().any(|one| one["rule"] == RuleName::Incident && !is_probe(one));
            all.push(Server { id, name: row["cells"]["server"][0].plain(), is_in_incident });
        }
    }
    Ok(all)
}

pub(super) async fn show(
    page: &Page,
    device: &Value,
    usage: &Value,
    detection_gap: &Html,
) -> Result<Html, Failure> {
    let id = device["id"].text();
    let open = open_findings(page, id).await?;
    let (probes, own): (Vec<_>, Vec<_>) = open.items().iter().partition(|one| is_probe(one));
    let mut head = Head {
        page,
        device,
        usage,
        is_life_support: device["in_effect"]["life_support"].flag(),
        detection_gap,
        impact: page.get_zoned(Link::api("/impact").with("of", id)).await,
        findings: own.len(),
        probes: probes.len(),
        alarm: Value::Null,
        guide: Value::Null,
        servers: Some(Vec::new()),
        contacts: Value::Null,
    };
    let rank = |one: &&Value| {
        (
            one["rule"] == RuleName::Incident,
            ["high", "critical"].iter().position(|level| one["severity"] == *level),
        )
    };
    if let Some(gravest) = own.into_iter().filter(|one| rank(one) > (false, None)).max_by_key(rank)
    {
        head.alarm = page.optional(Link::api("/findings").join(gravest["id"].text())).await?;
        head.guide = page.optional(Link::api("/guides").join(gravest["rule"].text())).await?;
    }
    if head.is_medical() && head.dependents().is_empty() {
        head.servers = servers(page, id).await.ok();
    }
    let latest =
        device["presence"].items().iter().max_by_key(|here| ui::timestamp(&here["last_seen"]));
    head.contacts = contacts(page, latest.and_then(|here| here["site"].as_str())).await?;
    Ok(head.render())
}

async fn contacts(page: &Page, site: Option<&str>) -> Result<Value, Failure> {
    let Some(site) = site else { return Ok(Value::Null) };
    Ok(page.optional(Link::api("/sites").join(site).join("contacts")).await?["contacts"].take())
}

/// The head of medical equipment that only a list knows.
pub(super) async fn listed(page: &Page, device: &Value) -> Result<Html, Failure> {
    if !device["in_effect"]["life_support"].flag() && device["category"] != "medical" {
        return Ok(Html::default());
    }
    let contacts = contacts(page, device["sites"][0].as_str()).await?;
    Ok(html! {
        section.stake aria-label="Patient safety" {
            p.keep-running.medium { strong { (KEEP_RUNNING) } " " (ASK_THE_WARD) }
            div.stake-body { div { (whom_to_call(&contacts, false)) } }
        }
    })
}

/// Without an alarm, a question about a medical device goes to biomedical engineering.
fn whom_to_call(contacts: &Value, has_alarm: bool) -> Html {
    let all = contacts.items().iter().filter(|one| one["role"] != "privacy");
    let has_biomedical = all.clone().any(|one| one["role"] == "biomedical");
    let wanted = all.filter(|one| has_alarm || !has_biomedical || one["role"] == "biomedical");
    let wanted: Value = wanted.cloned().collect();
    html! {
        div.card-head { h3 { "Whom to call" } }
        @if wanted.items().is_empty() { p.muted { "This site has no contacts yet." } } @else { (ui::contacts(&wanted)) }
    }
}

impl Head<'_> {
    fn is_medical(&self) -> bool {
        self.is_life_support || self.device["category"] == "medical"
    }

    /// Whether it is in a clinical network, and nothing has shown that it is no equipment.
    fn may_be_medical(&self) -> bool {
        self.device["zone"] == "clinical" && matches!(self.device["class"].text(), "" | "computer")
    }

    /// The incident's advice prevails, since it does not count the intruder's own connections as dependence.
    fn is_to_be_disconnected(&self) -> bool {
        let mut advice = self.alarm["advice"].items().iter();
        advice.any(|one| one["disconnect"].flag() && one["host"]["device"] == self.device["id"])
    }

    /// The medical devices that depend on it, life support first.
    fn dependents(&self) -> &[Value] {
        match &self.impact {
            Ok(impact) if !self.is_to_be_disconnected() => impact["devices"].items(),
            _ => &[],
        }
    }

    fn impact_link(&self) -> Html {
        html! { a href=(self.page.link("/devices/impact").with("of", self.device["id"].text())) { "Outage impact" } }
    }

    fn render(&self) -> Html {
        let is_clinical =
            self.is_medical() || self.may_be_medical() || !self.dependents().is_empty();
        if !is_clinical && self.alarm.is_null() {
            return html! { p { (self.dependence()) " " (self.impact_link()) @if let Some(owner) = self.device["owner"].as_str() { br; "Owner: " (owner) } } };
        }
        html! {
            section.stake aria-label="Patient safety" {
                (self.band(is_clinical))
                @if is_clinical {
                    p.keep-running.medium { strong { (KEEP_RUNNING) } " " (self.reason_to_keep_running()) }
                }
                div.stake-body {
                    div { (self.relatives()) (self.steps()) }
                    div { (self.advice()) (whom_to_call(&self.contacts, !self.alarm.is_null())) }
                }
            }
        }
    }

    /// One sentence on the devices that depend on it, which claims only what was seen.
    fn dependence(&self) -> String {
        let impact = match &self.impact {
            _ if self.is_to_be_disconnected() => return NO_DEPENDENTS.to_owned(),
            Ok(impact) => impact,
            Err(_) => return "The devices that depend on it could not be checked.".to_owned(),
        };
        let unidentified = impact["unidentified"].items().len() as u64;
        let subject = |count, noun| {
            format!("{} {}", ui::plural(count, noun), if count == 1 { "depends" } else { "depend" })
        };
        match (impact["life_support"].number(), impact["medical_devices"].number()) {
            (0, 0) if unidentified > 0 => {
                format!(
                    "{} on it, and may be medical.",
                    subject(unidentified, "unidentified device")
                )
            }
            (0, 0) if impact["unplaced"].number() > 0 => format!(
                "It is not known whether a medical device depends on it: the port of {} is unknown.",
                ui::plural(impact["unplaced"].number(), "medical device")
            ),
            (0, 0) if impact["short_history"].flag() => TOO_EARLY.to_owned(),
            (0, 0)
                if impact["without_data"].items().iter().any(|one| one["cause"] != "not-begun") =>
            {
                format!("{NO_DEPENDENTS} Its site's data has gaps.")
            }
            (0, 0) => NO_DEPENDENTS.to_owned(),
            (0, medical) => format!("{} on it.", subject(medical, "medical device")),
            (vital, _) => format!("{} on it.", subject(vital, "life-support device")),
        }
    }

    /// `Life support, in use.` Empty for a device that is neither medical nor life support.
    fn role(&self) -> String {
        let role = match (self.is_life_support, self.is_medical()) {
            (true, _) => "Life support",
            (false, true) if self.dependents().is_empty() => "Medical device",
            (false, false) if self.may_be_medical() && self.dependents().is_empty() => {
                "Possibly a medical device"
            }
            _ => return String::new(),
        };
        let state = match self.usage["state"].text() {
            "in-use" => ", in use",
            _ if self.device["in_effect"]["state"] == "retired" => ", retired",
            _ if self.device["in_effect"]["state"] == "out-of-service" => ", out of service",
            _ => "",
        };
        format!("{role}{state}.")
    }

    fn band(&self, is_clinical: bool) -> Html {
        let role = self.role();
        let is_told = role.is_empty() || !self.dependents().is_empty();
        let stake = format!("{role} {}", if is_told { self.dependence() } else { String::new() });
        if self.alarm.is_null() {
            let findings = match (self.findings, self.probes) {
                (0, 0) => "No open finding".to_owned(),
                (0, _) => {
                    "Another host tried to reach it, without success. No other finding is open"
                        .to_owned()
                }
                (count, probes) if count + probes == FINDINGS_MAX => {
                    format!("At least {}", ui::plural(count as u64, "open finding"))
                }
                (count, _) => ui::plural(count as u64, "open finding"),
            };
            let is_server_attacked = self.servers.iter().flatten().any(|one| one.is_in_incident);
            return html! { div.stake-band { div {
                h2 { (stake.trim()) @if is_server_attacked { " Its server is in an incident." } }
                p {
                    @if self.device["in_effect"]["urgency"] == "now" { "It has a vulnerability that needs action now. " }
                    (findings) ". " (self.detection_gap)
                }
            } } };
        }
        let kind = if self.alarm["rule"] == RuleName::Incident { "incident" } else { "finding" };
        html! {
            div.stake-band.alarm.(Tone::of(self.alarm["severity"].text())) {
                div {
                    h2 {
                        @if is_clinical { "Patients may be at stake. " }
                        @if self.is_to_be_disconnected() { "Disconnect this computer. " }
                        (stake.trim())
                    }
                    p { (findings::title(&self.alarm)) ". Last active " (ui::ago(self.page, &self.alarm["last_seen"])) "." }
                }
                a.button href=(self.alarm_link()) { "Open the " (self.alarm["severity"].text()) " " (kind) }
            }
        }
    }

    fn alarm_link(&self) -> Link {
        self.page.link("/findings").join(self.alarm["id"].text())
    }

    fn reason_to_keep_running(&self) -> &'static str {
        match (self.dependents(), self.usage["state"].text()) {
            ([_, ..], _) => "The devices that depend on it may be treating patients.",
            (_, "in-use") => "It is in use.",
            _ => ASK_THE_WARD,
        }
    }

    /// The devices that depend on it, or else the servers that it uses.
    fn relatives(&self) -> Html {
        let dependents = self.dependents();
        html! {
            @if !dependents.is_empty() {
                div.card-head { h3 { "Medical devices that depend on it" } (self.impact_link()) }
                ul.list { @for one in dependents.iter().take(ROWS_MAX) { li {
                    span { b { (ui::label(one["class"].text())) } @if let Some(room) = one["location"].as_str() { ", " (room) } " " small.inline { (ui::device_link(one)) } }
                    @if one["life_support"].flag() { (ui::badge(Tone::Critical, "Life support")) }
                } } }
                @if dependents.len() > ROWS_MAX { small { "And " (dependents.len() - ROWS_MAX) " more." } }
            } @else if self.servers.is_none() {
                p { "The servers that it uses could not be checked." }
            } @else if let Some(servers @ [_, ..]) = self.servers.as_deref() {
                div.card-head { h3 { "Medical servers that it used in the last day" } }
                ul.list { @for server in servers { li {
                    a href=(self.page.link("/devices").join(&server.id)) { (server.name) }
                    @if server.is_in_incident { (ui::badge(Tone::Critical, "In an incident")) }
                } } }
            } @else if self.is_medical() {
                p { (self.dependence()) " " (self.impact_link()) }
            }
        }
    }

    /// The incident's most severe step and its latest ones, in time order.
    fn steps(&self) -> Html {
        let all = self.alarm["timeline"].items();
        let earlier = all.len().saturating_sub(ROWS_MAX);
        let shown =
            all.iter().enumerate().filter(|(at, step)| *at >= earlier || step["gravest"].flag());
        html! { @if !all.is_empty() {
            div.card-head { h3 { "What happened" } a href=(self.alarm_link()) { "All " (ui::plural(all.len() as u64, "step")) } }
            dl.facts { @for (_, step) in shown {
                dt { (ui::time(&step["at"])) }
                dd { @if step["gravest"].flag() { b { (step["summary"].text()) } } @else { (step["summary"].text()) } }
            } }
        } }
    }

    /// An incident has its own advice for each acting host. Its guide has the steps that suit every one.
    fn advice(&self) -> Html {
        let own = self.alarm["advice"].items();
        let cards = Link::console("/guides")
            .join(self.alarm["rule"].text())
            .with("site", self.alarm["sites"][0].text());
        html! { @if !own.is_empty() || !self.guide["first"].items().is_empty() {
            div.card-head { h3 { "What to do now" } a href=(cards) { "Cards for staff" } }
            ul.list {
                @for one in own { li { span {
                    b { (one["text"].text()) }
                    @if let Some(place) = one["host"]["attachment"].as_str() { br; small { "On " (self.page.prose(place)) } }
                } } }
                @for step in self.guide["first"].items() { li { span { (ui::advice(self.page, step.text())) } } }
            }
        } }
    }
}

#[cfg(test)]
mod tests {
    use crate::prelude::*;
    use crate::testing::{FakeApi, MARKUP};

    const PAGE: &str = "/console/devices/dev_1";

    fn api(class: &str, category: &str) -> FakeApi {
        let device = json!({
            "id": "dev_1", "name": "HOST-1", "class": class, "category": category, "location": "Ward 4",
            "in_effect": {"life_support": class == "infusion-pump"},
            "presence": [{"site": "north"}], "risk": {"score": 82, "level": "critical"},
        });
        let contacts = [["biomedical", "4200"], ["security", "4100"]]
            .map(|[role, phone]| json!({"role": role, "phone": phone}));
        FakeApi::new()
            .on("GET /devices/dev_1", device)
            .on("GET /sites/north/contacts", json!({"contacts": contacts}))
    }

    fn with_incident(api: FakeApi, involvement: &str, acting: &str) -> FakeApi {
        let incident = json!({
            "id": "fnd_1", "rule": "incident", "severity": "critical", "involvement": involvement,
            "display_title": "An office PC ran commands on the pump server",
            "timeline": [{"summary": MARKUP, "gravest": true}], "advice": [{"text": "Disconnect the office PC.", "disconnect": true, "host": {"device": acting}}],
        });
        api.on("GET /findings", json!({"data": [incident]})).on("GET /findings/fnd_1", incident)
    }

    #[tokio::test]
    async fn a_server_in_an_incident_leads_with_its_patients_and_ends_with_its_score() {
        let pump = json!({"id": "dev_2", "class": "infusion-pump", "location": "Room 10", "life_support": true});
        let api = with_incident(api("device-gateway", "medical"), "answered", "dev_9")
            .on("GET /impact", json!({"life_support": 4, "medical_devices": 4, "devices": [pump]}));
        let answer = api.get(PAGE).await;
        answer.assert_escaped();
        let order = [
            "Device gateway · Ward 4</h1>",
            "Patients may be at stake. 4 life-support devices depend on it.",
            "An office PC ran commands on the pump server",
            "Do not switch off, restart or unplug it.",
            "Room 10",
            "Disconnect the office PC.",
            "4100",
            "<strong>82</strong>",
        ];
        let places =
            order.map(|text| answer.body.find(text).unwrap_or_else(|| panic!("no {text}")));
        assert!(places.is_sorted(), "{places:?}");
    }

    #[tokio::test]
    async fn a_pump_is_life_support_without_a_label_and_an_unanswered_probe_is_no_alarm() {
        let api = with_incident(api("infusion-pump", "medical"), "reached", "dev_9")
            .on("GET /devices/dev_1/utilisation", json!({"state": "in-use"}));
        let answer = api.get(PAGE).await;
        for text in [
            "Life support, in use.",
            "Another host tried to reach it, without success.",
            "Do not switch off",
            "4200",
        ] {
            answer.assert_has(text);
        }
        assert!(!answer.body.contains("Patients may be at stake") && !answer.body.contains("4100"));
    }

    #[tokio::test]
    async fn the_page_of_an_intruders_computer_never_contradicts_its_incident() {
        let api = with_incident(api("computer", "it"), "acted", "dev_1")
            .on("GET /impact", json!({"life_support": 4, "devices": [{"id": "dev_2"}]}));
        let answer = api.get(PAGE).await;
        answer.assert_has("Disconnect this computer. No medical device was seen to depend on it.");
        assert!(!answer.body.contains("Do not switch off"));
    }

    #[tokio::test]
    async fn a_pump_says_that_its_server_is_in_an_incident() {
        let row = json!({"devices": {"server": ["dev_2"]}, "cells": {"server": ["PUMPS-01"]}});
        let api = api("infusion-pump", "medical")
            .on("GET /lists/connections", json!({"data": [row]}))
            .on(
                "GET /findings?device=dev_2",
                json!({"data": [{"rule": "incident", "involvement": "answered"}]}),
            );
        let answer = api.get(PAGE).await;
        for text in ["Life support. Its server is in an incident.", "No open finding.", "PUMPS-01"]
        {
            answer.assert_has(text);
        }
    }

    #[tokio::test]
    async fn a_quiet_pump_says_what_could_not_be_seen() {
        let learning = json!({"data": [{"behaviour": "beacon", "state": "learning"}]});
        let api = api("infusion-pump", "medical").on("GET /detection/coverage", learning).failing(
            "GET /lists/connections",
            429,
            "Too many scans.",
        );
        let answer = api.get(PAGE).await;
        let (_, band) = answer.body.split_once("No open finding.").unwrap();
        assert!(band.split_once("</p>").unwrap().0.contains("learning"));
        answer.assert_has("The servers that it uses could not be checked.");
    }

    #[tokio::test]
    async fn a_computer_is_cleared_only_if_its_dependents_were_checked() {
        const CLEARED: &str = "No medical device was seen to depend on it.";
        let computer = || api("workstation", "it");
        let answer = computer().get(PAGE).await;
        answer.assert_has(CLEARED);
        assert!(!answer.body.contains("Do not switch off"));
        let unread = computer().failing("GET /impact", 429, "Too many scans.");
        let doubtful = computer().on("GET /impact", json!({"unidentified": [{"id": "dev_3"}]}));
        let new = computer().on("GET /impact", json!({"short_history": true}));
        for (api, text) in [
            (unread, "could not be checked"),
            (doubtful, "1 unidentified device depends on it"),
            (new, "too early to say"),
        ] {
            let answer = api.get(PAGE).await;
            answer.assert_has(text);
            assert!(!answer.body.contains(CLEARED));
        }
    }
}
