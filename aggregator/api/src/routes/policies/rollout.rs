//! Approves a simulated revision, and records that its rules were loaded or unloaded.

use axum::extract::{Path, State};
use axum::response::Response;
use serde::Deserialize;
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;
use wardmesh_analysis::segmentation::resolve::{protected, refreshed, unbound};
use wardmesh_analysis::segmentation::site::Site;
use wardmesh_common::id::SiteId;
use wardmesh_domain::state::credentials::Role;
use wardmesh_domain::state::segmentation::{Approval, Approve, Confirm, Prefix, Revision, Step};

use super::changed;
use super::view::PolicyView;
use crate::Api;
use crate::http::body::Body;
use crate::http::parameters::Asked;
use crate::http::problem::{Problem, ProblemBody};
use crate::query::segmentation::refusal;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(approve)).routes(routes!(confirm)).routes(routes!(withdraw))
}

/// The approval that lets a revision block traffic at a site, with the addresses that are still current.
pub(super) async fn enforceable(
    api: &Api,
    asked: &Asked,
    policy: &Revision,
    site: &Site,
) -> Result<Approval, Problem> {
    let (number, id, packs) = (policy.number, &site.id, api.packs(asked).await?);
    let rollouts = api.view(asked).rollouts(&policy.name);
    let approval =
        rollouts.iter().find(|one| one.site == *id).and_then(|one| one.approval_of(number));
    let mut approval = approval.cloned().ok_or_else(|| {
        refusal(format!("revision {number} is not approved at {id}: run 'wardmesh policies simulate', then 'wardmesh policies approve'"))
    })?;
    let simulation = &mut approval.simulation;
    if let Some(missing) = unbound(&policy.content.definition, &simulation.resolution, site) {
        return Err(refusal(missing));
    }
    simulation.resolution = refreshed(simulation.resolution.clone(), site);
    simulation.life_support |=
        site.has_life_support(&packs.knowledge, simulation.resolution.devices.values().copied());
    if !approval.is_complete() {
        return Err(refusal(format!(
            "revision {number} affects life-support devices at {id}, so a second person must approve it, \
            and one approver needs the role clinical-engineer"
        )));
    }
    Ok(approval)
}

/// The simulation to approve.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
struct ApprovePolicy {
    /// Site ID; by default every site where the revision was simulated on traffic.
    site: Option<String>,
    /// Revision; by default the latest.
    revision: Option<u64>,
    /// Reason for the audit log.
    reason: String,
}

/// Approve a simulated revision for enforcement
///
/// Life-support devices need two approvers, one of them a clinical engineer or an administrator.
#[utoipa::path(post, path = "/policies/{name}/approve", tag = "policies",
    operation_id = "approve_policy",
    request_body = ApprovePolicy,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicyView),
        (status = "default", body = ProblemBody, content_type = "application/problem+json")))]
async fn approve(
    State(api): State<Api>,
    Path(name): Path<String>,
    asked: Asked,
    Body(wanted): Body<ApprovePolicy>,
) -> Result<Response, Problem> {
    asked.write()?;
    api.prepare_policies(&asked).await?;
    let revision = api.policy(&asked, &name, wanted.revision)?.number;
    let mut simulated = api.view(&asked).rollouts(&name);
    simulated.retain(|one| one.simulation.revision == revision && one.simulation.flows > 0);
    let is_empty = |site: &SiteId| {
        simulated
            .iter()
            .any(|one| one.site == *site && one.simulation.resolution.devices.is_empty())
    };
    let mut sites = match &wanted.site {
        Some(site) => vec![api.site_named(&asked, site)?],
        None if simulated.is_empty() => {
            return Err(refusal(format!(
                "revision {revision} was not simulated on any traffic: run 'wardmesh policies simulate'"
            )));
        }
        None => simulated.iter().map(|one| one.site.clone()).collect(),
    };
    sites.retain(|site| !is_empty(site));
    if sites.is_empty() {
        return Err(refusal(format!(
            "revision {revision} covers no device: each one is exempt or has no current address, as the simulation's warnings say"
        )));
    }
    let is_clinical = asked
        .principal
        .roles
        .iter()
        .any(|role| matches!(role, Role::ClinicalEngineer | Role::Admin));
    let mut index = 0;
    for site in sites {
        index = api
            .change_policy(
                &asked,
                (&name, None),
                Step::Approve((site, Approve { revision, is_clinical })),
                &wanted.reason,
            )
            .await?;
    }
    changed(&api, &asked, &name, index)
}

/// The rules that were loaded.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ConfirmPolicy {
    /// Site ID.
    site: String,
    /// Revision; by default the latest.
    revision: Option<u64>,
    /// The prefixes that the export was limited to, if any.
    #[serde(default)]
    #[schema(value_type = Vec<String>)]
    networks: Vec<Prefix>,
    /// Reason for the audit log.
    #[serde(default)]
    reason: String,
}

/// Confirm that approved rules are in force at a site
///
/// Starts drift detection. For a patch, the exposures of the covered devices become `mitigated`.
#[utoipa::path(post, path = "/policies/{name}/confirm", tag = "policies",
    operation_id = "confirm_policy",
    request_body = ConfirmPolicy,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicyView),
        (status = "default", body = ProblemBody, content_type = "application/problem+json")))]
async fn confirm(
    State(api): State<Api>,
    Path(name): Path<String>,
    asked: Asked,
    Body(loaded): Body<ConfirmPolicy>,
) -> Result<Response, Problem> {
    asked.write()?;
    api.prepare_policies(&asked).await?;
    let policy = api.policy(&asked, &name, loaded.revision)?;
    if policy.content.target.is_expired(api.view(&asked).at()) {
        return Err(refusal(format!("'{name}' has expired")));
    }
    let site = api.inventory_at(&asked, &loaded.site).await?;
    let mut resolution = enforceable(&api, &asked, &policy, &site).await?.simulation.resolution;
    resolution.restrict(&loaded.networks);
    if resolution.devices.is_empty() {
        return Err(refusal(
            "the approved rules cover no current device address: check --network, or simulate and approve again",
        ));
    }
    let confirm = Confirm {
        revision: policy.number,
        networks: loaded.networks,
        protected: Vec::from_iter(protected(&resolution, &site)),
    };
    let index = api
        .change_policy(
            &asked,
            (&name, None),
            Step::Confirm((site.id.clone(), confirm)),
            &loaded.reason,
        )
        .await?;
    changed(&api, &asked, &name, index)
}

/// The site whose rules were unloaded.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct WithdrawPolicy {
    /// Site ID.
    site: String,
    /// Reason for the audit log.
    #[serde(default)]
    reason: String,
}

/// End a policy's approval and deployment at a site
///
/// For a patch, the exposures that it mitigated reopen.
#[utoipa::path(post, path = "/policies/{name}/withdraw", tag = "policies",
    operation_id = "withdraw_policy",
    request_body = WithdrawPolicy,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicyView),
        (status = "default", body = ProblemBody, content_type = "application/problem+json")))]
async fn withdraw(
    State(api): State<Api>,
    Path(name): Path<String>,
    asked: Asked,
    Body(unloaded): Body<WithdrawPolicy>,
) -> Result<Response, Problem> {
    asked.write()?;
    api.prepare_policies(&asked).await?;
    api.policy(&asked, &name, None)?;
    let step = Step::Withdraw(api.site_named(&asked, &unloaded.site)?);
    let index = api.change_policy(&asked, (&name, None), step, &unloaded.reason).await?;
    changed(&api, &asked, &name, index)
}
