//! Behaviours that an analyst has marked as expected for a source and a target. Since apply version 3.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::ops::Bound::Included;

use wardmesh_common::id::{DeviceId, FindingId, SiteId, TenantId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::alerts::{Alert, Endpoint, Facts};
use super::exceptions::{self, Applied};
use super::finding_devices::Role;
use super::findings::{Finding, Severity};
use crate::correlate::catalogue::{self, Tactic};
use crate::state::actor::{Call, Handler, Scope, Scoped};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};
use crate::state::storage::text::{REASON_LENGTH_MAX, clipped, clipped_to};
use crate::state::{Feature, State};

/// The member of a finding's `detail` that names its targets, if they are no devices.
pub const TARGET: &str = "target";
pub const TARGET_SEPARATOR: &str = "; ";

/// The member of `detail` in a finding about a change that many hosts share. Such a finding has no source.
pub const SHARED: &str = "shared";

pub(super) const EXPECTATIONS_MAX: usize = 65_536;

/// One source that may do something to one target.
#[derive(Clone, Debug)]
pub struct Expectation {
    tenant: TenantId,
    pub site: SiteId,
    pub rule: String,
    /// A device ID, an address or the prefix of a VPN pool; empty for a rule without a source.
    pub source: String,
    /// A device ID, an address, a domain or a service.
    pub target: String,
    /// The log index of the decision. All targets of one finding share it.
    pub number: u64,
    pub by: String,
    pub reason: String,
    pub at: Timestamp,
    /// The answered finding's severity, since apply version 7. With it, the row covers every rule up to medium, and its
    /// own rule above that only if the finding was.
    severity: Option<Severity>,
}

record!(Expectation { tenant, site, rule, source, target, number, by, reason, at } trailing { severity });

type Key = (TenantId, SiteId, Vec<String>);

/// Sorts after the name of every rule.
const LAST_RULE: &str = "~";

fn key((tenant, site): (&TenantId, &SiteId), parts: &[&str]) -> Key {
    (tenant.clone(), site.clone(), parts.iter().map(|part| (*part).to_owned()).collect())
}

/// A row for one rule starts with that rule, as released. Rows for all rules lie together, by source and target.
impl Entity for Expectation {
    type Key = Key;
    const KIND: u8 = 147;

    fn key(&self) -> Self::Key {
        let place = (&self.tenant, &self.site);
        match self.severity {
            Some(_) => key(place, &["", &self.source, &self.target, &self.rule]),
            None => key(place, &[&self.rule, &self.source, &self.target]),
        }
    }
}

impl Removable for Expectation {}

impl Scoped for Expectation {
    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn sites(&self) -> &[SiteId] {
        std::slice::from_ref(&self.site)
    }
}

pub(in crate::state) const EXPECT: Handler<(SiteId, FindingId)> = Handler {
    apply: State::expect,
    audit: Some(|(site, id)| ("expect", id.to_string(), format!("at {site}"))),
    scope: |(site, _)| Scope::Sites(vec![site.clone()]),
};

pub(in crate::state) const WITHDRAW: Handler<(SiteId, u64)> = Handler {
    apply: |state, call, (site, number)| {
        let rows = state.tables.expectations.in_row_order();
        let keys: Vec<_> = rows
            .filter(|row| {
                (&row.tenant, &row.site, row.number) == (call.actor.tenant, site, *number)
            })
            .map(Entity::key)
            .collect();
        let receipt = if keys.is_empty() { Receipt::NotFound } else { Receipt::Accepted };
        state.tables.expectations.remove(keys);
        receipt
    },
    audit: Some(|(site, number)| {
        ("withdraw-expectation", number.to_string(), format!("at {site}"))
    }),
    scope: |(site, _)| Scope::Sites(vec![site.clone()]),
};

fn name(end: Endpoint) -> Option<String> {
    end.device.map(|id| id.to_string()).or_else(|| end.address())
}

