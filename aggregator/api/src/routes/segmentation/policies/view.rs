//! A policy in JSON.

use std::collections::BTreeSet;

use wardmesh_domain::documents::RuleCoverage;
use wardmesh_domain::mud::Allowed;
use wardmesh_domain::state::resources::segmentation::{
    Approval, Definition, Draft, Family, Peer, Revision, Rollout, Verdict,
};
use wardmesh_segmentation::level::Level;
use wardmesh_segmentation::networks::Bound;
use wardmesh_segmentation::rulesets::review_due;
use wardmesh_segmentation::stamp;
use wardmesh_segmentation::warnings::{Sentence, Warning};

use crate::http::choices::NeedAnswerWords;
use crate::query::segmentation::approvals::Approver;
use crate::query::segmentation::consent::has_short_history;
use crate::routes::prelude::*;

/// The longest port range that `allowed` lists port by port.
const LISTED_PORTS_MAX: u16 = 128;

/// A segmentation policy, virtual patch or block.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Policy)]
pub(super) struct PolicyView {
    /// Policy name. A patch is named after its advisory.
    name: String,
    /// Device class that the policy applies to.
    class: Option<String>,
    /// Vendor that the policy applies to.
    vendor: Option<String>,
    /// Model that the policy applies to.
    model: Option<String>,
    /// The networks that it covers instead, by site.
    networks: Vec<CoveredNetworks>,
    /// Summary of the allowed services, without peers, direction, denials and ranges of over 128 ports.
    allowed: Vec<AllowedView>,
    /// User who saved this revision.
    by: String,
    /// Time this revision was saved.
    at: String,
    /// Time by which it should be reviewed: 90 days later, or the end of a block.
    review_due: String,
    /// `policy`, `patch` or `block`.
    kind: &'static str,
    /// `contain`, `boundary`, `peers` or `services`; null for a patch or a block.
    level: Option<&'static str>,
    /// Revision number.
    revision: u64,
    /// Source of this revision, such as `learned`.
    origin: String,
    /// Whether violations are raised only at sites that approved the policy.
    draft: bool,
    /// Advisory of a patch.
    advisory: Option<String>,
    /// Finding of a block.
    finding: Option<String>,
    /// End of a block.
    expires: Option<String>,
    /// Number of devices in a patch or block.
    devices: Option<usize>,
    /// Attacks that a patch or block does not stop.
    not_covered: Vec<String>,
    /// Gaps in the learned traffic, and MUD rules that were not imported.
    pub(super) warnings: Vec<String>,
    /// Status at each site where the policy was simulated.
    pub(super) sites: Vec<RolloutView>,
    /// Entries and bindings, as in a policy file (docs/reference/segmentation.md). Absent in lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    definition: Option<Definition>,
}

/// The networks that a policy covers at one site.
#[derive(Debug, Serialize, ToSchema)]
struct CoveredNetworks {
    /// Site ID.
    site: String,
    /// Their prefixes.
    prefixes: Vec<String>,
    /// The addresses and prefixes within them that are left uncovered.
    except: Vec<String>,
}

impl CoveredNetworks {
    fn all(definition: &Definition) -> Vec<Self> {
        let each = definition.bindings.keys().map(|site| {
            let bound = Bound::of(definition, site);
            Self {
                site: site.clone(),
                prefixes: bound.networks.iter().map(ToString::to_string).collect(),
                except: bound.exceptions.iter().map(ToString::to_string).collect(),
            }
        });
        each.filter(|one| !one.prefixes.is_empty()).collect()
    }
}

/// An allow rule. A service must match every non-null field.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AllowedService)]
struct AllowedView {
    /// IP protocol number, such as 6 (TCP) or 17 (UDP).
    protocol: Option<u8>,
    /// Server port.
    port: Option<u16>,
    /// Whether the peer is external.
    outside: Option<bool>,
}

