//! Configuration that operators manage. Each module has a table, and the handlers of the intents that write it.
//!
//! ```text
//! intent ─► handler ─► table ─► reads on `State`
//! ```

pub mod connectors;
pub mod contacts;
pub mod credentials;
pub mod documents;
pub mod drills;
pub mod packs;
pub mod remote_access;
pub mod risk_history;
pub mod segmentation;
pub mod sessions;
pub mod shipped;
pub mod site_rates;
pub mod v1;
pub mod weights;
