//! The task that delivers the change feed while this node leads.
//!
//! Each sink has a thread, so a dead receiver delays nothing else. Progress is committed beside the sending:
//! a new leader repeats what was sent after the last checkpoint.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::sleep;
use wardmesh_analysis::exposures::Catalogues;
use wardmesh_common::id::TenantId;
use wardmesh_connectors::sinks::transport::Sender;
use wardmesh_connectors::sinks::worker::Worker;
use wardmesh_connectors::sinks::{Environment, exposures, health};
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::sinks::{Checkpoint, Progress, Sink};
use wardmesh_raft::consensus::{Consensus, Consistency};

use crate::replica::Replica;

/// The time between checkpoints.
const PERIOD: Duration = Duration::from_millis(200);

/// The least pause between two exposure assessments.
const ASSESSMENT_PAUSE: Duration = Duration::from_secs(3);

/// Assessments take at most one part in this many of a core.
const ASSESSMENT_SHARE: u32 = 100;

pub(crate) struct Dispatcher {
    pub(crate) replica: Arc<Replica>,
    pub(crate) consensus: Arc<Consensus>,
    pub(crate) environment: Environment,
}

/// A sink's thread, which ends when this is dropped.
struct Running {
    progress: Arc<Mutex<Progress>>,
    thread: std::thread::JoinHandle<()>,
    _stop: mpsc::Sender<()>,
}

impl Dispatcher {
    /// Works until `stop` turns true.
    pub(crate) async fn run(self, mut stop: watch::Receiver<bool>) {
        tokio::select! {
            _ = stop.wait_for(|stop| *stop) => {}
            () = self.keep_leading() => {}
        }
    }

    async fn keep_leading(&self) {
        loop {
            let has_feed = self.replica.state().last_change() > 0;
            // A new leader may not have applied the latest checkpoints, or the removal of a sink.
            if let Some(term) = self.consensus.leading().filter(|_| has_feed)
                && self.consensus.read_index(Consistency::Leader).await.is_ok()
            {
                let deposed = async {
                    while self.consensus.leading() == Some(term) {
                        sleep(PERIOD).await;
                    }
                };
                tokio::select! {
                    () = deposed => {}
                    () = self.deliver() => {}
                    () = self.announce_exposures() => {}
                }
            }
            sleep(PERIOD).await;
        }
    }

    async fn deliver(&self) {
        let mut running = BTreeMap::new();
        loop {
            let sinks = self.reconcile(&mut running);
            if !sinks.is_empty() {
                self.commit(decision(
                    TenantId::default_tenant(),
                    Intent::CheckpointSinks(Checkpoint { sinks }),
                ))
                .await;
            }
            for tenant in self.tenants() {
                let alerts = health::review(&self.replica.state(), &tenant);
                if !(alerts.raise.is_empty() && alerts.clear.is_empty()) {
                    self.commit(decision(tenant, Intent::Alerts(alerts))).await;
                }
            }
            sleep(PERIOD).await;
        }
    }

    /// Starts and stops threads to match the sinks. Returns the progress that is not committed yet.
    fn reconcile(&self, running: &mut BTreeMap<u64, Running>) -> Vec<(u64, Progress)> {
        let (mut before, mut news) = (std::mem::take(running), Vec::new());
        for sink in Sink::all(&self.replica.state()) {
            let known = before.remove(&sink.generation).filter(|one| !one.thread.is_finished());
            match known.map_or_else(|| self.start(sink), Ok) {
                Ok(one) => {
                    let progress = one.progress.lock().clone();
                    news.extend((progress != sink.progress).then_some((sink.generation, progress)));
                    running.insert(sink.generation, one);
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
        let mut sender =
            Sender::new(self.environment.clone(), sink.tenant.clone(), sink.settings.clone());
        let progress = Arc::new(Mutex::new(sink.progress.clone()));
        let (replica, shared, name) =
            (Arc::clone(&self.replica), Arc::clone(&progress), sink.settings.name.clone());
        let (stop, stopped) = mpsc::channel();
        let thread = std::thread::Builder::new().name("sink".to_owned()).spawn(move || {
            let mut pause = Duration::ZERO;
            while stopped.recv_timeout(pause) == Err(RecvTimeoutError::Timeout) {
                pause = worker.step(|| replica.state(), |batch| sender.send(batch));
                let before = std::mem::replace(&mut *shared.lock(), worker.progress.clone());
                if let (None, Some((_, cause))) = (before.failure, &worker.progress.failure) {
                    tracing::warn!(sink = name, cause, "delivery failed; retrying");
                }
            }
        })?;
        Ok(Running { progress, thread, _stop: stop })
    }

    async fn announce_exposures(&self) {
        let catalogues = Arc::new(Catalogues::default());
        loop {
            let mut took = Duration::ZERO;
            let published = self.replica.state().published_print();
            for tenant in self.tenants() {
                let (replica, catalogues, whose) =
                    (Arc::clone(&self.replica), Arc::clone(&catalogues), tenant.clone());
                let assessment = spawn_blocking(move || {
                    let catalogue = catalogues.current(replica.state(), replica.library(), &whose);
                    let began = Instant::now();
                    (
                        exposures::differences(|| replica.state(), &catalogue, &whose),
                        began.elapsed(),
                    )
                });
                // A panic has been logged, and the next round tries again.
                let (deltas, elapsed) = assessment.await.unwrap_or_default();
                took += elapsed;
                for delta in deltas {
                    self.commit(decision(tenant.clone(), Intent::AnnounceExposures(delta))).await;
                }
            }
            let due = Instant::now() + took * ASSESSMENT_SHARE;
            sleep(ASSESSMENT_PAUSE).await;
            while Instant::now() < due && self.replica.state().published_print() == published {
                sleep(ASSESSMENT_PAUSE).await;
            }
        }
    }

    fn tenants(&self) -> Vec<TenantId> {
        self.replica.state().audited_tenants().cloned().collect()
    }

    /// Each round derives its commands from the state, so a failed one needs no retry here.
    async fn commit(&self, action: Action) {
        if let Err(cause) = self.consensus.propose(action).await {
            tracing::debug!(%cause, "the state of delivery was not committed");
        }
    }
}

fn decision(tenant: TenantId, intent: Intent) -> Action {
    Action::Decide(Decision { tenant, by: String::new(), reason: String::new(), intent })
}
