//! One host under examination.

use std::borrow::Cow;
use std::net::IpAddr;

use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::correlate::catalogue;
use wardmesh_domain::correlate::host_role::HostRole;
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::alerts::{Alerts, Endpoint};
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_inventory::summary::display_name;
use wardmesh_store::rollups::{DAY, End};

use super::acts::{Object, Topic};
use super::baseline::{Among, Baseline, Key, NEW_FOR, Period, User};
use super::disputes::Subject;
use super::history::{History, Target, Use};
use super::hosts::{Host, Hosts, model_or_class};
use super::roles::Role;
use super::statements::Statement;
use super::{Excuses, Fleet, Sources};

pub(super) struct Case<'a> {
    pub(super) state: &'a State,
    pub(super) tenant: &'a TenantId,
    pub(super) baseline: &'a Baseline,
    hosts: &'a Hosts,
    excuses: &'a Excuses,
    pub(super) history: &'a History,
    pub(super) device: Cow<'a, Device>,
    pub(super) host: Host,
    pub(super) role: Role,
    pub(super) period: Period,
    /// The first day whose amounts count: yesterday, unless that was learned.
    pub(super) since: Timestamp,
    /// The time of the host's latest packet in its history, and its address.
    pub(super) now: Timestamp,
    ip: IpAddr,
}

impl<'a> Case<'a> {
    pub(super) fn new(
        state: &'a State,
        sources: &'a Sources<'_>,
        fleet: &'a Fleet,
        history: &'a History,
    ) -> Option<Self> {
        let device = state.shown_device(sources.tenant, history.id)?;
        let (now, ip) = history.now?;
        let host = Host::of(&device);
        let period = fleet.baseline.period(&history.site);
        let yesterday = history.day.minus(DAY);
        Some(Self {
            state,
            tenant: sources.tenant,
            baseline: &fleet.baseline,
            hosts: &fleet.hosts,
            excuses: &sources.excuses,
            history,
            device,
            host,
            role: fleet.baseline.role(&history.site, &host, now),
            period,
            since: if period.learned() < Some(yesterday) { yesterday } else { history.day },
            now,
            ip,
        })
    }

    /// The host's alerts, and the keys of the findings that they make redundant.
    pub(super) fn report(self) -> Alerts {
        let mut out = Alerts::default();
        let scans = self.scans();
        let mut statements: Vec<Statement> = scans.alerts.iter().cloned().map(Into::into).collect();
        let single = [self.name_poisoning(), self.impersonation()].into_iter().flatten();
        statements.extend(self.administration().into_iter().chain(single).map(Into::into));
        statements
            .extend(self.password_attacks().into_iter().chain(self.directory()).chain(self.data()));
        statements.extend(self.outbound().into_iter().chain(self.inbound()).chain(self.floods()));
        statements.extend(self.harvesting().into_iter().chain(self.hl7_senders()));
        statements.extend(self.first_writes(&statements));
        statements.extend(self.beacons(statements.iter().any(Statement::is_alarm)));
        // A rule that the cluster's apply version lacks must not stand in for an older one.
        let version = self.state.apply_version();
        statements.retain(|one| {
            catalogue::find(&one.alert.key.rule).is_some_and(|rule| rule.since() <= version)
        });
        // A host that has done something else is no longer one among many.
        let has_alarm = statements.iter().any(Statement::is_alarm);
        statements.extend(self.first_accesses(&scans, &statements, &mut out.clear));
        out.raise.extend(self.novelties(&scans, &statements));
        for Statement { alert, grouped, replaces } in statements {
            if grouped.is_some() && has_alarm {
                out.raise.push(alert);
            } else {
                out.raise.push(grouped.unwrap_or(alert));
                out.clear.extend(replaces);
            }
        }
        out
    }

    /// The ID of the exception that gives an address one of these roles.
    pub(super) fn role_of(&self, ip: IpAddr, roles: &[HostRole]) -> Option<String> {
        self.state.authorisation(self.tenant, &self.history.site, roles, ip)
    }

    pub(super) fn has_role(&self, roles: &[HostRole]) -> bool {
        self.role_of(self.ip, roles).is_some()
    }

    /// Counts a use of the host's role `administration`.
    pub(super) fn note_listed_job(&self, at: Timestamp) {
        self.excuses.note(self.role_of(self.ip, &[HostRole::Administration]), at);
    }

    /// Whether an exception covers an act: the host's role, or a decision about the target for this host or for all.
    pub(super) fn is_excused(
        &self,
        (rule, roles): (RuleName, &[HostRole]),
        target: &str,
        (severity, at): (Severity, Timestamp),
    ) -> bool {
        let place = (self.tenant, &self.history.site);
        let expected =
            |source| self.state.expectation(place, (rule.as_str(), severity), source, target);
        let id = self.role_of(self.ip, roles).or_else(|| expected(Some(self.source())));
        self.excuses.note(id.or_else(|| expected(None)), at)
    }

    /// Whether an act is a precedent for the host itself.
    pub(super) fn is_usual(&self, one: &Use) -> bool {
        self.period.is_usual(one.first, self.now) && !one.is_disputed()
    }

    /// The hosts of the site that usually do something to an object.
    pub(super) fn usual_at_site(
        &self,
        topic: Topic,
        object: &Object<'_>,
    ) -> impl Iterator<Item = &'a User> + use<'a> {
        self.baseline.usual(Key::new(topic, object, Among::Site(&self.history.site)), self.now)
    }

    /// Whether the host usually does something to an object.
    pub(super) fn usually(&self, topic: Topic, object: &Object<'static>) -> bool {
        self.history.get(topic, object).is_some_and(|one| self.is_usual(one))
    }

    pub(super) fn has_usually_tried(&self, one: &Target) -> bool {
        self.period.is_usual(one.first, self.now)
            && !self.baseline.disputes.covers(self.host.id, Subject::NETWORK, one.first)
    }

    /// Whether a host had been there for a while at a time.
    pub(super) fn is_established(&self, host: &Host, at: Timestamp) -> bool {
        self.period.is_usual(host.first_seen, at)
    }

    /// Whether the host is a device or a clinical system that had just arrived when an act began.
    pub(super) fn is_new_device(&self, one: &Use) -> bool {
        let arrived = self.host.first_seen;
        self.host.has_purpose()
            && self.period.learned().is_some_and(|end| arrived > end)
            && one.first.since(arrived) < self.period.learning.max(NEW_FOR)
    }

    pub(super) fn other(&self, id: DeviceId) -> Option<Cow<'a, Device>> {
        self.state.shown_device(self.tenant, self.state.whole_of(id))
    }

    pub(super) fn other_host(&self, id: DeviceId) -> Option<Host> {
        self.hosts.known(&self.history.site, id).or_else(|| Some(Host::of(&*self.other(id)?)))
    }

    /// A peer's name and address.
    pub(super) fn name(&self, end: &End) -> String {
        let name = end.device.and_then(|id| self.other(id)).map(|device| display_name(&device));
        name.filter(|name| *name != end.ip.to_string())
            .map_or_else(|| end.ip.to_string(), |name| format!("{name} ({})", end.ip))
    }

    /// The host's model or class, for comparisons.
    pub(super) fn kind(&self) -> &str {
        model_or_class(&self.device).unwrap_or("host")
    }

    pub(super) fn source(&self) -> Endpoint {
        Endpoint {
            device: Some(self.host.id),
            ip: Some(self.ip).filter(|ip| !ip.is_unspecified()),
            mac: self.device.macs().next(),
        }
    }
}
