//! Starts consensus: checks the volume, opens the log, snapshots and endpoint, then starts openraft
//! and the background tasks.

use std::io;
use std::io::Read;
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use openraft::ConfigError;
use openraft::storage::RaftLogStorage;
use wardmesh_common::id::NodeId;
use wardmesh_common::offload;
use wardmesh_common::time::Timestamp;
use wardmesh_common::tls::{NotAPrincipal, Principal, TlsError};
use wardmesh_domain::state::command::Command;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::storage::digest::Digest;

use super::disk_space::end_and_remember;
use super::node::Node;
use super::settings::Settings;
use super::volume::{self, VolumeError};
use super::{Consensus, disk_space, upkeep, watch};
use crate::admission::Standing;
use crate::codec::Malformed;
use crate::log_store::LogStore;
use crate::network::{Network, Peers};
use crate::proposer::gate::StampClock;
use crate::proposer::{self, Queue};
use crate::server::{self, BindError};
use crate::snapshot::Snapshots;
use crate::state_machine::{Frozen, Machine, StateMachine};
use crate::types::{Raft, TypeConfig};

/// Why consensus does not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The certificate is not a node certificate, or is another node's.
    #[error("the certificate does not fit node {configured}: {why}")]
    Certificate {
        /// The configured node id.
        configured: NodeId,
        /// A description of the mismatch.
        why: String,
    },
    /// The volume belongs to another node, or its `node-id` file cannot be read, parsed or written.
    #[error(transparent)]
    Volume(#[from] VolumeError),
    /// This node was removed from its cluster. The message tells the operator what to do.
    #[error("{0}")]
    Removed(String),
    /// The volume has lost its log, its `cluster-id` file or a snapshot that the log depends on.
    /// The message tells the operator what to do.
    #[error("{0}")]
    Lost(String),
    /// The Raft endpoint cannot be opened.
    #[error(transparent)]
    Bind(#[from] BindError),
    /// The TLS identity cannot be used.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// The log, the snapshots or the marker files cannot be opened.
    #[error("the {what} cannot be opened: {cause}")]
    Storage {
        /// The part that failed: `log`, `snapshots` or `marks`.
        what: &'static str,
        /// The I/O error.
        cause: io::Error,
    },
    /// The timings contradict each other.
    #[error("the Raft timings do not fit together: {0}")]
    Timing(#[from] ConfigError),
    /// Openraft could not start from the stored log and snapshot.
    #[error("consensus cannot begin with what is stored: {0}")]
    Consensus(String),
}

impl Consensus {
    /// Opens the log, snapshots and endpoint, and starts consensus. A node without a cluster
    /// answers probes and waits until it is added to one, or until [`initialise`](Self::initialise)
    /// is called on one of the future members.
    ///
    /// # Errors
    /// [`StartError`].
    pub async fn start(
        settings: Settings,
        machine: Arc<dyn Machine>,
    ) -> Result<Arc<Self>, StartError> {
        let cluster = cluster(&settings)?;
        let (standing, log, snapshots) = open(&settings).await?;
        machine.attach(log.clone());
        let endpoint = server::bind(settings.raft_listen, &settings.identity)?;
        let peers = Peers::new(settings.node_id, cluster.clone(), &settings.identity)?;
        let parts = Parts { storage: log.clone(), log, snapshots, peers };
        let mut consensus = Self::begin(settings, standing, parts, machine).await?;
        let serving = server::run(endpoint.clone(), cluster, Arc::clone(&consensus.node));
        consensus.tasks.push(tokio::spawn(serving));
        consensus.endpoint = Some(endpoint);
        Ok(Arc::new(consensus))
    }

    /// Starts consensus on the given parts without an endpoint, as a simulation does. Deliver other
    /// nodes' calls through [`answer`](Self::answer).
    ///
    /// # Errors
    /// [`StartError`].
    pub async fn over<L: RaftLogStorage<TypeConfig>>(
        settings: Settings,
        parts: Parts<L>,
        machine: Arc<dyn Machine>,
    ) -> Result<Self, StartError> {
        let (data, node_id) = (settings.data.clone(), settings.node_id);
        let standing = offload::run(move || stand(&data, node_id)).await;
        let failed = |cause| StartError::Storage { what: "marks", cause };
        Self::begin(settings, standing.map_err(failed)??, parts, machine).await
    }

    async fn begin<L: RaftLogStorage<TypeConfig>>(
        settings: Settings,
        standing: Standing,
        parts: Parts<L>,
        machine: Arc<dyn Machine>,
    ) -> Result<Self, StartError> {
        let Parts { storage, log, snapshots, peers } = parts;
        let config = Arc::new(settings.config(&cluster(&settings)?)?);
        let standing = Arc::new(standing);
        let peers = Arc::new(peers.standing(Arc::clone(&standing)));
        let clock = Arc::new(StampClock::new());
        let observed = Observed { machine, clock: Arc::clone(&clock), standing };
        let (standing, machine) = (Arc::clone(&observed.standing), Arc::new(observed));
        let state_machine = StateMachine::new(Arc::clone(&machine) as _, Arc::clone(&snapshots))
            .or_end(end_and_remember(&settings));
        let network = Network::new(Arc::clone(&peers));
        let raft = Raft::new(settings.node_id, config, network, storage, state_machine).await;
        let raft = raft.map_err(|cause| StartError::Consensus(cause.to_string()))?;
        let begun = raft.is_initialized().await;
        if begun.map_err(|cause| StartError::Consensus(cause.to_string()))? {
            standing.holds_a_log();
        }
        let (queue, waiting) = Queue::new();
        let node = Node::new(settings, raft, peers, clock, queue, (machine, snapshots), standing);
        let node = Arc::new(node);
        let tasks = vec![
            tokio::spawn(proposer::run(Arc::clone(&node), waiting)),
            tokio::spawn(upkeep::tick(Arc::clone(&node))),
            tokio::spawn(upkeep::compact(Arc::clone(&node), log.clone())),
            tokio::spawn(watch::run(Arc::clone(&node))),
            tokio::spawn(disk_space::watch(Arc::clone(&node))),
            #[cfg(feature = "runtime-stats")]
            tokio::spawn(super::stages::report(Arc::clone(&node))),
        ];
        Ok(Self { node, endpoint: None, log, tasks })
    }

    /// Handles an encoded request from node `from`, and returns the encoded reply. `request`
    /// excludes the length prefix, and `file` holds the bytes that follow a snapshot request.
    ///
    /// # Errors
    /// None at present: every reply can be encoded.
    pub async fn answer(
        &self,
        from: NodeId,
        request: Bytes,
        file: &[u8],
    ) -> Result<Bytes, Malformed> {
        self.node.serve_carried(from, request, file).await.encode()
    }
}

/// The storage and network on which consensus runs. A simulation supplies its own.
pub struct Parts<L> {
    /// The storage for openraft's log and vote.
    pub storage: L,
    /// The log that `Consensus::log` returns. The same as `storage`, except in a simulation.
    pub log: LogStore,
    /// The snapshots.
    pub snapshots: Arc<Snapshots>,
    /// The connections to the other nodes.
    pub peers: Peers,
}

/// Returns the cluster's name from the certificate. Fails unless the certificate is this node's.
fn cluster(settings: &Settings) -> Result<String, StartError> {
    let configured = settings.node_id;
    let wrong = |why: String| StartError::Certificate { configured, why };
    match settings.identity.principal() {
        Ok(Principal::Node { cluster, node }) if node == configured => Ok(cluster),
        Ok(other) => Err(wrong(format!("it is {other}'s"))),
        Err(cause @ NotAPrincipal::NoCertificate) => Err(wrong(cause.to_string())),
        Err(cause) => Err(wrong(cause.to_string())),
    }
}

/// Reads from the volume's marker files which cluster admitted this node. Fails if this node was
/// removed. Blocking.
fn stand(data: &Path, node_id: NodeId) -> Result<Standing, StartError> {
    let failed = |cause| StartError::Storage { what: "marks", cause };
    Standing::open(data, node_id).map_err(failed)?.map_err(StartError::Removed)
}

/// The opened contents of a volume.
type Opened = (Standing, LogStore, Arc<Snapshots>);

async fn open(settings: &Settings) -> Result<Opened, StartError> {
    let settings = settings.clone();
    let opening = tokio::task::spawn_blocking(move || open_blocking(&settings));
    let ended = |cause| StartError::Storage { what: "log", cause: io::Error::other(cause) };
    opening.await.unwrap_or_else(|cause| Err(ended(cause)))
}

fn open_blocking(settings: &Settings) -> Result<Opened, StartError> {
    let Settings { data, node_id, space, .. } = settings;
    volume::claim(data, *node_id)?;
    let failed = |what| move |cause| StartError::Storage { what, cause };
    // Check for a removal first, so that a removed node opens no log and binds no port.
    let standing = stand(data, *node_id)?;
    let folder = data.join("raft/log");
    let refused = |why: Option<String>| why.map_or(Ok(()), |why| Err(StartError::Lost(why)));
    refused(standing.lost_log(&folder).map_err(failed("log"))?)?;
    let log = LogStore::open(&folder, end_and_remember(settings)).map_err(failed("log"))?;
    refused(standing.lost_mark(&log))?;
    let log = log.on(Arc::clone(space));
    let folder = data.join("raft/snapshots");
    let snapshots = Snapshots::open(&folder).map_err(failed("snapshots"))?;
    refused(snapshots.lacks(log.kept().start))?;
    Ok((standing, log, Arc::new(snapshots)))
}

/// Wraps the machine to keep two other parts up to date. The clock that stamps commands learns each
/// applied timestamp, including those replayed after a restart. [`Standing`] learns which nodes
/// were removed.
struct Observed {
    machine: Arc<dyn Machine>,
    clock: Arc<StampClock>,
    standing: Arc<Standing>,
}

impl Machine for Observed {
    fn apply(&self, index: u64, command: Option<&Command>) -> Receipt {
        if let Some(command) = command {
            self.clock.observe(command.at);
        }
        let receipt = self.machine.apply(index, command);
        self.clock.learn(self.machine.times());
        receipt
    }

    fn reconfigure(&self, index: u64, gone: &[NodeId]) -> Receipt {
        let receipt = self.machine.reconfigure(index, gone);
        self.standing.learn(self.machine.retired());
        receipt
    }

    fn retired(&self) -> Vec<(NodeId, Timestamp)> {
        self.machine.retired()
    }

    fn latest_digest(&self) -> Option<Digest> {
        self.machine.latest_digest()
    }

    fn freeze(&self) -> Box<dyn Frozen> {
        self.machine.freeze()
    }

    fn restore(&self, index: u64, reader: &mut dyn Read) -> io::Result<()> {
        self.machine.restore(index, reader)?;
        self.clock.learn(self.machine.times());
        self.standing.learn(self.machine.retired());
        Ok(())
    }
}
