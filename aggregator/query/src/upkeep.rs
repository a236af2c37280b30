//! Keeps the derived values of large tenants current in the background, so that no page waits for them.

use std::collections::{BTreeSet, HashMap};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep, sleep_until};
use wardmesh_common::id::TenantId;
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::resources::packs::StoredPack;

use super::aside;
use super::detection::finding_summaries::RENEWED_AFTER;
use super::requester::Requester;
use crate::QueryApi;
use crate::access::principal::Principal;

/// Smaller inventories are indexed on demand within a page's time.
const DEVICES_MIN: u64 = 5_000;

/// From this size on, a first page would wait for seconds. Every node then keeps the default tenant current, used or not,
/// and prepares the pages of each site that is as large.
const PREPARED_DEVICES_MIN: u64 = 20_000;

/// Ordinary traffic changes one device in 50 each second. Over one in this many, spools are draining, and unused data waits.
const BUSY_ONE_IN: u64 = 25;
const BUSY_PROBE: Duration = Duration::from_secs(1);

/// Half of the time for which the pages reuse a scan.
const PAGES_INTERVAL: Duration = Duration::from_mins(30);

/// The first pause before a failed page is visited again. It doubles, because a page that times out may always do so.
const PAGES_RETRY: Duration = Duration::from_mins(1);

const OVERVIEW: &str = "/console";

/// The pages whose first visit scans traffic or devices, for all sites or for one.
const SCANNING: [&str; 3] =
    ["/console/segmentation/traffic", "/console/devices/utilisation", "/console/coverage"];

