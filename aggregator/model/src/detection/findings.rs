//! Findings, incidents and their triage.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{DeviceId, FindingId, SiteId};

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::{FindingStatuses, Verdicts};
use crate::members::{Change, Time, given};
use crate::sets::{DeviceRole, EventRef, FindingStatus, FindingVerdict, HostRole, Severity};

/// A finding update as a JSON merge patch (RFC 7396): omitted fields are unchanged and `null`
/// clears the assignee or note.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FindingChange {
    /// Triage status: `open`, `ack`, `in_progress`, `suppressed` or `resolved`.
    #[serde(default)]
    #[schema(value_type = Option<FindingStatuses>, inline)]
    pub status: Option<String>,
    /// Assignee, at most 128 bytes.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>, example = "biomed on call")]
    pub assignee: Change<String>,
    /// A note to add to the thread, at most 2,000 bytes. Do not include patient names.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>, example = "The pump was moved to ward 7 on purpose.")]
    pub note: Change<String>,
}

/// Counts of the findings that pass the filters.
#[derive(Default, Deserialize, Serialize, ToSchema)]
pub struct FindingCounts {
    /// Number of findings.
    pub total: u64,
    /// Number of findings of each severity.
    pub by_severity: BTreeMap<String, u64>,
    /// Number of findings at each site. A cross-site finding counts at each of its sites.
    pub by_site: BTreeMap<String, u64>,
    /// Median seconds from the raising of a finding to a person's first change of its status.
    pub median_seconds_to_acknowledge: Option<u64>,
    /// Median seconds from the raising of a finding to its resolution by a person.
    pub median_seconds_to_resolve: Option<u64>,
}

/// A device of a finding.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct FindingDevice {
    #[serde(flatten)]
    pub host: FindingHost,
    /// `affected`, or `reached` by the finding's source.
    #[schema(value_type = String, example = "affected")]
    pub role: DeviceRole,
    /// `acting` for the source of the finding or of one of its parts, `reached` for a target, or else `affected`.
    #[schema(value_type = String, example = "acting")]
    pub part: HostPart,
    /// Whether a reached device is known to have answered.
    pub answered: bool,
    /// The device's latest observation, such as a protocol and port.
    pub detail: Option<String>,
    /// Time of the device's first occurrence.
    #[schema(value_type = String, format = DateTime)]
    pub first_seen: Time,
    /// Time of its latest occurrence.
    #[schema(value_type = String, format = DateTime)]
    pub last_seen: Time,
}

/// A connection behind a finding.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct FindingConnection {
    /// Community ID, version 1 with seed 0.
    pub community_id: String,
    /// The client's address and port.
    pub client: String,
    /// The server's address and port.
    pub server: String,
    /// Time of the first packet.
    #[schema(value_type = String, format = DateTime)]
    pub start: Time,
    /// Link into the site's packet store.
    pub packet_link: Option<String>,
}

/// Only in the answer for one finding, and only for a finding with one source.
#[derive(Debug, Default, Deserialize, Serialize, ToSchema)]
pub struct FindingPackets {
    /// Community ID of the first connection.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub community_id: Option<String>,
    /// Link into the site's packet store.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub packet_link: Option<String>,
    /// The first 10 connections that this node's event archive holds.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub connections: Vec<FindingConnection>,
}

/// A change to several findings. Omitted fields are unchanged.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BulkTriage {
    /// 1 to 1,000 finding IDs.
    pub ids: Vec<String>,
    /// Triage status.
    #[serde(default)]
    #[schema(value_type = Option<FindingStatuses>, inline)]
    pub status: Option<String>,
    /// Assignee, at most 128 bytes; `null` unassigns.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    pub assignee: Change<String>,
    /// A note to add to each, at most 2,000 bytes. Do not include patient names.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    pub note: Change<String>,
    /// The verdict, with the status `resolved`.
    #[serde(default)]
    #[schema(value_type = Option<Verdicts>, inline)]
    pub verdict: Option<String>,
}

/// The result of a bulk triage.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct Triaged {
    /// Number of named findings that were updated.
    pub updated: usize,
}

/// A host that a finding names.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct FindingHost {
    /// Device ID; null for a host outside the inventory.
    #[schema(value_type = Option<String>)]
    pub device: Option<DeviceId>,
    /// Name label, hostname or DICOM AE title.
    pub name: Option<String>,
    /// IP address.
    pub ip: Option<String>,
    /// MAC address.
    pub mac: Option<String>,
    /// Device class.
    pub class: Option<String>,
    /// Whether it is a medical device.
    pub medical: bool,
    /// Its switch port or access point, with the time of that report.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attachment: Option<String>,
}

