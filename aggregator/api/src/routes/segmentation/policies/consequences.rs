//! `GET /findings/{id}/consequences`: what a block would cut, and which care is at stake.

use std::sync::Arc;

use wardmesh_model::segmentation::policies::consequences::FindingConsequences;
use wardmesh_segmentation::traffic::History;

use crate::query::segmentation::policies::block_refusal;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/findings/{id}/consequences" => get_finding_consequences: SEE, Sites, Scan, Seconds, Never, Bearer;
}

/// Preview a finding's block and the care that is at stake
///
/// It changes nothing. `POST /findings/{id}/block` proposes the block.
#[describe(tag = "findings",
    params(("id" = String, Path, description = "Finding ID."), ReadParameters),
    responses((status = 200, body = FindingConsequences)))]
async fn get_finding_consequences(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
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
