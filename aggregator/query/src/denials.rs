//! Audits denied requests: the first at once and further ones as a count, so that they cannot flood the audit log.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use wardmesh_common::id::TenantId;
use wardmesh_domain::state::command::{Action, Signed};
use wardmesh_domain::state::intents::{Decision, Intent, Note};

/// How often those that were counted are told. With [`KINDS_MAX`] it takes three nodes under attack weeks to fill the log.
const TELL_EVERY: Duration = Duration::from_secs(600);

/// Kinds of refusals that are told apart until then; the others are counted as one.
const KINDS_MAX: usize = 4;

/// What makes refusals the same.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Refused {
    /// Whose it is.
    pub tenant: TenantId,
    /// Why, in a word: `unauthorized` or `denied`.
    pub what: &'static str,
    /// Who; empty where nobody said.
    pub by: String,
    /// The address that it came from.
    pub from: String,
    /// What was asked.
    pub about: String,
}

/// Has a command agreed on; what is wrong where it cannot be.
type Propose = dyn Fn(Action) -> BoxFuture<'static, Result<(), String>> + Send + Sync;

/// Refusals that were not told yet.
pub struct Refusals {
    counts: Mutex<Counts>,
    propose: Box<Propose>,
}

#[derive(Debug, Default)]
struct Counts {
    of: BTreeMap<Refused, u64>,
    /// Somebody will tell them.
    awaited: bool,
}

impl Refusals {
    /// None yet; they are told by this.
    pub fn told_by(
        propose: impl Fn(Action) -> BoxFuture<'static, Result<(), String>> + Send + Sync + 'static,
    ) -> Arc<Self> {
        Arc::new(Self { counts: Mutex::default(), propose: Box::new(propose) })
    }

    /// Remembers one.
    pub fn note(self: &Arc<Self>, refused: Refused) {
        if self.count(refused) {
            tokio::spawn(Arc::clone(self).tell());
        }
    }

    /// Counts one; whether somebody has to see to it that it is told.
    fn count(&self, refused: Refused) -> bool {
        let mut counts = self.counts.lock();
        let is_one_more = counts.of.len() >= KINDS_MAX && !counts.of.contains_key(&refused);
        let several = || Refused {
            tenant: TenantId::default_tenant(),
            what: refused.what,
            by: String::new(),
            from: String::new(),
            about: "several".to_owned(),
        };
        let refused = if is_one_more { several() } else { refused };
        *counts.of.entry(refused).or_default() += 1;
        !std::mem::replace(&mut counts.awaited, true)
    }

    /// Takes what was counted; where that is nothing, nobody waits any more.
    fn take(&self) -> BTreeMap<Refused, u64> {
        let mut counts = self.counts.lock();
        let taken = std::mem::take(&mut counts.of);
        counts.awaited = !taken.is_empty();
        taken
    }

    async fn tell(self: Arc<Self>) {
        loop {
            let taken = self.take();
            if taken.is_empty() {
                return;
            }
            for (refused, count) in taken {
                let Refused { tenant, what, by, from, about } = refused.clone();
                let detail = if count == 1 { String::new() } else { format!("{count} times") };
                let intent = Intent::Note(Note { what: what.to_owned(), about, detail });
                let (reason, to) = (String::new(), tenant.clone());
                let decision = Decision { tenant: to, by: by.clone(), reason, intent };
                let signed = Signed { tenant, by, from, action: Action::Decide(decision) };
                if let Err(cause) = (self.propose)(Action::Signed(Box::new(signed))).await {
                    tracing::warn!(cause, ?refused, count, "refusals are not in the audit yet");
                    *self.counts.lock().of.entry(refused).or_default() += count;
                }
            }
            tokio::time::sleep(TELL_EVERY).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Security checklist C30: who is turned away over and over does not fill the audit.
    #[test]
    fn many_refusals_are_few_entries() {
        let refusals = Refusals::told_by(|_| Box::pin(async { Ok(()) }));
        let kind = |from: u32| Refused {
            tenant: TenantId::default_tenant(),
            what: "unauthorized",
            by: String::new(),
            from: from.to_string(),
            about: "GET /api/v1/sites".to_owned(),
        };
        assert!(refusals.count(kind(0)), "the first is told at once");
        assert_eq!(refusals.take().len(), 1);
        assert!((0..10_000).all(|from| !refusals.count(kind(from))), "the others wait");
        let taken = refusals.take();
        assert_eq!((taken.len(), taken.values().sum::<u64>()), (KINDS_MAX + 1, 10_000));
        assert!(refusals.take().is_empty());
        assert!(refusals.count(kind(0)));
    }
}
