//! The leader tasks that ship events to ClickHouse and maintain its tables. Every node measures the
//! shipping lag.
//!
//! Shipping reads the log and the archive as a query does, so ingest never waits for it. A span,
//! which is a range of shipped log entries, is committed after ClickHouse has its rows. A new
//! leader therefore repeats at most the insert that was in progress. `verify.rs` recounts spans.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Result;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::sleep;
use wardmesh_common::id::{ClusterId, TenantId};
use wardmesh_connectors::clickhouse::lag::{self, Lag};
use wardmesh_connectors::clickhouse::{self, History, coverage};
use wardmesh_domain::state::effects::AppliedBatch;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::shipped::Span;
use wardmesh_query::system::metrics::Metrics;
use wardmesh_raft::consensus::{Consensus, Consistency};
use wardmesh_store::StoreError;

use super::LeaderTask;
use crate::replica::Replica;

mod verify;

/// The pause once shipping has caught up. It keeps inserts few, because each creates a part that
/// ClickHouse has to merge. Also the interval between lag measurements.
const PERIOD: Duration = Duration::from_secs(1);

const RETRY_MAX: Duration = Duration::from_secs(8);

/// An insert takes no further log entry once its rows reach this size, about 100,000 events.
const INSERT_BYTES: usize = 32 << 20;

/// The time between two rounds of retention and verification.
const UPKEEP_PERIOD: Duration = Duration::from_secs(10);

#[derive(Clone)]
pub(crate) struct Shipper {
    pub(crate) replica: Arc<Replica>,
    pub(crate) consensus: Arc<Consensus>,
    pub(crate) history: Arc<History>,
    pub(crate) metrics: Arc<Metrics>,
    pub(crate) archive_bytes: u64,
    pub(crate) failure: Arc<Failure>,
}

/// The start time and the latest error of the current series of failures.
type Failure = Mutex<Option<(Instant, String)>>;

/// Inserts the events that ClickHouse lacks.
pub(super) struct Ship {
    shipper: Shipper,
    is_migrated: bool,
    pause: Duration,
}

impl Ship {
    pub(super) const fn new(shipper: Shipper) -> Self {
        Self { shipper, is_migrated: false, pause: PERIOD }
    }
}

impl LeaderTask for Ship {
    const FIRST_PAUSE: Duration = PERIOD;

    async fn step(&mut self) -> Duration {
        let Self { shipper, is_migrated, pause } = self;
        let step = if shipper.leads().await { shipper.step(is_migrated).await } else { Ok(PERIOD) };
        let mut failure = shipper.failure.lock();
        match step {
            Ok(next) => (*pause, *failure) = (next, None),
            Err(cause) => {
                (*is_migrated, *pause) = (false, (*pause * 2).clamp(PERIOD, RETRY_MAX));
                shipper.metrics.history.failures.inc();
                if failure.is_none() {
                    tracing::warn!(%cause, "cannot ship events to ClickHouse; retrying");
                }
                failure.get_or_insert_with(|| (Instant::now(), String::new())).1 =
                    cause.to_string();
            }
        }
        *pause
    }
}

impl Drop for Ship {
    fn drop(&mut self) {
        *self.shipper.failure.lock() = None;
    }
}

/// Applies the retention period and recounts shipped spans.
pub(super) struct Maintain {
    shipper: Shipper,
    verified: verify::Cursors,
    /// Failed rounds in a row.
    failures: u32,
}

impl Maintain {
    pub(super) fn new(shipper: Shipper) -> Self {
        Self { shipper, verified: verify::Cursors::default(), failures: 0 }
    }
}

impl LeaderTask for Maintain {
    const FIRST_PAUSE: Duration = UPKEEP_PERIOD;

    async fn step(&mut self) -> Duration {
        let Self { shipper, verified, failures } = self;
        if shipper.leads().await && shipper.replica.state().shipped_from(0).next().is_some() {
            let results = [shipper.expire().await, shipper.verify(verified).await];
            let failure = results.into_iter().find_map(Result::err);
            *failures = if failure.is_some() { failures.saturating_add(1) } else { 0 };
            // Raise the finding only after three failures in a row, and not while shipping fails
            // too, which has its own finding. A success resolves it at once.
            let is_due = failure.is_none() || *failures >= 3 && shipper.failure.lock().is_none();
            let alerts = lag::review_upkeep(
                &shipper.replica.state(),
                failure.as_ref().map(ToString::to_string),
            )
            .filter(|_| is_due);
            if let Some(alerts) = alerts
                && let Err(cause) = shipper.commit(Intent::Alerts(alerts)).await
            {
                tracing::debug!(%cause, "the finding about upkeep was not committed");
            }
            if let Some(cause) = failure {
                shipper.metrics.history.failures.inc();
                tracing::warn!(%cause, "cannot maintain the ClickHouse tables; retrying");
            }
        }
        UPKEEP_PERIOD
    }
}

impl Shipper {
    /// Measures the lag until `stop` turns true.
    pub(crate) async fn measure(self, stop: watch::Receiver<bool>) {
        super::until_stopped(stop, self.keep_measuring()).await;
    }

    /// Whether this node leads an initialised cluster and has caught up with the log. A new leader
    /// must apply its predecessor's spans before it ships.
    async fn leads(&self) -> bool {
        self.consensus.leading().is_some()
            && self.consensus.read_index(Consistency::Leader).await.is_ok()
            && self.replica.state().cluster().is_some()
    }

