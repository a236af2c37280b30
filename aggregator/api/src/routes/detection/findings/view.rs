//! A finding as the API shows it.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_detection::findings::{Advice, Host, Step, began};
use wardmesh_domain::correlate::catalogue;
use wardmesh_domain::state::detection::expectations::is_expectable;
use wardmesh_domain::state::detection::findings::Finding;
use wardmesh_domain::state::detection::notes::Note;

use super::packets::FindingPackets;
use crate::query::format::given;
use crate::query::view::Pinned;
use crate::routes::prelude::*;

/// A host that a finding names.
#[derive(ToSchema)]
#[expect(dead_code, reason = "describes `Host`")]
pub(super) struct FindingHost {
    /// Device ID; null for a host outside the inventory.
    device: Option<String>,
    /// Name label, hostname or DICOM AE title.
    name: Option<String>,
    /// IP address.
    ip: Option<String>,
    /// MAC address.
    mac: Option<String>,
    /// Device class.
    class: Option<String>,
    /// Whether it is a medical device.
    medical: bool,
    /// Its switch port or access point, with the time of that report.
    attachment: Option<String>,
}

/// A finding raised by a detection rule.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Finding)]
pub(crate) struct FindingView {
    /// Finding ID.
    id: String,
    /// Detection rule. New evidence can change the rule, for example from `identity-moved` to
    /// `identity-concurrent`.
    rule: String,
    /// Severity: `informational`, `low`, `medium`, `high` or `critical`.
    severity: &'static str,
    /// Triage status: `open`, `ack`, `in_progress`, `suppressed` or `resolved`.
    status: &'static str,
    /// ID of the suppression that hides the finding.
    suppression: Option<u64>,
    /// One-sentence summary.
    title: String,
    /// The same for people, with the names of hosts and sites in place of their identifiers.
    display_title: String,
    /// The first 64 findings of a campaign or an incident, in the order in which they began.
    parts: Vec<FindingPart>,
    /// The host that acted; null for a grouped finding.
    #[schema(value_type = Option<FindingHost>)]
    source: Option<Host>,
    /// The other end of the latest occurrence.
    #[schema(value_type = Option<FindingHost>)]
    peer: Option<Host>,
    /// Transport protocol, such as `tcp`.
    transport: Option<String>,
    /// Destination port, if there is exactly one.
    port: Option<u16>,
    /// All destination ports.
    ports: Vec<u16>,
    /// Application protocol of the latest occurrence.
    protocol: Option<String>,
    /// MITRE ATT&CK technique IDs.
    techniques: Vec<String>,
    /// Number of affected devices.
    device_count: usize,
    /// The latest 8 affected devices. For a campaign these are its sources.
    #[schema(value_type = Vec<FindingHost>)]
    named_devices: Vec<Host>,
    /// Number of inventory devices that the source sent traffic to.
    reached_count: usize,
    /// Number of medical devices among them.
    medical_reached_count: usize,
    /// Up to 64 of those medical devices.
    #[schema(value_type = Vec<FindingHost>)]
    medical_reached: Vec<Host>,
    /// Whether a limit dropped ports or devices.
    truncated: bool,
    /// Subject of the finding, such as a MAC address or sensor.
    subject: String,
    /// Affected sites.
    sites: Vec<String>,
    /// IDs of up to 64 affected devices. `/findings/{id}/devices` lists all.
    devices: Vec<String>,
    /// Number of occurrences, as defined by the rule.
    count: u64,
    /// Time of the earliest supporting event.
    first_seen: String,
    /// Time of the latest supporting event.
    last_seen: String,
    /// Time the finding was raised.
    raised_at: String,
    /// Time the finding's content last changed.
    changed_at: String,
    /// For a campaign or an incident, its findings; for other findings, their campaigns and incident.
    linked: Vec<String>,
    /// Number of those findings, also if `linked` is cut short.
    linked_count: usize,
    /// IDs of up to 32 supporting events, in commit order.
    evidence: Vec<String>,
    /// Rule-specific details. `widespread` marks an indicator that matches much of the fleet.
    detail: BTreeMap<String, String>,
    /// Revision, starting at 1. Incremented by triage and by changes to the rule, severity, sites,
    /// devices or status, but not to `count`, `last_seen`, `evidence` or `detail`.
    revision: u64,
    /// Assigned person or team.
    assignee: Option<String>,
    /// The name of that person or team; null if the assignee is unknown or disabled.
    assignee_name: Option<String>,
    /// Latest triage note.
    note: Option<String>,
    /// The latest 256 triage notes, oldest first.
    notes: Vec<FindingNote>,
    /// Whether this is only the caller's part of a finding, which it cannot triage.
    read_only: bool,
    /// User who last updated the finding; `host` for the node's own host.
    updated_by: Option<String>,
    /// Time of the last update by a user.
    updated_at: Option<String>,
    /// When a person first changed its status.
    acknowledged_at: Option<String>,
    /// When a person resolved it.
    resolved_at: Option<String>,
    /// `true_positive`, `benign` or `false_positive`, while it is resolved.
    verdict: Option<&'static str>,
    /// The findings of an incident, in the order in which they began.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<IncidentStep>, required = false)]
    timeline: Vec<Step>,
    /// The medical devices that depend on its hosts, as one sentence for each host.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    at_stake: Vec<String>,
    /// What to do about the acting hosts of an incident.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<IncidentAdvice>, required = false)]
    advice: Vec<Advice>,
    /// Whether its behaviour can be marked as expected.
    expectable: bool,
    /// The role, such as `scanner`, that would explain the finding if its source is yours. `/detection/hosts` grants it.
    #[serde(skip_serializing_if = "Option::is_none")]
    offered_role: Option<&'static str>,
    /// In a list that is filtered by device, that device's part: `affected`, or reached by the source,
    /// and then `answered` or only `reached`.
    #[serde(skip_serializing_if = "Option::is_none")]
    involvement: Option<&'static str>,
    #[serde(flatten)]
    packets: FindingPackets,
}

