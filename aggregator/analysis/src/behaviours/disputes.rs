//! The acts that are no precedent: those with an open finding above low, or with the verdict of a true positive.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::ops::{Deref, RangeInclusive};
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::correlate::catalogue::{self, Tactic};
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::expectations::{TARGET, TARGET_SEPARATOR};
use wardmesh_domain::state::detection::finding_devices::Role;
use wardmesh_domain::state::detection::findings::{Finding, Severity};
use wardmesh_domain::state::detection::handling::Verdict;
use wardmesh_domain::state::detection::steps::RELATION;

use super::acts::{Object, Topic, destination, lower};
use super::concerns::{NEW_PEER, NEW_SERVICE};
use super::hosts::hash;
use crate::findings::{began, traffic};
use crate::flows::Host;

/// A sensor's signal comes a little after the first packets of its act.
const SLACK: Duration = Duration::from_mins(1);

const FINDINGS_PER_READ: usize = 256;

const FOREVER: Timestamp = Timestamp::from_nanos(u64::MAX);

/// The target of an act, as far as a finding names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Subject(u32);

impl Subject {
    /// No single target, as in a scan.
    pub(super) const NETWORK: Self = Self(0);
    const SERVICES: Self = Self(1);

    pub(super) fn of(topic: Topic, object: &Object<'_>) -> Self {
        match topic {
            Topic::Name | Topic::Scan | Topic::Sent => Self::NETWORK,
            Topic::Speaks { .. } => Self::SERVICES,
            _ => Self::object(object),
        }
    }

    pub(super) fn device(id: DeviceId) -> Self {
        Self::object(&Object::Host(Host::Device(id)))
    }

    fn object(object: &Object<'_>) -> Self {
        // A finding may show a name in another case.
        match object.name() {
            Some(name) => Self(hash(lower(name)) as u32),
            None => Self(hash(object) as u32),
        }
    }

    /// A member of a finding's `target`.
    fn named(state: &State, text: &str) -> Self {
        match (text.parse(), text.parse()) {
            (Ok(id), _) => Self::device(state.whole_of(id)),
            (_, Ok(ip)) => Self::object(&Object::Host(Host::Address(ip))),
            _ => Self::object(&Object::Name(text.into())),
        }
    }
}

/// A host with an open finding above low, or one that an intruder has entered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Accused {
    pub(super) site: SiteId,
    pub(super) last_seen: Timestamp,
    pub(super) distrust: Distrust,
}

/// How far a host's findings that no relation explains count against its other acts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Distrust {
    #[default]
    None,
    /// It has a medium one, so it makes no changes.
    Doubtful,
    /// It has a high one, so no relation excuses it.
    Suspect,
}

