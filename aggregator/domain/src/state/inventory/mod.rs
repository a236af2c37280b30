//! Devices: identity, evidence and labels.

pub(super) mod aliases;
pub mod assets;
pub mod bindings;
pub mod devices;
pub(super) mod dicom;
pub mod evidence;
pub(super) mod extension;
pub(super) mod facts;
pub(super) mod forget;
pub(super) mod hear;
pub mod history;
pub mod identity;
pub mod labels;
pub mod lists;
mod lookup;
pub mod makers;
pub mod networks;
pub mod parts;
pub(super) mod plan;
pub mod presence;
pub mod profile;
pub mod protocol;
mod review;
pub mod source;
pub mod specimens;
#[allow(missing_docs)]
pub mod stand_in;
mod totals;
pub(super) mod track;
pub(super) mod v1;
pub mod verdicts;
pub(super) mod words;
