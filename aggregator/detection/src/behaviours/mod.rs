//! Finds the behaviours of an intrusion by comparing each host with its own history, its kind and the whole fleet.
//!
//! ```text
//! changed rollups ─► acts ─► baseline ─► screening ─► a host's history ─► rules ─► weighing ─► statements ─► alerts
//! ```
//!
//! A rule states what happened. `weighing` finds its precedent and the hosts' relation, and its row in `concerns` gives the severity.
//!
//! All of it follows from the rollups, so a new leader raises the same findings. The baseline holds what many hosts share,
//! and a host's own history is read only when it does something that the baseline does not explain.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::ops::Deref;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::correlate::catalogue;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Alerts};
use wardmesh_domain::state::detection::exceptions::Applied;
use wardmesh_domain::state::detection::finding_devices::Role;
use wardmesh_domain::state::detection::findings::Status;
use wardmesh_domain::state::detection::steps::AMOUNT;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::sensing::sites::Site;
use wardmesh_domain::state::{State, Stored};
use wardmesh_inventory::summary::DeviceSummary;
use wardmesh_inventory::uses::{Uses, fellow_machines};
use wardmesh_store::rollups::{DAY, End, Grain, HOUR, Query, Rollups, Row, Scanned, floor};

use self::answers::Answers;
use self::baseline::Baseline;
use self::case::Case;
use self::disputes::Disputes;
use self::habits::Habits;
use self::history::History;
use self::hosts::Hosts;
use self::late_classes::LateClasses;
use self::sessions::RemoteAccess;
use self::silence::Pulses;
use self::sweeps::Attempts;
use self::volumes::Volumes;

mod access;
mod acts;
pub mod administrators;
mod answers;
mod baseline;
mod case;
mod concerns;
pub mod coverage;
mod dependents;
mod disputes;
mod habits;
mod history;
mod hosts;
mod impersonation;
mod late_classes;
mod lateral;
mod meetings;
mod novelties;
mod outbound;
mod records;
mod relations;
mod relays;
mod roles;
mod screening;
mod sending;
mod servers;
mod sessions;
mod shares;
mod silence;
mod statements;
mod sweeps;
#[cfg(test)]
mod tests;
mod tools;
mod volumes;
mod weighing;

/// The history that is compared. Five weeks include monthly jobs.
const WINDOW: Duration = DAY.saturating_mul(35);

/// The traffic history that the rules need at a site with this learning period.
pub fn history_needed(learning_period: Duration) -> Duration {
    learning_period.min(WINDOW - DAY * 7)
}

/// Rows are read again for this long, because a device is classified just after its first events.
const LOOKBACK: Duration = Duration::from_secs(30);

/// The histories that are in memory together, and that one round reads.
const HISTORIES_PER_SCAN: usize = 128;
const HISTORIES_PER_ROUND: usize = 2_048;

/// A finding that goes on is updated this often.
const UPDATE_EVERY: Duration = Duration::from_mins(1);

const ALERTS_PER_COMMAND: usize = 100;

/// Evaluates the traffic of all tenants, round after round.
#[derive(Clone, Debug)]
pub struct Monitor {
    /// How far back the first round looks for behaviours to report.
    recent: Duration,
    /// The rounds for which a relay's alert waits for that of a client.
    relay_delay: usize,
    tenants: BTreeMap<TenantId, Fleet>,
}

#[derive(Default)]
pub struct Evaluation {
    pub actions: Vec<Action>,
    /// More hosts wait to be examined.
    pub has_backlog: bool,
    /// Tenants with more destinations, attempts or sessions than the baseline holds.
    pub truncated: Vec<TenantId>,
}

/// The baseline of one tenant, and what is still to be examined.
#[derive(Clone, Debug, Default)]
struct Fleet {
    started: Timestamp,
    /// `State::homes_sum` at that time.
    homes: u64,
    /// The log indexes that earlier rounds read up to, each with the cluster's time.
    cursors: VecDeque<(Timestamp, u64)>,
    hosts: Hosts,
    baseline: Baseline,
    attempts: Attempts,
    answers: Answers,
    pulses: Pulses,
    habits: Habits,
    volumes: Volumes,
    remote_access: RemoteAccess,
    held: relays::Held,
    late_classes: LateClasses,
    /// The sites whose administration hosts were looked for.
    proposed: BTreeSet<SiteId>,
    /// A host at a site, and the UTC day on which it acted.
    due: BTreeSet<(DeviceId, SiteId, Timestamp)>,
}

/// The exceptions that applied in one round, with the event times.
#[derive(Default)]
struct Excuses(RefCell<BTreeSet<(Timestamp, String)>>);

