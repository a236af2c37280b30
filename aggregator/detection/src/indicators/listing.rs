//! The terms of all sources that list one indicator, as they follow it on a line of a hunt's list.

use std::collections::BTreeSet;
use std::fmt;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::indicator_terms::{Period, Terms};

use super::Ioc;

const fn seconds(at: Timestamp) -> u64 {
    at.as_millis() / 1_000
}

pub(super) fn period(from: Option<Timestamp>, until: Timestamp) -> Period {
    Period { from: from.map_or(0, seconds), until: until.as_millis().div_ceil(1_000) }
}

/// Until it expires, an indicator also matches earlier events: most feeds start it on the day of its publication.
pub(super) fn is_valid(terms: &Terms, event: Timestamp, now: Timestamp) -> bool {
    terms.period.is_none_or(|Period { from, until }| {
        seconds(now) < until || (from..until).contains(&seconds(event))
    })
}

/// Without any terms, an indicator matches always and is high.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Listing(BTreeSet<Terms>);

impl From<Terms> for Listing {
    fn from(terms: Terms) -> Self {
        Self(BTreeSet::from_iter(Some(terms).filter(|terms| *terms != Terms::default())))
    }
}

impl Listing {
    /// Reads a line of a hunt's list.
    pub(super) fn of_line(line: &str) -> Option<(Ioc, Self)> {
        let mut words = line.split(' ');
        let ioc = Ioc::canonical(words.next()?)?;
        Some((ioc, Self(words.map(Terms::parse).collect::<Option<_>>()?)))
    }

    pub(super) fn is_unlimited(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn terms(&self) -> impl Iterator<Item = &Terms> {
        self.0.iter()
    }

    /// Adds another source's terms for the same indicator. Of those that differ only in their threat, one stays.
    pub(super) fn include(&mut self, other: Self) {
        if self.is_unlimited() || other.is_unlimited() {
            return self.0.clear();
        }
        for terms in other.0 {
            let nameless = Terms { threat: String::new(), ..terms.clone() };
            let next = self.0.range(&nameless..).next();
            if next.is_none_or(|known| Terms { threat: String::new(), ..known.clone() } != nameless)
            {
                self.0.insert(terms);
            }
        }
    }

    /// The same with a change to each of its terms.
    pub(super) fn map(&self, change: impl Fn(&Terms) -> Terms) -> Self {
        let each = self.0.iter().map(|terms| Self::from(change(terms)));
        let all = each.reduce(|mut all, one| {
            all.include(one);
            all
        });
        all.unwrap_or_default()
    }
}

impl fmt::Display for Listing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|terms| write!(f, " {terms}"))
    }
}
