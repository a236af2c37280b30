//! Applies a batch of events.
//!
//! ```text
//! frame ─► admit ─► merge duplicates ─► attribute to a device ─► observe ─► inventory, signals, flows
//! ```

mod admit;
mod attribute;
mod chassis;
pub(super) mod equipment;
mod explain;
#[allow(missing_docs)]
pub mod flows;
mod health;
mod hint;
pub(super) mod ingest;
mod leases;
pub(super) mod locate;
pub(super) mod merge;
pub(super) mod observe;
pub(super) mod prefetch;
mod relays;
mod responder;
mod routers;
mod run;
mod signal_facts;
mod signals;
mod v1;
