//! Keeps a search index and the open findings for each scope that callers have: a tenant, or some of its sites.
//!
//! Both are read through the scope's own `View`, so neither holds anything from another site.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use wardmesh_analysis::risk::{Assessor, OpenFindings};
use wardmesh_analysis::search::{Filter, Order};
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::exposures::aside;
use super::view::View;
use crate::Api;
use crate::access::principal::Principal;
use crate::http::problem::Problem;

mod inventory;

pub(crate) use inventory::Inventory;

/// Cached scopes: one for each site of a large group, and some for regions. The longest unused makes room.
const SCOPES_MAX: usize = 128;

/// A scope that is unused for this long is dropped by the next request of any other.
const IDLE_MAX: Duration = Duration::from_secs(3_600);

/// If collecting the open findings takes longer than this, detections may lag by [`LAG`] times as long.
const SLOW: Duration = Duration::from_millis(5);
const LAG: u32 = 20;

/// Steps in which one background refresh reads the times of devices.
const TIMES_STEPS: usize = 128;

/// The scopes with their last use, the latest last.
#[derive(Default)]
pub(crate) struct Scopes(Mutex<Vec<(Instant, Arc<Scope>)>>);

struct Scope {
    tenant: TenantId,
    sites: Option<Vec<SiteId>>,
    findings: Mutex<Option<Findings>>,
    inventory: Arc<tokio::sync::Mutex<Option<Inventory>>>,
}

struct Findings {
    open: Arc<OpenFindings>,
    version: (u64, u64),
    good_until: Instant,
}

impl Scopes {
    fn of(&self, Principal { tenant, sites, .. }: &Principal) -> Arc<Scope> {
        let mut scopes = self.0.lock();
        let known =
            scopes.iter().rposition(|(_, one)| one.tenant == *tenant && one.sites == *sites);
        let scope = known.map(|at| scopes.remove(at).1).unwrap_or_else(|| {
            let (findings, inventory) = Default::default();
            Arc::new(Scope { tenant: tenant.clone(), sites: sites.clone(), findings, inventory })
        });
        let idle = scopes.iter().take_while(|(used, _)| used.elapsed() > IDLE_MAX).count();
        let excess = usize::from(scopes.len() >= SCOPES_MAX);
        scopes.drain(..idle.max(excess));
        scopes.push((Instant::now(), Arc::clone(&scope)));
        scope
    }
}

impl Scope {
    fn open_findings(&self, view: &View<'_>) -> Arc<OpenFindings> {
        let (mut cached, version) = (self.findings.lock(), view.findings_version());
        let started = Instant::now();
        if let Some(known) = &*cached
            && (known.version == version
                || known.version.0 == version.0 && started < known.good_until)
        {
            return Arc::clone(&known.open);
        }
        let (open, took) = (Arc::new(view.open_findings_by_device()), started.elapsed());
        let good_until = if took > SLOW { started + took * LAG } else { started };
        *cached = Some(Findings { open: Arc::clone(&open), version, good_until });
        open
    }
}

#[derive(Default)]
pub(crate) struct Query {
    pub(crate) filter: Filter,
    pub(crate) order: Order,
    /// Selects the inventory of a past time, which is indexed for this query alone.
    pub(crate) at: Option<Timestamp>,
}

impl Api {
    /// The current inputs of the risk score. Hold no `View` while calling this.
    pub(crate) async fn assessor(&self, principal: &Principal) -> Result<Assessor, Problem> {
        let catalogue = self.catalogue(principal).await?;
        let (scope, view) = (self.scopes.of(principal), self.view_of(principal));
        Ok(Assessor {
            catalogue,
            treatments: view.treatments(),
            findings: scope.open_findings(&view),
            weights: view.risk_weights(),
            current: view.current_feeds(),
            now: view.at(),
        })
    }

    /// Builds or updates a scope's index ahead of its queries.
    pub(crate) async fn warm_index(&self, principal: &Principal) -> Result<(), Problem> {
        let filter = Filter { with_unseen: true, ..Filter::default() };
        self.search(principal, Query { filter, ..Query::default() }, |_, _, _| ()).await?;
        let (scope, api) = (self.scopes.of(principal), self.clone());
        // Queries get the index between the steps.
        let step = move || {
            scope.inventory.blocking_lock().as_mut().is_some_and(|one| one.advance_times(&api))
        };
        aside(move || _ = (0..TIMES_STEPS).all(|_| step())).await
    }

    /// Brings the caller's index up to date for a query, then runs `read` on a blocking thread.
    pub(crate) async fn search<T: Send + 'static>(
        &self,
        principal: &Principal,
        query: Query,
        read: impl FnOnce(&Self, &Inventory, &Query) -> T + Send + 'static,
    ) -> Result<T, Problem> {
        let mut cached = Arc::clone(&self.scopes.of(principal).inventory).lock_owned().await;
        let (api, assessor, principal) =
            (self.clone(), self.assessor(principal).await?, principal.clone());
        aside(move || {
            let mut inventory = match cached.take_if(|_| query.at.is_none()) {
                Some(known) => known.updated(&api, assessor),
                None => Inventory::build(&api, principal, assessor, query.at),
            };
            inventory.prepare(&api, &query);
            let result = read(&api, &inventory, &query);
            if query.at.is_none() {
                *cached = Some(inventory);
            }
            result
        })
        .await
    }
}
