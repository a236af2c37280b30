//! The learning period, authorised hosts and the coverage of detection.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
use crate::members::Time;
use crate::sets::{BehaviourState, HostRole};

/// A learning period.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewLearningPeriod {
    /// Site ID. Without it, the period applies to every site that has none of its own.
    pub site: Option<String>,
    /// A duration from `0s` to `365d`, or `null` for the default.
    #[schema(example = "14d")]
    pub period: Option<String>,
    /// Reason for the audit log.
    #[serde(default)]
    pub reason: String,
}

/// A host and its role.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HostAuthorisation {
    /// Site ID. Without it, a private address has the role at its network's home, and a public one at every site.
    pub site: Option<String>,
    /// An IP address, or a prefix no wider than /24 (IPv6: /64).
    #[schema(example = "10.80.0.20")]
    pub address: String,
    /// `administration`, `scanner`, `monitoring`, `proxy`, `dhcp-server`, `dns-server`, `router` or `pump-server`.
    #[schema(example = "scanner")]
    pub role: String,
    /// Reason for the audit log.
    #[serde(default)]
    pub reason: String,
}

/// An authorised host.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = AuthorisedHost)]
pub struct HostView {
    /// Site ID; `null` for every site.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// Prefix in CIDR notation.
    pub address: String,
    /// The job that the host may do.
    #[schema(value_type = String, example = "scanner")]
    pub role: HostRole,
    /// The user or token that authorised it.
    pub by: String,
    /// The reason given.
    pub reason: String,
}

/// Whether one behaviour can be detected at one site.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
pub struct BehaviourCoverage {
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// The behaviour.
    pub behaviour: String,
    /// The rule of its findings; empty for what no rule can see.
    pub rule: String,
    /// Its ATT&CK tactics; empty for incidents.
    pub tactic: String,
    /// `watched`, `learning` or `not_visible`.
    #[schema(value_type = String, example = "watched")]
    pub state: BehaviourState,
    /// Why it is not watched, or where it is.
    pub reason: String,
}

/// The reason for a decision about an expected behaviour.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ExpectationReason {
    /// Reason for the audit log. Marking a behaviour as expected requires one.
    #[serde(default)]
    pub reason: String,
}

/// One source that may do something to one target.
#[derive(Debug, Serialize, ToSchema)]
pub struct ExpectedBehaviour {
    /// ID of the decision, which all targets of one finding share.
    pub id: u64,
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// Detection rule.
    pub rule: String,
    /// Device ID, address or VPN pool; empty for a rule without a source.
    pub source: String,
    /// Name of the source.
    pub source_name: String,
    /// Device ID, address, domain or service; empty for an act on a whole network.
    pub target: String,
    /// Name of the target.
    pub target_name: String,
    /// The user or token that decided.
    pub by: String,
    /// The reason given.
    pub reason: String,
    /// Time of the decision.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
}

/// A link template.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPacketLink {
    /// Site ID.
    pub site: String,
    /// A URL with any of `{community_id}`, `{source}`, `{destination}`, `{port}`, and `{start}` and `{end}`
    /// in Unix seconds. `null` removes the link.
    #[schema(
        example = "https://arkime.example.org/sessions?expression=communityId==%22{community_id}%22&startTime={start}&stopTime={end}"
    )]
    pub template: Option<String>,
    /// Reason for the audit log.
    #[serde(default)]
    pub reason: String,
}
