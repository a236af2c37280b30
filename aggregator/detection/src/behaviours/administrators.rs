//! The hosts that look after others, which are proposed once for the role `administration`.

use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::net::Transport;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wording::counted;
use wardmesh_domain::correlate::host_role::HostRole;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Alerts};
use wardmesh_domain::state::detection::finding_devices;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::{Feature, State};
use wardmesh_inventory::uses::site_of;
use wardmesh_store::rollups::{HOUR, Row};

use super::Fleet;
use super::acts::Topic;
use super::baseline::Baseline;
use super::disputes::Subject;
use super::hosts::Host;
use super::roles::Role;

/// The hosts that a usual administration host looks after, and the earliest ones that are kept.
const ADMINISTERED_MIN: usize = 3;
const TARGETS_MAX: usize = 6;

/// The computers that poll an agent's server, and the earliest ones that are kept.
const POLLERS_MIN: usize = 10;
const POLLERS_MAX: usize = 32;

/// An agent makes small calls in this many hours of the day. On a web port, they must outlast a working day.
const POLL_BYTES_MAX: u64 = 20_000;
const POLL_HOURS_MIN: u32 = 3;
const WEB_POLL_HOURS_MIN: u32 = 14;

#[derive(Clone, Debug, Default)]
pub(super) struct Administrators {
    /// Each host's earliest targets, with its first session on each.
    targets: HashMap<DeviceId, Vec<(Timestamp, DeviceId)>>,
    /// By server and TCP port, each computer's hours of the day as bits.
    polls: HashMap<(DeviceId, u16), BTreeMap<DeviceId, u32>>,
}

impl Administrators {
    pub(super) fn note(&mut self, row: &Row, topic: Topic, actor: &Host, target: &Host) {
        let counts = &row.counts;
        match topic {
            Topic::Administers(_) => {
                let targets = self.targets.entry(actor.id).or_default();
                match targets.iter_mut().find(|(_, known)| *known == target.id) {
                    Some((earliest, _)) => *earliest = counts.first.min(*earliest),
                    None => targets.push((counts.first, target.id)),
                }
                targets.sort_unstable();
                targets.truncate(TARGETS_MAX);
            }
            Topic::Uses(service)
                if (actor.role, target.role) == (Role::Office, Role::Other)
                    && let (Transport::Tcp, Some(port @ (80 | 443 | 1_024..))) =
                        (service.0, service.1)
                    && matches!(row.protocol.as_deref(), None | Some("http" | "tls"))
                    && counts.total_bytes() <= counts.flows.saturating_mul(POLL_BYTES_MAX)
                    && !target.is_relay =>
            {
                let computers = self.polls.entry((target.id, port)).or_default();
                if computers.len() < POLLERS_MAX || computers.contains_key(&actor.id) {
                    *computers.entry(actor.id).or_default() |= row.active_hours();
                }
            }
            _ => {}
        }
    }
}

impl Baseline {
    /// Whether a host usually administers several others.
    pub(super) fn is_administrator(&self, site: &SiteId, host: DeviceId, now: Timestamp) -> bool {
        let targets = self.administrators.targets.get(&host).into_iter().flatten();
        let usual = targets.filter(|(first, target)| {
            self.period(site).is_usual(*first, now)
                && !self.disputes.covers(host, Subject::device(*target), *first)
        });
        usual.count() >= ADMINISTERED_MIN
    }

    /// The alerts of the one finding that proposes the administration hosts of a site.
    fn proposal(&self, state: &State, tenant: &TenantId, site: &SiteId) -> Vec<Alert> {
        let Administrators { targets, polls } = &self.administrators;
        let polled =
            BTreeMap::from_iter(polls).into_iter().filter_map(|((id, port), computers)| {
                let least = if *port < 1_024 { WEB_POLL_HOURS_MIN } else { POLL_HOURS_MIN };
                let count = computers.values().filter(|hours| hours.count_ones() >= least).count();
                (count >= POLLERS_MIN).then(|| {
                    (*id, format!("At least {count} computers poll it on TCP port {port}"))
                })
            });
        let now = self.period(site).last;
        let administering = targets.iter().filter(|(id, _)| self.is_administrator(site, **id, now));
        let administering = administering
            .map(|(id, own)| (*id, format!("It administers at least {} hosts", own.len())));
        let mut hosts = BTreeMap::from_iter(administering.chain(polled));
        hosts.retain(|id, _| {
            let row = state.shown_device(tenant, *id);
            row.is_some_and(|row| site_of(&row) == site && Role::of(&row) != Role::MedicalDevice)
                && unlisted(state, tenant, site, *id).is_some()
        });
        let count = counted(hosts.len() as u64, "administration host");
        let title = format!("Learning has ended at {site}: confirm {count} under Questions");
        let alert = Alert::new(key(site), Severity::Low, title, now);
        hosts.into_iter().map(|(id, reason)| alert.clone().about(id, reason)).collect()
    }
}

impl Fleet {
    /// Makes the proposal of each site that has learned, and clears it once all of its hosts are listed.
    pub(super) fn review_proposals(
        &mut self,
        state: &State,
        tenant: &TenantId,
        alerts: &mut Alerts,
    ) {
        for site in state.sites(tenant).map(|site| &site.id).filter(|_| state.has(Feature::Paging))
        {
            let period = self.baseline.period(site);
            let has_learned = period.learned().is_some_and(|end| end.since(period.last) <= HOUR);
            match state.finding_of(tenant, &key(site)) {
                Some(known)
                    if known.status.is_pending() && proposed(state, tenant, site).is_empty() =>
                {
                    alerts.clear.push(key(site));
                }
                None if has_learned && self.proposed.insert(site.clone()) => {
                    alerts.raise.extend(self.baseline.proposal(state, tenant, site));
                }
                _ => {}
            }
        }
    }
}

/// The finding that holds the proposal.
fn key(site: &SiteId) -> AlertKey {
    AlertKey::new(RuleName::RiskyHabits, Some(site.clone()), "administration")
}

/// A device's latest address, unless that has a role which covers it already.
fn unlisted(state: &State, tenant: &TenantId, site: &SiteId, id: DeviceId) -> Option<IpAddr> {
    let device = state.shown_device(tenant, id)?;
    let ip = device.ips.iter().max_by_key(|own| (own.ip.is_ipv4(), own.last_seen))?.ip;
    let roles = [HostRole::Administration, HostRole::Scanner];
    state.authorisation(tenant, site, &roles, ip).is_none().then_some(ip)
}

pub struct ProposedHost {
    pub id: DeviceId,
    pub ip: IpAddr,
    pub reason: String,
}

/// The hosts of a site's pending proposal that are not listed yet.
pub fn proposed(state: &State, tenant: &TenantId, site: &SiteId) -> Vec<ProposedHost> {
    let finding =
        state.finding_of(tenant, &key(site)).filter(|one| state.status_of(one).is_pending());
    let members =
        finding.into_iter().flat_map(|one| state.members_of(one, finding_devices::Role::Affected));
    let hosts = members.filter_map(|(id, member)| {
        Some(ProposedHost {
            id,
            ip: unlisted(state, tenant, site, id)?,
            reason: member.detail.clone(),
        })
    });
    hosts.collect()
}
