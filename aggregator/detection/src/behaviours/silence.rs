//! Impact: medical devices that report regularly stop together while the mirror goes on.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io;
use std::net::IpAddr;
use std::time::Duration;

use ipnet::IpNet;
use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Endpoint};
use wardmesh_domain::state::detection::expectations::{TARGET, TARGET_SEPARATOR};
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_inventory::cmms::units::{Inputs, Units};
use wardmesh_store::rollups::{Counts, DAY, Grain, HOUR, Query, Row};

use super::baseline::Baseline;
use super::hosts::{Host, model_or_class};
use super::statements::span;
use super::{Sources, WINDOW, sweeps};

const DEVICES_MIN: usize = 5;

/// They are at least one in this many of the devices that share a subnet, server or model and were reporting.
const ONE_IN: usize = 3;

/// The longest interval of regular reports, and the time within which the devices stop.
const INTERVAL_MAX: Duration = Duration::from_mins(6);

/// A sensor holds back the flows of a steady conversation for up to 16 minutes.
const SILENCE_MIN: Duration = Duration::from_mins(20);
const SILENCE_MAX: Duration = Duration::from_hours(12);

/// A stop within this time of day of earlier ones is a habit.
const HABIT: Duration = Duration::from_hours(2);

/// The devices of a group whose history is read.
const SAMPLED: usize = 16;

const CHECK_EVERY: Duration = Duration::from_secs(20);

/// DNS, DHCP, NTP, SNMP and syslog are not reports.
const INFRASTRUCTURE: [u16; 6] = [53, 67, 68, 123, 161, 514];

#[derive(Clone, Copy, Debug)]
struct Pulse {
    last: Timestamp,
    ip: IpAddr,
    server: IpAddr,
    kind: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Shared {
    Subnet(IpNet),
    Server(IpAddr),
    Model(u32),
}

/// Devices that stopped together on one port.
#[derive(Clone, Debug)]
struct Stop {
    port: u16,
    shared: Shared,
    /// With the time of each one's last report, in that order.
    devices: Vec<(Timestamp, DeviceId)>,
    /// Those that were reporting until then.
    among: usize,
}

/// The latest report of each regular reporter, by site and by its server's port.
#[derive(Clone, Debug, Default)]
pub(super) struct Pulses {
    sites: HashMap<SiteId, HashMap<(DeviceId, u16), Pulse>>,
    checked: Timestamp,
    /// Whether each stop whose history was read is unusual, by its first device.
    judged: HashMap<(u16, Timestamp, DeviceId), bool>,
}

fn is_regular(counts: &Counts) -> bool {
    counts.flows >= 4
        && counts.last.since(counts.first)
            <= INTERVAL_MAX.saturating_mul(counts.flows.min(1 << 20) as u32)
}

fn is_report(row: &Row) -> bool {
    sweeps::is_attempt(row)
        && row.is_established()
        && row.port.is_some_and(|port| !INFRASTRUCTURE.contains(&port))
}

impl Pulses {
    pub(super) fn note(&mut self, row: &Row, hosts: [Option<Host>; 2], baseline: &Baseline) {
        let ends = [(row.initiator, row.responder), (row.responder, row.initiator)];
        let devices = hosts.into_iter().zip(ends).filter_map(|(host, ends)| {
            Some((host.filter(|host| host.role.is_medical() && host.is_fixed_function)?, ends))
        });
        for (host, (own, other)) in devices.filter(|_| {
            is_report(row) && baseline.period(&row.site).last.since(row.counts.last) <= DAY
        }) {
            let pulses = match self.sites.get_mut(&row.site) {
                Some(pulses) => pulses,
                None => self.sites.entry(row.site.clone()).or_default(),
            };
            let key = (host.id, row.port.unwrap_or_default());
            let new =
                Pulse { last: row.counts.last, ip: own.ip, server: other.ip, kind: host.kind };
            match pulses.get_mut(&key) {
                Some(known) if known.last < new.last => *known = new,
                None if is_regular(&row.counts) => _ = pulses.insert(key, new),
                _ => {}
            }
        }
    }

