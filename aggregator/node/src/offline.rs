//! Runs the state machine and the API in memory, without Raft or listening ports. The caller
//! supplies the time.
//!
//! [`Offline`] applies the same commands as a cluster, and runs the leader's analyses on request.
//! It keeps no event archive, and writes rollup files only if it was created by
//! [`Offline::on_disk`]. `backend.rs` connects it to the API, `networks.rs` configures site
//! networks, and `unlisted.rs` suggests missing ones.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Mutex, RwLock};
use wardmesh_api::http::LocalApi;
use wardmesh_common::id::{ClusterId, SensorId, SiteId, TenantId};
use wardmesh_common::map::HashKey;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::frame::{Frame, Schema, Seal, seal};
use wardmesh_common::wire::{Lane, v1};
use wardmesh_detection::behaviours::Monitor;
use wardmesh_domain::state::command::{Action, Command, DefineSite, Enrol, OpenEpoch, Submission};
use wardmesh_domain::state::detection::deviations::LATENESS;
use wardmesh_domain::state::detection::settings::LearningPeriod;
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::receipt::{BatchReceipt, Receipt};
use wardmesh_domain::state::resources::connectors::Connector;
use wardmesh_domain::state::{State, Stored};
use wardmesh_inventory::cmms::join;
use wardmesh_inventory::identity;
use wardmesh_inventory::networks::survey::Survey;
use wardmesh_inventory::profiling::Profiler;
use wardmesh_store::rollups::{Retention, Rollups};
use wardmesh_vulnerabilities::exposures::Catalogue;

use crate::tasks::check_policies::PolicyMonitor;

mod backend;
mod networks;
mod unlisted;

/// An offline cluster never meets another, so its ID need not be unique.
const CLUSTER: ClusterId = ClusterId([9; 16]);

/// The epoch of every offline sensor. One is enough, because these sensors never restart.
const EPOCH: u64 = 1;

/// How many times `Offline::sweep` runs the periodic rules over all devices. Some rules, such as
/// the comparison of peer groups, need the results of earlier passes.
const SWEEPS: usize = 3;

/// The most rounds of merging and splitting in one call of `Offline::sweep`. Several may be needed,
/// because some merges become possible only after an earlier round's splits.
const REGROUPINGS_MAX: usize = 5;

/// The state machine's smallest step: one tick sweeps at least this many devices, unless fewer
/// remain.
const DEVICES_PER_TICK: usize = 1_000;

/// A single-node cluster in memory.
pub struct Offline {
    machine: Arc<Machine>,
    now: Timestamp,
    sensors: BTreeMap<SiteId, SensorId>,
    /// The last sequence number and chain hash of each lane.
    tails: BTreeMap<(SensorId, Lane), (u64, u64)>,
    clues: unlisted::Clues,
    monitor: Monitor,
    survey: Survey,
}

/// The state, the device classifier and the traffic rollups, shared with the API.
#[derive(Default)]
struct Machine {
    state: RwLock<State>,
    profiler: Mutex<Profiler>,
    rollups: Rollups,
}

impl Machine {
    /// Applies the next command, from [`Offline`] or the API. Returns its receipt and log index.
    fn apply(&self, at: Timestamp, action: Action) -> (Receipt, u64) {
        let mut state = self.state.write();
        let index = state.applied() + 1;
        let apply =
            |state: &mut State| self.profiler.lock().apply(state, &Command::new(at, action));
        (self.rollups.record(&mut state, apply).receipt, index)
    }
}

impl Offline {
    /// Bootstraps an empty cluster at the newest apply version.
    #[must_use]
    pub fn new(key: HashKey, now: Timestamp) -> Self {
        Self::bootstrap(Arc::default(), key, now)
    }

    /// Like [`new`](Self::new), but keeps the traffic rollups in `folder`, which must be empty.
    /// This allows more history than fits in memory.
    ///
    /// # Errors
    /// The folder cannot be written.
    pub fn on_disk(key: HashKey, now: Timestamp, folder: &Path) -> std::io::Result<Self> {
        let machine = Machine { rollups: Rollups::open(folder, None)?, ..Machine::default() };
        Ok(Self::bootstrap(Arc::new(machine), key, now))
    }

    fn bootstrap(machine: Arc<Machine>, key: HashKey, now: Timestamp) -> Self {
        let ((sensors, tails, clues, survey), monitor) = (Default::default(), Monitor::live());
        let mut cluster = Self { machine, now, sensors, tails, clues, monitor, survey };
        cluster.apply(Action::Found { cluster: CLUSTER, key, admin_token: [0; 32] });
        cluster
    }

