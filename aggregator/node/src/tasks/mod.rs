//! Background tasks.

pub mod archive;
pub mod backfill;
pub(crate) mod check_policies;
pub(crate) mod check_traffic;
pub(crate) mod classify;
pub(crate) mod compare_digests;
pub(crate) mod match_cmms;
pub(crate) mod notify;
pub mod renew_certificates;
pub(crate) mod ship_history;
pub(crate) mod watch_indicators;
