//! Searches the event history page by page and commits the hits.

use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::OwnedSemaphorePermit;
use wardmesh_common::time::Timestamp;
use wardmesh_connectors::clickhouse::coverage::Cause;
use wardmesh_connectors::clickhouse::{KeyFilter, Recalled};
use wardmesh_detection::hunts::Scan;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::detection::hunts::Search;
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_store::{EVENTS_PER_PAGE_MAX, EventQuery};

use crate::access::principal::Principal;
use crate::consistency::RETRY;
use crate::{Error, ErrorKind, QueryApi, aside};

/// How often a search reports its progress.
const REPORT_EVERY: Duration = Duration::from_secs(10);

/// Attempts at reading a page or committing a report.
const TRIES: u32 = 30;

/// How long a page waits for ClickHouse before its period counts as unsearched.
const OUTAGE_MAX: Duration = Duration::from_secs(5);

/// A place among the searches that may run at a time.
pub fn permit(api: &QueryApi) -> Result<OwnedSemaphorePermit, Error> {
    Arc::clone(&api.hunts).try_acquire_owned().map_err(|_| {
        let detail = "The limit of concurrent hunts on this node is reached.";
        Error::new(ErrorKind::Overloaded, detail).retry_after(RETRY)
    })
}

pub struct Runner {
    pub api: QueryApi,
    /// The caller, limited to the hunt's sites.
    pub principal: Principal,
    /// Lets ClickHouse preselect events.
    pub keys: Option<Arc<KeyFilter>>,
}

impl Runner {
    /// Compiles a hunt's list, or a part of it.
    pub async fn prepare(
        api: &QueryApi,
        caller: &Principal,
        hunt: Search,
        list: String,
    ) -> Result<(Self, Scan), Error> {
        let sites = Some(hunt.options.sites.clone()).filter(|sites| !sites.is_empty());
        let principal = Principal { sites, ..caller.clone() };
        let api = api.clone();
        aside(move || {
            let keys = api.backend.history().map(|_| KeyFilter::new(&list).into());
            (Self { api, principal, keys }, Scan::of_archive(hunt, &list))
        })
        .await
    }

    pub async fn run(self, mut scan: Scan, _permit: OwnedSemaphorePermit) {
        if let Err(cause) = self.search(&mut scan).await {
            tracing::warn!(
                hunt = scan.search.id,
                ?cause,
                "a hunt failed and will be shown as lost"
            );
        }
    }

    pub(crate) async fn search(&self, scan: &mut Scan) -> Result<(), Error> {
        let Self { api, principal, .. } = self;
        let since = scan.search.options.since;
        let started = scan.search.at;
        let end = scan.end();
        let (oldest, is_complete) = self.oldest_event(scan).await?;
        let mut query =
            EventQuery { since, ..EventQuery::all(principal.tenant.clone(), EVENTS_PER_PAGE_MAX) };
        let (mut reported, mut gaps) = (Instant::now(), Vec::new());
        loop {
            let Recalled { page, missing, ruled_out, earliest } = self.read(&query).await?;
            scan.rule_out(ruled_out, earliest);
            if missing.iter().any(|one| one.cause.is_fault()) {
                scan.note_failed_read();
            }
            gaps.extend(missing.iter().map(|period| (period.from, period.until)));
            gaps.dedup();
            let through = (page.next.unwrap_or(end), started);
            Scan::read(std::slice::from_mut(scan), &page, through, |event| {
                api.view_of(principal).subject_of(event)
            });
            query.after = page.next.filter(|next| *next < end);
            if query.after.is_none() {
                break;
            }
            if scan.is_full() || reported.elapsed() >= REPORT_EVERY {
                self.report(scan, false).await?;
                reported = Instant::now();
            }
        }
        // Once events were deleted, a late arrival does not prove that the rest of its time is there.
        let earliest = scan.earliest.filter(|_| is_complete);
        gaps.push((since, oldest.into_iter().chain(earliest).min().unwrap_or(started)));
        gaps.sort_unstable();
        gaps.dedup_by(|(from, until), (_, end)| {
            let overlaps = *from < Some(*end);
            if overlaps {
                *end = (*end).max(*until);
            }
            overlaps
        });
        gaps.into_iter().for_each(|(from, until)| scan.add_gap(from, until));
        self.report(scan, true).await
    }

    async fn read(&self, query: &EventQuery) -> Result<Recalled, Error> {
        let began = Instant::now();
        loop {
            let found =
                retried(|| self.api.recall(&self.principal, query.clone(), self.keys.clone()))
                    .await?;
            let is_down = found.missing.iter().any(|period| period.cause == Cause::Unavailable);
            if !is_down || began.elapsed() >= OUTAGE_MAX {
                return Ok(found);
            }
            tokio::time::sleep(RETRY).await;
        }
    }

    /// The time of the first retained event, and whether the node still has every event.
    async fn oldest_event(&self, scan: &mut Scan) -> Result<(Option<Timestamp>, bool), Error> {
        let mut query = EventQuery::all(self.principal.tenant.clone(), 1);
        let mut reported = Instant::now();
        loop {
            let page =
                retried(|| self.api.recall(&self.principal, query.clone(), None)).await?.page;
            let first = page.events.first().map(|first| first.event.observed_at);
            if first.is_some() || page.next.is_none() {
                return Ok((first, page.history_from <= 1));
            }
            query.after = page.next;
            // A new site's first event may follow months of other sites' history.
            if reported.elapsed() >= REPORT_EVERY {
                self.report(scan, false).await?;
                reported = Instant::now();
            }
        }
    }

    async fn report(&self, scan: &mut Scan, is_done: bool) -> Result<(), Error> {
        let intent = Intent::ReportSearch(scan.take_report(is_done));
        let (tenant, by) = (self.principal.tenant.clone(), self.principal.name.clone());
        let action = Action::Decide(Decision { tenant, by, reason: String::new(), intent });
        retried(|| self.api.agree(&self.principal, action.clone())).await.map(drop)
    }
}

async fn retried<T, F: Future<Output = Result<T, Error>>>(
    attempt: impl Fn() -> F,
) -> Result<T, Error> {
    for _ in 1..TRIES {
        if let Ok(value) = attempt().await {
            return Ok(value);
        }
        tokio::time::sleep(RETRY).await;
    }
    attempt().await
}
