//! Audits denied requests: the first of each kind at once and its repeats as a count, at a rate that cannot flood the audit log.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use wardmesh_common::id::TenantId;
use wardmesh_domain::state::command::{Action, Signed};
use wardmesh_domain::state::intents::{Decision, Intent, Note};

/// The time for which repeats are counted.
const WINDOW: Duration = Duration::from_secs(600);

/// Kinds that are named at once. Accounts have their own allowance, so that other refusals cannot hide them.
const REQUESTS_MAX: usize = 8;
const ACCOUNTS_MAX: usize = 64;

/// Kinds that each allowance regains in a window. A node under attack then takes three weeks to fill the log.
const REGAINED: usize = 4;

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
    /// The unwritten refusals of this window's kinds.
    repeats: BTreeMap<Refused, u64>,
    /// The used parts of the two allowances.
    requests: usize,
    accounts: usize,
    /// A task will end the window.
    is_open: bool,
}

impl Counts {
    /// Returns whether to write this one at once, and otherwise counts it.
    fn add(&mut self, refused: &Refused, is_account: bool) -> bool {
        let mut kind = refused.clone();
        if is_account {
            kind.from.clear();
        }
        if !self.repeats.contains_key(&kind) {
            let limit = if is_account { ACCOUNTS_MAX } else { REQUESTS_MAX };
            let used = if is_account { &mut self.accounts } else { &mut self.requests };
            if *used < limit {
                *used += 1;
                self.repeats.insert(kind, 0);
                return true;
            }
            kind = refused.several();
        }
        *self.repeats.entry(kind).or_default() += 1;
        false
    }

    /// Ends a window, and returns its counts.
    fn take(&mut self) -> BTreeMap<Refused, u64> {
        self.requests = self.requests.saturating_sub(REGAINED);
        self.accounts = self.accounts.saturating_sub(REGAINED);
        self.repeats.retain(|_, count| *count > 0);
        std::mem::take(&mut self.repeats)
    }
}

impl Refused {
    /// The kind of all refusals beyond the allowance.
    fn several(&self) -> Self {
        Self {
            tenant: TenantId::default_tenant(),
            what: self.what,
            by: String::new(),
            from: String::new(),
            about: "several".to_owned(),
        }
    }
}

impl Refusals {
    /// None yet; they are told by this.
    pub fn told_by(
        propose: impl Fn(Action) -> BoxFuture<'static, Result<(), String>> + Send + Sync + 'static,
    ) -> Arc<Self> {
        Arc::new(Self { counts: Mutex::default(), propose: Box::new(propose) })
    }

    /// Audits a refused request.
    pub fn note(self: &Arc<Self>, refused: Refused) {
        self.add(refused, false);
    }

    /// Audits a failed sign-in to an account that exists.
    pub(crate) fn note_account(self: &Arc<Self>, refused: Refused) {
        self.add(refused, true);
    }

    fn add(self: &Arc<Self>, refused: Refused, is_account: bool) {
        let mut counts = self.counts.lock();
        if counts.add(&refused, is_account) {
            let own = Arc::clone(self);
            tokio::spawn(async move { own.write(refused, 1).await });
        }
        if !std::mem::replace(&mut counts.is_open, true) {
            tokio::spawn(Arc::clone(self).write_counts());
        }
    }

    async fn write_counts(self: Arc<Self>) {
        loop {
            tokio::time::sleep(WINDOW).await;
            let taken = self.counts.lock().take();
            for (refused, count) in taken {
                self.write(refused, count).await;
            }
            let mut counts = self.counts.lock();
            counts.is_open = !counts.repeats.is_empty() || counts.requests + counts.accounts > 0;
            if !counts.is_open {
                return;
            }
        }
    }

    /// An entry that cannot be committed waits for the end of the window.
    async fn write(&self, refused: Refused, count: u64) {
        let Refused { tenant, what, by, from, about } = refused.clone();
        let detail = if count == 1 { String::new() } else { format!("{count} times") };
        let intent = Intent::Note(Note { what: what.to_owned(), about, detail });
        let decision =
            Decision { tenant: tenant.clone(), by: by.clone(), reason: String::new(), intent };
        let signed = Signed { tenant, by, from, action: Action::Decide(decision) };
        if let Err(cause) = (self.propose)(Action::Signed(Box::new(signed))).await {
            tracing::warn!(cause, ?refused, count, "refusals are not in the audit yet");
            *self.counts.lock().repeats.entry(refused).or_default() += count;
        }
    }
}

/// Security checklist C30: a flood of refusals neither fills the audit log nor hides a guessed account.
#[test]
fn many_refusals_are_few_entries() {
    let kind = |about: usize, from: usize| Refused {
        tenant: TenantId::default_tenant(),
        what: "unauthorized",
        by: String::new(),
        from: from.to_string(),
        about: about.to_string(),
    };
    let mut counts = Counts::default();
    for named in [REQUESTS_MAX, REGAINED, REGAINED] {
        assert_eq!((0..1_000).filter(|from| counts.add(&kind(0, *from), false)).count(), named);
        assert_eq!((0..900).filter(|from| counts.add(&kind(from % 9, *from), true)).count(), 9);
        let taken = counts.take();
        assert_eq!(taken.len(), 9 + 1);
        assert_eq!(taken.values().sum::<u64>() as usize + named + 9, 1_900);
    }
}
