//! The use of a device's address, and the devices through which it is reached.

use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_inventory::uses::{Standing, Use};
use wardmesh_model::inventory::device_row::AddressSharing;

use crate::view::View;

pub fn address_sharing(view: &View<'_>, device: &Device) -> AddressSharing {
    let shared = view.use_of(device);
    AddressSharing {
        kind: shared.as_ref().map_or(Use::Single, |shared| shared.kind),
        use_suspected: shared.is_some_and(|shared| shared.standing == Standing::Suspected),
        via: view.via(device).to_vec(),
    }
}
