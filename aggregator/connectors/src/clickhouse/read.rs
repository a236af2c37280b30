//! Reads a page of events in log order, through windows of the log that grow while they yield too few.

use std::sync::Arc;
use std::time::{Duration, Instant};

use wardmesh_common::id::DeviceId;
use wardmesh_common::time::Timestamp;
use wardmesh_detection::hunts::end_of;
use wardmesh_domain::state::resources::shipped::{SPAN_EVENTS_MAX, Span};
use wardmesh_store::{EVENTS_PER_PAGE_MAX, EventPage, EventQuery, EventRef};

use super::binary::Value;
use super::coverage::{Cause, Missing};
use super::{History, HistoryError, KeyFilter, filter, row};

/// Events in a page's first window.
const FIRST_WINDOW: u64 = 4_096;

const WINDOW_GROWTH: u64 = 16;

/// A page ends after the window in which this time has passed.
const PAGE_TIME: Duration = Duration::from_secs(2);

/// A request for a page.
pub struct Recall {
    /// Scope, filters and page size.
    pub query: EventQuery,
    /// The interfaces of the query's device; empty for all devices.
    pub devices: Vec<DeviceId>,
    pub from: EventRef,
    /// The last log index to read.
    pub last: u64,
    pub keys: Option<Arc<KeyFilter>>,
}

/// A page with the periods that it lacks.
#[derive(Debug, Default)]
pub struct Recalled {
    pub page: EventPage,
    pub missing: Vec<Missing>,
    /// Events that the key filter ruled out.
    pub ruled_out: u64,
    /// The earliest observation that the key filter was applied to.
    pub earliest: Option<Timestamp>,
}

impl History {
    /// Reads from `spans`. After a failure, the page ends and all that remains is reported as missing.
    pub fn read(&self, recall: &Recall, spans: &[Span]) -> Recalled {
        let mut spans: Vec<_> = spans.iter().copied().filter(|span| recall.wants(span)).collect();
        let (mut found, began) = (Recalled::default(), Instant::now());
        let (mut from, mut budget) = (recall.from, FIRST_WINDOW);
        while let Some((span, last)) = window(&spans, from.index, budget) {
            let last = last.min(recall.last);
            from = from.max(EventRef { index: span.first, ..EventRef::default() });
            if let Err(cause) = self.read_window(recall, &span, (from, end_of(last)), &mut found) {
                tracing::warn!(%cause, "cannot read events from ClickHouse");
                let rest = spans.into_iter().fold(span, Span::joined);
                found.missing.push(Missing::of(&rest, Cause::Unavailable));
                break;
            }
            if found.page.next.is_some() || last == recall.last {
                break;
            }
            if began.elapsed() >= PAGE_TIME {
                found.page.next = Some(end_of(last));
                break;
            }
            spans.retain(|span| span.last > last);
            from = end_of(last).successor();
            budget = SPAN_EVENTS_MAX.min(budget * WINDOW_GROWTH);
        }
        found.missing.dedup();
        found
    }

    fn read_window(
        &self,
        recall: &Recall,
        span: &Span,
        (from, through): (EventRef, EventRef),
        found: &mut Recalled,
    ) -> Result<(), HistoryError> {
        let (table, scope) = (self.events(), filter::of_query(&recall.query, &recall.devices));
        // Reveals a stale replica or deleted data, from the primary key alone.
        let census = format!("SELECT count() FROM {table} WHERE {}", filter::of_span(span));
        if self.client.select(&census, u64::read)?.pop() < Some(span.events) {
            found.missing.push(Missing::of(span, Cause::Incomplete));
        }
        let limit = recall
            .query
            .limit
            .clamp(1, EVENTS_PER_PAGE_MAX)
            .saturating_sub(found.page.events.len());
        let select = format!(
            "SELECT {} FROM {table} WHERE {} AND {scope} AND {} ORDER BY log_index, batch, position LIMIT {limit}",
            row::names(row::CONTENT.iter()),
            filter::between(span, from, through),
            recall.keys.as_ref().map_or("1", |keys| &keys.0),
        );
        let mut events = self.client.select(&select, row::decode)?;
        let next = events.last().filter(|_| events.len() >= limit).map(|last| last.reference);
        events.dedup_by_key(|event| event.reference);
        if recall.keys.is_some() {
            let part = filter::between(span, from, next.unwrap_or(through));
            let (count, earliest) = self.count(&format!("{part} AND {scope}"))?;
            found.ruled_out += count.saturating_sub(events.len() as u64);
            found.earliest = found.earliest.into_iter().chain(earliest).min();
        }
        found.page.events.append(&mut events);
        found.page.next = next;
        Ok(())
    }
}

impl Recall {
    fn wants(&self, span: &Span) -> bool {
        !span.is_expired
            && span.events > 0
            && span.last >= self.from.index
            && span.first <= self.last
            && self.query.covers(span.observed.0, span.observed.1)
    }
}

/// The next window of about `budget` events from index `from`: its spans as one, and its last index.
pub(super) fn window(spans: &[Span], from: u64, budget: u64) -> Option<(Span, u64)> {
    let (&(mut span), rest) = spans.split_first()?;
    for next in rest {
        if !span.adjoins(next) || span.events + next.events > budget {
            break;
        }
        span = span.joined(*next);
    }
    let entries = (span.last - span.first + 1).saturating_mul(budget) / span.events.max(1);
    Some((span, span.last.min(from.max(span.first).saturating_add(entries))))
}
