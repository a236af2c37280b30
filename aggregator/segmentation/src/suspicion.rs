//! Recognises the traffic behind a site's open findings, which must never be learned.

use std::collections::BTreeMap;
use std::net::IpAddr;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_detection::findings::{began, traffic};
use wardmesh_domain::correlate::{Severity, catalogue};
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::alerts::Facts;
use wardmesh_domain::state::detection::findings::Finding;
use wardmesh_domain::state::inventory::devices::LATENESS;
use wardmesh_domain::state::inventory::standing::Period;
use wardmesh_domain::state::resources::segmentation::Direction;

use crate::ruleset::Ruleset;
use crate::traffic::Conversation;

#[derive(Default)]
pub(super) struct Suspicions {
    by_source: BTreeMap<IpAddr, Vec<(String, Facts)>>,
    /// The time of the attacks that each device is the source of.
    pub(super) attacks: BTreeMap<DeviceId, Period>,
    /// The same for any step of an intrusion, except one that a viewer's ordinary work resembles.
    pub(super) intrusions: BTreeMap<DeviceId, Period>,
    /// External peers that these devices first used at or after a time.
    external: BTreeMap<DeviceId, Vec<(String, Timestamp)>>,
    /// Rules that were broken after a time. Their findings name only the latest flow.
    broken: Vec<(String, Ruleset, Timestamp)>,
}

fn is_hostile(rule: &str) -> bool {
    catalogue::find(rule).is_some_and(|definition| definition.is_act())
}

fn is_intrusive(rule: &str) -> bool {
    let tactic = catalogue::find(rule).and_then(catalogue::Definition::tactic);
    tactic.is_some_and(|tactic| tactic != catalogue::Tactic::Collection)
}

/// The deployed or approved rules behind a drift or violation finding, and the time from which they applied.
fn broken_rules(state: &State, finding: &Finding, site: &SiteId) -> Option<(Ruleset, Timestamp)> {
    // A finding about changed addresses or a listing has no latest flow.
    finding.detail.get("latest")?;
    let (tenant, name) = (&finding.cause.tenant, finding.detail.get("policy")?);
    let rollout = state.rollouts(tenant, name).into_iter().find(|one| one.site == *site)?;
    let (number, resolution, since) =
        match (RuleName::find(&finding.rule), &rollout.deployment, &rollout.approval) {
            (Some(RuleName::PolicyDrift), Some(one), _) => (one.revision, &one.resolution, one.at),
            (Some(RuleName::PolicyViolated), _, Some(one)) => {
                (one.simulation.revision, &one.simulation.resolution, one.at)
            }
            _ => return None,
        };
    let revision =
        state.policy_revisions(tenant, name).into_iter().find(|one| one.number == number)?;
    Some((Ruleset::new(&revision.content.definition, resolution), since))
}

impl Suspicions {
    pub(super) fn at(state: &State, tenant: &TenantId, site: &SiteId) -> Self {
        let mut all = Self::default();
        for finding in state
            .findings(tenant, None)
            .filter(|one| one.severity >= Severity::Medium && one.sites.contains(site))
        {
            let rule = finding.rule.as_str();
            let row = catalogue::find(rule);
            if row.is_some_and(|row| row.is_hygiene)
                || !finding.status.is_pending()
                || state.suppression_of(finding).is_some()
            {
                continue;
            }
            if row.is_some_and(|row| row.omits_peers) || rule == RuleName::IndicatorSeen {
                for device in state.devices_of(finding) {
                    all.external
                        .entry(state.whole_of(device))
                        .or_default()
                        .push((rule.to_owned(), finding.first_seen.minus(LATENESS)));
                }
            }
            if let Some((rules, since)) = broken_rules(state, finding, site) {
                all.broken.push((rule.to_owned(), rules, since));
            }
            let facts = traffic(state, finding);
            if let Some(source) = facts.source.and_then(|source| source.device) {
                let period =
                    Period { first: began(finding), last: finding.last_seen, sightings: 1 };
                let extend = |periods: &mut BTreeMap<DeviceId, Period>| {
                    let known = periods.entry(state.whole_of(source)).or_insert(period);
                    known.first = known.first.min(period.first);
                    known.last = known.last.max(period.last);
                };
                if is_hostile(rule) {
                    extend(&mut all.attacks);
                }
                if is_intrusive(rule) {
                    extend(&mut all.intrusions);
                }
            }
            if let Some(source) =
                facts.source.and_then(|source| source.ip).filter(|_| finding.own_sites().len() == 1)
            {
                all.by_source.entry(source).or_default().push((rule.to_owned(), facts));
            }
        }
        all
    }

    pub(super) fn is_attacker(&self, ip: IpAddr) -> bool {
        self.by_source.get(&ip).into_iter().flatten().any(|(rule, _)| is_hostile(rule))
    }

    /// The rule of a finding about this traffic. An attacker is suspect on every port, unless it is the policy's own device.
    pub(super) fn rule_about(&self, one: &Conversation) -> Option<&str> {
        let (source, destination) = one.direction.order(one.address, one.peer.ip);
        let named = self.by_source.get(&source).into_iter().flatten().find(|(rule, facts)| {
            let peer = facts.peer.and_then(|peer| peer.ip);
            let is_named = (peer.is_some() || !facts.ports.is_empty())
                && peer.is_none_or(|peer| peer == destination)
                && (facts.ports.is_empty() || facts.ports.contains(&one.port));
            is_named || (one.direction == Direction::Inbound && is_hostile(rule))
        });
        let external = self
            .external
            .get(&one.device)
            .into_iter()
            .flatten()
            .find(|(_, since)| one.peer.external && one.totals.first >= *since);
        let broken = self.broken.iter().find(|(_, rules, since)| rules.forbids_after(one, *since));
        let rule = named.map(|(rule, _)| rule).or(external.map(|(rule, _)| rule));
        rule.or(broken.map(|(rule, ..)| rule)).map(String::as_str)
    }
}
