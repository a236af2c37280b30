//! Discovery at any speed: a few services tried on many addresses, or many ports on one.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::net::{IpAddr, Ipv4Addr};

use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wording::counted;
use wardmesh_domain::correlate::catalogue::CATALOGUE;
use wardmesh_domain::state::Feature;
use wardmesh_domain::state::detection::alerts::Alert;
use wardmesh_domain::state::detection::expectations::TARGET;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::learning::ADMINISTRATION_PORTS;
use wardmesh_store::rollups::{DAY, End, HOUR, Reply, Row, floor};

use super::acts::{Object, Service, Topic};
use super::case::Case;
use super::concerns::{Concern, HOST_SCAN, PORT_SCAN};
use super::history::{Target, Use};
use super::hosts::{Host, hash};
use super::roles::Role;
use super::statements::{Report, add_amounts, some, span};
use super::weighing::Deed;

/// Addresses without a device; or new targets that do not answer; or new targets of a host that polls nobody.
const UNUSED_MIN: usize = 40;
const REFUSED_MIN: usize = 50;
const NEW_MIN: usize = 100;

/// A medical device has few peers, so fewer new ones that do not answer are a scan.
const DEVICE_REFUSED_MIN: usize = 10;

/// A scan of a few ports tries each on this many new addresses, and this many of all its attempts fail.
const WIDE_ADDRESSES_MIN: usize = 5;
const WIDE_REFUSED_MIN: usize = 20;

/// Blocked browsers and updaters call many internet addresses on these.
const WEB_PORTS: [u16; 2] = [80, 443];

/// The closed ports of one host that make a scan.
const PORTS_MIN: usize = 40;

/// Media streams go unanswered to UDP ports from here on.
const MEDIA_PORTS: u16 = 16_384;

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
    // Only a scanner calls internet addresses that it has not looked up and that do not answer.
    let is_blind = || {
        row.transport == Transport::Tcp
            && row.peer_name.is_none()
            && !has_answer(row)
            && row.port.is_some_and(|port| !WEB_PORTS.contains(&port))
    };
    // A DHCP server offers addresses that no device has yet. Windows looks for updates on port 7680 of absent peers.
    row.behaviour().is_none()
        && (!row.responder.external || is_blind())
        && (!is_group || row.responder.external && row.transport == Transport::Tcp)
        && !matches!(row.port, Some(68 | 546 | 7_680))
}

pub(super) fn has_answer(row: &Row) -> bool {
    row.is_answered()
        || row.reply == Reply::Empty && row.counts.total_packets() > 2 * row.counts.flows
}

fn is_administration(transport: Transport, port: Option<u16>) -> bool {
    transport == Transport::Tcp && port.is_some_and(|port| ADMINISTRATION_PORTS.contains(&port))
}

fn is_probed_port(transport: Transport, port: Option<u16>) -> bool {
    matches!((transport, port), (Transport::Tcp, Some(_)) | (Transport::Udp, Some(..MEDIA_PORTS)))
}

/// Counts the addresses that each host has tried on each service, the closed ports that it has tried on each address, and its failures.
#[derive(Clone, Debug, Default)]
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
        let is_closed = !has_answer(row) && is_probed_port(row.transport, row.port);
        let has_many_ports =
            is_closed && self.count(hash((host.id, row.responder.ip))) >= PORTS_MIN;
        let refused_min =
            if host.role == Role::MedicalDevice { DEVICE_REFUSED_MIN } else { WIDE_REFUSED_MIN };
        let has_many_refusals = !has_answer(row) && self.count(hash(host.id)) >= refused_min;
        self.count(service) >= UNUSED_MIN || has_many_ports || has_many_refusals
    }

    fn count(&mut self, key: u64) -> usize {
        let count = self.counts.entry(key).or_default();
        *count = count.saturating_add(1);
        usize::from(*count)
    }
}

/// A host's scans, and what they account for even if an exception covers them.
#[derive(Default)]
pub(super) struct Scans {
    pub(super) alerts: Vec<Alert>,
    services: Vec<Service>,
    hosts: Vec<IpAddr>,
    /// A sensor has just reported one.
    has_signal: bool,
}

impl Scans {
    pub(super) fn has_tried(&self, service: Service, ip: IpAddr) -> bool {
        self.has_signal || self.services.contains(&service) || self.hosts.contains(&ip)
    }
}

/// One address that a host tried on one service.
#[derive(Clone, Copy)]
struct Attempt<'a> {
    service: Service,
    ip: IpAddr,
    target: &'a Target,
}

/// `tcp 445`, as exceptions name the target of a sweep.
fn service_name(Service(transport, port): Service) -> String {
    port.map_or_else(|| transport.to_string(), |port| format!("{transport} {port}"))
}

