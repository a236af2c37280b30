//! Builds one scope's search index and updates it with the devices that changed, holding the state only briefly.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use wardmesh_analysis::exposures::Unseen;
use wardmesh_analysis::risk::{Assessor, Risk, Scorer};
use wardmesh_analysis::search::Index;
use wardmesh_common::id::DeviceId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::cmms::{Item, Lists};
use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::surroundings::Surroundings;
use wardmesh_domain::state::unseen::{self, is_stand_in};

use super::Query;
use crate::Api;
use crate::access::principal::Principal;
use crate::query::view::{Row, View};

/// The state is released after this time. Every log entry waits for all readers, so it bounds the rate of `apply`.
const HOLD_MAX: Duration = Duration::from_millis(1);

/// Devices in one step of a background pass.
const STEP: usize = 256;

/// Unchanged devices that each update reads again, in turn. The journal omits what follows from times alone,
/// such as which of two addresses is the more recent. Tests must not pass by this means.
const SWEEP: usize = if cfg!(test) { 0 } else { STEP };

/// The least time between the steps of a sweep, so that the queries of one page share a step.
const SWEEP_INTERVAL: Duration = Duration::from_millis(250);

/// A sort uses times from the background refresh up to this age.
const TIMES_AGE_MAX: Duration = Duration::from_secs(60);

/// The least time between the starts of two background passes. Each one copies every merged or site-scoped device.
const TIMES_INTERVAL: Duration = Duration::from_secs(20);

/// The progress of the background refresh of times.
#[derive(Default)]
struct TimesPass {
    after: Option<DeviceId>,
    started: Option<Instant>,
    /// The start of the last complete pass.
    complete: Option<Instant>,
}

pub(crate) struct Inventory {
    pub(crate) index: Index,
    pub(crate) assessor: Assessor,
    principal: Principal,
    at: Option<Timestamp>,
    configuration: u64,
    journal: Option<u64>,
    swept: Option<DeviceId>,
    swept_at: Instant,
    times: TimesPass,
    /// The lists that the index has stand-ins for.
    lists: Option<Lists>,
    /// The stand-ins were scored under other dispositions.
    has_stale_stand_ins: bool,
}

impl Inventory {
    pub(super) fn build(
        api: &Api,
        principal: Principal,
        assessor: Assessor,
        at: Option<Timestamp>,
    ) -> Self {
        let (view, mut journal) = (api.view_of(&principal), None);
        view.changed_devices(&mut journal);
        let (index, configuration) = (Index::new(view.hash_key()), view.configuration_hash());
        drop(view);
        let (swept, lists, has_stale_stand_ins) = Default::default();
        let mut inventory = Self {
            index,
            assessor,
            principal,
            at,
            configuration,
            journal,
            swept,
            swept_at: Instant::now(),
            times: TimesPass::default(),
            lists,
            has_stale_stand_ins,
        };
        inventory.visit_all(api, put);
        inventory
    }

    pub(super) fn updated(mut self, api: &Api, assessor: Assessor) -> Self {
        let principal = self.principal.clone();
        let view = api.view_of(&principal);
        let is_valid = self.configuration == view.configuration_hash()
            && assessor.has_basis_of(&self.assessor)
            && !self.index.needs_rebuild();
        let changed = view.changed_devices(&mut self.journal).filter(|_| is_valid);
        drop(view);
        let Some(mut changed) = changed else {
            drop(self);
            return Self::build(api, principal, assessor, None);
        };
        changed.extend(assessor.changed_findings(&self.assessor));
        if !assessor.has_dispositions_of(&self.assessor) {
            changed.extend(self.index.matched().filter(|id| !is_stand_in(*id)));
            self.has_stale_stand_ins = true;
        }
        self.assessor = assessor;
        changed.sort_unstable();
        changed.dedup();
        let mut scorer = self.assessor.scorer();
        read_each(api, &principal, &changed, |view, id| {
            match view.device(id).filter(|whole| whole.id == id) {
                Some(device) => put(&mut self.index, &mut scorer, view, &device),
                None => self.index.remove(id),
            }
        });
        drop(scorer);
        if self.swept.is_none() || self.swept_at.elapsed() > SWEEP_INTERVAL {
            self.swept = self.visit(api, self.swept, SWEEP, put);
            self.swept_at = Instant::now();
        }
        self
    }

    /// Updates the parts of the index that only some queries read.
    pub(super) fn prepare(&mut self, api: &Api, query: &Query) {
        let has_times = self.times.complete.is_some_and(|at| at.elapsed() < TIMES_AGE_MAX);
        if query.order.uses_times() && !has_times {
            self.visit_all(api, set_times);
        } else if let Some(bound) = query.filter.seen_since.max(query.filter.not_seen_since)
            && self.at.is_none()
        {
            // A sighting only moves the time forward, so it can only change the side of these.
            let behind: Vec<_> = self.index.seen_before(bound).collect();
            read_each(api, &self.principal, &behind, |view, id| {
                view.device(id).iter().for_each(|device| self.index.set_times(device));
            });
        }
        if query.filter.with_unseen {
            self.update_stand_ins(api);
        }
    }

    /// Reads the times of the next devices, so that a sort by time need not read them all.
    /// Returns whether the pass goes on.
    pub(super) fn advance_times(&mut self, api: &Api) -> bool {
        if self.times.complete.is_some_and(|at| at.elapsed() < TIMES_INTERVAL) {
            return false;
        }
        self.times.started.get_or_insert_with(Instant::now);
        self.times.after = self.visit(api, self.times.after, STEP, set_times);
        if self.times.after.is_none() {
            self.times.complete = self.times.started.take();
        }
        self.times.after.is_some()
    }

