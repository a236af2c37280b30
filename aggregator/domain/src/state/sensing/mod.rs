//! Sites, sensors, enrolment and batch deduplication.
//!
//! ```text
//! token ─► enrolment ─► sensor ─► open epoch ─► watermark, which admits or refuses each batch
//! ```
//!
//! - `sites` and `sensors` define the `Site` and `Sensor` rows. `registry` applies the commands
//!   that define a site, enrol or revoke a sensor, open an epoch and skip a batch.
//! - `enrolment` handles tokens, key renewal and quarantine. `sensor_keys` adds newer keys to a
//!   restored backup.
//! - `dedup` keeps each sensor's `Epochs` and decides whether a batch is the next in its lane.
//! - `retirement` retires and reopens sites, and `mirrors` stores mirror port faults.
//! - `periods` keeps each site's periods with data.
//!
//! The registry, not the certificate, determines a sensor's site and whether it may send.
//! Watermarks are replicated and advance in the command that applies the batch, so a resent batch
//! is never applied twice, even under a new leader.
//!
//! Epoch, lane and the other internal terms are defined in `ARCHITECTURE.md`, "Terms".

pub mod dedup;
pub(in crate::state) mod draining;
pub mod enrolment;
pub(super) mod mirrors;
pub mod periods;
pub(super) mod registry;
pub mod retirement;
mod sensor_keys;
pub mod sensors;
pub mod sites;
