//! The node's implementation of [`Backend`], through which the API reaches consensus, the state and
//! the store.
//!
//! `NodeBackend` mostly forwards calls and converts errors. It also computes the readiness checks
//! and updates the gauges for `/metrics`. An event query that finds the archive or the log damaged
//! stops the node. `bootstrap.rs` initialises a cluster, and `members.rs` changes its membership.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::future::BoxFuture;
use wardmesh_common::id::TenantId;
use wardmesh_common::link::receive_buffer_errors;
use wardmesh_common::space::{Level, Space};
use wardmesh_common::tls::keeper::Keeper;
use wardmesh_common::tls::key::Fingerprint;
use wardmesh_connectors::clickhouse::History;
use wardmesh_connectors::sinks::Environment;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::{Feature, State};
use wardmesh_inventory::device_journal::DeviceJournal;
use wardmesh_inventory::profiling::Library;
use wardmesh_model::envelope::Consistency;
use wardmesh_query::access::oidc::Oidc;
use wardmesh_query::access::{AdminToken, SignInSettings};
use wardmesh_query::backend::machine::Machine;
use wardmesh_query::backend::{
    Answered, Backend, Backup, ChangeFailure, Check, ClusterStatus, EventsError, Founded,
    Freshness, InitError, InitRequest, Member, MemberChange, MemberChanged, MemberStatus,
    ProposeError, ReadError, Reading,
};
use wardmesh_query::system::metrics::Metrics;
use wardmesh_raft::clock::OFF_MAX;
use wardmesh_raft::consensus::{self, Consensus, Status};
use wardmesh_raft::proposer::Unavailable;
use wardmesh_store::rollups::Rollups;
use wardmesh_store::{EventPage, EventQuery, EventRef, Store, StoreError, StoredEvent};

use crate::replica::Replica;

mod bootstrap;
mod members;

use bootstrap::{Founding, Running};

/// The API's access to this node's consensus, state and store.
pub(crate) struct NodeBackend {
    replica: Arc<Replica>,
    consensus: Arc<Consensus>,
    metrics: Arc<Metrics>,
    space: Arc<Space>,
    /// Whether any readiness check so far has found this node caught up with the commit index.
    caught_up: AtomicBool,
    is_clock_settled: AtomicBool,
    founding: Founding,
    history: Option<Arc<History>>,
    keeper: Arc<Keeper>,
    sign_in: SignInSettings,
    oidc: Option<Oidc>,
    delivery: Environment,
    captures: Option<std::path::PathBuf>,
    machine: Option<Arc<dyn Machine>>,
}

impl NodeBackend {
    /// Creates the backend of a running node.
    #[must_use]
    pub(crate) fn new(
        replica: Arc<Replica>,
        consensus: Arc<Consensus>,
        metrics: Arc<Metrics>,
        space: Arc<Space>,
        keeper: Arc<Keeper>,
    ) -> Self {
        let (caught_up, founding) = (AtomicBool::new(false), Founding::default());
        Self {
            replica,
            consensus,
            metrics,
            space,
            caught_up,
            is_clock_settled: AtomicBool::new(false),
            founding,
            history: None,
            keeper,
            sign_in: SignInSettings::default(),
            oidc: None,
            delivery: Environment::default(),
            captures: None,
            machine: None,
        }
    }

    pub(crate) fn with_history(self, history: Option<Arc<History>>) -> Self {
        Self { history, ..self }
    }

    pub(crate) fn under_serve(
        self,
        captures: Option<std::path::PathBuf>,
        machine: Option<Arc<dyn Machine>>,
    ) -> Self {
        Self { captures, machine, ..self }
    }

    pub(crate) fn delivering(self, delivery: Environment) -> Self {
        Self { delivery, ..self }
    }

    /// Sets the OIDC provider whose tokens the node accepts.
    #[must_use]
    pub(crate) fn trusting(self, oidc: Option<Oidc>) -> Self {
        Self { oidc, ..self }
    }

    pub(crate) fn with_sign_in(self, sign_in: SignInSettings) -> Self {
        Self { sign_in, ..self }
    }

    /// Sets the configured admin token, which authorises a remote caller to initialise the cluster.
    #[must_use]
    pub(crate) fn founded_by(self, token: Option<AdminToken>) -> Self {
        Self { founding: Founding::by(token), ..self }
    }