impl Excuses {
    /// Returns whether there is an exception.
    fn note(&self, id: Option<String>, at: Timestamp) -> bool {
        let is_excused = id.is_some();
        self.0.borrow_mut().extend(id.map(|id| (at, id)));
        is_excused
    }
}

/// A short read of the state, which delays `apply` until it is dropped.
struct Reading<'a>(Box<dyn Deref<Target = State> + 'a>);

impl Deref for Reading<'_> {
    type Target = State;

    fn deref(&self) -> &State {
        &self.0
    }
}

/// The sources of one round.
struct Sources<'a> {
    rollups: &'a Rollups,
    state: &'a dyn Fn() -> Reading<'a>,
    tenant: &'a TenantId,
    uses: Uses,
    excuses: Excuses,
}

impl<'a> Sources<'a> {
    fn state(&self) -> Reading<'a> {
        (self.state)()
    }

    fn scan(&self, query: &Query, visit: impl FnMut(&Row)) -> io::Result<Scanned> {
        self.rollups.scan_where(query, self.state, |_| true, visit)
    }

    fn query(&self) -> Query {
        Query { is_by_initiator: true, ..Query::all(self.tenant.clone()) }
    }

    /// Lets a machine of a service share the history of the others.
    fn add_fellows(
        &self,
        disputes: &Disputes,
        query: &Query,
        history: &mut History,
    ) -> io::Result<()> {
        let fellows = {
            let state = self.state();
            state
                .device(self.tenant, history.id)
                .map(|row| fellow_machines(&state, &self.uses, row))
        };
        for fellow in fellows.into_iter().flatten() {
            let mut theirs = History::new(fellow, history.site.clone(), history.day);
            self.scan(&Query { devices: Some(vec![fellow]), ..query.clone() }, |row| {
                if acts::actor(row).device == Some(fellow) {
                    theirs.add(row);
                }
            })?;
            theirs.set_aside(disputes);
            history.inherit(theirs);
        }
        Ok(())
    }

    /// Reads a host's last two days again, as finely as they are stored.
    fn add_parts(&self, history: &mut History) -> io::Result<()> {
        let query = Query {
            sites: Some(vec![history.site.clone()]),
            devices: Some(vec![history.id]),
            since: Some(history.day.minus(DAY)),
            grain: Grain::Hour,
            ..self.query()
        };
        let scanned = self.scan(&query, |row| {
            if acts::actor(row).device == Some(history.id) {
                history.add_part(row);
            }
        });
        scanned.map(drop)
    }

    fn name(&self, end: &End) -> String {
        let state = self.state();
        let row = end.device.and_then(|id| state.device(self.tenant, id));
        let device = row.map(|row| state.shown(row).unwrap_or(Cow::Borrowed(row)));
        device.map_or_else(
            || end.ip.to_string(),
            |device| DeviceSummary { ip: Some(end.ip), ..DeviceSummary::of(&device) }.to_string(),
        )
    }

    /// The commands for the alerts that are news, the findings that are redundant and the exceptions that applied.
    fn actions(self, Alerts { mut raise, clear }: Alerts) -> io::Result<Vec<Action>> {
        let (tenant, version) = (self.tenant, self.state().apply_version());
        let mut redundant = BTreeSet::from_iter(clear);
        redundant.retain(|key| can_withdraw(&self.state(), tenant, key));
        raise.retain(|alert| {
            catalogue::find(&alert.key.rule).is_some_and(|rule| rule.since() <= version)
                && !redundant.contains(&alert.key)
                && is_news(&self.state(), tenant, alert)
        });
        self.add_dependents(&mut raise)?;
        raise.sort_by(|one, other| (one.at, &one.key).cmp(&(other.at, &other.key)));
        let clear =
            redundant.into_iter().filter(|key| self.state().finding_of(tenant, key).is_some());
        let applied = self.excuses.0.take().into_iter().map(|(at, id)| Applied { id, at });
        let applied: Vec<_> =
            applied.filter(|one| self.state().is_new_occasion(tenant, one)).collect();
        let clear = Vec::from_iter(clear);
        let cleared = clear.chunks(ALERTS_PER_COMMAND).map(|part| (Vec::new(), part.to_vec()));
        let raised = raise.chunks(ALERTS_PER_COMMAND).map(|part| (part.to_vec(), Vec::new()));
        let alerts = cleared.chain(raised).map(|(raise, clear)| Alerts { raise, clear });
        let counts = applied.chunks(ALERTS_PER_COMMAND).map(<[_]>::to_vec);
        let intents = alerts.map(Intent::Alerts).chain(counts.map(Intent::CountExceptions));
        Ok(intents.map(|intent| intent.into_action(tenant.clone())).collect())
    }
}

