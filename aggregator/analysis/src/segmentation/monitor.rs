//! Finds violations, interruptions, drift and obsolete rules at one site. The result depends only on its inputs, so any leader can repeat it.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use crate::summary::built_in;
use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wording::counted;
use wardmesh_domain::correlate::Severity;
use wardmesh_domain::state::State;
use wardmesh_domain::state::alerts::{Alert, AlertKey, Endpoint, Facts};
use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::segmentation::Prefix;
use wardmesh_domain::state::segmentation::{Drift, Family, Protocol, Revision};

use super::deployed::Deployed;
use super::drift::{leaks, moves};
use super::interruption::{Call, Ground, Outcome, unanswered};
use super::level::Level;
use super::mitigation::untrusted_exemptions;
use super::needs::has_alarms;
use super::resolve::{refreshed, resolve};
use super::roles::Derived;
use super::ruleset::Ruleset;
use super::site::{Devices, Site};
use super::traffic::Flow;
use super::traffic::{Conversation, History, Traffic};
use super::{sample, sample_of};
use crate::rulesets::rollback;

pub(super) const VIOLATED: &str = "policy-violated";
pub(super) const DRIFT: &str = "policy-drift";
pub(super) const INTERRUPTION: &str = "policy-interruption";
const RETIREMENT: &str = "policy-retirement";

/// The addresses in one member of a finding's details, which holds 1,000 bytes, and the number of such members.
const PEERS_IN_DETAIL: usize = 23;
const PEER_DETAILS_MAX: usize = 24;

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
        let monitored = self.monitored.iter().flat_map(|policy| site.subjects(&policy.content));
        monitored.chain(self.deployed.iter().flat_map(|one| one.devices(site))).collect()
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
            self.deployed.iter().map(|one| traffic.history(site, one.devices(site))).collect();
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
        // A device's call to any other host is also a violation, because it may be an implant's.
        let excused = flows(|one| one.outcome == Outcome::Cut(Ground::CareHost));
        let attempts = flows(|one| one.is_attempt());
        let alerts = self.violations(site, traffic, &excused, &attempts);
        let mut report = Report { alerts, drifts: Vec::new() };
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
                report.alerts.extend(interruption(deployed, &Vec::from_iter(own), site));
            }
            let Some(reason) = obsolete else { continue };
            let title = format!(
                "The {} '{}' can be retired at {}: {reason}",
                target.kind(),
                policy.name,
                site.id
            );
            let mut alert = alert(RETIREMENT, policy, site, Severity::Low, title, now);
            alert.key.key = format!("{}, revision {}", policy.name, policy.number);
            alert.devices.extend(devices);
            report.alerts.push(alert);
        }
        report
    }

    /// Traffic that none of a device's allow-lists allows, or that `contain` closes. Unanswered callers, other than
    /// `attempts`, and internal pings are not its doing. `cuts` are reported only as interruptions.
    fn violations(
        &self,
        site: &Site,
        traffic: &Traffic,
        cuts: &BTreeSet<Flow>,
        attempts: &BTreeSet<Flow>,
    ) -> Vec<Alert> {
        let compile = |policy: &Arc<Revision>| {
            let definition = &policy.content.definition;
            let history = traffic.history(site, site.subjects(&policy.content));
            let mut resolution = resolve(definition, &history).0;
            resolution.peers.entry(Derived::Care.peer()).and_modify(|care| care.extend(&self.care));
            let is_allow_list = Level::of(definition) != Level::Contain;
            Compiled { rules: Ruleset::new(definition, &resolution), history, is_allow_list }
        };
        let all: Vec<_> = self.monitored.iter().chain(&self.version_1).map(compile).collect();
        let violates = |own: &Compiled<'_>, one: &Conversation| {
            let mut lists = all.iter().filter(|other| {
                own.is_allow_list
                    && other.is_allow_list
                    && other.history.subjects.contains(&one.device)
            });
            let is_act = one.answered
                || !cuts.contains(&one.flow())
                    && (one.is_outbound() || attempts.contains(&one.flow()));
            // The policy did not select a host before an answer named it.
            let is_after_naming = site.named_at(one.device).is_none_or(|at| one.totals.last > at);
            is_act
                && is_after_naming
                && (one.protocol != Protocol::ICMP || one.peer.external)
                && own.blocks(one)
                && lists.all(|other| other.blocks(one))
        };
        let alerts = self.monitored.iter().zip(&all).filter_map(|(policy, own)| {
            let title = format!("Policy '{}' was violated at {}", policy.name, site.id);
            let flows: Vec<_> =
                own.history.conversations.iter().filter(|one| violates(own, one)).collect();
            with_flows(
                alert(VIOLATED, policy, site, Severity::Medium, title, Timestamp::EPOCH),
                &flows,
                site,
            )
        });
        alerts.collect()
    }
}

