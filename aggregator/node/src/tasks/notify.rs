//! The leader tasks that deliver the change feed to sinks, and add new and ended exposures to it.
//!
//! Each sink has its own thread, so a dead receiver delays no other sink. Progress is committed
//! asynchronously, so a new leader resends everything after the last checkpoint.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::task::spawn_blocking;
use wardmesh_api::NodeApi;
use wardmesh_common::id::TenantId;
use wardmesh_connectors::sinks::transport::Sender;
use wardmesh_connectors::sinks::worker::Worker;
use wardmesh_connectors::sinks::{Environment, exposures, health};
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::detection::sinks::{Checkpoint, Progress, Sink};
use wardmesh_domain::state::intents::Intent;
use wardmesh_raft::consensus::Consistency;

use super::periodic::Pace;
use super::{LeaderTask, Node};

/// The pause between delivery rounds, each of which commits any new progress of the sinks.
const PERIOD: Duration = Duration::from_millis(200);

/// The time between checks of a sink's secret files.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// The least pause between two exposure assessments.
const ASSESSMENT_PAUSE: Duration = Duration::from_secs(3);

/// Limits assessments to a hundredth of a core, unless the advisory data has changed.
const ASSESSMENTS: Pace = Pace { idle_factor: 100, min: Duration::ZERO, max: Duration::MAX };

/// The access to the change feed that [`Deliver`] and [`AnnounceExposures`] each hold.
struct Feed {
    node: Node,
    is_ready: bool,
}

pub(super) struct Deliver {
    feed: Feed,
    environment: Environment,
    exposures: exposures::Current,
    running: BTreeMap<u64, Running>,
}

pub(super) struct AnnounceExposures {
    feed: Feed,
    api: NodeApi,
    current: exposures::Current,
    /// When the next assessment is due, and the hash of the advisory data that the last one used.
    next: Option<(Instant, u64)>,
    /// The hash of the published advisory data at the previous step, used to detect a running
    /// import.
    published: u64,
}

/// A sink's thread. Once this is dropped, the thread finishes its current delivery and ends.
struct Running {
    progress: Arc<Mutex<Progress>>,
    thread: std::thread::JoinHandle<()>,
    _stop: mpsc::Sender<()>,
}

impl LeaderTask for Deliver {
    async fn step(&mut self) -> Duration {
        if !self.feed.is_ready().await {
            return PERIOD;
        }
        let sinks = self.reconcile();
        if !sinks.is_empty() {
            let checkpoint = Intent::CheckpointSinks(Checkpoint { sinks });
            self.feed.commit(TenantId::default_tenant(), checkpoint).await;
        }
        for tenant in self.feed.tenants() {
            let alerts = health::review(&self.feed.node.replica.state(), &tenant);
            if !(alerts.raise.is_empty() && alerts.clear.is_empty()) {
                self.feed.commit(tenant, Intent::Alerts(alerts)).await;
            }
        }
        PERIOD
    }
}

impl Deliver {
    pub(super) const fn new(
        node: Node,
        environment: Environment,
        exposures: exposures::Current,
    ) -> Self {
        Self {
            feed: Feed { node, is_ready: false },
            environment,
            exposures,
            running: BTreeMap::new(),
        }
    }

    /// Starts and stops threads to match the sinks. Returns the progress that is not committed yet.
    fn reconcile(&mut self) -> Vec<(u64, Progress)> {
        let (mut before, mut news) = (std::mem::take(&mut self.running), Vec::new());
        for sink in Sink::all(&self.feed.node.replica.state()) {
            let known = before.remove(&sink.generation).filter(|one| !one.thread.is_finished());
            match known.map_or_else(|| self.start(sink), Ok) {
                Ok(one) => {
                    let progress = one.progress.lock().clone();
                    news.extend((progress != sink.progress).then_some((sink.generation, progress)));
                    self.running.insert(sink.generation, one);
                }
                Err(cause) => {
                    tracing::error!(%cause, sink = sink.settings.name, "cannot start a thread")
                }
            }
        }
        news
    }

