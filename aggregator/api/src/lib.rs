//! The HTTP API: transport, access control, routes and queries within a caller's scope.
//!
//! ```text
//! request ─► http ─► routes ─► query ─► backend ─► the node
//!             └─► access, denials
//! ```
//!
//! # Example
//!
//! A resource is a module of `routes`. Registering it there also describes it in the OpenAPI document:
//!
//! ```
//! let document: serde_json::Value = serde_json::from_str(&wardmesh_api::http::openapi_json())?;
//! assert!(document["paths"]["/api/v1/devices"]["get"]["summary"].is_string());
//! # Ok::<(), serde_json::Error>(())
//! ```

pub mod access;
pub mod backend;
pub mod denials;
mod drill_scripts;
pub mod http;
pub mod metrics;
mod query;
mod routes;
mod shared;
pub mod startup;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use tokio::sync::Semaphore;
use wardmesh_domain::profiling::Library;

pub use shared::NodeApi;

use access::SignInSettings;
use backend::Backend;
use denials::Refusals;
use http::layers::{REQUESTS_MAX, RequestIds};
use query::derived::Derived;
use query::upkeep::Upkeep;

/// Scans of the event archive at once: each reads files and expands batches on a thread.
const SCANS_MAX: usize = 16;

/// Hunts at once: each reads all that there is, and leaves a core to others.
const HUNTS_MAX: usize = 2;

/// What every route has.
#[derive(Clone)]
struct Api {
    backend: Arc<dyn Backend>,
    request_ids: Arc<RequestIds>,
    permits: Arc<Semaphore>,
    scans: Arc<Semaphore>,
    waiting: Arc<Semaphore>,
    /// Anonymous requests by host.
    strangers: Arc<wardmesh_common::quota::Shares>,
    memory: Arc<http::budget::Budget>,
    unpacking: http::unpacking::Unpacking,
    derived: Arc<Derived>,
    upkeep: Arc<Upkeep>,
    library: Arc<Library>,
    hunts: Arc<Semaphore>,
    sign_in: Arc<SignInSettings>,
    known: Arc<http::auth::Known>,
    refusals: Arc<Refusals>,
    guard: Arc<query::accounts::Guard>,
    last_uses: Arc<http::idle::LastUses>,
    exports: Arc<http::exports::Series>,
}

impl Api {
    fn new(backend: Arc<dyn Backend>) -> Self {
        let request_ids = Arc::new(RequestIds::new());
        let permits = Arc::new(Semaphore::new(REQUESTS_MAX));
        let scans = Arc::new(Semaphore::new(SCANS_MAX));
        let waiting = Arc::new(Semaphore::new(http::consistency::WAITING_MAX));
        let telling = Arc::clone(&backend);
        let refusals = Refusals::told_by(move |action| {
            let backend = Arc::clone(&telling);
            Box::pin(async move {
                backend.propose(action).await.map(drop).map_err(|cause| cause.to_string())
            })
        });
        let hunts = Arc::new(Semaphore::new(HUNTS_MAX));
        Self {
            sign_in: Arc::new(backend.sign_in()),
            library: backend.library(),
            backend,
            derived: Arc::default(),
            upkeep: Arc::default(),
            request_ids,
            permits,
            scans,
            waiting,
            strangers: wardmesh_common::quota::Shares::of(http::consistency::WAITING_MAX / 8),
            memory: http::budget::Budget::of_memory(),
            unpacking: http::unpacking::Unpacking::new(),
            hunts,
            known: Arc::default(),
            refusals,
            guard: Arc::default(),
            last_uses: Arc::default(),
            exports: Arc::default(),
        }
    }
}
