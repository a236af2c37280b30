//! The task that matches new events against watched indicators while this node leads.
//!
//! It follows the archive, so ingest does no extra work. Cursors are committed with the hits, and a new leader resumes there.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::watch;
use tokio::task::spawn_blocking;
use wardmesh_analysis::hunts::{Scan, end_of};
use wardmesh_common::id::TenantId;
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::hunts::{Search, SearchReport};
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_raft::consensus::Consensus;
use wardmesh_store::{EVENTS_PER_PAGE_MAX, EventQuery, StoreError, StoredEvent};

use crate::replica::Replica;

/// The pause between rounds without a backlog, and the longest that a round reads for one tenant.
const PERIOD: Duration = Duration::from_secs(1);

/// How often a cursor is committed without hits.
const CHECKPOINT: Duration = Duration::from_secs(60);

type Scans = BTreeMap<TenantId, Vec<Scan>>;

#[derive(Clone)]
pub(crate) struct Watcher {
    pub(crate) replica: Arc<Replica>,
    pub(crate) consensus: Arc<Consensus>,
}

#[derive(Default)]
struct Round {
    reports: Vec<(TenantId, SearchReport)>,
    has_backlog: bool,
}

impl Watcher {
    /// Works until `stop` turns true.
    pub(crate) async fn run(self, mut stop: watch::Receiver<bool>) {
        let work = async {
            loop {
                if let Err(cause) = self.lead().await {
                    tracing::warn!(%cause, "matching watched indicators failed; resuming at the committed cursor");
                }
                tokio::time::sleep(PERIOD).await;
            }
        };
        tokio::select! {
            _ = stop.wait_for(|stop| *stop) => {}
            () = work => {}
        }
    }

    async fn lead(&self) -> anyhow::Result<()> {
        let mut scans = Scans::new();
        while self.consensus.leading().is_some()
            && Search::all(&self.replica.state()).any(|one| one.live.is_some())
        {
            let this = self.clone();
            let (round, kept) = spawn_blocking(move || this.round(scans)).await??;
            scans = kept;
            for (tenant, report) in round.reports {
                let (by, reason, intent) =
                    (String::new(), String::new(), Intent::ReportSearch(report));
                let (receipt, _) = self
                    .consensus
                    .propose(Action::Decide(Decision { tenant, by, reason, intent }))
                    .await?;
                if receipt != Receipt::Accepted {
                    // Another leader has moved the cursor.
                    return Ok(());
                }
            }
            if !round.has_backlog {
                tokio::time::sleep(PERIOD).await;
            }
        }
        Ok(())
    }

    fn round(&self, scans: Scans) -> Result<(Round, Scans), StoreError> {
        let (mut round, mut scans) = (Round::default(), self.refresh(scans));
        for (tenant, scans) in &mut scans {
            self.catch_up(tenant, scans, &mut round)?;
        }
        Ok((round, scans))
    }

    /// A scan for each current watch. Only new lists are compiled.
    fn refresh(&self, scans: Scans) -> Scans {
        let mut known: BTreeMap<_, _> =
            scans.into_values().flatten().map(|scan| (scan.search.id, scan)).collect();
        let watches: Vec<_> =
            Search::all(&self.replica.state()).filter(|one| one.live.is_some()).cloned().collect();
        let mut scans = Scans::new();
        for search in watches {
            let of_tenant = scans.entry(search.tenant.clone()).or_default();
            if let Some(mut scan) = known.remove(&search.id) {
                scan.search = search;
                of_tenant.push(scan);
            } else {
                let list = self.replica.state().indicators_of(&search).into_owned();
                of_tenant.extend(Scan::of_watch(search, &list));
            }
        }
        scans
    }

    /// Reads a tenant's new events once for all its watches.
    fn catch_up(
        &self,
        tenant: &TenantId,
        scans: &mut [Scan],
        round: &mut Round,
    ) -> Result<(), StoreError> {
        let (started, log) = (Instant::now(), self.consensus.log());
        let (applied, now) = {
            let state = self.replica.state();
            (state.applied(), state.at())
        };
        let peer = |one: &StoredEvent| {
            self.replica.state().holder_of(
                tenant,
                &one.site,
                one.event.peer?.ip?,
                one.event.observed_at,
            )
        };
        let mut query = EventQuery::all(tenant.clone(), EVENTS_PER_PAGE_MAX);
        query.after = scans.iter().map(Scan::position).min();
        while query.after.is_some()
            && started.elapsed() < PERIOD
            && !scans.iter().any(Scan::is_full)
        {
            let page = self.replica.store().events(&query, &log, &*self.replica)?;
            let last = page.events.last().map(|last| last.reference).unwrap_or_default();
            Scan::read(scans, &page, (page.next.unwrap_or(last.max(end_of(applied))), now), peer);
            query.after = page.next;
        }
        round.has_backlog |= query.after.is_some();
        for scan in scans {
            let is_done = query.after.is_none() && scan.search.options.watch_until < Some(now);
            let is_due =
                scan.search.live.is_some_and(|(_, reported)| now.since(reported) >= CHECKPOINT);
            if is_done || is_due || scan.has_results() {
                round.reports.push((tenant.clone(), scan.take_report(is_done)));
            }
        }
        Ok(())
    }
}
