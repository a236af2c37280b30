//! Gives the present date to records that a backward step has left in the future.
//!
//! Otherwise they would stay the latest of their kind, and schedules would wait for them.
//! The audit log, approvals and dates that people or publishers chose never change.

use wardmesh_common::time::Timestamp;

use crate::state::State;
use crate::state::effects::Effects;
use crate::state::inventory::track::FUTURE_MAX;
use crate::state::storage::table::{Entity, Table};

/// The times that the calendar may have shown, and has not reached again.
#[derive(Clone, Copy)]
struct Undone {
    now: Timestamp,
    latest: Timestamp,
}

impl Undone {
    fn has(self, at: Timestamp) -> bool {
        self.now < at && at <= self.latest
    }

    fn redate(self, at: &mut Timestamp) {
        if self.has(*at) {
            *at = self.now;
        }
    }

    /// Redates every time in a table whose rows hold only times of the past.
    fn redate_all<E: Entity>(self, table: &mut Table<E>) {
        let is_affected = |row: &E| {
            let mut found = false;
            row.clone().visit_times(&mut |at| found |= self.has(*at));
            found
        };
        table.update(&is_affected, &mut |row| row.visit_times(&mut |at| self.redate(at)));
    }
}

impl State {
    fn undone(&self) -> Undone {
        Undone { now: self.core.at, latest: self.times().log.plus(FUTURE_MAX) }
    }

    /// Redates the times from which something is awaited. No history is lost if the step was wrong.
    pub(super) fn redate_timers(&mut self) {
        let undone = self.undone();
        self.core.ticked_at = undone.now;
        self.core.watched_since = undone.now;
        let tables = &mut self.tables;
        tables.sensors.update(&|_| true, &mut |row| {
            let times = [&mut row.last_received, &mut row.last_frames, &mut row.clock_off_since];
            times.into_iter().flatten().for_each(|at| undone.redate(at));
        });
        undone.redate_all(&mut tables.candidates);
        undone.redate_all(&mut tables.connectors);
        undone.redate_all(&mut tables.saved_views);
        undone.redate_all(&mut tables.sinks);
    }

    pub(super) fn redate_history(&mut self, effects: &mut Effects) {
        self.redate_observations(effects);
        self.redate_imports();
        self.redate_decisions();
    }

    fn redate_observations(&mut self, effects: &mut Effects) {
        let undone = self.undone();
        let tables = &mut self.tables;
        undone.redate_all(&mut tables.devices);
        effects.refaceted.extend(tables.devices.changed().map(Entity::key));
        undone.redate_all(&mut tables.sites);
        undone.redate_all(&mut tables.sensors);
        undone.redate_all(&mut tables.stations);
        undone.redate_all(&mut tables.polls);
        undone.redate_all(&mut tables.whereabouts);
        undone.redate_all(&mut tables.baseline);
        undone.redate_all(&mut tables.findings);
        undone.redate_all(&mut tables.finding_contexts);
        undone.redate_all(&mut tables.finding_members);
        undone.redate_all(&mut tables.risk_history);
        undone.redate_all(&mut tables.site_rates);
        tables
            .bindings
            .update(&|row| row.tenures.iter().any(|tenure| undone.has(tenure.from)), &mut |row| {
                row.tenures.iter_mut().for_each(|tenure| undone.redate(&mut tenure.from))
            });
    }

    /// A decision lapses with any import that is dated after it.
    fn redate_imports(&mut self) {
        let undone = self.undone();
        let tables = &mut self.tables;
        undone.redate_all(&mut tables.feeds);
        undone.redate_all(&mut tables.advisories);
        undone.redate_all(&mut tables.exploited);
        tables.records.update(
            &|row| row.exploited_at.into_iter().chain([row.created_at]).any(|at| undone.has(at)),
            &mut |row| {
                row.exploited_at
                    .iter_mut()
                    .chain([&mut row.created_at])
                    .for_each(|at| undone.redate(at))
            },
        );
        tables
            .sboms
            .update(&|row| undone.has(row.created_at), &mut |row| row.created_at = undone.now);
    }

    fn redate_decisions(&mut self) {
        let undone = self.undone();
        let tables = &mut self.tables;
        undone.redate_all(&mut tables.handlings);
        tables.treatments.update(&|row| undone.has(row.at), &mut |row| row.at = undone.now);
        tables
            .dispositions
            .update(&|row| undone.has(row.treatment.at), &mut |row| row.treatment.at = undone.now);
        tables.work_items.update(&|_| true, &mut |row| {
            row.units.iter_mut().for_each(|unit| undone.redate(&mut unit.at));
        });
        tables.credentials.update(&|_| true, &mut |row| {
            row.used_at.iter_mut().for_each(|at| undone.redate(at));
        });
        tables.vendor_approvals.update(&|_| true, &mut |row| {
            row.until.iter_mut().chain([&mut row.since]).for_each(|at| undone.redate(at));
        });
        tables.device_groups.update(&|_| true, &mut |row| {
            row.fetched.iter_mut().for_each(|(at, _)| undone.redate(at));
        });
    }
}
