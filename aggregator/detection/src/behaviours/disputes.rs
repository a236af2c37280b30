//! The acts that are no precedent: those with an open finding above low, or with the verdict of a true positive.

use std::collections::HashMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use wardmesh_common::id::DeviceId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::correlate::catalogue;
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::expectations::{TARGET, TARGET_SEPARATOR};
use wardmesh_domain::state::detection::finding_devices::Role;
use wardmesh_domain::state::detection::findings::{Finding, Severity};
use wardmesh_domain::state::detection::handling::Verdict;
use wardmesh_inventory::flows::Host;

use super::Sources;
use super::acts::{Object, Topic, destination, lower};
use super::concerns::{BULK_DICOM, NEW_PEER, NEW_SERVICE, VOLUME};
use super::hosts::hash;
use super::late_classes::Outdated;
use crate::findings::{began, traffic};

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

#[derive(Clone, Debug, Default)]
pub(super) struct Disputes {
    acts: HashMap<(DeviceId, Subject), RangeInclusive<Timestamp>>,
    pub(super) outdated: Vec<Outdated>,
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

fn subjects(state: &State, finding: &Finding) -> Vec<Subject> {
    let reached = state.members_of(finding, Role::Reached).into_keys();
    let peer = traffic(state, finding).peer.and_then(|peer| peer.device);
    let devices = reached.chain(peer.map(|id| state.whole_of(id))).map(Subject::device);
    let is_of_sender = finding.rule == VOLUME.rule || finding.rule == BULK_DICOM.rule;
    match finding.detail.get(TARGET).filter(|_| !is_of_sender) {
        Some(all) => {
            let named = all.split(TARGET_SEPARATOR).map(|text| Subject::named(state, text));
            devices.chain(named).collect()
        }
        None => devices.chain([Subject::NETWORK]).collect(),
    }
}

impl Disputes {
    /// Releases the state between small groups of findings.
    pub(super) fn read(sources: &Sources<'_>) -> Self {
        let mut disputes = Self::default();
        let mut after = None;
        loop {
            let state = sources.state();
            let mut last = None;
            for finding in state.findings(sources.tenant, after).take(FINDINGS_PER_READ) {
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
        if finding.rule == NEW_SERVICE.rule || finding.rule == NEW_PEER.rule {
            return self.add_novelties(state, finding);
        }
        if catalogue::find(&finding.rule).and_then(|rule| rule.tactic()).is_none() {
            return;
        }
        let is_open = is_open(state, finding);
        let period =
            began(finding).minus(SLACK)..=if is_open { FOREVER } else { finding.last_seen };
        let source = traffic(state, finding).source;
        let actor = source.and_then(|source| source.device).map(|id| state.whole_of(id));
        let subjects = subjects(state, finding);
        for host in actor.map_or_else(|| state.devices_of(finding), |id| vec![id]) {
            subjects.iter().for_each(|subject| self.extend(host, *subject, period.clone()));
        }
        if is_open {
            self.outdated.extend(Outdated::of(state, finding));
        }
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
}
