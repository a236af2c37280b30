//! Drafts that respond to a finding: a block of its offenders, or a revision that allows its traffic.

use std::time::Duration;

use wardmesh_common::id::SiteId;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::span;
use wardmesh_domain::state::detection::findings::Finding;
use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::segmentation::policies::respond::{NewAllowance, NewBlock};
use wardmesh_segmentation::allow;
use wardmesh_segmentation::block::Block;

use super::save;
use crate::query::segmentation::policies::{block_refusal, refusal};
use crate::query::segmentation::policy_changes::Traffic;
use crate::routes::prelude::*;

const BLOCK_DEFAULT: Duration = Duration::from_hours(24);

/// A longer restriction should be a reviewed policy.
const BLOCK_MAX: Duration = Duration::from_hours(30 * 24);

operations! {
    POST "/api/v1/findings/{id}/block" => propose_block: JUDGE, Tenant, Scan, Seconds, Never, Bearer;
    POST "/api/v1/findings/{id}/allow" => propose_allowance: ALLOW, Tenant, Scan, Seconds, Never, Bearer;
}

/// An incident or a finding of one site, with its first site.
async fn finding_at_site(api: &Api, asked: &Asked, id: &str) -> Result<(Finding, SiteId), Problem> {
    let missing = || Problem::no_such("finding", id);
    let finding = api
        .finding(&asked.principal, id.parse().map_err(|_| missing())?)
        .await?
        .ok_or_else(missing)?;
    if let Some(reason) = block_refusal(&finding) {
        return Err(refusal(reason).into());
    }
    Ok((Finding::clone(&finding), finding.sites.first().ok_or_else(missing)?.clone()))
}

/// Propose a time-limited block of a finding's offenders
///
/// An incident's offenders are its acting hosts. The block is a policy named `block-` and the finding's ID, and covers the sites that they reached.
/// Until it ends, a further proposal adds its offenders and sets a new end. A new offender never shortens it.
#[describe(tag = "policies",
    request_body = NewBlock,
    params(("id" = String, Path, description = "Finding ID.")),
    responses((status = 200, body = PolicyView)))]
async fn propose_block(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(new): Body<NewBlock>,
) -> Reply {
    api.prepare_policies(&asked).await?;
    let lifetime = new
        .duration
        .as_deref()
        .map_or(Some(BLOCK_DEFAULT), span)
        .filter(|one| !one.is_zero() && *one <= BLOCK_MAX);
    let lifetime = lifetime.ok_or_else(|| {
        Problem::field("/duration", "the duration must be like 90m, 24h or 7d, and at most 30d")
    })?;
    let (finding, _) = finding_at_site(&api, &asked, &id).await?;
    let incident = api.view(&asked).incident(&finding);
    let block = incident.ok_or_else(|| Problem::no_such("finding", &id))?.block;
    let name = format!("block-{}", finding.id);
    let latest = api.policy(&asked, &name, None).map_or(0, |one| one.number);
    let earlier = api.view(&asked).running_block(&name);
    let is_earlier_approved =
        api.view(&asked).rollouts(&name).iter().any(|one| one.approval.is_some());
    let expires = block.expires.plus(lifetime);
    let block = Block { peer: new.peer, expires, earlier, is_earlier_approved, ..block };
    let draft = api.draft_block(&asked, &finding, block).await?;
    save(&api, &asked, (&name, Some(latest)), draft, &new.reason).await
}

/// Propose the smallest revision that lets a finding's blocked traffic pass
///
/// Takes a `policy-interruption` or `policy-violated` finding. The revision is simulated and approved like any other.
#[describe(tag = "policies",
    request_body = NewAllowance,
    params(("id" = String, Path, description = "Finding ID.")),
    responses((status = 200, body = PolicyView)))]
async fn propose_allowance(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(new): Body<NewAllowance>,
) -> Reply {
    api.prepare_policies(&asked).await?;
    let (finding, site) = finding_at_site(&api, &asked, &id).await?;
    let name = finding.detail.get("policy").filter(|_| allow::applies_to(&finding.rule));
    let name = name.ok_or_else(|| {
        refusal(
            "only the traffic of a policy-interruption or policy-violated finding can be allowed",
        )
    })?;
    let facts = api.view(&asked).offence(&finding).0;
    let traffic = match RuleName::find(&finding.rule) {
        Some(RuleName::PolicyInterruption) => Traffic::Interrupted(facts),
        _ => Traffic::Named(facts),
    };
    let (latest, draft) =
        api.allowance(&asked, name, site, finding.id.to_string(), traffic).await?;
    save(&api, &asked, (name, Some(latest)), draft, &new.reason).await
}
