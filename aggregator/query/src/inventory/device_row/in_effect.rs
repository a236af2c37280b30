//! The values in effect of one device, as the API shows them.

use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_inventory::cmms::service::Absence;
use wardmesh_model::inventory::device_row::InEffect;
use wardmesh_vulnerabilities::risk::Risk;

use crate::inventory::in_effect;

pub fn in_effect_of(device: &Device, absence: Option<Absence<'_>>, risk: &Risk<'_>) -> InEffect {
    InEffect {
        life_support: in_effect::life_support(device),
        criticality: in_effect::criticality(device),
        state: in_effect::state(device, absence),
        urgency: risk.urgency(),
    }
}
