//! The intents that change a policy or its rollout.

use wardmesh_common::id::SiteId;

use super::revisions::{Draft, Revision};
use super::rollout::{Approve, Confirm, Drift, Rollout, Simulation};
use crate::state::State;
use crate::state::actor::{Actor, Call, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, variants};
use crate::state::storage::table::Entity;
use crate::state::storage::text::clipped;

/// One step in the life of a segmentation policy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PolicyChange {
    pub name: String,
    /// The latest revision as the author knew it; 0 for a new policy.
    pub expected: Option<u64>,
    pub step: Step,
}

record!(PolicyChange { name, expected, step });

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Stores a revision, or removes the policy.
    Save(Option<Box<Draft>>),
    Simulate((SiteId, Box<Simulation>)),
    Approve((SiteId, Approve)),
    Confirm((SiteId, Confirm)),
    /// Ends the deployment and the approval.
    Withdraw(SiteId),
}

variants!(Step { 0 => Save, 1 => Simulate, 2 => Approve, 3 => Confirm, 4 => Withdraw });

impl Step {
    const fn site(&self) -> Option<&SiteId> {
        match self {
            Self::Save(_) => None,
            Self::Simulate((site, _))
            | Self::Approve((site, _))
            | Self::Confirm((site, _))
            | Self::Withdraw(site) => Some(site),
        }
    }

    fn describe(&self) -> String {
        match self {
            Self::Save(Some(draft)) => {
                format!("{}: {} entries", draft.origin, draft.definition.entries.len())
            }
            Self::Save(None) => "removed".to_owned(),
            Self::Simulate((site, run)) => format!(
                "simulated revision {} at {site}: {} of {} flows blocked, {} warnings",
                run.revision,
                run.blocked,
                run.flows,
                run.warnings.len()
            ),
            Self::Approve((site, step)) => format!("approved revision {} at {site}", step.revision),
            Self::Confirm((site, step)) => {
                format!("confirmed revision {} as deployed at {site}", step.revision)
            }
            Self::Withdraw(site) => format!("withdrawn at {site}"),
        }
    }
}

pub(in crate::state) const CHANGE: Handler<PolicyChange> = Handler {
    apply: |state, call, change| {
        state.change_policy(&call.actor, change).unwrap_or_else(Receipt::Refused)
    },
    audit: Some(|change| ("policy", change.name.clone(), change.step.describe())),
    scope: |change| {
        change.step.site().map_or(Scope::Tenant, |site| Scope::Sites(vec![site.clone()]))
    },
};

/// A clinical engineer's approval of the latest revision that needs no second person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SoleApproval {
    pub name: String,
    pub site: SiteId,
    pub revision: u64,
}

record!(SoleApproval { name, site, revision });

pub(in crate::state) const APPROVE_ALONE: Handler<SoleApproval> = Handler {
    apply: State::approve_alone,
    audit: Some(|SoleApproval { name, site, revision }| {
        let detail =
            format!("approved revision {revision} at {site} alone, without a second approver");
        ("policy", name.clone(), detail)
    }),
    scope: |one| Scope::Sites(vec![one.site.clone()]),
};

pub(in crate::state) const DRIFT: Handler<Drift> =
    Handler { apply: State::report_drift, audit: None, scope: |_| Scope::Tenant };

