//! `GET /findings/{id}/consequences`: what a block would cut, and which care is at stake.

use std::sync::Arc;

use wardmesh_segmentation::traffic::History;

use crate::query::segmentation::policies::block_refusal;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/findings/{id}/consequences" => get: SEE, Sites, Scan, Seconds, Never, Bearer;
}

/// The effects of responding to a finding, at all of its sites.
#[derive(ToSchema)]
#[expect(dead_code, reason = "describes `Consequences`")]
struct FindingConsequences {
    /// The finding's own site; for an incident, that of its gravest step.
    site: String,
    /// Why no block can be proposed without a choice.
    refusal: Option<String>,
    /// The acting hosts that care depends on, each with the reason.
    cautions: Vec<String>,
    /// The hosts that a block would name.
    blocked: Vec<String>,
    /// Number of devices that it would protect.
    protected_count: usize,
    /// IDs of the findings whose every target it would cut off.
    cut: Vec<String>,
    /// IDs of those of which it would cut off some targets.
    partly_cut: Vec<String>,
    /// Protected devices that a blocked host used before the first step.
    usual_cut: Vec<String>,
    /// The blocked hosts' own subnets, within which nothing is cut.
    subnets: Vec<String>,
    /// Medical devices that were not reached, but call a server that was.
    dependents: Vec<DependentDevices>,
    /// Care areas or locations of the reached and the dependent medical devices.
    care_areas: Vec<String>,
}

/// The medical devices of one class that call a server.
#[derive(ToSchema)]
#[expect(dead_code, reason = "describes `Dependents`")]
struct DependentDevices {
    /// The server's device ID.
    server: String,
    /// Their class.
    class: String,
    /// Their number.
    count: usize,
    /// Whether any of them supports life.
    life_support: bool,
    /// Their care areas or locations.
    care_areas: Vec<String>,
}

/// Preview a finding's block and the care that is at stake
///
/// It changes nothing. `POST /findings/{id}/block` proposes the block.
#[describe(tag = "findings", operation_id = "get_finding_consequences",
    params(("id" = String, Path, description = "Finding ID."), ReadParameters),
    responses((status = 200, body = FindingConsequences)))]
async fn get(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let missing = || Problem::no_such("finding", &id);
    let finding = api.finding(&asked.principal, id.parse().map_err(|_| missing())?).await?;
    let finding = finding.ok_or_else(missing)?;
    let incident = Arc::new(api.view(&asked).incident(&finding).ok_or_else(missing)?);
    let selecting = Arc::clone(&incident);
    let extent = api.extent_of_block(&asked, &finding);
    let work = move |all: &[History<'_>]| Ok(incident.consequences(all));
    let mut consequences =
        api.study(&asked, extent, move |site| selecting.subjects(site), work).await?;
    if let Some(reason) = block_refusal(&finding) {
        consequences.refusal = Some(reason.to_owned());
    }
    Ok(Json(consequences).into_response())
}
