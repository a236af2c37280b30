//! Keeps the devices of a state classified.
//!
//! ```text
//! changed and watched devices ─► take ─► run: weigh, classify ─► `Classify` and `Believe` intents
//! ```
//!
//! [`Profiler::take`] copies references under the state's lock, [`Work::run`] classifies without the lock, and the
//! caller commits the actions. One round must end before the next begins.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use parking_lot::Mutex;
use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;
use wardmesh_domain::state::command::{Action, Command};
use wardmesh_domain::state::effects::Effects;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::belief::Beliefs;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::verdicts::{Outcome, Verdicts};
use wardmesh_domain::state::resources::packs::StoredPack;

use self::fleets::{Decided, Decisions, is_presumed_wrongly};
use self::outcome::{Judgement, Occasion};
use self::watch::Watch;
use crate::classify::Knowledge;

mod fleets;
mod input;
mod library;
mod observations;
mod outcome;
mod shared;
mod systems;
#[cfg(test)]
mod tests;
mod watch;
mod weighing;

pub use input::explain;
pub use library::Compiled;
pub use library::Library;
pub use outcome::{differences, reclassified};

/// Changed devices in one round.
const CHANGED_MAX: usize = 1_024;

/// Devices that one round rechecks beside the changed ones.
const RECHECKED_MAX: usize = 2_048;

/// Devices that one round searches for those that a decision affects.
const SEARCHED_MAX: usize = 4_096;

type DeviceKey = (TenantId, DeviceId);

/// The devices that wait to be classified.
#[derive(Debug, Default)]
pub struct Profiler {
    pub library: Arc<Library>,
    /// Changed devices. They become `due` when that is empty, so busy devices starve no others.
    changed: BTreeSet<DeviceKey>,
    due: BTreeSet<DeviceKey>,
    /// Where the recheck of all devices continues.
    recheck: Option<Bound<DeviceKey>>,
    /// `State::packs_hash` when the latest recheck began.
    packs: Option<u64>,
    decisions: Decisions,
    search: Option<Search>,
    watch: Arc<Mutex<Watch>>,
}

/// A pass over all devices for those that changed decisions affect. Classifying all of them would take far longer.
#[derive(Clone, Debug)]
struct Search {
    from: Bound<DeviceKey>,
    /// The services whose answers have changed.
    services: BTreeSet<String>,
}

impl Profiler {
    /// A profiler that begins by rechecking every device, as a new leader must.
    #[must_use]
    pub fn new(library: Arc<Library>) -> Self {
        Self { library, ..Self::default() }
    }

    /// A profiler for a state whose devices are all classified.
    pub fn following(state: &State) -> Self {
        let mut decisions = Decisions::default();
        decisions.follow(state);
        Self { packs: state.packs_hash(), decisions, ..Self::default() }
    }

    /// An independent copy, with a library of its own.
    #[cfg(feature = "testkit")]
    pub fn copy(&self) -> Self {
        Self {
            library: Arc::default(),
            changed: self.changed.clone(),
            due: self.due.clone(),
            recheck: self.recheck.clone(),
            packs: self.packs,
            decisions: self.decisions.clone(),
            search: self.search.clone(),
            watch: Arc::new(self.watch.lock().clone().into()),
        }
    }

    /// Queues the devices in [`Effects::refaceted`].
    pub fn notice(&mut self, changed: impl IntoIterator<Item = DeviceKey>) {
        self.changed.extend(changed);
    }

    /// Whether the latest round took all the work.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.recheck.is_none()
            && self.search.is_none()
            && self.due.is_empty()
            && self.changed.is_empty()
    }

    /// The next round. There is none under apply version 1.
    pub fn take(&mut self, state: &State) -> Option<Work> {
        let Some(packs) = state.packs_hash() else {
            self.changed.clear();
            return None;
        };
        if let Some(mut services) = self.decisions.follow(state) {
            services.extend(self.search.take().into_iter().flat_map(|search| search.services));
            self.search = Some(Search { from: Bound::Unbounded, services });
        }
        if self.packs.replace(packs) != Some(packs) {
            self.recheck = Some(Bound::Unbounded);
            self.search = None;
        }
        let repeated = self.watch.lock().take_due(state);
        if self.is_idle() && repeated.is_empty() {
            return None;
        }
        if self.due.is_empty() {
            std::mem::swap(&mut self.due, &mut self.changed);
        }
        let mut work = Work {
            is_relearning: self.recheck.is_some(),
            library: Arc::clone(&self.library),
            watch: Arc::clone(&self.watch),
            keeps_beliefs: state.is_v4_or_later(),
            tenants: BTreeMap::new(),
        };
        let changed = std::iter::from_fn(|| self.due.pop_first()).take(CHANGED_MAX);
        let changed = changed.map(|key| (key, Occasion::Change));
        let repeated = repeated.into_iter().map(|key| (key, Occasion::Repeats));
        for (key, occasion) in changed.chain(repeated) {
            let id = key.1;
            let found = state.subjects(Bound::Included(key)).next();
            found
                .filter(|device| device.id == id)
                .into_iter()
                .for_each(|device| work.add(state, &self.decisions, device, occasion));
        }
        if let Some(from) = self.recheck.take() {
            let mut devices = state.subjects(from);
            devices
                .by_ref()
                .take(RECHECKED_MAX)
                .for_each(|device| work.add(state, &self.decisions, device, Occasion::Relearning));
            self.recheck =
                devices.next().map(|next| Bound::Included((next.tenant.clone(), next.id)));
        }
        if let Some(Search { from, services }) = self.search.take() {
            let mut devices = state.subjects(from);
            for device in devices.by_ref().take(SEARCHED_MAX) {
                if self.decisions.affect(state, &device, &services) {
                    work.add(state, &self.decisions, device, Occasion::Relearning);
                }
            }
            let from = devices.next().map(|next| Bound::Included((next.tenant.clone(), next.id)));
            self.search = from.map(|from| Search { from, services });
        }
        Some(work)
    }

    /// Applies a command to a state that has no Raft log, then the classifications that follow from it.
    pub fn apply(&mut self, state: &mut State, command: &Command) -> Effects {
        let mut effects = state.apply(state.applied() + 1, command);
        self.notice(effects.refaceted.iter().cloned());
        while let Some(work) = self.take(state) {
            for action in work.run() {
                let command = Command::new(command.at, action);
                effects.refaceted.extend(state.apply(state.applied() + 1, &command).refaceted);
            }
        }
        effects
    }
}

