//! The head of a device's summary: whether a patient is at stake, what has happened, what to do, and whom to call.

use std::collections::BTreeMap;

use wardmesh_common::id::SiteId;
use wardmesh_common::rule::RuleName;
use wardmesh_model::detection::findings::{FindingView, Involvement};
use wardmesh_model::detection::guides::GuideView;
use wardmesh_model::inventory::device_row::EquipmentState;
use wardmesh_model::inventory::devices::{DeviceDetail, PatientCare};
use wardmesh_model::inventory::impact::{Affected, Dependents, Impact};
use wardmesh_model::inventory::utilisation::{UseState, Utilisation};
use wardmesh_model::lists::ListRow;
use wardmesh_model::sets::{Team, Urgency};
use wardmesh_model::system::contacts::SiteContacts;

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
    detail: &'a DeviceDetail,
    is_in_use: bool,
    /// The mark for attacks that cannot be detected now. Empty if there are none.
    detection_gap: &'a Html,
    /// The impact of its outage, or the reason why that is unknown.
    impact: Result<Impact, Failure>,
    /// The open findings in which it acted or answered, and those in which it did not answer.
    findings: usize,
    probes: usize,
    /// The gravest of those that are an alarm.
    alarm: Option<FindingView>,
    is_to_be_disconnected: bool,
    /// The response guide of the alarm.
    guide: Option<GuideView>,
    /// `None` if its traffic could not be read.
    servers: Option<Vec<Server>>,
    whom_to_call: Html,
}

/// Whether the device only failed to answer an attacker.
fn is_probe(finding: &FindingView) -> bool {
    finding.involvement == Some(Involvement::Reached)
}

async fn open_findings(page: &Page, id: &str) -> Result<List<FindingView>, Failure> {
    page.take(
        findings::pending(findings::brief_source()).with("device", id).with("sort", "severity"),
        FINDINGS_MAX,
    )
    .await
}

async fn servers(page: &Page, id: &str) -> Result<Vec<Server>, Failure> {
    let filter = format!("client.id:{id} server.category:medical answered:yes");
    let source = Link::api("/lists/connections").with("filter", filter).with("columns", "server");
    let first_server = |columns: &BTreeMap<String, Vec<String>>| {
        columns.get("server").and_then(|all| all.first()).cloned().unwrap_or_default()
    };
    let mut all = Vec::<Server>::new();
    for row in page.take::<ListRow>(source, ROWS_MAX).await?.data {
        let id = first_server(&row.devices);
        if all.iter().all(|known| known.id != id) {
            let open = open_findings(page, &id).await?;
            let is_in_incident =
                open.data.iter().any(|one| one.rule == RuleName::Incident && !is_probe(one));
            all.push(Server { id, name: first_server(&row.cells), is_in_incident });
        }
    }
    Ok(all)
}

pub(super) async fn show(
    page: &Page,
    detail: &DeviceDetail,
    usage: Option<&Utilisation>,
    detection_gap: &Html,
) -> Result<Html, Failure> {
    let id = &detail.device.id;
    let open = open_findings(page, id).await?;
    let (probes, own): (Vec<_>, Vec<_>) = open.data.iter().partition(|one| is_probe(one));
    let mut head = Head {
        page,
        detail,
        is_in_use: usage.is_some_and(|usage| usage.state == UseState::InUse),
        detection_gap,
        impact: page.get_zoned(Link::api("/impact").with("of", id)).await,
        findings: own.len(),
        probes: probes.len(),
        alarm: None,
        is_to_be_disconnected: false,
        guide: None,
        servers: Some(Vec::new()),
        whom_to_call: Html::default(),
    };
    let alarms = own.into_iter().filter_map(|one| Some((one, one.alarm?)));
    if let Some((gravest, alarm)) = alarms.max_by_key(|(_, alarm)| alarm.rank) {
        head.is_to_be_disconnected = alarm.disconnect;
        head.alarm = page.optional(Link::api("/findings").join(gravest.id)).await?;
        head.guide = page.optional(Link::api("/guides").join(&gravest.rule)).await?;
    }
    if head.is_medical() && head.dependents().is_empty() {
        head.servers = servers(page, id).await.ok();
    }
    let latest = detail.presence.iter().max_by_key(|here| here.last_seen);
    head.whom_to_call =
        whom_to_call(page, latest.map(|here| &here.site), head.alarm.is_some()).await?;
    Ok(head.render())
}

