//! The aggregator: batches in, one agreed state out.

pub mod aggregator;
pub mod backend;
pub mod backfill;
pub mod backup;
mod classifier;
pub mod cli;
pub mod config;
mod dispatcher;
mod divergence;
#[doc(hidden)]
pub mod fuzzing;
pub mod housekeeping;
pub mod identities;
pub mod ingest;
mod joiner;
pub mod listener;
pub mod offline;
mod policy_monitor;
pub mod replica;
mod shipper;
#[cfg(test)]
mod tests;
mod traffic_rules;
mod watcher;

/// Of every process that can be a node. A batch's buffers are large and live shortly, for which the C
/// library's returns memory to the system and takes it again.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
