//! The step that all rules share: it finds each act's precedent, its target's importance and its hosts' relation.

use std::collections::BTreeMap;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::Feature;
use wardmesh_domain::state::detection::findings::Severity;

use super::acts::{Object, Topic};
use super::baseline::{Among, Key, NEW_FOR, User, exceeds};
use super::case::Case;
use super::concerns::{
    Ability, Analogy, Concern, FirstDay, Grade, Importance, Newcomer, Precedent, Relation, Rollout,
    Stake, Weights, grade,
};
use super::history::Use;
use super::hosts::Host;
use super::relations::is_administration;
use super::roles::Role;

/// New targets that make an act as grave as one on a protected host.
pub(super) const SPREAD_MIN: usize = 5;

/// Each usual target explains this many new ones of its kind.
const NEW_PER_USUAL: usize = 2;

/// The hosts that share a change.
const SHARERS_MIN: usize = 4;

/// A rule's statement that the host did something to a target.
#[derive(Clone, Copy)]
pub(super) struct Deed<'a> {
    pub(super) concern: &'static Concern,
    pub(super) topic: Topic,
    pub(super) object: &'a Object<'static>,
    pub(super) used: &'a Use,
    /// The start of the period whose amount counts.
    pub(super) since: Timestamp,
    /// The host has done it to many hosts.
    pub(super) has_spread: bool,
}

impl<'a> Deed<'a> {
    pub(super) const fn new(
        concern: &'static Concern,
        topic: Topic,
        object: &'a Object<'static>,
        used: &'a Use,
        since: Timestamp,
    ) -> Self {
        Self { concern, topic, object, used, since, has_spread: false }
    }

    pub(super) fn amount(&self) -> [u64; 2] {
        self.used.amount(self.since)
    }

    /// Its first packet, or the start of its amount.
    pub(super) fn began(&self) -> Timestamp {
        let onset = self.concern.amount.and_then(|one| self.used.onset(self.since, one.floor));
        onset.unwrap_or(self.used.first)
    }

    /// Whether its amount, if that matters, is like a peak.
    fn is_within(&self, peak: [u64; 2]) -> bool {
        self.concern.amount.is_none_or(|amount| !exceeds(self.amount(), amount.floor, peak))
    }
}

/// A deed that history does not fully explain.
pub(super) struct Verdict<'a> {
    pub(super) deed: Deed<'a>,
    pub(super) precedent: Precedent,
    pub(super) relation: Option<Relation>,
    pub(super) grade: Grade,
    pub(super) severity: Severity,
    /// The harm that it can do, if a protected host is at stake.
    pub(super) harm: Option<&'static str>,
    /// It is a first use between related hosts, or by many, and can do no harm.
    pub(super) is_change: bool,
}

/// The device that a deed is done to.
#[derive(Clone, Copy)]
pub(super) struct Target {
    pub(super) host: Host,
    pub(super) role: Role,
    /// One that was just installed has no usual clients yet.
    pub(super) is_established: bool,
}

/// The number of a host's usual targets and its peak with them, by act, protocol and kind of target.
type Habits<'a> = BTreeMap<(Topic, Option<&'a str>, Role), (usize, [u64; 2])>;

/// A protocol that says what a service is on any port.
fn telling_protocol(used: &Use) -> Option<&str> {
    used.latest.protocol.as_deref().filter(|name| !matches!(*name, "http" | "tls"))
}

impl<'a> Case<'a> {
    /// Weighs the recent acts of some topics that a rule is concerned with.
    pub(super) fn weigh_recent(
        &self,
        is_wanted: impl Fn(Topic) -> bool,
        concern: impl Fn(Topic, &Object<'static>, &Use) -> Option<&'static Concern>,
    ) -> Vec<Verdict<'a>> {
        let deeds = self.history.recent(is_wanted).filter_map(|(topic, object, used)| {
            Some(Deed::new(concern(topic, object, used)?, topic, object, used, self.since))
        });
        self.weigh(deeds.collect())
    }