/// The head of medical equipment that only a list knows.
pub(super) async fn listed(page: &Page, detail: &DeviceDetail) -> Result<Html, Failure> {
    if detail.patient_care != Some(PatientCare::Medical) {
        return Ok(Html::default());
    }
    let whom_to_call = whom_to_call(page, detail.device.sites.first(), false).await?;
    Ok(html! {
        section.stake aria-label="Patient safety" {
            p.keep-running.medium { strong { (KEEP_RUNNING) } " " (ASK_THE_WARD) }
            div.stake-body { div { (whom_to_call) } }
        }
    })
}

/// Without an alarm, a question about a medical device goes to biomedical engineering.
async fn whom_to_call(
    page: &Page,
    site: Option<&SiteId>,
    has_alarm: bool,
) -> Result<Html, Failure> {
    let known: Option<SiteContacts> = match site {
        Some(site) => page.optional(Link::api("/sites").join(site).join("contacts")).await?,
        None => None,
    };
    let mut wanted = known.map_or_default(|known| known.contacts);
    wanted.retain(|one| one.role != Team::Privacy.as_str());
    let biomedical = Team::Biomedical.as_str();
    if !has_alarm && wanted.iter().any(|one| one.role == biomedical) {
        wanted.retain(|one| one.role == biomedical);
    }
    Ok(html! {
        div.card-head { h3 { "Whom to call" } }
        @if wanted.is_empty() { p.muted { "This site has no contacts yet." } } @else { (ui::contacts(&wanted)) }
    })
}