fn count(attempts: &[Attempt<'_>], is_counted: impl Fn(&Target) -> bool) -> usize {
    attempts.iter().filter(|one| is_counted(one.target)).count()
}

impl Case<'_> {
    /// A router's attempts are those of the hosts behind it.
    pub(super) fn scans(&self) -> Scans {
        let rules = CATALOGUE.iter().filter(|rule| rule.covers_attempts());
        let mut signals =
            rules.filter_map(|rule| self.state.finding_of(self.tenant, &self.key(rule.name, None)));
        let has_signal =
            signals.any(|one| one.severity > Severity::Low && self.now.since(one.last_seen) <= DAY);
        let mut scans = Scans { has_signal, ..Scans::default() };
        let mut by_host = BTreeMap::<_, Vec<_>>::new();
        let mut wide = Vec::new();
        let services = self.history.targets.iter().filter(|_| !self.device.router);
        for (&(transport, port), targets) in BTreeMap::from_iter(services) {
            let service = Service(transport, port);
            let recent = targets.iter().filter(|(_, one)| one.recent_flows > 0);
            let recent = recent.filter(|(_, one)| !(one.is_external && self.host.is_relay));
            let mut tried: Vec<_> =
                recent.map(|(ip, target)| Attempt { service, ip: *ip, target }).collect();
            tried.sort_unstable_by_key(|one| one.ip);
            if port.is_some() && is_probed_port(transport, port) {
                let new = tried.iter().filter(|one| !self.has_usually_tried(one.target));
                new.for_each(|one| by_host.entry((one.ip, transport)).or_default().push(*one));
            }
            tried.retain(|one| one.target.recent_flows <= TRIES_MAX);
            if self.is_sweep(service, &tried) {
                scans.services.push(service);
                scans.alerts.extend(self.host_scan(&tried));
                continue;
            }
            tried.retain(|one| self.is_newly_tried(one.target) && !one.target.is_external);
            if transport == Transport::Tcp && tried.len() >= WIDE_ADDRESSES_MIN {
                wide.append(&mut tried);
            }
        }
        for ((ip, _), tried) in by_host {
            if count(&tried, |one| !one.has_answered) >= PORTS_MIN {
                scans.hosts.push(ip);
                scans.alerts.extend(self.port_scan(&tried));
            }
        }
        let services = BTreeSet::from_iter(wide.iter().map(|one| one.service));
        let refused = count(&wide, |one| !one.has_answered);
        if scans.hosts.is_empty()
            && services.len() > 1
            && refused >= WIDE_REFUSED_MIN.max(wide.len() / 2)
        {
            scans.services.extend(services);
            scans.alerts.extend(self.host_scan(&wide));
        }
        scans
    }

    fn is_newly_tried(&self, one: &Target) -> bool {
        !self.period.is_learning() && !self.has_usually_tried(one)
    }

    /// The hosts on which it usually uses a service.
    fn polled(&self, Service(transport, port): Service) -> usize {
        let all =
            self.history.targets.get(&(transport, port)).into_iter().flat_map(HashMap::values);
        all.filter(|one| (one.has_answered || one.is_device) && self.has_usually_tried(one)).count()
    }

    fn unused(&self, tried: &[Attempt<'_>]) -> usize {
        count(tried, |one| !one.has_answered && !one.is_device && !self.has_usually_tried(one))
    }

    fn is_sweep(&self, service: Service, tried: &[Attempt<'_>]) -> bool {
        let refused_min =
            if self.role == Role::MedicalDevice { DEVICE_REFUSED_MIN } else { REFUSED_MIN };
        let is_broad = || {
            count(tried, |one| self.is_newly_tried(one)) >= NEW_MIN
                && (self.host.is_workstation || is_administration(service.0, service.1))
        };
        let refused = count(tried, |one| self.is_newly_tried(one) && !one.has_answered);
        self.unused(tried) >= UNUSED_MIN.max(tried.len() / 5)
            || (refused >= refused_min || is_broad()) && self.polled(service) < POLLED_MIN
    }

    /// Weighs some attempts as one act on `peer`, and words the result.
    fn scan(
        &self,
        concern: &'static Concern,
        peer: End,
        tried: &[Attempt<'_>],
        report: impl FnOnce(&str) -> Report,
    ) -> Option<Alert> {
        let new = || tried.iter().map(|one| one.target).filter(|one| !self.has_usually_tried(one));
        let mut total = self.history.attempt.clone()?;
        Service(total.transport, total.port) = tried.first()?.service;
        total.responder = peer;
        total.protocol = None;
        // A host that answered long before the first failure was ordinary work.
        let failed_at = new().filter(|one| !one.has_answered).map(|one| one.first).min();
        let is_part = |first: &Timestamp| failed_at.is_none_or(|at| first.plus(HOUR) >= at);
        total.counts.first = new().map(|one| one.first).filter(is_part).min()?;
        total.counts.last = new().map(|one| one.last).max()?;
        let mut used = Use::of_total(&total);
        // Addresses that it usually tries were left out, so the rest is new however long the scan takes.
        used.first = used.first.max(self.since);
        let object = Object::Host(wardmesh_inventory::flows::Host::from(&peer));
        let verdicts =
            self.weigh(vec![Deed::new(concern, Topic::Scan, &object, &used, self.since)]);
        let report = report(&span(total.counts.last.since(used.first)));
        let mut alert = self.alert_of(None, verdicts.first()?, &verdicts, &report);
        alert.set_detail("began", total.counts.first.to_string());
        alert.detail.remove(TARGET);
        alert.facts.transport = Some(total.transport);
        let ports = BTreeSet::from_iter(tried.iter().filter_map(|one| one.service.1));
        alert.facts.ports = Vec::from_iter(ports);
        if self.state.has(Feature::Paging) {
            alert.ask_if_doubtful(self.role == Role::MedicalDevice);
        }
        Some(alert)
    }

    fn is_scan_excused(&self, concern: &Concern, target: &str, alert: &Alert) -> bool {
        self.is_excused((concern.rule, concern.roles), target, (alert.severity, alert.at))
    }

    /// `tried` are the ports that are new to the host.
    fn port_scan(&self, tried: &[Attempt<'_>]) -> Option<Alert> {
        let Attempt { ip, target, .. } = *tried.first()?;
        let closed = count(tried, |one| !one.has_answered);
        let device = self.state.holder_of(self.tenant, &self.history.site, ip, target.last);
        let peer = End { ip, device, external: target.is_external };
        let mut alert = self.scan(&PORT_SCAN, peer, tried, |time| Report {
            did: format!("scanned many ports of {ip}"),
            evidence: format!(
                "It tried {} ports in {time}, and {closed} did not answer",
                tried.len()
            ),
            techniques: Vec::new(),
        })?;
        alert.set_detail("normal", "It had not used these ports before");
        add_amounts(&mut alert, [("ports", tried.len() as u64), ("unanswered", closed as u64)]);
        alert.targets = vec![(ip, closed < tried.len())];
        let target = wardmesh_inventory::flows::Host::from(&peer).to_string();
        (!self.is_scan_excused(&PORT_SCAN, &target, &alert)).then_some(alert)
    }

    fn host_scan(&self, tried: &[Attempt<'_>]) -> Option<Alert> {
        let services = BTreeSet::from_iter(tried.iter().map(|one| one.service));
        let mut answers = BTreeMap::<_, (bool, &Target)>::new();
        for one in tried {
            answers.entry(one.ip).or_insert((false, one.target)).0 |= one.target.has_answered;
        }
        let answered = answers.values().filter(|(has_answered, _)| *has_answered).count();
        let unknown =
            answers.values().filter(|(answered, one)| !answered && !one.is_device).count();
        let external = answers.values().filter(|(_, one)| one.is_external).count();
        let place = match external {
            0 => String::new(),
            _ => format!(", {external} of them on the internet"),
        };
        let names =
            services.iter().map(|one| service_name(*one).to_uppercase().replace(' ', " port "));
        let nobody = End { ip: Ipv4Addr::UNSPECIFIED.into(), device: None, external: false };
        let mut alert = self.scan(&HOST_SCAN, nobody, tried, |time| Report {
            did: format!("scanned {} on {} addresses in {time}{place}", some(names), answers.len()),
            evidence: format!(
                "{answered} of the addresses answered, and {unknown} have no known device"
            ),
            techniques: Vec::new(),
        })?;
        let polled = services.iter().map(|one| self.polled(*one)).max()?;
        let normal = format!("It usually uses this service on {}", counted(polled as u64, "host"));
        alert.set_detail("normal", normal);
        add_amounts(
            &mut alert,
            [("addresses", answers.len() as u64), ("answered", answered as u64)],
        );
        let reached = answers.iter().filter(|(_, (answered, one))| *answered || one.is_device);
        alert.targets = reached.map(|(ip, (answered, _))| (*ip, *answered)).collect();
        let is_excused =
            |one: &Service| self.is_scan_excused(&HOST_SCAN, &service_name(*one), &alert);
        (!services.iter().all(is_excused)).then_some(alert)
    }
}
