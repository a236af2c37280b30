//! Names the device or CMMS entry of an exposure or recall, so that an engineer can find it.

use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_inventory::summary::DeviceSummary;
use wardmesh_model::vulnerabilities::exposures::EquipmentView;
use wardmesh_vulnerabilities::exposures::{Equipment, Survey};

use crate::access::principal::Principal;
use crate::routes::prelude::*;

pub(in crate::routes) fn equipment_view(equipment: Equipment<'_>) -> EquipmentView {
    let (device, name, ip, mac, list, texts) = match equipment {
        Equipment::Seen(device) => {
            let DeviceSummary { name, ip, mac, .. } = DeviceSummary::of(device);
            let texts =
                [Field::AssetTag, Field::Serial, Field::Location].map(|field| device.value(field));
            (device.id.to_string(), name, ip, mac, None, texts)
        }
        Equipment::Unseen(unseen) => {
            let listed = &unseen.listed;
            let texts = [
                Some(listed.asset_tag.as_str()),
                Some(listed.serial.as_str()),
                listed.value(Field::Location),
            ];
            (unseen.reference(), unseen.name(), None, listed.mac, Some(unseen.list.clone()), texts)
        }
    };
    let [asset_tag, serial, location] =
        texts.map(|text| text.filter(|text| !text.is_empty()).map(str::to_owned));
    let (ip, mac) = (ip.map(|ip| ip.to_string()), mac.map(|mac| mac.to_string()));
    EquipmentView {
        device,
        seen: list.is_none(),
        name,
        sites: equipment.sites(),
        ip,
        mac,
        asset_tag,
        serial,
        location,
        list,
    }
}

/// Calls `read` with a survey's equipment, without the state's lock. `None` if the device is gone.
pub(in crate::routes) fn with_equipment<T>(
    api: &Api,
    principal: &Principal,
    survey: &Survey,
    id: DeviceId,
    read: impl FnOnce(Equipment<'_>) -> T,
) -> Option<T> {
    if let Some(unseen) = survey.unseen(id) {
        return Some(read(Equipment::Unseen(unseen)));
    }
    let device = api.view_of(principal).device(id)?.into_owned();
    Some(read(Equipment::Seen(&device)))
}