    /// An independent copy, so that tests can share the work of preparing a cluster. `None` if the
    /// cluster was created by [`Self::on_disk`].
    #[cfg(feature = "testkit")]
    #[must_use]
    pub fn copy(&self) -> Option<Self> {
        let machine = Machine {
            state: self.state().clone().into(),
            profiler: self.machine.profiler.lock().copy().into(),
            rollups: self.machine.rollups.copy()?,
        };
        Some(Self {
            machine: Arc::new(machine),
            now: self.now,
            sensors: self.sensors.clone(),
            tails: self.tails.clone(),
            clues: self.clues.clone(),
            monitor: self.monitor.clone(),
            survey: self.survey.clone(),
        })
    }

    /// Moves the clock forward to `now`. An earlier time is ignored.
    pub fn advance(&mut self, now: Timestamp) {
        self.now = self.now.max(now);
    }

    /// Applies a command at the current time.
    pub fn apply(&mut self, action: Action) -> Receipt {
        self.machine.apply(self.now, action).0
    }

    fn decide(&mut self, intent: Intent) -> Receipt {
        let (tenant, by, reason) = (TenantId::default_tenant(), "host".to_owned(), String::new());
        self.apply(Action::Decide(Decision { tenant, by, reason, intent }))
    }

    /// Returns the site's first sensor. If the site has none, defines the site and enrols one.
    ///
    /// # Errors
    /// The limit on sites or sensors is reached.
    pub fn sensor(&mut self, site: &SiteId) -> anyhow::Result<SensorId> {
        self.sensors.get(site).copied().map_or_else(|| self.add_sensor(site), Ok)
    }