/// The services of a sweep, or else the other end. Empty for an act on a whole network.
fn targets(rule: &str, facts: &Facts) -> Vec<String> {
    match facts.transport.filter(|_| rule == RuleName::HostScan) {
        Some(transport) if facts.ports.is_empty() => vec![transport.to_string()],
        Some(transport) => facts.ports.iter().map(|port| format!("{transport} {port}")).collect(),
        None => vec![facts.peer.and_then(name).unwrap_or_default()],
    }
}

/// Whether the findings of a rule can be marked as expected.
pub fn is_expectable(rule: &str) -> bool {
    catalogue::find(rule).is_some_and(|one| one.is_expectable)
}

impl State {
    fn expect(&mut self, call: &mut Call<'_>, (site, id): &(SiteId, FindingId)) -> Receipt {
        let Some(finding) = self
            .finding(call.actor.tenant, *id)
            .filter(|one| one.own_sites() == [site.clone()])
            .cloned()
        else {
            return Receipt::NotFound;
        };
        let is_task = catalogue::find(&finding.rule).is_some_and(|rule| rule.is_task());
        let Some(facts) = self
            .context_of(&finding)
            .filter(|_| is_expectable(&finding.rule) && (!is_task || self.has(Feature::Paging)))
            .map(|context| context.facts.clone())
        else {
            return Receipt::Refused(format!(
                "{} has no single source and target: suppress it instead",
                finding.rule
            ));
        };
        let all = self.targets_of(&finding, &facts);
        if self.tables.expectations.len() + all.len() > EXPECTATIONS_MAX {
            return Receipt::Refused(format!(
                "the limit of {EXPECTATIONS_MAX} expected behaviours is reached: withdraw unused ones"
            ));
        }
        let source = self.expected_source(&finding, site, &facts);
        let covers_other_rules = self.has(Feature::Paging) && !source.is_empty();
        for target in all {
            self.tables.expectations.insert(Expectation {
                tenant: finding.cause.tenant.clone(),
                site: site.clone(),
                rule: finding.rule.clone(),
                source: source.clone(),
                target,
                number: call.entry.index,
                by: clipped(call.actor.by).to_owned(),
                reason: clipped_to(call.actor.reason, REASON_LENGTH_MAX).to_owned(),
                at: call.entry.at,
                severity: covers_other_rules.then_some(finding.severity),
            });
        }
        let others = self.findings(call.actor.tenant, None).rev();
        let others = others.filter(|one| covers_other_rules && self.is_answered(one, site));
        let answered = Vec::from_iter(others.filter(|one| one.id != *id).cloned());
        for finding in answered.into_iter().chain([finding]) {
            for cause in self.incident_ending_with(&finding).into_iter().chain([finding.cause]) {
                self.resolve_cause(&cause, "marked as expected");
            }
        }
        Receipt::Accepted
    }

    /// The name under which the acts of a finding's source are expected.
    fn expected_source(&self, finding: &Finding, site: &SiteId, facts: &Facts) -> String {
        let source = facts.source.and_then(name).unwrap_or_default();
        if !self.has(Feature::Paging) {
            return source;
        }
        let ip = facts.source.and_then(|end| end.ip).filter(|_| finding.severity < Severity::High);
        let pool = ip.and_then(|ip| self.vpn_pool(&finding.cause.tenant, site, ip));
        // Anybody may call a service that was published, so the answer is about its host.
        let is_published = catalogue::find(&finding.rule).and_then(|rule| rule.tactic())
            == Some(Tactic::InitialAccess);
        let host = self.actor_of(finding).filter(|_| is_published);
        pool.or(host.map(|id| id.to_string())).unwrap_or(source)
    }

    /// The prefix of the VPN pool that has an address. Its hosts get another one each day.
    pub fn vpn_pool(&self, tenant: &TenantId, site: &SiteId, ip: IpAddr) -> Option<String> {
        let pool = self.network_of(tenant, site, ip).filter(|network| network.zone == "vpn");
        pool.map(|network| network.prefix.to_string())
    }

