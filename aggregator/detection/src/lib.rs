//! Finds what happens to a device: attacks in its traffic, indicators of compromise and remote sessions.
//!
//! ```text
//! rollups ─► behaviours ─► alerts for a leader task        indicators ─► hunts ─► hits
//! a stored finding ─► findings ─► its facts, timeline and advice; guides
//! ```
//!
//! [`behaviours::Monitor`] runs the rules that need history or the inventory. [`findings::FindingFacts`] explains a finding,
//! and a [`guides::Guide`] says how to respond. Rules on packets alone are the sensor's, and the life of a finding is `domain`'s.
//!
//! This crate computes from the values that it is given. It does no I/O, reads no clock and does not know the caller.
//! Nothing here is replicated, so it can improve without a new apply version.
//!
//! # Example
//!
//! An importer is a function from bytes to values. It reports what it leaves out:
//!
//! ```
//! use wardmesh_detection::indicators::IndicatorList;
//!
//! let mut list = IndicatorList::default();
//! list.add_file(b"192.0.2.7\nevil[.]example\n")?;
//! assert_eq!(list.values(), ["192.0.2.7", "evil.example"]);
//! assert!(list.add("not an indicator").is_err());
//! # Ok::<(), String>(())
//! ```

pub mod behaviours;
pub mod drills;
pub mod findings;
pub mod guides;
pub mod hunts;
pub mod indicators;
pub mod remote_access;
