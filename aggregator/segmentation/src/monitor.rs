//! Finds violations, interruptions, drift and obsolete rules at one site. The result depends only on its inputs, so any leader can repeat it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_detection::findings::traffic;
use wardmesh_domain::correlate::Severity;
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey};
use wardmesh_domain::state::detection::findings::Finding;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_domain::state::resources::segmentation::{Drift, Prefix, Protocol, Revision};

use crate::alerts::{alert, interruption, with_flows};
use crate::deployed::Deployed;
use crate::drift::Cause;
use crate::interruption::{Call, Ground, Outcome, unanswered};
use crate::level::Level;
use crate::resolve::resolve;
use crate::roles::Derived;
use crate::ruleset::Ruleset;
use crate::selection::Selection;
use crate::site::{Devices, Site};
use crate::traffic::{Conversation, Flow, History, Traffic};

/// Ends the key of a finding about outages.
const OUTAGE: &str = ", outage";

/// The first apply version with documents.
pub(super) const DOCUMENTS_VERSION: u16 = 4;

/// The policies that are watched at one site.
#[derive(Default)]
pub struct Watched {
    monitored: Vec<Arc<Revision>>,
    /// Version 1 policies. They raise their own violations, but allow traffic here too.
    version_1: Vec<Arc<Revision>>,
    deployed: Vec<Deployed>,
    /// The care networks and hosts that the latest simulations found in all of the site's traffic.
    care: BTreeSet<Prefix>,
}

#[derive(Default)]
pub struct Report {
    pub alerts: Vec<Alert>,
    pub drifts: Vec<Drift>,
    /// The findings whose cause is over.
    pub ended: Vec<Ended>,
    /// The documents to write.
    pub coverage: Vec<Change>,
    /// The source and the destination of each allowed call that waits for an answer.
    waiting: BTreeSet<(IpAddr, IpAddr)>,
}

pub struct Ended {
    pub key: AlertKey,
    /// The time of the evidence, which says nothing about a finding that was seen later. `None` for the present.
    pub(super) as_of: Option<Timestamp>,
}

/// The calls to which nothing came back under the site's deployments, by what they show.
struct Unanswered {
    /// They are reported only as interruptions.
    excused: BTreeSet<Flow>,
    attempts: BTreeSet<Flow>,
    scans: BTreeSet<Flow>,
}

/// The keys of a deployment's findings about cuts and about outages.
fn interruption_keys(policy: &str, site: &SiteId) -> [AlertKey; 2] {
    ["", OUTAGE].map(|suffix| {
        AlertKey::new(
            RuleName::PolicyInterruption,
            Some(site.clone()),
            &format!("{policy}{suffix}"),
        )
    })
}

/// Whether an alert tells nothing beyond a finished finding about cuts, which in release 0.5.0 also held the outages.
fn is_finished_outage(state: &State, tenant: &TenantId, alert: &Alert) -> bool {
    let policy = alert
        .key
        .key
        .strip_suffix(OUTAGE)
        .filter(|_| alert.key.rule == RuleName::PolicyInterruption);
    let former = policy
        .map(|policy| AlertKey::new(RuleName::PolicyInterruption, alert.key.site.clone(), policy));
    let finding = former.and_then(|key| state.finding_of(tenant, &key));
    finding.is_some_and(|one| !one.status.is_pending() && alert.at <= one.last_seen)
}

/// The pending findings about deployments that were withdrawn.
pub fn withdrawn(state: &State, tenant: &TenantId) -> Vec<AlertKey> {
    let mut keys = Vec::new();
    for Revision { name, .. } in state.latest_policies(tenant).iter().map(Arc::as_ref) {
        for rollout in state.rollouts(tenant, name).iter().filter(|one| one.deployment.is_none()) {
            keys.extend(Cause::ALL.map(|cause| cause.key(name, &rollout.site)));
            keys.extend(interruption_keys(name, &rollout.site));
        }
    }
    keys.retain(|key| state.finding_of(tenant, key).is_some_and(|one| one.status.is_pending()));
    keys
}

impl Watched {
    /// The sites of a tenant that have anything to watch.
    pub fn all(state: &State, tenant: &TenantId) -> BTreeMap<SiteId, Self> {
        let mut sites: BTreeMap<_, _> =
            state.sites(tenant).map(|site| (site.id.clone(), Self::default())).collect();
        for latest in state.latest_policies(tenant) {
            let (is_v1, is_draft) =
                (state.v1_policy(tenant, &latest.name).is_some(), latest.content.definition.draft);
            for site in sites.values_mut().filter(|_| !is_draft) {
                let list = if is_v1 { &mut site.version_1 } else { &mut site.monitored };
                list.push(Arc::clone(&latest));
            }
            let revisions = state.policy_revisions(tenant, &latest.name);
            let numbered = |number: u64| revisions.iter().find(|one| one.number == number).cloned();
            for rollout in state.rollouts(tenant, &latest.name) {
                let Some(site) = sites.get_mut(&rollout.site) else { continue };
                site.care.extend(
                    rollout
                        .simulation
                        .resolution
                        .peers
                        .get(&Derived::Care.peer())
                        .into_iter()
                        .flatten(),
                );
                let approval = rollout.approval.as_ref().filter(|_| is_draft);
                site.monitored.extend(approval.and_then(|one| numbered(one.simulation.revision)));
                site.deployed.extend(Deployed::of(state, &latest.name, &rollout));
            }
        }
        sites.retain(|_, site| {
            site.monitored.retain(|policy| policy.content.target.is_policy());
            !site.monitored.is_empty() || !site.deployed.is_empty()
        });
        sites
    }

