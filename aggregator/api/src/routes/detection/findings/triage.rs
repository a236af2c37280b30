//! `POST /findings/triage`: one change to several findings.

use wardmesh_common::id::FindingId;
use wardmesh_domain::state::detection::findings::{Status, TRIAGE_MAX};
use wardmesh_domain::state::detection::handling::Verdict;
use wardmesh_domain::state::receipt::Receipt;

use super::change::{FindingChange, check_ownership};
use crate::http::body::{Change, given};
use crate::http::choices::{FindingStatuses, Verdicts, not_among};
use crate::query::propose::refused;
use crate::routes::prelude::*;

operations! {
    POST "/api/v1/findings/triage" => triage: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

/// A change to several findings. Omitted fields are unchanged.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct BulkTriage {
    /// 1 to 1,000 finding IDs.
    ids: Vec<String>,
    /// Triage status.
    #[serde(default)]
    #[schema(value_type = Option<FindingStatuses>, inline)]
    status: Option<String>,
    /// Assignee, at most 128 bytes; `null` unassigns.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    assignee: Change<String>,
    /// A note to add to each, at most 2,000 bytes. Do not include patient names.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    note: Change<String>,
    /// The verdict, with the status `resolved`.
    #[serde(default)]
    #[schema(value_type = Option<Verdicts>, inline)]
    verdict: Option<String>,
}

/// The result of a bulk triage.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct Triaged {
    /// Number of named findings that were updated.
    updated: usize,
}

/// Update several findings at once
///
/// Changes all of them or none, whichever revisions they have. Each gets its own audit entry.
#[describe(tag = "findings", operation_id = "triage_findings",
    request_body = BulkTriage,
    responses((status = 200, body = Triaged)))]
async fn triage(api: Api, asked: Asked, Body(body): Body<BulkTriage>) -> Reply {
    let BulkTriage { ids, status, assignee, note, verdict } = body;
    if !(1..=TRIAGE_MAX).contains(&ids.len()) {
        return Err(Problem::field(
            "/ids",
            format!("1 to {TRIAGE_MAX} IDs are required, got {}", ids.len()),
        ));
    }
    let ids: Result<Vec<FindingId>, _> = ids.iter().map(|id| id.parse()).collect();
    let mut ids = ids.map_err(|cause| Problem::field("/ids", cause))?;
    ids.sort_unstable();
    ids.dedup();
    let triage = FindingChange { status, assignee, note }.read(ids)?;
    check_ownership(&api, &asked, &triage.findings).await?;
    let updated = triage.findings.len();
    let intent = match verdict {
        None => Intent::Triage(triage),
        Some(_) if triage.status != Some(Status::Resolved) => {
            return Err(Problem::field("/verdict", "a verdict needs the status resolved"));
        }
        Some(word) => {
            let verdict = Verdict::ALL.iter().find(|one| one.as_str() == word);
            Intent::Conclude((
                triage,
                *verdict.ok_or_else(|| {
                    Problem::field("/verdict", not_among(&word, &Verdicts::words()))
                })?,
            ))
        }
    };
    let (receipt, index) = api.decide(&asked, String::new(), intent).await?;
    if receipt != Receipt::Accepted {
        return Err(refused(receipt).into());
    }
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(applied_at(index, Json(Triaged { updated }).into_response()))
}