impl Head<'_> {
    fn is_medical(&self) -> bool {
        self.detail.patient_care == Some(PatientCare::Medical)
    }

    /// The medical devices that depend on it, life support first.
    fn dependents(&self) -> &[Affected] {
        match &self.impact {
            Ok(impact) if !self.is_to_be_disconnected => &impact.devices,
            _ => &[],
        }
    }

    fn impact_link(&self) -> Html {
        html! { a href=(self.page.link("/devices/impact").with("of", &self.detail.device.id)) { "Outage impact" } }
    }

    fn render(&self) -> Html {
        let is_clinical = self.detail.patient_care.is_some() || !self.dependents().is_empty();
        if !is_clinical && self.alarm.is_none() {
            return html! { p { (self.dependence()) " " (self.impact_link()) @if let Some(owner) = &self.detail.device.owner { br; "Owner: " (owner) } } };
        }
        html! {
            section.stake aria-label="Patient safety" {
                (self.band(is_clinical))
                @if is_clinical {
                    p.keep-running.medium { strong { (KEEP_RUNNING) } " " (self.reason_to_keep_running()) }
                }
                div.stake-body {
                    div { (self.relatives()) (self.steps()) }
                    div { (self.advice()) (self.whom_to_call) }
                }
            }
        }
    }

    /// One sentence on the devices that depend on it, which claims only what was seen.
    fn dependence(&self) -> String {
        let impact = match &self.impact {
            _ if self.is_to_be_disconnected => return NO_DEPENDENTS.to_owned(),
            Ok(impact) => impact,
            Err(_) => return "The devices that depend on it could not be checked.".to_owned(),
        };
        let subject = |count: usize, noun| {
            format!("{} {}", ui::plural(count, noun), if count == 1 { "depends" } else { "depend" })
        };
        match impact.dependents {
            Dependents::LifeSupport => {
                format!("{} on it.", subject(impact.life_support, "life-support device"))
            }
            Dependents::Medical => {
                format!("{} on it.", subject(impact.medical_devices, "medical device"))
            }
            Dependents::Unidentified => format!(
                "{} on it, and may be medical.",
                subject(impact.unidentified.len(), "unidentified device")
            ),
            Dependents::Unplaced => format!(
                "It is not known whether a medical device depends on it: the port of {} is unknown.",
                ui::plural(impact.unplaced, "medical device")
            ),
            Dependents::TooEarly => TOO_EARLY.to_owned(),
            Dependents::DataGaps => format!("{NO_DEPENDENTS} Its site's data has gaps."),
            Dependents::None => NO_DEPENDENTS.to_owned(),
        }
    }

    /// `Life support, in use.` Empty for a device that is neither medical nor life support.
    fn role(&self) -> String {
        let role = match self.detail.patient_care.filter(|_| self.dependents().is_empty()) {
            _ if self.detail.in_effect.life_support == Some(true) => "Life support",
            Some(PatientCare::Medical) => "Medical device",
            Some(PatientCare::Possible) => "Possibly a medical device",
            None => return String::new(),
        };
        let state = match self.detail.in_effect.state {
            _ if self.is_in_use => ", in use",
            EquipmentState::Retired => ", retired",
            EquipmentState::OutOfService => ", out of service",
            _ => "",
        };
        format!("{role}{state}.")
    }

    fn band(&self, is_clinical: bool) -> Html {
        let role = self.role();
        let is_told = role.is_empty() || !self.dependents().is_empty();
        let stake = format!("{role} {}", if is_told { self.dependence() } else { String::new() });
        let Some(alarm) = &self.alarm else {
            let findings = match (self.findings, self.probes) {
                (0, 0) => "No open finding".to_owned(),
                (0, _) => {
                    "Another host tried to reach it, without success. No other finding is open"
                        .to_owned()
                }
                (count, probes) if count + probes == FINDINGS_MAX => {
                    format!("At least {}", ui::plural(count, "open finding"))
                }
                (count, _) => ui::plural(count, "open finding"),
            };
            let is_server_attacked = self.servers.iter().flatten().any(|one| one.is_in_incident);
            return html! { div.stake-band { div {
                h2 { (stake.trim()) @if is_server_attacked { " Its server is in an incident." } }
                p {
                    @if self.detail.in_effect.urgency == Some(Urgency::Now) { "It has a vulnerability that needs action now. " }
                    (findings) ". " (self.detection_gap)
                }
            } } };
        };
        let kind = if alarm.rule == RuleName::Incident { "incident" } else { "finding" };
        html! {
            div.stake-band.alarm.(Tone::of(alarm.severity.as_str())) {
                div {
                    h2 {
                        @if is_clinical { "Patients may be at stake. " }
                        @if self.is_to_be_disconnected { "Disconnect this computer. " }
                        (stake.trim())
                    }
                    p { (alarm.display_title) ". Last active " (ui::ago(self.page, alarm.last_seen)) "." }
                }
                a.button href=(self.link_to(alarm)) { "Open the " (alarm.severity.as_str()) " " (kind) }
            }
        }
    }

    fn link_to(&self, alarm: &FindingView) -> Link {
        self.page.link("/findings").join(alarm.id)
    }

    fn reason_to_keep_running(&self) -> &'static str {
        match (self.dependents(), self.is_in_use) {
            ([_, ..], _) => "The devices that depend on it may be treating patients.",
            (_, true) => "It is in use.",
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
                    span { b { (ui::label(&one.class)) } @if let Some(room) = &one.location { ", " (room) } " " small.inline { (ui::device_link(Some(one.device.id), &one.device.display_name)) } }
                    @if one.life_support { (ui::badge(Tone::Critical, "Life support")) }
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
        let Some(alarm) = &self.alarm else { return Html::default() };
        let all = &alarm.timeline;
        let earlier = all.len().saturating_sub(ROWS_MAX);
        let shown = all.iter().enumerate().filter(|(at, step)| *at >= earlier || step.gravest);
        html! { @if !all.is_empty() {
            div.card-head { h3 { "What happened" } a href=(self.link_to(alarm)) { "All " (ui::plural(all.len(), "step")) } }
            dl.facts { @for (_, step) in shown {
                dt { (ui::time(step.at)) }
                dd { @if step.gravest { b { (step.summary) } } @else { (step.summary) } }
            } }
        } }
    }

    /// An incident has its own advice for each acting host. Its guide has the steps that suit every one.
    fn advice(&self) -> Html {
        let alarm = self.alarm.as_ref();
        let own = alarm.map_or_default(|alarm| alarm.advice.as_slice());
        let first = self.guide.as_ref().map_or_default(|guide| guide.first.as_slice());
        let site = alarm.and_then(|alarm| alarm.sites.first());
        let cards = Link::console("/guides")
            .join(alarm.map_or("", |alarm| &alarm.rule))
            .with("site", site.map_or("", SiteId::as_str));
        html! { @if !own.is_empty() || !first.is_empty() {
            div.card-head { h3 { "What to do now" } a href=(cards) { "Cards for staff" } }
            ul.list {
                @for one in own { li { span {
                    b { (one.text) }
                    @if let Some(place) = one.host.as_ref().and_then(|host| host.attachment.as_ref()) { br; small { "On " (self.page.prose(place)) } }
                } } }
                @for step in first { li { span { (ui::advice(self.page, step)) } } }
            }
        } }
    }
}