impl Distrust {
    pub(super) fn of(severity: Severity, detail: &BTreeMap<String, String>) -> Self {
        match severity {
            _ if detail.contains_key(RELATION) => Self::None,
            Severity::Informational | Severity::Low => Self::None,
            Severity::Medium => Self::Doubtful,
            Severity::High | Severity::Critical => Self::Suspect,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Disputes {
    acts: HashMap<(DeviceId, Subject), RangeInclusive<Timestamp>>,
    pub(super) accused: HashMap<DeviceId, Accused>,
    /// The hosts that act in an open incident or that it has reached, other than by a scan or a related act.
    pub(super) in_incident: HashSet<DeviceId>,
}

fn is_open(state: &State, finding: &Finding) -> bool {
    finding.severity > Severity::Low && state.status_of(finding).is_pending()
}

/// The verdict on an incident is one on its findings too, unless they have their own.
fn is_confirmed(state: &State, finding: &Finding) -> bool {
    let verdict = |one: &Finding| state.handling(one)?.verdict;
    !finding.status.is_pending()
        && verdict(finding).or_else(|| verdict(state.incident_of(finding)?))
            == Some(Verdict::TruePositive)
}

fn targets(state: &State, finding: &Finding) -> impl Iterator<Item = DeviceId> {
    let reached = state.members_of(finding, Role::Reached).into_keys();
    let peer = traffic(state, finding).peer.and_then(|peer| peer.device);
    reached.chain(peer.map(|id| state.whole_of(id)))
}

fn subjects(state: &State, finding: &Finding) -> Vec<Subject> {
    let devices = targets(state, finding).map(Subject::device);
    match finding.detail.get(TARGET) {
        Some(all) => {
            let named = all.split(TARGET_SEPARATOR).map(|text| Subject::named(state, text));
            devices.chain(named).collect()
        }
        None => devices.chain([Subject::NETWORK]).collect(),
    }
}

impl Disputes {
    /// Releases the state between small groups of findings.
    pub(super) fn read<S: Deref<Target = State>>(
        state: &impl Fn() -> S,
        tenant: &TenantId,
    ) -> Self {
        let mut disputes = Self::default();
        let mut after = None;
        loop {
            let state = state();
            let mut last = None;
            for finding in state.findings(tenant, after).take(FINDINGS_PER_READ) {
                if is_open(&state, finding) || is_confirmed(&state, finding) {
                    disputes.add(&state, finding);
                }
                last = Some(finding.id);
            }
            after = last;
            if after.is_none() {
                return disputes;
            }
        }
    }

    fn add(&mut self, state: &State, finding: &Finding) {
        if [NEW_SERVICE.rule, NEW_PEER.rule].contains(&finding.rule.as_str()) {
            return self.add_novelties(state, finding);
        }
        let Some(tactic) = catalogue::find(&finding.rule).and_then(|rule| rule.tactic()) else {
            return;
        };
        let is_open = is_open(state, finding);
        let period =
            began(finding).minus(SLACK)..=if is_open { FOREVER } else { finding.last_seen };
        let source = traffic(state, finding).source;
        let actor = source.and_then(|source| source.device).map(|id| state.whole_of(id));
        let subjects = subjects(state, finding);
        for host in actor.map_or_else(|| state.devices_of(finding), |id| vec![id]) {
            subjects.iter().for_each(|subject| self.extend(host, *subject, period.clone()));
        }
        if !is_open {
            return;
        }
        let distrust = Distrust::of(finding.severity, &finding.detail);
        actor.into_iter().for_each(|id| self.accuse(id, finding, distrust));
        let incident = state.incident_of(finding).filter(|one| state.status_of(one).is_pending());
        if incident.is_some() && distrust > Distrust::None {
            self.in_incident.extend(actor);
            self.in_incident
                .extend(targets(state, finding).filter(|_| tactic != Tactic::Discovery));
        }
        let is_entry = matches!(tactic, Tactic::InitialAccess | Tactic::LateralMovement);
        if is_entry && distrust == Distrust::Suspect {
            targets(state, finding).for_each(|id| self.accuse(id, finding, distrust));
        }
    }

    fn accuse(&mut self, host: DeviceId, finding: &Finding, distrust: Distrust) {
        let Some(site) = finding.sites.first() else { return };
        let new = Accused { site: site.clone(), last_seen: finding.last_seen, distrust };
        let accused = self.accused.entry(host).or_insert(new);
        accused.last_seen = accused.last_seen.max(finding.last_seen);
        accused.distrust = accused.distrust.max(distrust);
    }

    /// A finding for a whole site keeps only each device's latest novelty, with the time at which that began.
    fn add_novelties(&mut self, state: &State, finding: &Finding) {
        for (host, member) in state.members_of(finding, Role::Affected) {
            let subject = match member.detail.split(' ').next() {
                Some(name) if finding.rule == NEW_PEER.rule => Subject::object(&destination(name)),
                _ => Subject::SERVICES,
            };
            self.extend(
                host,
                subject,
                member.last_seen.minus(SLACK)..=member.last_seen.plus(SLACK),
            );
        }
    }

    fn extend(&mut self, host: DeviceId, subject: Subject, period: RangeInclusive<Timestamp>) {
        let known = self.acts.entry((host, subject)).or_insert_with(|| period.clone());
        *known = *known.start().min(period.start())..=*known.end().max(period.end());
    }

    /// The time for which a host's acts on a subject are no precedent.
    pub(super) fn period(
        &self,
        host: DeviceId,
        subject: impl FnOnce() -> Subject,
    ) -> Option<&RangeInclusive<Timestamp>> {
        if self.acts.is_empty() { None } else { self.acts.get(&(host, subject())) }
    }

    pub(super) fn covers(&self, host: DeviceId, subject: Subject, at: Timestamp) -> bool {
        self.period(host, || subject).is_some_and(|period| period.contains(&at))
    }

    pub(super) fn distrust(&self, host: DeviceId) -> Distrust {
        self.accused.get(&host).map_or(Distrust::None, |one| one.distrust)
    }
}
