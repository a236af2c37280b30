//! Discovery: one service tried on many internal addresses, at any speed and over any transport.

use std::collections::{HashMap, HashSet};
use std::net::IpAddr;

use wardmesh_common::net::Transport;
use wardmesh_common::wording::counted;
use wardmesh_domain::state::alerts::Alert;
use wardmesh_domain::state::findings::Severity;
use wardmesh_domain::state::learning::ADMINISTRATION_PORTS;
use wardmesh_domain::state::settings::HostRole;
use wardmesh_store::rollups::{DAY, Reply, Row, floor};

use super::history::Target;
use super::hosts::{Host, hash};
use super::rules::{Case, Report, span};

/// Addresses without a device; or new targets that do not answer; or new targets of a host that polls nobody.
const UNUSED_MIN: usize = 40;
const REFUSED_MIN: usize = 50;
const NEW_MIN: usize = 100;

/// A host with this many usual peers on a service is polling it.
const POLLED_MIN: usize = 10;

/// A scan tries an address a few times. A poller keeps calling hosts that are gone.
const TRIES_MAX: u64 = 4;

/// About 20 bytes each.
const ATTEMPTS_MAX: usize = 3_000_000;

pub(super) fn is_attempt(row: &Row) -> bool {
    let is_group = match row.responder.ip {
        IpAddr::V4(ip) => ip.is_multicast() || ip.octets()[3] == 255,
        IpAddr::V6(ip) => ip.is_multicast(),
    };
    // A DHCP server offers addresses that no device has yet. Windows looks for updates on port 7680 of absent peers.
    row.behaviour().is_none()
        && !row.responder.external
        && !is_group
        && !matches!(row.port, Some(68 | 546 | 7_680))
}

pub(super) fn has_answer(row: &Row) -> bool {
    row.is_answered()
        || row.reply == Reply::Empty && row.counts.total_packets() > 2 * row.counts.flows
}

fn is_administration(transport: Transport, port: Option<u16>) -> bool {
    transport == Transport::Tcp && port.is_some_and(|port| ADMINISTRATION_PORTS.contains(&port))
}

/// Counts the addresses that each host has tried on each service.
#[derive(Debug, Default)]
pub(super) struct Attempts {
    tried: HashSet<u64>,
    counts: HashMap<u64, u8>,
}

impl Attempts {
    pub(super) fn is_full(&self) -> bool {
        self.tried.len() >= ATTEMPTS_MAX
    }

    /// Returns whether the row adds a target to what may be a sweep.
    pub(super) fn note(&mut self, row: &Row, host: &Host) -> bool {
        if !is_attempt(row)
            || has_answer(row)
                && !host.is_workstation
                && !is_administration(row.transport, row.port)
            || self.is_full()
        {
            return false;
        }
        let service = hash((host.id, row.transport, row.port));
        if !self.tried.insert(hash((service, row.responder.ip, floor(row.counts.first, DAY)))) {
            return false;
        }
        let count = self.counts.entry(service).or_default();
        *count = count.saturating_add(1);
        usize::from(*count) >= UNUSED_MIN
    }
}

impl Case<'_> {
    pub(super) fn sweeps(&self) -> impl Iterator<Item = Alert> {
        let services = self.history.targets.iter().filter(|(_, targets)| {
            targets.len() >= UNUSED_MIN
                && !self.device.router
                && !self.has_role(&[HostRole::Monitoring])
        });
        services.filter_map(|(service, targets)| self.sweep(*service, targets))
    }

    fn sweep(
        &self,
        (transport, port): (Transport, Option<u16>),
        targets: &HashMap<IpAddr, Target>,
    ) -> Option<Alert> {
        let mut tried: Vec<_> =
            targets.iter().filter(|(_, one)| (1..=TRIES_MAX).contains(&one.recent_flows)).collect();
        tried.sort_unstable_by_key(|(ip, _)| **ip);
        let count = |is_counted: &dyn Fn(&Target) -> bool| {
            tried.iter().filter(|(_, one)| is_counted(one)).count()
        };
        let is_new = |one: &Target| self.period.is_new(one.first, self.now);
        let is_usual = |one: &Target| self.period.is_usual(one.first, self.now);
        let polled = targets
            .values()
            .filter(|one| (one.has_answered || one.is_device) && is_usual(one))
            .count();
        let unused = count(&|one| !one.has_answered && !one.is_device && !is_usual(one));
        let is_sweep = unused >= UNUSED_MIN.max(tried.len() / 5)
            || polled < POLLED_MIN && count(&|one| is_new(one) && !one.has_answered) >= REFUSED_MIN
            || polled < POLLED_MIN
                && count(&is_new) >= NEW_MIN
                && (self.host.is_workstation || is_administration(transport, port));
        let service =
            port.map_or_else(|| transport.to_string(), |port| format!("{transport} {port}"));
        if !is_sweep || self.is_expected("host-scan", &service) {
            return None;
        }
        let times = || tried.iter().filter(|(_, one)| !is_usual(one)).map(|(_, one)| one.last);
        let (first, last) = (times().min()?, times().max()?);
        let report = Report {
            rule: "host-scan",
            severity: Severity::High,
            did: format!(
                "scanned {} on {} addresses in {}",
                service.to_uppercase().replace(' ', " port "),
                tried.len(),
                span(last.since(first))
            ),
            evidence: format!(
                "{} addresses answered, and {unused} have no known device",
                count(&|one| one.has_answered)
            ),
            normal: format!("It usually uses this service on {}", counted(polled as u64, "host")),
        };
        let mut alert = self.alert(report, last);
        (alert.facts.transport, alert.facts.ports) = (Some(transport), port.into_iter().collect());
        alert.targets = tried
            .iter()
            .filter(|(_, one)| one.is_device || one.has_answered)
            .map(|(ip, one)| (**ip, one.has_answered))
            .collect();
        Some(alert)
    }
}
