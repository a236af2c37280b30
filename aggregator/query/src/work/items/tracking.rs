//! Follows the units of a work item: their versions, their service states, and a listed unit's way to its device.

use std::collections::BTreeMap;

use wardmesh_common::id::DeviceId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::work::{Progress, Tracked, UNITS_MAX, Unit, WorkItem};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_inventory::cmms::units::{ModelClasses, Units};
use wardmesh_vulnerabilities::exposures::Catalogue;
use wardmesh_vulnerabilities::risk::Scorer;

use crate::access::principal::Principal;
use crate::inventory::device_search::retired_at;
use crate::inventory::units::AnyDevice;
use crate::requester::Requester;
use crate::work::items::progress::{self, Context, SELECTION_PREFIX};
use crate::{Error, QueryApi, aside};

const MERGED: &str = "It was merged into another device";
const GONE: &str = "It is no longer in the inventory. Check it, and mark it done";
const UNLISTED: &str =
    "Its entry in the equipment list was changed or removed, or a sensor now sees it";
const RETIRED: &str = "It is retired, and has not been heard since";

fn is_retired_and_silent(device: &Device) -> bool {
    retired_at(device).is_some_and(|at| device.last_seen <= at)
}

const fn is_finished(unit: &Unit) -> bool {
    matches!(unit.progress, Progress::Done | Progress::Fixed)
}

struct Tracker<'a> {
    api: &'a QueryApi,
    principal: &'a Principal,
    listed: &'a Units,
    catalogue: &'a Catalogue,
    classes: &'a ModelClasses,
    context: Context<'a>,
    scorer: Scorer<'a>,
}

impl Tracker<'_> {
    fn find(&self, unit: &Unit) -> Option<AnyDevice> {
        self.api.any_device(self.principal, self.listed, self.catalogue, self.classes, unit.device)
    }

    fn is_selection(&self) -> bool {
        self.context.task.subject.starts_with(SELECTION_PREFIX)
    }

    fn set(&self, unit: &Unit, progress: Progress, reason: &str) -> Unit {
        Unit {
            progress,
            reason: reason.to_owned(),
            by: String::new(),
            at: self.context.now,
            ..unit.clone()
        }
    }

    /// The unit as it is now, if that is a change.
    fn review(&mut self, unit: &Unit, is_needed: bool) -> Option<Unit> {
        let next = match self.find(unit) {
            Some(found) if found.equipment().id() == unit.device => {
                self.judge(unit, &found, is_needed)
            }
            Some(_) if unit.is_seen => self.set(unit, Progress::Removed, MERGED),
            _ if is_finished(unit) => return None,
            _ if unit.is_seen => self.set(unit, Progress::Open, GONE),
            _ => self.set(unit, Progress::Removed, UNLISTED),
        };
        (next.progress != unit.progress
            || next.reason != unit.reason
            || next.version != unit.version)
            .then_some(next)
    }

    fn judge(&mut self, unit: &Unit, found: &AnyDevice, is_needed: bool) -> Unit {
        let is_dropped = !unit.is_seen && !is_needed && !self.is_selection();
        if is_dropped && (is_finished(unit) || unit.progress == Progress::Removed) {
            return unit.clone();
        }
        let AnyDevice { device, unseen } = found;
        let next = self.scorer.assess(device, unseen.as_ref(), |risk| {
            progress::review(&self.context, unit, device, risk)
        });
        let next = next.unwrap_or_else(|| unit.clone());
        let absence = self.api.view_of(self.principal).absence(self.listed, found.equipment());
        match absence.filter(|absence| absence.has_begun) {
            _ if next.progress != Progress::Open => next,
            _ if is_dropped => self.set(&next, Progress::Removed, UNLISTED),
            Some(absence) => self.set(
                &next,
                Progress::Deferred,
                &format!("It is out of service: {}", absence.reason),
            ),
            None if is_retired_and_silent(device) => self.set(&next, Progress::Deferred, RETIRED),
            None => next,
        }
    }

    /// A listed or merged unit under the ID that it has gained, with a person's tick. `None` if it needs no such successor.
    fn successor(&self, unit: &Unit, needed: &BTreeMap<DeviceId, Unit>) -> Option<Unit> {
        let id = self.api.view_of(self.principal).whole_of(self.listed.current_id(unit.device));
        if unit.progress == Progress::Removed || id == unit.device {
            return None;
        }
        let new = progress::unit(self.find(unit)?.equipment(), self.context.now);
        if !self.is_selection() && !needed.contains_key(&new.device) {
            return None;
        }
        let is_ticked = is_finished(unit) && !unit.by.is_empty();
        Some(if is_ticked {
            Unit { progress: unit.progress, by: unit.by.clone(), at: unit.at, ..new }
        } else {
            new
        })
    }

    fn follow_open(&mut self, item: &WorkItem, needed: Vec<Unit>) -> Tracked {
        let mut needed: BTreeMap<_, _> =
            crate::inserted(needed.into_iter().map(|unit| (unit.device, unit)));
        let mut units = Vec::new();
        for unit in &item.units {
            let is_needed = needed.remove(&unit.device).is_some();
            match self.successor(unit, &needed).filter(|new| item.unit(new.device).is_none()) {
                Some(new) => {
                    needed.insert(new.device, new);
                    let reason = if unit.is_seen { MERGED } else { UNLISTED };
                    units.push(self.set(unit, Progress::Removed, reason));
                }
                None => units.extend(self.review(unit, is_needed)),
            }
        }
        let room = UNITS_MAX.saturating_sub(item.units.len());
        let untracked = needed.len().saturating_sub(room) as u32;
        units.extend(
            needed.into_values().take(room).map(|unit| self.review(&unit, true).unwrap_or(unit)),
        );
        Tracked { number: item.number, revision: item.revision, units, untracked }
    }

    /// A closed item only notices old versions that return.
    fn follow_closed(&mut self, item: &WorkItem) -> Tracked {
        let changed = item
            .units
            .iter()
            .filter(|unit| unit.is_seen && is_finished(unit))
            .filter_map(|unit| self.review(unit, false));
        let units = changed
            .filter(|next| next.progress == Progress::Open && next.reason.contains("report"))
            .collect();
        Tracked { number: item.number, revision: item.revision, units, untracked: item.untracked }
    }
}

impl QueryApi {
    /// The changes of an item's units, if there are any.
    pub(crate) async fn track(
        &self,
        principal: &Principal,
        item: WorkItem,
        latest_import: Option<Timestamp>,
    ) -> Result<Option<Tracked>, Error> {
        let is_open = item.closed_at.is_none();
        let needed = if is_open { self.units_of(principal, &item.task).await? } else { Vec::new() };
        let ids = item.units.iter().chain(&needed).map(|unit| unit.device).collect();
        let requester = Requester::new(principal.clone());
        let assessor = self.assessor(&requester, ids).await?;
        let listed = self.units(&requester).await?;
        let classes = self.model_classes(&requester).await?;
        let api = self.clone();
        aside(move || {
            let advisories = &assessor.catalogue.select(&item.task.subject);
            let mut tracker = Tracker {
                api: &api,
                principal: &requester.principal,
                listed: &listed,
                catalogue: &assessor.catalogue,
                classes: &classes,
                context: Context { task: &item.task, advisories, now: assessor.now, latest_import },
                scorer: assessor.scorer(),
            };
            let tracked = if is_open {
                tracker.follow_open(&item, needed)
            } else {
                tracker.follow_closed(&item)
            };
            (!tracked.units.is_empty() || tracked.untracked != item.untracked).then_some(tracked)
        })
        .await
    }
}
