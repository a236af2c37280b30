//! The memory that a request claims before it runs.

use std::sync::Arc;

use axum::body::HttpBody;
use axum::extract::Request;

use super::body::BODY_LENGTH_MAX;
use super::operation::Cost;
use super::problem::Problem;
use super::unpacking::SMALL_BYTES_MAX;
use crate::access::principal::Principal;
use crate::query::budget::{Budget, Claim, within_wait};

/// The memory that a byte of an upload takes while it is parsed and compared.
const BYTES_PER_UPLOADED_BYTE: u64 = 8;

/// The same for a small upload, which waits for no turn and so pays for the worst case: JSON of tiny objects.
const BYTES_PER_SMALL_UPLOAD_BYTE: u64 = 64;

/// Assumed for an upload without a stated length.
const UNKNOWN_UPLOAD_BYTES: u64 = 50 << 20;

const QUERY_BYTES: u64 = 16 << 20;

/// Marks a console's call of the API, whose body the browser's request has already paid for.
#[derive(Clone, Copy)]
pub(super) struct Paid;

/// Waits for the memory that a request may need. Its body is not read meanwhile.
pub(super) fn admit(
    budget: &Arc<Budget>,
    caller: &Principal,
    request: &Request,
    cost: Cost,
) -> impl Future<Output = Result<Option<Claim>, Problem>> + use<> {
    let length = request.body().size_hint().exact().unwrap_or(UNKNOWN_UPLOAD_BYTES);
    let for_body = if request.extensions().get::<Paid>().is_some() {
        0
    } else if length > SMALL_BYTES_MAX as u64 {
        length.saturating_mul(BYTES_PER_UPLOADED_BYTE)
    } else if length > BODY_LENGTH_MAX as u64 {
        length * BYTES_PER_SMALL_UPLOAD_BYTE
    } else {
        0
    };
    let amount = for_body.max(if cost == Cost::Scan { QUERY_BYTES } else { 0 });
    let asking = (amount > 0).then(|| (Arc::clone(budget), caller.clone()));
    async move {
        let Some((budget, caller)) = asking else { return Ok(None) };
        let refusal = "Uploads and expensive queries have used up the memory that you may take.";
        Ok(Some(within_wait(budget.wait_for(&caller, amount), refusal).await?))
    }
}

#[tokio::test(start_paused = true)]
async fn small_uploads_pay_for_their_worst_case() {
    let (budget, caller) = (Budget::new(256 << 20, 128 << 20), Principal::admin("one"));
    let upload = Request::new(vec![b' '; SMALL_BYTES_MAX].into());
    let held = [
        admit(&budget, &caller, &upload, Cost::Page).await,
        admit(&budget, &caller, &upload, Cost::Page).await,
    ];
    assert!(held.iter().all(Result::is_ok));
    assert!(admit(&budget, &caller, &upload, Cost::Page).await.is_err());
}
