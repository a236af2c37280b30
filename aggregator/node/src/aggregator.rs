//! Starts and stops a node. [`Aggregator`] binds the ports, opens the store, starts consensus and
//! spawns the background tasks. At shutdown it transfers leadership before it closes the sensors'
//! connections.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::Context;
use futures::future::BoxFuture;
use quinn::{Endpoint, VarInt};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use wardmesh_api::tls::TlsFiles;
use wardmesh_api::{NodeApi, http, startup};
use wardmesh_common::encryption::Encryption;
use wardmesh_common::id::NodeId;
use wardmesh_common::space::Space;
use wardmesh_connectors::clickhouse::History;
use wardmesh_connectors::sinks::Environment;
use wardmesh_query::access::SignInSettings;
use wardmesh_query::system::metrics::Metrics;
use wardmesh_raft::consensus::{Compaction, Consensus, Settings, Timing};
use wardmesh_raft::snapshot::Snapshots;
use wardmesh_raft::types::Member;
use wardmesh_store::Store;
use wardmesh_store::audit::AuditFiles;
use wardmesh_store::rollups::{DAY, Retention, Rollups};

use crate::backend::NodeBackend;
use crate::config::{Config, DeliveryConfig, HttpConfig};
use crate::ingest::enrolment::Registrar;
use crate::ingest::{Ingest, Live};
use crate::replica::Replica;
use crate::tasks::renew_certificates::Identities;
use crate::tasks::ship_history::Shipper;
use crate::tasks::{Leader, Node, archive, backfill, compare_digests, until_stopped};
use crate::{backup, listener};

/// How long shutdown waits for sensors' connections to close, so that the sensors are notified.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(500);

/// A running node.
pub struct Aggregator {
    consensus: Arc<Consensus>,
    replica: Arc<Replica>,
    api: NodeApi,
    ingest: Endpoint,
    tasks: Vec<JoinHandle<()>>,
    stop: watch::Sender<bool>,
    housekeeping: Arc<AtomicBool>,
    keeper: Option<std::thread::JoinHandle<()>>,
}

/// What `wardmesh serve` adds to its node.
#[derive(Default)]
pub struct Served {
    /// The folder for uploaded captures.
    pub captures: Option<std::path::PathBuf>,
    /// Lets the console change settings of the machine that it runs on.
    pub machine: Option<Arc<dyn wardmesh_query::backend::machine::Machine>>,
}

