//! The steps of an incident, which the console, the printed record, mail and the CLI all show.

use std::collections::BTreeMap;

use serde::{Serialize, Serializer};
use wardmesh_common::id::FindingId;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wording::{counted, sentence};
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::alerts::Endpoint;
use wardmesh_domain::state::detection::finding_devices::Role;
use wardmesh_domain::state::detection::findings::{Finding, Severity, Status};
use wardmesh_domain::state::detection::steps::{AMOUNT, Action};

use super::account::{by_kind, by_name, dependents, name_server};
use super::dependents::{DEPENDENTS, SOURCE_DEPENDENTS};
use super::{Host, began, site_name, traffic};

/// The last words of an action that only lead to its target.
const PREPOSITIONS: [&str; 6] = [" on a share of", " from", " of", " on", " to", " with"];

/// One finding of an incident. The API's `IncidentStep` schema describes each member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Step {
    #[serde(serialize_with = "in_millis")]
    pub at: Timestamp,
    #[serde(serialize_with = "in_millis")]
    pub until: Timestamp,
    pub finding: FindingId,
    pub site: String,
    pub rule: String,
    pub severity: Severity,
    pub status: Status,
    pub title: String,
    pub summary: String,
    pub action: String,
    pub evidence: Option<String>,
    pub source: Option<Host>,
    pub target: Option<Host>,
    pub target_count: usize,
    pub transport: Option<String>,
    pub ports: Vec<u16>,
    pub protocol: Option<String>,
    pub amounts: BTreeMap<String, u64>,
    pub gravest: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dependents: Option<String>,
    /// The step as a title: its hosts by their kinds, its site, and then their names.
    #[serde(skip)]
    pub headline: String,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "the signature that serde calls")]
fn in_millis<S: Serializer>(time: &Timestamp, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_str(time.rfc3339_millis().as_str())
}

fn amounts(part: &Finding) -> BTreeMap<String, u64> {
    let all = part.detail.iter();
    all.filter_map(|(name, count)| {
        Some((name.strip_prefix(AMOUNT)?.to_owned(), count.parse().ok()?))
    })
    .collect()
}

impl Step {
    pub(super) fn of(state: &State, part: &Finding, host: &dyn Fn(Endpoint) -> Host) -> Self {
        let facts = traffic(state, part);
        let action = Action::of(part).unwrap_or(Action { words: "", has_target: false });
        let source =
            facts.source.map(|end| name_server(host(end), dependents(part, SOURCE_DEPENDENTS)));
        let mut target = facts.peer.map(|end| name_server(host(end), dependents(part, DEPENDENTS)));
        if let Some(domain) =
            state.step_target(part).filter(|name| name.parse::<std::net::IpAddr>().is_err())
            && action.has_target
        {
            // Through a proxy, the peer is not the destination.
            let ip = target.and_then(|peer| peer.ip.filter(|_| peer.device.is_none()));
            target = Some(Host { name: Some(domain), ip, ..Host::default() });
        }
        let amounts = amounts(part);
        let reached = state.members_of(part, Role::Reached).len();
        let target_count = amounts.get("addresses").map_or(reached, |count| *count as usize);
        let target_count = target_count.max(target.is_some().into());

        let object = target.as_ref().filter(|_| action.has_target);
        let words = |noun: fn(&Host) -> String| {
            let mut words = Vec::from_iter(source.iter().map(noun));
            words.push(action.words.to_owned());
            words.extend(object.map(noun));
            let others = object.and(target_count.checked_sub(1)).filter(|count| *count > 0);
            words.extend(others.map(|count| format!("and {}", counted(count as u64, "more host"))));
            sentence(&words.join(" "))
        };
        let site = part.sites.first().map(ToString::to_string).unwrap_or_default();
        let place = site_name(state, &part.cause.tenant, &site).unwrap_or(&site);
        let known = source.iter().chain(object).filter(|host| !host.noun.is_empty());
        let names = Vec::from_iter(known.map(Host::short_name)).join(" to ");
        let names = if names.is_empty() { names } else { format!(" ({names})") };
        let preposition = if part.sites.len() > 1 { "from" } else { "at" };
        let headline = format!("{} {preposition} {place}{names}", words(by_kind));
        let summary = words(by_name);
        let bare = PREPOSITIONS.iter().find_map(|word| action.words.strip_suffix(word));
        Self {
            at: began(part),
            until: part.last_seen,
            finding: part.id,
            site,
            rule: part.rule.clone(),
            severity: part.severity,
            status: state.status_of(part),
            title: part.title.clone(),
            summary,
            action: sentence(bare.unwrap_or(action.words)),
            evidence: part.detail.get("evidence").cloned(),
            source,
            target,
            target_count,
            transport: facts.transport.map(|transport| transport.to_string()),
            ports: facts.ports,
            protocol: facts.protocol,
            amounts,
            gravest: false,
            dependents: dependents(part, DEPENDENTS).map(str::to_owned),
            headline,
        }
    }
}

/// An incident's steps in the order in which they began. Empty for any other finding.
pub(super) fn of(state: &State, incident: &Finding, host: &dyn Fn(Endpoint) -> Host) -> Vec<Step> {
    let mut parts = if incident.rule == RuleName::Incident {
        state.campaign_parts(incident)
    } else {
        Vec::new()
    };
    parts.sort_by_key(|part| (began(part), part.id));
    let gravest = state.gravest_step(parts.iter().map(|part| &**part)).map(|part| part.id);
    let steps = parts.iter();
    steps
        .map(|part| Step { gravest: Some(part.id) == gravest, ..Step::of(state, part, host) })
        .collect()
}
