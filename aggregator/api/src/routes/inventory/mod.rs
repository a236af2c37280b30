//! Devices: their identity, labels, equipment lists, networks and traffic.

pub(crate) mod devices;
pub(crate) mod flows;
pub(crate) mod look_alikes;
pub(crate) mod networks;
pub(crate) mod packs;
pub(crate) mod questions;
pub(crate) mod registry;
pub(crate) mod totals;
pub(crate) mod utilisation;
