//! Answers to the questions of an approval, which may make a new revision.

use std::collections::BTreeMap;

use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::segmentation::policies::answers::AnswerPolicy;
use wardmesh_segmentation::answers::changes_rules;

use super::changed;
use crate::routes::prelude::*;

operations! {
    POST "/api/v1/policies/{name}/answers" => answer_policy: APPROVE, Tenant, Scan, Seconds, Never, Bearer;
}

/// The first of some answers that changes the rules. Refuses an unknown question or answer.
pub(super) fn first_change(answers: &BTreeMap<String, String>) -> Result<Option<&str>, Problem> {
    let mut first = None;
    for (id, answer) in answers {
        if changes_rules(id, answer).map_err(|cause| Problem::field("/answers", cause))? {
            first = first.or(Some(answer.as_str()));
        }
    }
    Ok(first)
}

/// Answer the questions of a policy's approval at one site
///
/// The answers `yes`, `network` and `internet` add rules in a new revision, which is simulated and approved like any other.
#[describe(tag = "policies",
    request_body = AnswerPolicy,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicyView)))]
async fn answer_policy(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    Body(given): Body<AnswerPolicy>,
) -> Reply {
    api.prepare_policies(&asked).await?;
    api.check_version(&asked, asked.principal.write_documents(Vec::new()))?;
    first_change(&given.answers)?;
    let policy = api.policy(&asked, &name, given.revision)?;
    let site = api.site_named(&asked, &given.site)?;
    api.answer_policy(&asked, policy, &site, given.answers, &given.reason).await?;
    let applied = api.view(&asked).applied();
    changed(&api, &asked, &name, applied)
}