    /// Compares the deeds of one rule with history, and keeps those that are to be reported.
    pub(super) fn weigh<'d>(&self, mut deeds: Vec<Deed<'d>>) -> Vec<Verdict<'d>> {
        deeds.retain(|deed| self.is_watched(deed) && !self.is_plainly_usual(deed));
        let targets: Vec<_> = deeds.iter().map(|deed| self.target(deed)).collect();
        let habits =
            if targets.iter().any(Option::is_some) { self.habits(&deeds) } else { Habits::new() };
        let mut of_kind = BTreeMap::<_, usize>::new();
        let mut established = BTreeMap::<_, usize>::new();
        for (deed, target) in deeds.iter().zip(&targets) {
            if let Some(target) = target.filter(|one| one.is_established) {
                *of_kind.entry((deed.topic, target.role.kind())).or_default() += 1;
                *established.entry(deed.topic).or_default() += 1;
            }
        }
        let verdicts = deeds.into_iter().zip(targets).filter_map(|(mut deed, target)| {
            deed.has_spread =
                established.get(&deed.topic).is_some_and(|count| *count >= SPREAD_MIN);
            let own = target.and_then(|target| {
                let new = of_kind.get(&(deed.topic, target.role.kind())).copied().unwrap_or(0);
                own_precedent(&deed, target.role.kind(), new, &habits)
            });
            self.verdict(deed, target, own)
        });
        verdicts.collect()
    }

    fn verdict<'d>(
        &self,
        deed: Deed<'d>,
        target: Option<Target>,
        own: Option<Precedent>,
    ) -> Option<Verdict<'d>> {
        let relation = self.relation(&deed, target);
        let precedent = self.precedent(&deed, target, own);
        let is_widespread = deed.has_spread || precedent == Precedent::Shared;
        let importance = self.importance(&deed, target, is_widespread);
        let grade = grade(deed.concern, Weights { precedent, importance, relation })?;
        let severity = grade.severity(self.state.has(Feature::Paging));
        let is_protected = self.at_stake(&deed, target).is_some_and(Role::is_protected);
        let harm = deed.concern.can.harm().filter(|_| is_protected);
        let is_change = deed.concern.can == Ability::Connect
            && (relation.is_some() || precedent == Precedent::Shared)
            && !is_administration(&deed.used.latest);
        Some(Verdict { deed, precedent, relation, grade, severity, harm, is_change })
    }

    fn is_watched(&self, deed: &Deed<'_>) -> bool {
        match deed.concern.first_day {
            _ if !self.period.is_learning() => true,
            FirstDay::Nobody => false,
            FirstDay::Protected => self.role.is_protected(),
            FirstDay::Anyone => true,
        }
    }

    /// Whether the host, or enough others, usually do this to this very target, in about this amount.
    fn is_plainly_usual(&self, deed: &Deed<'_>) -> bool {
        let Deed { concern, used, .. } = deed;
        let is_own = match concern.amount {
            None => self.is_usual(used),
            Some(_) => deed.is_within(used.peak(deed.since)) || self.is_in_baseline(deed),
        };
        let who = (&self.history.site, &self.host);
        let act = (deed.topic, deed.object);
        let mut common = self.baseline.common_groups(who, act, concern.common_with, self.now);
        is_own || common.any(|key| deed.is_within(self.baseline.peak(key)))
    }

    /// Whether an amount belongs to the learning period. Rows do not divide the day on which that ends.
    fn is_in_baseline(&self, Deed { concern, used, since, .. }: &Deed<'_>) -> bool {
        let has_earlier_day = used.days.range(..since).next().is_some();
        let at = if has_earlier_day { used.latest.counts.last } else { used.first };
        concern.first_day != FirstDay::Anyone && self.period.learned().is_some_and(|end| at <= end)
    }

    /// The device at the other end of an act, with its role.
    pub(super) fn responder(&self, used: &Use) -> Option<(Host, Role)> {
        let end = used.latest.responder;
        let host = self.other_host(end.device.filter(|_| !end.external)?)?;
        Some((host, self.baseline.role(&self.history.site, &host, self.now)))
    }

    fn target(&self, deed: &Deed<'_>) -> Option<Target> {
        let (host, role) = self.responder(deed.used).filter(|_| !deed.concern.is_outbound())?;
        Some(Target { host, role, is_established: self.is_established(&host, deed.used.first) })
    }

    /// The host's usual acts of the same sort as some deeds.
    fn habits(&self, deeds: &[Deed<'_>]) -> Habits<'a> {
        let sort = std::mem::discriminant::<Topic>;
        let mut habits = Habits::new();
        for (topic, uses) in &self.history.uses {
            if !deeds.iter().any(|deed| sort(&deed.topic) == sort(topic)) {
                continue;
            }
            let on_hosts = uses.iter().filter(|(object, _)| object.name().is_none());
            for (_, used) in on_hosts.filter(|(_, used)| self.is_usual(used)) {
                let Some((_, role)) = self.responder(used) else { continue };
                let (count, peak) =
                    habits.entry((*topic, telling_protocol(used), role.kind())).or_default();
                let own = used.peak(self.since);
                *count += 1;
                *peak = [0, 1].map(|at| peak[at].max(own[at]));
            }
        }
        habits
    }

    fn precedent(
        &self,
        deed: &Deed<'_>,
        target: Option<Target>,
        own: Option<Precedent>,
    ) -> Precedent {
        // That one computer may call a medical device says nothing about the others.
        let has_peers = |target: &Target| {
            self.host.has_purpose()
                || self.host.has_kind
                    && deed.concern.analogy != Analogy::AnyTool
                    && target.role != Role::MedicalDevice
        };
        let do_peers = target.filter(has_peers).is_some_and(|target| {
            let key = Key::of_peers(deed.topic, &self.host, &target.host);
            self.baseline.usual(key, self.now).any(|user| user.id != self.host.id)
                && deed.is_within(self.baseline.peak(key))
        });
        match own {
            Some(Precedent::SameKindOfTarget) => Precedent::SameKindOfTarget,
            _ if !self.sharers(deed).is_empty() => Precedent::Shared,
            Some(similar) => similar,
            None if do_peers => Precedent::Similar,
            None if self.lacks_history(deed, target) => Precedent::Unknown,
            None => Precedent::None,
        }
    }

    /// An act of the learning period had no history then, and an open finding does not make it graver later.
    fn lacks_history(&self, deed: &Deed<'_>, target: Option<Target>) -> bool {
        if self.period.is_learning()
            || deed.used.is_disputed() && self.period.was_learning(deed.began())
        {
            return deed.concern.first_day != FirstDay::Anyone;
        }
        match deed.concern.newcomer {
            Newcomer::Neither => false,
            Newcomer::Device => self.is_new_device(deed.used),
            Newcomer::Target => target.is_some_and(|target| !target.is_established),
        }
    }

    /// The first hosts that have begun the same deed, if they are enough for a change in the hospital.
    pub(super) fn sharers(&self, deed: &Deed<'_>) -> Vec<User> {
        let among = match deed.concern.rollout {
            Rollout::Site => Among::Site(&self.history.site),
            Rollout::Model => Among::Kind(self.host.kind),
            Rollout::Fleet if deed.object.name().is_some() => Among::Fleet,
            Rollout::Fleet | Rollout::Nobody => return Vec::new(),
        };
        let users = self.baseline.users(Key::new(deed.topic, deed.object, among)).iter();
        // The open findings of other hosts are no excuse for a medical one that follows days later.
        let is_recent =
            |user: &User| !self.role.is_medical() || deed.used.first.since(user.first) <= NEW_FOR;
        let new: Vec<_> = users
            .filter(|user| !self.baseline.is_usual(user, self.now) && is_recent(user))
            .copied()
            .collect();
        // Software goes to computers, or to one model. Devices of different kinds share only an attacker.
        let is_software = || {
            let hosts: Vec<_> =
                new.iter().filter_map(|user| self.other_host(user.id)).chain([self.host]).collect();
            hosts.iter().all(|host| !host.is_fixed_function)
                || hosts.iter().all(|host| host.kind == self.host.kind)
        };
        let is_rollout = deed.concern.rollout != Rollout::Fleet || is_software();
        if new.len() >= SHARERS_MIN && is_rollout { new } else { Vec::new() }
    }

    /// The role of the host that a deed endangers.
    fn at_stake(&self, deed: &Deed<'_>, target: Option<Target>) -> Option<Role> {
        if deed.concern.is_outbound() { Some(self.role) } else { target.map(|one| one.role) }
    }

    fn importance(
        &self,
        deed: &Deed<'_>,
        target: Option<Target>,
        is_widespread: bool,
    ) -> Importance {
        let established = target.filter(|target| target.is_established);
        // Only the acts of protected hosts are watched while a site learns.
        let is_early = deed.concern.first_day == FirstDay::Protected && self.period.is_learning();
        let is_protected = match deed.concern.stake {
            Stake::ProtectedTarget => established.is_some_and(|target| target.role.is_protected()),
            Stake::AnyServer => established.is_some_and(|target| {
                target.role != Role::Office
                    || self.role.is_protected()
                    || deed.used.lasting(deed.object).is_some()
            }),
            Stake::ProtectedActor => is_early || self.role.is_protected(),
        };
        match (is_widespread, is_protected, self.at_stake(deed, target)) {
            (false, false, _) => Importance::Ordinary,
            (false, true, Some(Role::Equipment)) if !is_early => Importance::Supporting,
            _ => Importance::Protected,
        }
    }
}

/// The precedent in the host's own habits. `new` counts the deed's new targets of this kind.
fn own_precedent(
    deed: &Deed<'_>,
    kind: Role,
    new: usize,
    habits: &Habits<'_>,
) -> Option<Precedent> {
    let analogy = deed.concern.analogy;
    let protocol = telling_protocol(deed.used).filter(|_| analogy == Analogy::SameProtocol);
    let mut usual = 0;
    let mut on_other_kinds = 0;
    let mut with_other_tools = 0;
    for (&(topic, other_protocol, other_kind), &(count, peak)) in habits {
        let is_same_act = (topic == deed.topic || protocol.is_some() && protocol == other_protocol)
            && deed.is_within(peak);
        match (is_same_act, other_kind == kind, analogy) {
            (true, true, _) => usual += count,
            (true, false, Analogy::AnyTarget | Analogy::AnyTool) => on_other_kinds += count,
            (false, true, Analogy::AnyTool) => with_other_tools += count,
            _ => {}
        }
    }
    let explains = |targets: usize| targets > 0 && new <= targets * NEW_PER_USUAL;
    if explains(usual) {
        return Some(Precedent::SameKindOfTarget);
    }
    // One tool on one host does not make an administrator of every computer.
    let is_administrator = explains(with_other_tools) || with_other_tools >= SPREAD_MIN;
    (usual + on_other_kinds > 0 || is_administrator).then_some(Precedent::Similar)
}
