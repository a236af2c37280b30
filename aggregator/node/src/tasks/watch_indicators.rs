//! The leader task that matches new events against watched indicators.
//!
//! The task reads stored events, so ingest does no extra work. Cursors are committed with the hits,
//! and a new leader resumes from them.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use tokio::task::spawn_blocking;
use wardmesh_common::id::TenantId;
use wardmesh_detection::hunts::{Scan, Subject, end_of};
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::detection::hunts::{Search, SearchReport};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_store::{EVENTS_PER_PAGE_MAX, EventQuery, StoreError, StoredEvent};

use super::{LeaderTask, Node};

/// The pause between rounds without a backlog. Also a round's time budget per tenant, after which
/// it reads no further page of events.
const PERIOD: Duration = Duration::from_secs(1);

/// How often a watch's cursor is committed while there are no results to report.
const CHECKPOINT: Duration = Duration::from_secs(60);

type Scans = BTreeMap<TenantId, Vec<Scan>>;

pub(super) struct WatchIndicators {
    node: Node,
    scans: Scans,
}

/// Runs one round on a blocking thread.
struct Watcher(Node);

#[derive(Default)]
struct Round {
    reports: Vec<(TenantId, SearchReport)>,
    has_backlog: bool,
}

impl LeaderTask for WatchIndicators {
    async fn step(&mut self) -> Duration {
        self.advance().await.unwrap_or_else(|cause| {
            tracing::warn!(%cause, "matching watched indicators failed; resuming at the committed cursor");
            PERIOD
        })
    }
}

impl WatchIndicators {
    pub(super) const fn new(node: Node) -> Self {
        Self { node, scans: Scans::new() }
    }

    /// Runs one round, commits its reports and returns the next pause. The scans (each watch's
    /// matcher and position) are kept only if every report was accepted. Otherwise the next round
    /// rebuilds them from the committed cursors.
    async fn advance(&mut self) -> anyhow::Result<Duration> {
        let scans = std::mem::take(&mut self.scans);
        if !Search::all(&self.node.replica.state()).any(|one| one.live.is_some()) {
            return Ok(PERIOD);
        }
        let watcher = Watcher(self.node.clone());
        let (round, scans) = spawn_blocking(move || watcher.round(scans)).await??;
        for (tenant, report) in round.reports {
            let action = Intent::ReportSearch(report).into_action(tenant);
            let (receipt, _) = self.node.consensus.propose(action).await?;
            if receipt != Receipt::Accepted {
                // The hunt was deleted, or its cursor has changed, for example under another
                // leader.
                return Ok(PERIOD);
            }
        }
        self.scans = scans;
        Ok(if round.has_backlog { Duration::ZERO } else { PERIOD })
    }
}

impl Watcher {
    fn round(&self, scans: Scans) -> Result<(Round, Scans), StoreError> {
        let (mut round, mut scans) = (Round::default(), self.refresh(scans));
        for (tenant, scans) in &mut scans {
            self.catch_up(tenant, scans, &mut round)?;
        }
        Ok((round, scans))
    }

    /// Returns a scan for each hunt that watches new events. Reuses existing scans, so that only
    /// new or revised indicator lists are compiled.
    fn refresh(&self, scans: Scans) -> Scans {
        let mut known: BTreeMap<_, _> =
            scans.into_values().flatten().map(|scan| (scan.search.id, scan)).collect();
        let watches: Vec<_> = Search::all(&self.0.replica.state())
            .filter(|one| one.live.is_some())
            .cloned()
            .collect();
        let mut scans = Scans::new();
        for search in watches {
            let of_tenant = scans.entry(search.tenant.clone()).or_default();
            if let Some(mut scan) = known.remove(&search.id) {
                self.follow(&mut scan);
                of_tenant.push(scan);
            } else {
                let list = self.0.replica.state().indicators_of(&search).into_owned();
                of_tenant.extend(Scan::of_watch(search, &list));
            }
        }
        scans
    }

    /// Updates a scan from its hunt's replicated record. Each revision of the indicator list
    /// changes `options.watch_until`, so the list is compiled again if the options differ.
    fn follow(&self, scan: &mut Scan) {
        let state = self.0.replica.state();
        let Some(search) = state.search(&scan.search.tenant, scan.search.id) else { return };
        let revised = (search.options != scan.search.options)
            .then(|| state.indicators_of(&search).into_owned());
        drop(state);
        revised.iter().for_each(|list| scan.revise(list));
        scan.search = search;
    }

    /// Matches a tenant's new events against all its watches in one pass, and adds the reports that
    /// are due to `round`. Stops early after `PERIOD`, or once a scan's report is full.
    fn catch_up(
        &self,
        tenant: &TenantId,
        scans: &mut [Scan],
        round: &mut Round,
    ) -> Result<(), StoreError> {
        let (started, log) = (Instant::now(), self.0.consensus.log());
        let (applied, now) = {
            let state = self.0.replica.state();
            (state.applied(), state.at())
        };
        let subject = |one: &StoredEvent| Subject::of(&self.0.replica.state(), tenant, one);
        let mut query = EventQuery::all(tenant.clone(), EVENTS_PER_PAGE_MAX);
        query.after = scans.iter().map(Scan::position).min();
        while query.after.is_some()
            && started.elapsed() < PERIOD
            && !scans.iter().any(Scan::is_full)
        {
            let mut page = self.0.replica.store().events(&query, &log, &*self.0.replica)?;
            let state = self.0.replica.state();
            for one in &mut page.events {
                state.hide_private(tenant, &one.site, &mut one.event);
            }
            drop(state);
            // Update the scans first, because the page may hold events from after a list was
            // revised.
            scans.iter_mut().for_each(|scan| self.follow(scan));
            let last = page.events.last().map(|last| last.reference).unwrap_or_default();
            Scan::read(
                scans,
                &page,
                (page.next.unwrap_or(last.max(end_of(applied))), now),
                subject,
            );
            query.after = page.next;
        }
        round.has_backlog |= query.after.is_some();
        for scan in scans {
            let is_done = query.after.is_none() && scan.search.options.watch_until < Some(now);
            let is_due =
                scan.search.live.is_some_and(|(_, reported)| now.since(reported) >= CHECKPOINT);
            let is_early = scan.search.awaits_history(now) && !scan.is_full();
            if is_done || !is_early && (is_due || scan.has_results()) {
                round.reports.push((tenant.clone(), scan.take_report(is_done)));
            }
        }
        Ok(())
    }
}
