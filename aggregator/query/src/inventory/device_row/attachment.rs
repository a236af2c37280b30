//! A device's switch port or access point.

use wardmesh_common::id::SiteId;
use wardmesh_domain::state::inventory::attachments::Attachment;
use wardmesh_model::inventory::device_row::AttachmentView;

use crate::format::time;

pub fn attachment_view((site, place): (&SiteId, &Attachment)) -> AttachmentView {
    let known = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
    let is_counted = place.shared > 1 || matches!(place.source.as_str(), "import" | "snmp");
    AttachmentView {
        summary: place.to_string(),
        site: site.clone(),
        switch: place.switch_name().to_owned(),
        switch_address: known(&place.switch_address),
        port: place.named_port().map(str::to_owned),
        circuit_id: place.circuit_id().map(str::to_owned),
        access_point: known(&place.access_point),
        ssid: known(&place.ssid),
        vlan: place.vlan,
        addresses_on_port: (is_counted && !place.port.is_empty()).then_some(place.shared),
        source: place.source.clone(),
        first_seen: time(place.first_seen),
        last_seen: time(place.last_seen),
        ended: place.has_ended,
    }
}
