//! The general way to raise and clear a finding from apply version 2, inside `apply` or from a leader task.

use std::collections::BTreeMap;
use std::net::IpAddr;

use wardmesh_common::id::{DeviceId, SensorId, SiteId, TenantId};
use wardmesh_common::net::{MacAddress, Transport};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::findings::{Cause, EventRef, Finding, Severity};
use crate::correlate::{NOTICED, catalogue, noticed_at};
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;

/// Separates `RULE at SITE` from the key in a finding's subject.
pub(super) const KEY_SEPARATOR: &str = ": ";

/// The member of `detail` that is also kept for each device.
pub const LATEST: &str = "latest";

/// The identity of a finding within a tenant.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AlertKey {
    /// The rule's name.
    pub rule: String,
    /// `None` shows the finding only to callers with access to every site.
    pub site: Option<SiteId>,
    /// Distinguishes findings of one rule and site. May be empty.
    pub key: String,
}

record!(AlertKey { rule, site, key });

impl AlertKey {
    /// Names a finding.
    #[must_use]
    pub fn new(rule: RuleName, site: Option<SiteId>, key: &str) -> Self {
        Self { rule: rule.to_string(), site, key: key.to_owned() }
    }

    /// The key of a finding that alerts raised.
    #[must_use]
    pub fn of(finding: &Finding) -> Option<Self> {
        let subject = (finding.cause.kind == NOTICED).then_some(&finding.cause.subject)?;
        let key = subject.split_once(KEY_SEPARATOR).map_or("", |(_, key)| key);
        let site = finding.sites.first().cloned();
        Some(Self { rule: finding.rule.clone(), site, key: key.to_owned() })
    }

    /// With an empty key this is the cause that version 1 used for a rule at a site.
    pub(super) fn cause(&self, tenant: &TenantId) -> Cause {
        let mut subject = self
            .site
            .as_ref()
            .map_or_else(|| self.rule.clone(), |site| noticed_at(&self.rule, site));
        if !self.key.is_empty() {
            subject.extend([KEY_SEPARATOR, &self.key]);
        }
        Cause { tenant: tenant.clone(), kind: NOTICED.to_owned(), subject }
    }
}

/// One end of the traffic behind a finding.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Endpoint {
    /// `None` for a host outside the inventory.
    pub device: Option<DeviceId>,
    /// The IP address that it used.
    pub ip: Option<IpAddr>,
    /// Its own MAC address, never that of a router.
    pub mac: Option<MacAddress>,
}

record!(Endpoint { device, ip, mac });

impl Endpoint {
    /// The IP address, or else the MAC address.
    pub fn address(&self) -> Option<String> {
        self.ip.map(|ip| ip.to_string()).or_else(|| self.mac.map(|mac| mac.to_string()))
    }
}

/// The traffic behind a finding. Ports accumulate; the other facts are those of the latest alert.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Facts {
    /// The host that acted.
    pub source: Option<Endpoint>,
    /// The other end, if there is one.
    pub peer: Option<Endpoint>,
    /// The transport protocol.
    pub transport: Option<Transport>,
    /// Destination ports.
    pub ports: Vec<u16>,
    /// The application protocol.
    pub protocol: Option<String>,
}

record!(Facts { source, peer, transport, ports, protocol });

/// One occurrence of a finding's cause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Alert {
    /// The finding to raise or update.
    pub key: AlertKey,
    /// A finding keeps its highest severity until it is resolved.
    pub severity: Severity,
    /// Empty for a signal or deviation, whose title is built from its facts.
    pub title: String,
    /// Event time.
    pub at: Timestamp,
    /// Occurrences to add.
    pub count: u64,
    /// Affected devices to add.
    pub devices: Vec<DeviceId>,
    /// The traffic behind it.
    pub facts: Facts,
    /// Addresses that the source tried, and whether each answered.
    pub targets: Vec<(IpAddr, bool)>,
    /// Rule-specific details. They replace earlier ones.
    pub detail: BTreeMap<String, String>,
    /// Supporting events to add.
    pub evidence: Vec<EventRef>,
    /// The sensor's clock was wrong, so the time says nothing about a campaign.
    pub(in crate::state) is_time_suspect: bool,
}

record!(Alert {
    key,
    severity,
    title,
    at,
    count,
    devices,
    facts,
    targets,
    detail,
    evidence,
    is_time_suspect
});

