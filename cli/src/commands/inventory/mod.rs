//! Devices: their identity, labels, equipment lists, networks and traffic.

pub mod devices;
pub(crate) mod fields;
pub mod flows;
pub(crate) mod look_alikes;
pub(crate) mod networks;
pub mod packs;
pub(crate) mod questions;
pub(crate) mod utilisation;