/// One finding of an incident.
#[derive(ToSchema)]
#[expect(dead_code, reason = "describes `Step`")]
struct IncidentStep {
    /// Time at which the behaviour began.
    at: String,
    /// Finding ID.
    finding: String,
    /// Site ID.
    site: String,
    /// Detection rule.
    rule: String,
    /// Severity of the finding.
    severity: String,
    /// Its triage status.
    status: String,
    /// Its title.
    title: String,
    /// Time of its latest event.
    until: String,
    /// The step in one line, with the kinds and names of its hosts.
    summary: String,
    /// The act alone, such as `Rewrote many files`.
    action: String,
    /// The evidence in words.
    evidence: Option<String>,
    /// The acting host; null for devices that fell silent.
    source: Option<FindingHost>,
    /// The host or internet domain that it reached; the gravest one if there are several.
    target: Option<FindingHost>,
    /// Number of hosts or addresses that it tried.
    target_count: usize,
    /// Transport protocol, such as `tcp`.
    transport: Option<String>,
    /// Destination ports.
    ports: Vec<u16>,
    /// Application protocol.
    protocol: Option<String>,
    /// Counts by name, such as `files_written` or `bytes_sent`.
    amounts: BTreeMap<String, u64>,
    /// Whether this is the step that the incident's title names.
    gravest: bool,
    /// The medical devices that depend on its target, in words.
    dependents: Option<String>,
}

/// One piece of advice about an incident.
#[derive(ToSchema)]
#[expect(dead_code, reason = "describes `Advice`")]
struct IncidentAdvice {
    /// The acting host that it is about.
    host: Option<FindingHost>,
    /// Whether that is a known computer outside the clinical networks, on which no medical device was seen to depend.
    disconnect: bool,
    /// The advice in words.
    text: String,
}

/// One finding of a campaign or an incident.
#[derive(Debug, Serialize, ToSchema)]
struct FindingPart {
    /// Finding ID.
    id: String,
    /// Its title for people.
    display_title: String,
    /// Its severity.
    severity: &'static str,
    /// Its triage status.
    status: &'static str,
    /// Time at which its behaviour began.
    at: String,
}

impl FindingPart {
    fn all(state: &Pinned<'_>, whole: &Finding) -> Vec<Self> {
        let parts = state.first_parts(whole).into_iter().filter_map(|id| state.finding(id));
        let views = parts.map(|(part, _)| Self {
            id: part.id.to_string(),
            display_title: state.display_title(&part),
            severity: part.severity.as_str(),
            status: state.status_of(&part).as_str(),
            at: time(began(&part)),
        });
        views.collect()
    }
}