impl Aggregator {
    /// Starts a node. Waits for free disk space if there is too little. Returns once the node's
    /// ports are bound, except the TCP port for sensors, which a background task binds.
    ///
    /// # Errors
    /// If a file, an identity or a port cannot be used. The message names it.
    // Boxed, so that only this crate compiles the future. Each calling crate would compile an
    // `async fn` again.
    #[inline(never)]
    pub fn start(config: Config, served: Served) -> BoxFuture<'static, anyhow::Result<Self>> {
        Box::pin(Self::open(config, served))
    }

    async fn open(config: Config, served: Served) -> anyhow::Result<Self> {
        crate::allocator::limit_pages_per_thread();
        let history = config.history.clickhouse.clone().map(History::new).transpose();
        let history =
            history.map_err(anyhow::Error::msg).context("history.clickhouse")?.map(Arc::new);
        let identities = Identities::open(&config)?;
        // Bind these ports first, so that a node that cannot listen on them never opens its store
        // or its log. Consensus binds the Raft port later.
        let ingest_endpoint = listener::bind(config.ingest.listen, &identities.ingest)?;
        let api = bind(config.http.listen, "http.listen").await?;
        let probes = bind(config.metrics.listen, "metrics.listen").await?;
        let space = Arc::new(Space::new(config.node.data.clone(), config.disk.into()));
        let tls = config.http.tls.as_ref().map(TlsFiles::load).transpose();
        let tls = tls.map_err(anyhow::Error::msg).context("http.tls")?.map(Arc::new);
        let (api, probes) = startup::for_room(&space, (api, tls.clone()), probes).await?;
        let member = member(&config, &api)?;
        let sign_in = config.http.sign_in().map_err(invalid)?;
        let environment = environment(&config, &sign_in, &member);
        let take_up =
            if served.machine.is_some() { backup::take_up_machine } else { backup::take_up };
        let store = open_store(&config, take_up, (identities.node, member.clone()), &space).await?;
        let metrics = Arc::new(Metrics::new());
        metrics.raft.volume.set_encryption(Encryption::of(&config.node.data));
        let replica = Arc::new(Replica::new(Arc::clone(&store)).measured(Arc::clone(&metrics)));
        let settings =
            settings(&config, &identities, member, (Arc::clone(&store), Arc::clone(&space)));
        let own_replica = Arc::clone(&replica);
        let machine = Arc::clone(&replica);
        let consensus = Consensus::start(settings, machine).await.context("consensus")?;
        consensus.serve_history(Arc::clone(&replica) as _);
        let backend = NodeBackend::new(
            Arc::clone(&replica),
            Arc::clone(&consensus),
            Arc::clone(&metrics),
            Arc::clone(&space),
            Arc::clone(&identities.ingest),
        );
        let backend = backend
            .under_serve(served.captures, served.machine)
            .delivering(environment.clone())
            .with_history(history.clone());
        let shared =
            NodeApi::new(Arc::new(with_authentication(backend, &config.http, sign_in, &metrics)?));
        let (stop, stopping) = watch::channel(false);
        let ingest = Ingest {
            consensus: Arc::clone(&consensus),
            registry: Arc::clone(&replica) as _,
            metrics: Arc::clone(&metrics),
            cluster: identities.cluster.clone(),
            live: Live::default(),
        };
        let registrar = Registrar::new(ingest, Arc::clone(&identities.ingest));
        let (node, served) = (identities.node, (ingest_endpoint.clone(), Arc::clone(&consensus)));
        let serve = |listener, tls, router| {
            let mut stopping = stopping.clone();
            tokio::spawn(http::serve(listener, tls, router, async move {
                // An error means that the node dropped the sender, which is a reason to stop too.
                let _ = stopping.wait_for(|stop| *stop).await;
            }))
        };
        let backfill = backfill::Backfill {
            replica: Arc::clone(&replica),
            consensus: Arc::clone(&consensus),
            archive_bytes: config.retention.archive_bytes,
            space: Arc::clone(&space),
        };
        let shipper = history.map(|history| Shipper {
            replica: Arc::clone(&replica),
            consensus: Arc::clone(&consensus),
            history,
            metrics: Arc::clone(&metrics),
            archive_bytes: config.retention.archive_bytes,
            failure: Arc::default(),
        });
        let leader = Leader {
            node: Node { replica: Arc::clone(&replica), consensus: Arc::clone(&consensus) },
            api: shared.clone(),
            environment,
            shipper: shipper.clone(),
        };
        let (api_routes, probe_routes) = shared.routers();
        let upkeep = shared.clone();
        let secrets =
            crate::tasks::check_secrets::run(leader.node.clone(), leader.environment.clone());
        let audit = backfill::AuditKeeper {
            replica: Arc::clone(&replica),
            consensus: Arc::clone(&consensus),
            retention: DAY * config.retention.audit_days.get().into(),
        };
        let mut tasks = vec![
            tokio::spawn(until_stopped(stopping.clone(), audit.run())),
            tokio::spawn(until_stopped(stopping.clone(), secrets)),
            tokio::spawn(leader.run(stopping.clone())),
            tokio::spawn(until_stopped(
                stopping.clone(),
                async move { upkeep.keep_current().await },
            )),
            tokio::spawn(backfill.run(stopping.clone())),
            tokio::spawn(compare_digests::monitor(
                Arc::clone(&replica),
                Arc::clone(&consensus),
                Arc::clone(&metrics),
                stopping.clone(),
            )),
            tokio::spawn(identities.keep(served, Arc::clone(&metrics), stopping.clone())),
            tokio::spawn(listener::accept(ingest_endpoint.clone(), registrar.into(), metrics)),
            serve(api, tls, api_routes),
            serve(probes.end().await?, None, probe_routes),
        ];
        tasks.extend(shipper.map(|shipper| tokio::spawn(shipper.measure(stopping.clone()))));
        if let Some(rollups) = store.rollups().cloned() {
            let retention = Retention {
                age: DAY * config.rollups.days.into(),
                bytes: config.rollups.max_bytes,
            };
            let (replica, consensus) = (Arc::clone(&replica), Arc::clone(&consensus));
            let keeper = backfill::RollupKeeper { replica, consensus, rollups, retention };
            tasks.push(tokio::spawn(keeper.run(stopping.clone())));
        }
        let housekeeping = Arc::new(AtomicBool::new(false));
        let stop_keeping = Arc::clone(&housekeeping);
        let keeper = keep_house(&replica, &consensus, &config, (space, stop_keeping))?;
        tracing::info!(
            node,
            ingest = %config.ingest.listen,
            raft = %config.raft.listen,
            http = %config.http.listen,
            "started"
        );
        let keeper = Some(keeper);
        Ok(Self {
            consensus,
            replica: own_replica,
            api: shared,
            ingest: ingest_endpoint,
            tasks,
            stop,
            housekeeping,
            keeper,
        })
    }

    /// The node's API for callers in this process.
    ///
    /// # Panics
    /// Outside a Tokio runtime.
    #[must_use]
    pub fn api(&self) -> http::LocalApi {
        self.api.local()
    }

    /// The node's replica of the state, for `wardmesh serve`.
    pub fn replica(&self) -> Arc<Replica> {
        Arc::clone(&self.replica)
    }

    /// Whether the node's data directory has been admitted to a cluster.
    #[must_use]
    pub fn is_admitted(&self) -> bool {
        self.consensus.cluster().is_some()
    }

    /// Waits until the node hits a fatal error or is removed from the cluster, and returns the
    /// reason.
    pub async fn failed(&self) -> String {
        self.consensus.stopped().await
    }

    /// After [`Self::failed`], gives a removed node up to `DRAIN_WITHIN` to finish its requests in
    /// progress, such as the one that removed it.
    pub(crate) async fn drain_if_removed(self) {
        if self.consensus.is_removed() {
            self.stop.send_replace(true);
            let _ = tokio::time::timeout(http::DRAIN_WITHIN, futures::future::join_all(self.tasks))
                .await;
        }
    }

    /// Transfers leadership if this node leads, closes the sensors' connections and stops
    /// consensus. Then waits for API requests and background tasks to finish.
    pub async fn shutdown(mut self) {
        // Keep sensors connected during the transfer: their batches are delayed less by waiting on
        // this node for the new leader than by reconnecting to another node.
        self.consensus.yield_leadership().await;
        self.ingest.close(VarInt::from_u32(0), b"draining");
        self.consensus.shutdown().await;
        // Sending fails if every task has ended already.
        let _ = self.stop.send(true);
        let _ = tokio::time::timeout(CLOSE_TIMEOUT, self.ingest.wait_idle()).await;
        for task in self.tasks {
            // A task's panic is already logged, and must not prevent the shutdown.
            let _ = task.await;
        }
        self.housekeeping.store(true, Ordering::Release);
        if let Some(keeper) = self.keeper.take() {
            let _ = tokio::task::spawn_blocking(move || keeper.join()).await;
        }
    }
}