impl State {
    fn change_policy(
        &mut self,
        actor: &Actor<'_>,
        change: &PolicyChange,
    ) -> Result<Receipt, String> {
        let PolicyChange { name, expected, step } = change;
        let latest = self.policy_revisions(actor.tenant, name).pop();
        let revision = latest.as_ref().map_or(0, |latest| latest.number);
        if expected.is_some_and(|expected| expected != revision) {
            return Ok(Receipt::Stale { revision });
        }
        let (by, at) = (clipped(actor.by), self.core.at);
        match (step, latest) {
            (Step::Save(Some(draft)), _) => {
                return Ok(Receipt::Updated { revision: self.save_revision(actor, name, draft)? });
            }
            (Step::Save(None), _) => self.remove_policy(actor.tenant, name)?,
            (_, None) => return Ok(Receipt::NotFound),
            (Step::Simulate((site, simulation)), Some(policy)) => {
                let simulation = Simulation::clone(simulation);
                let known = self.rollout(&policy, site).ok();
                let (approval, deployment) =
                    known.map(|known| (known.approval, known.deployment)).unwrap_or_default();
                let (tenant, name, site) = (actor.tenant.clone(), name.clone(), site.clone());
                self.tables.rollouts.insert(Rollout {
                    tenant,
                    name,
                    site,
                    simulation,
                    approval,
                    deployment,
                });
            }
            (Step::Approve((site, approve)), Some(policy)) => {
                let mut rollout = self.rollout(&policy, site)?;
                rollout.approve(approve, by, at)?;
                self.tables.rollouts.insert(rollout);
            }
            (Step::Confirm((site, confirm)), Some(policy)) => {
                let mut rollout = self.rollout(&policy, site)?;
                rollout.confirm(confirm, by, at)?;
                self.store_deployment(&policy, rollout)?;
            }
            (Step::Withdraw(site), Some(policy)) => {
                let rollout =
                    Rollout { approval: None, deployment: None, ..self.rollout(&policy, site)? };
                self.tables.enforcements.remove([rollout.key()]);
                self.store_deployment(&policy, rollout)?;
            }
        }
        Ok(Receipt::Accepted)
    }

    fn approve_alone(&mut self, call: &mut Call<'_>, approval: &SoleApproval) -> Receipt {
        let SoleApproval { name, site, revision } = approval.clone();
        let key = (call.actor.tenant.clone(), name.clone(), site.clone());
        let step = Step::Approve((site, Approve { revision, is_clinical: true }));
        let change = PolicyChange { name, expected: Some(revision), step };
        let receipt = self.change_policy(&call.actor, &change).unwrap_or_else(Receipt::Refused);
        if matches!(receipt, Receipt::Accepted)
            && let Some(rollout) = self.tables.rollouts.get_mut(&key)
            && let Some(approval) = &mut rollout.approval
        {
            approval.waive_second_approver();
        }
        receipt
    }

    fn report_drift(&mut self, call: &mut Call<'_>, drift: &Drift) -> Receipt {
        let Some(policy) = self.policy_revisions(call.actor.tenant, &drift.name).pop() else {
            return Receipt::NotFound;
        };
        let stored = self.rollout(&policy, &drift.site).and_then(|mut rollout| {
            rollout.note_drift(drift);
            self.store_deployment(&policy, rollout)
        });
        stored.map_or_else(Receipt::Refused, |()| Receipt::Accepted)
    }

    fn rollout(&self, policy: &Revision, site: &SiteId) -> Result<Rollout, String> {
        let known =
            self.tables.rollouts.get(&(policy.tenant.clone(), policy.name.clone(), site.clone()));
        known.cloned().ok_or_else(|| {
            format!(
                "'{}' was not simulated at {site}: run 'wardmesh policies simulate'",
                policy.name
            )
        })
    }

    /// Stores a rollout. For a patch, exactly the protected devices are then mitigated.
    fn store_deployment(&mut self, policy: &Revision, rollout: Rollout) -> Result<(), String> {
        if let Some(advisory) = &policy.content.target.advisory {
            let (tenant, patch) = (&policy.tenant, format!("{} at {}", policy.name, rollout.site));
            match rollout.deployment.as_ref().filter(|one| !one.protected.is_empty()) {
                Some(deployment) => {
                    let actor = Actor { tenant, by: &deployment.by, reason: "" };
                    if let Receipt::Refused(reason) =
                        self.mitigate(&actor, &patch, advisory, deployment.protected.clone())
                    {
                        return Err(reason);
                    }
                }
                None => {
                    self.unmitigate(tenant, &patch, advisory);
                }
            }
        }
        self.tables.rollouts.insert(rollout);
        Ok(())
    }
}