/// A monitored policy with today's addresses, and the traffic of its devices.
struct Compiled<'a> {
    rules: Ruleset,
    history: History<'a>,
    is_allow_list: bool,
}

impl Compiled<'_> {
    fn blocks(&self, one: &Conversation) -> bool {
        self.rules.blocker(one.direction, one.peer_ip(), one.protocol, one.port).is_some()
    }
}

impl Report {
    fn add_drift(&mut self, deployed: &Deployed, history: &History<'_>, now: Timestamp) {
        let Deployed { policy, deployment, .. } = deployed;
        let site = history.site;
        let leaks = leaks(deployed.definition(), deployment, history);
        let moves = moves(deployed, site);
        let (kind, name) = (policy.content.target.kind(), &policy.name);
        let title = format!(
            "Traffic that the deployed {kind} '{name}' forbids was answered at {}",
            site.id
        );
        self.alerts.extend(with_flows(
            alert(DRIFT, policy, site, Severity::High, title, now),
            &leaks,
            site,
        ));
        let moved: Devices = moves.values().map(|one| site.whole_of(one.device)).collect();
        if !moves.is_empty() {
            let changes = sample(moves.values().map(|one| &one.text));
            let title = format!(
                "Addresses in the deployed {kind} '{name}' changed at {}: {changes}",
                site.id
            );
            let mut alert = alert(DRIFT, policy, site, Severity::High, title, now);
            alert.key.key = format!("{name}, addresses");
            alert.devices.extend(&moved);
            self.alerts.push(alert);
        }
        let is_mitigating =
            policy.content.target.advisory.is_some() && !deployment.protected.is_empty();
        let opened = is_mitigating
            .then(|| {
                untrusted_exemptions(
                    &policy.content.definition,
                    &refreshed(deployment.resolution.clone(), site),
                    site,
                )
            })
            .flatten();
        if let Some(reason) = &opened {
            let title = format!(
                "The deployed {kind} '{name}' no longer mitigates at {}: {reason}",
                site.id
            );
            let mut alert = alert(DRIFT, policy, site, Severity::High, title, now);
            alert.key.key = format!("{name}, exemptions");
            alert.devices.extend(&history.subjects);
            self.alerts.push(alert);
        }
        let affects_all =
            opened.is_some() || !leaks.is_empty() || moves.values().any(|one| one.is_peer);
        let unprotected: Vec<_> = deployment
            .protected
            .iter()
            .copied()
            .filter(|id| affects_all || moved.contains(&site.whole_of(*id)))
            .collect();
        if !unprotected.is_empty() || !moves.is_empty() || (affects_all && !deployment.drifted) {
            let (name, site, moved) = (name.clone(), site.id.clone(), moves.into_keys().collect());
            self.drifts.push(Drift { name, site, confirmed_at: deployment.at, unprotected, moved });
        }
    }

    /// Drops the alerts that would add nothing to their findings.
    pub fn keep_new(&mut self, state: &State, tenant: &TenantId) {
        self.alerts.retain_mut(|alert| {
            let Some(finding) = state.finding_of(tenant, &alert.key) else { return true };
            let known: Devices =
                state.devices_of(finding).into_iter().map(|id| state.whole_of(id)).collect();
            let mut is_new =
                alert.at > finding.last_seen || alert.devices.iter().any(|id| !known.contains(id));
            // A finding takes its text only from an alert of its own severity, and this one must name every peer.
            if alert.key.rule == INTERRUPTION && finding.status.is_pending() {
                alert.severity = alert.severity.max(finding.severity);
                is_new |= alert.detail.get("peers") != finding.detail.get("peers");
            }
            alert.at = alert.at.max(finding.last_seen.plus(Duration::from_nanos(1)));
            is_new && alert.key.rule != RETIREMENT
        });
    }
}

