//! Devices: identity, evidence and labels.
//!
//! ```text
//! event ─► identity ─► device row: facts, evidence, traffic ◄─ verdicts, labels, CMMS entries
//!                          └─► merged on read
//! ```

pub(super) mod aliases;
pub mod annotations;
pub mod assets;
pub mod attachments;
pub(super) mod batch_keys;
pub mod belief;
pub mod bindings;
mod closed;
pub mod cmms;
pub(super) mod copies;
pub mod devices;
pub(super) mod dicom;
pub(super) mod eviction;
pub mod evidence;
pub(super) mod extension;
pub mod facts;
mod guests;
pub mod history;
pub mod homes;
pub mod identity;
pub mod labels;
pub mod links;
mod lookup;
pub mod merging;
mod moves;
pub mod networks;
pub mod oui;
pub(super) mod plan;
pub mod presence;
pub mod profile;
pub mod protocol;
pub mod removal;
mod review;
mod routes;
pub mod serial_matches;
pub mod sharing;
pub mod source;
pub mod standing;
pub mod surroundings;
pub mod switches;
mod totals;
pub(super) mod track;
pub(super) mod traffic;
pub mod unseen;
pub mod v1;
pub mod verdicts;