/// Adds the authentication settings from the node's configuration: the admin token, OIDC and
/// sign-in.
fn with_authentication(
    backend: NodeBackend,
    http: &HttpConfig,
    sign_in: SignInSettings,
    metrics: &Metrics,
) -> anyhow::Result<NodeBackend> {
    if sign_in.trusts_loopback(|| false) {
        metrics.trusts_loopback();
        tracing::warn!(
            "http.trust_loopback is on: requests from this host, including those through a local \
             reverse proxy, are administrators without a token; set http.trust_loopback = false"
        );
    }
    let (oidc, token) = (http.provider().map_err(invalid)?, http.token().map_err(invalid)?);
    Ok(backend.founded_by(token).trusting(oidc).with_sign_in(sign_in))
}

fn invalid((key, fault): (String, String)) -> anyhow::Error {
    anyhow::Error::msg(fault).context(key)
}

async fn bind(address: std::net::SocketAddr, key: &str) -> anyhow::Result<TcpListener> {
    TcpListener::bind(address)
        .await
        .with_context(|| format!("{key} {address}; is another process using the port?"))
}

async fn open_store(
    config: &Config,
    take_up: fn(&std::path::Path, (NodeId, Member)) -> std::io::Result<()>,
    node: (NodeId, Member),
    space: &Arc<Space>,
) -> anyhow::Result<Arc<Store>> {
    let (data, space) = (config.node.data.clone(), Arc::clone(space));
    let rollups = config.rollups;
    let open = move || {
        take_up(&data, node).context("a restored backup")?;
        let snapshots = Snapshots::open(&data.join("raft/snapshots"))?;
        let applied = snapshots.current().and_then(|snapshot| snapshot.meta.last_log_id);
        let next = applied.map_or(0, |last| last.index + 1);
        let store = Store::open(&data.join("store"), next)?;
        if rollups.days > 0 {
            let folder = data.join(Rollups::FOLDER);
            let opened = Rollups::open(&folder, Some(Arc::clone(&space)));
            store.keep_rollups(Arc::new(opened.with_context(|| folder.display().to_string())?));
        }
        store.keep_audit(
            AuditFiles::open(&data.join(AuditFiles::FOLDER)).context(AuditFiles::FOLDER)?,
        );
        store.watch(space);
        Ok(Arc::new(store))
    };
    tokio::task::spawn_blocking(open).await?
}

