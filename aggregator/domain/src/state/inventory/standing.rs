//! The standing of an observed value: how long and how often it was seen, against the other values of its attribute.

use std::time::Duration;

use wardmesh_common::time::Timestamp;

use super::evidence::Evidence;
use super::facts::Fact;

/// A value has lasted once it was seen over this time, which is longer than a shift. Part of apply version 4.
pub const LASTING: Duration = Duration::from_hours(12);

/// It must also have been seen this often. Part of apply version 4.
pub const SIGHTINGS_MIN: u32 = 3;

/// A value that returns after this long, and had a successor meanwhile, starts anew. Part of apply version 4.
const FORGOTTEN: Duration = Duration::from_hours(7 * 24);

/// The longest time for which its past keeps a value in a full list. Part of apply version 4.
const CREDIT_MAX: Duration = Duration::from_hours(30 * 24);

/// A value that is seen less than once for this many sightings of another is rare beside it.
const RARE: u128 = 5;

/// When and how often a value was seen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Period {
    pub first: Timestamp,
    pub last: Timestamp,
    pub sightings: u32,
}

impl Period {
    pub fn span(self) -> Duration {
        self.last.since(self.first)
    }

    pub fn has_lasted(self) -> bool {
        self.span() >= LASTING && self.sightings >= SIGHTINGS_MIN
    }

    /// The period of two values that mean the same.
    pub fn joined(self, other: Self) -> Self {
        Self {
            first: self.first.min(other.first),
            last: self.last.max(other.last),
            sightings: self.sightings.max(other.sightings),
        }
    }

    /// The time for which both were seen.
    pub fn overlap(self, other: Self) -> Duration {
        self.last.min(other.last).since(self.first.max(other.first))
    }

    /// The time for which it has been seen without another.
    fn time_alone(self, other: Self) -> Duration {
        self.last.since(self.first.max(other.last))
    }

    /// Whether it has taken the place of another value: it has been seen alone for as long as that was seen, or has lasted.
    /// Values that took turns need as long again as they did so.
    pub fn replaces(self, old: Self) -> bool {
        self.last > old.last
            && self.time_alone(old) >= old.span().min(LASTING).max(self.overlap(old))
            && self.sightings >= old.sightings.saturating_add(1).min(SIGHTINGS_MIN)
    }

    /// Whether it replaced another value long enough ago to be sure of it.
    pub fn has_succeeded(self, old: Self) -> bool {
        self.replaces(old) && self.time_alone(old) >= LASTING
    }

    /// Whether it is seen far less often than a value that is seen over the same time.
    pub fn is_rare_beside(self, usual: Self) -> bool {
        let weight = |one: Self, other: Self| {
            u128::from(one.sightings) * other.span().max(LASTING).as_millis()
        };
        usual.has_lasted()
            && !self.replaces(usual)
            && weight(self, usual) * RARE < weight(usual, self)
    }

    /// Whether a sighting begins a new period, because one of the other values has lasted since this one.
    /// A single stale report then does not inherit the standing that its value once had.
    pub(super) fn starts_anew(self, at: Timestamp, mut others: impl Iterator<Item = Self>) -> bool {
        let gap = at.since(self.last);
        gap >= LASTING
            && others.any(|other| {
                other.has_lasted()
                    && other.last > self.last
                    && (other.first > self.last && other.first <= at || gap >= FORGOTTEN)
            })
    }

    /// In a full list, the value with the earliest such time makes room.
    pub(super) fn kept_until(self) -> Timestamp {
        self.last.plus(self.span().min(CREDIT_MAX))
    }
}

impl Evidence {
    pub const fn period(&self) -> Period {
        Period { first: self.first_seen, last: self.last_seen, sightings: self.sightings }
    }
}

impl Fact {
    pub const fn period(&self) -> Period {
        Period { first: self.first_seen, last: self.last_seen, sightings: self.sightings }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn period((first, last, sightings): (u64, u64, u32)) -> Period {
        let at = |hour| Timestamp::from_parts(hour * 3_600, 0);
        Period { first: at(first), last: at(last), sightings }
    }

    #[test]
    fn a_value_replaces_another_once_it_has_as_much_standing() {
        for (why, old, new, expected) in [
            ("one sighting", (0, 100, 50), (101, 101, 1), false),
            ("one sighting against one", (0, 0, 1), (5, 5, 1), false),
            ("two sightings against one", (0, 0, 1), (5, 6, 2), true),
            ("a busy shift", (0, 100, 50), (101, 109, 400), false),
            ("two sightings, days apart", (0, 100, 50), (101, 170, 2), false),
            ("it has lasted", (0, 100, 50), (101, 113, 3), true),
            ("the old value goes on", (0, 120, 50), (101, 119, 30), false),
            ("the usual value follows a stray one", (50, 50, 1), (0, 51, 20), true),
            ("both took turns for weeks", (0, 500, 50), (10, 560, 50), false),
        ] {
            assert_eq!(period(new).replaces(period(old)), expected, "{why}");
        }
    }
}
