//! The one account of an incident: its title, the equipment at stake, and what may be disconnected.
//!
//! The page, mail, chat, tickets, the report and the CLI all show these sentences.

use std::borrow::Cow;
use std::collections::BTreeSet;

use serde::Serialize;
use wardmesh_common::id::DeviceId;
use wardmesh_common::rule::RuleName;
use wardmesh_common::wording::{counted, listed, minute_of};
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::alerts::Endpoint;
use wardmesh_domain::state::detection::findings::{Finding, Severity};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_inventory::host_kinds::{is_a, is_care_device, is_care_host};

use super::dependents::{DEPENDENTS, NO_DEPENDENTS, OnlyClass, SOURCE_DEPENDENTS};
use super::{FindingFacts, Host, Step, began, traffic};

/// The steps in a message, and the hosts in each part of an account. The rest are counted.
const STEPS_MAX: usize = 15;
const HOSTS_MAX: usize = 6;

/// The classes that say only that a server takes part in care.
const VAGUE_SERVERS: [&str; 4] =
    ["clinical-server", "device-gateway", "hl7-sender", "medical-device-reporter"];

/// The last words of the kinds of which a hospital has one, or a few.
const SINGLE_KINDS: [&str; 4] = ["server", "controller", "archive", "engine"];

/// The API's `Finding` schema describes each member.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Account {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub at_stake: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub advice: Vec<Advice>,
}

/// Response advice for one acting host, or for the whole incident.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Advice {
    pub host: Option<Host>,
    pub disconnect: bool,
    pub text: String,
}

pub(super) fn dependents<'a>(step: &'a Finding, member: &str) -> Option<&'a str> {
    step.detail.get(member).map(String::as_str).filter(|text| *text != NO_DEPENDENTS)
}

/// Names a clinical server after its devices, as a ward does: `pump server`.
pub(super) fn name_server(mut host: Host, dependents: Option<&str>) -> Host {
    let is_vague = host.class.as_deref().is_some_and(|class| VAGUE_SERVERS.contains(&class));
    if let Some(only) = dependents.and_then(OnlyClass::read).filter(|_| is_vague) {
        host.noun = format!("{} server", only.kind);
    }
    host
}

/// `an office PC`, `the pump server`, or the name of a host outside the inventory.
pub(super) fn by_kind(host: &Host) -> String {
    let noun = &host.noun;
    let article = match () {
        () if noun.is_empty() => return host.short_name(),
        () if SINGLE_KINDS.iter().any(|kind| noun.ends_with(kind)) => "the",
        // An acronym is spelt out.
        () if noun.starts_with(['a', 'e', 'i', 'o', 'u', 'E', 'H', 'I', 'M', 'X']) => "an",
        () => "a",
    };
    format!("{article} {noun}")
}

/// `the office PC ws-17`.
pub(super) fn by_name(host: &Host) -> String {
    match (host.noun.as_str(), host.short_name().as_str()) {
        ("", name) => name.to_owned(),
        (noun, name) if name.eq_ignore_ascii_case(noun) => format!("the {noun}"),
        (noun, name) => format!("the {noun} {name}"),
    }
}

/// The headline of an incident's gravest step, and whether devices fell silent.
pub(super) fn title<'a>(
    state: &State,
    incident: &Finding,
    device: &dyn Fn(DeviceId) -> Option<Cow<'a, Device>>,
) -> Option<String> {
    let parts = state.campaign_parts(incident);
    let gravest = state.gravest_step(parts.iter().map(|part| &**part))?;
    let host = |end: Endpoint| Host::at(end, end.device.and_then(device).map(|one| Host::of(&one)));
    let headline = Step::of(state, gravest, &host).headline;
    let is_silence =
        |part: &&Cow<'_, Finding>| part.rule == RuleName::DevicesSilent && part.id != gravest.id;
    match parts.iter().find(is_silence) {
        Some(_) => Some(headline + "; devices fell silent"),
        None => Some(headline),
    }
}

fn depend_on(dependents: &str, host: &Host) -> String {
    let is_one = OnlyClass::read(dependents).is_some_and(|only| only.is_one_device);
    format!("{dependents} {} on {}", if is_one { "depends" } else { "depend" }, by_name(host))
}

/// Only a known computer outside the clinical networks, on which no device depends, may be disconnected at once.
fn advise(state: &State, host: &Host, device: Option<&Device>, dependents: Option<&str>) -> Advice {
    let name = by_name(host);
    let advice = |disconnect, text| Advice { host: Some(host.clone()), disconnect, text };
    let Some(device) = device else {
        return advice(false, format!("Find out whose address {name} is before you block it."));
    };
    let zone = state.network_of_device(device).map(|network| network.zone.as_str());
    let zone = zone.filter(|zone| !zone.is_empty());
    let is_personal = is_a(device, "workstation") || is_a(device, "mobile-device");
    let is_in_office = matches!(zone, Some("office" | "guest" | "vpn"));
    let is_computer = is_personal || is_in_office && device.value(Field::Class) == Some("computer");
    let refuse = |reason: &str| {
        format!("Do not disconnect {name} without biomedical engineering: {reason}.")
    };
    let check = |what: &str| format!("Before you disconnect {name}, check {what}.");
    let text = match dependents {
        _ if is_care_device(device) => refuse("it may be treating a patient"),
        Some(dependents) if dependents != NO_DEPENDENTS => refuse("medical devices depend on it"),
        _ if is_care_host(device) => refuse("it takes part in care"),
        _ if zone == Some("clinical") => refuse("it is in a clinical network"),
        _ if !is_computer || device.router || device.sharing().is_some() => {
            check("what it is used for")
        }
        _ if zone.is_none() => {
            check("that it is no part of medical equipment: its network has no zone")
        }
        None => check("that no medical device depends on it"),
        Some(_) => {
            return advice(
                true,
                format!("Disconnect {name}. No medical device was seen to depend on it."),
            );
        }
    };
    advice(false, text)
}

