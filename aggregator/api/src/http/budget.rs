//! Shares a resource among callers, so that none can take it from the others.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use axum::body::HttpBody;
use axum::extract::Request;
use parking_lot::Mutex;
use wardmesh_common::memory_limit;

use super::body::BODY_LENGTH_MAX;
use super::consistency::RETRY;
use super::problem::{Problem, kinds};
use super::unpacking::SMALL_BYTES_MAX;
use crate::access::principal::Principal;

/// The memory that a byte of an upload takes while it is parsed and compared.
const BYTES_PER_UPLOADED_BYTE: u64 = 8;

/// The same for a small upload, which waits for no turn and so pays for the worst case: JSON of tiny objects.
const BYTES_PER_SMALL_UPLOAD_BYTE: u64 = 64;

/// Assumed for an upload without a stated length.
const UNKNOWN_UPLOAD_BYTES: u64 = 50 << 20;

const QUERY_BYTES: u64 = 16 << 20;

/// Parts of the routes that scan events or rollups.
const EXPENSIVE: [&str; 7] =
    ["/events", "/flows", "/dependents", "/utilisation", "/impact", "/remote-access", "/simulate"];

const WAIT: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(20);

#[derive(Debug)]
pub(crate) struct Budget {
    total: u64,
    share: u64,
    used: Mutex<HashMap<String, u64>>,
}

/// A part of a budget, until it is dropped.
#[derive(Debug)]
pub(crate) struct Claim(Arc<Budget>, String, u64);

/// Marks a console's call of the API, whose body the browser's request has already paid for.
#[derive(Clone, Copy)]
pub(super) struct Paid;

impl Budget {
    pub(crate) fn new(total: u64, share: u64) -> Arc<Self> {
        Arc::new(Self { total, share, used: Mutex::default() })
    }

    /// A quarter of the control group's memory limit, and at most 1 GiB.
    pub(crate) fn of_memory() -> Arc<Self> {
        let limit = memory_limit::lowest(|path| std::fs::read_to_string(path).ok());
        let total = (limit.unwrap_or(u64::MAX) / 4).min(1 << 30);
        Self::new(total, total / 2)
    }

    /// An amount above the share is granted as a whole share, so that it leaves room for other callers.
    pub(crate) fn claim(self: &Arc<Self>, caller: &Principal, amount: u64) -> Option<Claim> {
        let (name, amount, mut used) = (
            format!("{} {}", caller.tenant, caller.name),
            amount.min(self.share),
            self.used.lock(),
        );
        let own = used.get(&name).copied().unwrap_or(0) + amount;
        (own <= self.share && used.values().sum::<u64>() + amount <= self.total).then(|| {
            used.insert(name.clone(), own);
            Claim(Arc::clone(self), name, amount)
        })
    }

    /// Waits for the memory that a request may need. Its body is not read meanwhile.
    pub(super) fn admit(
        self: &Arc<Self>,
        caller: &Principal,
        request: &Request,
    ) -> impl Future<Output = Result<Option<Claim>, Problem>> + use<> {
        let length = request.body().size_hint().exact().unwrap_or(UNKNOWN_UPLOAD_BYTES);
        let path = request.uri().path();
        let amount = if request.extensions().get::<Paid>().is_some() {
            0
        } else if length > SMALL_BYTES_MAX as u64 {
            length.saturating_mul(BYTES_PER_UPLOADED_BYTE)
        } else if length > BODY_LENGTH_MAX as u64 {
            length * BYTES_PER_SMALL_UPLOAD_BYTE
        } else {
            QUERY_BYTES
                * u64::from(
                    !path.starts_with("/console")
                        && EXPENSIVE.iter().any(|part| path.contains(part)),
                )
        };
        let asking = (amount > 0).then(|| (Arc::clone(self), caller.clone()));
        async move {
            let Some((budget, caller)) = asking else { return Ok(None) };
            let refusal =
                "Uploads and expensive queries have used up the memory that you may take.";
            within_wait(budget.wait_for(&caller, amount), refusal).await.map(Some)
        }
    }

    pub(crate) async fn wait_for(self: &Arc<Self>, caller: &Principal, amount: u64) -> Claim {
        loop {
            match self.claim(caller, amount) {
                Some(claim) => return claim,
                None => tokio::time::sleep(POLL).await,
            }
        }
    }
}

/// Refuses a request that has waited too long for a resource.
pub(crate) async fn within_wait<T>(
    resource: impl Future<Output = T>,
    refusal: &'static str,
) -> Result<T, Problem> {
    let waited = tokio::time::timeout(WAIT, resource).await;
    waited.map_err(|_| Problem::new(&kinds::OVERLOADED, refusal).retry_after(RETRY))
}

impl Drop for Claim {
    fn drop(&mut self) {
        let Self(budget, name, amount) = self;
        let mut used = budget.used.lock();
        used.get_mut(name).into_iter().for_each(|own| *own -= *amount);
        used.retain(|_, own| *own > 0);
    }
}

#[test]
fn a_caller_gets_its_share_and_leaves_the_rest() {
    let (budget, [one, other, third]) =
        (Budget::new(10, 4), ["one", "other", "third"].map(Principal::admin));
    let held = [budget.claim(&one, 99), budget.claim(&other, 4)];
    assert!(held.iter().all(Option::is_some) && budget.claim(&one, 1).is_none());
    assert!(budget.claim(&third, 3).is_none() && budget.claim(&third, 2).is_some());
    drop(held);
    assert!(budget.used.lock().is_empty());
}

#[tokio::test(start_paused = true)]
async fn small_uploads_pay_for_their_worst_case() {
    let (budget, caller) = (Budget::new(256 << 20, 128 << 20), Principal::admin("one"));
    let upload = Request::new(vec![b' '; SMALL_BYTES_MAX].into());
    let held = [budget.admit(&caller, &upload).await, budget.admit(&caller, &upload).await];
    assert!(held.iter().all(Result::is_ok));
    assert!(budget.admit(&caller, &upload).await.is_err());
}
