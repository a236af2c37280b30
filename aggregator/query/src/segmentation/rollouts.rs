//! A revision's approval at each site: recording it, finding the one that may be enforced, and withdrawing it.

use std::borrow::Cow;
use std::sync::Arc;

use wardmesh_common::id::SiteId;
use wardmesh_domain::documents::{
    CorrectedExport, EarlierApproval, Kind, NeedAnswers, RuleCheck, RuleCoverage, RuleMonitoring,
};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::credentials::Role;
use wardmesh_domain::state::resources::documents::{BODY_BYTES_MAX, Change};
use wardmesh_domain::state::resources::segmentation::{
    Approval, Approve, Resolution, Revision, Rollout, SoleApproval, Step,
};
use wardmesh_model::segmentation::consent::Risk;
use wardmesh_segmentation::networks::covers_nothing;
use wardmesh_segmentation::resolve::{refreshed, unbound};
use wardmesh_segmentation::site::Site;

use crate::consistency::WAIT_DEFAULT;
use crate::propose::{decided, reason};
use crate::requester::Requester;
use crate::segmentation::consent::Consent;
use crate::segmentation::policies::refusal;
use crate::{Error, QueryApi};

#[cfg(test)]
mod tests;

/// An approval that lets a revision block traffic at a site.
pub struct Enforceable {
    pub policy: Arc<Revision>,
    /// With the addresses that are still current.
    pub approval: Approval,
    /// The addresses as they were approved.
    pub frozen: Resolution,
    /// A later approval waits for its second person.
    pub(crate) is_superseded: bool,
}

/// The sites of an approval: the wanted one, or all where the revision was simulated on traffic. Each has a device.
fn sites_to_approve(
    mut rollouts: Vec<Arc<Rollout>>,
    revision: u64,
    wanted: Option<SiteId>,
) -> Result<Vec<SiteId>, Error> {
    rollouts.retain(|one| one.simulation.revision == revision && one.simulation.flows > 0);
    let mut sites = match wanted {
        Some(site) => vec![site],
        None if rollouts.is_empty() => {
            return Err(refusal(format!(
                "revision {revision} was not simulated on any traffic: run 'wardmesh policies simulate'"
            )));
        }
        None => rollouts.iter().map(|one| one.site.clone()).collect(),
    };
    let is_empty = |site: &SiteId| {
        rollouts.iter().any(|one| one.site == *site && covers_nothing(&one.simulation.resolution))
    };
    sites.retain(|site| !is_empty(site));
    if sites.is_empty() {
        return Err(refusal(format!(
            "revision {revision} covers no device: each one is exempt or has no current address, as the simulation's warnings say"
        )));
    }
    Ok(sites)
}

/// The failure of an approval that is already recorded at some sites.
fn after_approvals(error: Error, approved: &[&str]) -> Error {
    if approved.is_empty() {
        return error;
    }
    let detail = format!(
        "Your approval was recorded at {}. Then the request failed: {}",
        approved.join(", "),
        error.detail
    );
    Error { detail, ..error }
        .hint("Approve again to finish. Repeating an approval changes nothing.")
}

impl QueryApi {
    /// The approval of a revision at a site, or by default the last complete one.
    pub async fn enforceable(
        &self,
        asked: &Requester,
        name: &str,
        revision: Option<u64>,
        site: &Site,
    ) -> Result<Enforceable, Error> {
        let id = &site.id;
        let packs = self.packs(asked).await?;
        let rollout = self.view(asked).rollout(name, id);
        let latest = rollout.as_ref().and_then(|one| one.approval.as_ref());
        let standing =
            rollout.as_ref().and_then(|one| self.view(asked).standing_approval(name, one));
        let mut approvals = standing.into_iter().chain(latest.map(Cow::Borrowed));
        let approval =
            approvals.find(|one| revision.is_none_or(|own| own == one.simulation.revision));
        let policy = self.policy(
            asked,
            name,
            approval.as_ref().map(|one| one.simulation.revision).or(revision),
        )?;
        let number = policy.number;
        let is_superseded = matches!(approval, Some(Cow::Owned(_)));
        let Some(mut approval) = approval.map(Cow::into_owned) else {
            return Err(refusal(format!(
                "revision {number} is not approved at {id}: run 'wardmesh policies simulate', then 'wardmesh policies approve'"
            )));
        };
        let frozen = approval.simulation.resolution.clone();
        let simulation = &mut approval.simulation;
        if let Some(missing) = unbound(&policy.content.definition, &simulation.resolution, site) {
            return Err(refusal(missing));
        }
        simulation.warnings = self.view(asked).answered_warnings(&policy.name, id, simulation);
        simulation.resolution = refreshed(simulation.resolution.clone(), site);
        if self.view(asked).implies_igmp() {
            simulation.resolution.record_igmp();
        }
        simulation.life_support |= site
            .has_life_support(&packs.knowledge, simulation.resolution.devices.values().copied());
        if let Some(missing) = approval.missing_approver() {
            return Err(refusal(format!(
                "revision {number} affects life-support devices at {id}, so {missing} must approve it too"
            )));
        }
        Ok(Enforceable { policy, approval, frozen, is_superseded })
    }

