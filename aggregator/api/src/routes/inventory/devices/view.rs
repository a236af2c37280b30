//! A device and its evidence as the API shows them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use wardmesh_common::net::is_link_local;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::{Evidence, Field};
use wardmesh_domain::state::inventory::networks::Network;
use wardmesh_domain::state::inventory::surroundings::Surroundings;
use wardmesh_inventory::cmms::units::Units;
use wardmesh_inventory::summary::{display_name, unit_id};
use wardmesh_query::inventory::device_search::vlans;
use wardmesh_vulnerabilities::exposures::Equipment;
use wardmesh_vulnerabilities::risk::Risk;

use super::annotations::SurroundingsView;
use crate::query::inventory::device_row::{AddressSharing, InEffect, RiskView};
use crate::query::inventory::units::service::ServiceState;
use crate::routes::prelude::*;

/// A device. Unknown values are null or empty.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Device)]
pub(super) struct DeviceView {
    /// Device ID. It starts with `asset_` if `seen` is false.
    id: String,
    /// False for listed equipment that no sensor has seen. Its times, first site and first sensor are null.
    seen: bool,
    /// The list with its latest entry, if `seen` is false.
    #[serde(skip_serializing_if = "Option::is_none")]
    list: Option<String>,
    /// Device class.
    class: Option<String>,
    /// Vendor.
    vendor: Option<String>,
    /// Model name.
    model: Option<String>,
    /// Serial number.
    serial: Option<String>,
    /// Category: `medical`, `it`, `network`, `building` or `personal`.
    category: Option<String>,
    /// Operating system.
    os: Option<String>,
    /// Firmware version.
    firmware: Option<String>,
    /// Confidence, from 0 to 1,000, of each known `class`, `vendor`, `model`, `os`, `firmware` and `serial`.
    confidence: BTreeMap<&'static str, u16>,
    /// Display name.
    name: Option<String>,
    /// The most readable identifier: the assigned name, a host name, an AE title, the asset tag, the serial number,
    /// an HL7 unit's name or an address.
    display_name: String,
    /// Responsible person or department.
    owner: Option<String>,
    /// Physical location.
    location: Option<String>,
    /// Clinical care area.
    care_area: Option<String>,
    /// Assigned criticality: `low`, `medium`, `high` or `critical`.
    criticality: Option<String>,
    /// Whether the device is labelled as life-support equipment.
    life_support: Option<bool>,
    /// Hospital asset tag.
    asset_tag: Option<String>,
    /// Lifecycle stage: `discovered`, `proposed`, `approved` or `retired`.
    lifecycle: String,
    /// Basis of the device's identity: `mac`, `local-mac` (within a site), `address` (an IP
    /// address within a site), `equipment` (reported by another device) or `listed`.
    identity: &'static str,
    /// Sites where the device was seen, in discovery order.
    sites: Vec<String>,
    /// MAC addresses.
    macs: Vec<String>,
    /// Observed IP addresses.
    ips: Vec<String>,
    /// Observed VLAN IDs, or else that of its switch port or network.
    vlans: Vec<u16>,
    /// Hostnames.
    hostnames: Vec<String>,
    /// DICOM application entity (AE) titles.
    ae_titles: Vec<String>,
    /// HL7 equipment identifier. Present only if `identity` is `equipment`.
    #[serde(skip_serializing_if = "Option::is_none")]
    unit_id: Option<String>,
    /// Whether the device forwards the packets of other hosts.
    router: bool,
    /// Whether this is a host outside the tenant's networks, which counts in no total.
    external: bool,
    /// Time of the earliest event at any site.
    #[schema(required)]
    first_seen: Option<String>,
    /// The site of the earliest event.
    #[schema(required)]
    first_site: Option<String>,
    /// The sensor of the earliest event.
    #[schema(required)]
    first_sensor: Option<String>,
    /// Time of the latest event.
    #[schema(required)]
    last_seen: Option<String>,
    /// Time the device was added to the inventory.
    #[schema(required)]
    known_at: Option<String>,
    /// Whether timestamps may be wrong because a sensor's clock was ahead.
    time_suspect: bool,
    /// Number of events, deduplicated across sensors.
    events: u64,
    /// Number of duplicate events already reported by another sensor at the same site.
    merged: u64,
    /// Total packets in the device's flows.
    packets: u64,
    /// Total bytes in the device's flows.
    bytes: u64,
    /// Revision, incremented by manual changes.
    revision: u64,
}

