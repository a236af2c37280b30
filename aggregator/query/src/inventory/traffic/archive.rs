//! Flows read from archived events: for parts of an hour, and while a node has no complete rollups.

use std::collections::BTreeSet;
use std::ops::Deref;

use wardmesh_common::id::DeviceId;
use wardmesh_domain::state::State;
use wardmesh_store::rollups::{Counts, Grain, HOUR, Query, Row, Selection, floor};
use wardmesh_store::{EVENTS_PER_PAGE_MAX, EventQuery, EventRef};

use super::{Mask, scoped};
use crate::access::principal::Principal;
use crate::backend::Reading;
use crate::{Error, QueryApi};

/// Pages of events read to divide one hour.
const PAGES_MAX: usize = 50;

/// The archive is indexed by the sender. With more senders than this, it is read unfiltered.
const SENDERS_MAX: usize = 4;

/// Reads the flows of a query from the archive, a page of events at a time.
pub struct ArchivedFlows<'a> {
    api: &'a QueryApi,
    principal: &'a Principal,
    selection: Selection,
    events: EventQuery,
}

impl<'a> ArchivedFlows<'a> {
    /// `query` names at most one site.
    pub fn new(
        api: &'a QueryApi,
        principal: &'a Principal,
        query: &Query,
        after: Option<EventRef>,
    ) -> Self {
        let site = query.sites.iter().flatten().next().cloned();
        let events = EventQuery {
            site,
            since: query.since,
            until: query.until,
            after,
            ..EventQuery::all(principal.tenant.clone(), EVENTS_PER_PAGE_MAX)
        };
        let query = scoped(&api.view_of(principal), principal, query.clone());
        let selection = Selection::of(&query, || Held(api.backend.state()));
        Self { api, principal, selection, events }
    }

    /// Visits the next page. Returns its end if more follow, and the start of this node's history.
    pub async fn read(
        &mut self,
        mut visit: impl FnMut(&Row),
    ) -> Result<(Option<EventRef>, u64), Error> {
        let _permit = self.api.scanner()?;
        let page = self.api.events(self.principal, self.events.clone()).await?;
        self.events.after = page.next;
        let (mut mask, is_visible) =
            (Mask::default(), |id| self.api.view_of(self.principal).device(id).is_some());
        for mut row in page
            .events
            .into_iter()
            .filter_map(|stored| Row::of_event(stored.site, stored.device, &stored.event))
        {
            let is_wanted = self.selection.resolve(&self.api.backend.state(), &mut row);
            if is_wanted {
                visit(&mask.apply(self.principal, &row, is_visible));
            }
        }
        Ok((page.next, page.history_from))
    }

    /// All flows of some senders; `None` if that takes too many pages.
    async fn of_senders(mut self, mut senders: BTreeSet<Option<DeviceId>>) -> Option<Vec<Row>> {
        if senders.len() > SENDERS_MAX || senders.contains(&None) {
            senders = [None].into();
        }
        let (mut rows, mut pages) = (Vec::new(), 0..PAGES_MAX);
        for sender in senders {
            self.events.device = sender;
            while self.read(|row| rows.push(row.clone())).await.ok()?.0.is_some() {
                pages.next()?;
            }
        }
        Some(rows)
    }
}

impl QueryApi {
    /// Takes the hours that a query's bounds divide out of it, and returns their flows within the bounds.
    /// An hour stays in the query, and so counts in full, if the archive does not reproduce its totals quickly.
    pub async fn split_off_partial_hours(
        &self,
        principal: &Principal,
        query: &mut Query,
    ) -> Result<Vec<Row>, Error> {
        let (since, until, mut parts) = (query.since, query.until, Vec::new());
        let is_within = |at| since <= Some(at) && until.is_none_or(|until| at < until);
        let hours: BTreeSet<_> = crate::inserted(
            [since, until]
                .into_iter()
                .flatten()
                .filter(|at| floor(*at, HOUR) != *at)
                .map(|at| floor(at, HOUR)),
        );
        for hour in hours {
            let whole = Query {
                since: Some(hour),
                until: Some(hour.plus(HOUR)),
                grain: Grain::Hour,
                ..query.clone()
            };
            let start = (Counts::default(), BTreeSet::new());
            let folding =
                self.fold_traffic(principal, whole.clone(), start, |(total, senders), row, _| {
                    total.add(&row.counts);
                    senders.insert(row.initiator.device);
                });
            let ((total, senders), _) = folding.await?;
            let is_small = (1..(PAGES_MAX * EVENTS_PER_PAGE_MAX) as u64).contains(&total.flows);
            if !is_small || (is_within(total.first) && is_within(total.last)) {
                continue;
            }
            let rows = ArchivedFlows::new(self, principal, &whole, None).of_senders(senders).await;
            // Flows that arrived meanwhile may add a few. Twice as many are those of a second sensor.
            let is_same = |rows: &Vec<Row>| {
                let flows = rows.iter().map(|row| row.counts.flows).fold(0, u64::saturating_add);
                (total.flows..=total.flows + total.flows / 100).contains(&flows)
            };
            let Some(rows) = rows.filter(is_same) else { continue };
            parts.extend(rows.into_iter().filter(|row| is_within(row.counts.first)));
            if since >= Some(hour) {
                query.since = whole.until;
            } else {
                query.until = whole.since;
            }
        }
        Ok(parts)
    }
}

/// A read lock that dereferences to the state in one step.
struct Held<'a>(Reading<'a>);

impl Deref for Held<'_> {
    type Target = State;

    fn deref(&self) -> &State {
        &self.0
    }
}
