//! Reads and long-running jobs within a caller's tenant and sites.
//!
//! ```text
//! route ─► View ─► state, locked for one row or one page
//!   ├────► scans ─► pin ──────────────────────────────► archive, rollups, ClickHouse
//!   └────► derived: catalogue + inventory ─► assessment ─► search, survey
//! ```
//!
//! The reads of one console page share its first pin, and need no derived value that is newer.
//! Everything that outlives a request is here, so that a route only parses, authorises, calls and serialises.

use crate::http::problem::{Problem, kinds};

pub(crate) mod accounts;
pub(crate) mod activity;
mod approvals;
mod assessment;
mod catalogue;
pub(crate) mod connections;
pub(crate) mod connectors;
pub(crate) mod derived;
pub(crate) mod device_filter;
pub(crate) mod equipment_import;
pub(crate) mod events;
mod exposures;
pub(crate) mod figures;
pub(crate) mod follow_up;
pub(crate) mod history;
pub(crate) mod hunts;
pub(crate) mod impact;
mod inventory;
pub(crate) mod invitations;
pub(crate) mod models;
pub(crate) mod networks;
pub(crate) mod people;
pub(crate) mod requester;
pub(crate) mod risk_trend;
pub(crate) mod saved_views;
pub(crate) mod scan_import;
pub(crate) mod scans;
pub(crate) mod search;
pub(crate) mod segmentation;
pub(crate) mod site_health;
pub(crate) mod summary;
pub(crate) mod traffic;
pub(crate) mod upkeep;
pub(crate) mod utilisation;
pub(crate) mod view;
pub(crate) mod work;

/// Does what takes long on a thread of its own.
pub(crate) async fn aside<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    let done = tokio::task::spawn_blocking(work).await;
    done.map_err(|cause| Problem::new(&kinds::INTERNAL, cause.to_string()))
}