    /// The devices whose traffic [`Self::check`] needs.
    pub fn devices(&self, site: &Site) -> Devices {
        let monitored = self.monitored.iter().map(|policy| Selection::of(site, &policy.content));
        let all = monitored.chain(self.deployed.iter().map(|one| one.selection(site)));
        all.flat_map(|selection| selection.hosts()).collect()
    }

    /// `is_exposed` tells whether a device's firmware is still affected by an advisory.
    pub fn check(
        &self,
        site: &Site,
        traffic: &Traffic,
        now: Timestamp,
        is_exposed: &dyn Fn(&Device, &str) -> bool,
    ) -> Report {
        let histories: Vec<_> =
            self.deployed.iter().map(|one| traffic.history(site, one.selection(site))).collect();
        let calls = self.deployed.iter().zip(&histories).map(|(deployed, history)| {
            let target = &deployed.policy.content.target;
            let mut calls =
                if target.is_expired(now) { Vec::new() } else { unanswered(deployed, history) };
            // A block is meant to cut its host off.
            calls.retain(|one| target.finding.is_none() || !one.is_cut());
            calls
        });
        let calls: Vec<_> = calls.collect();
        let flows = |is_wanted: fn(&Call<'_>) -> bool| -> BTreeSet<Flow> {
            let wanted = calls.iter().flatten().filter(|one| is_wanted(one));
            wanted.map(|one| one.conversation.flow()).collect()
        };
        let cuts = flows(|one| one.is_cut());
        let unanswered = Unanswered {
            // A device's call to any other host is also a violation, because it may be an implant's.
            excused: flows(|one| one.outcome == Outcome::Cut(Ground::CareHost)),
            attempts: flows(|one| one.is_attempt()),
            scans: flows(|one| one.outcome == Outcome::Scan),
        };
        let waiting = flows(|one| one.outcome == Outcome::Waiting);
        let mut report = Report {
            alerts: self.violations(site, traffic, &unanswered),
            waiting: waiting.into_iter().map(|(ends, ..)| ends).collect(),
            ..Report::default()
        };
        for ((deployed, history), calls) in self.deployed.iter().zip(&histories).zip(calls) {
            let policy = &deployed.policy;
            let target = &policy.content.target;
            let devices = deployed.devices(site);
            let is_updated = |advisory: &str| {
                devices.iter().all(|id| {
                    site.hosts.get(id).is_some_and(|host| !is_exposed(&host.device, advisory))
                })
            };
            let obsolete = match target.advisory.as_deref() {
                Some(advisory) if is_updated(advisory) => {
                    Some("none of its devices runs an affected version any more")
                }
                _ => target.is_expired(now).then_some("it has expired"),
            };
            if !target.is_expired(now) {
                report.add_drift(deployed, history, now);
                // The policy that drops a call reports it.
                let own = calls.into_iter().filter(|one| {
                    one.is_cut()
                        || one.is_interruption() && !cuts.contains(&one.conversation.flow())
                });
                report.add_interruption(deployed, history, own.collect());
            }
            let Some(reason) = obsolete else { continue };
            let title = format!(
                "The {} '{}' can be retired at {}: {reason}",
                target.kind(),
                policy.name,
                site.id
            );
            let mut alert =
                alert(RuleName::PolicyRetirement, policy, site, Severity::Low, title, now);
            alert.key.key = format!("{}, revision {}", policy.name, policy.number);
            alert.devices.extend(devices);
            report.alerts.push(alert);
        }
        report
    }