/// The devices of one round.
#[derive(Debug)]
pub struct Work {
    /// A recheck is under way, so committed answers may come from other knowledge.
    is_relearning: bool,
    library: Arc<Library>,
    watch: Arc<Mutex<Watch>>,
    /// The cluster's apply version stores what is set aside.
    keeps_beliefs: bool,
    tenants: BTreeMap<TenantId, Share>,
}

/// One tenant's part of a round.
#[derive(Debug)]
struct Share {
    packs: Vec<Arc<StoredPack>>,
    devices: BTreeMap<DeviceId, Subject>,
}

/// One device of a round.
#[derive(Debug)]
struct Subject {
    device: Arc<Device>,
    occasion: Occasion,
    last_sighting: Timestamp,
    decided: Decided,
}

impl Work {
    fn add(
        &mut self,
        state: &State,
        decisions: &Decisions,
        device: Arc<Device>,
        occasion: Occasion,
    ) {
        let new =
            |tenant: &TenantId| Share { packs: state.packs(tenant), devices: BTreeMap::new() };
        let share = self.tenants.entry(device.tenant.clone()).or_insert_with_key(new);
        let last_sighting = watch::last_sighting(state, &device);
        let decided = decisions.about(state, &device);
        share.devices.insert(device.id, Subject { device, occasion, last_sighting, decided });
    }

    /// Classifies the devices. Returns one action for each tenant with something to commit.
    #[must_use]
    pub fn run(mut self) -> Vec<Action> {
        let actions =
            std::mem::take(&mut self.tenants).into_iter().filter_map(|(tenant, share)| {
                let compiled = self.library.compile(&tenant, share.packs);
                let mut beliefs = Beliefs::default();
                let verdicts = share
                    .devices
                    .into_values()
                    .filter_map(|subject| self.judge(&compiled.knowledge, subject, &mut beliefs));
                let verdicts: Vec<_> = verdicts.collect();
                let intent = match (verdicts.is_empty(), beliefs == Beliefs::default()) {
                    (true, _) => return None,
                    (false, true) => Intent::Classify(Verdicts::pack(verdicts)),
                    (false, false) => {
                        Intent::Believe(Beliefs { verdicts: Verdicts::pack(verdicts), ..beliefs })
                    }
                };
                Some(intent.into_action(tenant))
            });
        actions.collect()
    }

    /// A device's verdict, if it has one to commit. Adds its belief to `beliefs` if that has changed.
    fn judge(
        &self,
        knowledge: &Knowledge,
        Subject { device, occasion, last_sighting, decided }: Subject,
        beliefs: &mut Beliefs,
    ) -> Option<(DeviceId, u64, Option<Outcome>)> {
        let is_current = device.is_classified();
        // A new address is no new fact, but it may be in another network.
        if is_current
            && occasion == Occasion::Change
            && !is_presumed_wrongly(&device, || decided.may_be_equipment)
        {
            return None;
        }
        let occasion = if self.is_relearning { Occasion::Relearning } else { occasion };
        let Judgement { outcome, belief, is_open } =
            outcome::of(knowledge, &device, occasion, Some(&decided));
        self.watch.lock().set((device.tenant.clone(), device.id), is_open.then_some(last_sighting));
        let changed =
            Some(outcome).filter(|new| device.answers().is_none_or(|old| !new.confirms(old)));
        let has_new_belief = self.keeps_beliefs && belief != *device.belief();
        if has_new_belief {
            beliefs.changed.insert(device.id, belief);
        }
        if self.keeps_beliefs && occasion == Occasion::Repeats && changed.is_some() {
            beliefs.lasted.push(device.id);
        }
        (changed.is_some() || has_new_belief || !is_current)
            .then(|| (device.id, device.input_hash(), changed))
    }
}
