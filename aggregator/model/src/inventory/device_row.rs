//! A device as lists show it, with its risk and its place.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::net::MacAddress;

use crate::ToSchema;
use crate::inventory::units::ServiceState;
use crate::members::Time;
use crate::sets::{Criticality, Factor, RiskLevel, Urgency, Use};

/// A device summary; get the device for full details. Unknown values are null or empty.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct DeviceRow<'a> {
    /// Device ID. It starts with `asset_` if `seen` is false.
    pub id: String,
    /// False for listed equipment that no sensor has seen.
    pub seen: bool,
    #[serde(flatten)]
    pub service: ServiceState,
    #[serde(flatten)]
    pub sharing: AddressSharing,
    /// Device class.
    pub class: Option<Cow<'a, str>>,
    /// Manufacturer.
    pub vendor: Option<Cow<'a, str>>,
    /// Model name.
    pub model: Option<Cow<'a, str>>,
    /// Category: `medical`, `it`, `network`, `building` or `personal`.
    pub category: Option<Cow<'a, str>>,
    /// Operating system.
    pub os: Option<Cow<'a, str>>,
    /// Firmware version.
    pub firmware: Option<Cow<'a, str>>,
    /// Serial number.
    pub serial: Option<Cow<'a, str>>,
    /// Hospital asset tag, if assigned.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asset_tag: Option<Cow<'a, str>>,
    /// Display name, if assigned.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<Cow<'a, str>>,
    /// The most readable identifier: the assigned name, a host name, an AE title, the asset tag, the serial number,
    /// an HL7 unit's name or an address.
    pub display_name: String,
    /// Physical location, if assigned.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub location: Option<Cow<'a, str>>,
    /// Criticality, if assigned.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub criticality: Option<Cow<'a, str>>,
    /// Lifecycle stage, if assigned.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lifecycle: Option<Cow<'a, str>>,
    /// Sites where the device was seen, in discovery order.
    pub sites: Vec<Cow<'a, str>>,
    /// MAC addresses.
    #[schema(value_type = Vec<String>)]
    pub macs: Vec<MacAddress>,
    /// Observed IP addresses, most recent first.
    #[schema(value_type = Vec<String>)]
    pub ips: Vec<IpAddr>,
    /// Hostnames.
    pub hostnames: Vec<Cow<'a, str>>,
    /// DICOM application entity (AE) titles.
    pub ae_titles: Vec<Cow<'a, str>>,
    /// HL7 equipment identifier, if that is the device's identity.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unit_id: Option<Cow<'a, str>>,
    /// Whether sites, addresses or names were truncated in this summary.
    pub more: bool,
    /// Whether the device forwards the packets of other hosts.
    pub router: bool,
    /// Whether this is a host outside the tenant's networks, which counts in no total.
    pub external: bool,
    /// Prefix of the configured network that the device is in, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub network: Option<String>,
    /// Zone of that network, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub zone: Option<Cow<'a, str>>,
    /// Time of the earliest event at any site; null if `seen` is false.
    #[schema(value_type = Option<String>, format = DateTime, required)]
    pub first_seen: Option<Time>,
    /// Time of the latest event; null if `seen` is false.
    #[schema(value_type = Option<String>, format = DateTime, required)]
    pub last_seen: Option<Time>,
    /// Number of events, deduplicated across sensors.
    pub events: u64,
    /// Risk score and its reasons.
    pub risk: RiskView,
    /// The switch port or access point.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attachment: Option<AttachmentView>,
    /// Tags.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<Cow<'a, str>>,
    /// Values of custom fields.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub fields: BTreeMap<Cow<'a, str>, Cow<'a, str>>,
}

