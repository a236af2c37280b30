//! Approves a simulated revision, and records that its rules were loaded or unloaded.

use std::collections::BTreeMap;

use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::segmentation::policies::rollout::{
    ApprovePolicy, ConfirmPolicy, WithdrawPolicy,
};

use super::answers::first_change;
use super::changed;
use crate::http::body::LargeBody;
use crate::query::segmentation::confirmations::{Confirmed, Loaded};
use crate::query::segmentation::consent::Consent;
use crate::routes::prelude::*;
use crate::routes::segmentation::policies::view::whole_policy;

operations! {
    POST "/api/v1/policies/{name}/approve" => approve_policy: APPROVE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/policies/{name}/confirm" => confirm_policy: ALLOW, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/policies/{name}/withdraw" => withdraw_policy: APPROVE, Sites, Page, Seconds, Never, Bearer;
}

/// Approve a simulated revision for enforcement
///
/// Life-support devices need two approvers, one of them a clinical engineer or an administrator.
/// Neither may have issued the other's token.
/// If the cluster fails between two sites, the error names those that were approved.
/// With `http.require_mfa`, only a console session of a person with a second factor can approve.
#[describe(tag = "policies",
    request_body = ApprovePolicy,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicyView)))]
async fn approve_policy(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    Body(wanted): Body<ApprovePolicy>,
) -> Reply {
    api.check_second_factor(&asked.principal, "An approval")?;
    api.prepare_policies(&asked).await?;
    check_answers(&api, &asked, &wanted.answers)?;
    let policy = api.policy(&asked, &name, wanted.revision)?;
    let site = wanted.site.map(|site| api.site_named(&asked, &site)).transpose()?;
    let consent =
        Consent { answers: wanted.answers, accepted: wanted.accept, reason: wanted.reason };
    let index = api.approve_policy(&asked, &policy, site, &consent).await?;
    let applied = api.view(&asked).applied();
    changed(&api, &asked, &name, index.max(applied))
}

fn check_answers(
    api: &Api,
    asked: &Asked,
    answers: &BTreeMap<String, String>,
) -> Result<(), Problem> {
    if let Some(answer) = first_change(answers)? {
        return Err(Problem::field(
            "/answers",
            format!(
                "the answer '{answer:.40}' changes the rules, so give it with 'wardmesh policies answer'; \
                an approval records not-needed, covered, hosts and open"
            ),
        ));
    }
    if answers.is_empty() {
        Ok(())
    } else {
        Ok(api.check_version(asked, asked.principal.write_documents(Vec::new()))?)
    }
}

/// Confirm that approved rules are in force at a site
///
/// Starts drift detection. For a patch, the exposures of the covered devices become `mitigated` if the
/// rules keep strangers from each network CVE. Otherwise `not_mitigated` gives the reasons.
///
/// If `loaded` has monitoring rules, the status becomes `monitoring`. If it lacks the stamp, the answer is 409 and nothing changes.
/// Repeating a check only records its time.
#[describe(tag = "policies",
    request_body = ConfirmPolicy,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicyView)))]
async fn confirm_policy(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    LargeBody(given, _turn): LargeBody<ConfirmPolicy>,
) -> Reply {
    api.prepare_policies(&asked).await?;
    api.policy(&asked, &name, given.revision)?;
    let ConfirmPolicy { site, revision, networks, format, loaded, record_missing, reason } = given;
    let loaded = Loaded {
        site: site.clone(),
        revision,
        networks,
        format,
        listing: loaded,
        records_missing: record_missing,
        reason,
    };
    let Confirmed { index, not_mitigated } = api.confirm_policy(&asked, &name, loaded).await?;
    // Below apply version 3 the reasons are not stored.
    let latest = api.policy(&asked, &name, None)?;
    let mut view = whole_policy(&api.view(&asked), &latest);
    if let Some(own) =
        view.sites.iter_mut().find(|one| one.site.as_str() == site && !not_mitigated.is_empty())
    {
        own.not_mitigated = not_mitigated;
    }
    Ok(applied_at(index, Json(view).into_response()))
}

/// End a policy's approval and deployment at a site
///
/// For a patch, the exposures that it mitigated reopen.
#[describe(tag = "policies",
    request_body = WithdrawPolicy,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicyView)))]
async fn withdraw_policy(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    Body(unloaded): Body<WithdrawPolicy>,
) -> Reply {
    api.prepare_policies(&asked).await?;
    api.policy(&asked, &name, None)?;
    let site = api.site_named(&asked, &unloaded.site)?;
    let index = api.withdraw_policy(&asked, &name, site, &unloaded.reason).await?;
    changed(&api, &asked, &name, index)
}