/// A finding raised by a detection rule.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Finding)]
pub struct FindingView {
    /// Finding ID.
    #[schema(value_type = String, example = "fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX")]
    pub id: FindingId,
    /// Detection rule. New evidence can change the rule, for example from `identity-moved` to
    /// `identity-concurrent`.
    pub rule: String,
    /// Severity: `informational`, `low`, `medium`, `high` or `critical`.
    #[schema(value_type = String, example = "low")]
    pub severity: Severity,
    /// Triage status: `open`, `ack`, `in_progress`, `suppressed` or `resolved`.
    #[schema(value_type = String, example = "open")]
    pub status: FindingStatus,
    /// ID of the suppression that hides the finding.
    pub suppression: Option<u64>,
    /// One-sentence summary.
    pub title: String,
    /// The same for people, with the names of hosts and sites in place of their identifiers.
    pub display_title: String,
    /// The first 64 findings of a campaign or an incident, in the order in which they began.
    pub parts: Vec<FindingPart>,
    /// The host that acted; null for a grouped finding.
    pub source: Option<FindingHost>,
    /// The other end of the latest occurrence.
    pub peer: Option<FindingHost>,
    /// Transport protocol, such as `tcp`.
    pub transport: Option<String>,
    /// Destination port, if there is exactly one.
    pub port: Option<u16>,
    /// All destination ports.
    pub ports: Vec<u16>,
    /// Application protocol of the latest occurrence.
    pub protocol: Option<String>,
    /// MITRE ATT&CK technique IDs.
    pub techniques: Vec<String>,
    /// Number of affected devices.
    pub device_count: usize,
    /// The latest 8 affected devices. For a campaign these are its sources.
    pub named_devices: Vec<FindingHost>,
    /// Number of inventory devices that the source sent traffic to.
    pub reached_count: usize,
    /// Number of medical devices among them.
    pub medical_reached_count: usize,
    /// Up to 64 of those medical devices.
    pub medical_reached: Vec<FindingHost>,
    /// Whether a limit dropped ports or devices.
    pub truncated: bool,
    /// Subject of the finding, such as a MAC address or sensor.
    pub subject: String,
    /// Affected sites.
    #[schema(value_type = Vec<String>)]
    pub sites: Vec<SiteId>,
    /// IDs of up to 64 affected devices. `/findings/{id}/devices` lists all.
    #[schema(value_type = Vec<String>)]
    pub devices: Vec<DeviceId>,
    /// Number of occurrences, as defined by the rule.
    pub count: u64,
    /// Time of the earliest supporting event.
    #[schema(value_type = String, format = DateTime)]
    pub first_seen: Time,
    /// Time of the latest supporting event.
    #[schema(value_type = String, format = DateTime)]
    pub last_seen: Time,
    /// Time the finding was raised.
    #[schema(value_type = String, format = DateTime)]
    pub raised_at: Time,
    /// Time the finding's content last changed.
    #[schema(value_type = String, format = DateTime)]
    pub changed_at: Time,
    /// For a campaign or an incident, its findings; for other findings, their campaigns and incident.
    #[schema(value_type = Vec<String>)]
    pub linked: Vec<FindingId>,
    /// Number of those findings, also if `linked` is cut short.
    pub linked_count: usize,
    /// IDs of up to 32 supporting events, in commit order.
    #[schema(value_type = Vec<String>)]
    pub evidence: Vec<EventRef>,
    /// Rule-specific details. `widespread` marks an indicator that matches much of the fleet.
    pub detail: BTreeMap<String, String>,
    /// Revision, starting at 1. Incremented by triage and by changes to the rule, severity, sites,
    /// devices or status, but not to `count`, `last_seen`, `evidence` or `detail`.
    pub revision: u64,
    /// Assigned person or team.
    pub assignee: Option<String>,
    /// The name of that person or team; null if the assignee is unknown or disabled.
    pub assignee_name: Option<String>,
    /// Latest triage note.
    pub note: Option<String>,
    /// The latest 256 triage notes, oldest first.
    pub notes: Vec<FindingNote>,
    /// Whether this is only the caller's part of a finding, which it cannot triage.
    pub read_only: bool,
    /// User who last updated the finding; `host` for the node's own host.
    pub updated_by: Option<String>,
    /// Time of the last update by a user.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub updated_at: Option<Time>,
    /// When a person first changed its status.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub acknowledged_at: Option<Time>,
    /// When a person resolved it.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub resolved_at: Option<Time>,
    /// `true_positive`, `benign` or `false_positive`, while it is resolved.
    #[schema(value_type = Option<String>)]
    pub verdict: Option<FindingVerdict>,
    /// The findings of an incident, in the order in which they began.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub timeline: Vec<IncidentStep>,
    /// The medical devices that depend on its hosts, as one sentence for each host.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub at_stake: Vec<String>,
    /// What to do about the acting hosts of an incident.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub advice: Vec<IncidentAdvice>,
    /// Whether its behaviour can be marked as expected.
    pub expectable: bool,
    /// The role, such as `scanner`, that would explain the finding if its source is yours. `/detection/hosts` grants it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub offered_role: Option<HostRole>,
    /// In a list that is filtered by device, that device's part: `affected`, or reached by the source,
    /// and then `answered` or only `reached`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub involvement: Option<Involvement>,
    /// In a list that is filtered by device, and only for a finding that is an alarm for that device.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alarm: Option<Alarm>,
    #[serde(flatten)]
    pub packets: FindingPackets,
}

