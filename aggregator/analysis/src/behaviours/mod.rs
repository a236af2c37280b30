//! Finds the behaviours of an intrusion by comparing each host with its own history, its kind and the whole fleet.
//!
//! ```text
//! changed rollups ─► acts ─► baseline ─► hosts that did something unusual ─► their history ─► rules ─► alerts
//! ```
//!
//! All of it follows from the rollups, so a new leader raises the same findings. The baseline holds what many hosts share,
//! and a host's own history is read only when it does something that the baseline does not explain.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::ops::Deref;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::alerts::{Alert, Alerts};
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::finding_devices::Role;
use wardmesh_domain::state::sites::Site;
use wardmesh_domain::state::{State, Stored};
use wardmesh_store::rollups::{DAY, Grain, HOUR, Query, Rollups, Row, floor};

use self::baseline::Baseline;
use self::history::History;
use self::hosts::Hosts;
use self::rules::Case;
use self::silence::Pulses;
use self::sweeps::Attempts;

mod acts;
mod baseline;
pub mod coverage;
mod history;
mod hosts;
mod impersonation;
mod lateral;
mod outbound;
mod records;
mod rules;
mod silence;
mod sweeps;

/// The history that is compared. Five weeks include monthly jobs.
const WINDOW: Duration = DAY.saturating_mul(35);

/// Rows are read again for this long, because a device is classified just after its first events.
const LOOKBACK: Duration = Duration::from_secs(30);

/// The histories that are in memory together, and that one round reads.
const HISTORIES_PER_SCAN: usize = 128;
const HISTORIES_PER_ROUND: usize = 2_048;

/// A finding that goes on is updated this often.
const UPDATE_EVERY: Duration = Duration::from_mins(1);

const ALERTS_PER_COMMAND: usize = 100;

/// Evaluates the traffic of all tenants, round after round.
#[derive(Debug)]
pub struct Monitor {
    /// How far back the first round looks for behaviours to report.
    recent: Duration,
    tenants: BTreeMap<TenantId, Fleet>,
}

#[derive(Default)]
pub struct Evaluation {
    pub actions: Vec<Action>,
    /// More hosts wait to be examined.
    pub has_backlog: bool,
    /// Tenants with more destinations or attempts than the baseline holds.
    pub truncated: Vec<TenantId>,
}

/// The baseline of one tenant, and what is still to be examined.
#[derive(Debug, Default)]
struct Fleet {
    started: Timestamp,
    /// The log indexes that earlier rounds read up to, each with the cluster's time.
    cursors: VecDeque<(Timestamp, u64)>,
    hosts: Hosts,
    baseline: Baseline,
    attempts: Attempts,
    pulses: Pulses,
    /// A host at a site, and the UTC day on which it acted.
    due: BTreeSet<(DeviceId, SiteId, Timestamp)>,
}

/// The sources of one round.
struct Sources<'a, F> {
    rollups: &'a Rollups,
    state: &'a F,
    tenant: &'a TenantId,
}

impl<S: Deref<Target = State>, F: Fn() -> S> Sources<'_, F> {
    fn scan(
        &self,
        query: &Query,
        visit: impl FnMut(&Row),
    ) -> io::Result<wardmesh_store::rollups::Scanned> {
        self.rollups.scan_where(query, self.state, |_| true, visit)
    }

    fn query(&self) -> Query {
        Query::all(self.tenant.clone())
    }
}

impl Monitor {
    /// For a leader, which catches up on the last day.
    pub const fn live() -> Self {
        Self { recent: DAY, tenants: BTreeMap::new() }
    }

    /// For captures, all of which are evaluated.
    pub const fn of_history() -> Self {
        Self { recent: WINDOW, tenants: BTreeMap::new() }
    }

    /// Evaluates the traffic that has arrived since the last round. Blocks while the rollups are read.
    pub fn round<S: Deref<Target = State>>(
        &mut self,
        rollups: &Rollups,
        state: impl Fn() -> S,
    ) -> io::Result<Evaluation> {
        let (mut evaluation, now) = (Evaluation::default(), state().at());
        if state().apply_version() < 3 {
            return Ok(evaluation);
        }
        // Starting over each day forgets what has left the window, and follows merges.
        self.tenants.retain(|_, fleet| now.since(fleet.started) < DAY || !fleet.due.is_empty());
        let tenants: BTreeSet<_> = Site::all(&state()).map(|site| site.tenant.clone()).collect();
        for tenant in tenants {
            let (fleet, sources) = (
                self.tenants.entry(tenant.clone()).or_default(),
                Sources { rollups, state: &state, tenant: &tenant },
            );
            fleet.read(&sources, self.recent)?;
            let mut alerts = fleet.examine(&sources)?;
            alerts.extend(fleet.pulses.alerts(&sources, &fleet.baseline)?);
            alerts.retain(|alert| is_news(&state(), &tenant, alert));
            alerts.sort_by(|one, other| (one.at, &one.key).cmp(&(other.at, &other.key)));
            let commands = alerts.chunks(ALERTS_PER_COMMAND).map(|raise| {
                Alerts { raise: raise.to_vec(), clear: Vec::new() }.into_action(tenant.clone())
            });
            evaluation.actions.extend(commands);
            evaluation.has_backlog |= !fleet.due.is_empty();
            evaluation
                .truncated
                .extend((fleet.baseline.is_full() || fleet.attempts.is_full()).then_some(tenant));
        }
        Ok(evaluation)
    }
}