    /// Traffic that none of a device's allow-lists allows, or that `contain` closes. Unanswered callers, other than
    /// attempts, and internal pings are not its doing.
    fn violations(&self, site: &Site, traffic: &Traffic, unanswered: &Unanswered) -> Vec<Alert> {
        let Unanswered { excused, attempts, scans } = unanswered;
        let compile = |policy: &Arc<Revision>| {
            let definition = &policy.content.definition;
            let history = traffic.history(site, Selection::of(site, &policy.content));
            let mut resolution = resolve(definition, &history).0;
            resolution.peers.entry(Derived::Care.peer()).and_modify(|care| care.extend(&self.care));
            let is_allow_list = Level::of(definition) != Level::Contain;
            Compiled {
                rules: Ruleset::new(definition, &resolution),
                history,
                is_allow_list,
                saved_at: policy.at,
            }
        };
        let all: Vec<_> = self.monitored.iter().chain(&self.version_1).map(compile).collect();
        let violates = |own: &Compiled<'_>, one: &Conversation| {
            let mut lists = all.iter().filter(|other| {
                own.is_allow_list
                    && other.is_allow_list
                    && other.history.subjects.contains(&one.device)
            });
            let is_act = one.answered
                || !excused.contains(&one.flow())
                    && (one.is_outbound() || attempts.contains(&one.flow()));
            // The policy did not select a host before an answer named it. A network's earlier traffic was simulated.
            let selected_at =
                own.history.networks().map(|_| own.saved_at).or_else(|| site.named_at(one.device));
            // The policy was not learned from the computers in its networks, so their usual work would violate it.
            let is_judged = !own.history.has_computer(one) || scans.contains(&one.flow());
            is_act
                && is_judged
                && selected_at.is_none_or(|at| one.totals.last > at)
                && (one.protocol != Protocol::ICMP || one.peer.external)
                && own.blocks(one)
                && lists.all(|other| other.blocks(one))
        };
        let alerts = self.monitored.iter().zip(&all).flat_map(|(policy, own)| {
            let title = format!("Policy '{}' was violated at {}", policy.name, site.id);
            let flows: Vec<_> =
                own.history.conversations.iter().filter(|one| violates(own, one)).collect();
            // Blocked maintenance wakes nobody.
            let (stopped, others): (Vec<_>, Vec<_>) = flows.into_iter().partition(|one| {
                !one.answered && !one.is_outbound() && !scans.contains(&one.flow())
            });
            let violation = alert(
                RuleName::PolicyViolated,
                policy,
                site,
                Severity::Medium,
                title,
                Timestamp::EPOCH,
            );
            let title = format!("Policy '{}' stopped administration at {}", policy.name, site.id);
            let mut attempt = alert(
                RuleName::PolicyViolated,
                policy,
                site,
                Severity::Low,
                title,
                Timestamp::EPOCH,
            );
            attempt.key.key += ", administration";
            with_flows(violation, &others, site)
                .into_iter()
                .chain(with_flows(attempt, &stopped, site))
        });
        alerts.collect()
    }
}

/// A monitored policy with today's addresses, and the traffic of its devices.
struct Compiled<'a> {
    rules: Ruleset,
    history: History<'a>,
    is_allow_list: bool,
    saved_at: Timestamp,
}

impl Compiled<'_> {
    /// A peer's new lease does not turn its earlier traffic into a violation.
    fn blocks(&self, one: &Conversation) -> bool {
        let is_blocked =
            |peer| self.rules.blocker(one.direction, peer, one.protocol, one.port).is_some();
        is_blocked(one.peer_ip()) && is_blocked(one.peer.ip)
    }
}

impl Report {
    fn add_interruption(
        &mut self,
        deployed: &Deployed,
        history: &History<'_>,
        calls: Vec<Call<'_>>,
    ) {
        let site = history.site;
        let name = &deployed.policy.name;
        let replies = history.conversations.iter().map(|one| one.totals.last_reply);
        let as_of = replies.chain([deployed.deployment.at]).max();
        // An open finding about a cut must not hide a later outage.
        let (cuts, outages): (Vec<_>, Vec<_>) = calls.into_iter().partition(Call::is_cut);
        for (key, calls) in interruption_keys(name, &site.id).into_iter().zip([cuts, outages]) {
            match interruption(deployed, &calls, site) {
                Some(mut alert) => {
                    alert.key = key;
                    self.alerts.push(alert);
                }
                None => self.ended.push(Ended { key, as_of }),
            }
        }
    }

    /// Drops what would change no finding, and what the cluster cannot store.
    pub fn keep_new(&mut self, state: &State, tenant: &TenantId) {
        let is_waiting = |finding: &Finding| {
            let facts = traffic(state, finding);
            let ends = facts.source.and_then(|one| one.ip).zip(facts.peer.and_then(|one| one.ip));
            finding.rule == RuleName::PolicyInterruption
                && ends.is_some_and(|ends| self.waiting.contains(&ends))
        };
        self.ended.retain(|Ended { key, as_of }| {
            state.finding_of(tenant, key).is_some_and(|finding| {
                finding.status.is_pending()
                    && as_of.is_none_or(|at| finding.last_seen <= at)
                    && !is_waiting(finding)
            })
        });
        self.coverage.retain(|_| state.apply_version() >= DOCUMENTS_VERSION);
        self.alerts.retain_mut(|alert| {
            let Some(finding) = state.finding_of(tenant, &alert.key) else {
                return !is_finished_outage(state, tenant, alert);
            };
            let known: Devices =
                state.devices_of(finding).into_iter().map(|id| state.whole_of(id)).collect();
            let mut is_new =
                alert.at > finding.last_seen || alert.devices.iter().any(|id| !known.contains(id));
            // A finding takes its text only from an alert of its own severity, and this one must name every peer.
            if alert.key.rule == RuleName::PolicyInterruption && finding.status.is_pending() {
                alert.severity = alert.severity.max(finding.severity);
                is_new |= alert.detail.get("peers") != finding.detail.get("peers");
            }
            alert.at = alert.at.max(finding.last_seen.plus(Duration::from_nanos(1)));
            is_new
                && alert.key.rule != RuleName::PolicyRetirement
                && !Cause::Export.is_of(&alert.key)
        });
    }
}
