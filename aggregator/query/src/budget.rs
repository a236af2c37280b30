//! Shares a resource among callers, so that none can take it from the others.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use wardmesh_common::memory_limit;

use crate::access::principal::Principal;
use crate::consistency::RETRY;
use crate::{Error, ErrorKind};

const WAIT: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(20);

#[derive(Debug)]
pub struct Budget {
    total: u64,
    share: u64,
    used: Mutex<HashMap<String, u64>>,
}

/// A part of a budget, until it is dropped.
#[derive(Debug)]
pub struct Claim(Arc<Budget>, String, u64);

impl Budget {
    pub fn new(total: u64, share: u64) -> Arc<Self> {
        Arc::new(Self { total, share, used: Mutex::default() })
    }

    /// A quarter of the control group's memory limit, and at most 1 GiB.
    pub(crate) fn of_memory() -> Arc<Self> {
        let limit = memory_limit::lowest(|path| std::fs::read_to_string(path).ok());
        let total = (limit.unwrap_or(u64::MAX) / 4).min(1 << 30);
        Self::new(total, total / 2)
    }

    /// An amount above the share is granted as a whole share, so that it leaves room for other callers.
    pub fn claim(self: &Arc<Self>, caller: &Principal, amount: u64) -> Option<Claim> {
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

    pub async fn wait_for(self: &Arc<Self>, caller: &Principal, amount: u64) -> Claim {
        loop {
            match self.claim(caller, amount) {
                Some(claim) => return claim,
                None => tokio::time::sleep(POLL).await,
            }
        }
    }
}

/// Refuses a request that has waited too long for a resource.
pub async fn within_wait<T>(
    resource: impl Future<Output = T>,
    refusal: &'static str,
) -> Result<T, Error> {
    let waited = tokio::time::timeout(WAIT, resource).await;
    waited.map_err(|_| Error::new(ErrorKind::Overloaded, refusal).retry_after(RETRY))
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