impl Fleet {
    fn read<S: Deref<Target = State>>(
        &mut self,
        sources: &Sources<'_, impl Fn() -> S>,
        recent: Duration,
    ) -> io::Result<()> {
        let now = (sources.state)().at();
        self.hosts.expire(now);
        self.baseline.refresh(&(sources.state)(), sources.tenant);
        while self.cursors.get(1).is_some_and(|(at, _)| now.since(*at) >= LOOKBACK) {
            self.cursors.pop_front();
        }
        let cursor = match self.cursors.front() {
            Some(&(_, changed_after)) => {
                sources
                    .scan(&Query { changed_after, ..sources.query() }, |row| {
                        self.learn(sources, row);
                        self.notice(sources, row);
                    })?
                    .cursor
            }
            None => {
                self.started = now;
                self.hosts.load(sources);
                let extent =
                    sources.scan(&Query { changed_after: u64::MAX, ..sources.query() }, |_| {})?;
                let mut by_day = BTreeMap::<_, Vec<_>>::new();
                for (site, latest) in extent
                    .hours
                    .into_iter()
                    .filter_map(|(site, hours)| Some((site, floor(*hours.last()?, DAY))))
                {
                    by_day.entry(latest).or_default().push(site);
                }
                let since = by_day.keys().next_back().map(|latest| latest.minus(WINDOW));
                sources
                    .scan(&Query { since, ..sources.query() }, |row| self.learn(sources, row))?;
                for (latest, sites) in
                    by_day.into_iter().filter(|(latest, _)| Some(*latest) >= since)
                {
                    let query = Query {
                        sites: Some(sites),
                        since: Some(latest.minus(recent)),
                        ..sources.query()
                    };
                    sources.scan(&query, |row| self.notice(sources, row))?;
                }
                extent.cursor
            }
        };
        self.cursors.push_back((now, cursor));
        Ok(())
    }

    fn learn<S: Deref<Target = State>>(
        &mut self,
        sources: &Sources<'_, impl Fn() -> S>,
        row: &Row,
    ) {
        self.baseline.note_time(row);
        let mut acts = acts::of(row).peekable();
        if let Some(host) =
            acts.peek().and_then(|_| self.hosts.of(sources, &row.site, [row.initiator])[0])
        {
            acts.for_each(|act| self.baseline.learn(row, &host, &act));
        }
    }

    /// Marks the row's initiator for examination if the baseline does not explain it.
    fn notice<S: Deref<Target = State>>(
        &mut self,
        sources: &Sources<'_, impl Fn() -> S>,
        row: &Row,
    ) {
        let [source, target] = self.hosts.of(sources, &row.site, [row.initiator, row.responder]);
        self.pulses.note(row, [source, target], &self.baseline);
        let Some(host) = source else { return };
        if self.attempts.note(row, &host)
            | acts::of(row).any(|act| self.baseline.is_notable(row, &host, &act))
        {
            self.due.insert((host.id, row.site.clone(), floor(row.counts.first, DAY)));
        }
    }

    fn examine<S: Deref<Target = State>>(
        &mut self,
        sources: &Sources<'_, impl Fn() -> S>,
    ) -> io::Result<Vec<Alert>> {
        let mut alerts = Vec::new();
        for _ in 0..HISTORIES_PER_ROUND / HISTORIES_PER_SCAN {
            let mut histories = BTreeMap::<_, Vec<_>>::new();
            let due: Vec<_> =
                std::iter::from_fn(|| self.due.pop_first()).take(HISTORIES_PER_SCAN).collect();
            let Some(earliest) = due.iter().map(|(.., day)| *day).min() else { break };
            let sites = Some(Vec::from_iter(BTreeSet::from_iter(
                due.iter().map(|(_, site, _)| site.clone()),
            )));
            due.into_iter().for_each(|(id, site, day)| {
                histories.entry(id).or_default().push(History::new(site, day))
            });
            let query = Query {
                sites,
                devices: Some(histories.keys().copied().collect()),
                since: Some(earliest.minus(WINDOW)),
                grain: Grain::Day,
                ..sources.query()
            };
            sources.scan(&query, |row| {
                let own = row
                    .initiator
                    .device
                    .and_then(|id| histories.get_mut(&id))
                    .into_iter()
                    .flatten();
                own.for_each(|history| history.add(row));
            })?;
            for (id, history) in
                histories.iter().flat_map(|(id, all)| all.iter().map(move |history| (id, history)))
            {
                let state = (sources.state)();
                alerts.extend(
                    Case::new(&state, sources.tenant, &self.baseline, *id, history)
                        .into_iter()
                        .flat_map(|case| case.alerts()),
                );
            }
        }
        Ok(alerts)
    }
}

/// Whether an alert adds anything to its finding.
fn is_news(state: &State, tenant: &TenantId, alert: &Alert) -> bool {
    let Some(known) = state.finding_of(tenant, &alert.key) else { return true };
    let (ports, affected) = (crate::findings::traffic(state, known).ports, state.devices_of(known));
    let is_unreached = |&(ip, answered): &(_, bool)| {
        let holder = alert
            .key
            .site
            .as_ref()
            .filter(|_| answered)
            .and_then(|site| state.holder_of(tenant, site, ip, alert.at));
        holder.is_some_and(|id| !state.involves(known, Role::Reached, id))
    };
    alert.at > known.last_seen.plus(UPDATE_EVERY)
        || alert.severity > known.severity && alert.at.plus(HOUR) > known.last_seen
        || alert.facts.ports.iter().any(|port| !ports.contains(port))
        || alert.devices.iter().any(|id| !affected.contains(id))
        || alert.key.rule == lateral::RULE && alert.targets.iter().any(is_unreached)
}
