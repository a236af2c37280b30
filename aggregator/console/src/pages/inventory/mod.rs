//! Devices: their identity, labels, equipment lists, networks and traffic.

pub(crate) mod address;
pub(crate) mod devices;
