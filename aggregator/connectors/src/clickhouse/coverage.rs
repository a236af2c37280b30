//! Compares the shipped spans with the log: which entries to ship next, and which periods are missing.

use std::ops::RangeInclusive;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::resources::shipped::Span;
use wardmesh_store::EventQuery;

/// Why events are missing from an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// ClickHouse does not answer.
    Unavailable,
    /// ClickHouse holds fewer events than it was sent.
    Incomplete,
    /// They left the archive unshipped, or were not in the backup that was restored.
    NotStored,
    /// They are older than the retention period.
    Expired,
}

impl Cause {
    /// Whether the events should be in ClickHouse, so that a later read may find them.
    pub const fn is_fault(self) -> bool {
        matches!(self, Self::Unavailable | Self::Incomplete)
    }
}

/// A period from which events may be missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Missing {
    /// `None` for all earlier time.
    pub from: Option<Timestamp>,
    /// Exclusive.
    pub until: Timestamp,
    pub cause: Cause,
}

impl Missing {
    pub(super) fn of(span: &Span, cause: Cause) -> Self {
        // Answers show milliseconds.
        let until = span.observed.1.shifted(1_000_000);
        Self { from: (!span.is_expired).then_some(span.observed.0), until, cause }
    }

    /// The part that a query asks for.
    pub fn within(self, query: &EventQuery) -> Option<Self> {
        let from = self.from.max(query.since);
        let until = query.until.map_or(self.until, |until| until.min(self.until));
        (from < Some(until)).then_some(Self { from, until, ..self })
    }
}

/// The first run of `available` entries that lies in none of the `taken` ranges.
pub fn first_free(
    available: RangeInclusive<u64>,
    mut taken: Vec<RangeInclusive<u64>>,
) -> Option<RangeInclusive<u64>> {
    let (mut first, mut last) = available.into_inner();
    taken.sort_unstable_by_key(|range| *range.start());
    for range in taken {
        if *range.start() > first {
            last = last.min(range.start() - 1);
            break;
        }
        first = first.max(range.end().saturating_add(1));
    }
    (first <= last).then_some(first..=last)
}

/// The periods of the entries in `wanted` that have expired or lie in no span. `spans` begins with the last
/// one at or before them, and `resumed` is the arrival time of the entries after them.
///
/// Nothing is known of unshipped events, so their period reaches from the neighbour before to the one after.
pub fn holes(spans: &[Span], wanted: RangeInclusive<u64>, resumed: Timestamp) -> Vec<Missing> {
    let (mut next, last) = wanted.into_inner();
    let (mut from, mut missing) = (None, Vec::new());
    for span in spans {
        if next > last {
            break;
        }
        if span.first > next {
            missing.push(Missing { from, until: span.received.0, cause: Cause::NotStored });
        } else if span.is_expired && span.last >= next {
            missing.push(Missing::of(span, Cause::Expired));
        }
        next = next.max(span.last.saturating_add(1));
        if span.events > 0 {
            from = Some(span.observed.1.min(span.received.1));
        }
    }
    missing.extend((next <= last).then_some(Missing {
        from,
        until: resumed,
        cause: Cause::NotStored,
    }));
    missing
}
