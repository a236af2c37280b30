//! The aggregator: batches in, one agreed state out.

pub mod access;
pub mod aggregator;
pub mod analysis;
pub mod backend;
pub mod backfill;
pub mod backup;
mod classifier;
pub mod cli;
mod command_log;
pub mod config;
pub mod correlate;
mod dispatcher;
mod divergence;
mod exercises;
pub mod export;
pub mod facets;
#[doc(hidden)]
pub mod fuzzing;
pub mod guides;
pub mod history;
pub mod housekeeping;
pub mod http;
pub mod identities;
pub mod ingest;
mod joiner;
pub mod listener;
pub mod metrics;
pub mod offline;
pub mod outbound;
pub mod packs;
mod policy_monitor;
pub mod raft;
pub mod refusals;
pub mod replica;
pub mod shares;
mod shipper;
pub mod state;
pub mod store;
#[cfg(test)]
mod tests;
mod traffic_rules;
mod waiting;
mod watcher;

pub use analysis::exposures;

/// Of every process that can be a node. A batch's buffers are large and live shortly, for which the C
/// library's returns memory to the system and takes it again.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
