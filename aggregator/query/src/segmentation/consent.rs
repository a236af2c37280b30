//! The risks that an approver must accept in so many words: a short history, open needs, and having no second approver.

use std::collections::BTreeMap;

use wardmesh_domain::documents::{LastSignIn, Person};
use wardmesh_domain::state::resources::credentials::Role;
use wardmesh_domain::state::resources::segmentation::{Revision, Rollout};
use wardmesh_model::segmentation::consent::Risk;
use wardmesh_segmentation::warnings::{Sentence, Warning};

use crate::Error;
use crate::segmentation::policies::refusal;
use crate::view::View;

/// The statements that come with an approval.
#[derive(Default)]
pub struct Consent {
    /// By question.
    pub answers: BTreeMap<String, String>,
    pub accepted: Vec<Risk>,
    pub reason: String,
}

/// Whether a policy or patch was simulated on too few days. A block is not learned from them, and cannot wait.
pub fn has_short_history(policy: &Revision, rollout: &Rollout) -> bool {
    let mut warnings = rollout.simulation.warnings.iter();
    policy.content.target.finding.is_none()
        && warnings.any(|warning| Warning::read(warning) == Sentence::ShortHistory)
}

impl View<'_> {
    /// Whether two people who may approve at a rollout's site have signed in.
    pub fn has_two_approvers(&self, rollout: &Rollout) -> bool {
        let may_approve = |role: &Role| {
            matches!(role, Role::Admin | Role::ClinicalEngineer | Role::NetworkEngineer)
        };
        let mut people = self.access_records::<Person>().filter(|one| {
            !one.value.is_disabled
                && one.value.sees(&rollout.site)
                && one.value.roles.iter().any(may_approve)
                && self.access_record::<LastSignIn>(&one.row.key).is_some()
        });
        people.nth(1).is_some()
    }
}

impl Consent {
    pub(crate) fn accepts(&self, risk: Risk) -> bool {
        self.accepted.contains(&risk)
    }

    /// The needs that neither this approver has mentioned nor an earlier one has settled.
    fn open_needs<'r>(
        &self,
        view: &View<'_>,
        policy: &Revision,
        rollout: &'r Rollout,
    ) -> Vec<&'r str> {
        let recorded = view.need_answers(&policy.name, &rollout.site, policy.number).answers;
        let needs =
            rollout.simulation.warnings.iter().filter_map(|warning| match Warning::read(warning) {
                Sentence::OpenNeed { name, .. } => Some(name),
                _ => None,
            });
        let is_open = |need: &&str| {
            !self.answers.contains_key(*need)
                && recorded.get(*need).is_none_or(|(answer, _)| answer == "open")
        };
        needs.filter(is_open).collect()
    }

    /// Refuses an approval with a risk that it does not accept. Returns the reason for the audit log, which names the others.
    pub(crate) fn check(
        &self,
        view: &View<'_>,
        policy: &Revision,
        rollout: &Rollout,
    ) -> Result<String, Error> {
        let site = &rollout.site;
        if self.accepts(Risk::NoSecondApprover) && view.has_two_approvers(rollout) {
            return Err(refusal(format!(
                "several people can approve at {site}, so nobody approves alone"
            ))
            .hint("Approve without no-second-approver, and ask a colleague."));
        }
        let mut risks = Vec::new();
        if has_short_history(policy, rollout) {
            risks.push((
                Risk::ShortHistory,
                "its history is too short to show rare traffic".to_owned(),
            ));
        }
        let needs = self.open_needs(view, policy, rollout);
        if !needs.is_empty() {
            risks.push((
                Risk::OpenNeeds,
                format!("the rules may block these needs: {}", needs.join(", ")),
            ));
        }
        let names = Vec::from_iter(risks.iter().map(|(risk, _)| risk.as_str())).join(",");
        let unaccepted = risks.iter().filter(|(risk, _)| !self.accepts(*risk));
        let unaccepted = Vec::from_iter(unaccepted.map(|(_, text)| text.as_str()));
        match () {
            () if risks.is_empty() => Ok(self.reason.clone()),
            () if unaccepted.is_empty() => Ok(format!("{} (accepted: {names})", self.reason).trim_start().to_owned()),
            () => Err(refusal(format!("the simulation at {site} leaves a risk to care: {}", unaccepted.join("; ")))
                .hint(format!("Record more traffic or answer each need. To approve all the same, add --accept {names}."))),
        }
    }
}
