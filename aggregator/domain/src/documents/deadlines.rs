//! The hospital's deadlines for fixing flaws.

use super::Kind;
use crate::state::storage::record::record;

/// The days within which to act on a flaw of each urgency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Deadlines {
    /// For the urgency `now`.
    pub now: u16,
    /// For `soon`.
    pub soon: u16,
    /// For `routine`.
    pub routine: u16,
}

record!(Deadlines { now, soon, routine });

impl Deadlines {
    /// The key of the only document.
    pub const KEY: &str = "urgency";
}

impl Default for Deadlines {
    fn default() -> Self {
        Self { now: 7, soon: 30, routine: 180 }
    }
}

impl Kind for Deadlines {
    const NAME: &str = "deadlines";
    const VERSION: u16 = 1;
}
