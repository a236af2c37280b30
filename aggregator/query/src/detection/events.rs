//! Scans archived events within the caller's tenant and sites, a few scans at a time.

use std::sync::Arc;

use tokio::sync::OwnedSemaphorePermit;
use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_connectors::clickhouse::Recalled;
use wardmesh_store::{EventPage, EventQuery, EventRef, StoredEvent};

use crate::access::principal::Principal;
use crate::backend::EventsError;
use crate::consistency::RETRY;
use crate::requester::Requester;
use crate::{Error, ErrorKind, QueryApi};

impl QueryApi {
    /// A page of events; where as many scans as may be are running, the answer is to come back.
    pub async fn scan(&self, asked: &Requester, query: EventQuery) -> Result<Recalled, Error> {
        let permit = self.scanner()?;
        let (api, principal) = (self.clone(), asked.principal.clone());
        // What reads the disk goes on where whoever asked is gone, and counts until it ends.
        let scanning = tokio::spawn(async move {
            let _permit = permit;
            api.recall(&principal, query, None).await
        });
        let found = scanning.await;
        found.unwrap_or_else(|cause| Err(Error::new(ErrorKind::Internal, cause.to_string())))
    }

    /// A place among the scans that may run at a time.
    pub fn scanner(&self) -> Result<OwnedSemaphorePermit, Error> {
        Arc::clone(&self.scans).try_acquire_owned().map_err(|_| {
            let detail = "The limit of concurrent event scans and snapshot downloads is reached.";
            Error::new(ErrorKind::Overloaded, detail).retry_after(RETRY)
        })
    }

    /// A page of the events that a principal may see. What it may not is passed over before the page is cut, so that its end
    /// tells nothing of it.
    pub async fn events(
        &self,
        principal: &Principal,
        query: EventQuery,
    ) -> Result<EventPage, Error> {
        let (query, devices) = self.scoped_events(principal, query);
        // What comes while they are looked at one after the other would be in some of them only.
        let applied = self.backend.state().applied();
        let mut pages = Vec::new();
        for device in devices {
            let found = self.backend.events(EventQuery { device, ..query.clone() }).await;
            pages.push(found.map_err(|error| unavailable(&error))?);
        }
        let mut page = joined(pages, (applied, query.limit));
        self.hide_private(&principal.tenant, &mut page.events);
        Ok(page)
    }

    /// Removes what no answer may show from stored events.
    pub(crate) fn hide_private(&self, tenant: &TenantId, events: &mut [StoredEvent]) {
        let state = self.backend.state();
        for one in events {
            state.hide_private(tenant, &one.site, &mut one.event);
        }
    }

    /// A query limited to the principal's scope, and the devices to run it for.
    pub(crate) fn scoped_events(
        &self,
        principal: &Principal,
        query: EventQuery,
    ) -> (EventQuery, Vec<Option<DeviceId>>) {
        let (tenant, within) = (principal.tenant.clone(), principal.sites.clone());
        let mut query = EventQuery { tenant, within, ..query };
        if let Some(sites) = &principal.sites {
            if self.is_hidden(principal, &query) {
                // Nobody's: it takes no longer than what does not exist.
                query.device = Some(DeviceId::default());
            } else if let [only] = sites.as_slice() {
                // What the archive is searched by.
                query.site.get_or_insert_with(|| only.clone());
            }
        }
        let devices = self.interfaces(principal, &query);
        (query, devices)
    }

    /// The devices that stand for the one that is asked about: itself and its other interfaces.
    fn interfaces(&self, principal: &Principal, query: &EventQuery) -> Vec<Option<DeviceId>> {
        let Some(id) = query.device else { return vec![None] };
        let view = self.view_of(principal);
        let parts = view.device(id).map(|device| view.parts_of(&device)).unwrap_or_default();
        std::iter::once(view.whole_of(id)).chain(parts).map(Some).collect()
    }

    /// Whether what is asked about is not to be seen.
    fn is_hidden(&self, principal: &Principal, query: &EventQuery) -> bool {
        let view = self.view_of(principal);
        query.site.as_ref().is_some_and(|site| !principal.sees(site))
            || query.sensor.is_some_and(|sensor| view.sensor(sensor).is_none())
            || query.device.is_some_and(|device| view.device(device).is_none())
    }

    /// An event at a place in the log, where there is one to be seen.
    pub async fn event(
        &self,
        asked: &Requester,
        at: EventRef,
    ) -> Result<Option<StoredEvent>, Error> {
        let found = self.backend.event(asked.principal.tenant.clone(), at).await;
        match found.map_err(|error| unavailable(&error))? {
            Some(mut event) => {
                self.hide_private(&asked.principal.tenant, std::slice::from_mut(&mut event));
                Ok(asked.principal.sees(&event.site).then_some(event))
            }
            None => self.recall_one(&asked.principal, at).await,
        }
    }
}

/// One page of several that were asked alike, in the order of the log, as far as all of them looked: what was applied before.
fn joined(mut pages: Vec<EventPage>, (applied, limit): (u64, usize)) -> EventPage {
    if pages.len() == 1 {
        return pages.pop().unwrap_or_default();
    }
    let mut next = pages.iter().filter_map(|page| page.next).min();
    let history_from = pages.iter().map(|page| page.history_from).max().unwrap_or_default();
    let mut events: Vec<_> = pages.into_iter().flat_map(|page| page.events).collect();
    events.retain(|event| {
        event.reference.index <= applied && next.is_none_or(|next| event.reference <= next)
    });
    events.sort_by_key(|event| event.reference);
    if events.len() > limit {
        events.truncate(limit);
        next = events.last().map(|event| event.reference);
    }
    EventPage { events, next, history_from }
}

fn unavailable(error: &EventsError) -> Error {
    let EventsError::Unavailable { .. } = error;
    Error::new(ErrorKind::Unavailable, format!("{error}.")).retry_after(RETRY)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testkit::fake;

    #[test]
    fn what_two_interfaces_did_is_one_list() {
        let stored = fake().stored;
        let page = |places: &[usize], next: Option<usize>| EventPage {
            events: places.iter().map(|place| stored[*place].clone()).collect(),
            next: next.map(|place| stored[place].reference),
            history_from: 1,
        };
        let check = |limit, expected: &[usize], next| {
            // The first looked as far as the fourth event, the second at all.
            let pages = vec![page(&[0, 3], Some(3)), page(&[1, 2, 4], None)];
            assert_eq!(joined(pages, (u64::MAX, limit)), page(expected, next), "{limit}");
        };
        check(10, &[0, 1, 2, 3], Some(3));
        check(2, &[0, 1], Some(1));
        let both = || vec![page(&[0], None), page(&[1], None)];
        assert_eq!(joined(both(), (u64::MAX, 2)), page(&[0, 1], None));
        assert_eq!(joined(both(), (stored[0].reference.index, 2)), page(&[0], None));
    }
}