/// This node's name and advertised addresses.
fn member(config: &Config, api: &TcpListener) -> anyhow::Result<Member> {
    let http_address = match config.http.advertise.as_str() {
        "" => api.local_addr()?.to_string(),
        advertise => advertise.to_owned(),
    };
    Ok(Member {
        name: config.node.name.clone(),
        raft_address: config.raft.advertise.clone(),
        ingest_address: config.ingest.advertise.clone(),
        http_address,
    })
}

fn environment(config: &Config, sign_in: &SignInSettings, member: &Member) -> Environment {
    let delivery = config.delivery.clone();
    let scheme = if config.http.tls.is_some() { "https" } else { "http" };
    let link_url = delivery
        .link_url
        .or_else(|| sign_in.public_url.clone())
        .unwrap_or_else(|| format!("{scheme}://{}", member.http_address));
    let host = member.http_address.rsplit_once(':').map_or("", |(host, _)| host);
    Environment {
        node: config.node.name.clone(),
        host: host.trim_matches(['[', ']']).to_owned(),
        networks: delivery.allowed_networks,
        secret_hosts: delivery.secret_hosts,
        link_url: link_url.trim_end_matches('/').to_owned(),
        secrets: delivery.secrets.or_else(|| Some(config.node.data.join(DeliveryConfig::SECRETS))),
    }
}

fn settings(
    config: &Config,
    identities: &Identities,
    member: Member,
    (store, space): (Arc<Store>, Arc<Space>),
) -> Settings {
    let unarchived = Arc::clone(&store);
    Settings {
        node_id: identities.node,
        member,
        data: config.node.data.clone(),
        raft_listen: config.raft.listen,
        identity: identities.raft.identity(),
        timing: Timing::of(Duration::from_millis(config.raft.election_timeout_ms)),
        lease_reads: config.raft.lease_reads,
        compaction: Compaction {
            laggard_bytes: config.retention.laggard_bytes,
            ..Compaction::every(config.retention.snapshot_entries)
        },
        archived_through: Arc::new(move || store.archived_through().unwrap_or(0)),
        unarchived_bytes: Arc::new(move || unarchived.unarchived_bytes()),
        space,
    }
}

fn keep_house(
    replica: &Arc<Replica>,
    consensus: &Arc<Consensus>,
    config: &Config,
    (space, stop): (Arc<Space>, Arc<AtomicBool>),
) -> anyhow::Result<std::thread::JoinHandle<()>> {
    let (replica, consensus) = (Arc::clone(replica), Arc::clone(consensus));
    let keeping = archive::Keeping {
        archive_bytes: config.retention.archive_bytes,
        unarchived_entries: config.retention.snapshot_entries,
    };
    std::thread::Builder::new()
        .name("housekeeping".to_owned())
        .spawn(move || archive::run(&replica, &consensus, keeping, (&space, &stop)))
        .context("the housekeeping thread")
}
