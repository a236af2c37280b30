//! The clock from which a leader takes the timestamp of each
//! [`Command`](wardmesh_domain::state::command::Command).
//!
//! Timestamps never go back, and keep advancing when the wall clock steps:
//!
//! - A wall clock that is more than [`STEP_MAX`] ahead is not followed until a majority of the
//!   voters' clocks confirms it.
//! - If the wall clock is behind, timestamps advance at half speed until it catches up.
//! - From apply version 5, the state keeps a *calendar*: the date that users see, which can go back
//!   (`docs/administer/time.md`). The wall clock is then compared with the calendar. A backward
//!   step of more than [`OFF_MAX`] does not slow the timestamps, and sets the calendar if a
//!   majority confirms it.
//!
//! The module is pure: wall-clock and monotonic time are arguments.

use std::time::Duration;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::calendar::Times;

/// How far timestamps may run ahead of the elapsed monotonic time, to allow for NTP slewing and
/// failovers. A wall clock that is further ahead counts as having stepped. The allowance refills
/// with elapsed time, regardless of the number of commands.
pub const STEP_MAX: Duration = Duration::from_secs(1);

/// The largest difference from the cluster's time at which a wall clock counts as correct.
pub const OFF_MAX: Duration = Duration::from_secs(10);

/// How long a wall clock must differ by more than [`OFF_MAX`] to count as wrong. The delay gives
/// the cluster time to follow a step that a majority confirms, as after an outage of all nodes.
pub(crate) const OFF_FOR: Duration = Duration::from_secs(30);

/// Issues command timestamps from the wall clock, limited by the latest timestamp that this node
/// issued or observed and the monotonic time since.
#[derive(Clone, Debug, Default)]
pub(crate) struct CommandClock {
    last: Option<(Timestamp, Duration)>,
    /// How much of [`STEP_MAX`] is used up.
    spent: Duration,
    bounded: u64,
    held: u64,
    /// The monotonic time since which [`Self::look`] has found the wall clock off by more than
    /// [`OFF_MAX`]; `None` while it is within that limit.
    off_since: Option<Duration>,
    /// The log time and calendar of the applied state; `None` before apply version 5.
    times: Option<Times>,
}

/// The result of comparing the wall clock with the cluster's time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Look {
    /// The wall clock minus the cluster's time, in nanoseconds; 0 before the first timestamp.
    pub offset: i64,
    /// Whether the wall clock has been off by more than [`OFF_MAX`] for at least `OFF_FOR`.
    pub wrong: bool,
}

impl CommandClock {
    /// The timestamp for the next command. `wall` is the wall clock, and `monotonic` is the time
    /// since any fixed point, which must never go back. If no timestamp was issued or observed
    /// before, the result is the wall clock.
    pub(crate) fn stamp(&mut self, wall: Timestamp, monotonic: Duration) -> Timestamp {
        let wall = wall.plus(self.lead());
        let at = match self.last {
            None => wall,
            Some((last, then)) => {
                let elapsed = monotonic.saturating_sub(then);
                self.spent = self.spent.saturating_sub(elapsed);
                let due = last.plus(elapsed);
                let stepped_back = self.has_calendar() && due.since(wall) > OFF_MAX;
                let earliest = if stepped_back { due } else { last.plus(elapsed / 2) };
                let allowed = STEP_MAX.saturating_sub(self.spent);
                let stepped = wall > due.plus(STEP_MAX);
                let latest = if stepped { due } else { due.plus(allowed) };
                self.bounded += u64::from(wall > latest);
                self.held += u64::from(wall < earliest);
                let at = wall.clamp(earliest, latest);
                self.spent += at.since(due);
                at
            }
        };
        self.last = Some((at, monotonic));
        at
    }

    /// Ensures that later timestamps are not before `at`. Used for the timestamps of received and
    /// applied commands and, without a calendar, to accept a confirmed step of the wall clock.
    pub(crate) fn observe(&mut self, at: Timestamp, monotonic: Duration) {
        if self.last.is_none_or(|(last, _)| last < at) {
            self.last = Some((at, monotonic));
        }
    }

