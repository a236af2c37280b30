//! The members of a finding's `detail` that describe it as a step, and the choice of an incident's gravest step.

use std::cmp::Reverse;

use wardmesh_common::id::DeviceId;
use wardmesh_common::rule::RuleName;

use super::finding_devices::Role;
use super::findings::{Finding, Severity};
use super::incident_title::began;
pub use super::routine::ROUTINE;
use crate::correlate::catalogue::{self, Tactic};
use crate::state::{Feature, State};

/// The words of the act, up to its target: `rewrote many files on`.
pub const ACTION: &str = "action";

/// The start of each member that holds a number, such as `amount.files_written`.
pub const AMOUNT: &str = "amount.";

/// The harm that the act can do to a protected host.
pub const HARM: &str = "harm";

/// The relation of the two hosts, which explains the act in part.
pub const RELATION: &str = "relation";

/// Marks a harmless change.
pub const CHANGE: &str = "change";

/// The ID of the notice that lists a day's changes.
pub const CHANGE_DIGEST: &str = "changes";

/// The ID of the notice at which a new sink gets the pending findings.
pub const PENDING_FINDINGS: &str = "pending-findings";

/// The words of a step, and whether its target follows them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Action<'a> {
    pub words: &'a str,
    pub has_target: bool,
}

impl<'a> Action<'a> {
    /// `None` if the finding is no step of an intrusion.
    pub fn of(finding: &'a Finding) -> Option<Self> {
        match finding.detail.get(ACTION) {
            Some(words) => Some(Self { words, has_target: true }),
            None => {
                let (_, words) = catalogue::find(&finding.rule)?.step?;
                Some(Self { words, has_target: false })
            }
        }
    }
}

/// The severity from which a step is more than a change between related hosts.
fn least_unexplained(step: &Finding) -> Severity {
    if step.detail.contains_key(RELATION) { Severity::High } else { Severity::Medium }
}

impl State {
    /// Whether a finding asks "Did you do this?". Mail and chat get those of a day as one message.
    pub fn is_question(&self, rule: &str, severity: Severity) -> bool {
        self.has(Feature::Paging)
            && severity == Severity::Medium
            && catalogue::find(rule).is_some_and(|rule| rule.asks)
    }

    /// The most severe of an incident's findings, or from apply version 7 on of those that do harm. Ties go to harm, then an attack's goal, a medical target and an earlier start.
    pub fn gravest_step<'a>(
        &self,
        parts: impl IntoIterator<Item = &'a Finding>,
    ) -> Option<&'a Finding> {
        parts.into_iter().max_by_key(|part| {
            let has_source = self.source_of(part).is_some();
            let is_harmful = part.detail.contains_key(HARM);
            let is_medical = self.has_answer_from_medical(part);
            let tactic = catalogue::find(&part.rule).and_then(|rule| rule.tactic());
            let is_goal = matches!(tactic, Some(Tactic::Exfiltration | Tactic::Impact));
            (
                self.has(Feature::Paging) && is_harmful && part.severity > Severity::Low,
                part.severity,
                has_source,
                is_harmful,
                is_goal,
                is_medical,
                Reverse((began(part), part.id)),
            )
        })
    }

    /// Whether a step makes its incident worse: it harms a protected host, changes files, takes data or reaches a medical device.
    pub fn is_harmful_step(&self, step: &Finding) -> bool {
        let is_harmful = match catalogue::find(&step.rule).and_then(|rule| rule.tactic()) {
            None | Some(Tactic::Discovery) => false,
            Some(Tactic::Collection | Tactic::Exfiltration | Tactic::Impact) => true,
            Some(_) => step.detail.contains_key(HARM) || self.has_answer_from_medical(step),
        };
        is_harmful && step.severity >= least_unexplained(step)
    }

    /// The hosts on which a step gave an intruder a session or ran commands.
    pub fn entered_by(&self, step: &Finding) -> Vec<DeviceId> {
        if step.rule != RuleName::RemoteAdministration
            || step.severity < least_unexplained(step)
            || !self.status_of(step).is_pending()
        {
            return Vec::new();
        }
        let reached = self.members_of(step, Role::Reached).into_iter();
        reached.filter(|(_, member)| member.answered).map(|(id, _)| id).collect()
    }

    pub(super) fn has_answer_from_medical(&self, finding: &Finding) -> bool {
        self.member_rows(finding, Role::Reached, DeviceId::default())
            .any(|member| member.answered && self.is_medical(member))
    }
}