impl Account {
    /// A finding that is no incident has only what is at stake.
    pub(super) fn of<'a>(
        state: &State,
        finding: &Finding,
        device: &dyn Fn(DeviceId) -> Option<Cow<'a, Device>>,
    ) -> Self {
        let host = |end: Endpoint| {
            Host::at(end, end.device.and_then(device).map(|one| Host::attached(state, &one)))
        };
        let mut parts = match RuleName::find(&finding.rule) {
            Some(RuleName::Incident) => state.campaign_parts(finding),
            _ => vec![Cow::Borrowed(finding)],
        };
        parts.sort_by_key(|part| (began(part), part.id));
        let mut account = Self::default();
        let mut named = BTreeSet::new();
        for part in &parts {
            for member in [DEPENDENTS, SOURCE_DEPENDENTS] {
                let Some(text) = dependents(part, member) else { continue };
                let facts = traffic(state, part);
                let end = if member == DEPENDENTS { facts.peer } else { facts.source };
                if let Some(end) = end.filter(|end| named.insert(end.device)) {
                    account
                        .at_stake
                        .push(depend_on(text, &name_server(host(end), Some(text))) + ".");
                }
            }
        }
        count_rest(&mut account.at_stake, |rest| {
            format!("Devices depend on {} too.", counted(rest, "more host"))
        });
        if finding.rule == RuleName::Incident {
            account.advice = advice(state, &parts, &host, device);
        }
        account
    }
}

/// Replaces the items beyond [`HOSTS_MAX`] with one that counts them.
fn count_rest<T>(items: &mut Vec<T>, rest: impl Fn(u64) -> T) {
    if let Some(count @ 1..) = items.len().checked_sub(HOSTS_MAX) {
        items.truncate(HOSTS_MAX);
        items.push(rest(count as u64));
    }
}

/// Advice for each acting host, and a warning about the hosts that it has entered.
fn advice<'a>(
    state: &State,
    parts: &[Cow<'_, Finding>],
    host: &dyn Fn(Endpoint) -> Host,
    device: &dyn Fn(DeviceId) -> Option<Cow<'a, Device>>,
) -> Vec<Advice> {
    // A help desk that looked at a victim has a low step too.
    let least = parts.iter().map(|part| part.severity).max().map(|most| most.min(Severity::Medium));
    let sources = parts.iter().filter_map(|part| Some((traffic(state, part).source?, part)));
    let sources = Vec::from_iter(sources);
    let identity = |end: &Endpoint| end.device.map(|id| state.whole_of(id)).ok_or(end.ip);
    let mut seen = BTreeSet::new();
    let actors = sources
        .iter()
        .filter(|(end, part)| Some(part.severity) >= least && seen.insert(identity(end)));
    let each = actors.map(|(end, _)| {
        let own = sources.iter().filter(|(other, _)| identity(other) == identity(end));
        let known =
            own.filter_map(|(_, part)| part.detail.get(SOURCE_DEPENDENTS)).map(String::as_str);
        let dependents = known.max_by_key(|text| *text != NO_DEPENDENTS);
        let host = name_server(host(*end), dependents.filter(|text| *text != NO_DEPENDENTS));
        advise(state, &host, end.device.and_then(device).as_deref(), dependents)
    });
    let general = |text| Advice { host: None, disconnect: false, text };
    let mut advice = Vec::from_iter(each);
    count_rest(&mut advice, |rest| {
        general(format!("See the timeline for {}.", counted(rest, "more acting host")))
    });

    let mut entered = Vec::new();
    for part in parts {
        let peer = traffic(state, part).peer.and_then(|peer| peer.device);
        for id in state.entered_by(part).into_iter().filter(|id| seen.insert(Ok(*id))) {
            let dependents = dependents(part, DEPENDENTS).filter(|_| peer == Some(id));
            entered.extend(device(id).map(|one| by_name(&name_server(Host::of(&one), dependents))));
        }
    }
    if !entered.is_empty() {
        let hosts = listed(&entered, HOSTS_MAX);
        advice.push(general(format!(
            "That does not end the intrusion: the intruder may still control {hosts}."
        )));
    }
    advice
}

impl FindingFacts {
    /// The account as labelled lines of plain text: what is at stake, what to do, and the steps.
    pub fn story(&self) -> Vec<(String, String)> {
        let Account { at_stake, advice } = &self.account;
        let mut lines =
            Vec::from_iter(at_stake.iter().map(|text| ("At stake".to_owned(), text.clone())));
        lines.extend(advice.iter().map(|one| ("What to do".to_owned(), one.text.clone())));
        // The latest step is the news, and the gravest the title.
        let count = self.timeline.len();
        let steps = self.timeline.iter().zip(1..);
        let shown =
            steps.filter(|(step, number)| *number < STEPS_MAX || *number == count || step.gravest);
        let shown = Vec::from_iter(shown.map(|(step, number)| {
            let time = minute_of(step.at);
            (format!("Step {number}"), format!("{time}: {}", step.summary))
        }));
        let rest = (count - shown.len()) as u64;
        lines.extend(shown);
        lines.extend((rest > 0).then(|| ("Not shown".to_owned(), counted(rest, "step"))));
        lines
    }
}
