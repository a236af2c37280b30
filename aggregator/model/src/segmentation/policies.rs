//! A policy and its rollout.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{FindingId, SiteId};
use wardmesh_domain::state::resources::segmentation::Definition;

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::NeedAnswerWords;
use crate::members::Time;
use crate::segmentation::approvals::Approver;
use crate::sets::{PolicyKind, PolicyLevel};

pub mod answers;
pub mod blocked;
pub mod consequences;
pub mod exempt;
pub mod export;
pub mod propose;
pub mod reach;
pub mod respond;
pub mod review;
pub mod revisions;
pub mod rollout;
pub mod set;
pub mod simulate;
pub mod verdict;

/// A segmentation policy, virtual patch or block.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Policy)]
pub struct PolicyView {
    /// Policy name. A patch is named after its advisory.
    pub name: String,
    /// Device class that the policy applies to.
    pub class: Option<String>,
    /// Vendor that the policy applies to.
    pub vendor: Option<String>,
    /// Model that the policy applies to.
    pub model: Option<String>,
    /// The networks that it covers instead, by site.
    pub networks: Vec<CoveredNetworks>,
    /// Summary of the allowed services, without peers, direction, denials and ranges of over 128 ports.
    pub allowed: Vec<AllowedView>,
    /// User who saved this revision.
    pub by: String,
    /// Time this revision was saved.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// Time by which it should be reviewed: 90 days later, or the end of a block.
    #[schema(value_type = String, format = DateTime)]
    pub review_due: Time,
    /// `policy`, `patch` or `block`.
    #[schema(value_type = String, example = "policy")]
    pub kind: PolicyKind,
    /// `contain`, `boundary`, `peers` or `services`; null for a patch or a block.
    #[schema(value_type = Option<String>)]
    pub level: Option<PolicyLevel>,
    /// Revision number.
    pub revision: u64,
    /// Source of this revision, such as `learned`.
    pub origin: String,
    /// Whether violations are raised only at sites that approved the policy.
    pub draft: bool,
    /// Advisory of a patch.
    pub advisory: Option<String>,
    /// Finding of a block.
    #[schema(value_type = Option<String>)]
    pub finding: Option<FindingId>,
    /// End of a block.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub expires: Option<Time>,
    /// Number of devices in a patch or block.
    pub devices: Option<usize>,
    /// Attacks that a patch or block does not stop.
    pub not_covered: Vec<String>,
    /// Gaps in the learned traffic, and MUD rules that were not imported.
    pub warnings: Vec<String>,
    /// Status at each site where the policy was simulated.
    pub sites: Vec<RolloutView>,
    /// Entries and bindings, as in a policy file (docs/reference/segmentation.md). Absent in lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    pub definition: Option<Definition>,
}

/// The networks that a policy covers at one site.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct CoveredNetworks {
    /// Site ID.
    pub site: String,
    /// Their prefixes.
    pub prefixes: Vec<String>,
    /// The addresses and prefixes within them that are left uncovered.
    pub except: Vec<String>,
}

/// An allow rule. A service must match every non-null field.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = AllowedService)]
pub struct AllowedView {
    /// IP protocol number, such as 6 (TCP) or 17 (UDP).
    pub protocol: Option<u8>,
    /// Server port.
    pub port: Option<u16>,
    /// Whether the peer is external.
    pub outside: Option<bool>,
}

/// The status of a policy at one site.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = PolicyRollout)]
pub struct RolloutView {
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// `simulated`, `needs-second-approval`, `approved`, `monitoring`, `deployed`, `drifted`, or `outdated` if
    /// all of that concerns other revisions.
    #[schema(value_type = String, example = "simulated")]
    pub status: RolloutStatus,
    /// Revision that was simulated last.
    pub simulated_revision: u64,
    /// Flows that this simulation evaluated.
    pub simulated_flows: u64,
    /// Flows that it blocked.
    pub simulated_blocked: u64,
    /// Its warnings.
    pub simulated_warnings: Vec<String>,
    /// Whether it had so few days of traffic that an approval must accept that.
    #[serde(default)]
    #[schema(required = true)]
    pub short_history: bool,
    /// The needs that it left open, with the approvers' answers.
    pub needs: Vec<AnsweredNeed>,
    /// Revision that has at least one approver.
    pub approved_revision: Option<u64>,
    /// Its approvers.
    pub approvers: Vec<String>,
    /// The same with their credentials.
    pub approvals: Vec<Approver>,
    /// `a second person` or `a clinical engineer` while the approval waits for one.
    pub missing_approver: Option<String>,
    /// Whether one person approved without the second approver that it needs.
    #[serde(default)]
    #[schema(required = true)]
    pub approved_alone: bool,
    /// Whether so few people can approve at the site that one may do so alone.
    #[serde(default)]
    #[schema(required = true)]
    pub may_approve_alone: bool,
    /// Flows that the approved simulation blocked.
    pub approved_blocked: Option<u64>,
    /// Warnings of the approved simulation.
    pub approved_warnings: Vec<String>,
    /// Revision of the last complete approval, which a blocking export has by default.
    pub exportable_revision: Option<u64>,
    /// The stamp of that export without `network`; null for an approval that is older than stamps.
    pub stamp: Option<String>,
    /// Revision whose monitoring rules a listing showed. They protect nothing.
    pub monitored_revision: Option<u64>,
    /// Revision that is confirmed as deployed.
    pub deployed_revision: Option<u64>,
    /// User who confirmed it.
    pub confirmed_by: Option<String>,
    /// Time of the confirmation.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub confirmed_at: Option<Time>,
    /// Number of devices that the deployed rules still protect.
    pub protected_devices: Option<usize>,
    /// Number of devices whose every present address is in the deployed rules.
    pub covered_devices: Option<u64>,
    /// Number of the others that the policy selects; for a network policy, of the site's other equipment, without servers and viewers.
    pub outside_devices: Option<u64>,
    /// Both in words, such as `212 covered, 1 outside`.
    pub coverage: Option<String>,
    /// The stamp of the deployed rules.
    pub deployed_stamp: Option<String>,
    /// Time of the latest check against the equipment's listing; null if there was none.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub checked_at: Option<Time>,
    /// Whether the rules are recorded as gone.
    pub rules_missing: bool,
    /// Format of the deployed rules, if the confirmation named it.
    pub deployed_format: Option<String>,
    /// Reasons that a deployed patch does not mitigate its exposures.
    pub not_mitigated: Vec<String>,
}

/// A need that a simulation left open.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct AnsweredNeed {
    /// Its name, such as `alarms`.
    pub need: String,
    /// The question, with the hosts that serve it for others.
    pub question: String,
    /// The answer; `open` without one.
    #[schema(value_type = NeedAnswerWords, inline)]
    pub answer: String,
    /// Who gave it.
    pub answered_by: Option<String>,
}

wardmesh_common::closed_set! {
    pub enum RolloutStatus {
        Simulated = "simulated",
        NeedsSecondApproval = "needs-second-approval",
        Approved = "approved",
        Monitoring = "monitoring",
        Deployed = "deployed",
        Drifted = "drifted",
        Outdated = "outdated",
    }
}
