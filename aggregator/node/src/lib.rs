//! A running node: ingest, background tasks, configuration and start-up.
//!
//! ```text
//! sensor ─► listener ─► ingest ─► consensus ─► replica: state and store ─► backend ─► API
//!                                     ▲                  │
//!                                     └───── tasks ◄─────┘
//! ```
//!
//! [`aggregator`] connects these parts. [`offline`] runs the same state and API in memory, for `wardmesh analyze`.
//!
//! # Example
//!
//! A leader task implements one step, and runs for as long as the term lasts:
//!
//! ```
//! use std::time::Duration;
//!
//! use tokio::sync::watch;
//! use wardmesh_node::tasks::{LeaderTask, while_leading};
//!
//! /// Stops the node in its first step.
//! struct Stop(watch::Sender<bool>);
//!
//! impl LeaderTask for Stop {
//!     async fn step(&mut self) -> Duration {
//!         self.0.send_replace(true);
//!         Duration::from_secs(60)
//!     }
//! }
//!
//! let (stop, stopping) = watch::channel(false);
//! let running = while_leading(|| Some(1), |tasks| tasks.spawn(Stop(stop.clone())), stopping);
//! tokio::runtime::Runtime::new()?.block_on(running);
//! assert!(*stop.borrow());
//! # Ok::<(), std::io::Error>(())
//! ```

pub mod aggregator;
mod allocator;
pub mod backend;
pub mod backup;
pub mod cli;
pub mod config;
#[doc(hidden)]
#[cfg(any(test, feature = "testkit"))]
pub mod fuzzing;
pub mod ingest;
pub mod listener;
pub mod offline;
pub mod replica;
pub mod tasks;
#[cfg(test)]
mod tests;
