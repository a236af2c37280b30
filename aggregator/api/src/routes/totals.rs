//! `/totals`: counts of devices and open findings, without paging through their lists.

use std::collections::BTreeMap;

use axum::extract::State;
use axum::response::Response;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;
use wardmesh_domain::state::evidence::Field;
use wardmesh_domain::state::findings::Status;

use crate::Api;
use crate::backend::Consistency;
use crate::http::consistency::ReadParameters;
use crate::http::parameters::Asked;
use crate::http::problem::Problem;
use crate::query::exposures::{aside, each_device};

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(totals))
}

/// Totals over the caller's sites.
#[derive(Debug, Default, Serialize, ToSchema)]
struct Totals {
    /// Number of devices. A merged device counts once; external hosts do not count.
    devices: u64,
    /// Number of devices of each class, or `unknown`.
    by_class: BTreeMap<String, u64>,
    /// Number of findings with the status `open`.
    findings_open: u64,
    /// Number of open findings of each severity.
    by_severity: BTreeMap<String, u64>,
}

/// Count devices and open findings
#[utoipa::path(get, path = "/totals", tag = "devices",
    operation_id = "get_totals",
    params(ReadParameters),
    responses((status = 200, body = Totals)))]
async fn totals(State(api): State<Api>, asked: Asked) -> Result<Response, Problem> {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    aside(move || {
        let mut totals = Totals::default();
        each_device(&api, &asked.principal, |device| {
            totals.devices += 1;
            *totals
                .by_class
                .entry(device.value(Field::Class).unwrap_or("unknown").to_owned())
                .or_default() += 1;
        });
        let state = api.view(&asked);
        for finding in state.findings().filter(|finding| state.status_of(finding) == Status::Open) {
            totals.findings_open += 1;
            *totals.by_severity.entry(finding.severity.as_str().to_owned()).or_default() += 1;
        }
        fresh.one(state.applied(), totals)
    })
    .await
}
