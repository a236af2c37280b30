//! The use of a device's address, and the devices through which it is reached.

use serde::Serialize;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_inventory::uses::{Standing, Use};

use crate::ToSchema;
use crate::view::View;

/// The sharing of a device's address.
#[derive(Debug, Serialize, ToSchema)]
pub struct AddressSharing {
    /// Use of the address: `single`, `relay`, `pool` or `service`.
    #[serde(rename = "use")]
    kind: &'static str,
    /// Present and true while that use is only suspected.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    use_suspected: bool,
    /// IDs of the relays, or a service's machines, through which the device is reached.
    via: Vec<String>,
}

impl Default for AddressSharing {
    fn default() -> Self {
        Self { kind: Use::Single.as_str(), use_suspected: false, via: Vec::new() }
    }
}

impl AddressSharing {
    pub fn of(view: &View<'_>, device: &Device) -> Self {
        let shared = view.use_of(device);
        Self {
            kind: shared.as_ref().map_or(Use::Single, |shared| shared.kind).as_str(),
            use_suspected: shared.is_some_and(|shared| shared.standing == Standing::Suspected),
            via: view.via(device).iter().map(ToString::to_string).collect(),
        }
    }
}
