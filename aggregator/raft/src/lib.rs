//! Consensus, the Raft log and snapshots. No other crate names openraft or raft-log.
//!
//! ```text
//! proposer ─► consensus ─► log_store ─► state_machine ─► Machine ─► snapshot
//!                 └─► network ═ QUIC ═► the server of a peer
//! ```
//!
//! # Example
//!
//! Consensus drives any [`Machine`](state_machine::Machine). The node passes its replica to `Consensus::start`:
//!
//! ```
//! use std::io;
//! use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
//!
//! use wardmesh_domain::state::{command::Command, receipt::Receipt};
//! use wardmesh_raft::state_machine::{Frozen, Machine};
//!
//! /// Counts log entries.
//! struct Counter(AtomicU64);
//!
//! impl Machine for Counter {
//!     fn apply(&self, _index: u64, _command: Option<&Command>) -> Receipt {
//!         self.0.fetch_add(1, SeqCst);
//!         Receipt::Done
//!     }
//!
//!     fn freeze(&self) -> Box<dyn Frozen> {
//!         Box::new(Counter(self.0.load(SeqCst).into()))
//!     }
//!
//!     fn restore(&self, _index: u64, reader: &mut dyn io::Read) -> io::Result<()> {
//!         let mut bytes = [0; 8];
//!         reader.read_exact(&mut bytes).map(|()| self.0.store(u64::from_le_bytes(bytes), SeqCst))
//!     }
//! }
//!
//! impl Frozen for Counter {
//!     fn apply_version(&self) -> u16 {
//!         1
//!     }
//!
//!     fn write(&self, out: &mut dyn io::Write) -> io::Result<()> {
//!         out.write_all(&self.0.load(SeqCst).to_le_bytes())
//!     }
//! }
//!
//! let (leader, follower, mut snapshot) = (Counter(0.into()), Counter(0.into()), Vec::new());
//! leader.apply(1, None);
//! leader.freeze().write(&mut snapshot)?;
//! follower.restore(1, &mut snapshot.as_slice())?;
//! assert_eq!(follower.0.load(SeqCst), 1);
//! # Ok::<(), io::Error>(())
//! ```

mod admission;
pub mod clock;
pub mod codec;
pub mod consensus;
mod folder;
pub mod log_store;
pub mod network;
pub mod proposer;
pub mod recover;
pub mod restore;
pub mod rpc;
pub mod runtime;
pub mod server;
pub mod snapshot;
pub mod state_machine;
#[cfg(test)]
pub(crate) mod testing;
pub mod types;

/// What to do with a node whose disk does not hold what it wrote: it may have voted on what is lost.
pub(crate) const REPLACE: &str = "do not start it again on this volume; replace it by an empty node: \
     'wardmesh cluster replace <id> --with <address>', see docs/administer/cluster.md";
