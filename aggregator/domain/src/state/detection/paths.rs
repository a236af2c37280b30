//! Paths, which decide whether a person is woken. Since apply version 7.
//!
//! A path is one host, and the hosts on which it opened a session or ran code. It pages from a weight of 2, in which
//! each stage and each connection counts once. One high finding has that weight alone, and several make an incident.

use std::cell::LazyCell;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use wardmesh_common::id::DeviceId;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::expectations::TARGET;
use super::finding_devices::Role;
use super::findings::{Finding, Severity};
use super::incident_title::began;
use super::intrusions::{PARTS_MAX, READ_MAX, are_close, is_attack};
use super::steps::HARM;
use crate::correlate::catalogue::{self, Tactic};
use crate::state::{SensorTotals, State};

const PAGING_WEIGHT: u8 = 2;

/// A new host calls its vendor from the start, so a beacon that begins within this time has no weight.
const NEW_HOST_FOR: Duration = Duration::from_hours(24);

/// A host on a path, and the time at which the path entered it.
type Entered = (Option<DeviceId>, Timestamp);

/// Whether a finding can result from a session that began at a time. A high one may have been open before.
fn is_after(finding: &Finding, entry: Timestamp) -> bool {
    let at = if finding.severity >= Severity::High { finding.last_seen } else { began(finding) };
    entry <= at.plus(SensorTotals::CLOCK_ERROR)
}

impl State {
    /// 2 for a finding that pages alone, 1 for one that needs another stage, and otherwise 0.
    pub fn weight(&self, finding: &Finding) -> u8 {
        let is_new_hosts_call = || {
            let host = self.actor_of(finding).and_then(|id| self.device(&finding.cause.tenant, id));
            host.is_some_and(|host| began(finding).since(host.first_seen) < NEW_HOST_FOR)
        };
        match (catalogue::find(&finding.rule).filter(|rule| rule.step.is_some()), finding.severity)
        {
            (Some(_), Severity::High | Severity::Critical) => PAGING_WEIGHT,
            (Some(rule), Severity::Medium) if rule.has_weight => {
                u8::from(finding.rule != RuleName::Beacon || !is_new_hosts_call())
            }
            _ => 0,
        }
    }

    /// A finding's tactic, with those joined that one act often shows together.
    fn stage(&self, finding: &Finding) -> Option<Tactic> {
        let facts = &self.context_of(finding)?.facts;
        let has_outside_end =
            [facts.source, facts.peer].iter().flatten().any(|end| end.device.is_none());
        Some(match catalogue::find(&finding.rule)?.tactic()? {
            Tactic::InitialAccess => Tactic::CommandAndControl,
            Tactic::LateralMovement if has_outside_end => Tactic::CommandAndControl,
            Tactic::DefenceEvasion => Tactic::CredentialAccess,
            other => other,
        })
    }

    /// The host whose act a finding is. For a connection from outside, that is the host which accepted it.
    pub(super) fn actor_of(&self, finding: &Finding) -> Option<DeviceId> {
        let source = self.source_of(finding)?.device;
        source.or(finding.devices.last().copied()).map(|id| self.whole_of(id))
    }

    /// The hosts on whose paths a finding lies: its actors, or the devices that fell silent and their server.
    fn hosts_of(&self, finding: &Finding) -> impl Iterator<Item = DeviceId> {
        let (listed, further) = match RuleName::find(&finding.rule) {
            Some(RuleName::DevicesSilent) => (
                &finding.devices[..],
                self.context_of(finding).and_then(|one| one.facts.peer?.device),
            ),
            // It lists the medical devices, also where another host opened the session.
            Some(RuleName::UnapprovedRemoteAccess) => (&[][..], self.actor_of(finding)),
            _ => (&finding.devices[..], None),
        };
        listed.iter().copied().chain(further)
    }

