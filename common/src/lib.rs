//! The contract between sensors and aggregators, which both depend on this crate and never on each other.
//!
//! ```text
//! event ─► wire: batch and frame ─► link ═ tls ═► link ─► wire ─► sighting
//! ```
//!
//! The data model ([`event`], [`id`], [`net`], [`time`]) and [`wire`] are pure. [`link`], [`tls`], [`config`],
//! [`telemetry`] and [`space`] do I/O.
//!
//! # Example
//!
//! A new protocol needs no format change, because an event carries its attributes by name:
//!
//! ```
//! use wardmesh_common::event::{Attribute, Event, EventKind, Party};
//! use wardmesh_common::wire::v1::{BatchBuilder, open};
//! use wardmesh_common::{id::SensorId, time::Timestamp};
//!
//! let event = Event {
//!     observed_at: Timestamp::from_parts(1_767_600_000, 0),
//!     kind: EventKind::Observation,
//!     interface: 0,
//!     device: Party { mac: "00:03:b1:00:00:01".parse().ok(), ip: None, vlan: None },
//!     peer: None,
//!     service: None,
//!     attributes: vec![Attribute { key: "greeting.version".into(), values: vec!["1".into()] }],
//!     counters: Vec::new(),
//! };
//! let mut batch = BatchBuilder::new(SensorId([1; 16]), &["eth0".to_owned()]);
//! batch.push(&event);
//! let (bytes, count) = batch.finish().unwrap();
//! assert_eq!(open(&bytes, count).unwrap().event(0), Some(event));
//! ```

pub mod as_text;
pub mod atomic_file;
pub mod calls;
pub mod clock;
pub mod config;
pub mod doctor;
pub mod domain_name;
pub mod encryption;
pub mod event;
pub mod fault;
pub mod golden;
pub mod guests;
pub mod id;
pub mod indicator;
pub mod link;
pub mod map;
pub mod memory_limit;
pub mod name_service;
pub mod net;
pub mod no_proxy;
pub mod offload;
pub mod quota;
pub mod random;
pub mod remote_tools;
pub mod rule;
pub mod shutdown;
pub mod sighting;
pub mod space;
pub mod supervisor;
pub mod switch_ports;
pub mod telemetry;
#[cfg(feature = "testkit")]
pub mod testkit;
pub mod text;
pub mod time;
pub mod tls;
pub mod wire;
pub mod wording;

// Makes Cargo compile this crate and its dependants again when deploy/package/build changes their profile flags.
const _: Option<&str> = option_env!("WARDMESH_PGO_FLAGS");
