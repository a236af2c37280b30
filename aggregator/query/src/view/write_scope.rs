//! Decides whether a command stays within the caller's scope.

use std::collections::BTreeSet;

use ipnet::IpNet;
use wardmesh_common::id::SiteId;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::{Feature, Scope};

use super::View;
use crate::Error;
use crate::propose::refused;

fn upgrade_needed(refusal: Receipt) -> Error {
    Error { needs_upgrade: true, ..refused(refusal) }
}

impl View<'_> {
    /// What a command comes to that is about something out of reach or needs a cluster upgrade; `None` where it may be proposed. Where nothing is
    /// said of a command here, it is for who may see all sites.
    pub(crate) fn out_of_reach(&self, action: &Action) -> Option<Receipt> {
        let sees = match action {
            Action::Enrol(enrol) if !self.principal.sees(&enrol.site) => {
                return Some(enrol.without_site());
            }
            Action::Decide(Decision { intent: Intent::Invite(invite), .. })
                if !self.principal.sees(&invite.site) =>
            {
                return Some(invite.without_site());
            }
            Action::Enrol(enrol) => enrol.tenant == *self.tenant(),
            Action::Revoke(sensor) => self.sensor(*sensor).is_some(),
            Action::UpdateFinding(update) => {
                update.tenant == *self.tenant() && self.owns_finding(update.finding)
            }
            Action::Decide(decision) => self.reaches(decision),
            _ => self.principal.sites.is_none(),
        };
        (!sees).then_some(Receipt::NotFound)
    }

    /// Fails if the cluster's apply version lacks an action.
    pub(crate) fn check_version(&self, action: &Action) -> Result<(), Error> {
        self.state.needs_upgrade(action).map(upgrade_needed).map_or(Ok(()), Err)
    }

    /// The refusal of an intent that the cluster's apply version lacks.
    pub fn needs_upgrade(&self, intent: Intent) -> Option<Error> {
        self.check_version(&intent.into_action(self.tenant().clone())).err()
    }

    /// The refusal of a feature that the cluster's apply version lacks.
    pub fn needs_feature(&self, feature: Feature) -> Option<Error> {
        self.state.needs_feature(feature).map(upgrade_needed)
    }

    /// The sites at which a role for a private prefix could be meant. A home out of reach is replaced by the named site.
    pub fn prefix_homes(&self, site: Option<&SiteId>, prefix: IpNet) -> BTreeSet<SiteId> {
        let homes = self.state.prefix_homes(self.tenant(), site, prefix).into_iter();
        homes
            .filter_map(|home| if self.principal.sees(&home) { Some(home) } else { site.cloned() })
            .collect()
    }

    fn reaches(&self, decision: &Decision) -> bool {
        let intent = &decision.intent;
        // Who runs the cluster lets others in, also into their own tenants.
        let is_credential = matches!(intent, Intent::Grant(_) | Intent::Rescind(_));
        let may_elsewhere = is_credential && self.principal.runs_the_cluster();
        if decision.tenant != *self.tenant() && !may_elsewhere {
            return false;
        }
        match intent {
            Intent::Suppress(what) => {
                self.principal.sites.is_none()
                    || what.scope.site.as_ref().is_some_and(|site| self.sees_site(site))
            }
            Intent::Lift(number) => self.suppressions().any(|one| one.number == *number),
            Intent::Rescind(id) => self.credentials().any(|one| one.grant.id() == *id),
            Intent::ReportSearch(report) => self.hunt(report.hunt).is_some(),
            Intent::DrillAnswer(answer) => self.drills().any(|one| one.id == answer.drill),
            Intent::StopWatch(id) => self.hunt(*id).is_some(),
            Intent::Triage(triage) | Intent::Conclude((triage, _)) => {
                triage.findings.iter().all(|id| self.owns_finding(*id))
            }
            Intent::Note(_) | Intent::SignIn(_) => true,
            Intent::SignOut(id) => self.sessions().any(|session| session.login.id() == *id),
            Intent::ChangeNetworks(change) if self.forbidden_prefix(change).is_some() => false,
            Intent::Withdraw(number) => self.tokens().any(|token| token.number == *number),
            Intent::Quarantine(sensor) | Intent::Approve(sensor) => self.sensor(*sensor).is_some(),
            // Nobody has a key certified over HTTP.
            Intent::Redeem(_) | Intent::Rekey(_) => false,
            _ => match intent.scope() {
                Scope::Tenant => self.principal.sites.is_none(),
                Scope::Sites(sites) => self.principal.sees_all_of(&sites),
                Scope::Devices(devices) => devices.into_iter().all(|id| self.device(id).is_some()),
            },
        }
    }
}