    pub(super) fn alerts(
        &mut self,
        sources: &Sources<'_>,
        baseline: &Baseline,
    ) -> io::Result<Vec<Alert>> {
        let (mut alerts, at) = (Vec::new(), sources.state().at());
        if at.since(self.checked) < CHECK_EVERY {
            return Ok(alerts);
        }
        self.checked = at;
        for (site, pulses) in &mut self.sites {
            let period = baseline.period(site);
            pulses.retain(|_, pulse| period.last.since(pulse.last) <= SILENCE_MAX);
            let mut unusual = Vec::new();
            for stop in stops(pulses, period.last) {
                let (first, id) = stop.devices[0];
                if !period.is_new(first, period.last)
                    || lost_sight(&sources.state(), sources.tenant, site, first)
                {
                    continue;
                }
                let verdict = match self.judged.get(&(stop.port, first, id)) {
                    Some(verdict) => *verdict,
                    None => is_unusual(sources, site, &stop)?,
                };
                self.judged.insert((stop.port, first, id), verdict);
                unusual.extend(verdict.then_some(stop));
            }
            excuse_absent(sources, &mut unusual);
            alerts.extend(alert(sources, site, unusual, period.last));
        }
        Ok(alerts)
    }
}

fn stops(pulses: &HashMap<(DeviceId, u16), Pulse>, now: Timestamp) -> Vec<Stop> {
    let is_silent = |last: Timestamp| now.since(last) >= SILENCE_MIN;
    let shares = |pulse: &Pulse| {
        let subnet = IpNet::new(pulse.ip, if pulse.ip.is_ipv4() { 24 } else { 64 })
            .map(|net| Shared::Subnet(net.trunc()));
        subnet.into_iter().chain([Shared::Server(pulse.server), Shared::Model(pulse.kind)])
    };
    let mut groups = BTreeMap::<_, (Vec<_>, usize)>::new();
    for (&(id, port), pulse) in pulses.iter().filter(|(_, pulse)| is_silent(pulse.last)) {
        shares(pulse)
            .for_each(|shared| groups.entry((port, shared)).or_default().0.push((pulse.last, id)));
    }
    groups.retain(|_, (silent, _)| silent.len() >= DEVICES_MIN);
    if groups.is_empty() {
        return Vec::new();
    }
    for ((_, port), pulse) in pulses.iter().filter(|(_, pulse)| !is_silent(pulse.last)) {
        shares(pulse).for_each(|shared| {
            groups.get_mut(&(*port, shared)).into_iter().for_each(|(_, running)| *running += 1)
        });
    }
    let found = groups.into_iter().filter_map(|((port, shared), (mut silent, running))| {
        silent.sort_unstable();
        let windows = (0..silent.len()).map(|from| {
            from..silent.partition_point(|(last, _)| *last <= silent[from].0.plus(INTERVAL_MAX))
        });
        let among = |from: usize| running + silent.len() - from;
        let together = windows.filter(|window| {
            window.len() >= DEVICES_MIN && window.len() * ONE_IN >= among(window.start)
        });
        let window = together.max_by_key(|window| (window.end, window.len()))?;
        Some(Stop { port, shared, among: among(window.start), devices: silent[window].to_vec() })
    });
    found.collect()
}

/// Leaves out the devices that are out of service. Unreadable statements excuse nothing.
fn excuse_absent(sources: &Sources<'_>, stops: &mut Vec<Stop>) {
    if stops.is_empty() {
        return;
    }
    let inputs = Inputs::of(&sources.state(), sources.tenant);
    let Ok(units) = Units::of(&inputs) else { return };
    let state = sources.state();
    let is_absent = |id| {
        let device = state.shown_device(sources.tenant, id);
        let absence = device.and_then(|device| {
            units.service.of_device(&device, state.parts_of(&device), state.at())
        });
        absence.is_some_and(|absence| absence.has_begun)
    };
    stops.retain_mut(|stop| {
        stop.devices.retain(|(_, id)| !is_absent(*id));
        stop.devices.len() >= DEVICES_MIN
    });
}

/// Whether a sensor stopped seeing traffic at about that time, or has only just returned.
fn lost_sight(state: &State, tenant: &TenantId, site: &SiteId, stop: Timestamp) -> bool {
    let is_then = |at: Option<Timestamp>| {
        at.is_some_and(|at| at.since(stop).max(stop.since(at)) <= SILENCE_MIN / 2)
    };
    state.sensors(tenant).filter(|sensor| sensor.site == *site).any(|sensor| {
        let mut outages = [sensor.silent, sensor.blind].into_iter().flatten();
        outages.any(|outage| match outage.lasts {
            true => is_then(sensor.last_frames) || is_then(sensor.last_event),
            false => {
                state.at().since(outage.last_at) <= INTERVAL_MAX
                    && state.at().since(stop) <= SILENCE_MAX
            }
        })
    })
}

/// Whether most of the devices had been reporting steadily, and have no habit of stopping at this time of day.
fn is_unusual(sources: &Sources<'_>, site: &SiteId, stop: &Stop) -> io::Result<bool> {
    let mut hours: BTreeMap<_, _> = stop
        .devices
        .iter()
        .take(SAMPLED)
        .map(|(last, id)| (*id, (*last, BTreeMap::<_, Counts>::new())))
        .collect();
    let query = Query {
        sites: Some(vec![site.clone()]),
        devices: Some(hours.keys().copied().collect()),
        since: Some(stop.devices[0].0.minus(WINDOW)),
        grain: Grain::Hour,
        ..sources.query()
    };
    let scanned = sources.scan(&query, |row| {
        for id in row.devices().filter(|_| row.port == Some(stop.port) && is_report(row)) {
            if let Some((_, own)) = hours.get_mut(&id) {
                own.entry(row.from).or_default().add(&row.counts);
            }
        }
    })?;
    let is_broken = |(last, hours): &&(Timestamp, BTreeMap<Timestamp, Counts>)| {
        // Runs of reports without a long silence, and the ends of those that were steady.
        let mut runs: Vec<Counts> = Vec::new();
        for hour in hours.values() {
            match runs.last_mut().filter(|run| hour.first.since(run.last) < SILENCE_MIN) {
                Some(run) => run.add(hour),
                None => runs.push(*hour),
            }
        }
        let is_steady = |run: &Counts| is_regular(run) && run.last.since(run.first) >= SILENCE_MIN;
        let earlier = runs
            .iter()
            .filter(|run| is_steady(run))
            .map(|run| last.since(run.last).as_secs())
            .filter(|ago| *ago > SILENCE_MAX.as_secs());
        let recurs = |every: Duration| {
            earlier
                .clone()
                .filter(|ago| (ago + HABIT.as_secs()) % every.as_secs() <= 2 * HABIT.as_secs())
                .count()
        };
        runs.last().is_some_and(|run| is_steady(run) && run.last <= *last)
            && recurs(DAY) < 2
            && recurs(DAY * 7) == 0
    };
    let later = stop.devices[0].0.plus(SILENCE_MIN);
    let mirror_goes_on = scanned
        .hours
        .get(site)
        .is_some_and(|hours| hours.range(later.minus(HOUR)..=later).next().is_some());
    Ok(mirror_goes_on && hours.values().filter(is_broken).count() * 2 > hours.len())
}

fn alert(
    sources: &Sources<'_>,
    site: &SiteId,
    mut stops: Vec<Stop>,
    now: Timestamp,
) -> Option<Alert> {
    let state = sources.state();
    let tenant = sources.tenant;
    let name = |stop: &Stop| match stop.shared {
        Shared::Subnet(subnet) => format!("subnet {subnet}"),
        Shared::Server(server) => format!("server {server}"),
        Shared::Model(_) => {
            let device = state.shown_device(tenant, stop.devices[0].1);
            format!("model {}", device.as_deref().and_then(model_or_class).unwrap_or("unknown"))
        }
    };
    stops.retain(|stop| {
        let answer = state.expectation(
            (tenant, site),
            (RuleName::DevicesSilent.as_str(), Severity::High),
            None,
            &name(stop),
        );
        !sources.excuses.note(answer, stop.devices[0].0)
    });
    let largest =
        stops.iter().max_by_key(|stop| (stop.devices.len(), std::cmp::Reverse(stop.among)))?;
    let shared = Vec::from_iter(BTreeSet::from_iter(stops.iter().map(name)));
    let of_all = stops.iter().filter(|stop| stop.devices.len() == largest.devices.len()).map(name);
    let devices =
        BTreeSet::from_iter(stops.iter().flat_map(|stop| &stop.devices).map(|(_, id)| *id));
    let at = largest.devices.last()?.0;
    let title = format!(
        "{} medical devices at {site} stopped reporting together: {}",
        devices.len(),
        Vec::from_iter(BTreeSet::from_iter(of_all)).join(", ")
    );
    let mut alert = Alert::new(
        AlertKey::new(RuleName::DevicesSilent, Some(site.clone()), ""),
        Severity::High,
        title,
        at,
    );
    let evidence = format!(
        "{} of the {} devices of {} have delivered no report for {}, while other traffic goes on. Either they have stopped, or their server does not answer",
        largest.devices.len(),
        largest.among,
        name(largest),
        span(now.since(at))
    );
    let normal =
        "They report every few minutes or more often, and do not usually stop at this time of day";
    alert.set_detail("evidence", evidence);
    alert.set_detail("normal", normal);
    alert.set_detail(TARGET, shared.join(TARGET_SEPARATOR));
    alert.facts.peer = stops.iter().find_map(|stop| match stop.shared {
        Shared::Server(ip) => Some(Endpoint {
            device: state.holder_of(tenant, site, ip, at),
            ip: Some(ip),
            mac: None,
        }),
        _ => None,
    });
    (alert.devices, alert.facts.ports) = (devices.into_iter().collect(), vec![largest.port]);
    Some(alert)
}
