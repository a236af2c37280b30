//! Segmentation policies as the caller may see them. Entries are shared by the tenant; addresses belong to their sites.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::rule::RuleName;
use wardmesh_detection::findings::{began, traffic};
use wardmesh_domain::documents::{
    EarlierApproval, NeedAnswers, RuleCheck, RuleCoverage, RuleMonitoring,
};
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::detection::alerts::Facts;
use wardmesh_domain::state::detection::finding_devices::Role;
use wardmesh_domain::state::detection::findings::Finding;
use wardmesh_domain::state::detection::steps::HARM;
use wardmesh_domain::state::resources::segmentation::{
    Approval, DeviceGroup, Draft, Enforcement, Peer, Prefix, Resolution, Revision, Rollout,
    Simulation,
};
use wardmesh_domain::state::resources::v1::policies::PolicySet;
use wardmesh_segmentation::block::Block;
use wardmesh_segmentation::consequences::{Incident, Path};
use wardmesh_segmentation::deployed::{self, Deployed};
use wardmesh_segmentation::level::Level;
use wardmesh_segmentation::networks::Bound;
use wardmesh_segmentation::warnings::{Sentence, Warning};

use super::View;

/// How the origin of a restored revision begins. The restored revision's number follows.
pub const ROLLBACK: &str = "rollback to revision ";

/// The devices that one policy protects at one site.
pub(crate) struct Protection {
    pub(crate) site: SiteId,
    /// Its level is not `contain`.
    pub(crate) is_allow_list: bool,
    pub(crate) devices: Vec<DeviceId>,
}

