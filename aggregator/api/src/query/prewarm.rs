//! Keeps the search index and the exposure survey of console users current, so that no page waits for them.
//!
//! A node with a large inventory prepares the default tenant's before it reports ready.

use std::collections::HashMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use wardmesh_common::id::{SiteId, TenantId};

use crate::Api;
use crate::access::principal::Principal;
use crate::http::problem::Problem;

/// Smaller inventories are indexed on demand within a page's time.
const DEVICES_MIN: u64 = 5_000;
/// Scopes that are kept warm. The one visited longest ago makes room.
const SCOPES_MAX: usize = 16;

const TICK: Duration = Duration::from_secs(1);
/// For this long after a visit, every tick refreshes the scope.
const ACTIVE_FOR: Duration = Duration::from_secs(600);
/// After that only the index follows, at this interval, for the length of a weekend.
const IDLE_INTERVAL: Duration = Duration::from_secs(20);
const KEPT_FOR: Duration = Duration::from_secs(3 * 86_400);

/// Each file of a feed import invalidates the index, so a refresh waits until none has arrived for this long.
const IMPORT_PAUSE: Duration = Duration::from_secs(5);

/// Readiness waits no longer than this for the first index.
const START_MAX: Duration = Duration::from_secs(60);

type Scope = (TenantId, Option<Vec<SiteId>>);
type LastVisit = Mutex<Instant>;

/// Runs one task for each visited scope. Dropping it ends them.
pub(crate) struct Warmer {
    api: Api,
    visits: Mutex<HashMap<Scope, Arc<LastVisit>>>,
}

impl Warmer {
    pub(crate) fn new(api: Api) -> Arc<Self> {
        let warmer = Arc::new(Self { api, visits: Mutex::default() });
        if warmer.api.is_starting.load(Ordering::Relaxed) {
            tokio::spawn(start(Arc::downgrade(&warmer)));
        }
        warmer
    }

    /// Starts on the default tenant while the first visitor signs in. Further anonymous requests cause no work.
    pub(crate) fn anticipate(self: &Arc<Self>) {
        let is_first = self.visits.lock().is_empty();
        if is_first {
            self.visit(&Principal::anyone());
        }
    }

    pub(crate) fn visit(self: &Arc<Self>, principal: &Principal) {
        if !is_large(&self.api, principal) {
            return;
        }
        let mut visits = self.visits.lock();
        let last = visits
            .entry((principal.tenant.clone(), principal.sites.clone()))
            .or_insert_with(|| {
                let last = Arc::new(Mutex::new(Instant::now()));
                tokio::spawn(run(Arc::downgrade(self), Arc::downgrade(&last), principal.clone()));
                last
            });
        *last.lock() = Instant::now();
        if visits.len() > SCOPES_MAX {
            let oldest = visits.values().map(|last| *last.lock()).min();
            visits.retain(|_, last| Some(*last.lock()) != oldest);
        }
    }
}

fn is_large(api: &Api, principal: &Principal) -> bool {
    api.view_of(principal).sites().map(|site| site.devices).sum::<u64>() >= DEVICES_MIN
}

/// Whether readiness still waits for the first index.
pub(crate) fn is_pending(api: &Api) -> bool {
    api.is_starting.load(Ordering::Relaxed) && is_large(api, &Principal::anyone())
}

/// Builds the default tenant's index as soon as the node has caught up.
async fn start(warmer: Weak<Warmer>) {
    while let Some(warmer) = warmer.upgrade() {
        let (api, principal) = (&warmer.api, Principal::anyone());
        if api.backend.readiness().iter().all(|check| check.ok) {
            if is_large(api, &principal) {
                // A failure is repeated, and logged, by the visit's task.
                _ = tokio::time::timeout(START_MAX, refresh(api, &principal, true)).await;
                warmer.visit(&principal);
            }
            return api.is_starting.store(false, Ordering::Relaxed);
        }
        drop(warmer);
        tokio::time::sleep(TICK / 4).await;
    }
}

async fn run(warmer: Weak<Warmer>, last_visit: Weak<LastVisit>, principal: Principal) {
    let (mut refreshed, mut published, mut settled_at) = (Instant::now(), None, Instant::now());
    while let Some(idle) = last_visit.upgrade().map(|last| last.lock().elapsed()) {
        let Some(api) = warmer.upgrade().map(|warmer| warmer.api.clone()) else { return };
        let print = api.view_of(&principal).published_print();
        if published.replace(print).is_some_and(|earlier| earlier != print) {
            settled_at = Instant::now() + IMPORT_PAUSE;
        }
        let is_active = idle < ACTIVE_FOR;
        let is_due = is_active || (idle < KEPT_FOR && refreshed.elapsed() > IDLE_INTERVAL);
        if is_due && Instant::now() >= settled_at {
            if let Err(cause) = refresh(&api, &principal, is_active).await {
                tracing::debug!(?cause, "the console's caches were not refreshed");
            }
            refreshed = Instant::now();
        }
        drop(api);
        tokio::time::sleep(TICK).await;
    }
}

async fn refresh(api: &Api, principal: &Principal, is_active: bool) -> Result<(), Problem> {
    api.warm_index(principal).await?;
    if is_active {
        api.warm_survey(principal).await?;
    }
    Ok(())
}