impl Monitor {
    /// For a leader, which catches up on the last day.
    pub const fn live() -> Self {
        Self { recent: DAY, relay_delay: 3, tenants: BTreeMap::new() }
    }

    /// For captures, all of which are evaluated.
    pub const fn of_history() -> Self {
        Self { recent: WINDOW, relay_delay: 0, tenants: BTreeMap::new() }
    }

    /// Evaluates the traffic that has arrived since the last round. Blocks while the rollups are read.
    pub fn round<S: Deref<Target = State>>(
        &mut self,
        rollups: &Rollups,
        state: impl Fn() -> S,
    ) -> io::Result<Evaluation> {
        self.evaluate(rollups, &|| Reading(Box::new(state())))
    }

    fn evaluate<'a>(
        &mut self,
        rollups: &Rollups,
        state: &dyn Fn() -> Reading<'a>,
    ) -> io::Result<Evaluation> {
        let mut evaluation = Evaluation::default();
        let now = state().at();
        if state().apply_version() < 2 {
            return Ok(evaluation);
        }
        // Starting over each day forgets what has left the window, and follows merges.
        // So does a new home, because the baseline is then about copies.
        let homes = state().homes_sum();
        self.tenants.retain(|_, fleet| {
            fleet.homes == homes && (now.since(fleet.started) < DAY || !fleet.due.is_empty())
        });
        let tenants: BTreeSet<_> = Site::all(&state()).map(|site| site.tenant.clone()).collect();
        for tenant in tenants {
            let new = || Fleet { homes, ..Fleet::default() };
            let fleet = self.tenants.entry(tenant.clone()).or_insert_with(new);
            let uses = Uses::read(&state(), &tenant);
            let excuses = Excuses::default();
            let sources = Sources { rollups, state: &|| state(), tenant: &tenant, uses, excuses };
            fleet.read(&sources, self.recent)?;
            let alerts = fleet.alerts(&sources, self.relay_delay)?;
            evaluation.actions.extend(sources.actions(alerts)?);
            evaluation.has_backlog |= !fleet.due.is_empty();
            let is_cut =
                fleet.baseline.is_full() || fleet.attempts.is_full() || fleet.remote_access.is_cut;
            evaluation.truncated.extend(is_cut.then_some(tenant));
        }
        Ok(evaluation)
    }
}

impl Fleet {
    fn alerts(&mut self, sources: &Sources<'_>, relay_delay: usize) -> io::Result<Alerts> {
        let mut alerts = Alerts::default();
        // Earlier versions record no behaviours and no end of learning.
        if sources.state().apply_version() >= 3 {
            self.examine(sources, &mut alerts)?;
            alerts.raise.extend(self.pulses.alerts(sources, &self.baseline)?);
            alerts.raise.extend(self.habits.alerts(&self.baseline));
            self.review_proposals(&sources.state(), sources.tenant, &mut alerts);
        } else {
            self.due.clear();
        }
        alerts.raise.extend(self.answers.alerts(sources)?);
        alerts.raise.extend(self.volume_alerts(sources)?);
        alerts.raise.extend(self.remote_access.alerts(sources)?);
        self.held.delay(sources, relay_delay, &mut alerts);
        relays::attribute(sources, &mut alerts);
        Ok(alerts)
    }