    /// The hosts on which a finding's host opened a session or ran code.
    fn entered(&self, finding: &Finding) -> impl Iterator<Item = DeviceId> {
        let reached = (finding.rule == RuleName::RemoteAdministration)
            .then(|| self.members_of(finding, Role::Reached));
        reached.into_iter().flatten().filter(|(_, one)| one.answered).map(|(id, _)| id)
    }

    /// Whether a finding is part of an incident that did not begin on a path.
    fn is_another_intruders(&self, finding: &Finding, hosts: &[Entered]) -> bool {
        self.incident_of(finding).filter(|one| one.status.is_pending()).is_some_and(|incident| {
            let origin = incident.devices.first().map(|id| self.whole_of(*id));
            let start = incident.first_seen.plus(SensorTotals::CLOCK_ERROR);
            !hosts.iter().any(|(host, since)| *host == origin && *since <= start)
        })
    }

    /// The steps on the path of a finding's host. Empty if that host has done nothing of weight itself.
    fn walk<'a>(&self, near: &[&'a Finding], root: &Finding) -> Vec<&'a Finding> {
        let address = |one: &Finding| self.source_of(one).and_then(|source| source.ip);
        let origin = self.actor_of(root);
        let mut hosts: Vec<Entered> = vec![(origin, Timestamp::EPOCH)];
        // In an outbreak, most of the entered hosts have no finding yet.
        let mut unvisited = LazyCell::new(|| {
            let attacks = near.iter().filter(|one| is_attack(&one.rule));
            let all = attacks.flat_map(|one| self.hosts_of(one)).map(|id| self.whole_of(id));
            BTreeSet::from_iter(all.filter(|id| Some(*id) != origin))
        });
        let mut path = BTreeMap::new();
        let mut next = 0;
        while let Some((host, since)) = hosts.get(next).copied().filter(|_| path.len() < PARTS_MAX)
        {
            let ids = host.into_iter().flat_map(|id| self.merged_ids(&root.cause.tenant, id));
            let ids = Vec::from_iter(ids);
            let is_own = |one: &Finding| match host {
                Some(_) => self.hosts_of(one).any(|id| ids.contains(&id)),
                None => {
                    one.devices.is_empty()
                        && (one.own_sites(), address(one)) == (root.own_sites(), address(root))
                }
            };
            let own = near.iter().copied().filter(|one| {
                is_own(one)
                    && is_after(one, since)
                    && self.is_step(one)
                    && (next == 0 || !self.is_another_intruders(one, &hosts))
            });
            let own = Vec::from_iter(own);
            if next == 0
                && own
                    .iter()
                    .all(|one| one.rule == RuleName::DevicesSilent || self.weight(one) == 0)
            {
                break;
            }
            for step in own {
                path.insert(step.id, step);
                let new = self.entered(step).filter(|id| unvisited.remove(id));
                hosts.extend(new.map(|id| (Some(id), began(step))));
            }
            next += 1;
        }
        path.into_values().collect()
    }

    /// Whether a step put the host of a later one on its path.
    fn leads_to(&self, step: &Finding, later: &Finding) -> bool {
        let is_about = |id| self.hosts_of(later).any(|own| self.whole_of(own) == id);
        let is_entry = match later.rule == RuleName::DevicesSilent {
            true => self.actor_of(step).into_iter().chain(self.entered(step)).any(is_about),
            false => {
                step.rule == RuleName::RemoteAdministration
                    && self.actor_of(later).is_some_and(|id| self.has_reached(step, id))
            }
        };
        is_entry && is_after(later, began(step)) && self.is_step(step)
    }

    /// The steps of the widest path that has a finding, and of the hosts that call the same server as that path.
    pub(super) fn path_of<'a>(&'a self, finding: &'a Finding) -> Vec<&'a Finding> {
        let latest = self.findings(&finding.cause.tenant, None).rev().take(READ_MAX);
        let near = latest.filter(|one| one.id != finding.id && are_close(one, finding));
        let near = Vec::from_iter(near.chain([finding]));
        let mut path = self.walk(&near, finding);
        let mut head = finding;
        let mut passed = BTreeSet::from([self.actor_of(finding)]);
        while let Some(entry) = near
            .iter()
            .filter(|one| self.leads_to(one, head) && !passed.contains(&self.actor_of(one)))
            .max_by_key(|one| (self.weight(one) > 0, began(one), one.id))
        {
            head = entry;
            passed.insert(self.actor_of(entry));
            let wider = self.walk(&near, entry);
            let is_kept = |step: &Finding| wider.iter().any(|one| one.id == step.id);
            // A host that was an intruder's before the session keeps its own incident.
            let is_whole = path.iter().all(|step| self.weight(step) == 0 || is_kept(step));
            if is_kept(finding) && (is_whole || self.grade_path(&path).is_none()) {
                path = wider;
            }
        }
        if self.grade_path(&path).is_some() {
            let is_call =
                |one: &&Finding| one.rule == RuleName::Beacon && one.severity > Severity::Low;
            let calls = path.iter().copied().filter(is_call);
            let servers = BTreeSet::from_iter(calls.filter_map(|one| one.detail.get(TARGET)));
            let others = near.iter().copied().filter(is_call).filter(|one| {
                one.detail.get(TARGET).is_some_and(|own| servers.contains(own)) && self.is_step(one)
            });
            path.extend(others.take(PARTS_MAX));
        }
        path.push(finding);
        path
    }

    /// Whether two findings are about one connection, or about one host's traffic with one internet destination.
    fn share_connection(&self, pair: [&Finding; 2]) -> bool {
        let rules = pair.map(|one| catalogue::find(&one.rule));
        let [Some(one), Some(other)] = pair.map(|one| self.context_of(one).map(|own| &own.facts))
        else {
            return false;
        };
        let [ends, other_ends] = [one, other].map(|facts| {
            let (source, peer) = facts.source?.ip.zip(facts.peer?.ip)?;
            Some((source.min(peer), source.max(peer)))
        });
        let is_same_pair = ends.is_some() && ends == other_ends;
        let is_outbound = rules.iter().flatten().any(|rule| rule.is_outbound);
        let is_same_destination = is_outbound
            && self.actor_of(pair[0]) == self.actor_of(pair[1])
            && pair[0].detail.get(TARGET) == pair[1].detail.get(TARGET);
        // A scan tries a port with other connections than those that use it.
        let has_scan = rules.iter().flatten().any(|rule| rule.is_scan());
        is_same_destination
            || is_same_pair && !has_scan && one.ports.iter().any(|port| other.ports.contains(port))
    }

    /// The severity of the incident that a path's steps make, if they make one.
    pub(super) fn grade_path(&self, steps: &[&Finding]) -> Option<Severity> {
        let weighed = steps.iter().map(|step| (self.weight(step), *step));
        let mut weighed = Vec::from_iter(weighed.filter(|(weight, _)| *weight > 0));
        weighed.sort_by_key(|(weight, step)| (Reverse(*weight), step.id));
        let mut counted = Vec::<&Finding>::new();
        let mut stages = BTreeMap::<Option<Tactic>, u8>::new();
        for (weight, step) in &weighed {
            if !counted.iter().any(|known| self.share_connection([known, step])) {
                counted.push(step);
                stages.entry(self.stage(step)).or_insert(*weight);
            }
            // Further steps change nothing.
            if stages.len() > 1 {
                let is_harm = |step: &Finding| {
                    step.rule == RuleName::DevicesSilent || step.detail.contains_key(HARM)
                };
                let has_harm = weighed.iter().any(|(_, step)| is_harm(step));
                return Some(if has_harm { Severity::Critical } else { Severity::High });
            }
        }
        let hosts = BTreeSet::from_iter(counted.iter().map(|step| self.actor_of(step)));
        let pages = stages.values().any(|weight| *weight >= PAGING_WEIGHT);
        (pages && hosts.len() > 1).then_some(Severity::High)
    }
}
