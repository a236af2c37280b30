//! Caches the latest exposure assessment of each tenant and site scope, and limits how often it is recomputed.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use wardmesh_analysis::exposures::Survey;
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_domain::state::State;

use crate::access::principal::Principal;

/// A survey is good for so many times as long as it took: looking for exposures is a tenth of a core at most.
const GOOD_FOR: u32 = 10;

/// The further time for which requests read a survey that is renewed in the background.
const RENEWAL_GRACE: Duration = Duration::from_secs(15);

/// Cached assessments. The oldest makes room.
const SCOPES_MAX: usize = 64;

type Scope = (TenantId, Option<Vec<SiteId>>);

fn scope(principal: &Principal) -> Scope {
    (principal.tenant.clone(), principal.sites.as_ref().map(|sites| sites.to_vec()))
}

/// The latest surveys, by scope.
#[derive(Debug, Default)]
pub(crate) struct Surveys {
    latest: Mutex<HashMap<Scope, Latest>>,
    /// Held while one is made: whoever comes meanwhile waits for it.
    making: tokio::sync::Mutex<()>,
}

#[derive(Clone, Debug)]
struct Latest {
    survey: Arc<Survey>,
    /// The log index that it is of, and a number of what was published and decided.
    of: (u64, u64),
    made_at: Instant,
    took: Duration,
    grace: Duration,
}

/// The state version and time at which an assessment began.
pub(crate) struct Started {
    of: (u64, u64),
    at: Instant,
}

impl Started {
    pub(crate) fn now(state: &State) -> Self {
        Self { of: now(state), at: Instant::now() }
    }
}

impl Surveys {
    /// Waits until no other assessment is running. Hold the guard while computing one.
    pub(crate) async fn turn(&self) -> tokio::sync::MutexGuard<'_, ()> {
        self.making.lock().await
    }

    /// Stores a finished assessment.
    pub(crate) fn keep(&self, principal: &Principal, started: Started, survey: Arc<Survey>) {
        let Started { of, at } = started;
        let mut all = self.latest.lock();
        // The first assessment with a catalogue also fills its caches, so it does not show what the next one costs.
        let is_warm = all
            .get(&scope(principal))
            .is_some_and(|old| Arc::ptr_eq(&old.survey.catalogue, &survey.catalogue));
        let took = if is_warm { at.elapsed() } else { Duration::ZERO };
        let latest = Latest { survey, of, made_at: at, took, grace: Duration::ZERO };
        all.insert(scope(principal), latest);
        if all.len() > SCOPES_MAX {
            let oldest = all.values().map(|one| one.made_at).min();
            all.retain(|_, one| Some(one.made_at) != oldest);
        }
    }

    /// Notes that a background task will renew the scope's assessment.
    pub(crate) fn mark_warm(&self, principal: &Principal) {
        if let Some(known) = self.latest.lock().get_mut(&scope(principal)) {
            known.grace = RENEWAL_GRACE;
        }
    }

    /// Like [`Self::good`], but includes one whose renewal is under way.
    pub(crate) fn usable(&self, state: &State, principal: &Principal) -> Option<Arc<Survey>> {
        self.younger(state, principal, |known| known.took * GOOD_FOR + known.grace)
    }

    /// The cached assessment, if it is still fresh enough for `state`.
    pub(crate) fn good(&self, state: &State, principal: &Principal) -> Option<Arc<Survey>> {
        self.younger(state, principal, |known| known.took * GOOD_FOR)
    }

    fn younger(
        &self,
        state: &State,
        principal: &Principal,
        max_age: fn(&Latest) -> Duration,
    ) -> Option<Arc<Survey>> {
        let known = self.latest.lock().get(&scope(principal)).cloned()?;
        let (applied, print) = now(state);
        let is_young = known.made_at.elapsed() < max_age(&known);
        let is_good = known.of.0 == applied || (is_young && known.of.1 == print);
        is_good.then_some(known.survey)
    }
}

/// The state's latest index, and a number of all that exposures follow from beside devices.
fn now(state: &State) -> (u64, u64) {
    let decided = state.treatments().print().wrapping_add(state.lists().print());
    (state.applied(), state.published_print().rotate_left(1).wrapping_add(decided))
}
