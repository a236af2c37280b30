//! Sensor sessions, and the one place where their bytes become batches.
//!
//! ```text
//! listener ─► hello ─► session ─► admission ─► consensus ─► acknowledgement
//! ```
//!
//! Any node accepts any sensor and forwards admitted batches to the leader. Nothing here is replicated.

use std::sync::Arc;

use wardmesh_common::id::{ClusterId, SensorId, SiteId, TenantId};
use wardmesh_common::tls::key::Fingerprint;
use wardmesh_common::wire::message::Reason;
use wardmesh_query::metrics::Metrics;
use wardmesh_raft::consensus::Consensus;

pub mod admission;
pub mod enrolment;
mod hello;
mod live;
mod sensor_clock;
pub mod session;

pub use live::{CONNECTIONS_PER_SENSOR_MAX, Live};

/// Batches that a lane may have unanswered: at 112 KiB each they fill a long fat link, and a node
/// holds at most 3.5 MiB for a lane.
pub const WINDOW: u16 = wardmesh_domain::state::dedup::WINDOW as u16;

/// What every session needs.
pub struct Ingest {
    /// Where batches go.
    pub consensus: Arc<Consensus>,
    /// The registry, as this node knows it.
    pub registry: Arc<dyn Registry>,
    /// What is counted.
    pub metrics: Arc<Metrics>,
    /// The cluster's name: the trust domain of the certificates.
    pub cluster: String,
    /// The connections that are served now.
    pub live: Live,
}

/// What a session asks of the replicated registry on this node.
pub trait Registry: Send + Sync + 'static {
    /// The cluster's id; `None` before it was founded.
    fn cluster(&self) -> Option<ClusterId>;

    /// Why a sensor that presents this key is not served, if that is so; one that is not known here may be known to the
    /// others.
    fn refusal(&self, sensor: SensorId, key: Option<Fingerprint>) -> Option<(Reason, String)>;

    /// Whose sensor it is.
    fn tenant(&self, sensor: SensorId) -> Option<TenantId>;

    /// Whose sensors an enrolment token admits, and the public half of its key.
    fn token(&self, number: u64) -> Option<(TenantId, [u8; 32])>;

    /// Where a sensor is that this tenant enrolled.
    fn site(&self, tenant: &TenantId, sensor: SensorId) -> Option<SiteId>;
}
