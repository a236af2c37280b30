//! Devices: their identity, labels, equipment lists, networks and traffic.

pub mod connections;
pub mod device_filter;
pub mod device_row;
pub mod device_search;
pub mod equipment_import;
pub mod impact;
pub mod in_effect;
pub(crate) mod index;
pub mod look_alikes;
pub mod networks;
pub mod questions;
pub mod scoped_search;
pub mod stake;
pub mod summary;
pub mod traffic;
pub mod units;
pub mod uses;
pub mod utilisation;