/// The status of a policy at one site.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PolicyRollout)]
pub(super) struct RolloutView {
    /// Site ID.
    pub(super) site: String,
    /// `simulated`, `needs-second-approval`, `approved`, `monitoring`, `deployed`, `drifted`, or `outdated` if
    /// all of that concerns other revisions.
    status: &'static str,
    /// Revision that was simulated last.
    simulated_revision: u64,
    /// Flows that this simulation evaluated.
    simulated_flows: u64,
    /// Flows that it blocked.
    simulated_blocked: u64,
    /// Its warnings.
    simulated_warnings: Vec<String>,
    /// Whether it had so few days of traffic that an approval must accept that.
    short_history: bool,
    /// The needs that it left open, with the approvers' answers.
    needs: Vec<AnsweredNeed>,
    /// Revision that has at least one approver.
    approved_revision: Option<u64>,
    /// Its approvers.
    approvers: Vec<String>,
    /// The same with their credentials.
    approvals: Vec<Approver>,
    /// `a second person` or `a clinical engineer` while the approval waits for one.
    missing_approver: Option<&'static str>,
    /// Whether one person approved without the second approver that it needs.
    approved_alone: bool,
    /// Whether so few people can approve at the site that one may do so alone.
    may_approve_alone: bool,
    /// Flows that the approved simulation blocked.
    approved_blocked: Option<u64>,
    /// Warnings of the approved simulation.
    approved_warnings: Vec<String>,
    /// Revision of the last complete approval, which a blocking export has by default.
    exportable_revision: Option<u64>,
    /// The stamp of that export without `network`; null for an approval that is older than stamps.
    stamp: Option<String>,
    /// Revision whose monitoring rules a listing showed. They protect nothing.
    monitored_revision: Option<u64>,
    /// Revision that is confirmed as deployed.
    deployed_revision: Option<u64>,
    /// User who confirmed it.
    confirmed_by: Option<String>,
    /// Time of the confirmation.
    confirmed_at: Option<String>,
    /// Number of devices that the deployed rules still protect.
    protected_devices: Option<usize>,
    /// Number of devices whose every present address is in the deployed rules.
    covered_devices: Option<u64>,
    /// Number of the others that the policy selects; for a network policy, of the site's other equipment, without servers and viewers.
    outside_devices: Option<u64>,
    /// Both in words, such as `212 covered, 1 outside`.
    coverage: Option<String>,
    /// The stamp of the deployed rules.
    deployed_stamp: Option<String>,
    /// Time of the latest check against the equipment's listing; null if there was none.
    checked_at: Option<String>,
    /// Whether the rules are recorded as gone.
    rules_missing: bool,
    /// Format of the deployed rules, if the confirmation named it.
    deployed_format: Option<String>,
    /// Reasons that a deployed patch does not mitigate its exposures.
    pub(super) not_mitigated: Vec<String>,
}

/// A need that a simulation left open.
#[derive(Debug, Serialize, ToSchema)]
struct AnsweredNeed {
    /// Its name, such as `alarms`.
    need: String,
    /// The question, with the hosts that serve it for others.
    question: String,
    /// The answer; `open` without one.
    #[schema(value_type = NeedAnswerWords, inline)]
    answer: String,
    /// Who gave it.
    answered_by: Option<String>,
}

impl AnsweredNeed {
    fn all(state: &View<'_>, name: &str, rollout: &Rollout) -> Vec<Self> {
        let mut answers =
            state.need_answers(name, &rollout.site, rollout.simulation.revision).answers;
        let all = rollout.simulation.warnings.iter().filter_map(|warning| {
            let Sentence::OpenNeed { name, question } = Warning::read(warning) else { return None };
            let (answer, answered_by) = answers.remove(name).unzip();
            Some(Self {
                need: name.to_owned(),
                question: question.to_owned(),
                answer: answer.unwrap_or_else(|| "open".to_owned()),
                answered_by,
            })
        });
        all.collect()
    }
}

fn describe(RuleCoverage { covered, outside, protected, .. }: &RuleCoverage) -> String {
    match protected {
        Some(_) => format!("{covered} covered, {outside} outside"),
        None => format!("{covered} of {} covered", covered + outside),
    }
}

