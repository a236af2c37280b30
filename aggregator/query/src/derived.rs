//! The one mechanism that builds, shares and dates a node's derived data.
//!
//! ```text
//! request ─► value includes the wanted index? ── yes ──────────────────────────► value, stamp
//!              └─ no ─► inputs unchanged? ─ yes ─► advance the stamp ───────────►
//!                         └─ no ─► one build from a pin ─► wait for it ─────────►
//!                                        └─ with `max_age`: the previous value ─►
//! ```

use std::any::Any;
use std::collections::HashMap;
use std::hash::{BuildHasher, Hash};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::watch;
use wardmesh_common::map::HashKey;
use wardmesh_domain::state::State;

use super::aside;
use super::requester::{Requester, Stamp, Tolerance};
use crate::access::principal::Principal;
use crate::{Error, ErrorKind, QueryApi};

#[cfg(test)]
mod tests;

/// A caller with a tolerance does not wait for a rebuild if the last one took longer than this.
const SLOW: Duration = Duration::from_millis(100);

/// It waits for any other build until that has run for this long. A large value, whose rebuild takes longer, gets only [`SLOW`].
const TOLERANT_WAIT_MAX: Duration = Duration::from_secs(2);

/// It takes a large value of this age without an update. The upkeep renews those in use sooner.
const RECENT: Duration = Duration::from_secs(3);

/// Bytes of all values that depend on a scope or a query. The longest unused are evicted.
const BYTES_MAX: usize = 256 << 20;

/// Charged for each such value, so that small ones are bounded in number too.
const ENTRY_BYTES: usize = 64 << 10;

/// The declaration of a derived value: its inputs, and how to build it.
pub(crate) trait Recipe: Send + Sync + 'static {
    type Value: Send + Sync + 'static;

    /// The label of its builds in the metrics.
    const NAME: &'static str;

    /// How long an unused value stays. `None` for a tenant's values, which stay and are outside the byte budget.
    const KEPT_FOR: Option<Duration> = None;

    /// Tells its values apart.
    fn key(&self) -> String;

    /// The stamp of the derived values that it is built from.
    fn inputs(&self) -> Option<Stamp> {
        None
    }

    /// Runs under the state's lock, so it must not scan devices or findings.
    fn version(&self, api: &QueryApi, state: &State) -> Version;

    /// Whether a value has what this caller needs. If not, `build` gets it as the previous one.
    fn serves(&self, _: &Self::Value) -> bool {
        true
    }

    /// Runs on a blocking thread. It may update `previous` in place and return it.
    /// The value's version is that of `pin`, or that of the state before this call if it takes none.
    fn build(
        &self,
        api: &QueryApi,
        pin: Pin<'_>,
        previous: Option<Arc<Self::Value>>,
    ) -> Result<Arc<Self::Value>, Error>;

    fn bytes(_: &Self::Value) -> usize {
        0
    }
}

/// Pins the state.
pub type Pin<'a> = &'a mut dyn FnMut() -> Arc<State>;

/// A hash of a value's inputs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Version {
    /// A change needs a rebuild.
    basis: u64,
    /// A change needs an update, whose cost is that of the change.
    progress: u64,
}

impl Version {
    pub fn of(basis: impl Hash) -> Self {
        Self { basis: HashKey::default().hash_one(basis), progress: 0 }
    }

    pub const fn at(self, progress: u64) -> Self {
        Self { progress, ..self }
    }
}

/// The freshness that one query demands of all its values.
#[derive(Clone, Copy, Debug)]
pub struct Need {
    index: u64,
    tolerance: Option<Tolerance>,
}

/// A derived value.
pub(crate) struct Dated<V> {
    pub value: Arc<V>,
    pub stamp: Stamp,
    /// Identifies the value in the versions of those that are built from it.
    pub serial: u64,
}

impl<V> Dated<V> {
    /// The value, after noting its age for the caller's answer.
    pub(crate) fn read_by(self, requester: &Requester) -> Arc<V> {
        requester.oldest.include(self.stamp);
        self.value
    }
}

/// All derived values of a node.
#[derive(Default)]
pub struct Derived {
    entries: Mutex<HashMap<Key, Entry>>,
    serials: AtomicU64,
}