    fn start(&self, sink: &Sink) -> std::io::Result<Running> {
        let mut worker = Worker::new(sink, self.environment.link_url.clone());
        worker.exposures = self.exposures.clone();
        let mut sender =
            Sender::new(self.environment.clone(), sink.tenant.clone(), sink.settings.clone());
        let progress = Arc::new(Mutex::new(sink.progress.clone()));
        let (replica, shared, name) = (
            Arc::clone(&self.feed.node.replica),
            Arc::clone(&progress),
            sink.settings.name.clone(),
        );
        let (stop, stopped) = mpsc::channel();
        let thread = std::thread::Builder::new().name("sink".to_owned()).spawn(move || {
            let (mut pause, mut check_at) = (Duration::ZERO, Instant::now());
            while stopped.recv_timeout(pause) == Err(RecvTimeoutError::Timeout) {
                if Instant::now() >= check_at {
                    worker.set_checked(sender.check());
                    check_at = Instant::now() + CHECK_INTERVAL;
                }
                pause = worker.step(|| replica.state(), |batch| sender.send(batch));
                let before = std::mem::replace(&mut *shared.lock(), worker.progress.clone());
                if let (None, Some((_, cause))) = (before.failure, &worker.progress.failure) {
                    tracing::warn!(sink = name, cause, "delivery failed; retrying");
                }
            }
        })?;
        Ok(Running { progress, thread, _stop: stop })
    }
}

impl AnnounceExposures {
    pub(super) fn new(node: Node, api: NodeApi, current: exposures::Current) -> Self {
        Self { feed: Feed { node, is_ready: false }, api, current, next: None, published: 0 }
    }
}

impl LeaderTask for AnnounceExposures {
    async fn step(&mut self) -> Duration {
        if !self.feed.is_ready().await {
            return PERIOD;
        }
        let replica = &self.feed.node.replica;
        let published = replica.state().matching_print();
        // Changed advisory data is assessed before it is due, but only once it has stayed the same
        // for a step, so that an import does not cause an assessment per file.
        let is_importing = std::mem::replace(&mut self.published, published) != published;
        let can_wait =
            |(due, assessed)| Instant::now() < due && (assessed == published || is_importing);
        if self.next.is_some_and(can_wait) {
            return ASSESSMENT_PAUSE;
        }
        let mut took = Duration::ZERO;
        for tenant in self.feed.tenants() {
            // If the catalogue cannot be built, skip the tenant until the next assessment.
            let Ok(catalogue) = self.api.catalogue(tenant.clone()).await else { continue };
            let (replica, whose, current) =
                (Arc::clone(replica), tenant.clone(), self.current.clone());
            let assessment = spawn_blocking(move || {
                let began = Instant::now();
                (
                    exposures::differences(replica.pins(), &catalogue, &whose, &current),
                    began.elapsed(),
                )
            });
            // After a panic, nothing is announced for the tenant until the next assessment.
            let (deltas, elapsed) = assessment.await.unwrap_or_default();
            took += elapsed;
            for delta in deltas {
                self.feed.commit(tenant.clone(), Intent::AnnounceExposures(delta)).await;
            }
        }
        self.next = Some((Instant::now() + ASSESSMENTS.after(took), published));
        ASSESSMENT_PAUSE
    }
}

impl Feed {
    /// Whether the feed holds a change, and this leader has caught up with the log. It must know
    /// its predecessor's checkpoints and sink removals before it delivers.
    async fn is_ready(&mut self) -> bool {
        if !self.is_ready && self.node.replica.state().last_change() > 0 {
            self.is_ready = self.node.consensus.read_index(Consistency::Leader).await.is_ok();
        }
        self.is_ready
    }

    fn tenants(&self) -> Vec<TenantId> {
        self.node.replica.state().audited_tenants().cloned().collect()
    }

    /// Proposes `intent` without retrying, because a later round derives it from the state again.
    async fn commit(&self, tenant: TenantId, intent: Intent) {
        if let Err(cause) = self.node.consensus.propose(intent.into_action(tenant)).await {
            tracing::debug!(%cause, "the state of delivery was not committed");
        }
    }
}
