//! Configuration that operators manage. Each module has a table, and the handlers of the intents that write it.
//!
//! ```text
//! intent ─► handler ─► table ─► reads on `State`
//! ```

#[allow(missing_docs)]
pub mod connectors;
pub mod contacts;
pub mod credentials;
pub mod documents;
#[allow(missing_docs)]
pub mod drills;
pub mod packs;
pub mod remote_access;
#[allow(missing_docs)]
pub mod risk_history;
pub mod segmentation;
pub mod sessions;
pub mod shipped;
#[allow(missing_docs)]
pub mod site_rates;
pub(super) mod v1;
pub mod weights;