/// One finding of an incident.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct IncidentStep {
    /// Time at which the behaviour began.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// Time of its latest event.
    #[schema(value_type = String, format = DateTime)]
    pub until: Time,
    /// Finding ID.
    #[schema(value_type = String, example = "fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX")]
    pub finding: FindingId,
    /// Site ID.
    pub site: String,
    /// Detection rule.
    pub rule: String,
    /// Severity of the finding.
    #[schema(value_type = String, example = "low")]
    pub severity: Severity,
    /// Its triage status.
    #[schema(value_type = String, example = "open")]
    pub status: FindingStatus,
    /// Its title.
    pub title: String,
    /// The step in one line, with the kinds and names of its hosts.
    pub summary: String,
    /// The act alone, such as `Rewrote many files`.
    pub action: String,
    /// The evidence in words.
    pub evidence: Option<String>,
    /// The acting host; null for devices that fell silent.
    pub source: Option<FindingHost>,
    /// The host or internet domain that it reached; the gravest one if there are several.
    pub target: Option<FindingHost>,
    /// Number of hosts or addresses that it tried.
    pub target_count: usize,
    /// Transport protocol, such as `tcp`.
    pub transport: Option<String>,
    /// Destination ports.
    pub ports: Vec<u16>,
    /// Application protocol.
    pub protocol: Option<String>,
    /// Counts by name, such as `files_written` or `bytes_sent`.
    pub amounts: BTreeMap<String, u64>,
    /// Whether this is the step that the incident's title names.
    pub gravest: bool,
    /// The medical devices that depend on its target, in words.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dependents: Option<String>,
}

/// One piece of advice about an incident.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct IncidentAdvice {
    /// The acting host that it is about.
    pub host: Option<FindingHost>,
    /// Whether that is a known computer outside the clinical networks, on which no medical device was seen to depend.
    pub disconnect: bool,
    /// The advice in words.
    pub text: String,
}

/// One finding of a campaign or an incident.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct FindingPart {
    /// Finding ID.
    #[schema(value_type = String, example = "fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX")]
    pub id: FindingId,
    /// Its title for people.
    pub display_title: String,
    /// Its severity.
    #[schema(value_type = String, example = "low")]
    pub severity: Severity,
    /// Its triage status.
    #[schema(value_type = String, example = "open")]
    pub status: FindingStatus,
    /// Time at which its behaviour began.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
}

/// A triage note.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct FindingNote {
    /// Position in the thread, from 1.
    pub number: u64,
    /// Time the note was added.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// Author.
    pub by: String,
    /// The note.
    pub text: String,
}

/// What an incident, or a finding from `high` on, means for one of its devices.
#[derive(Clone, Copy, Debug, Deserialize, Serialize, ToSchema)]
pub struct Alarm {
    /// Of a device's open findings, the one with the greatest rank is the gravest.
    pub rank: u8,
    /// Whether the incident advises to disconnect it. This prevails over `/impact`, which counts an intruder's connections.
    pub disconnect: bool,
}

wardmesh_common::closed_set! {
    pub enum HostPart { Acting = "acting", Reached = "reached", Affected = "affected" }
    pub enum Involvement { Affected = "affected", Answered = "answered", Reached = "reached" }
}

impl Involvement {
    /// The words for a device that the finding's source only reached.
    pub const fn reach(self) -> Option<&'static str> {
        match self {
            Self::Affected => None,
            Self::Answered => Some("Reached, and answered"),
            Self::Reached => Some("Reached, and did not answer"),
        }
    }
}