impl View<'_> {
    /// Whether every approval allows IGMP, recorded or not.
    pub fn implies_igmp(&self) -> bool {
        self.state.implies_igmp()
    }

    pub fn latest_policies(&self) -> Vec<Arc<Revision>> {
        self.state
            .latest_policies(self.tenant())
            .into_iter()
            .filter_map(|one| self.shown_policy(one))
            .collect()
    }

    /// The policies that select a device or cover its network, and the patches and blocks that name it.
    pub fn policies_of(&self, id: DeviceId) -> Vec<Arc<Revision>> {
        let Some(device) = self.device(id) else { return Vec::new() };
        let (mut policies, parts) = (self.latest_policies(), self.parts_of(&device));
        let address = device.ips.iter().max_by_key(|one| (one.ip.is_ipv4(), one.last_seen));
        policies.retain(|policy| {
            let Draft { definition, target, .. } = &policy.content;
            if target.is_policy() {
                let is_inside = |site: &SiteId| {
                    let bound = Bound::of(definition, site.as_str());
                    address.is_some_and(|one| bound.contains(one.ip))
                };
                return definition.selects(&device)
                    || device.sites.iter().any(|one| is_inside(&one.site));
            }
            target.devices.values().flatten().any(|id| *id == device.id || parts.contains(id))
        });
        policies
    }

    /// Whether a policy's entries or bindings, or its approved or deployed rules, hold an address of a device as a peer.
    pub fn names_as_peer(&self, policy: &Revision, id: DeviceId) -> bool {
        let Some(device) = self.device(id) else { return false };
        let (definition, rollouts) = (&policy.content.definition, self.rollouts(&policy.name));
        let holds = |prefix: &Prefix| device.ips.iter().any(|one| prefix.0.contains(&one.ip));
        let is_used = |peer: &Peer| {
            definition.entries.iter().any(|entry| entry.peer == *peer)
                || ["dns", "ntp", "do-not-block"].map(Peer::role).contains(peer)
        };
        // A site's rules mean it if the address is that site's, or has its home where the device is.
        let is_meant = |site: &SiteId| {
            let mut homes =
                device.ips.iter().map(|one| self.state.home_of(self.tenant(), site, one.ip));
            homes.any(|home| device.sites.iter().any(|own| own.site == *home))
        };
        let frozen = rollouts.iter().filter(|one| is_meant(&one.site)).flat_map(|one| {
            let approved =
                one.approval.iter().map(|approval| &approval.simulation.resolution.peers);
            approved.chain(one.deployment.iter().map(|deployment| &deployment.resolution.peers))
        });
        let mut roles = definition
            .bindings
            .iter()
            .filter(|(site, _)| site.parse().is_ok_and(|site| is_meant(&site)))
            .map(|(_, bound)| bound)
            .chain(frozen)
            .flatten();
        roles.any(|(peer, prefixes)| {
            peer.is_bindable() && is_used(peer) && prefixes.iter().any(holds)
        }) || definition
            .entries
            .iter()
            .any(|entry| matches!(&entry.peer, Peer::Network(prefix) if holds(prefix)))
    }

    /// The recorded answers about a revision at a site. A need whose answer cannot be read stays open.
    pub fn need_answers(&self, name: &str, site: &SiteId, revision: u64) -> NeedAnswers {
        let stored = self.document::<NeedAnswers>(&NeedAnswers::key(name, site)).ok().flatten();
        stored.map(|one| one.value).filter(|one| one.revision == revision).unwrap_or_default()
    }

    /// A simulation's warnings, with the answer to each open need that has one.
    pub fn answered_warnings(
        &self,
        name: &str,
        site: &SiteId,
        simulation: &Simulation,
    ) -> Vec<String> {
        let answers = self.need_answers(name, site, simulation.revision).answers;
        let answered = |warning: &String| {
            if let Sentence::OpenNeed { name, .. } = Warning::read(warning)
                && let Some((answer, by)) = answers.get(name)
            {
                return format!("{warning} Answered by {by}: {answer}.");
            }
            warning.clone()
        };
        simulation.warnings.iter().map(answered).collect()
    }

    pub fn policy_revisions(&self, name: &str) -> Vec<Arc<Revision>> {
        self.state
            .policy_revisions(self.tenant(), name)
            .into_iter()
            .filter_map(|one| self.shown_policy(one))
            .collect()
    }

    pub fn v1_policy(&self, name: &str) -> Option<&PolicySet> {
        self.state.v1_policy(self.tenant(), name)
    }

    pub fn rollouts(&self, name: &str) -> Vec<Arc<Rollout>> {
        self.state
            .rollouts(self.tenant(), name)
            .into_iter()
            .filter(|one| self.principal.sees(&one.site))
            .collect()
    }

    pub fn rollout(&self, name: &str, site: &SiteId) -> Option<Arc<Rollout>> {
        self.rollouts(name).into_iter().find(|one| one.site == *site)
    }

    /// The last complete approval at a site, unless it was withdrawn.
    pub fn standing_approval<'r>(
        &self,
        name: &str,
        rollout: &'r Rollout,
    ) -> Option<Cow<'r, Approval>> {
        let latest = rollout.approval.as_ref()?;
        if latest.is_complete() {
            return Some(Cow::Borrowed(latest));
        }
        let earlier =
            self.access_record::<EarlierApproval>(&NeedAnswers::key(name, &rollout.site))?;
        Some(Cow::Owned(earlier.value.approval))
    }

    pub fn rule_check(&self, name: &str, rollout: &Rollout) -> Option<RuleCheck> {
        deployed::check_of(&self.state, name, rollout)
    }

    /// The monitoring rules that a site has loaded.
    pub fn rule_monitoring(&self, name: &str, rollout: &Rollout) -> Option<RuleMonitoring> {
        Some(self.access_record(&NeedAnswers::key(name, &rollout.site))?.value)
    }

    /// Whether a rollback has restored a revision from before this one.
    pub fn is_rolled_back(&self, name: &str, revision: u64) -> bool {
        let revisions = self.policy_revisions(name);
        let latest = revisions.last().filter(|latest| latest.number > revision);
        let restored = latest.and_then(|latest| latest.content.origin.strip_prefix(ROLLBACK));
        restored.and_then(|number| number.parse::<u64>().ok()).is_some_and(|to| to < revision)
    }

    /// A finding's block, if some revision of it has not ended: the latest of those.
    pub fn running_block(&self, name: &str) -> Option<Draft> {
        let revisions = self.policy_revisions(name);
        let running = revisions.iter().rfind(|one| !one.content.target.is_expired(self.at()));
        running.map(|one| one.content.clone())
    }

    pub fn rule_coverage(&self, name: &str, rollout: &Rollout) -> Option<RuleCoverage> {
        deployed::coverage_of(&self.state, name, rollout)
    }

    /// The devices that a site's deployed rules protect now. `None` without a deployment.
    pub fn protected(&self, name: &str, rollout: &Rollout) -> Option<Vec<DeviceId>> {
        let deployment = rollout.deployment.as_ref()?;
        if self.rule_check(name, rollout).is_some_and(|check| check.is_missing) {
            return Some(Vec::new());
        }
        let by_network = self.rule_coverage(name, rollout).and_then(|one| one.protected);
        Some(by_network.unwrap_or_else(|| deployment.protected.clone()))
    }

    /// The devices under deployed policies, by the revision that is loaded: a later draft changes nothing.
    pub(crate) fn protections(&self) -> Vec<Protection> {
        let mut all = Vec::new();
        for latest in self.latest_policies().iter().filter(|one| one.content.target.is_policy()) {
            let revisions = self.policy_revisions(&latest.name);
            all.extend(self.rollouts(&latest.name).iter().filter_map(|rollout| {
                let number = rollout.deployment.as_ref()?.revision;
                let revision = revisions.iter().find(|one| one.number == number)?;
                Some(Protection {
                    site: rollout.site.clone(),
                    is_allow_list: Level::of(&revision.content.definition) != Level::Contain,
                    devices: self.protected(&latest.name, rollout)?,
                })
            }));
        }
        all
    }

    /// A policy's deployments, by site.
    pub fn deployments(&self, name: &str) -> BTreeMap<SiteId, Deployed> {
        let rollouts = self.rollouts(name).into_iter();
        rollouts
            .filter_map(|one| Some((one.site.clone(), Deployed::of(&self.state, name, &one)?)))
            .collect()
    }

    /// The addresses of a revision at each site whose latest simulation is of it.
    pub fn simulated_addresses(&self, policy: &Revision) -> BTreeMap<SiteId, Resolution> {
        let rollouts = self.rollouts(&policy.name).into_iter();
        let own = rollouts.filter(|one| one.simulation.revision == policy.number);
        crate::inserted(own.map(|one| (one.site.clone(), one.simulation.resolution.clone())))
    }

    pub fn enforcement(&self, rollout: &Rollout) -> Option<&Enforcement> {
        self.state.enforcement(rollout)
    }

    /// By name.
    pub fn device_groups(&self) -> impl Iterator<Item = &DeviceGroup> {
        let own = DeviceGroup::all(&self.state).filter(|one| one.tenant == *self.tenant());
        let mut own: Vec<_> =
            own.filter(|one| self.principal.sees_all_of(one.settings.site.as_slice())).collect();
        own.sort_unstable_by_key(|one| &one.settings.name);
        own.into_iter()
    }

    pub fn do_not_block(&self, site: &SiteId) -> &[Prefix] {
        if self.sees_site(site) { self.state.do_not_block(self.tenant(), site) } else { &[] }
    }

    /// The traffic and the devices of a finding that this view returned.
    pub fn offence(&self, finding: &Finding) -> (Facts, Vec<DeviceId>) {
        (traffic(&self.state, finding), self.state.devices_of(finding))
    }

    /// A finding's steps, and a block of their sources that ends at once. `None` if it has no site.
    pub fn incident(&self, finding: &Finding) -> Option<Incident> {
        let is_incident = finding.rule == RuleName::Incident;
        let parts = if is_incident { self.state.campaign_parts(finding) } else { Vec::new() };
        let mut steps: Vec<&Finding> = parts.iter().map(|part| &**part).collect();
        steps.extend((!is_incident).then_some(finding));
        let home = self.state.gravest_step(steps.iter().copied())?.sites.first()?.clone();
        let paths = steps.iter().map(|step| {
            let facts = traffic(&self.state, step);
            let reached = self.state.members_of(step, Role::Reached).into_iter();
            let reached = reached.map(|(id, member)| (id, member.answered));
            // A failed logon has a peer, but has reached nothing.
            let is_reached = step.detail.contains_key(HARM);
            let peer = facts.peer.and_then(|peer| Some((self.whole_of(peer.device?), is_reached)));
            Path {
                finding: step.id,
                source: facts.source,
                has_other_targets: step.rule == RuleName::HostScan,
                targets: peer.into_iter().chain(reached).collect(),
            }
        });
        let paths: Vec<_> = paths.collect();
        let (facts, affected) = self.offence(finding);
        let began = steps.iter().map(|step| began(step)).min()?;
        let actors = steps.iter().zip(&paths);
        let actors = actors.filter_map(|(step, path)| step.sites.first().cloned().zip(path.source));
        let block = Block {
            finding: finding.id,
            facts,
            affected,
            home,
            actors: is_incident.then(|| actors.collect()),
            began,
            peer: None,
            expires: self.at(),
            earlier: None,
            is_earlier_approved: false,
        };
        Some(Incident { block, paths })
    }

    fn shown_policy(&self, mut policy: Arc<Revision>) -> Option<Arc<Revision>> {
        let Some(sites) = &self.principal.sites else { return Some(policy) };
        let Draft { definition, target, warnings, .. } = &mut Arc::make_mut(&mut policy).content;
        definition.bindings.retain(|site, _| sites.iter().any(|own| own.as_str() == site));
        definition
            .entries
            .iter_mut()
            .for_each(|entry| (entry.support, entry.review) = (None, None));
        target.devices.retain(|site, _| sites.contains(site));
        warnings.clear();
        let is_shown = target.is_policy() || !target.devices.is_empty();
        is_shown.then_some(policy)
    }
}
