//! Events from ClickHouse, for the entries before this node's archive, and then from the archive.
//! The two never overlap, and both are in log order, so one cursor serves both.

use std::sync::Arc;

use wardmesh_connectors::clickhouse::coverage::{self, Cause, Missing};
use wardmesh_connectors::clickhouse::{KeyFilter, Recall, Recalled};
use wardmesh_detection::hunts::end_of;
use wardmesh_model::detection::history::{MissingPeriod, MissingReason};
use wardmesh_store::{EventQuery, EventRef, Store, StoredEvent};

use crate::access::principal::Principal;
use crate::consistency::RETRY;
use crate::format::{time, time_of};
use crate::{Error, ErrorKind, QueryApi, aside};

pub fn missing_period(Missing { from, until, cause }: Missing) -> MissingPeriod {
    MissingPeriod { from: time_of(from), until: time(until), reason: reason_of(cause) }
}

const fn reason_of(cause: Cause) -> MissingReason {
    match cause {
        Cause::Unavailable => MissingReason::Unavailable,
        Cause::Incomplete => MissingReason::Incomplete,
        Cause::NotStored => MissingReason::NotStored,
        Cause::Expired => MissingReason::Expired,
    }
}

impl QueryApi {
    /// A page of the events that a principal may see. With `keys`, it may omit events that lack them.
    pub async fn recall(
        &self,
        principal: &Principal,
        mut query: EventQuery,
        keys: Option<Arc<KeyFilter>>,
    ) -> Result<Recalled, Error> {
        let from = query.after.map_or_else(EventRef::default, EventRef::successor);
        let archived_from = self.archived_from();
        let mut found = Recalled::default();
        if let Some(last) = archived_from.and_then(|first| last_before(first, from)) {
            let (scoped, devices) = self.scoped_events(principal, query.clone());
            let devices = devices.into_iter().flatten().collect();
            found = self.read_history(Recall { query: scoped, devices, from, last, keys }).await?;
            query.after = Some(end_of(last));
            query.limit = query.limit.saturating_sub(found.page.events.len());
        }
        if found.page.next.is_none() {
            let mut page = self.events(principal, query.clone()).await?;
            if archived_from.is_some_and(|first| page.history_from > first.max(from.index).max(1)) {
                // Retention removed a file meanwhile. The next page reads it from ClickHouse.
                (page.events, page.next) = (Vec::new(), query.after.or(Some(end_of(0))));
            }
            page.events.splice(..0, found.page.events);
            found.page = page;
        }
        if let Some(first) = archived_from {
            let oldest = self.backend.state().shipped_from(0).find(|span| !span.is_expired);
            found.page.history_from = oldest.map_or(first, |span| span.first.min(first));
        }
        let passed = from.index..=found.page.next.map_or(u64::MAX, |next| next.index);
        let gaps = self.backend.store().into_iter().flat_map(|store| store.archive().gaps());
        let gaps = gaps.filter(|gap| passed.contains(gap.entries.end())).map(|gap| Missing {
            from: Some(gap.from),
            until: gap.until,
            cause: Cause::NotStored,
        });
        found.missing = found
            .missing
            .into_iter()
            .chain(gaps)
            .filter_map(|period| period.within(&query))
            .collect();
        Ok(found)
    }

    /// An event that has left the archive.
    pub(crate) async fn recall_one(
        &self,
        principal: &Principal,
        at: EventRef,
    ) -> Result<Option<StoredEvent>, Error> {
        if self.archived_from().and_then(|first| last_before(first, at)).is_none() {
            return Ok(None);
        }
        let _permit = self.scanner()?;
        let (query, _) =
            self.scoped_events(principal, EventQuery::all(principal.tenant.clone(), 1));
        let recall = Recall { query, devices: Vec::new(), from: at, last: at.index, keys: None };
        let Recalled { mut page, missing, .. } = self.read_history(recall).await?;
        let event = page.events.pop().filter(|event| event.reference == at);
        let fault = missing.iter().find(|period| period.cause.is_fault());
        let (None, Some(period)) = (&event, fault) else { return Ok(event) };
        let detail = format!(
            "Event {at} has left the archive, and the history in ClickHouse is {} from {} until {}.",
            reason_of(period.cause),
            time(period.from.unwrap_or_default()),
            time(period.until)
        );
        Err(Error::new(ErrorKind::Unavailable, detail).retry_after(RETRY))
    }

    /// The first entry of the archive, if ClickHouse is configured.
    fn archived_from(&self) -> Option<u64> {
        self.backend.history().and(self.backend.store()).map(Store::history_from)
    }

    async fn read_history(&self, recall: Recall) -> Result<Recalled, Error> {
        let backend = Arc::clone(&self.backend);
        let reading = aside(move || {
            let (history, store) = backend.history().zip(backend.store())?;
            let spans: Vec<_> = backend
                .state()
                .shipped_from(recall.from.index)
                .take_while(|span| span.first <= recall.last)
                .collect();
            let mut found = history.read(&recall, &spans);
            let passed =
                recall.from.index.max(1)..=found.page.next.map_or(recall.last, |next| next.index);
            let arrival = store.first_arrival(recall.last + 1).ok().flatten();
            let state = backend.state();
            found.missing.extend(coverage::holes(
                &spans,
                passed,
                arrival.map_or(state.at(), |(_, at)| at),
            ));
            for event in &mut found.page.events {
                state.hide_private(&recall.query.tenant, &event.site, &mut event.event);
                event.device =
                    event.device.filter(|id| state.device(&recall.query.tenant, *id).is_some());
            }
            Some(found)
        });
        Ok(reading.await?.unwrap_or_default())
    }
}

/// The entry before `first`, if reading from `from` has to pass it. Entry 0 has no events.
fn last_before(first: u64, from: EventRef) -> Option<u64> {
    first.checked_sub(1).filter(|last| *last >= from.index.max(1))
}