    /// The readiness check for free disk space. It fails once the volume's reserve is in use, or
    /// its inodes have run out.
    fn disk(&self) -> Check {
        let (level, free) = (self.space.level(), self.space.room().free);
        let detail = match level {
            Level::Ample => String::new(),
            level => {
                let (folder, level) = (self.space.folder().display(), level.as_str());
                format!("{folder} has {free} bytes left ({level}): free space or enlarge it")
            }
        };
        Check { name: "disk", ok: level >= Level::Low, detail }
    }
}

impl NodeBackend {
    /// Runs a read of the store on a blocking thread, because it waits for the disk.
    async fn scan<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Store, &Replica) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, EventsError> {
        let replica = Arc::clone(&self.replica);
        let scan = move || read(replica.store(), &replica);
        let unavailable = |reason: String| EventsError::Unavailable { reason };
        let scanned = tokio::task::spawn_blocking(scan).await;
        let read = scanned.map_err(|cause| unavailable(cause.to_string()))?;
        read.map_err(|cause| {
            // Stop the node if its data is damaged, so that it does not keep serving that data.
            if cause.is_damage() {
                self.consensus.stop(cause.to_string());
            }
            unavailable(cause.to_string())
        })
    }
}

impl Backend for NodeBackend {
    fn ready_to_read(&self, wanted: Consistency) -> BoxFuture<'_, Result<Freshness, ReadError>> {
        Box::pin(async move {
            let wanted = match wanted {
                Consistency::Local => consensus::Consistency::Local,
                Consistency::Leader => consensus::Consistency::Leader,
                Consistency::Linearizable => consensus::Consistency::Linearizable,
            };
            let read = self.consensus.read_index(wanted).await;
            let status = self.consensus.status();
            let last_contact = status.last_leader_contact;
            match read {
                Ok(_) => Ok(Freshness { leader: status.leader.map(|(id, _)| id), last_contact }),
                Err(consensus::ReadError::Behind { .. }) => Err(ReadError::TimedOut),
                Err(_) => Err(ReadError::NoLeader { last_contact }),
            }
        })
    }

    fn clock_settled(&self) -> BoxFuture<'_, ()> {
        const POLLS: u32 = 100;
        Box::pin(async move {
            let must_step = || {
                let state = self.replica.state();
                let wall = wardmesh_common::clock::now();
                let may_go_back = state.has(Feature::Calendar) && wall >= state.times().floor;
                state.cluster().is_some()
                    && (wall.since(state.at()) > OFF_MAX
                        || may_go_back && state.at().since(wall) > OFF_MAX)
            };
            for _ in 0..POLLS {
                if self.is_clock_settled.load(Ordering::Relaxed) || !must_step() {
                    break;
                }
                tokio::time::sleep(std::time::Duration::from_millis(50)).await;
            }
            // Once the cluster has a leader, later calls do not wait: a remaining difference
            // between the wall clock and the cluster's time is taken to be this node's clock error.
            let has_leader = self.consensus.status().leader.is_some();
            let is_settled = has_leader && self.replica.state().cluster().is_some();
            self.is_clock_settled.fetch_or(is_settled, Ordering::Relaxed);
        })
    }

    fn unsettled_clock(&self) -> Option<wardmesh_common::time::Timestamp> {
        (!self.is_clock_settled.load(Ordering::Relaxed)).then(wardmesh_common::clock::now)
    }

    fn clock_offset(&self) -> Option<i64> {
        self.consensus.status().leader?;
        // Before apply version 5, a restored state's time can be ahead of the commands' timestamps.
        // Compare the wall clock with both, and report its offset from the later one.
        let applied = wardmesh_common::clock::now().offset_from(self.replica.state().at());
        Some(self.consensus.clock_offset().min(applied))
    }

    fn dates_refused_at(&self) -> Option<wardmesh_common::time::Timestamp> {
        let nanos = self.metrics.dates_refused_at.load(Ordering::Relaxed);
        (nanos > 0).then(|| wardmesh_common::time::Timestamp::from_nanos(nanos))
    }

    fn is_disk_full(&self) -> bool {
        self.space.level() < wardmesh_common::space::Level::Ample
    }

    fn state(&self) -> Reading<'_> {
        Box::new(self.replica.state())
    }

    fn pinned(&self) -> Arc<State> {
        self.replica.pinned()
    }

    fn rebuilding(&self, value: &'static str) {
        self.metrics.rebuilt(value);
    }

    fn record_query_cache(&self, bytes: usize) {
        self.metrics.set_query_cache(bytes);
    }

    fn library(&self) -> Arc<Library> {
        Arc::clone(self.replica.library())
    }

    fn device_journal(&self) -> Option<&DeviceJournal> {
        Some(self.replica.device_journal())
    }

    fn rollups(&self) -> Option<&Rollups> {
        self.replica.store().rollups().map(Arc::as_ref)
    }

    fn store(&self) -> Option<&Store> {
        Some(self.replica.store())
    }

    fn history(&self) -> Option<&History> {
        self.history.as_deref()
    }

    fn events(&self, query: EventQuery) -> BoxFuture<'_, Result<EventPage, EventsError>> {
        let log = self.consensus.log();
        Box::pin(self.scan(move |store, replica| store.events(&query, &log, replica)))
    }

    fn event(
        &self,
        tenant: TenantId,
        at: EventRef,
    ) -> BoxFuture<'_, Result<Option<StoredEvent>, EventsError>> {
        let log = self.consensus.log();
        Box::pin(self.scan(move |store, replica| store.event(&tenant, at, &log, replica)))
    }

    fn propose(&self, action: Action) -> BoxFuture<'_, Result<(Receipt, u64), ProposeError>> {
        Box::pin(async move { self.consensus.propose(action).await.map_err(propose_error) })
    }

    fn status(&self) -> ClusterStatus {
        let Status { node_id, leader, term, committed, applied, voters, members, .. } =
            self.consensus.status();
        let members = members.into_iter().map(|(id, of)| member(id, of, voters.contains(&id)));
        let leader = leader.map(|(id, _)| id);
        ClusterStatus { node_id, leader, term, committed, applied, members: members.collect() }
    }

    fn members(&self) -> BoxFuture<'_, Vec<MemberStatus>> {
        Box::pin(async move {
            let leader = self.consensus.status().leader.map(|(id, _)| id);
            let members = self.consensus.members().await;
            let view = |asked: consensus::MemberStatus| {
                let said = asked.status.ok();
                MemberStatus {
                    leads: leader == Some(asked.node_id),
                    matched: said.as_ref().map(|status| status.applied),
                    last_contact: said.as_ref().map(|_| Duration::ZERO),
                    clock_offset: said.as_ref().map(|_| asked.clock_offset),
                    version: said.map(|status| status.version),
                    member: member(asked.node_id, asked.member, asked.voter),
                }
            };
            members.into_iter().map(view).collect()
        })
    }

    fn certifies(&self) -> Option<Fingerprint> {
        Some(self.keeper.authority()?.fingerprint())
    }

    fn sign_in(&self) -> SignInSettings {
        self.sign_in.clone()
    }

    fn oidc(&self) -> Option<&Oidc> {
        self.oidc.as_ref()
    }

    fn founder(&self) -> Option<[u8; 32]> {
        self.founding.founder()
    }

    fn initialise(&self, request: InitRequest) -> BoxFuture<'_, Result<Founded, InitError>> {
        Box::pin(async move {
            let node = Running { consensus: &self.consensus, replica: &self.replica };
            self.founding.ask(&node, &request).await
        })
    }

    fn change_members(
        &self,
        change: MemberChange,
    ) -> BoxFuture<'_, Result<MemberChanged, ChangeFailure>> {
        Box::pin(members::change(&self.consensus, change))
    }

    fn snapshot(&self) -> BoxFuture<'_, Result<u64, ProposeError>> {
        Box::pin(async move {
            self.consensus.snapshot_and_purge().await.map_err(propose_error)?;
            Ok(self.consensus.status().snapshot)
        })
    }

    fn backup(&self, index: u64) -> BoxFuture<'_, Result<Backup, ProposeError>> {
        let newest = move || {
            let newest = self.consensus.newest_snapshot()?;
            let reached = newest.meta.last_log_id.map_or(0, |last| last.index);
            let (length, file) = (newest.snapshot.length(), newest.snapshot);
            let file = Arc::new(move |buffer: &mut [u8], offset| file.read_at(buffer, offset));
            (reached >= index).then_some(Backup { index: reached, length, file })
        };
        Box::pin(async move {
            if let Some(backup) = newest() {
                return Ok(backup);
            }
            self.consensus.snapshot_and_purge().await.map_err(propose_error)?;
            newest().ok_or(ProposeError::TimedOut)
        })
    }

    fn machine(&self) -> Option<Arc<dyn Machine>> {
        self.machine.clone()
    }

    fn capture_folder(&self) -> Option<&std::path::Path> {
        self.captures.as_deref()
    }

    fn delivery(&self) -> Environment {
        self.delivery.clone()
    }

    fn render_metrics(&self) -> String {
        let (status, counts) = (self.consensus.status(), self.consensus.counts());
        let gauges = &self.metrics.raft;
        let leader = status.leader.as_ref().map(|(id, _)| *id);
        gauges.has_leader.set(i64::from(leader.is_some()));
        gauges.is_leader.set(i64::from(leader == Some(status.node_id)));
        gauges.term.set(status.term);
        gauges.commit_index.set(status.committed);
        gauges.applied_index.set(status.applied);
        gauges.queued_bytes.set(counts.queued_bytes as u64);
        gauges.volume.set(&self.space.room());
        gauges.udp_errors.set(receive_buffer_errors().unwrap_or_default());
        gauges.store_bytes.set(self.replica.store().archive().bytes());
        let state = self.replica.pinned();
        self.metrics.set_apply_version(state.apply_version());
        gauges.devices.set(state.device_count() as u64);
        let (untaken, open) = state.open_findings();
        gauges.findings_open.set(open);
        self.metrics.findings(&untaken);
        gauges.refused.set(state.devices_refused() + state.findings_refused());
        drop(state);
        self.metrics.render()
    }

    fn answered(&self, answer: &Answered<'_>) {
        let Answered { route, method, status, elapsed, .. } = *answer;
        self.metrics.requested(route, method, status, elapsed);
    }

    fn readiness(&self) -> Vec<Check> {
        let status = self.consensus.status();
        let founded = self.replica.state().cluster().is_some();
        let leader = status.leader.is_some();
        let detail = match (founded, leader) {
            (false, _) => {
                "no cluster yet: create one with 'wardmesh cluster init', or join one by running \
                 'wardmesh cluster add' or 'wardmesh cluster replace' on an existing member"
            }
            (true, false) => "no known leader",
            (true, true) => "",
        };
        // `caught_up` is never cleared, so that a node that briefly falls behind stays ready.
        let behind = status.committed.saturating_sub(status.applied);
        if leader && status.committed > 0 && behind == 0 {
            self.caught_up.store(true, Ordering::Release);
        }
        let fault = self.consensus.fault();
        let caught_up = self.caught_up.load(Ordering::Acquire);
        let lag = if caught_up { String::new() } else { format!("{behind} entries to apply") };
        vec![
            Check { name: "cluster", ok: founded, detail: detail.to_owned() },
            Check { name: "raft", ok: leader, detail: detail.to_owned() },
            Check { name: "volume", ok: fault.is_none(), detail: fault.unwrap_or_default() },
            Check { name: "caught-up", ok: caught_up, detail: lag },
            self.disk(),
        ]
    }
}

fn member(id: u64, member: wardmesh_raft::types::Member, voter: bool) -> Member {
    let wardmesh_raft::types::Member { name, raft_address, ingest_address, http_address } = member;
    Member { id, name, raft_address, ingest_address, http_address, voter }
}

fn propose_error(cause: Unavailable) -> ProposeError {
    match cause {
        Unavailable::Overloaded { retry_after } => ProposeError::Overloaded { retry_after },
        Unavailable::DiskFull { why, retry_after } => ProposeError::DiskFull { why, retry_after },
        Unavailable::NoLeader { .. } | Unavailable::Stopped(_) => ProposeError::NoLeader,
        Unavailable::TooLong { .. } => ProposeError::TooLong(cause.to_string()),
        Unavailable::Unknown(_) => ProposeError::TimedOut,
    }
}
