//! A device's switch port or access point.

use serde::Serialize;
use wardmesh_common::id::SiteId;
use wardmesh_domain::state::inventory::attachments::Attachment;

use crate::ToSchema;
use crate::format::time;

/// Where a device is plugged in or associated.
#[derive(Debug, Hash, Serialize, ToSchema)]
#[schema(as = Attachment)]
pub struct AttachmentView {
    /// The place in words.
    summary: String,
    /// Site ID.
    site: String,
    /// Name of the switch or wireless controller, or else its address.
    switch: String,
    /// Its IP address.
    switch_address: Option<String>,
    /// Switch port.
    port: Option<String>,
    /// The numbers by which a DHCP relay names the port. They need not be the port's own.
    #[serde(skip_serializing_if = "Option::is_none")]
    circuit_id: Option<String>,
    /// Name or MAC address of the access point.
    access_point: Option<String>,
    /// Wireless network.
    ssid: Option<String>,
    /// VLAN ID.
    vlan: Option<u16>,
    /// MAC addresses on the port; null if the source does not show them.
    addresses_on_port: Option<u16>,
    /// `radius`, `snmp`, `import`, `lldp`, `cdp` or `dhcp`. A DHCP relay may name its own interface instead of the port.
    source: String,
    /// Time of the first report.
    first_seen: String,
    /// Time of the latest report.
    last_seen: String,
    /// Whether the device has left, its session has stopped, or the switch no longer lists it.
    ended: bool,
}

impl AttachmentView {
    pub fn of((site, place): (&SiteId, &Attachment)) -> Self {
        let known = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
        let is_counted = place.shared > 1 || matches!(place.source.as_str(), "import" | "snmp");
        Self {
            summary: place.to_string(),
            site: site.to_string(),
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
}