impl Alert {
    /// One occurrence without devices or facts.
    #[must_use]
    pub fn new(key: AlertKey, severity: Severity, title: String, at: Timestamp) -> Self {
        Self {
            key,
            severity,
            title,
            at,
            count: 1,
            devices: Vec::new(),
            facts: Facts::default(),
            targets: Vec::new(),
            detail: BTreeMap::new(),
            evidence: Vec::new(),
            is_time_suspect: false,
        }
    }

    /// Adds a device, with the line that the finding keeps for it.
    #[must_use]
    pub fn about(mut self, device: DeviceId, line: impl Into<String>) -> Self {
        self.devices.push(device);
        self.set_detail(LATEST, line);
        self
    }

    pub fn set_detail(&mut self, member: &str, text: impl Into<String>) {
        self.detail.insert(member.to_owned(), text.into());
    }

    /// One occurrence of a signal or deviation; `None` if the catalogue lacks the rule.
    pub(in crate::state) fn catalogued(
        rule: RuleName,
        site: &SiteId,
        at: Timestamp,
        evidence: EventRef,
    ) -> Option<Self> {
        let severity = catalogue::find(rule.as_str())?.severity;
        let key = AlertKey::new(rule, Some(site.clone()), "");
        Some(Self { evidence: vec![evidence], ..Self::new(key, severity, String::new(), at) })
    }
}

/// The alerts of a leader task. Committing them twice is harmless.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Alerts {
    /// An alert that is not later than its finding's `last_seen` is not counted.
    pub raise: Vec<Alert>,
    /// Findings whose cause has ended.
    pub clear: Vec<AlertKey>,
}

record!(Alerts { raise, clear });

pub(in crate::state) const REPORT: Handler<Alerts> = Handler {
    apply: |state, call, alerts| {
        let tenant = call.actor.tenant;
        for mut alert in alerts.raise.iter().cloned() {
            if state.finding_of(tenant, &alert.key).is_some_and(|known| alert.at <= known.last_seen)
            {
                alert.count = 0;
            }
            state.alert(tenant, alert);
        }
        alerts.clear.iter().for_each(|key| state.clear_alert(tenant, key.clone()));
        Receipt::Accepted
    },
    audit: None,
    scope: |_| Scope::Tenant,
};

/// A change that waits for the end of the command.
#[derive(Debug)]
pub(in crate::state) enum Queued {
    /// With the sensor of a signal and its site, if the tenant has several.
    Raise(Box<Alert>, Option<(SensorId, SiteId)>),
    Clear(AlertKey),
}

impl State {
    /// Raises or updates a finding at the end of this command.
    pub(in crate::state) fn alert(&mut self, tenant: &TenantId, alert: Alert) {
        self.alert_from(tenant, alert, None);
    }

    /// The same for a signal that other sensors than this one may send too.
    pub(in crate::state) fn alert_from(
        &mut self,
        tenant: &TenantId,
        alert: Alert,
        sensor: Option<(SensorId, SiteId)>,
    ) {
        if !self.is_v1() {
            self.scratch.alerts.push((tenant.clone(), Queued::Raise(Box::new(alert), sensor)));
        }
    }

    /// Resolves a finding at the end of this command, if it is pending.
    pub(in crate::state) fn clear_alert(&mut self, tenant: &TenantId, key: AlertKey) {
        if !self.is_v1() {
            self.scratch.alerts.push((tenant.clone(), Queued::Clear(key)));
        }
    }

    /// The finding that alerts with this key update.
    #[must_use]
    pub fn finding_of(&self, tenant: &TenantId, key: &AlertKey) -> Option<&Finding> {
        self.finding_by_cause(&key.cause(tenant))
    }

    /// Reports a device's deviation from its baseline, under any apply version.
    pub(in crate::state) fn note_deviation(
        &mut self,
        tenant: &TenantId,
        rule: RuleName,
        site: &SiteId,
        device: DeviceId,
        (at, what): (Timestamp, &str),
        evidence: EventRef,
    ) {
        if self.is_v1() {
            if let Some(incident) = self.incident(tenant, rule.as_str(), site, (at, evidence)) {
                incident.note(device, (at, what), evidence);
            }
        } else if let Some(alert) = Alert::catalogued(rule, site, at, evidence) {
            self.alert(tenant, alert.about(device, what));
        }
    }
}
