//! Probes and metrics: outside `/api/v1`, for machines that keep the node running.

use std::fmt::Write;

use axum::http::header;
use wardmesh_common::id::TenantId;
use wardmesh_query::system::metrics::Metrics;

use crate::access::principal::Principal;
use crate::backend::Check;
use crate::http::problem::ProblemBody;
use crate::query::system::metrics::with_faults;
use crate::query::system::site_health::Now;
use crate::routes::prelude::*;

operations! {
    GET "/livez" => livez: ANYONE, Sites, Probe, Seconds, Never, Bearer;
    GET "/readyz" => readyz: ANYONE, Sites, Probe, Seconds, Never, Bearer;
    GET "/startupz" => startupz: ANYONE, Sites, Probe, Seconds, Never, Bearer;
    GET "/metrics" => metrics: SEE, Cluster, Page, Seconds, Never, Bearer;
}

/// Check liveness
///
/// Checks only that the process responds, so a node waiting for its peers is not restarted.
#[describe(tag = "probes",
    responses((status = 200, body = String, content_type = "text/plain")))]
async fn livez() -> &'static str {
    "ok\n"
}

/// Check readiness
///
/// A node is ready when it knows a leader, has caught up once since starting and has a usable
/// volume. With 5,000 devices or more, it first builds its search index, for at most a minute.
#[describe(tag = "probes",
    params(("verbose" = Option<bool>, Query, allow_reserved,
        description = "Print one line per check. The value is optional.")),
    responses((status = 200, body = String, content_type = "text/plain"),
        (status = 503, body = String, content_type = "text/plain"),
        (status = 400, body = ProblemBody, content_type = "application/problem+json")))]
async fn readyz(api: Api, asked: Asked) -> Reply {
    let verbose = asked.parameters().one("verbose")?;
    let verbose = verbose.is_some_and(|value| value != "false" && value != "0");
    let mut checks = api.backend.readiness();
    if api.is_indexing() {
        let detail = "the search index is being built".to_owned();
        checks.push(Check { name: "index", ok: false, detail });
    }
    let ready = checks.iter().all(|check| check.ok);
    let mut text = String::new();
    for check in checks.iter().filter(|check| verbose || !check.ok) {
        let (sign, word) = if check.ok { ('+', "ok") } else { ('-', "not ok") };
        let detail = check.detail.lines().next().unwrap_or_default();
        let line = format!("[{sign}]{} {word} {detail}", check.name);
        // Writing to a string does not fail.
        let _ = writeln!(text, "{}", line.trim_end());
    }
    text.push_str(if ready { "ok\n" } else { "not ready\n" });
    let status = if ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    Ok((status, text).into_response())
}

/// Check that startup has finished
///
/// Succeeds once the node has opened its files and bound its ports.
#[describe(tag = "probes",
    responses((status = 200, body = String, content_type = "text/plain"),
        (status = 503, body = String, content_type = "text/plain")))]
async fn startupz(api: Api) -> Response {
    match api.backend.started() {
        true => "ok\n".into_response(),
        false => (StatusCode::SERVICE_UNAVAILABLE, "starting\n").into_response(),
    }
}

/// Get Prometheus metrics (OpenMetrics 1.0)
#[describe(tag = "probes",
    responses((status = 200, body = String,
        content_type = "application/openmetrics-text; version=1.0.0; charset=utf-8")))]
async fn metrics(api: Api) -> Reply {
    // A node outside a cluster has metrics, too.
    let freshness = api.backend.ready_to_read(Consistency::Local).await.ok();
    let text = aside(move || {
        let caller = Principal::system(TenantId::default_tenant());
        let now = freshness.map(|fresh| Now::of(&api.view_of(&caller), fresh.last_contact));
        let faults = now.map(|now| api.faults(&caller, now)).unwrap_or_default();
        with_faults(&api.backend.render_metrics(), &faults)
    })
    .await?;
    Ok(([(header::CONTENT_TYPE, Metrics::CONTENT_TYPE)], text).into_response())
}