#[cfg(test)]
mod tests {
    use crate::prelude::*;
    use crate::testing::{FakeApi, MARKUP};

    const PAGE: &str = "/console/devices/dev_01JGZ8K3M5N7P9Q1R3S5T7V9W1";
    const DEVICE: &str = "dev_01JGZ8K3M5N7P9Q1R3S5T7V9W1";
    const OTHER: &str = "dev_01JGZ8K3M5N7P9Q1R3S5T7V9W2";
    const INTRUDER: &str = "dev_01JGZ8K3M5N7P9Q1R3S5T7V9W9";
    const INCIDENT: &str = "fnd_01JGZ8K3M5N7P9Q1R3S5T7V9W1";

    fn api(class: &str, category: &str) -> FakeApi {
        let device = json!({
            "id": DEVICE, "seen": true, "display_name": "HOST-1", "class": class, "category": category, "location": "Ward 4",
            "in_effect": {"life_support": class == "infusion-pump", "state": "in-service"},
            "patient_care": (category == "medical").then_some("medical"), "presence": [{"site": "north"}], "risk": {"score": 82, "level": "critical"},
        });
        let contacts = [["biomedical", "4200"], ["security", "4100"]]
            .map(|[role, phone]| json!({"role": role, "phone": phone}));
        FakeApi::new()
            .on(&format!("GET /devices/{DEVICE}"), device)
            .on(&format!("GET /devices/{DEVICE}/utilisation"), json!({"state": "unknown"}))
            .on("GET /sites/north/contacts", json!({"contacts": contacts}))
    }

    fn with_incident(api: FakeApi, involvement: &str, acting: &str) -> FakeApi {
        let alarm =
            (involvement != "reached").then(|| json!({"rank": 5, "disconnect": acting == DEVICE}));
        let incident = json!({
            "id": INCIDENT, "rule": "incident", "severity": "critical", "involvement": involvement, "alarm": alarm,
            "display_title": "An office PC ran commands on the pump server",
            "timeline": [{"summary": MARKUP, "gravest": true}], "advice": [{"text": "Disconnect the office PC.", "disconnect": true, "host": {"device": acting}}],
        });
        api.on("GET /findings", json!({"data": [incident]}))
            .on(&format!("GET /findings/{INCIDENT}"), incident)
    }

    #[tokio::test]
    async fn a_server_in_an_incident_leads_with_its_patients_and_ends_with_its_score() {
        let pump = json!({"id": OTHER, "class": "infusion-pump", "location": "Room 10", "life_support": true});
        let api = with_incident(api("device-gateway", "medical"), "answered", INTRUDER)
            .on("GET /impact", json!({"dependents": "life-support", "life_support": 4, "medical_devices": 4, "devices": [pump]}));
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
        let api = with_incident(api("infusion-pump", "medical"), "reached", INTRUDER)
            .on(&format!("GET /devices/{DEVICE}/utilisation"), json!({"state": "in-use"}));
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
        let api = with_incident(api("computer", "it"), "affected", DEVICE).on(
            "GET /impact",
            json!({"dependents": "life-support", "life_support": 4, "devices": [{"id": OTHER}]}),
        );
        let answer = api.get(PAGE).await;
        answer.assert_has("Disconnect this computer. No medical device was seen to depend on it.");
        assert!(!answer.body.contains("Do not switch off"));
    }

    #[tokio::test]
    async fn a_pump_says_that_its_server_is_in_an_incident() {
        let row = json!({"devices": {"server": [OTHER]}, "cells": {"server": ["PUMPS-01"]}});
        let api = api("infusion-pump", "medical")
            .on("GET /lists/connections", json!({"data": [row]}))
            .on(
                &format!("GET /findings?device={OTHER}"),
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
        let doubtful = computer().on(
            "GET /impact",
            json!({"dependents": "unidentified", "unidentified": [{"id": OTHER}]}),
        );
        let new = computer().on("GET /impact", json!({"dependents": "too-early"}));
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
