//! The caller of a query: its scope, the age of data that it accepts, and the age of the data that it got.

use std::sync::{Arc, OnceLock, Weak};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::State;

use crate::access::principal::Principal;

/// The point in the log up to which a value is known to be current.
#[derive(Clone, Copy, Debug)]
pub struct Stamp {
    pub index: u64,
    /// The cluster's time at that index.
    pub at: Timestamp,
    /// When that index was this node's latest.
    pub(super) taken: Instant,
    /// A newer value is on its way.
    pub is_updating: bool,
}

impl Stamp {
    pub fn of(state: &State) -> Self {
        Self { index: state.applied(), at: state.at(), taken: Instant::now(), is_updating: false }
    }

    /// The stamp of something that is made from both: the older one.
    pub fn and(self, other: Option<Self>) -> Self {
        let Some(other) = other else { return self };
        let is_updating = self.is_updating || other.is_updating;
        Self { is_updating, ..if other.index < self.index { other } else { self } }
    }
}

/// The outdated values that a caller prefers to waiting for a rebuild.
#[derive(Clone, Copy, Debug)]
pub struct Tolerance {
    pub max_age: Duration,
    /// The value must still include this log index.
    pub min_index: u64,
}

/// The state that all reads of one console page share. Its first pin sets it, and it ends with the page.
///
/// Without it, each of a page's reads would wait for a new pin and for an update of the search index.
pub type Moment = OnceLock<Arc<State>>;

/// A request or a job that reads on behalf of a principal. Clones share the record of their oldest input.
#[derive(Clone)]
pub struct Requester {
    pub principal: Principal,
    /// `None` demands everything that this node has applied.
    pub tolerance: Option<Tolerance>,
    pub oldest: Oldest,
    pub moment: Weak<Moment>,
}

impl Requester {
    /// A caller that reads only current data.
    pub fn new(principal: Principal) -> Self {
        Self { principal, tolerance: None, oldest: Oldest::default(), moment: Weak::new() }
    }

    /// The same caller with another tolerance.
    pub fn tolerating(&self, max_age: Duration, min_index: u64) -> Self {
        Self { tolerance: Some(Tolerance { max_age, min_index }), ..self.clone() }
    }
}

/// The oldest derived value that an answer has read.
#[derive(Clone, Debug, Default)]
pub struct Oldest(Arc<Mutex<Option<Stamp>>>);

impl Oldest {
    pub fn get(&self) -> Option<Stamp> {
        *self.0.lock()
    }

    pub(super) fn include(&self, stamp: Stamp) {
        let mut oldest = self.0.lock();
        *oldest = Some(stamp.and(*oldest));
    }
}