    /// Approves a revision at one site, or wherever it was simulated on traffic. Returns the last approval's log index.
    ///
    /// Every site is checked before the first commit. If a commit then fails, the error names the approved sites.
    pub async fn approve_policy(
        &self,
        asked: &Requester,
        policy: &Revision,
        site: Option<SiteId>,
        consent: &Consent,
    ) -> Result<u64, Error> {
        let caller = &asked.principal;
        let revision = policy.number;
        let latest = self.policy(asked, &policy.name, None)?.number;
        if latest != revision {
            return Err(refusal(format!(
                "revision {latest} has replaced revision {revision}: review and simulate that one, then approve it"
            )));
        }
        let sites = sites_to_approve(self.view(asked).rollouts(&policy.name), revision, site)?;
        let is_clinical =
            caller.roles.iter().any(|role| matches!(role, Role::ClinicalEngineer | Role::Admin));
        let is_alone = consent.accepts(Risk::NoSecondApprover);
        if is_alone && !is_clinical {
            return Err(refusal("only a clinical engineer or an administrator can approve alone"));
        }
        let mut reasons = Vec::new();
        for site in &sites {
            // Only the refusal matters here. The commits below read the records again.
            self.approver_changes(caller, &policy.name, revision, site)?;
            let view = self.view(asked);
            let rollout = view.rollout(&policy.name, site);
            // `apply` refuses a site without a simulation of this revision on traffic.
            let simulated = rollout
                .filter(|one| one.simulation.revision == revision && one.simulation.flows > 0);
            let why = simulated.map(|one| consent.check(&view, policy, &one)).transpose()?;
            reasons.push(reason(why.as_ref().unwrap_or(&consent.reason), false)?);
        }
        let mut approved = Vec::new();
        let mut index = 0;
        let commits = async {
            for (site, why) in sites.iter().zip(reasons) {
                self.keep_approval(asked, &policy.name, site).await?;
                self.record_approver(caller, &policy.name, revision, site).await?;
                index = if is_alone {
                    self.approve_alone(asked, policy, site, why).await?
                } else {
                    let step = Step::Approve((site.clone(), Approve { revision, is_clinical }));
                    self.change_policy(asked, (&policy.name, Some(revision)), step, &why).await?
                };
                approved.push(site.as_str());
                self.record_answers(asked, policy, site, &consent.answers).await?;
            }
            Ok(())
        };
        commits.await.map_err(|error| after_approvals(error, &approved))?;
        Ok(index)
    }

    async fn approve_alone(
        &self,
        asked: &Requester,
        policy: &Revision,
        site: &SiteId,
        why: String,
    ) -> Result<u64, Error> {
        let approval =
            SoleApproval { name: policy.name.clone(), site: site.clone(), revision: policy.number };
        let (receipt, index) = self.decide(asked, why, Intent::ApproveAlone(approval)).await?;
        decided(receipt, "policy", &policy.name)?;
        self.applied_here(index, WAIT_DEFAULT).await.map(|()| index)
    }

    /// Stores the complete approval that a first signature is about to replace, or removes one that was withdrawn.
    async fn keep_approval(
        &self,
        asked: &Requester,
        name: &str,
        site: &SiteId,
    ) -> Result<(), Error> {
        let Some(rollout) = self.view(asked).rollout(name, site) else { return Ok(()) };
        let key = NeedAnswers::key(name, site);
        let copy = match &rollout.approval {
            Some(approval) if !approval.is_complete() || !rollout.simulation.life_support => {
                return Ok(());
            }
            Some(approval) => Some(Change::put(
                &key,
                vec![site.clone()],
                &EarlierApproval::from(approval.clone()),
            )),
            None => None,
        };
        let fits = |change: &Change| {
            change.content.as_ref().is_some_and(|one| one.body.len() <= BODY_BYTES_MAX)
        };
        match copy.filter(|change| self.has_people() && fits(change)) {
            Some(change) => self.record_document(&asked.principal.tenant, change).await.map(drop),
            None => self.forget::<EarlierApproval>(asked, &key).await,
        }
    }

    pub(crate) async fn forget<K: Kind>(&self, asked: &Requester, key: &str) -> Result<(), Error> {
        if self.backend.state().document(&asked.principal.tenant, K::NAME, key).is_none() {
            return Ok(());
        }
        self.record_document(&asked.principal.tenant, Change::delete::<K>(key)).await.map(drop)
    }

    /// Ends a site's approvals and its deployment. Returns the log index.
    pub async fn withdraw_policy(
        &self,
        asked: &Requester,
        name: &str,
        site: SiteId,
        why: &str,
    ) -> Result<u64, Error> {
        let index =
            self.change_policy(asked, (name, None), Step::Withdraw(site.clone()), why).await?;
        self.forget_rollout(asked, &NeedAnswers::key(name, &site)).await.map(|()| index)
    }

    async fn forget_rollout(&self, asked: &Requester, key: &str) -> Result<(), Error> {
        self.forget::<EarlierApproval>(asked, key).await?;
        self.forget::<RuleCheck>(asked, key).await?;
        self.forget::<RuleMonitoring>(asked, key).await?;
        self.forget::<CorrectedExport>(asked, key).await?;
        self.forget::<RuleCoverage>(asked, key).await
    }

    /// Removes the documents of a deleted policy.
    pub async fn forget_policy(&self, asked: &Requester, name: &str) -> Result<(), Error> {
        let keys =
            Vec::from_iter(self.view(asked).sites().map(|site| NeedAnswers::key(name, &site.id)));
        for key in keys {
            self.forget::<NeedAnswers>(asked, &key).await?;
            self.forget_rollout(asked, &key).await?;
        }
        Ok(())
    }
}