type Key = (&'static str, String);

struct Entry {
    built: Option<Built>,
    running: Option<Running>,
    used_at: Instant,
    kept_for: Option<Duration>,
}

#[derive(Clone)]
struct Built {
    value: Arc<dyn Any + Send + Sync>,
    version: Version,
    stamp: Stamp,
    serial: u64,
    bytes: usize,
    /// The length of the last rebuild.
    cost: Duration,
}

#[derive(Clone)]
struct Running {
    started: Instant,
    outcome: watch::Receiver<Option<Result<Built, Error>>>,
}

/// A caller's next move.
enum Step<V> {
    Answer(Dated<V>),
    /// Waits for a build. A tolerant caller has the previous value and the time at which it takes it.
    Wait(Running, Option<(Dated<V>, Instant)>),
}

impl Entry {
    fn bytes(&self) -> usize {
        self.built.as_ref().map_or(ENTRY_BYTES, |built| built.bytes)
    }
}

impl Built {
    /// The value, if it suits the recipe and includes a log index.
    fn answer<R: Recipe>(&self, recipe: &R, index: u64) -> Option<Dated<R::Value>> {
        let value = Arc::clone(&self.value).downcast().ok()?;
        let is_updating = recipe.inputs().is_some_and(|inputs| inputs.is_updating);
        let dated =
            Dated { value, stamp: Stamp { is_updating, ..self.stamp }, serial: self.serial };
        (self.stamp.index >= index && recipe.serves(&dated.value)).then_some(dated)
    }
}

/// A key for the values of a tenant and site scope.
pub(crate) fn scope_key(Principal { tenant, sites, .. }: &Principal) -> String {
    format!("{tenant} {sites:?}")
}

impl QueryApi {
    /// Everything that this node has applied by now, or by a page's moment. That includes what `consistency` and `min_index` waited for.
    pub fn need(&self, requester: &Requester) -> Need {
        let shared = requester.moment.upgrade().and_then(|moment| Some(moment.get()?.applied()));
        Need {
            index: shared.unwrap_or_else(|| self.backend.state().applied()),
            tolerance: requester.tolerance,
        }
    }

    /// A value that meets a need. A build goes on if the caller leaves.
    pub(crate) async fn derive<R: Recipe>(
        &self,
        recipe: R,
        need: Need,
    ) -> Result<Dated<R::Value>, Error> {
        let (key, recipe) = ((R::NAME, recipe.key()), Arc::new(recipe));
        // No build can make a value newer than its inputs.
        let index = recipe.inputs().map_or(need.index, |inputs| inputs.index.min(need.index));
        if let Some(known) = self.derived.touch(&key).and_then(|one| one.answer(&*recipe, index)) {
            return Ok(known);
        }
        loop {
            let (mut running, previous) = match self.plan(&key, &recipe, Need { index, ..need }) {
                Step::Answer(answer) => return Ok(answer),
                Step::Wait(running, previous) => (running, previous),
            };
            let outcome = async { running.outcome.wait_for(Option::is_some).await.ok()?.clone() };
            let outcome = match previous {
                None => outcome.await,
                Some((previous, until)) => {
                    match tokio::time::timeout_at(until.into(), outcome).await {
                        Ok(outcome) => outcome,
                        Err(_) => return Ok(previous),
                    }
                }
            };
            let built = outcome
                .ok_or_else(|| Error::new(ErrorKind::Unavailable, "The node is stopping."))??;
            if let Some(answer) = built.answer(&*recipe, index) {
                return Ok(answer);
            }
        }
    }

    /// The version and stamp that a value would have if it were built from a state.
    fn mark(&self, recipe: &impl Recipe, state: &State) -> (Version, Stamp) {
        (recipe.version(self, state), Stamp::of(state).and(recipe.inputs()))
    }

    fn plan<R: Recipe>(&self, key: &Key, recipe: &Arc<R>, need: Need) -> Step<R::Value> {
        let (version, stamp) = self.mark(&**recipe, &self.backend.state());
        let mut entries = self.derived.entries.lock();
        let entry = entries.entry(key.clone()).or_insert_with(|| Entry {
            built: None,
            running: None,
            used_at: Instant::now(),
            kept_for: R::KEPT_FOR,
        });
        if let Some(built) = &mut entry.built {
            if built.version == version && built.stamp.index < stamp.index {
                built.stamp = stamp;
            }
            if let Some(answer) = built.answer(&**recipe, need.index) {
                return Step::Answer(answer);
            }
        }
        let tolerated = entry.built.as_ref().zip(need.tolerance).and_then(|(built, tolerance)| {
            let previous = built.answer(&**recipe, tolerance.min_index.min(need.index))?;
            (built.stamp.taken.elapsed() < tolerance.max_age)
                .then_some((built, tolerance, previous))
        });
        let Some((built, tolerance, mut previous)) = tolerated else {
            return Step::Wait(self.running(key, recipe, entry), None);
        };
        if built.version.basis == version.basis || built.cost <= SLOW {
            let is_large = built.cost > TOLERANT_WAIT_MAX;
            if is_large && built.stamp.taken.elapsed() < RECENT {
                return Step::Answer(previous);
            }
            previous.stamp.is_updating = true;
            let wait = if is_large { SLOW } else { TOLERANT_WAIT_MAX };
            let running = self.running(key, recipe, entry);
            let until = running.started + wait;
            return Step::Wait(running, Some((previous, until)));
        }
        // A value is rebuilt within half a core. Those of a scope or a query change with almost every command, so they rest longer.
        let rest =
            R::KEPT_FOR.map_or(Duration::ZERO, |_| tolerance.max_age / 10).max(2 * built.cost);
        if built.stamp.taken.elapsed() > rest {
            self.running(key, recipe, entry);
        }
        previous.stamp.is_updating |= entry.running.is_some() || R::KEPT_FOR.is_none();
        Step::Answer(previous)
    }

    /// The entry's build, which this starts if none is running.
    fn running<R: Recipe>(&self, key: &Key, recipe: &Arc<R>, entry: &mut Entry) -> Running {
        let start = || {
            let (api, key, recipe, previous) =
                (self.clone(), key.clone(), Arc::clone(recipe), entry.built.clone());
            let (done, outcome) = watch::channel(None);
            tokio::spawn(async move {
                let builder = api.clone();
                let built = aside(move || builder.build(&*recipe, previous)).await.flatten();
                let replaced = api.derived.store(&key, built.as_ref().ok());
                done.send_replace(Some(built));
                // Freeing a catalogue takes as long as a request.
                tokio::task::spawn_blocking(move || drop(replaced));
            });
            Running { started: Instant::now(), outcome }
        };
        entry.running.get_or_insert_with(start).clone()
    }

    fn build<R: Recipe>(&self, recipe: &R, previous: Option<Built>) -> Result<Built, Error> {
        let (started, (mut version, mut stamp)) =
            (Instant::now(), self.mark(recipe, &self.backend.state()));
        let updated = previous.as_ref().filter(|one| one.version.basis == version.basis);
        if updated.is_none() {
            self.backend.rebuilding(R::NAME);
        }
        let old = previous.as_ref().and_then(|one| Arc::clone(&one.value).downcast().ok());
        let mut pin = || {
            let pin = self.backend.pinned();
            (version, stamp) = self.mark(recipe, &pin);
            pin
        };
        let value = recipe.build(self, &mut pin, old.clone())?;
        let same = previous.as_ref().filter(|_| old.is_some_and(|old| Arc::ptr_eq(&old, &value)));
        let next_serial = || self.derived.serials.fetch_add(1, Ordering::Relaxed);
        Ok(Built {
            bytes: R::bytes(&value) + ENTRY_BYTES,
            value,
            version,
            stamp,
            serial: same.map_or_else(next_serial, |one| one.serial),
            cost: updated.map_or(started.elapsed(), |one| one.cost),
        })
    }
}

impl Derived {
    fn touch(&self, key: &Key) -> Option<Built> {
        let mut entries = self.entries.lock();
        let entry = entries.get_mut(key)?;
        entry.used_at = Instant::now();
        entry.built.clone()
    }

    /// Ends a build, and returns the values to free. A failed one may have left its previous value half updated.
    fn store(&self, key: &Key, built: Option<&Built>) -> Vec<Built> {
        let replaced = self.entries.lock().get_mut(key).and_then(|entry| {
            entry.running = None;
            std::mem::replace(&mut entry.built, built.cloned())
        });
        replaced.into_iter().chain(self.take_unused()).collect()
    }

    /// Frees the values that have been unused for their time, or that exceed the budget.
    pub(crate) fn evict(&self) {
        drop(self.take_unused());
    }

    /// The part of the budget that is in use.
    pub(crate) fn bytes(&self) -> usize {
        let entries = self.entries.lock();
        entries.values().filter(|entry| entry.kept_for.is_some()).map(Entry::bytes).sum()
    }

    fn take_unused(&self) -> Vec<Built> {
        let mut entries = self.entries.lock();
        let mut evictable: Vec<_> = entries
            .iter()
            .filter(|(_, entry)| entry.running.is_none())
            .filter_map(|(key, entry)| Some((entry.used_at.elapsed(), entry.kept_for?, key, entry)))
            .collect();
        evictable.sort_unstable_by_key(|(idle, ..)| *idle);
        let (mut bytes, mut unused) = (0, Vec::new());
        for (idle, kept_for, key, entry) in evictable {
            bytes += entry.bytes();
            if idle > kept_for || bytes > BYTES_MAX {
                unused.push(key.clone());
            }
        }
        unused.iter().filter_map(|key| entries.remove(key)?.built).collect()
    }
}
