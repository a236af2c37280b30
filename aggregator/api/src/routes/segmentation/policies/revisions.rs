//! The history of a policy: its revisions, their differences and rollback.

use wardmesh_domain::state::resources::segmentation::Draft;
use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::segmentation::policies::revisions::{PolicyDiff, PolicyRollback};
use wardmesh_segmentation::diff::diff;

use super::save;
use crate::query::segmentation::policies::refusal;
use crate::query::view::ROLLBACK;
use crate::routes::prelude::*;
use crate::routes::segmentation::policies::view::summary_policy;

operations! {
    GET "/api/v1/policies/{name}/revisions" => list_policy_revisions: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/policies/{name}/diff" => diff_policy: SEE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/policies/{name}/rollback" => roll_back_policy: ALLOW, Tenant, Page, Seconds, Never, Bearer;
}

/// List the revisions of a policy
///
/// Oldest first. The latest 32 are kept, and any that a site has approved or deployed.
#[describe(tag = "policies",
    params(("name" = String, Path, description = "Policy name."),
        FullPageParameters, ReadParameters),
    responses((status = 200, body = List<PolicyView>)))]
async fn list_policy_revisions(api: Api, Path(name): Path<String>, request: ListRequest) -> Reply {
    api.policy(&request.asked, &name, None)?;
    let state = api.view(&request.asked);
    request.answer(
        &state,
        state.policy_revisions(&name).into_iter(),
        |one| one.number.to_be_bytes(),
        |one| summary_policy(&state, one),
    )
}

/// Compare two revisions of a policy
#[describe(tag = "policies",
    params(("name" = String, Path, description = "Policy name."),
        ("from" = Option<u64>, Query, description = "By default the revision before `to`."),
        ("to" = Option<u64>, Query, description = "By default the latest revision."),
        ReadParameters),
    responses((status = 200, body = PolicyDiff)))]
async fn diff_policy(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let new = api.policy(&asked, &name, parameters.read("to")?)?;
    let from = parameters.read::<u64>("from")?.unwrap_or(new.number - 1);
    let (removed, added) = match from {
        0 => diff(&Draft::default(), &new.content),
        _ => diff(&api.policy(&asked, &name, Some(from))?.content, &new.content),
    };
    Ok(fresh.one(api.view(&asked).applied(), PolicyDiff { from, to: new.number, removed, added }))
}

/// Restore an earlier revision as the next one
#[describe(tag = "policies",
    request_body = PolicyRollback,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicyView)))]
async fn roll_back_policy(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    Body(to): Body<PolicyRollback>,
) -> Reply {
    api.prepare_policies(&asked).await?;
    let latest = api.policy(&asked, &name, None)?.number;
    if latest == 1 {
        return Err(refusal(format!("'{name}' has no earlier revision")).into());
    }
    let old = api.policy(&asked, &name, to.revision.or(Some(latest - 1)))?;
    let draft = Draft { origin: format!("{ROLLBACK}{}", old.number), ..old.content.clone() };
    save(&api, &asked, (&name, Some(latest)), draft, &to.reason).await
}