    /// Updates the clock with the log time and calendar of the applied state.
    pub(crate) fn learn(&mut self, times: Times, monotonic: Duration) {
        self.observe(times.log, monotonic);
        self.times = Some(times);
    }

    pub(crate) const fn has_calendar(&self) -> bool {
        self.times.is_some()
    }

    /// How far the log's time is ahead of the calendar.
    fn lead(&self) -> Duration {
        self.times.map_or(Duration::ZERO, |times| times.log.since(times.calendar))
    }

    /// The size of the wall clock's step away from the cluster's time. Zero unless the wall clock
    /// is more than [`STEP_MAX`] ahead or more than [`OFF_MAX`] behind. A backward step counts only
    /// if there is a calendar and the wall clock is not before `Times::floor`.
    pub(crate) fn step(&self, wall: Timestamp, monotonic: Duration) -> Duration {
        let agreed = self.agreed(monotonic).unwrap_or(wall);
        let may_go_back = self.times.is_some_and(|times| wall >= times.floor);
        if wall.since(agreed) > STEP_MAX {
            wall.since(agreed)
        } else if may_go_back && agreed.since(wall) > OFF_MAX {
            agreed.since(wall)
        } else {
            Duration::ZERO
        }
    }

    /// Compares the wall clock with the cluster's time, and tracks how long they have differed.
    pub(crate) fn look(&mut self, wall: Timestamp, monotonic: Duration) -> Look {
        let Some(agreed) = self.agreed(monotonic) else { return Look { offset: 0, wrong: false } };
        let offset = wall.offset_from(agreed);
        if Duration::from_nanos(offset.unsigned_abs()) <= OFF_MAX {
            self.off_since = None;
            return Look { offset, wrong: false };
        }
        let since = *self.off_since.get_or_insert(monotonic);
        Look { offset, wrong: monotonic.saturating_sub(since) >= OFF_FOR }
    }

    /// The best estimate of the time, against which sensors' clocks are compared. This is the wall
    /// clock, or the cluster's time if the wall clock is more than [`OFF_MAX`] behind or was found
    /// wrong.
    #[must_use]
    pub(crate) fn now(&self, wall: Timestamp, monotonic: Duration) -> Timestamp {
        let Some(agreed) = self.agreed(monotonic) else { return wall };
        let wrong = self.off_since.is_some_and(|since| monotonic.saturating_sub(since) >= OFF_FOR);
        let behind = agreed.since(wall) > OFF_MAX;
        if wrong || behind { agreed } else { wall }
    }

    fn agreed(&self, monotonic: Duration) -> Option<Timestamp> {
        self.last.map(|(last, then)| last.minus(self.lead()).plus(monotonic.saturating_sub(then)))
    }

    /// The latest timestamp that this node issued or observed.
    #[must_use]
    pub(crate) fn last(&self) -> Option<Timestamp> {
        self.last.map(|(at, _)| at)
    }

    /// The number of timestamps that were capped because the wall clock had stepped ahead.
    #[must_use]
    pub(crate) fn bounded(&self) -> u64 {
        self.bounded
    }