/// Where a device is plugged in or associated.
#[derive(Debug, PartialEq, Eq, Hash, Deserialize, Serialize, ToSchema)]
#[schema(as = Attachment)]
pub struct AttachmentView {
    /// The place in words.
    pub summary: String,
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// Name of the switch or wireless controller, or else its address.
    pub switch: String,
    /// Its IP address.
    pub switch_address: Option<String>,
    /// Switch port.
    pub port: Option<String>,
    /// The numbers by which a DHCP relay names the port. They need not be the port's own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub circuit_id: Option<String>,
    /// Name or MAC address of the access point.
    pub access_point: Option<String>,
    /// Wireless network.
    pub ssid: Option<String>,
    /// VLAN ID.
    pub vlan: Option<u16>,
    /// MAC addresses on the port; null if the source does not show them.
    pub addresses_on_port: Option<u16>,
    /// `radius`, `snmp`, `import`, `lldp`, `cdp` or `dhcp`. A DHCP relay may name its own interface instead of the port.
    pub source: String,
    /// Time of the first report.
    #[schema(value_type = String, format = DateTime)]
    pub first_seen: Time,
    /// Time of the latest report.
    #[schema(value_type = String, format = DateTime)]
    pub last_seen: Time,
    /// Whether the device has left, its session has stopped, or the switch no longer lists it.
    pub ended: bool,
}

/// A device's values that follow from several sources. Each equals its field in `/lists/devices`.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct InEffect {
    /// By its label, or else by its class; null if neither tells.
    pub life_support: Option<bool>,
    /// `low`, `medium`, `high` or `critical`, by its labels or else by its class; null if it has neither.
    #[schema(value_type = Option<String>)]
    pub criticality: Option<Criticality>,
    /// `planned`, `in-service`, `leaving`, `out-of-service` or `retired`.
    #[schema(value_type = String, example = "planned")]
    pub state: EquipmentState,
    /// `now`, `soon` or `routine`: that of its most urgent action against a vulnerability; null if it has none.
    #[schema(value_type = Option<String>)]
    pub urgency: Option<Urgency>,
}

/// A device's risk score and its reasons.
#[derive(Debug, Hash, Deserialize, Serialize, ToSchema)]
#[schema(as = Risk)]
pub struct RiskView {
    /// Score from 0 to 100.
    pub score: u8,
    /// `none` (0), `low`, `medium` (from 20), `high` (from 40) or `critical` (from 70).
    #[schema(value_type = String, example = "none")]
    pub level: RiskLevel,
    /// One reason for each contributing factor. Their points add up to the score.
    pub reasons: Vec<RiskReason>,
    /// The day by which the operating system lost support, if it has.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end_of_life: Option<String>,
    /// The earlier day on which its operating system or its model loses or lost support, if one is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub support_ends: Option<String>,
    /// How far the device was checked for vulnerabilities: `checked`, `partly_checked` or
    /// `not_checked`. A low score clears only a checked device.
    #[schema(value_type = String, example = "checked")]
    pub assessment: Assessment,
    /// Why it was not fully checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub assessment_reason: Option<Cow<'static, str>>,
    /// Versions on which the device and a label or the CMMS disagree.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conflicts: Vec<String>,
}

/// One factor's part in a risk score.
#[derive(Debug, Hash, Deserialize, Serialize, ToSchema)]
pub struct RiskReason {
    /// `exposures`, `findings`, `end_of_life`, `services`, `internet`, `criticality` or `mitigations`.
    #[schema(value_type = String, example = "exposures")]
    pub factor: Factor,
    /// Points added; negative for mitigations.
    pub points: i16,
    /// The three most severe causes, and the number of others.
    pub detail: String,
    /// `detail` with the display names of its rules or class, if it names any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub display_detail: Option<String>,
    /// For `criticality`: the factor by which it raises the highest possible score.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "1.8")]
    pub multiplier: Option<String>,
}

/// The sharing of a device's address.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct AddressSharing {
    /// Use of the address: `single`, `relay`, `pool` or `service`.
    #[serde(rename = "use")]
    #[schema(value_type = String, example = "single")]
    pub kind: Use,
    /// Present and true while that use is only suspected.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub use_suspected: bool,
    /// IDs of the relays, or a service's machines, through which the device is reached.
    #[schema(value_type = Vec<String>)]
    pub via: Vec<DeviceId>,
}

impl Default for AddressSharing {
    fn default() -> Self {
        Self { kind: Use::Single, use_suspected: false, via: Vec::new() }
    }
}

wardmesh_common::closed_set! {
    pub enum EquipmentState {
        Planned = "planned",
        InService = "in-service",
        Leaving = "leaving",
        OutOfService = "out-of-service",
        Retired = "retired",
    }
    pub enum Assessment {
        Checked = "checked",
        PartlyChecked = "partly_checked",
        NotChecked = "not_checked",
    }
}
