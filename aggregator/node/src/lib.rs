//! The aggregator: batches in, one agreed state out.

pub mod aggregator;
pub mod backend;
pub mod backup;
pub mod cli;
pub mod config;
#[doc(hidden)]
pub mod fuzzing;
pub mod ingest;
pub mod listener;
pub mod offline;
pub mod replica;
pub mod tasks;
#[cfg(test)]
mod tests;

/// Of every process that can be a node. A batch's buffers are large and live shortly, for which the C
/// library's returns memory to the system and takes it again.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