    /// The number of timestamps that were kept ahead of the wall clock because it had stepped back.
    #[must_use]
    pub(crate) fn held(&self) -> u64 {
        self.held
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn at(seconds: u64) -> Timestamp {
        Timestamp::from_parts(seconds, 0)
    }

    #[track_caller]
    fn check(steps: &[(u64, u64, u64)], bounded: u64, held: u64) {
        let mut clock = CommandClock::default();
        for &(wall, monotonic, expected) in steps {
            let stamped = clock.stamp(at(wall), Duration::from_secs(monotonic));
            assert_eq!(stamped, at(expected), "{steps:?}");
        }
        assert_eq!((clock.bounded(), clock.held()), (bounded, held), "{steps:?}");
    }

    #[test]
    fn follows_the_wall_clock_within_its_bounds() {
        check(&[(100, 0, 100), (101, 1, 101), (105, 5, 105)], 0, 0);
        // A forward step of an hour or a year is not followed: timestamps track monotonic time.
        check(&[(100, 0, 100), (3_700, 0, 100), (3_701, 1, 101), (3_710, 10, 110)], 3, 0);
        check(&[(100, 0, 100), (31_536_100, 1, 101), (102, 2, 102)], 1, 0);
        // Without a calendar, timestamps advance at half speed after a backward step, even to 1970.
        check(&[(100, 0, 100), (40, 2, 101), (42, 4, 102), (103, 6, 103)], 0, 2);
        check(&[(31_536_000, 0, 31_536_000), (0, 10, 31_536_005)], 0, 1);
        // A lead of one second is tolerated, but further commands at that instant cannot add to it.
        check(&[(100, 0, 100), (101, 0, 101)], 0, 0);
        check(&[(100, 0, 100), (101, 0, 101), (102, 0, 101), (103, 1, 103)], 1, 0);
    }

    const YEAR: u64 = 31_536_000;

    /// Across repeated wall-clock jumps of an hour to 50 years in either direction, timestamps keep
    /// increasing and do not run ahead of the elapsed time.
    #[test]
    fn jumps_of_any_size_leave_the_pace_of_time() {
        let begin = 50 * YEAR;
        for jump in [3_600, YEAR, begin] {
            for ahead in [true, false] {
                let mut clock = CommandClock::default();
                let mut before = clock.stamp(at(begin), Duration::ZERO);
                for second in 1..10_000 {
                    let jumped = second / 1_000 % 2 == 1;
                    let right = begin + second;
                    let wall = match (jumped, ahead) {
                        (false, _) => right,
                        (true, true) => right + jump,
                        (true, false) => right.saturating_sub(jump),
                    };
                    let now = clock.stamp(at(wall), Duration::from_secs(second));
                    assert!(now > before && now.since(before) <= Duration::from_secs(2), "{jump}");
                    assert!(now <= at(right), "{jump} {second}");
                    before = now;
                }
                let late = at(begin + 9_999).since(before);
                assert!(
                    late <= Duration::from_secs(if ahead { 0 } else { 2_500 }),
                    "{jump}: {late:?}"
                );
            }
        }
    }

    #[test]
    fn a_wall_clock_is_wrong_when_it_stays_away() {
        let mut clock = CommandClock::default();
        let mono = Duration::from_secs;
        assert_eq!(clock.look(at(9), mono(0)), Look { offset: 0, wrong: false });
        assert_eq!(clock.now(at(9), mono(0)), at(9), "before the first command");
        clock.observe(at(1_000), mono(0));
        let look = |offset: i64, wrong| Look { offset: offset * 1_000_000_000, wrong };
        // A clock that is ahead is trusted until `OFF_FOR` has passed.
        assert_eq!(clock.look(at(4_600), mono(0)), look(3_600, false));
        assert_eq!(clock.now(at(4_629), mono(29)), at(4_629));
        assert_eq!(clock.look(at(4_630), mono(30)), look(3_600, true));
        assert_eq!(clock.now(at(4_630), mono(30)), at(1_030));
        // Accept the step, as the leader does once a majority has confirmed it.
        clock.observe(at(4_631), mono(31));
        assert_eq!(clock.look(at(4_631), mono(31)), look(0, false));
        assert_eq!(clock.now(at(4_631), mono(31)), at(4_631));
        // A clock that is behind is overridden by the cluster's time at once.
        assert_eq!(clock.now(at(0), mono(41)), at(4_641));
        assert_eq!(clock.look(at(0), mono(41)), look(-4_641, false));
        assert_eq!(clock.look(at(4_642), mono(43)), look(-1, false));
        assert_eq!(clock.look(at(0), mono(80)), look(-4_680, false), "it was right in between");
    }

    #[test]
    fn never_goes_behind_another_leaders_stamp() {
        let mut clock = CommandClock::default();
        clock.observe(at(500), Duration::from_secs(1));
        clock.observe(at(400), Duration::from_secs(2));
        assert_eq!(clock.last(), Some(at(500)));
        assert_eq!(clock.stamp(at(450), Duration::from_secs(3)), at(501));
        clock.observe(at(9000), Duration::from_secs(4));
        assert_eq!(clock.stamp(at(9001), Duration::from_secs(5)), at(9001));
    }
}
