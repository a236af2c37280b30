//! A device as other answers name it.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::DeviceId;

use crate::ToSchema;

/// A device's ID, name and addresses.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = DeviceSummary)]
pub struct NamedDevice {
    /// Device ID.
    #[schema(value_type = String, example = "dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX")]
    pub id: DeviceId,
    /// The assigned name, or else a host name, AE title, asset tag, serial number or address.
    pub name: String,
    /// Most recent IP address, preferring IPv4.
    pub ip: Option<String>,
    /// MAC address.
    pub mac: Option<String>,
    /// Device class.
    pub class: Option<String>,
}