/// Renders a page for a reader of all sites and discards it, which leaves its scans for reuse. Returns `false` after a failure that may pass.
pub type Visit<'a> = &'a (dyn Fn(String) -> BoxFuture<'a, bool> + Sync);

/// The time between two checks for changed packs, which a site-scoped read of any device may need.
const PACKS_INTERVAL: Duration = Duration::from_millis(50);

/// A tenant is refreshed often while it is in use, and then seldom for a weekend.
const IN_USE_FOR: Duration = Duration::from_mins(10);
const IN_USE_INTERVAL: Duration = Duration::from_secs(1);
const IDLE_FOR: Duration = Duration::from_hours(72);
const IDLE_INTERVAL: Duration = Duration::from_secs(20);

const BINDING_RETRY: Duration = Duration::from_secs(5);

const TICK: Duration = Duration::from_millis(250);

/// Readiness waits no longer than this for the first index.
const START_MAX: Duration = Duration::from_secs(60);

tokio::task_local! {
    /// Set during a node's own visit, which is no use.
    static BACKGROUND: ();
}

#[derive(Default)]
pub struct Upkeep {
    used_at: Mutex<HashMap<TenantId, Instant>>,
    /// Set until a starting node has built its first index.
    is_starting: AtomicBool,
}

impl Upkeep {
    pub fn starting() -> Self {
        Self { is_starting: true.into(), ..Self::default() }
    }

    pub fn note_use(&self, tenant: &TenantId) {
        if BACKGROUND.try_with(|()| ()).is_err() {
            self.used_at.lock().insert(tenant.clone(), Instant::now());
        }
    }
}

impl QueryApi {
    /// Whether readiness still waits for the first index.
    pub fn is_indexing(&self) -> bool {
        self.upkeep.is_starting.load(Ordering::Relaxed)
            && self.is_large(&TenantId::default_tenant())
    }

    /// Runs until it is dropped.
    pub async fn keep_current(&self, visit: Visit<'_>) {
        let derived = async {
            self.start(visit).await;
            tokio::join!(self.keep_tenants(), self.keep_pages(visit));
        };
        tokio::join!(self.keep_packs(), derived, self.bind_earlier_people());
    }

    /// Binds people to their stored subjects, before these expire with their sessions.
    async fn bind_earlier_people(&self) {
        while self.backend.oidc().is_some()
            && (self.catch_up().await.is_err() || self.bind_stored_subjects().await.is_err())
        {
            sleep(BINDING_RETRY).await;
        }
    }

    async fn keep_packs(&self) {
        let mut compiled = None;
        loop {
            let packs = self.backend.state().packs_hash();
            if std::mem::replace(&mut compiled, packs) != packs {
                let mut tenants: BTreeSet<_> = crate::inserted(self.library.tenants());
                tenants.insert(TenantId::default_tenant());
                tenants
                    .extend(StoredPack::all(&self.backend.state()).map(|row| row.tenant.clone()));
                for tenant in tenants {
                    if let Err(cause) = self.packs(&Requester::new(Principal::system(tenant))).await
                    {
                        tracing::error!(
                            cause = cause.message(),
                            "compiling the fingerprint packs failed"
                        );
                    }
                }
            }
            sleep(PACKS_INTERVAL).await;
        }
    }

    async fn start(&self, visit: Visit<'_>) {
        while !self.backend.readiness().iter().all(|check| check.ok) {
            sleep(TICK).await;
        }
        let default = TenantId::default_tenant();
        if self.is_large(&default) {
            self.upkeep.note_use(&default);
            let first = async {
                self.refresh(&default).await;
                visit(OVERVIEW.to_owned()).await
            };
            _ = tokio::time::timeout(START_MAX, first).await;
        }
        self.upkeep.is_starting.store(false, Ordering::Relaxed);
    }

    /// The pages of all sites together, and those of each site with at least `devices_min` devices.
    pub fn pages_to_prepare(&self, devices_min: u64) -> Vec<String> {
        let mut pages = vec![OVERVIEW.to_owned()];
        pages.extend(SCANNING.map(str::to_owned));
        let state = self.backend.state();
        let default = TenantId::default_tenant();
        for site in state.sites(&default).filter(|site| site.devices >= devices_min) {
            pages.extend(SCANNING.map(|page| format!("{page}?site={}", site.id)));
            pages.push(format!("/console/admin/sites/{}/uses", site.id));
        }
        pages
    }

    async fn keep_pages(&self, visit: Visit<'_>) {
        loop {
            self.wait_until_ready_for_pages().await;
            let pages = self.pages_to_prepare(PREPARED_DEVICES_MIN);
            prepare(pages, visit, || self.wait_until_ready_for_pages()).await;
        }
    }

    /// Waits until the inventory is large enough, no spools are draining and the index is current.
    async fn wait_until_ready_for_pages(&self) {
        while !self.is_prepared() || self.is_busy().await {
            sleep(TICK).await;
        }
        self.refresh(&TenantId::default_tenant()).await;
    }

    /// The tenants to keep current, each with the time between two refreshes.
    fn intervals(&self) -> HashMap<TenantId, Duration> {
        let mut all = HashMap::from_iter(
            self.is_prepared().then(|| (TenantId::default_tenant(), IDLE_INTERVAL)),
        );
        for (tenant, used_at) in
            self.upkeep.used_at.lock().iter().filter(|(_, at)| at.elapsed() < IDLE_FOR)
        {
            all.insert(
                tenant.clone(),
                if used_at.elapsed() < IN_USE_FOR { IN_USE_INTERVAL } else { IDLE_INTERVAL },
            );
        }
        all
    }

    async fn keep_tenants(&self) {
        let mut refreshed = HashMap::<TenantId, Instant>::new();
        loop {
            let started = Instant::now();
            for (tenant, interval) in self.intervals() {
                if refreshed.get(&tenant).is_none_or(|at| at.elapsed() >= interval)
                    && self.is_large(&tenant)
                {
                    refreshed.insert(tenant.clone(), Instant::now());
                    if interval == IN_USE_INTERVAL || !self.is_busy().await {
                        self.refresh(&tenant).await;
                    }
                }
            }
            let api = self.clone();
            _ = aside(move || api.derived.evict()).await;
            self.backend.record_query_cache(self.derived.bytes());
            // Resting as long as the round took keeps this within half a core.
            sleep(started.elapsed().max(TICK)).await;
        }
    }

    async fn refresh(&self, tenant: &TenantId) {
        let everywhere = Requester::new(Principal::system(tenant.clone()));
        let assessed = self.assessment_of(&everywhere.principal, self.need(&everywhere)).await;
        let summarised = self.finding_summaries(&everywhere.tolerating(RENEWED_AFTER, 0)).await;
        if let Err(cause) = assessed.and(summarised) {
            tracing::warn!(%tenant, cause = cause.message(), "the search index was not refreshed");
        }
    }

    async fn is_busy(&self) -> bool {
        let cursor = self.backend.state().device_cursor();
        sleep(BUSY_PROBE).await;
        let most =
            self.device_count(&TenantId::default_tenant()).max(PREPARED_DEVICES_MIN) / BUSY_ONE_IN;
        self.backend.state().devices_written_since(cursor).nth(most as usize).is_some()
    }

    fn is_large(&self, tenant: &TenantId) -> bool {
        self.device_count(tenant) >= DEVICES_MIN
    }

    fn is_prepared(&self) -> bool {
        self.device_count(&TenantId::default_tenant()) >= PREPARED_DEVICES_MIN
    }

    fn device_count(&self, tenant: &TenantId) -> u64 {
        self.backend.state().sites(tenant).map(|site| site.devices).sum()
    }
}

/// Visits the pages and retries those that failed, until the next round is due. Each retry first awaits `ready`.
async fn prepare<F: Future>(pages: Vec<String>, visit: Visit<'_>, ready: impl Fn() -> F) {
    let mut failed = visit_each(pages, visit).await;
    let next_round = Instant::now() + PAGES_INTERVAL;
    let mut pause = PAGES_RETRY;
    while !failed.is_empty() && Instant::now() + pause < next_round {
        sleep(pause).await;
        ready().await;
        failed = visit_each(failed, visit).await;
        pause *= 2;
    }
    sleep_until(next_round).await;
}

/// Returns the pages that failed. It rests as long as each visit took, and so stays within half a core.
async fn visit_each(pages: Vec<String>, visit: Visit<'_>) -> Vec<String> {
    let mut failed = Vec::new();
    for page in pages {
        let started = Instant::now();
        if !BACKGROUND.scope((), visit(page.clone())).await {
            failed.push(page);
        }
        sleep(started.elapsed()).await;
    }
    failed
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    /// The visits of one round, each with its minute, on a node that is busy for its first minutes.
    async fn visits_of_a_round(busy_minutes: u64) -> String {
        let started = Instant::now();
        let visits = Mutex::new(Vec::new());
        let visit = |page: String| {
            let minute = started.elapsed().as_secs() / 60;
            visits.lock().push(format!("{minute} {page}"));
            let is_served = page == "quick" || page == "late" && minute > 0;
            std::future::ready(is_served).boxed()
        };
        let ready = || sleep_until(started + Duration::from_mins(busy_minutes));
        prepare(["quick", "late", "never"].map(str::to_owned).into(), &visit, ready).await;
        assert_eq!(started.elapsed().as_secs(), PAGES_INTERVAL.as_secs());
        visits.lock().join(", ")
    }

    #[tokio::test(start_paused = true)]
    async fn only_failed_pages_are_retried_with_growing_pauses() {
        assert_eq!(
            visits_of_a_round(0).await,
            "0 quick, 0 late, 0 never, 1 late, 1 never, 3 never, 7 never, 15 never"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_retry_waits_while_the_node_is_busy() {
        assert_eq!(
            visits_of_a_round(20).await,
            "0 quick, 0 late, 0 never, 20 late, 20 never, 22 never, 26 never"
        );
    }
}
