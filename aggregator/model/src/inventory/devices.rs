//! One device in full.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{DeviceId, SensorId, SiteId};
use wardmesh_common::net::Transport;

use crate::ToSchema;
use crate::inventory::device_row::{AddressSharing, InEffect, RiskView};
use crate::inventory::devices::annotations::SurroundingsView;
use crate::inventory::units::ServiceState;
use crate::members::Time;
use crate::sets::{Category, EventRef, EvidenceField, IdentityBasis};

pub mod annotations;
pub mod assembly;
pub mod change;
pub mod classification;
pub mod facets;
pub mod fields;
pub mod history;
pub mod label_rules;
pub mod list;
pub mod lists;
pub mod lookup;
pub mod reconciliation;
pub mod removal;

/// A device. Unknown values are null or empty.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Device)]
pub struct DeviceView {
    /// Device ID. It starts with `asset_` if `seen` is false.
    pub id: String,
    /// False for listed equipment that no sensor has seen. Its times, first site and first sensor are null.
    pub seen: bool,
    /// The list with its latest entry, if `seen` is false.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub list: Option<String>,
    /// Device class.
    pub class: Option<String>,
    /// Vendor.
    pub vendor: Option<String>,
    /// Model name.
    pub model: Option<String>,
    /// Serial number.
    pub serial: Option<String>,
    /// Category: `medical`, `it`, `network`, `building` or `personal`.
    #[schema(value_type = Option<String>)]
    pub category: Option<Category>,
    /// Operating system.
    pub os: Option<String>,
    /// Firmware version.
    pub firmware: Option<String>,
    /// Confidence, from 0 to 1,000, of each known `class`, `vendor`, `model`, `os`, `firmware` and `serial`.
    pub confidence: BTreeMap<String, u16>,
    /// Display name.
    pub name: Option<String>,
    /// The most readable identifier: the assigned name, a host name, an AE title, the asset tag, the serial number,
    /// an HL7 unit's name or an address.
    pub display_name: String,
    /// Responsible person or department.
    pub owner: Option<String>,
    /// Physical location.
    pub location: Option<String>,
    /// Clinical care area.
    pub care_area: Option<String>,
    /// Assigned criticality: `low`, `medium`, `high` or `critical`.
    pub criticality: Option<String>,
    /// Whether the device is labelled as life-support equipment.
    pub life_support: Option<bool>,
    /// Hospital asset tag.
    pub asset_tag: Option<String>,
    /// Lifecycle stage: `discovered`, `proposed`, `approved` or `retired`.
    pub lifecycle: String,
    /// Basis of the device's identity: `mac`, `local-mac` (within a site), `address` (an IP
    /// address within a site), `equipment` (reported by another device) or `listed`.
    #[schema(value_type = String, example = "mac")]
    pub identity: IdentityBasis,
    /// Sites where the device was seen, in discovery order.
    #[schema(value_type = Vec<String>)]
    pub sites: Vec<SiteId>,
    /// MAC addresses.
    pub macs: Vec<String>,
    /// Observed IP addresses.
    pub ips: Vec<String>,
    /// Observed VLAN IDs, or else that of its switch port or network.
    pub vlans: Vec<u16>,
    /// Hostnames.
    pub hostnames: Vec<String>,
    /// DICOM application entity (AE) titles.
    pub ae_titles: Vec<String>,
    /// HL7 equipment identifier. Present only if `identity` is `equipment`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unit_id: Option<String>,
    /// Whether the device forwards the packets of other hosts.
    pub router: bool,
    /// Whether this is a host outside the tenant's networks, which counts in no total.
    pub external: bool,
    /// Time of the earliest event at any site.
    #[schema(value_type = Option<String>, format = DateTime, required)]
    pub first_seen: Option<Time>,
    /// The site of the earliest event.
    #[schema(value_type = Option<String>, required)]
    pub first_site: Option<SiteId>,
    /// The sensor of the earliest event.
    #[schema(value_type = Option<String>, required)]
    pub first_sensor: Option<SensorId>,
    /// Time of the latest event.
    #[schema(value_type = Option<String>, format = DateTime, required)]
    pub last_seen: Option<Time>,
    /// Time the device was added to the inventory.
    #[schema(value_type = Option<String>, format = DateTime, required)]
    pub known_at: Option<Time>,
    /// Whether timestamps may be wrong because a sensor's clock was ahead.
    pub time_suspect: bool,
    /// Number of events, deduplicated across sensors.
    pub events: u64,
    /// Number of duplicate events already reported by another sensor at the same site.
    pub merged: u64,
    /// Total packets in the device's flows.
    pub packets: u64,
    /// Total bytes in the device's flows.
    pub bytes: u64,
    /// Revision, incremented by manual changes.
    pub revision: u64,
}

