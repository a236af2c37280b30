//! HTTP transport: connections, authentication, parameters, paging and errors.
//!
//! ```text
//! serve ─► layers ─► auth ─► route ─► page or problem
//!            └────────┴───────┴─ the row of the `operation`
//! ```
//!
//! The console is mounted here, and calls the same routes in process.

use std::sync::{Arc, LazyLock};

use axum::Router;
use axum::middleware::{from_fn, from_fn_with_state};
use futures::future::BoxFuture;
use wardmesh_console::Digest;

pub(crate) mod auth;
mod basic;
pub(crate) mod body;
pub(crate) mod browser;
pub(crate) mod budget;
pub(crate) mod choices;
pub(crate) mod conditional;
pub(crate) mod consistency;
mod console;
pub(crate) mod coverage;
pub(crate) mod docs;
pub(crate) mod exports;
pub(crate) mod idle;
pub(crate) mod layers;
mod local;
pub(crate) mod openapi;
pub(crate) mod operation;
pub(crate) mod page;
pub(crate) mod parameters;
pub(crate) mod permits;
pub(crate) mod problem;
pub(crate) mod propose;
mod proxies;
pub(crate) mod reuse;
pub(crate) mod serve;
pub(crate) mod session;
mod startup;
pub(crate) mod stream;
pub(crate) mod table;
pub(crate) mod traffic;
pub(crate) mod unpacking;
mod unread;

#[cfg(any(test, feature = "testkit"))]
pub use console::fuzzing::sign_in as fuzz_sign_in;
pub use local::LocalApi;
pub use serve::{CONNECTIONS_MAX, DRAIN_WITHIN, HEAD_WITHIN, serve};
pub use startup::router as waiting_router;

use crate::access::principal::Principal;
use crate::backend::Backend;
use crate::query::Error;
use crate::query::segmentation::policies::refusal;
use crate::query::work::saved_views::{Rendered, Renderer};
use crate::{Api, routes};
use problem::{Problem, kinds};

/// All routes, without state or middleware.
static ROUTES: LazyLock<Router<Api>> = LazyLock::new(|| operation::router(operation::all()));

/// The console and the API with its documentation and probes, for the HTTP port.
pub fn router(backend: Arc<dyn Backend>) -> Router {
    main_router(Api::new(backend))
}

pub(crate) fn main_router(api: Api) -> Router {
    let routes = fallen_back(ROUTES.clone());
    let routes =
        enclosed(routes.layer(from_fn_with_state(api.clone(), auth::identify)), api.clone());
    console::router(api, routes.clone()).merge(routes)
}

fn routes_for(api: &Api, reader: Principal) -> Router {
    enclosed(ROUTES.clone().layer(axum::Extension(reader)), api.clone())
}

/// Opens a console page as a reader of the whole default tenant. Returns `false` after a failure that may pass.
pub(crate) async fn visit(api: &Api, page: String) -> bool {
    let reader = Principal::system(wardmesh_common::id::TenantId::default_tenant());
    let applied = api.view_of(&reader).applied();
    console::visit(routes_for(api, reader), page, applied).await
}

/// Renders a view of devices, or the report, as the console would for a principal.
impl Renderer for Api {
    fn render<'a>(
        &'a self,
        reader: &'a Principal,
        listing: wardmesh_domain::state::detection::views::Listing,
        query: &'a str,
    ) -> BoxFuture<'a, Result<Rendered, Error>> {
        let routes = routes_for(self, reader.clone());
        Box::pin(async move {
            let Digest { figures, coverage, file_name, content, .. } =
                console::digest(routes, listing.as_str(), query).await.map_err(refusal)?;
            Ok(Rendered { figures, coverage, file_name, content })
        })
    }
}

pub(crate) fn probe_router(api: Api) -> Router {
    let routes = operation::router(routes::system::probes::OPERATIONS.rows());
    enclosed(fallen_back(routes).layer(from_fn(auth::without_name)), api)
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
