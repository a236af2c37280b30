//! One host under examination, and the wording that all rules share.

use std::borrow::Cow;
use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;
use wardmesh_domain::state::alerts::{Alert, AlertKey, Endpoint};
use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::evidence::Field;
use wardmesh_domain::state::expectations::TARGET;
use wardmesh_domain::state::findings::Severity;
use wardmesh_domain::state::settings::HostRole;
use wardmesh_store::rollups::End;

use super::baseline::{Baseline, Period};
use super::history::{History, Use};
use super::hosts::Host;
use crate::summary::display_name;

pub(super) struct Case<'a> {
    pub(super) state: &'a State,
    pub(super) tenant: &'a TenantId,
    pub(super) baseline: &'a Baseline,
    pub(super) history: &'a History,
    pub(super) device: Cow<'a, Device>,
    pub(super) host: Host,
    pub(super) period: Period,
    /// The time of the host's latest packet in its history, and its address.
    pub(super) now: Timestamp,
    ip: IpAddr,
}

/// The texts of a finding.
pub(super) struct Report {
    pub(super) rule: &'static str,
    pub(super) severity: Severity,
    /// The end of the title, after the host and its site.
    pub(super) did: String,
    pub(super) evidence: String,
    pub(super) normal: String,
}

/// `40 seconds`, `12 minutes` or `3 hours`.
pub(super) fn span(time: Duration) -> String {
    match time.as_secs() {
        seconds @ ..120 => format!("{} seconds", seconds.max(2)),
        seconds @ ..7_200 => format!("{} minutes", seconds / 60),
        seconds => format!("{} hours", seconds / 3_600),
    }
}

/// The first few items, and the number of the others.
pub(super) fn some(items: impl IntoIterator<Item = impl ToString>) -> String {
    let all: Vec<_> = items.into_iter().map(|item| item.to_string()).collect();
    match all.split_at_checked(4).filter(|(_, rest)| !rest.is_empty()) {
        Some((first, rest)) => format!("{} and {} more", first.join(", "), rest.len()),
        None => all.join(", "),
    }
}

impl<'a> Case<'a> {
    pub(super) fn new(
        state: &'a State,
        tenant: &'a TenantId,
        baseline: &'a Baseline,
        id: DeviceId,
        history: &'a History,
    ) -> Option<Self> {
        let (device, (now, ip)) = (state.shown(state.device(tenant, id)?)?, history.now?);
        Some(Self {
            state,
            tenant,
            baseline,
            history,
            host: Host::of(&device),
            device,
            period: baseline.period(&history.site),
            now,
            ip,
        })
    }

    pub(super) fn alerts(&self) -> Vec<Alert> {
        let mut alerts = Vec::new();
        if !self.has_role(&[HostRole::Scanner]) {
            alerts
                .extend(self.sweeps().chain(self.administration()).chain(self.password_attacks()));
        }
        if !self.host.is_relay && !self.has_role(&[HostRole::Proxy]) {
            alerts.extend(self.outbound());
        }
        alerts.extend(
            self.name_poisoning()
                .into_iter()
                .chain(self.impersonation())
                .chain(self.harvesting())
                .chain(self.hl7_senders()),
        );
        alerts
    }

    pub(super) fn has_role(&self, roles: &[HostRole]) -> bool {
        self.state.is_authorised(self.tenant, &self.history.site, roles, self.ip)
    }

    pub(super) fn is_new(&self, one: &Use) -> bool {
        self.period.is_new(one.first, self.now)
    }

    pub(super) fn other(&self, id: DeviceId) -> Option<Cow<'a, Device>> {
        self.state.shown(self.state.device(self.tenant, self.state.whole_of(id))?)
    }

    /// A peer's name and address.
    pub(super) fn name(&self, end: &End) -> String {
        let name = end.device.and_then(|id| self.other(id)).map(|device| display_name(&device));
        name.filter(|name| *name != end.ip.to_string())
            .map_or_else(|| end.ip.to_string(), |name| format!("{name} ({})", end.ip))
    }

    /// The host's model or class, for comparisons.
    pub(super) fn kind(&self) -> &str {
        self.device.value(Field::Model).or(self.device.value(Field::Class)).unwrap_or("host")
    }

    fn source(&self) -> Endpoint {
        Endpoint {
            device: Some(self.host.id),
            ip: Some(self.ip).filter(|ip| !ip.is_unspecified()),
            mac: self.device.macs().next(),
        }
    }

    pub(super) fn is_expected(&self, rule: &str, target: &str) -> bool {
        self.state.is_expected((self.tenant, &self.history.site), rule, Some(self.source()), target)
    }

    /// An alert for the host's one finding of a rule.
    pub(super) fn alert(&self, report: Report, at: Timestamp) -> Alert {
        let (site, source) = (&self.history.site, self.source());
        let key = AlertKey::new(report.rule, Some(site.clone()), &self.host.id.to_string());
        let mut alert = Alert::new(
            key,
            report.severity,
            format!("{} at {site} {}", source.address().unwrap_or_default(), report.did),
            at,
        );
        (alert.devices, alert.facts.source) = (vec![self.host.id], Some(source));
        alert.detail.extend([
            ("evidence".to_owned(), report.evidence),
            ("normal".to_owned(), report.normal),
        ]);
        alert
    }

    /// An alert for its finding of a rule and a target, unless that is expected.
    pub(super) fn alert_for(&self, target: &str, report: Report, one: &Use) -> Option<Alert> {
        let (mut alert, row) = (self.alert(report, one.latest.counts.last), &one.latest);
        alert.key.key = format!("{} to {target}", self.host.id);
        alert.detail.extend([
            (TARGET.to_owned(), target.to_owned()),
            ("began".to_owned(), one.recent.first.to_string()),
        ]);
        if !row.responder.ip.is_unspecified() {
            alert.facts.peer = Some(Endpoint {
                device: row.responder.device,
                ip: Some(row.responder.ip),
                mac: None,
            });
            (alert.facts.transport, alert.facts.ports) =
                (Some(row.transport), row.port.into_iter().collect());
        }
        alert.facts.protocol =
            row.protocol.as_deref().filter(|_| row.behaviour().is_none()).map(str::to_owned);
        (!self.is_expected(&alert.key.rule, target)).then_some(alert)
    }
}
