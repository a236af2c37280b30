//! The node's side of the sensor protocol: validates batches, proposes them, and answers each with
//! a receipt.
//!
//! ```text
//! listener ─► hello ─► session ─► admission ─► consensus ─► acknowledgement
//! ```
//!
//! Any node accepts any sensor and forwards admitted batches to the leader. The sessions' own state
//! is local to the node. [`Ingest`] holds the context that all sessions share, and [`Registry`] is
//! their view of the enrolled sensors. `ARCHITECTURE.md`, "Terms", defines epoch and lane.
//!
//! # Guarantees
//!
//! - A session's sensor and tenant come from its client certificate.
//! - Receipts follow the order of a lane's batches, and at most [`WINDOW`] are outstanding.
//! - A batch is acknowledged only after it is committed and the leader has applied it.
//!
//! # Files
//!
//! | File | Job |
//! |---|---|
//! | `hello.rs` | Opens a lane and commits its epoch |
//! | `session.rs` | Reads batches, sends receipts, and disconnects misbehaving sensors |
//! | `admission.rs` | Validates a frame's bytes |
//! | `enrolment.rs` | Issues and renews sensors' certificates |
//! | `live.rs` | Limits the connections of each sensor |
//! | `sensor_clock.rs` | Estimates a sensor's clock offset |

use std::sync::Arc;

use wardmesh_common::guests::GuestNetworks;
use wardmesh_common::id::{ClusterId, SensorId, SiteId, TenantId};
use wardmesh_common::tls::key::Fingerprint;
use wardmesh_common::wire::message::Reason;
use wardmesh_query::system::metrics::Metrics;
use wardmesh_raft::consensus::Consensus;

pub mod admission;
pub mod enrolment;
mod hello;
mod live;
mod sensor_clock;
pub mod session;

pub use live::{CONNECTIONS_PER_SENSOR_MAX, Live};

/// The most unanswered batches on one lane. A window of the largest batches (112 KiB each) is about
/// 3.5 MiB, enough to fill a fast link with high latency.
pub const WINDOW: u16 = wardmesh_domain::state::sensing::dedup::WINDOW as u16;

/// The context that all sensor sessions share.
pub struct Ingest {
    /// Commits the admitted batches.
    pub consensus: Arc<Consensus>,
    /// This node's view of the enrolled sensors and enrolment tokens.
    pub registry: Arc<dyn Registry>,
    /// The node's metrics.
    pub metrics: Arc<Metrics>,
    /// The cluster's name: the trust domain of the certificates.
    pub cluster: String,
    /// The open connections of each sensor.
    pub live: Live,
}

/// Read access to the enrolled sensors and enrolment tokens in this node's copy of the state, which
/// may lag behind the leader's.
///
/// # Example
///
/// ```
/// use wardmesh_common::guests::GuestNetworks;
/// use wardmesh_common::id::{ClusterId, SensorId, SiteId, TenantId};
/// use wardmesh_common::tls::key::Fingerprint;
/// use wardmesh_common::wire::message::Reason;
/// use wardmesh_node::ingest::Registry;
///
/// /// A cluster without sensors or tokens.
/// struct Empty(ClusterId);
///
/// impl Registry for Empty {
///     fn cluster(&self) -> Option<ClusterId> {
///         Some(self.0)
///     }
///
///     fn refusal(&self, _: SensorId, _: Option<Fingerprint>) -> Option<(Reason, String)> {
///         None
///     }
///
///     fn tenant(&self, _: SensorId) -> Option<TenantId> {
///         None
///     }
///
///     fn token(&self, _: u64) -> Option<(TenantId, [u8; 32])> {
///         None
///     }
///
///     fn site(&self, _: &TenantId, _: SensorId) -> Option<SiteId> {
///         None
///     }
///
///     fn guests(&self, _: SensorId) -> Option<GuestNetworks> {
///         None
///     }
/// }
/// ```
pub trait Registry: Send + Sync + 'static {
    /// The cluster's ID; `None` before the cluster is initialised.
    fn cluster(&self) -> Option<ClusterId>;

    /// The reason to refuse a sensor that presents `key`, such as revocation or quarantine. Returns
    /// `None` if there is no such reason, and for an unknown sensor, whose enrolment this node may
    /// not have applied yet.
    fn refusal(&self, sensor: SensorId, key: Option<Fingerprint>) -> Option<(Reason, String)>;

    /// The tenant of an enrolled sensor.
    fn tenant(&self, sensor: SensorId) -> Option<TenantId>;

    /// The tenant and public key of the enrolment token with this number.
    fn token(&self, number: u64) -> Option<(TenantId, [u8; 32])>;

    /// The site of a sensor, if it is enrolled in `tenant`.
    fn site(&self, tenant: &TenantId, sensor: SensorId) -> Option<SiteId>;

    /// The guest networks that an enrolled sensor may see.
    fn guests(&self, sensor: SensorId) -> Option<GuestNetworks>;
}
