//! The HTTP API: reads the agreed state, and proposes changes to it.
//!
//! The only folder that names axum. A resource is a file in `routes` and two lines in its `mod.rs`;
//! what all share (problems, paging, freshness, principals) stands here, once.

use std::sync::Arc;

use axum::Router;
use axum::middleware::{from_fn, from_fn_with_state};
use tokio::sync::Semaphore;

mod auth;
pub mod backend;
mod body;
mod browser;
mod choices;
mod conditional;
mod console;
mod docs;
mod form;
mod fresh;
mod layers;
mod local;
mod openapi;
mod page;
mod permits;
mod principal;
mod problem;
mod propose;
mod query;
mod recall;
pub mod risk_recorder;
mod routes;
mod scan;
mod search;
mod segmentation;
mod serve;
mod session;
mod silence;
mod summary;
mod survey;
mod table;
#[cfg(test)]
mod tests;
mod traffic;
mod view;
mod waiting;
mod warm;

pub use backend::Backend;
pub use console::fuzzing::sign_in as fuzz_sign_in;
pub use local::LocalApi;
pub use openapi::openapi_json;
pub use serve::{CONNECTIONS_MAX, DRAIN_WITHIN, HEAD_WITHIN, serve};
pub use waiting::router as waiting_router;

use wardmesh_analysis::exposures::Catalogues;
use wardmesh_domain::profiling::Library;

use crate::access::SignInSettings;
use crate::http::survey::cache::Surveys;
use crate::refusals::Refusals;
use layers::{REQUESTS_MAX, RequestIds};
use problem::{Problem, kinds};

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
    catalogues: Arc<Catalogues>,
    surveys: Arc<Surveys>,
    matrices: Arc<traffic::Recent<routes::ScannedMatrix>>,
    scopes: Arc<search::Scopes>,
    library: Arc<Library>,
    hunts: Arc<Semaphore>,
    sign_in: Arc<SignInSettings>,
    known: Arc<auth::Known>,
    refusals: Arc<Refusals>,
}

impl Api {
    fn new(backend: Arc<dyn Backend>) -> Self {
        let request_ids = Arc::new(RequestIds::new());
        let permits = Arc::new(Semaphore::new(REQUESTS_MAX));
        let scans = Arc::new(Semaphore::new(SCANS_MAX));
        let waiting = Arc::new(Semaphore::new(fresh::WAITING_MAX));
        let (catalogues, surveys, known) = Default::default();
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
            scopes: Arc::default(),
            request_ids,
            permits,
            scans,
            waiting,
            catalogues,
            surveys,
            matrices: Arc::default(),
            hunts,
            known,
            refusals,
        }
    }
}

/// The console and the API with its documentation and probes, for the HTTP port.
pub fn router(backend: Arc<dyn Backend>) -> Router {
    let (routes, _) = openapi::described().split_for_parts();
    let api = Api::new(backend);
    let routes = fallen_back(routes.merge(docs::pages()));
    let routes =
        enclosed(routes.layer(from_fn_with_state(api.clone(), auth::identify)), api.clone());
    console::router(api, routes.clone()).merge(routes)
}

/// Probes and metrics alone, for their own port.
pub fn metrics_router(backend: Arc<dyn Backend>) -> Router {
    let (routes, _) = routes::probes::routes().split_for_parts();
    enclosed(fallen_back(routes).layer(from_fn(auth::without_name)), Api::new(backend))
}

fn fallen_back(routes: Router<Api>) -> Router<Api> {
    routes.fallback(no_route).method_not_allowed_fallback(no_method)
}

fn enclosed(routes: Router<Api>, api: Api) -> Router {
    routes.layer(from_fn_with_state(api.clone(), layers::around)).with_state(api)
}

async fn no_route(uri: axum::http::Uri) -> Problem {
    let path: String = uri.path().chars().take(200).collect();
    Problem::new(&kinds::NOT_FOUND, format!("Route '{path}' not found."))
        .hint("All routes are listed in /openapi.json.")
}

async fn no_method(method: axum::http::Method, uri: axum::http::Uri) -> Problem {
    let path: String = uri.path().chars().take(200).collect();
    let method: String = method.as_str().chars().take(20).collect();
    Problem::new(&kinds::METHOD_NOT_ALLOWED, format!("'{path}' does not support {method}."))
}
