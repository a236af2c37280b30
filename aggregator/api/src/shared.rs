//! A node's one API, whose derived data the routers and the leader's tasks share.

use std::sync::Arc;

use axum::Router;
use futures::future::BoxFuture;
use wardmesh_common::id::TenantId;
use wardmesh_domain::state::resources::connectors::Connector;
use wardmesh_vulnerabilities::exposures::Catalogue;

use crate::Api;
use crate::access::principal::Principal;
use crate::backend::Backend;
use crate::http::{self, LocalApi};
use crate::query::QueryApi;
use crate::query::requester::Requester;
use crate::query::system::connectors;
use crate::query::upkeep::Upkeep;
use crate::query::vulnerabilities::risk_trend;
use crate::query::work::follow_up;

/// The API of one node. Its jobs are boxed, so that a calling crate does not compile them again.
#[derive(Clone)]
pub struct NodeApi(Api);

impl NodeApi {
    /// Its readiness probe waits for the index of a large inventory, which [`Self::keep_current`] builds.
    pub fn new(backend: Arc<dyn Backend>) -> Self {
        let mut queries = QueryApi::new(backend);
        queries.upkeep = Arc::new(Upkeep::starting());
        Self(Api::over(queries))
    }

    /// The routers of the HTTP port and of the metrics port. The second has its own request limits.
    pub fn routers(&self) -> (Router, Router) {
        let mut probes = Api::new(Arc::clone(&self.0.backend));
        probes.queries.upkeep = Arc::clone(&self.0.upkeep);
        (http::main_router(self.0.clone()), http::probe_router(probes))
    }

    /// The same routes without a socket.
    pub fn local(&self) -> LocalApi {
        LocalApi::of(http::main_router(self.0.clone()))
    }

    /// Refreshes derived data in the background until the future is dropped.
    pub fn keep_current(&self) -> BoxFuture<'_, ()> {
        Box::pin(async { self.0.keep_current(&|page| Box::pin(http::visit(&self.0, page))).await })
    }

    /// A tenant's current catalogue.
    ///
    /// # Errors
    /// The build failed, with the cause in words.
    pub async fn catalogue(&self, tenant: TenantId) -> std::io::Result<Arc<Catalogue>> {
        let catalogue = self.0.catalogue(&Requester::new(Principal::system(tenant))).await;
        catalogue.map_err(|problem| std::io::Error::other(problem.message()))
    }

    /// Follows work items, sends reminders and delivers saved views. A failure is logged, and the next call tries again.
    pub fn follow_up(&self) -> BoxFuture<'_, ()> {
        Box::pin(follow_up::run(&self.0, &self.0))
    }

    /// Measures and commits the risk of each tenant that has no measurement in this clock hour.
    pub fn record_risk(&self) -> BoxFuture<'_, ()> {
        Box::pin(risk_trend::record_due(&self.0))
    }

    /// Runs a connector's sync and records its outcome.
    pub fn sync_connector(self, connector: Connector) -> BoxFuture<'static, ()> {
        Box::pin(connectors::run(self.0.queries, connector))
    }
}
