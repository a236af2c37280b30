//! The HTTP API: transport, access control and routes.
//!
//! ```text
//! request ─► http ─► routes ─► the `query` crate ─► the node
//! ```
//!
//! # Example
//!
//! A resource is a module of `routes`. Registering it there also describes it in the OpenAPI document.

pub mod http;
mod routes;
mod shared;
pub mod startup;
#[cfg(test)]
mod tests;
pub mod tls;

use std::ops::Deref;
use std::sync::Arc;

use tokio::sync::Semaphore;
use wardmesh_query as query;

pub use shared::NodeApi;

use http::layers::{REQUESTS_MAX, RequestIds};
use query::backend::{self, Backend};
use query::{QueryApi, access};

/// The state of every route: the node's queries, and the transport's own limits and records.
#[derive(Clone)]
struct Api {
    queries: QueryApi,
    request_ids: Arc<RequestIds>,
    permits: Arc<Semaphore>,
    unpacking: http::unpacking::Unpacking,
    last_uses: Arc<http::idle::LastUses>,
    exports: Arc<http::exports::Series>,
}

impl Api {
    fn new(backend: Arc<dyn Backend>) -> Self {
        Self::over(QueryApi::new(backend))
    }

    fn over(queries: QueryApi) -> Self {
        Self {
            queries,
            request_ids: Arc::new(RequestIds::new()),
            permits: Arc::new(Semaphore::new(REQUESTS_MAX)),
            unpacking: http::unpacking::Unpacking::new(),
            last_uses: Arc::default(),
            exports: Arc::default(),
        }
    }
}

impl Deref for Api {
    type Target = QueryApi;

    fn deref(&self) -> &QueryApi {
        &self.queries
    }
}
