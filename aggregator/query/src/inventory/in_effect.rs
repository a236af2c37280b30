//! The values of a device that several sources may set, as every list, page and command shows them.
//!
//! A label wins over the class. A value is unknown while the device has neither.

use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::{Criticality, Field, Lifecycle};
use wardmesh_domain::state::inventory::unseen::is_stand_in;
use wardmesh_inventory::cmms::service::Absence;
use wardmesh_inventory::summary::built_in;
use wardmesh_model::inventory::device_row::EquipmentState;
use wardmesh_vulnerabilities::exposures;

/// Whether a device supports life. A class as broad as `medical-device` does not tell.
pub fn life_support(device: &Device) -> Option<bool> {
    if let Some(label) = device.value(Field::LifeSupport) {
        return Some(label == "yes");
    }
    let class = built_in().class(device.value(Field::Class)?);
    (!class.generic && class.category.is_some()).then_some(class.life_support)
}

/// The level of the criticality that weighs the device's risk.
pub fn criticality(device: &Device) -> Option<Criticality> {
    let is_known = device.value(Field::Criticality).is_some()
        || device.value(Field::Class).is_some()
        || life_support(device) == Some(true);
    is_known.then(|| match exposures::critical(device).weight {
        900.. => Criticality::Critical,
        800.. => Criticality::High,
        500.. => Criticality::Medium,
        _ => Criticality::Low,
    })
}

/// Whether a device is in service, by its lifecycle label and its present or coming absence.
pub fn state(device: &Device, absence: Option<Absence<'_>>) -> EquipmentState {
    let is = |stage: Lifecycle| device.lifecycle() == stage.as_str();
    match absence {
        _ if is(Lifecycle::Retired) => EquipmentState::Retired,
        _ if is(Lifecycle::Proposed) && is_stand_in(device.id) => EquipmentState::Planned,
        Some(absence) if absence.has_begun => EquipmentState::OutOfService,
        Some(_) => EquipmentState::Leaving,
        None => EquipmentState::InService,
    }
}
