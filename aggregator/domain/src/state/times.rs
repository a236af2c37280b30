//! The cluster's times as their readers need them. `calendar` keeps them.

use std::time::Duration;

use wardmesh_common::time::Timestamp;

/// A smaller step is an ordinary restart or adjustment, and disturbs no sign-in.
pub const NOTABLE_STEP: Duration = Duration::from_mins(1);

/// The cluster's times after the latest command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Times {
    /// The time that orders commands.
    pub log: Timestamp,
    /// The same as `State::at`.
    pub calendar: Timestamp,
    /// The calendar without its unconfirmed steps.
    pub steady: Timestamp,
    /// A wall clock that shows an earlier time is certainly wrong, and is not followed.
    pub floor: Timestamp,
    /// Nanoseconds of all steps together. It returns to an earlier value when a step is undone.
    pub stepped: i64,
    /// The number of backward steps.
    pub setbacks: u64,
}

impl Times {
    /// The time by which anything is deleted or ages out.
    pub fn earlier(self) -> Timestamp {
        self.calendar.min(self.steady)
    }

    /// The time from which the age of something new counts, so that undoing a step does not make it old.
    pub fn later(self) -> Timestamp {
        self.calendar.max(self.steady)
    }

    /// Whether an unconfirmed step is large enough to matter.
    pub fn is_in_doubt(self) -> bool {
        self.later().since(self.earlier()) >= NOTABLE_STEP
    }

    /// Whether the calendar was set back by more than it had recently stepped forward.
    pub fn is_behind(self) -> bool {
        self.steady.since(self.calendar) >= NOTABLE_STEP
    }
}
