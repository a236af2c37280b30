//! Reads, changes and long-running jobs within a caller's tenant and sites, without a transport.
//!
//! ```text
//! route ─► View ─► state, locked for one row or one page
//!   ├────► scans ─► pin ──────────────────────────────► archive, rollups, ClickHouse
//!   └────► derived: catalogue + inventory ─► assessment ─► search, survey
//! ```
//!
//! The reads of one console page share its first pin, and need no derived value that is newer.
//! Everything that outlives a request is here, so that a route only parses, authorises, calls and serialises.
//!
//! # Example
//!
//! A filter is read once, wherever it came from, and a fault names the parameter:
//!
//! ```
//! use wardmesh_query::{ErrorKind, device_filter};
//!
//! let Err(error) = device_filter::stored("vendr=Acme") else { unreachable!() };
//! assert_eq!(error.kind, ErrorKind::UnknownParameter);
//! assert_eq!(error.hint.as_deref(), Some("Did you mean 'vendor'?"));
//! ```

#![allow(missing_docs, reason = "only `api` uses this crate, apart from the released modules")]

pub mod access;
pub mod accounts;
pub mod activity;
pub mod approvals;
mod assessment;
#[warn(missing_docs)]
pub mod backend;
pub mod budget;
mod catalogue;
mod change_digest;
pub mod confirmations;
pub mod connections;
pub mod connectors;
pub mod consistency;
#[warn(missing_docs)]
pub mod denials;
pub mod derived;
pub mod device_filter;
pub mod device_row;
pub mod equipment_import;
mod error;
pub mod events;
mod exposures;
pub mod faults;
pub mod figures;
pub mod finding_summaries;
pub mod follow_up;
pub mod format;
pub mod history;
pub mod hunts;
pub mod impact;
mod inventory;
pub mod invitations;
pub mod known;
pub mod lists;
pub mod look_alikes;
mod machine_settings;
#[warn(missing_docs)]
pub mod metrics;
pub mod models;
pub mod networks;
pub mod parameters;
pub mod patches;
pub mod people;
pub mod policy_changes;
pub mod products;
pub mod propose;
pub mod requester;
pub mod risk_trend;
pub mod rollouts;
pub mod rule_exports;
pub mod saved_views;
pub mod scan_import;
pub mod scans;
pub mod search;
pub mod secret_review;
pub mod segmentation;
pub mod simulations;
mod single_sign_on;
pub mod site_health;
pub mod summary;
pub mod table;
#[cfg(any(test, feature = "testkit"))]
pub mod testkit;
pub mod tickets;
pub mod traffic;
pub mod units;
pub mod upkeep;
pub mod uses;
pub mod utilisation;
pub mod view;
pub mod work;

use std::any::Any;
use std::sync::Arc;

use tokio::sync::Semaphore;
#[cfg(feature = "testkit")]
use utoipa::ToSchema;
use wardmesh_common::quota::Shares;
#[cfg(not(feature = "testkit"))]
use wardmesh_describe::ToSchema;
use wardmesh_domain::profiling::Library;

pub use error::{Error, ErrorKind, Fault};

use access::SignInSettings;
use backend::Backend;
use budget::Budget;
use consistency::WAITING_MAX;
use denials::Refusals;
use derived::Derived;
use upkeep::Upkeep;

/// Scans of the event archive at once: each reads files and expands batches on a thread.
const SCANS_MAX: usize = 16;

/// Hunts at once: each reads all that there is, and leaves a core to others.
const HUNTS_MAX: usize = 2;

/// A node's queries and changes, with the limits and derived values that they share. Clones share them too.
#[derive(Clone)]
pub struct QueryApi {
    pub backend: Arc<dyn Backend>,
    scans: Arc<Semaphore>,
    pub waiting: Arc<Semaphore>,
    /// Anonymous requests by host.
    strangers: Arc<Shares>,
    pub memory: Arc<Budget>,
    derived: Arc<Derived>,
    pub upkeep: Arc<Upkeep>,
    library: Arc<Library>,
    hunts: Arc<Semaphore>,
    pub sign_in: Arc<SignInSettings>,
    pub known: Arc<known::Known>,
    refusals: Arc<Refusals>,
    guard: Arc<accounts::Guard>,
}

impl QueryApi {
    pub fn new(backend: Arc<dyn Backend>) -> Self {
        let telling = Arc::clone(&backend);
        let refusals = Refusals::told_by(move |action| {
            let backend = Arc::clone(&telling);
            Box::pin(async move {
                backend.propose(action).await.map(drop).map_err(|cause| cause.to_string())
            })
        });
        Self {
            sign_in: Arc::new(backend.sign_in()),
            library: backend.library(),
            backend,
            derived: Arc::default(),
            upkeep: Arc::default(),
            scans: Arc::new(Semaphore::new(SCANS_MAX)),
            waiting: Arc::new(Semaphore::new(WAITING_MAX)),
            strangers: Shares::of(WAITING_MAX / 8),
            memory: Budget::of_memory(),
            hunts: Arc::new(Semaphore::new(HUNTS_MAX)),
            known: Arc::default(),
            refusals,
            guard: Arc::default(),
        }
    }
}

/// Does what takes long on a thread of its own.
pub async fn aside<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Error> {
    let done = spawn_boxed(Box::new(move || Box::new(work()))).await;
    let done = done.map_err(|cause| Error::new(ErrorKind::Internal, cause.to_string()))?;
    let done = done
        .downcast()
        .map_err(|_| Error::new(ErrorKind::Internal, "A job returned another type."))?;
    Ok(*done)
}

/// Like `collect`, which for a B-tree compiles some 6 kB of sorting code for each caller.
fn inserted<T, C: Default + Extend<T>>(items: impl IntoIterator<Item = T>) -> C {
    let mut all = C::default();
    all.extend(items);
    all
}

type Outcome = Box<dyn Any + Send>;

/// Tokio compiles some 10 kB of code for each type of task, so all work has this one.
fn spawn_boxed(work: Box<dyn FnOnce() -> Outcome + Send>) -> tokio::task::JoinHandle<Outcome> {
    tokio::task::spawn_blocking(work)
}
