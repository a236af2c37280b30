//! Decides what a device is: its class, identity, listed equipment, network and traffic.
//!
//! ```text
//! changed devices ─► profiling ─► classify ─► a command with the answers
//! equipment list ─► cmms ─► intents; stored entries ─► units
//! ```
//!
//! [`classify::Knowledge`] holds the classes and fingerprints, and [`profiling::Profiler`] applies them to changed devices.
//! [`cmms::units::Units`] is the listed equipment, and [`summary::DeviceSummary`] names a device for people.
//!
//! This crate computes from the values that it is given. It does no I/O, reads no clock and does not know the caller.
//! Nothing here is replicated, so it can improve without a new apply version.
//!
//! # Example
//!
//! Classes form a tree, which rules ask about:
//!
//! ```
//! let knowledge = wardmesh_inventory::summary::built_in();
//! assert!(knowledge.is_a("domain-controller", "server"));
//! assert!(!knowledge.is_a("infusion-pump", "server"));
//! ```

pub mod annotations;
pub mod classify;
pub mod cmms;
pub mod device_journal;
pub mod flows;
pub mod host_kinds;
pub mod identity;
pub mod keys;
pub mod local_time;
pub mod look_alikes;
pub mod networks;
pub mod oui_registry;
pub mod profiling;
pub mod scanner_exports;
pub mod services;
pub mod summary;
#[cfg(any(test, feature = "testkit"))]
pub mod testkit;
pub mod uses;
pub mod utilisation;
pub mod version;
#[cfg(any(test, feature = "testkit"))]
pub mod ward;
pub mod windows;
pub mod words;