impl RolloutView {
    fn of(state: &View<'_>, rollout: &Rollout, policy: &Revision) -> Self {
        let (name, revision) = (&policy.name, policy.number);
        let enforcement = state.enforcement(rollout);
        let (approval, deployment) = (rollout.approval.as_ref(), rollout.deployment.as_ref());
        let check = state.rule_check(name, rollout);
        let rules_missing = check.as_ref().is_some_and(|one| one.is_missing);
        let coverage = state.rule_coverage(name, rollout);
        let standing = state.standing_approval(name, rollout);
        let stamp = standing.as_ref().and_then(|approval| {
            let revisions = state.policy_revisions(name);
            let approved =
                revisions.iter().find(|one| one.number == approval.simulation.revision)?;
            stamp::of(approved, &rollout.site, &approval.simulation.resolution, &[])
        });
        let monitored_revision = state.rule_monitoring(name, rollout).map(|one| one.revision);
        let is_blocking = deployment.is_some() && !rules_missing;
        let status = match (deployment, rollout.approval_of(revision)) {
            (_, Some(approval)) if !approval.is_complete() => "needs-second-approval",
            _ if monitored_revision == Some(revision) && !is_blocking => "monitoring",
            (Some(deployed), _) if deployed.drifted || rules_missing => "drifted",
            (Some(deployed), _) if deployed.revision == revision => "deployed",
            (_, Some(_)) => "approved",
            _ if rollout.simulation.revision == revision => "simulated",
            _ => "outdated",
        };
        Self {
            site: rollout.site.to_string(),
            status,
            simulated_revision: rollout.simulation.revision,
            simulated_flows: rollout.simulation.flows,
            simulated_blocked: rollout.simulation.blocked,
            simulated_warnings: rollout.simulation.warnings.clone(),
            short_history: has_short_history(policy, rollout),
            needs: AnsweredNeed::all(state, name, rollout),
            approved_revision: approval.map(|one| one.simulation.revision),
            approvers: approval.iter().flat_map(|one| one.approvers.keys().cloned()).collect(),
            approvals: Approver::all(state, name, rollout),
            missing_approver: approval.and_then(Approval::missing_approver),
            approved_alone: approval.is_some_and(Approval::is_by_one_person),
            may_approve_alone: rollout.simulation.life_support && !state.has_two_approvers(rollout),
            approved_blocked: approval.map(|one| one.simulation.blocked),
            approved_warnings: approval
                .map(|one| state.answered_warnings(name, &rollout.site, &one.simulation))
                .unwrap_or_default(),
            exportable_revision: standing.map(|one| one.simulation.revision),
            stamp,
            monitored_revision,
            deployed_revision: deployment.map(|one| one.revision),
            confirmed_by: deployment.map(|one| one.by.clone()),
            confirmed_at: deployment.map(|one| time(one.at)),
            protected_devices: state.protected(name, rollout).map(|devices| devices.len()),
            covered_devices: coverage.as_ref().map(|one| one.covered),
            outside_devices: coverage.as_ref().map(|one| one.outside),
            coverage: coverage.as_ref().map(describe),
            checked_at: time_of(check.as_ref().and_then(|one| one.checked_at)),
            deployed_stamp: check.map(|one| one.stamp).filter(|stamp| !stamp.is_empty()),
            rules_missing,
            deployed_format: enforcement.and_then(|one| one.format.clone()),
            not_mitigated: enforcement.map(|one| one.not_mitigated.clone()).unwrap_or_default(),
        }
    }
}

/// The allowing entries in the coarser form of apply version 1.
fn services(state: &View<'_>, definition: &Definition) -> Vec<Allowed> {
    let mut all = BTreeSet::new();
    for entry in definition.entries.iter().filter(|entry| entry.action == Verdict::Allow) {
        let outside = match &entry.peer {
            Peer::Any => None,
            Peer::Network(prefix) => {
                (prefix.0.prefix_len() > 0).then(|| state.is_external(prefix.0.addr()))
            }
            Peer::External | Peer::Name(_) => Some(true),
            Peer::Internal | Peer::SameVendor | Peer::Role(_) => Some(false),
        };
        let allowed = |port| Allowed {
            protocol: entry.protocol.map(|one| one.number(Family::V4)),
            port,
            outside,
        };
        match entry.ports.filter(|ports| ports.last - ports.first < LISTED_PORTS_MAX) {
            Some(ports) => all.extend((ports.first..=ports.last).map(Some).map(allowed)),
            None => all.extend([allowed(None)]),
        }
    }
    all.into_iter().collect()
}

impl PolicyView {
    pub(super) fn whole(state: &View<'_>, policy: &Revision) -> Self {
        Self { definition: Some(policy.content.definition.clone()), ..Self::summary(state, policy) }
    }

    pub(super) fn summary(state: &View<'_>, policy: &Revision) -> Self {
        let Draft { definition, target, origin, warnings } = &policy.content;
        let allowed = state
            .v1_policy(&policy.name)
            .map_or_else(|| services(state, definition), |set| set.policy.allowed.clone());
        Self {
            name: policy.name.clone(),
            class: definition.class.clone(),
            vendor: definition.vendor.clone(),
            model: definition.model.clone(),
            networks: CoveredNetworks::all(definition),
            allowed: allowed
                .into_iter()
                .map(|Allowed { protocol, port, outside }| AllowedView { protocol, port, outside })
                .collect(),
            by: policy.by.clone(),
            at: time(policy.at),
            review_due: time(review_due(policy)),
            kind: target.kind(),
            level: target.is_policy().then(|| Level::of(definition).as_str()),
            revision: policy.number,
            origin: origin.clone(),
            draft: definition.draft,
            advisory: target.advisory.clone(),
            finding: target.finding.map(|id| id.to_string()),
            expires: time_of(target.expires),
            devices: (!target.is_policy()).then(|| target.devices.values().map(Vec::len).sum()),
            not_covered: target.not_covered.clone(),
            warnings: warnings.clone(),
            sites: state
                .rollouts(&policy.name)
                .iter()
                .map(|one| RolloutView::of(state, one, policy))
                .collect(),
            definition: None,
        }
    }
}
