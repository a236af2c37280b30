//! Approves a simulated revision, and records that its rules were loaded or unloaded.

use std::collections::BTreeMap;

use wardmesh_domain::state::resources::segmentation::Prefix;

use super::answers::first_change;
use super::changed;
use super::view::PolicyView;
use crate::http::body::LargeBody;
use crate::query::segmentation::confirmations::{Confirmed, Loaded};
use crate::query::segmentation::consent::{Consent, Risk};
use crate::routes::prelude::*;

operations! {
    POST "/api/v1/policies/{name}/approve" => approve: APPROVE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/policies/{name}/confirm" => confirm: ALLOW, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/policies/{name}/withdraw" => withdraw: APPROVE, Sites, Page, Seconds, Never, Bearer;
}

/// The simulation to approve.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
struct ApprovePolicy {
    /// Site ID; by default every site where the revision was simulated on traffic.
    site: Option<String>,
    /// The revision that the approver has read. The answer is 409 if a later one has replaced it.
    revision: Option<u64>,
    /// `not-needed`, `covered` or `open` for each open need of the simulation, and `hosts` for a network or a name. None changes a rule.
    answers: BTreeMap<String, String>,
    /// The risks that the approver accepts. A short history, or a need without an answer, is refused unless it is named here.
    accept: Vec<Risk>,
    /// Reason for the audit log.
    reason: String,
}

/// Approve a simulated revision for enforcement
///
/// Life-support devices need two approvers, one of them a clinical engineer or an administrator.
/// Neither may have issued the other's token.
/// If the cluster fails between two sites, the error names those that were approved.
/// With `http.require_mfa`, only a console session of a person with a second factor can approve.
#[describe(tag = "policies", operation_id = "approve_policy",
    request_body = ApprovePolicy,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicyView)))]
async fn approve(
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

/// The rules that were loaded.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ConfirmPolicy {
    /// Site ID.
    site: String,
    /// Revision; by default that of the last complete approval.
    revision: Option<u64>,
    /// All prefixes in which the rules are loaded, if the export was limited. By default those of the previous confirmation, or the whole site if the stamp says so.
    #[serde(default)]
    #[schema(value_type = Vec<String>)]
    networks: Vec<Prefix>,
    /// The format that was loaded, which the stamp in `loaded` overrides. Without either, that of the previous confirmation.
    format: Option<String>,
    /// The equipment's own listing of its rules, such as the output of `nft list ruleset`. It must have the export's stamp, and is not stored.
    loaded: Option<String>,
    /// Record that the rules are gone, unless `loaded` has them. That raises `policy-drift`.
    #[serde(default)]
    record_missing: bool,
    /// Reason for the audit log.
    #[serde(default)]
    reason: String,
}

/// Confirm that approved rules are in force at a site
///
/// Starts drift detection. For a patch, the exposures of the covered devices become `mitigated` if the
/// rules keep strangers from each network CVE. Otherwise `not_mitigated` gives the reasons.
///
/// If `loaded` has monitoring rules, the status becomes `monitoring`. If it lacks the stamp, the answer is 409 and nothing changes.
/// Repeating a check only records its time.
#[describe(tag = "policies", operation_id = "confirm_policy",
    request_body = ConfirmPolicy,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicyView)))]
async fn confirm(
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
    let mut view = PolicyView::whole(&api.view(&asked), &latest);
    if let Some(own) =
        view.sites.iter_mut().find(|one| one.site == site && !not_mitigated.is_empty())
    {
        own.not_mitigated = not_mitigated;
    }
    Ok(applied_at(index, Json(view).into_response()))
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
#[describe(tag = "policies", operation_id = "withdraw_policy",
    request_body = WithdrawPolicy,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicyView)))]
async fn withdraw(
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
