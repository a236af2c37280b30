//! The answer to a change that returns no resource.

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use wardmesh_domain::state::intents::Intent;

use super::consistency::applied_at;
use super::problem::Problem;
use crate::Api;
use crate::query::consistency::WAIT_DEFAULT;
use crate::query::propose::{decided, reason};
use crate::query::requester::Requester;

/// Commits an intent, and answers 204 once this node has applied it. `thing` and `id` name what may turn out not to exist.
pub(crate) async fn commit(
    api: &Api,
    asked: &Requester,
    why: &str,
    intent: Intent,
    (thing, id): (&str, String),
) -> Result<Response, Problem> {
    let (receipt, index) = api.decide(asked, reason(why, false)?, intent).await?;
    decided(receipt, thing, id)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}