impl DeviceView {
    fn of(
        device: &Device,
        equipment: Equipment<'_>,
        network: Option<&Network>,
        around: &Surroundings<'_>,
    ) -> Self {
        let value = |field| around.label(device, field).map(str::to_owned);
        let owned = |values: Vec<&str>| values.into_iter().map(str::to_owned).collect();
        let seen = equipment.unseen().is_none();
        Self {
            id: equipment.reference(),
            seen,
            list: equipment.unseen().map(|unseen| unseen.list.clone()),
            class: value(Field::Class),
            vendor: value(Field::Vendor),
            model: value(Field::Model),
            serial: value(Field::Serial),
            category: device.category().map(|category| category.to_string()),
            os: device.os().map(str::to_owned),
            firmware: device.firmware().map(str::to_owned),
            confidence: confidence(device),
            name: value(Field::Name),
            display_name: display_name(device),
            owner: value(Field::Owner),
            location: value(Field::Location),
            care_area: value(Field::CareArea),
            criticality: value(Field::Criticality),
            life_support: device.value(Field::LifeSupport).map(|word| word == "yes"),
            asset_tag: value(Field::AssetTag),
            lifecycle: device.lifecycle().to_owned(),
            identity: if seen { device.identity.kind() } else { "listed" },
            sites: device.sites.iter().map(|presence| presence.site.to_string()).collect(),
            macs: device.macs().map(|mac| mac.to_string()).collect(),
            ips: ips(device),
            vlans: vlans(device, network, around),
            hostnames: owned(device.hostnames()),
            ae_titles: owned(device.ae_titles()),
            unit_id: unit_id(device).filter(|_| seen).map(str::to_owned),
            router: device.router,
            external: device.is_external(),
            first_seen: seen.then(|| time(device.first_seen)),
            first_site: seen.then(|| device.first_site.to_string()),
            first_sensor: seen.then(|| device.first_sensor.to_string()),
            last_seen: seen.then(|| time(device.last_seen)),
            known_at: seen.then(|| time(device.known_at)),
            time_suspect: device.time_suspect,
            events: device.events,
            merged: device.merged,
            packets: device.packets,
            bytes: device.bytes,
            revision: device.revision,
        }
    }
}

/// A device's addresses, the link-local ones last.
fn ips(device: &Device) -> Vec<String> {
    let mut ips: Vec<_> = device.held_addresses().map(|address| address.ip).collect();
    ips.sort_by_key(|ip| is_link_local(*ip));
    ips.iter().map(ToString::to_string).collect()
}

fn confidence(device: &Device) -> BTreeMap<&'static str, u16> {
    let shown = [
        ("class", device.class()),
        ("vendor", device.vendor()),
        ("model", device.model()),
        ("os", device.os().and(device.best(Field::Platform))),
        ("firmware", device.firmware().and(device.best(Field::Software))),
        ("serial", device.best(Field::Serial)),
    ];
    shown.into_iter().filter_map(|(name, known)| Some((name, known?.weight))).collect()
}

/// A device with its addresses, site presence and services.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct DeviceDetail {
    #[serde(flatten)]
    device: DeviceView,
    /// IP addresses with first-seen and last-seen times.
    addresses: Vec<AddressView>,
    /// Presence at each site.
    presence: Vec<PresenceView>,
    /// Network services used or provided.
    services: Vec<ServiceView>,
    /// IDs of the devices merged into this one, such as other network interfaces.
    parts: Vec<String>,
    /// Prefix of the configured network that the device is in.
    network: Option<String>,
    /// Name of that network.
    network_name: Option<String>,
    /// Zone of that network.
    zone: Option<String>,
    /// Number of services dropped to make room for more recent ones.
    services_dropped: u32,
    /// Number of sites dropped to make room for more recent ones; 0 for a site-scoped caller.
    sites_dropped: u32,
    /// Claims that contradict the record and have not lasted. A claim for `mac` is another system that used the address.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    conflicts: Vec<EvidenceView>,
    /// For a device without firmware: the versions of its model's listed units that have no device, in words.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) firmware_note: Option<String>,
    /// The values that lists and pages show.
    in_effect: InEffect,
    /// Risk score and its reasons.
    pub(super) risk: RiskView,
    #[serde(flatten)]
    pub(super) surroundings: SurroundingsView,
    #[serde(flatten)]
    pub(super) service: ServiceState,
    #[serde(flatten)]
    sharing: AddressSharing,
}

/// An IP address of a device.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Address)]
pub(super) struct AddressView {
    /// IP address.
    ip: String,
    /// Time first seen.
    first_seen: String,
    /// Time last seen.
    last_seen: String,
    /// Whether the device claimed the address through ARP or NDP.
    on_link: bool,
}

/// A device's presence at one site.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Presence)]
pub(super) struct PresenceView {
    /// Site ID.
    site: String,
    /// Time first seen at this site.
    first_seen: String,
    /// Time last seen at this site.
    last_seen: String,
    /// IDs of the sensors that observed the device.
    sensors: Vec<String>,
    /// Number of events at this site, deduplicated across sensors.
    events: u64,
    /// Number of duplicate events already reported by another sensor at the same site.
    merged: u64,
    /// Presence intervals in chronological order.
    visits: Vec<VisitView>,
    /// ID of the earliest event at this site.
    evidence: String,
}

