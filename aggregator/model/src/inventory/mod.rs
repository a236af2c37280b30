//! Devices: their identity, labels, equipment lists, networks and traffic.

pub mod device_row;
pub mod devices;
pub mod equipment_import;
pub mod flows;
pub mod impact;
pub mod look_alikes;
pub mod networks;
pub mod packs;
pub mod questions;
pub mod registry;
pub mod summary;
pub mod totals;
pub mod units;
pub mod utilisation;
