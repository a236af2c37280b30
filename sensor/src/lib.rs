//! The sensor: turns frames, logs and NetFlow into events, and keeps them until the aggregator has them.
//!
//! ```text
//! capture ─► decode ─► flow ─► dissect ─► pipeline ─► privacy ─► batch ─► spool ─► uplink
//!                       logs, netflow ───────────────────┘
//! ```
//!
//! [`reader`] parses untrusted bytes in a confined process, which [`worker`] supervises. [`sensor`] connects the parts.
//!
//! # Example
//!
//! A protocol is a [`Dissector`](dissect::Dissector), listed in [`DISSECTORS`](dissect::DISSECTORS):
//!
//! ```
//! use wardmesh_sensor::dissect::{DISSECTORS, Dissector, Observation, Observations, Payload, Probe, Progress};
//!
//! struct Greeting;
//!
//! impl Dissector for Greeting {
//!     fn protocol(&self) -> &'static str {
//!         "greeting"
//!     }
//!
//!     fn probe(&self, payload: &Payload<'_>) -> Probe {
//!         if payload.bytes.starts_with(b"HELLO/1 ") { Probe::Yes } else { Probe::No }
//!     }
//!
//!     fn dissect(&self, _payload: &Payload<'_>, found: &mut Observations) -> Progress {
//!         let mut observation = Observation::default();
//!         observation.say("greeting.version", "1");
//!         found.0.push(observation);
//!         Progress::REST
//!     }
//! }
//!
//! assert!(DISSECTORS.iter().all(|known| known.protocol() != Greeting.protocol()));
//! ```

pub mod batch;
pub mod capture;
pub mod cli;
pub mod config;
pub mod confine;
pub mod decode;
pub mod dissect;
pub mod doctor;
pub mod enrolment;
pub mod flow;
mod hash;
pub mod inspect;
pub mod intake;
pub mod ledger;
pub mod logs;
pub mod netflow;
pub mod pipeline;
pub mod privacy;
pub mod reader;
pub mod sensor;
pub mod signal;
mod snmp;
pub mod spool;
pub mod tail;
pub mod tally;
pub mod uplink;
pub mod vitals;
pub mod worker;

#[cfg(any(test, feature = "testkit"))]
pub use snmp::fuzzing::run as fuzz_snmp;
