//! The ranges of the log whose events are in ClickHouse. They are replicated, so a new leader knows
//! where to resume and every node knows what it cannot read while ClickHouse is down.

use std::ops::Bound::{Included, Unbounded};

use wardmesh_common::id::ClusterId;
use wardmesh_common::time::Timestamp;

use crate::state::State;
use crate::state::actor::{Call, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};

/// Events of a span, so that one query counts them quickly.
pub const SPAN_EVENTS_MAX: u64 = 2_000_000;

/// Consecutive log entries that arrived within one hour.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Span {
    pub first: u64,
    pub last: u64,
    /// The cluster that shipped it. A restored cluster has a new id and inherits the spans.
    pub cluster: ClusterId,
    pub events: u64,
    /// The earliest and latest observation.
    pub observed: (Timestamp, Timestamp),
    /// The earliest and latest arrival.
    pub received: (Timestamp, Timestamp),
    /// It stands for everything that the retention period has removed.
    pub is_expired: bool,
}

record!(Span { first, last, cluster, events, observed, received, is_expired });

impl Entity for Span {
    type Key = u64;
    const KIND: u8 = 190;

    fn key(&self) -> u64 {
        self.first
    }
}

impl Removable for Span {}

impl Span {
    /// This span, extended to the end of a later one.
    pub fn joined(self, next: Self) -> Self {
        let both = |one: (Timestamp, Timestamp), other: (Timestamp, Timestamp)| match (
            self.events,
            next.events,
        ) {
            (_, 0) => one,
            (0, _) => other,
            _ => (one.0.min(other.0), one.1.max(other.1)),
        };
        Self {
            last: next.last,
            events: self.events.saturating_add(next.events),
            observed: both(self.observed, next.observed),
            received: both(self.received, next.received),
            ..self
        }
    }

    /// Whether one range of rows holds both.
    pub fn adjoins(&self, next: &Self) -> bool {
        self.last.checked_add(1) == Some(next.first)
            && self.cluster == next.cluster
            && !self.is_expired
    }

    /// Whether the events of both fit into one span.
    pub fn has_room_for(&self, next: &Self) -> bool {
        let hour = |span: &Self| span.received.0.as_millis() / 3_600_000;
        self.events.min(next.events) == 0
            || (hour(self) == hour(next)
                && self.events.saturating_add(next.events) <= SPAN_EVENTS_MAX)
    }
}

pub(in crate::state) const RECORD: Handler<Span> =
    Handler { apply: State::record_shipped, audit: None, scope: |_| Scope::Tenant };

pub(in crate::state) const EXPIRE: Handler<u64> =
    Handler { apply: State::expire_shipped, audit: None, scope: |_| Scope::Tenant };

impl State {
    fn record_shipped(&mut self, _: &mut Call<'_>, span: &Span) -> Receipt {
        let row = match self.span_at_or_before(span.last) {
            // A retry, or a deposed leader.
            Some(known) if known.last >= span.first => return Receipt::Done,
            Some(known) if known.adjoins(span) && known.has_room_for(span) => known.joined(*span),
            _ => *span,
        };
        self.tables.shipped.insert(row);
        Receipt::Accepted
    }

    fn expire_shipped(&mut self, _: &mut Call<'_>, through: &u64) -> Receipt {
        let old: Vec<_> = self.shipped_from(0).take_while(|span| span.last <= *through).collect();
        self.tables.shipped.remove(old.iter().map(Entity::key));
        if let Some(all) = old.into_iter().reduce(Span::joined) {
            self.tables.shipped.insert(Span { first: 0, is_expired: true, ..all });
        }
        Receipt::Accepted
    }

    fn span_at_or_before(&self, index: u64) -> Option<Span> {
        self.tables.shipped.range((Unbounded, Included(index))).next_back().copied()
    }

    /// The spans in log order, from the last one that begins at or before `index`.
    pub fn shipped_from(&self, index: u64) -> impl Iterator<Item = Span> {
        let first = self.span_at_or_before(index).map_or(index, |span| span.first);
        self.tables.shipped.range((Included(first), Unbounded)).copied()
    }
}
