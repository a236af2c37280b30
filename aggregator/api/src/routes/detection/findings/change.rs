//! `PATCH /findings/{id}`: triages a finding, if it still has the revision that the caller saw.

use axum::http::HeaderMap;
use wardmesh_common::id::FindingId;
use wardmesh_domain::state::command::{Action, UpdateFinding};
use wardmesh_domain::state::detection::findings::{
    ASSIGNEE_LENGTH_MAX, NOTE_LENGTH_MAX, Status, Triage,
};
use wardmesh_model::choices::FindingStatuses;
use wardmesh_model::detection::findings::{FindingChange, FindingView};

use super::{find, read_id};
use crate::http::choices::not_among;
use crate::http::conditional::expected;
use crate::http::problem::ProblemBody;
use crate::query::propose::text;
use crate::routes::prelude::*;

operations! {
    PATCH "/api/v1/findings/{id}" => update_finding: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

/// Update a finding's status, assignee or note
///
/// Succeeds only if `If-Match` matches the current revision. Resolving a campaign also resolves its
/// open and acknowledged parts.
#[describe(tag = "findings",
    request_body(content(
        (FindingChange = "application/json"), (FindingChange = "application/merge-patch+json"))),
    params(("id" = String, Path, description = "Finding ID."),
        ("If-Match" = String, Header, description = "The finding's ETag, a quoted revision, or \
            `*` for any. Only the revision is compared, so counter updates cause no conflict.")),
    responses((status = 200, body = FindingView, headers(("ETag" = String,
            description = "Version of the returned resource."))),
        (status = 412, body = ProblemBody, content_type = "application/problem+json",
            description = "`stale`: the resource has changed; `revision` has the current revision."),
        (status = 428, body = ProblemBody, content_type = "application/problem+json",
            description = "`precondition-required`: the If-Match header is missing."),
        (status = 503, body = ProblemBody, content_type = "application/problem+json",
            description = "After `timed-out` the update may still take effect; check before \
                retrying.")))]
async fn update_finding(
    api: Api,
    Path(id): Path<String>,
    headers: HeaderMap,
    asked: Asked,
    Body(change): Body<FindingChange>,
) -> Reply {
    let id = read_id(&id)?;
    let expected = expected(&headers)?;
    let Triage { status, assignee, note, .. } = read_finding_change(change, vec![id])?;
    check_ownership(&api, &asked, &[id]).await?;
    let (tenant, by) = (asked.principal.tenant.clone(), asked.principal.name.clone());
    let update = UpdateFinding { tenant, finding: id, expected, status, assignee, note, by };
    let (receipt, index) = api.agree(&asked.principal, Action::UpdateFinding(update)).await?;
    decided(receipt, "finding", id)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    let (view, tag) = api.read_pinned(asked, move |state, _| find(state, id)).await?;
    // If-None-Match is for reads (RFC 9110 section 13.1.2).
    Ok(applied_at(index, tag.on(Json(view).into_response(), &HeaderMap::new())))
}

pub(super) fn read_finding_change(
    request: FindingChange,
    findings: Vec<FindingId>,
) -> Result<Triage, Problem> {
    let FindingChange { status, assignee, note } = request;
    if status.is_none() && assignee.is_none() && note.is_none() {
        let detail = "At least one of 'status', 'assignee' or 'note' is required.";
        return Err(Problem::new(&kinds::INVALID_BODY, detail));
    }
    Ok(Triage {
        findings,
        status: status.as_deref().map(read_status).transpose()?,
        assignee: text("/assignee", assignee, ASSIGNEE_LENGTH_MAX)?,
        note: text("/note", note, NOTE_LENGTH_MAX)?,
    })
}

/// Fails for the first finding that the caller cannot triage.
pub(super) async fn check_ownership(
    api: &Api,
    asked: &Asked,
    ids: &[FindingId],
) -> Result<(), Problem> {
    let foreign = ids.iter().find(|id| !api.view(asked).owns_finding(**id));
    match foreign {
        None => Ok(()),
        Some(id) if api.finding(&asked.principal, *id).await?.is_none() => {
            Err(Problem::no_such("finding", id))
        }
        Some(id) => Err(Problem::new(
            &kinds::FORBIDDEN,
            format!("The finding '{id}' is read-only for this token."),
        )
        .hint("Triage its linked findings, or hide your part with a suppression for your site.")),
    }
}

fn read_status(word: &str) -> Result<Status, Problem> {
    let known = Status::ALL.iter().find(|status| status.as_str() == word);
    known
        .copied()
        .ok_or_else(|| Problem::field("/status", not_among(word, &FindingStatuses::words())))
}
