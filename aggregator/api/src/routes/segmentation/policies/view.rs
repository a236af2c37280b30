//! A policy in JSON.

use std::collections::BTreeSet;

use wardmesh_domain::documents::RuleCoverage;
use wardmesh_domain::mud::Allowed;
use wardmesh_domain::state::resources::segmentation::{
    Approval, Definition, Draft, Family, Peer, Revision, Rollout, Verdict,
};
use wardmesh_model::segmentation::policies::{
    AllowedView, AnsweredNeed, CoveredNetworks, PolicyView, RolloutStatus, RolloutView,
};
use wardmesh_query::segmentation::approvals::approvers_of;
use wardmesh_segmentation::level::Level;
use wardmesh_segmentation::networks::Bound;
use wardmesh_segmentation::rulesets::review_due;
use wardmesh_segmentation::stamp;
use wardmesh_segmentation::warnings::{Sentence, Warning};

use crate::query::segmentation::consent::has_short_history;
use crate::routes::prelude::*;

/// The longest port range that `allowed` lists port by port.
const LISTED_PORTS_MAX: u16 = 128;

fn covered_networks_of(definition: &Definition) -> Vec<CoveredNetworks> {
    let each = definition.bindings.keys().map(|site| {
        let bound = Bound::of(definition, site);
        CoveredNetworks {
            site: site.clone(),
            prefixes: bound.networks.iter().map(ToString::to_string).collect(),
            except: bound.exceptions.iter().map(ToString::to_string).collect(),
        }
    });
    each.filter(|one| !one.prefixes.is_empty()).collect()
}

fn answered_needs(state: &View<'_>, name: &str, rollout: &Rollout) -> Vec<AnsweredNeed> {
    let mut answers = state.need_answers(name, &rollout.site, rollout.simulation.revision).answers;
    let all = rollout.simulation.warnings.iter().filter_map(|warning| {
        let Sentence::OpenNeed { name, question } = Warning::read(warning) else { return None };
        let (answer, answered_by) = answers.remove(name).unzip();
        Some(AnsweredNeed {
            need: name.to_owned(),
            question: question.to_owned(),
            answer: answer.unwrap_or_else(|| "open".to_owned()),
            answered_by,
        })
    });
    all.collect()
}

fn describe(RuleCoverage { covered, outside, protected, .. }: &RuleCoverage) -> String {
    match protected {
        Some(_) => format!("{covered} covered, {outside} outside"),
        None => format!("{covered} of {} covered", covered + outside),
    }
}

fn rollout_view(state: &View<'_>, rollout: &Rollout, policy: &Revision) -> RolloutView {
    let (name, revision) = (&policy.name, policy.number);
    let enforcement = state.enforcement(rollout);
    let (approval, deployment) = (rollout.approval.as_ref(), rollout.deployment.as_ref());
    let check = state.rule_check(name, rollout);
    let rules_missing = check.as_ref().is_some_and(|one| one.is_missing);
    let coverage = state.rule_coverage(name, rollout);
    let standing = state.standing_approval(name, rollout);
    let stamp = standing.as_ref().and_then(|approval| {
        let revisions = state.policy_revisions(name);
        let approved = revisions.iter().find(|one| one.number == approval.simulation.revision)?;
        stamp::of(approved, &rollout.site, &approval.simulation.resolution, &[])
    });
    let monitored_revision = state.rule_monitoring(name, rollout).map(|one| one.revision);
    let is_blocking = deployment.is_some() && !rules_missing;
    let status = match (deployment, rollout.approval_of(revision)) {
        (_, Some(approval)) if !approval.is_complete() => RolloutStatus::NeedsSecondApproval,
        _ if monitored_revision == Some(revision) && !is_blocking => RolloutStatus::Monitoring,
        (Some(deployed), _) if deployed.drifted || rules_missing => RolloutStatus::Drifted,
        (Some(deployed), _) if deployed.revision == revision => RolloutStatus::Deployed,
        (_, Some(_)) => RolloutStatus::Approved,
        _ if rollout.simulation.revision == revision => RolloutStatus::Simulated,
        _ => RolloutStatus::Outdated,
    };
    RolloutView {
        site: rollout.site.clone(),
        status,
        simulated_revision: rollout.simulation.revision,
        simulated_flows: rollout.simulation.flows,
        simulated_blocked: rollout.simulation.blocked,
        simulated_warnings: rollout.simulation.warnings.clone(),
        short_history: has_short_history(policy, rollout),
        needs: answered_needs(state, name, rollout),
        approved_revision: approval.map(|one| one.simulation.revision),
        approvers: approval.iter().flat_map(|one| one.approvers.keys().cloned()).collect(),
        approvals: approvers_of(state, name, rollout),
        missing_approver: approval.and_then(Approval::missing_approver).map(str::to_owned),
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

pub(super) fn whole_policy(state: &View<'_>, policy: &Revision) -> PolicyView {
    PolicyView {
        definition: Some(policy.content.definition.clone()),
        ..summary_policy(state, policy)
    }
}

pub(super) fn summary_policy(state: &View<'_>, policy: &Revision) -> PolicyView {
    let Draft { definition, target, origin, warnings } = &policy.content;
    let allowed = state
        .v1_policy(&policy.name)
        .map_or_else(|| services(state, definition), |set| set.policy.allowed.clone());
    PolicyView {
        name: policy.name.clone(),
        class: definition.class.clone(),
        vendor: definition.vendor.clone(),
        model: definition.model.clone(),
        networks: covered_networks_of(definition),
        allowed: allowed
            .into_iter()
            .map(|Allowed { protocol, port, outside }| AllowedView { protocol, port, outside })
            .collect(),
        by: policy.by.clone(),
        at: time(policy.at),
        review_due: time(review_due(policy)),
        kind: target.kind(),
        level: target.is_policy().then(|| Level::of(definition)),
        revision: policy.number,
        origin: origin.clone(),
        draft: definition.draft,
        advisory: target.advisory.clone(),
        finding: target.finding,
        expires: time_of(target.expires),
        devices: (!target.is_policy()).then(|| target.devices.values().map(Vec::len).sum()),
        not_covered: target.not_covered.clone(),
        warnings: warnings.clone(),
        sites: state
            .rollouts(&policy.name)
            .iter()
            .map(|one| rollout_view(state, one, policy))
            .collect(),
        definition: None,
    }
}