/// A triage note.
#[derive(Debug, Serialize, ToSchema)]
struct FindingNote {
    /// Position in the thread, from 1.
    number: u64,
    /// Time the note was added.
    at: String,
    /// Author.
    by: String,
    /// The note.
    text: String,
}

impl FindingNote {
    fn of(note: &Note) -> Self {
        Self {
            number: note.number,
            at: time(note.at),
            by: note.by.clone(),
            text: note.text.clone(),
        }
    }
}

impl FindingView {
    pub(super) fn of(state: &Pinned<'_>, finding: &Finding, linked_max: usize) -> Self {
        let facts = state.finding_facts(finding);
        let linked = state.linked(finding);
        let mut devices: Vec<_> = finding.devices.iter().map(|id| state.whole_of(*id)).collect();
        let has_source = finding.own_sites().len() == 1
            && facts.source.as_ref().is_some_and(|one| one.ip.is_some());
        let offered_role =
            catalogue::find(&finding.rule).and_then(|rule| rule.job()).filter(|_| has_source);
        let mut seen = BTreeSet::new();
        devices.retain(|id| seen.insert(*id));
        Self {
            id: finding.id.to_string(),
            rule: finding.rule.clone(),
            severity: finding.severity.as_str(),
            status: state.status_of(finding).as_str(),
            suppression: state.suppression_of(finding).map(|one| one.number),
            title: facts.title,
            display_title: state.display_title(finding),
            parts: FindingPart::all(state, finding),
            source: facts.source,
            peer: facts.peer,
            transport: facts.transport,
            port: facts.port,
            ports: facts.ports,
            protocol: facts.protocol,
            techniques: facts.techniques,
            device_count: facts.device_count,
            named_devices: facts.named_devices,
            reached_count: facts.reached_count,
            medical_reached_count: facts.medical_reached_count,
            medical_reached: facts.medical_reached,
            truncated: facts.truncated,
            subject: finding.cause.subject.clone(),
            sites: finding.sites.iter().map(ToString::to_string).collect(),
            devices: devices.iter().map(ToString::to_string).collect(),
            count: finding.count,
            first_seen: time(finding.first_seen),
            last_seen: time(finding.last_seen),
            raised_at: time(finding.raised_at),
            changed_at: time(finding.changed_at),
            linked: linked.iter().take(linked_max).map(ToString::to_string).collect(),
            linked_count: linked.len(),
            evidence: finding.evidence.iter().map(|at| at.to_string()).collect(),
            detail: finding.detail.clone(),
            revision: finding.revision,
            assignee: given(&finding.assignee),
            assignee_name: state.owner_name(&finding.assignee),
            note: given(&finding.note),
            notes: state.notes_of(finding).iter().map(FindingNote::of).collect(),
            read_only: !state.owns_finding(finding.id),
            updated_by: given(&finding.updated_by),
            updated_at: time_of(finding.updated_at),
            acknowledged_at: time_of(state.handling(finding).map(|one| one.acknowledged_at)),
            resolved_at: time_of(state.handling(finding).and_then(|one| one.resolved_at)),
            verdict: state.handling(finding).and_then(|one| Some(one.verdict?.as_str())),
            timeline: facts.timeline,
            at_stake: facts.account.at_stake,
            advice: facts.account.advice,
            expectable: finding.own_sites().len() == 1
                && state.owns_finding(finding.id)
                && is_expectable(&finding.rule),
            offered_role,
            involvement: None,
            packets: FindingPackets::default(),
        }
    }

    /// Adds the part that any of these devices has in the finding.
    pub(in crate::routes) fn for_devices(
        state: &Pinned<'_>,
        finding: &Finding,
        devices: &[DeviceId],
        linked_max: usize,
    ) -> Self {
        let involvement = devices.iter().filter_map(|id| state.involvement(finding, *id)).min();
        Self { involvement, ..Self::of(state, finding, linked_max) }
    }

    pub(super) fn with_packets(self, packets: FindingPackets) -> Self {
        Self { packets, ..self }
    }
}
