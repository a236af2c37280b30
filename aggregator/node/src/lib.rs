//! A running node: ingest, background tasks, configuration and start-up.
//!
//! ```text
//! sensor ─► listener ─► ingest ─► consensus ─► replica: state and store ─► backend ─► API
//!                                     ▲                  │
//!                                     └───── tasks ◄─────┘
//! ```
//!
//! [`aggregator::Aggregator`] connects these parts. [`replica::Replica`] holds the state and the
//! store that consensus drives, and `backend::NodeBackend` presents them to the API. [`offline`]
//! runs the same state and API in memory, for `wardmesh analyze`.
//!
//! `ARCHITECTURE.md`, "Terms", defines epoch, lane, command and the other internal terms.
//!
//! # Guarantees
//!
//! - Every batch from a sensor's connection is validated in [`ingest::admission`] before it is
//!   proposed.
//! - A batch is acknowledged only after it is committed and the leader has applied it.
//! - Ingest, tasks and the API change the replicated state only by proposing commands.
//!
//! # Files
//!
//! | To change | Edit |
//! |---|---|
//! | Startup and shutdown order | `aggregator.rs` |
//! | The command line | `cli.rs` |
//! | Configuration keys and their validation | `config.rs`, `config/` |
//! | The sensors' port, and connection limits | `listener.rs`, `listener/` |
//! | The sensor protocol and enrolment | `ingest/` |
//! | Applying entries, and snapshots of the state | `replica.rs` |
//! | The API's access to the node; readiness checks | `backend.rs` |
//! | Cluster bootstrap and membership requests | `backend/` |
//! | Background and leader tasks | `tasks/` |
//! | Checking, restoring and recovering backups | `backup.rs` |
//! | Analysis without a cluster | `offline.rs`, `offline/` |
//! | The memory allocator | `allocator.rs` |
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
#[cfg(any(test, feature = "testkit"))]
pub mod fuzzing;
pub mod ingest;
pub mod listener;
pub mod offline;
pub mod replica;
pub mod tasks;
#[cfg(test)]
mod tests;