    fn read(&mut self, sources: &Sources<'_>, recent: Duration) -> io::Result<()> {
        let now = sources.state().at();
        self.hosts.expire(now);
        self.baseline.refresh(&sources.state(), sources.tenant);
        self.baseline.disputes = Disputes::read(sources);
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
                    .filter_map(|(site, hours)| Some((site, *hours.last()?)))
                {
                    self.baseline.note_latest(&site, latest);
                    by_day.entry(floor(latest, DAY)).or_default().push(site);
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
        self.review_outdated();
        Ok(())
    }

    fn learn(&mut self, sources: &Sources<'_>, row: &Row) {
        self.baseline.note_time(row);
        // Anybody can connect, so that explains nothing that another host does.
        if row.is_probe() {
            return;
        }
        let mut acts = acts::of(row).peekable();
        let ends = acts
            .peek()
            .map(|_| self.hosts.of(sources, &row.site, [acts::actor(row), row.responder]));
        let Some([Some(actor), target]) = ends else { return };
        for act in acts {
            self.baseline.learn(row, (&actor, target.as_ref()), &act);
            self.habits.note(row, (&actor, target.as_ref()), &act, &self.baseline);
        }
    }

    /// Marks the row's actor for examination if the baseline does not explain it.
    fn notice(&mut self, sources: &Sources<'_>, row: &Row) {
        let [source, target] = self.hosts.of(sources, &row.site, [row.initiator, row.responder]);
        self.pulses.note(row, [source, target], &self.baseline);
        self.volumes.note(row, [source, target]);
        self.remote_access.note(row);
        let Some(host) = (if row.initiator.external { target } else { source }) else { return };
        if (!row.initiator.external && self.attempts.note(row, &host))
            | acts::of(row).any(|act| self.baseline.is_notable(row, &host, target, &act))
        {
            self.due.insert((host.id, row.site.clone(), floor(row.counts.first, DAY)));
        }
    }

    fn examine(&mut self, sources: &Sources<'_>, alerts: &mut Alerts) -> io::Result<()> {
        for _ in 0..HISTORIES_PER_ROUND / HISTORIES_PER_SCAN {
            let mut histories = BTreeMap::<_, Vec<_>>::new();
            let due: Vec<_> =
                std::iter::from_fn(|| self.due.pop_first()).take(HISTORIES_PER_SCAN).collect();
            let Some(earliest) = due.iter().map(|(.., day)| *day).min() else { break };
            due.into_iter().for_each(|(id, site, day)| {
                histories.entry(id).or_default().push(History::new(id, site, day))
            });
            let query = Query {
                devices: Some(histories.keys().copied().collect()),
                since: Some(earliest.minus(WINDOW)),
                grain: Grain::Day,
                ..sources.query()
            };
            sources.scan(&query, |row| {
                let actor = acts::actor(row).device;
                for id in row.devices() {
                    for history in histories.get_mut(&id).into_iter().flatten() {
                        history.add_contact(row);
                    }
                }
                let own = actor.and_then(|id| histories.get_mut(&id)).into_iter().flatten();
                own.for_each(|history| history.add(row));
            })?;
            for history in histories.values_mut().flatten() {
                sources.add_fellows(&self.baseline.disputes, &query, history)?;
                history.name_addresses();
                history.set_aside(&self.baseline.disputes);
                let mut own = self.evaluate(sources, history, |case| case.report());
                if own.raise.iter().any(has_amount) {
                    sources.add_parts(history)?;
                    own = self.evaluate(sources, history, |case| case.report());
                }
                alerts.clear.extend(self.late_classes.withdrawn(history, &own.raise));
                alerts.raise.extend(own.raise);
                alerts.clear.extend(own.clear);
            }
        }
        Ok(())
    }

    /// Runs some rules on a host, unless it is gone.
    fn evaluate<T: Default>(
        &self,
        sources: &Sources<'_>,
        history: &History,
        rules: impl FnOnce(Case<'_>) -> T,
    ) -> T {
        Case::new(&sources.state(), sources, self, history).map(rules).unwrap_or_default()
    }
}

fn is_scan(alert: &Alert) -> bool {
    catalogue::find(&alert.key.rule).is_some_and(|rule| rule.is_scan())
}

/// Whether an alert is dated by an amount. A scan and a beacon state numbers too, but begin with their first call.
fn has_amount(alert: &Alert) -> bool {
    !is_scan(alert)
        && alert.key.rule != concerns::BEACON.rule
        && alert.detail.keys().any(|name| name.starts_with(AMOUNT))
}

/// A finding stays once a person has taken it on, or it is part of an incident.
fn can_withdraw(state: &State, tenant: &TenantId, key: &AlertKey) -> bool {
    state
        .finding_of(tenant, key)
        .is_none_or(|known| known.status == Status::Open && state.incident_of(known).is_none())
}

/// Whether an alert adds anything to its finding.
fn is_news(state: &State, tenant: &TenantId, alert: &Alert) -> bool {
    let Some(known) = state.finding_of(tenant, &alert.key) else { return true };
    let (ports, affected) = (crate::findings::traffic(state, known).ports, state.devices_of(known));
    let is_truncated = state.context_of(known).is_some_and(|context| context.is_truncated);
    let is_unreached = |&(ip, answered): &(_, bool)| {
        let holder = alert
            .key
            .site
            .as_ref()
            .filter(|_| answered)
            .and_then(|site| state.holder_of(tenant, site, ip, alert.at));
        holder.is_some_and(|id| !state.involves(known, Role::Reached, id))
    };
    // Another grade for the same traffic, as after an upgrade, reopens no finished work.
    let may_rise = known.status.is_pending() || alert.at > known.last_seen;
    alert.at > known.last_seen.plus(UPDATE_EVERY)
        || may_rise && alert.severity > known.severity && alert.at.plus(HOUR) > known.last_seen
        || !is_truncated && alert.facts.ports.iter().any(|port| !ports.contains(port))
        || alert.devices.iter().any(|id| !affected.contains(id))
        || !is_scan(alert) && alert.targets.iter().any(is_unreached)
}