/// One alert for a policy's interrupted calls. It describes the most severe, and of those the latest, and names every peer.
fn interruption(deployed: &Deployed, all: &[Call<'_>], site: &Site) -> Option<Alert> {
    let is_critical = |one: &Call<'_>| {
        let ends = || one.conversation.peer.device.into_iter().chain([one.conversation.device]);
        one.is_cut()
            && (site.has_life_support(built_in(), ends())
                || ends().filter_map(|id| site.host(id)).any(|end| has_alarms(built_in(), end)))
    };
    let last = |one: &Call<'_>| one.conversation.totals.last_silent;
    let first = all.iter().max_by_key(|one| (is_critical(one), one.is_cut(), last(one)))?;
    let policy = &deployed.policy;
    let kind = policy.content.target.kind();
    let name = &policy.name;
    let title = match first.outcome {
        Outcome::Cut(Ground::CareHost) => {
            format!("The deployed {kind} '{name}' cuts off care traffic at {}", site.id)
        }
        Outcome::Cut(_) => {
            format!("The deployed {kind} '{name}' may cut off care traffic at {}", site.id)
        }
        _ => {
            format!("Allowed calls go unanswered under the deployed {kind} '{name}' at {}", site.id)
        }
    };
    let severity = if is_critical(first) { Severity::Critical } else { Severity::High };
    let mut alert = with_flows(
        alert(INTERRUPTION, policy, site, severity, title, Timestamp::EPOCH),
        &[first.conversation],
        site,
    )?;
    alert.at = all.iter().map(last).max()?;
    alert.devices =
        all.iter().map(|one| one.conversation.device).collect::<Devices>().into_iter().collect();
    let peers: BTreeSet<_> = all.iter().map(|one| one.conversation.peer.ip).collect();
    if peers.len() > 1 {
        alert.title += &format!(", and {}", counted(peers.len() as u64 - 1, "more peer"));
    }
    let details = [
        ("address", first.conversation.peer.ip.to_string()),
        ("likely_rule", first.likely_rule()),
        ("rollback", rollback(deployed.format, name, &site.id)),
    ];
    alert.detail.extend(details.map(|(key, value)| (key.to_owned(), value)));
    if let Outcome::Cut(ground) = first.outcome {
        alert.detail.insert("reason".to_owned(), ground.text().to_owned());
    }
    alert.detail.extend(peer_details(&Vec::from_iter(peers)));
    Some(alert)
}

/// `peers`, `peers_2` and so on. The last one counts the addresses that do not fit.
fn peer_details(peers: &[IpAddr]) -> impl Iterator<Item = (String, String)> {
    let starts = (0..peers.len()).step_by(PEERS_IN_DETAIL).take(PEER_DETAILS_MAX);
    starts.zip(1..).map(|(start, number)| {
        let key = if number == 1 { "peers".to_owned() } else { format!("peers_{number}") };
        let most = if number == PEER_DETAILS_MAX { peers.len() } else { PEERS_IN_DETAIL };
        (key, sample_of(peers[start..].iter().take(most), PEERS_IN_DETAIL))
    })
}

fn alert(
    rule: &str,
    policy: &Revision,
    site: &Site,
    severity: Severity,
    title: String,
    at: Timestamp,
) -> Alert {
    let mut alert =
        Alert::new(AlertKey::new(rule, Some(site.id.clone()), &policy.name), severity, title, at);
    alert.detail = [
        ("policy".to_owned(), policy.name.clone()),
        ("revision".to_owned(), policy.number.to_string()),
    ]
    .into();
    alert
}

/// Adds the devices of some flows and the facts of the latest; `None` without flows.
fn with_flows(mut alert: Alert, flows: &[&Conversation], site: &Site) -> Option<Alert> {
    let latest = flows.iter().max_by_key(|one| one.totals.last)?;
    let end = |device: Option<DeviceId>, ip| Some(Endpoint { device, ip: Some(ip), mac: None });
    let (source, peer) = latest
        .direction
        .order(end(Some(latest.device), latest.address), end(latest.peer.device, latest.peer.ip));
    let transport = match latest.protocol {
        Protocol::TCP => Transport::Tcp,
        Protocol::UDP => Transport::Udp,
        Protocol::ICMP => Transport::Icmp,
        other => Transport::Other(other.number(Family::V4)),
    };
    let ports = Vec::from_iter(latest.protocol.has_ports().then_some(latest.port));
    let text = format!("{}, {}", site.name(latest.device), latest.describe());
    alert.at = latest.totals.last;
    alert.title = format!("{}: {text}", alert.title);
    alert.facts = Facts {
        source,
        peer,
        transport: Some(transport),
        ports,
        protocol: latest.totals.application.as_deref().map(str::to_owned),
    };
    alert.devices = flows.iter().map(|one| one.device).collect::<Devices>().into_iter().collect();
    alert.detail.insert("latest".to_owned(), text);
    Some(alert)
}
