//! The periods in which an indicator is valid. In a hunt's list they follow it, in Unix seconds: `a.example 100..200`.

use std::collections::BTreeSet;
use std::fmt;

use wardmesh_common::time::Timestamp;

use super::Ioc;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Period {
    from: u64,
    until: u64,
}

/// Without a period, an indicator is always valid.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Validity(BTreeSet<Period>);

const fn seconds(at: Timestamp) -> u64 {
    at.as_millis() / 1_000
}

impl Validity {
    pub(super) fn between(from: Option<Timestamp>, until: Timestamp) -> Self {
        Self(
            [Period { from: from.map_or(0, seconds), until: until.as_millis().div_ceil(1_000) }]
                .into(),
        )
    }

    /// Reads a line of a hunt's list.
    pub(super) fn of_line(line: &str) -> Option<(Ioc, Self)> {
        let mut words = line.split(' ');
        let ioc = Ioc::canonical(words.next()?)?;
        let periods = words.map(|word| {
            let (from, until) = word.split_once("..")?;
            Some(Period { from: from.parse().ok()?, until: until.parse().ok()? })
        });
        Some((ioc, Self(periods.collect::<Option<_>>()?)))
    }

    pub(super) fn is_unlimited(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds another source's periods for the same indicator.
    pub(super) fn include(&mut self, other: &Self) {
        if self.is_unlimited() || other.is_unlimited() {
            self.0.clear()
        } else {
            self.0.extend(&other.0)
        }
    }

    /// Until it expires, an indicator also matches earlier events: most feeds start it on the day of its publication.
    pub(super) fn covers(&self, event: Timestamp, now: Timestamp) -> bool {
        let covers = |period: &Period| {
            seconds(now) < period.until || (period.from..period.until).contains(&seconds(event))
        };
        self.is_unlimited() || self.0.iter().any(covers)
    }
}

impl fmt::Display for Validity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|Period { from, until }| write!(f, " {from}..{until}"))
    }
}
