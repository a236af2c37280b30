//! The calendar: the time that people, schedules and records live by. The rules are in `docs/administer/time.md`.
//!
//! ```text
//! log's time (never goes back) − lead = calendar (follows the wall clock in steps)
//! calendar − unconfirmed steps        = steady time
//! ```
//!
//! Between steps, all of these advance with the running time. An outage is a forward step like any other.

mod lifetimes;
mod redate;

use std::time::Duration;

use wardmesh_common::time::Timestamp;

use super::State;
use super::actor::{Call, Handler, Scope};
use super::effects::Effects;
use super::receipt::Receipt;
use super::storage::record::record;
use super::storage::table::Entity;

pub use super::times::{NOTABLE_STEP, Times};
pub(super) use lifetimes::Lifetime;

/// The running time after which a step is confirmed.
pub(crate) const CONFIRMED_AFTER: Duration = Duration::from_hours(24);

/// 2026-12-01, before this version was written. A clock that has lost its battery shows an earlier date.
const WRITTEN_AFTER: Timestamp = Timestamp::from_parts(1_796_083_200, 0);

/// Unconfirmed steps. A further one joins the latest.
const STEPS_MAX: usize = 64;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Step {
    nanos: i64,
    /// Nanoseconds of running time.
    confirmed_at: u64,
}

record!(Step { nanos, confirmed_at });

/// The only row of its table. It exists from the first step.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Calendar {
    /// Nanoseconds by which the log's time is ahead.
    lead: u64,
    /// The calendar just after the latest step.
    stepped_at: Timestamp,
    /// Nanoseconds of running time between the first step and the latest.
    ran: u64,
    /// All in one direction, the latest last.
    unconfirmed: Vec<Step>,
    /// Nanoseconds of all steps together.
    total: i64,
    setbacks: u64,
}

record!(Calendar { lead, stepped_at, ran, unconfirmed, total, setbacks });

impl Entity for Calendar {
    type Key = ();
    const KIND: u8 = 220;

    fn key(&self) {}
}

fn nanos(span: Duration) -> u64 {
    u64::try_from(span.as_nanos()).unwrap_or(u64::MAX)
}

impl Calendar {
    fn running(&self, now: Timestamp) -> u64 {
        self.ran.saturating_add(nanos(now.since(self.stepped_at)))
    }

    /// Records a step. One in the other direction first undoes the unconfirmed steps, the latest first.
    fn step(&mut self, from: Timestamp, to: Timestamp) {
        let mut rest = to.offset_from(from);
        self.ran = self.running(from);
        self.stepped_at = to;
        self.total = self.total.saturating_add(rest);
        self.setbacks += u64::from(to < from);
        while let Some(undone) =
            self.unconfirmed.pop_if(|last| last.nanos.signum() == -rest.signum())
        {
            rest += undone.nanos;
            if rest.signum() == undone.nanos.signum() {
                return self.unconfirmed.push(Step { nanos: rest, ..undone });
            }
        }
        if self.unconfirmed.len() >= STEPS_MAX {
            rest = rest.saturating_add(self.unconfirmed.pop().map_or(0, |last| last.nanos));
        }
        let confirmed_at = self.ran.saturating_add(nanos(CONFIRMED_AFTER));
        self.unconfirmed.extend((rest != 0).then_some(Step { nanos: rest, confirmed_at }));
    }
}

pub(super) const SET: Handler<Timestamp> =
    Handler { apply: State::set_calendar, audit: None, scope: |_| Scope::Tenant };

impl State {
    /// The log's time, the calendar and the steady time. Before apply version 5 they are equal.
    pub fn times(&self) -> Times {
        let now = self.core.at;
        let unset = Calendar { stepped_at: now, ..Calendar::default() };
        let row = self.tables.calendar.get(&()).unwrap_or(&unset);
        let steps = row.unconfirmed.iter();
        let steady = steps.fold(now, |time, step| time.shifted(step.nanos.saturating_neg()));
        let possible = WRITTEN_AFTER.plus(Duration::from_nanos(row.running(now)));
        Times {
            log: now.plus(Duration::from_nanos(row.lead)),
            calendar: now,
            steady,
            floor: possible.min(now.min(steady).minus(NOTABLE_STEP)),
            stepped: row.total,
            setbacks: row.setbacks,
        }
    }

    /// Advances the calendar as far as the log's time has advanced.
    pub(super) fn pass_time(&mut self, log: Timestamp) {
        self.core.at = self.core.at.plus(log.since(self.times().log));
    }

    fn set_calendar(&mut self, call: &mut Call<'_>, to: &Timestamp) -> Receipt {
        let from = self.core.at;
        let known = self.tables.calendar.get(&()).cloned();
        let mut row = known.unwrap_or(Calendar { stepped_at: from, ..Calendar::default() });
        self.keep_lifetimes(*to);
        row.step(from, *to);
        row.lead = nanos(call.entry.logged_at.since(*to));
        self.tables.calendar.insert(row);
        self.core.at = *to;
        call.entry.at = *to;
        if from.since(*to) >= NOTABLE_STEP {
            self.redate_timers();
            // Behind the steady time, the new time may be the wrong one.
            if !self.times().is_behind() {
                self.redate_history(call.effects);
            }
            let audit = ("clock", "cluster".to_owned(), format!("set back from {from} to {to}"));
            self.append_audit(*to, (call.actor.tenant, "wardmesh", ""), audit);
        }
        Receipt::Done
    }

    /// Confirms the oldest step once it has lasted long enough.
    pub(super) fn confirm_step(&mut self, effects: &mut Effects) {
        let Some(row) = self.tables.calendar.get(&()) else { return };
        let is_due = |step: &Step| step.confirmed_at <= row.running(self.core.at);
        if !row.unconfirmed.first().is_some_and(is_due) {
            return;
        }
        let was_behind = self.times().is_behind();
        if let Some(row) = self.tables.calendar.get_mut(&()) {
            row.unconfirmed.remove(0);
        }
        if was_behind && !self.times().is_behind() {
            self.redate_history(effects);
        }
    }
}