    /// Enrols a further sensor at a site, which is defined if it is new.
    ///
    /// # Errors
    /// The limit on sites or sensors is reached.
    pub fn add_sensor(&mut self, site: &SiteId) -> anyhow::Result<SensorId> {
        let tenant = TenantId::default_tenant();
        let number = self.state().sensors(&tenant).count() as u128 + 1;
        let sensor = SensorId(number.to_be_bytes());
        let is_new = !self.sensors.contains_key(site);
        let name = if is_new { site.to_string() } else { format!("{site}-{number}") };
        let define = DefineSite { tenant: tenant.clone(), site: site.clone(), title: name.clone() };
        let enrol = Enrol { sensor, tenant: tenant.clone(), site: site.clone(), name };
        let open = OpenEpoch {
            sensor,
            tenant,
            epoch: EPOCH,
            held: Vec::new(),
            lane: Lane::Bulk,
            tails: Vec::new(),
            remote: String::new(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
        };
        let define = is_new.then_some(Action::DefineSite(define));
        for action in define.into_iter().chain([Action::Enrol(enrol), Action::OpenEpoch(open)]) {
            if let Receipt::Refused(reason) = self.apply(action) {
                anyhow::bail!("cannot add site '{site}': {reason}");
            }
        }
        self.sensors.entry(site.clone()).or_insert(sensor);
        Ok(sensor)
    }

    /// Applies an encoded batch of `events` events as the next one of a sensor's lane.
    ///
    /// # Errors
    /// The batch is malformed or belongs to another sensor, or the rollups cannot be written.
    pub fn ingest(
        &mut self,
        sensor: SensorId,
        lane: Lane,
        batch: &[u8],
        events: u32,
    ) -> anyhow::Result<()> {
        let (last, previous_chain) = self.tails.get(&(sensor, lane)).copied().unwrap_or_default();
        let (schema, seq, sealed_at) = (Schema::Batch, last + 1, self.now);
        let header = Seal { schema, lane, events, epoch: EPOCH, seq, sealed_at, previous_chain };
        let frame = seal(&header, batch, false);
        let chain = Frame::open(&frame)?.header.chain;
        let submission = Submission { sensor, clock_offset: 0, frame };
        let receipt = self.apply(Action::Ingest(vec![submission]));
        let applied = receipt == Receipt::Ingested(vec![BatchReceipt::Applied]);
        anyhow::ensure!(applied, "batch {seq} of sensor {sensor} was rejected: {receipt:?}");
        self.tails.insert((sensor, lane), (seq, chain));
        while self
            .machine
            .rollups
            .maintain(self.now, Retention { age: Duration::MAX, bytes: u64::MAX })?
        {}
        self.clues.collect(&self.machine.state.read(), sensor, v1::open(batch, events)?);
        Ok(())
    }

    /// Finds the homes of networks, merges and splits devices, links CMMS entries, runs the periodic rules over every device,
    /// and then calls [`Self::check_behaviours`], whose error is only logged.
    ///
    /// The clock jumps before each sweep. The state machine treats a jump as its own downtime, so it
    /// reports no sensor as silent.
    pub fn settle(&mut self) {
        self.sweep();
        if let Err(cause) = self.check_behaviours() {
            tracing::error!(%cause, "the behaviour rules failed");
        }
    }

    /// Finds the homes of networks in the traffic since the last call, as a running leader does.
    ///
    /// # Errors
    /// The traffic rollups cannot be read, or the limit of homes is reached.
    pub fn learn_homes(&mut self) -> anyhow::Result<()> {
        loop {
            let machine = &self.machine;
            for action in self.survey.round(&machine.rollups, || machine.state.read())? {
                if let Receipt::Refused(reason) = self.apply(action) {
                    anyhow::bail!("{reason}");
                }
            }
            if !self.survey.has_backlog() {
                return Ok(());
            }
        }
    }

    fn sweep(&mut self) {
        if let Err(cause) = self.learn_homes() {
            tracing::error!(%cause, "the homes of networks were not learned");
        }
        for _ in 0..REGROUPINGS_MAX {
            let regrouped = identity::actions(&self.state());
            if regrouped.is_empty() {
                break;
            }
            for action in regrouped {
                self.apply(action);
            }
        }
        for action in join::actions(|| self.state()) {
            self.apply(action);
        }
        let ticks = self.state().device_rows().div_ceil(DEVICES_PER_TICK).max(1);
        for _ in 0..SWEEPS {
            self.now = self.now.plus(LATENESS);
            for _ in 0..ticks {
                self.apply(Action::Tick);
            }
        }
    }

    /// Evaluates the traffic with the behaviour rules from scratch. It covers their whole window of
    /// five weeks, whereas a new leader catches up on only the last day.
    ///
    /// # Errors
    /// The traffic rollups cannot be read.
    pub fn check_behaviours(&mut self) -> std::io::Result<()> {
        let mut monitor = Monitor::of_history();
        self.evaluate(&mut monitor)?;
        // Evaluate again, because an act that the first pass reported is no precedent.
        self.evaluate(&mut monitor)
    }

    /// Evaluates the traffic since the last call with the behaviour rules, as a running leader
    /// does. The first call covers the last day.
    ///
    /// # Errors
    /// The traffic rollups cannot be read.
    pub fn follow_behaviours(&mut self) -> std::io::Result<()> {
        let mut monitor = std::mem::replace(&mut self.monitor, Monitor::live());
        self.evaluate(&mut monitor)?;
        self.monitor = monitor;
        Ok(())
    }

    /// Flushes and compacts the rollup files of a cluster that was created by [`Self::on_disk`].
    pub fn flush_rollups(&self) -> std::io::Result<()> {
        self.machine.rollups.flush()?;
        while self
            .machine
            .rollups
            .maintain(self.now, Retention { age: Duration::MAX, bytes: u64::MAX })?
        {}
        while self.machine.rollups.erase_removed(|| self.machine.state.read())? {}
        Ok(())
    }

    fn evaluate(&mut self, monitor: &mut Monitor) -> std::io::Result<()> {
        loop {
            let evaluation = monitor.round(&self.machine.rollups, || self.state())?;
            evaluation.actions.into_iter().for_each(|action| _ = self.apply(action));
            if !evaluation.has_backlog {
                return Ok(());
            }
        }
    }

    /// Ends the learning period: all traffic so far becomes the baseline, regardless of its
    /// timestamps and duration.
    pub fn end_learning(&mut self) {
        self.sweep();
        let period = LearningPeriod { site: None, seconds: Some(0) };
        self.decide(Intent::SetLearningPeriod(period));
    }

    /// Checks traffic against the segmentation policies, and device groups' tokens for expiry, as a
    /// cluster's leader does periodically.
    ///
    /// # Errors
    /// The traffic rollups cannot be read.
    pub fn check_policies(&mut self) -> std::io::Result<()> {
        let library = Arc::clone(&self.machine.profiler.lock().library);
        let catalogue = |tenant: &TenantId| {
            let state = self.state();
            let knowledge = library.compile(tenant, state.packs(tenant)).knowledge.clone();
            Ok(Arc::new(Catalogue::prepared(&state.published(), tenant, knowledge)))
        };
        let actions =
            PolicyMonitor::default().round(|| self.state(), &self.machine.rollups, catalogue)?;
        let tokens = crate::tasks::watch_groups::review(&self.state());
        for action in actions.into_iter().chain(tokens) {
            self.apply(action);
        }
        Ok(())
    }

    /// The current state. Writes through the API block while it is held.
    #[must_use]
    pub fn state(&self) -> impl Deref<Target = State> + '_ {
        self.machine.state.read()
    }

    /// The HTTP API over this state. It requires no token and has no event archive.
    ///
    /// # Panics
    /// Outside a Tokio runtime.
    #[must_use]
    pub fn api(&self) -> LocalApi {
        LocalApi::new(Arc::clone(&self.machine) as _)
    }

    /// Runs every connector's sync once.
    pub async fn sync_connectors(&self) {
        let connectors: Vec<_> = Connector::all(&self.state()).cloned().collect();
        for connector in connectors {
            wardmesh_api::NodeApi::new(Arc::clone(&self.machine) as _)
                .sync_connector(connector)
                .await;
        }
    }

    /// Runs one round of the leader's `follow_up` task: updates work items, sends reminders, and
    /// delivers saved views.
    pub async fn follow_up(&self) {
        wardmesh_api::NodeApi::new(Arc::clone(&self.machine) as _).follow_up().await;
    }
}