/// A device with its addresses, site presence and services.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct DeviceDetail {
    #[serde(flatten)]
    pub device: DeviceView,
    /// IP addresses with first-seen and last-seen times.
    pub addresses: Vec<AddressView>,
    /// Presence at each site.
    pub presence: Vec<PresenceView>,
    /// Network services used or provided.
    pub services: Vec<ServiceView>,
    /// IDs of the devices merged into this one, such as other network interfaces.
    #[schema(value_type = Vec<String>)]
    pub parts: Vec<DeviceId>,
    /// Prefix of the configured network that the device is in.
    pub network: Option<String>,
    /// Name of that network.
    pub network_name: Option<String>,
    /// Zone of that network.
    pub zone: Option<String>,
    /// Number of services dropped to make room for more recent ones.
    pub services_dropped: u32,
    /// Number of sites dropped to make room for more recent ones; 0 for a site-scoped caller.
    pub sites_dropped: u32,
    /// Claims that contradict the record and have not lasted. A claim for `mac` is another system that used the address.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conflicts: Vec<EvidenceView>,
    /// For a device without firmware: the versions of its model's listed units that have no device, in words.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub firmware_note: Option<String>,
    /// The values that lists and pages show.
    pub in_effect: InEffect,
    /// `medical`, or `possible` for an unidentified host in a clinical network. Absent otherwise, and from lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub patient_care: Option<PatientCare>,
    /// Risk score and its reasons.
    pub risk: RiskView,
    #[serde(flatten)]
    pub surroundings: SurroundingsView,
    #[serde(flatten)]
    pub service: ServiceState,
    #[serde(flatten)]
    pub sharing: AddressSharing,
}

/// An IP address of a device.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Address)]
pub struct AddressView {
    /// IP address.
    pub ip: String,
    /// Time first seen.
    #[schema(value_type = String, format = DateTime)]
    pub first_seen: Time,
    /// Time last seen.
    #[schema(value_type = String, format = DateTime)]
    pub last_seen: Time,
    /// Whether the device claimed the address through ARP or NDP.
    pub on_link: bool,
}

/// A device's presence at one site.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Presence)]
pub struct PresenceView {
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// Time first seen at this site.
    #[schema(value_type = String, format = DateTime)]
    pub first_seen: Time,
    /// Time last seen at this site.
    #[schema(value_type = String, format = DateTime)]
    pub last_seen: Time,
    /// IDs of the sensors that observed the device.
    #[schema(value_type = Vec<String>)]
    pub sensors: Vec<SensorId>,
    /// Number of events at this site, deduplicated across sensors.
    pub events: u64,
    /// Number of duplicate events already reported by another sensor at the same site.
    pub merged: u64,
    /// Presence intervals in chronological order.
    pub visits: Vec<VisitView>,
    /// ID of the earliest event at this site.
    #[schema(value_type = String, example = "evt_412-0-17")]
    pub evidence: EventRef,
}

/// A presence interval, with inclusive bounds.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Visit)]
pub struct VisitView {
    /// Time first seen.
    #[schema(value_type = String, format = DateTime)]
    pub from: Time,
    /// Time last seen.
    #[schema(value_type = String, format = DateTime)]
    pub to: Time,
    /// Whether this interval combines several older visits with gaps between them.
    pub broken: bool,
}

/// A network service that a device used or provided.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = ServiceSeen)]
pub struct ServiceView {
    /// Transport: `tcp`, `udp`, `icmp`, `link` or `ip-<number>`.
    #[schema(value_type = String, example = "tcp")]
    pub transport: Transport,
    /// Server port.
    pub port: Option<u16>,
    /// Application protocol, if recognised from the payload.
    pub protocol: Option<String>,
    /// Whether the peer is outside the tenant's networks.
    pub outside: bool,
    /// Whether the device is the server.
    pub serves: bool,
    /// Time first seen.
    #[schema(value_type = String, format = DateTime)]
    pub first_seen: Time,
    /// Time last seen.
    #[schema(value_type = String, format = DateTime)]
    pub last_seen: Time,
}

/// Evidence for one value of a device field.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Evidence)]
pub struct EvidenceView {
    /// Device field, such as `class`, `vendor`, `model` or `hostname`.
    #[schema(value_type = String, example = "model")]
    pub field: EvidenceField,
    /// Field value.
    pub value: String,
    /// Source attribute, such as `dicom.calling_ae`.
    pub source: String,
    /// Weight, from 0 to 1,000.
    pub weight: u16,
    /// Time of the earliest supporting event.
    #[schema(value_type = String, format = DateTime)]
    pub first_seen: Time,
    /// Time of the latest supporting event.
    #[schema(value_type = String, format = DateTime)]
    pub last_seen: Time,
    /// Number of supporting events.
    pub sightings: u32,
    /// Sensor of the earliest event; null for manual and imported values.
    #[schema(value_type = Option<String>)]
    pub sensor: Option<SensorId>,
    /// The site of the earliest event.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
}

wardmesh_common::closed_set! {
    pub enum PatientCare { Medical = "medical", Possible = "possible" }
}
