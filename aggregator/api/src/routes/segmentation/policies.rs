//! `/policies` and `/patches`: segmentation policies, virtual patches and blocks.

use wardmesh_domain::state::resources::segmentation::{Draft, Step};
use wardmesh_model::segmentation::policies::PolicyView;

use crate::routes::prelude::*;
use crate::routes::segmentation::policies::view::{summary_policy, whole_policy};

mod answers;
mod blocked;
mod combine;
mod consequences;
mod exempt;
mod export;
mod propose;
mod reach;
mod respond;
mod review;
mod revisions;
mod rollout;
mod set;
mod simulate;
mod verdict;
mod view;

operations! {
    GET "/api/v1/policies" => list_policies: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/policies/{name}" => get_policy: SEE, Sites, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/policies/{name}" => delete_policy: ALLOW, Tenant, Page, Seconds, Never, Bearer;
    + answers, blocked, combine, consequences, exempt, export, propose, respond, review, revisions, rollout, set, simulate, verdict
}

/// Answers a write with the policy as it is now.
fn changed(api: &Api, asked: &Asked, name: &str, index: u64) -> Reply {
    let policy = api.policy(asked, name, None)?;
    Ok(applied_at(index, Json(whole_policy(&api.view(asked), &policy)).into_response()))
}

/// Stores the next revision, if the latest one is still `expected`.
async fn save(
    api: &Api,
    asked: &Asked,
    (name, expected): (&str, Option<u64>),
    draft: Draft,
    reason: &str,
) -> Reply {
    let index = api
        .change_policy(asked, (name, expected), Step::Save(Some(Box::new(draft))), reason)
        .await?;
    changed(api, asked, name, index)
}

/// List segmentation policies, virtual patches and blocks
///
/// Sorted by name, without their definitions.
#[describe(tag = "policies",
    params(("device" = Option<String>, Query, description = "Only those that apply to the device with this ID."),
        ("peer" = Option<String>, Query, description = "Only those whose entries, bindings or approved rules name an address of the device with this ID."),
        FullPageParameters, ReadParameters),
    responses((status = 200, body = List<PolicyView>)))]
async fn list_policies(api: Api, request: ListRequest) -> Reply {
    let parameters = request.asked.parameters();
    let state = api.view(&request.asked);
    let mut policies = match parameters.read("device")? {
        Some(device) => state.policies_of(device),
        None => state.latest_policies(),
    };
    if let Some(peer) = parameters.read("peer")? {
        policies.retain(|policy| state.names_as_peer(policy, peer));
    }
    request.answer(
        &state,
        policies.into_iter(),
        |one| one.name.as_bytes().to_vec(),
        |one| summary_policy(&state, one),
    )
}

/// Get a policy with its definition and its status at each site
#[describe(tag = "policies",
    params(("name" = String, Path, description = "Policy name."),
        ("revision" = Option<u64>, Query, description = "Revision; by default the latest."),
        ReadParameters),
    responses((status = 200, body = PolicyView)))]
async fn get_policy(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let policy = api.policy(&asked, &name, parameters.read("revision")?)?;
    let state = api.view(&asked);
    Ok(fresh.one(state.applied(), whole_policy(&state, &policy)))
}

/// Delete a segmentation policy
///
/// A deployed policy must be withdrawn first. Returns 409 at apply version 1.
#[describe(tag = "policies",
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 204, description = "The policy is deleted.")))]
async fn delete_policy(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    api.prepare_policies(&asked).await?;
    let index = api.change_policy(&asked, (&name, None), Step::Save(None), "").await?;
    api.forget_policy(&asked, &name).await?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}