    /// Ships at most one span, and returns the pause before the next. Migrates the tables first
    /// unless `is_migrated`. Fails below apply version 2.
    async fn step(&self, is_migrated: &mut bool) -> Result<Duration> {
        anyhow::ensure!(
            self.replica.state().apply_version() >= 2,
            "history needs apply version 2: run 'wardmesh cluster upgrade'"
        );
        if !std::mem::replace(is_migrated, true) {
            self.blocking(|this| Ok(this.history.migrate()?)).await?;
        }
        let Some(entries) = self.unshipped() else { return Ok(PERIOD) };
        let (cluster, last) = (self.replica.state().cluster().unwrap_or_default(), *entries.end());
        let span = self.blocking(move |this| this.ship(cluster, entries)).await?;
        // Committing a span adds a log entry itself. To avoid an endless loop, a span without
        // events is committed only once its first entry is archived.
        if span.events > 0 || Some(span.first) <= self.replica.store().archived_through() {
            self.commit(Intent::RecordShipped(span)).await?;
            self.metrics.history.shipped.inc_by(span.events);
        }
        Ok(if span.last < last { Duration::ZERO } else { PERIOD })
    }

    /// The oldest range of log entries that this node has and no committed span covers. An even
    /// older range can appear later, when this node fetches archive files from its peers.
    fn unshipped(&self) -> Option<RangeInclusive<u64>> {
        let store = self.replica.store();
        let (available, gaps) = (store.available(), store.archive().gaps());
        let state = self.replica.state();
        let spans = state.shipped_from(*available.start()).map(|span| span.first..=span.last);
        let taken = spans.chain(gaps.into_iter().map(|gap| gap.entries)).collect();
        coverage::first_free(available, taken)
    }

    /// Inserts the events of as many leading `entries` as fit in one insert and one span, and
    /// returns that span.
    fn ship(&self, cluster: ClusterId, entries: RangeInclusive<u64>) -> Result<Span> {
        let (store, log, now) =
            (self.replica.store(), self.consensus.log(), self.replica.state().at());
        let first = *entries.start();
        let mut span =
            Span { first, last: first, cluster, received: (now, now), ..Span::default() };
        let mut rows = Vec::new();
        for index in entries {
            let batches = store.rows(index)?;
            let entry = span_of(index, &batches);
            if rows.len() >= INSERT_BYTES || !span.has_room_for(&entry) {
                break;
            }
            store.each_batch(index, &batches, &log, &*self.replica, |batch, events| {
                let state = self.replica.state();
                for one in events.iter_mut() {
                    state.hide_private(&batch.tenant, &one.site, &mut one.event);
                }
                drop(state);
                clickhouse::encode(cluster, batch, events, &mut rows);
            })?;
            span = span.joined(entry);
        }
        // Entries that left the archive meanwhile were read as empty, and must not count as
        // shipped.
        anyhow::ensure!(
            store.history_from() <= first,
            "events left the archive before they were shipped"
        );
        if !rows.is_empty() {
            self.history.insert(&rows)?;
        }
        Ok(span)
    }

    /// Applies the retention period. Marks spans as expired before it drops their rows, so that no
    /// reader expects dropped rows.
    async fn expire(&self) -> Result<()> {
        self.blocking(|this| Ok(this.history.migrate()?)).await?;
        let Some(limit) = self.history.retained_from(self.replica.state().times().earlier()) else {
            return Ok(());
        };
        let newest = self
            .replica
            .state()
            .shipped_from(0)
            .filter(|span| span.events > 0 && !span.is_expired)
            .take_while(|span| span.received.1 < limit)
            .last();
        if let Some(span) = newest {
            self.commit(Intent::ExpireShipped(span.last)).await?;
        }
        self.blocking(move |this| Ok(this.history.drop_before(limit)?)).await
    }

    async fn keep_measuring(&self) {
        loop {
            sleep(PERIOD).await;
            let Ok(mut lag) = self.blocking(Self::lag).await else { continue };
            lag.failure =
                self.failure.lock().clone().map(|(since, error)| (since.elapsed(), error));
            self.metrics.history.lag.set(lag.age.as_secs_f64());
            self.metrics.history.unshipped.set(lag.share);
            let alerts = {
                let state = self.replica.state();
                lag.review(&state).filter(|_| state.apply_version() >= 2)
            };
            if let Some(alerts) = alerts
                && self.leads().await
                && let Err(cause) = self.commit(Intent::Alerts(alerts)).await
            {
                tracing::debug!(%cause, "the finding about history was not committed");
            }
        }
    }

    fn lag(&self) -> Result<Lag> {
        let store = self.replica.store();
        let oldest = self.unshipped().map(|entries| store.first_arrival(*entries.start()));
        Ok(oldest.transpose()?.flatten().map_or_else(Lag::default, |(index, received)| Lag {
            share: lag::share(&store.archive().files(), index, self.archive_bytes),
            age: self.replica.state().at().since(received),
            failure: None,
        }))
    }

    async fn commit(&self, intent: Intent) -> Result<()> {
        self.consensus.propose(intent.into_action(TenantId::default_tenant())).await?;
        Ok(())
    }

    /// Runs `work` on a blocking thread. Damage to the archive or the log stops the node, as it
    /// does in a query, so that another node takes over.
    async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Self) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let this = self.clone();
        tokio::task::spawn_blocking(move || work(&this)).await?.inspect_err(|cause| {
            if cause.downcast_ref().is_some_and(StoreError::is_damage) {
                self.consensus.stop(cause.to_string());
            }
        })
    }
}

fn span_of(index: u64, batches: &[AppliedBatch]) -> Span {
    let empty = Span { first: index, last: index, ..Span::default() };
    let spans = batches.iter().map(|batch| Span {
        events: batch.events.into(),
        observed: (batch.observed_min, batch.observed_max),
        received: (batch.received_at, batch.received_at),
        ..empty
    });
    spans.fold(empty, Span::joined)
}
