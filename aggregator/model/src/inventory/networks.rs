//! Networks, switches and the uses of addresses.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{DeviceId, SiteId};

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::AddressUses;
use crate::members::{Change, Time, given};
use crate::sets::{HomeBasis, Use, UseStanding};
use crate::tables::TableLayout;

/// An IP network of a site.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Network)]
pub struct NetworkView {
    /// ID of its home site.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// Prefix in CIDR notation.
    pub prefix: String,
    /// Display name.
    pub name: Option<String>,
    /// VLAN ID.
    pub vlan: Option<u16>,
    /// Zone, such as `clinical`, `server`, `guest` or `vpn`.
    pub zone: Option<String>,
    /// Whether its addresses mean the same hosts at every site.
    pub shared: bool,
    /// Origin: `configured`, or `learned` from traffic.
    #[schema(value_type = String, example = "configured")]
    pub source: NetworkSource,
    /// Other sites whose sensors see its hosts. What they see counts once, at its home.
    #[serde(default)]
    #[schema(required = true)]
    pub seen_at: Vec<String>,
    /// Why this site is its home: `listing`, or `connections` if it is the nearest of the sites
    /// that saw the same ones. Null if no other site sees it.
    #[schema(value_type = Option<String>)]
    pub home_reason: Option<HomeBasis>,
    /// Whether the network is configured and no sensor has seen it for 24 hours; null while a
    /// change is being evaluated.
    pub blind_spot: Option<bool>,
    /// Time of the latest traffic from the network, to ten minutes.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub last_seen: Option<Time>,
}

/// A network to create or update. An omitted member keeps its value; null clears it.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewNetwork {
    /// Site ID.
    pub site: String,
    /// Prefix in CIDR notation, without host bits.
    #[schema(example = "10.20.0.0/24")]
    pub prefix: String,
    /// Display name, at most 128 bytes.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    pub name: Change<String>,
    /// VLAN ID, from 1 to 4094.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<u16>)]
    pub vlan: Change<u16>,
    /// Zone, at most 128 bytes. Stored in lower case.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    pub zone: Change<String>,
    /// Whether its addresses mean the same hosts at every site.
    #[serde(default, deserialize_with = "given")]
    #[schema(value_type = Option<bool>)]
    pub shared: Change<bool>,
    /// Reason for the audit log, at most 1,000 bytes.
    #[serde(default)]
    pub reason: String,
}

/// Result of a network import.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct NetworksImported {
    /// Whether this was a dry run that changed nothing.
    pub dry_run: bool,
    /// Number of networks that were not configured before.
    pub created: usize,
    /// Number of networks with changed values.
    pub updated: usize,
    /// Number of networks that already had these values.
    pub unchanged: usize,
    #[serde(flatten)]
    pub layout: TableLayout,
}

/// Result of an ARP or lease table import.
#[derive(Debug, Serialize, ToSchema)]
pub struct AddressesImported {
    /// Whether this was a dry run that changed nothing.
    pub dry_run: bool,
    /// Number of IP addresses bound to a MAC address.
    pub bound: usize,
    /// Number of bindings that an earlier import made.
    pub unchanged: usize,
    #[serde(flatten)]
    pub layout: TableLayout,
    /// Invalid, incomplete, expired, conflicting and proxy ARP entries.
    pub skipped: Vec<SkippedEntry>,
}

/// An entry that was not imported.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct SkippedEntry {
    /// Line in the file, counted from 1.
    pub line: usize,
    /// The reason.
    pub reason: String,
}

/// A switch, router, wireless controller or access point that is polled or has a location.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Switch)]
pub struct SwitchView {
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// Its name, or else its address.
    pub name: String,
    /// The address that is polled.
    pub address: Option<String>,
    /// The ward or room that its devices inherit.
    pub location: Option<String>,
    /// Time of the latest poll.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub polled_at: Option<Time>,
    /// MAC addresses on its access ports or access points, at the latest successful poll.
    pub stations: Option<u32>,
    /// Why the latest poll failed or was incomplete.
    pub fault: Option<String>,
}

/// The location of a switch or an access point.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSwitchLocation {
    /// Site ID. Optional if there is only one.
    pub site: Option<String>,
    /// Its name or address, as in a device's attachment.
    pub name: String,
    /// A ward or room. `null` removes it, and the record of a poll of this address.
    pub location: Option<String>,
}

/// Result of an import of MAC address tables.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct PortsImported {
    /// Whether this was a dry run that changed nothing.
    pub dry_run: bool,
    /// Number of MAC addresses that were given a port.
    pub attached: usize,
    /// The ports that lead to another switch, each with its number of addresses. These get no attachment.
    pub uplinks: BTreeMap<String, usize>,
    /// Number of the switches' own and group addresses.
    pub internal: usize,
    /// Lines with a MAC address that could not be read.
    pub skipped: Vec<SkippedEntry>,
}

/// A declared use, or an address that traffic shows to be shared.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = AddressUse)]
pub struct UseView {
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// IP address, prefix or MAC address.
    pub address: String,
    /// Use of the address.
    #[serde(rename = "use")]
    #[schema(inline, value_type = AddressUses)]
    pub kind: Use,
    /// Standing: `suspected`, `established` or `declared`.
    #[schema(value_type = String, example = "established")]
    pub standing: UseStanding,
    /// Signs of this use.
    pub evidence: Vec<String>,
    /// ID of the device at the address; null for a declaration.
    #[schema(value_type = Option<String>)]
    pub device: Option<DeviceId>,
    /// Name of that device.
    pub device_name: Option<String>,
}

/// A use to declare.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewUse {
    /// Site ID. Optional if there is only one site.
    pub site: Option<String>,
    /// IP address, prefix or MAC address.
    #[schema(example = "10.8.0.0/24")]
    pub address: String,
    /// Use of the address.
    #[serde(rename = "use")]
    #[schema(inline, value_type = AddressUses)]
    pub kind: String,
    /// Reason for the audit log, at most 1,000 bytes.
    #[serde(default)]
    pub reason: String,
}

wardmesh_common::closed_set! {
    pub enum NetworkSource { Configured = "configured", Learned = "learned" }
}