    /// Passes devices and stand-ins to `show` in order, as they are now. Those that are gone are skipped.
    pub(crate) fn show(
        &self,
        api: &Api,
        ids: &[DeviceId],
        mut show: impl FnMut(&View<'_>, &Device, &Risk<'_>),
    ) {
        let wanted: BTreeSet<_> = ids.iter().filter(|id| is_stand_in(**id)).collect();
        let items = self.lists.iter().flat_map(|lists| listed(lists, &self.principal));
        let items: BTreeMap<_, _> =
            items.filter(|(id, _)| wanted.contains(id)).take(wanted.len()).collect();
        let mut scorer = self.assessor.scorer();
        read_each(api, &self.principal, ids, |view, id| {
            let item = items.get(&id);
            let device = match (item, self.at) {
                (Some(item), _) => self.stand_in(api, id, item),
                (None, Some(at)) => view.device(id).and_then(|now| now.as_of(at)).map(Cow::Owned),
                (None, None) => view.device(id),
            };
            if let Some(device) = device.filter(|whole| whole.id == id) {
                scorer.assess(&device, item.map(Unseen::of).as_ref(), |risk| {
                    show(view, &device, risk)
                });
            }
        });
    }

    fn visit_all(&mut self, api: &Api, visit: Visitor) {
        self.visit(api, None, usize::MAX, visit);
    }

    /// Visits the next devices. Returns the last one unless that was the end.
    fn visit(
        &mut self,
        api: &Api,
        mut after: Option<DeviceId>,
        mut count: usize,
        visit: Visitor,
    ) -> Option<DeviceId> {
        let mut scorer = self.assessor.scorer();
        while count > 0 {
            let (view, locked_at) = (api.view_of(&self.principal), Instant::now());
            let mut rows = view.devices(after, Vec::new());
            loop {
                let row = self.at.into_iter().fold(rows.next()?, Row::then);
                match &row.device {
                    Some(device) => visit(&mut self.index, &mut scorer, &view, device),
                    None => self.index.remove(row.id),
                }
                (after, count) = (Some(row.id), count - 1);
                if count == 0 || locked_at.elapsed() > HOLD_MAX {
                    break;
                }
            }
        }
        after
    }

    fn update_stand_ins(&mut self, api: &Api) {
        let principal = self.principal.clone();
        let (lists, is_stale) =
            (api.view_of(&principal).lists(), std::mem::take(&mut self.has_stale_stand_ins));
        if !is_stale && self.lists.as_ref().is_some_and(|known| known.print() == lists.print()) {
            return;
        }
        let known = self.lists.take();
        let mut known = known.iter().flat_map(|known| listed(known, &principal));
        let mut scorer = self.assessor.scorer();
        for (id, item) in listed(&lists, &principal) {
            let is_same = |(_, old): (_, Item<'_>)| {
                (old.list, old.site, old.listed) == (item.list, item.site, item.listed)
            };
            if known.next().is_some_and(is_same) && !is_stale {
                continue;
            }
            match item.listed.device.is_none().then(|| self.stand_in(api, id, &item)).flatten() {
                Some(device) => {
                    scorer.assess(&device, Some(&Unseen::of(&item)), |risk| {
                        self.index.put(&device, None, &Surroundings::default(), risk)
                    });
                }
                None => self.index.remove(id),
            }
        }
        known.for_each(|(id, _)| self.index.remove(id));
        self.lists = Some(lists);
    }

    fn stand_in(&self, api: &Api, id: DeviceId, item: &Item<'_>) -> Option<Cow<'static, Device>> {
        let class = self.assessor.catalogue.class_of(item.listed);
        Some(api.library.refresh(Cow::Owned(unseen::of(&self.principal.tenant, id, item, class)?)))
    }
}

/// Calls `read` for each ID, with a view that is renewed after [`HOLD_MAX`].
fn read_each(
    api: &Api,
    principal: &Principal,
    mut ids: &[DeviceId],
    mut read: impl FnMut(&View<'_>, DeviceId),
) {
    while !ids.is_empty() {
        let (view, locked_at) = (api.view_of(principal), Instant::now());
        while let Some(id) = ids.split_off_first() {
            read(&view, *id);
            if locked_at.elapsed() > HOLD_MAX {
                break;
            }
        }
    }
}

/// The entries of a scope, each with the ID of its stand-in.
fn listed<'a>(
    lists: &'a Lists,
    principal: &'a Principal,
) -> impl Iterator<Item = (DeviceId, Item<'a>)> {
    let is_visible =
        |item: &Item<'_>| item.site.map_or(principal.sites.is_none(), |site| principal.sees(site));
    (0..).map(unseen::id).zip(lists.items(&principal.tenant).filter(is_visible))
}

type Visitor = fn(&mut Index, &mut Scorer<'_>, &View<'_>, &Device);

fn put(index: &mut Index, scorer: &mut Scorer<'_>, view: &View<'_>, device: &Device) {
    scorer.assess(device, None, |risk| {
        index.put(device, view.network_of(device), &view.surroundings(device), risk)
    });
}

fn set_times(index: &mut Index, _: &mut Scorer<'_>, _: &View<'_>, device: &Device) {
    index.set_times(device);
}
