//! The routes of a node that is starting or waiting for disk space: alive, not ready, and the reason.

use std::sync::Arc;

use axum::Router;
use axum::extract::State;
use axum::http::{HeaderValue, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use wardmesh_common::space::{Space, WAIT_POLL};
use wardmesh_query::system::metrics::{Metrics, VolumeGauges};

use super::problem::{Problem, kinds};

/// Probes, and the same refusal for all else.
pub fn router(space: Arc<Space>) -> Router {
    Router::new()
        .route("/livez", get(async || "ok\n"))
        .route("/readyz", get(not_ready))
        .route("/startupz", get(started))
        .route("/metrics", get(metrics))
        .fallback(refuse)
        .with_state(space)
}

/// What it waits for, and that in words.
fn obstacle(space: &Space) -> (&'static str, String) {
    space
        .obstacle()
        .map_or_else(|| ("start", "the node is starting".to_owned()), |full| ("disk", full))
}

/// One that waits for room is started over in vain.
async fn started(State(space): State<Arc<Space>>) -> Response {
    match space.obstacle() {
        Some(_) => "waiting for disk space\n".into_response(),
        None => not_ready(State(space)).await,
    }
}

/// So that somebody learns that the volume is full.
async fn metrics(State(space): State<Arc<Space>>) -> Response {
    let told = VolumeGauges::alone(&space.room());
    ([(header::CONTENT_TYPE, Metrics::CONTENT_TYPE)], told).into_response()
}

async fn not_ready(State(space): State<Arc<Space>>) -> Response {
    let (what, why) = obstacle(&space);
    let text = format!("[-]{what} not ok {why}\nnot ready\n");
    (StatusCode::SERVICE_UNAVAILABLE, text).into_response()
}

async fn refuse(State(space): State<Arc<Space>>, uri: Uri) -> Response {
    let problem = Problem::new(&kinds::DISK_FULL, format!("{}.", obstacle(&space).1))
        .hint("Use another node. This node resumes when disk space is available.")
        .retry_after(WAIT_POLL);
    let path: String = uri.path().chars().take(200).collect();
    let mut response = problem.render(&path, "");
    let close = HeaderValue::from_static("close");
    response.headers_mut().insert(header::CONNECTION, close);
    response
}