/// A presence interval, with inclusive bounds.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Visit)]
pub(super) struct VisitView {
    /// Time first seen.
    from: String,
    /// Time last seen.
    to: String,
    /// Whether this interval combines several older visits with gaps between them.
    broken: bool,
}

/// A network service that a device used or provided.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ServiceSeen)]
pub(super) struct ServiceView {
    /// Transport: `tcp`, `udp`, `icmp`, `link` or `ip-<number>`.
    transport: String,
    /// Server port.
    port: Option<u16>,
    /// Application protocol, if recognised from the payload.
    protocol: Option<String>,
    /// Whether the peer is outside the tenant's networks.
    outside: bool,
    /// Whether the device is the server.
    serves: bool,
    /// Time first seen.
    first_seen: String,
    /// Time last seen.
    last_seen: String,
}

impl DeviceDetail {
    pub(super) fn of(state: &View<'_>, units: &Units, device: &Device, risk: &Risk<'_>) -> Self {
        let equipment = risk.assessed.equipment;
        let addresses = device.ips.iter().map(|address| AddressView {
            ip: address.ip.to_string(),
            first_seen: time(address.first_seen),
            last_seen: time(address.last_seen),
            on_link: address.on_link,
        });
        let presence = device.sites.iter().map(|presence| PresenceView {
            site: presence.site.to_string(),
            first_seen: time(presence.first_seen),
            last_seen: time(presence.last_seen),
            sensors: presence.sensors.iter().map(ToString::to_string).collect(),
            events: presence.events,
            merged: presence.merged.into(),
            visits: presence
                .visits
                .iter()
                .map(|visit| VisitView {
                    from: time(visit.from),
                    to: time(visit.to),
                    broken: visit.broken,
                })
                .collect(),
            evidence: presence.evidence.to_string(),
        });
        let services = device.services.iter().map(|service| ServiceView {
            transport: service.transport.to_string(),
            port: service.port,
            protocol: service.protocol.as_deref().map(str::to_owned),
            outside: service.outside,
            serves: service.serves,
            first_seen: time(service.first_seen),
            last_seen: time(service.last_seen),
        });
        let network = state.network_of(device);
        let around = state.surroundings_of(device, equipment.unseen());
        let absence = state.absence(units, equipment);
        Self {
            sharing: AddressSharing::of(state, device),
            service: ServiceState::of(absence),
            in_effect: InEffect::of(device, absence, risk),
            device: DeviceView::of(device, equipment, network, &around),
            surroundings: SurroundingsView::of(&around),
            addresses: addresses.collect(),
            presence: presence.filter(|_| equipment.unseen().is_none()).collect(),
            services: services.collect(),
            parts: state.parts_of(device).iter().map(ToString::to_string).collect(),
            network: network.map(|network| network.prefix.to_string()),
            network_name: network
                .map(|network| network.name.clone())
                .filter(|name| !name.is_empty()),
            zone: network.map(|network| network.zone.clone()).filter(|zone| !zone.is_empty()),
            services_dropped: device.services_dropped(),
            sites_dropped: state.sites_dropped(device),
            conflicts: device
                .belief()
                .conflicts
                .iter()
                .map(|one| EvidenceView::of(device, one))
                .collect(),
            firmware_note: risk.assessed.listed_firmware(),
            risk: risk.into(),
        }
    }
}

/// Evidence for one value of a device field.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Evidence)]
pub(super) struct EvidenceView {
    /// Device field, such as `class`, `vendor`, `model` or `hostname`.
    field: &'static str,
    /// Field value.
    value: String,
    /// Source attribute, such as `dicom.calling_ae`.
    source: &'static str,
    /// Weight, from 0 to 1,000.
    weight: u16,
    /// Time of the earliest supporting event.
    first_seen: String,
    /// Time of the latest supporting event.
    last_seen: String,
    /// Number of supporting events.
    sightings: u32,
    /// Sensor of the earliest event; null for manual and imported values.
    sensor: Option<String>,
    /// The site of the earliest event.
    site: String,
}

impl EvidenceView {
    pub(super) fn all_of(device: &Device) -> Vec<Self> {
        let derived = device.derived_evidence();
        let mut all: Vec<&Evidence> = device.evidence.iter().chain(&derived).collect();
        all.sort_by_key(|known| {
            (known.field, Reverse(known.weight), known.first_seen, &known.value)
        });
        all.into_iter().map(|known| Self::of(device, known)).collect()
    }

    fn of(device: &Device, known: &Evidence) -> Self {
        Self {
            field: known.field.as_str(),
            value: known.value.to_string(),
            source: known.source.as_str(),
            weight: known.weight,
            first_seen: time(known.first_seen),
            last_seen: time(known.last_seen),
            sightings: known.sightings,
            sensor: (!known.source.is_given()).then(|| known.sensor.to_string()),
            site: device.site_of(known.sensor).to_string(),
        }
    }
}