    /// Whether a finding is a pending question at a site, and all of its targets are expected.
    fn is_answered(&self, finding: &Finding, site: &SiteId) -> bool {
        let is_asked = finding.status.is_pending()
            && self.is_question(&finding.rule, finding.severity)
            && finding.own_sites().contains(site);
        let Some(context) = is_asked.then(|| self.context_of(finding)).flatten() else {
            return false;
        };
        let place = (&finding.cause.tenant, site);
        let source = context.facts.source;
        let targets = self.targets_of(finding, &context.facts);
        let act = (finding.rule.as_str(), finding.severity);
        !targets.is_empty()
            && targets.iter().all(|target| self.expectation(place, act, source, target).is_some())
    }

    fn targets_of(&self, finding: &Finding, facts: &Facts) -> BTreeSet<String> {
        let has_many = catalogue::find(&finding.rule).is_some_and(|one| one.has_many_targets);
        match finding.detail.get(TARGET) {
            _ if has_many && facts.source.is_some() => {
                self.members_of(finding, Role::Reached).keys().map(DeviceId::to_string).collect()
            }
            Some(named) => named.split(TARGET_SEPARATOR).map(str::to_owned).collect(),
            None => targets(&finding.rule, facts).into_iter().collect(),
        }
    }

    /// The ID of the exception by which a source may do what a rule reports to a target.
    /// A merged device has the expectations of its members.
    pub fn expectation(
        &self,
        (tenant, site): (&TenantId, &SiteId),
        (rule, severity): (&str, Severity),
        source: Option<Endpoint>,
        target: &str,
    ) -> Option<String> {
        if self.tables.expectations.len() == 0 {
            return None;
        }
        let members = source
            .and_then(|end| end.device)
            .into_iter()
            .flat_map(|id| self.merged_ids(tenant, id));
        let pool = source.and_then(|end| self.vpn_pool(tenant, site, end.ip?));
        let own = [source.and_then(name).unwrap_or_default()];
        let mut sources = members.map(|id| id.to_string()).chain(own).chain(pool);
        let row = sources.find_map(|source| {
            let mut answers = self.answers_for_all_rules((tenant, site), &source, target);
            let is_own_page =
                |row: &Expectation| row.rule == rule && row.severity >= Some(Severity::High);
            let answer = answers.find(|row| severity < Severity::High || is_own_page(row));
            answer.or_else(|| {
                self.tables.expectations.get(&key((tenant, site), &[rule, &source, target]))
            })
        });
        row.map(|row| exceptions::expected_id(row.number))
    }

    fn answers_for_all_rules(
        &self,
        place: (&TenantId, &SiteId),
        source: &str,
        target: &str,
    ) -> impl Iterator<Item = &Expectation> + use<'_> {
        let [first, last] = ["", LAST_RULE].map(|rule| key(place, &["", source, target, rule]));
        self.tables.expectations.range((Included(first), Included(last)))
    }

    /// Whether all that a sensor's signal reports is expected. If so, that is counted. The behaviour rules check their own alerts.
    pub(in crate::state) fn excuse_signal(&mut self, tenant: &TenantId, alert: &Alert) -> bool {
        let Some(site) = alert.key.site.as_ref().filter(|_| self.tables.expectations.len() > 0)
        else {
            return false;
        };
        let (rule, source) = (&alert.key.rule, alert.facts.source);
        let targets = targets(rule, &alert.facts);
        let act = (rule.as_str(), alert.severity);
        let ids =
            targets.iter().map(|target| self.expectation((tenant, site), act, source, target));
        let Some(ids) = ids.collect::<Option<BTreeSet<_>>>() else { return false };
        ids.into_iter().for_each(|id| self.count_exception(tenant, Applied { id, at: alert.at }));
        true
    }
}
