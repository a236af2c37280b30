//! `POST /findings/triage`: one change to several findings.

use wardmesh_common::id::FindingId;
use wardmesh_domain::state::detection::findings::{Status, TRIAGE_MAX};
use wardmesh_domain::state::detection::handling::Verdict;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_model::choices::Verdicts;
use wardmesh_model::detection::findings::{BulkTriage, FindingChange, Triaged};

use super::change::{check_ownership, read_finding_change};
use crate::http::choices::not_among;
use crate::query::propose::refused;
use crate::routes::prelude::*;

operations! {
    POST "/api/v1/findings/triage" => triage_findings: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

/// Update several findings at once
///
/// Changes all of them or none, whichever revisions they have. Each gets its own audit entry.
#[describe(tag = "findings",
    request_body = BulkTriage,
    responses((status = 200, body = Triaged)))]
async fn triage_findings(api: Api, asked: Asked, Body(body): Body<BulkTriage>) -> Reply {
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
    let triage = read_finding_change(FindingChange { status, assignee, note }, ids)?;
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
