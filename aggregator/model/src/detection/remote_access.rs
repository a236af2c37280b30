//! Remote sessions, and the vendors that may open them.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;
use wardmesh_common::net::Transport;

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::RemoteTools;
use crate::inventory::flows::{FlowDirection, HostView};
use crate::members::Time;
use crate::sets::SessionVerdict;

/// Connections of one tool between two hosts, with no silence longer than five minutes.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = RemoteSession)]
pub struct SessionView {
    /// The site that saw the session.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// The remote end: the client, or the relay or server that the device connected to.
    pub source: HostView,
    /// The medical device.
    pub device: HostView,
    /// `inbound` if `source` opened the session, otherwise `outbound`.
    #[schema(value_type = String, example = "inbound")]
    pub direction: FlowDirection,
    /// `rdp`, `vnc`, `ssh`, `telnet`, `teamviewer`, `anydesk` or `vpn`.
    pub tool: String,
    /// Transport protocol.
    #[schema(value_type = String, example = "tcp")]
    pub transport: Transport,
    /// Server port.
    pub port: Option<u16>,
    /// Time of the first packet.
    #[schema(value_type = String, format = DateTime)]
    pub start: Time,
    /// Time of the last packet so far.
    #[schema(value_type = String, format = DateTime)]
    pub end: Time,
    /// Bytes in both directions.
    pub bytes: u64,
    /// Bytes that the device sent.
    pub bytes_sent: u64,
    /// `approved`, `outside-window`, `unapproved`, or `unreviewed` for an inside source at a site
    /// without vendors.
    #[schema(value_type = String, example = "approved")]
    pub status: SessionVerdict,
    /// The vendor whose sources include the remote end.
    pub vendor: Option<String>,
}

/// The terms of a vendor's remote access. An empty list allows any value.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = RemoteVendor)]
pub struct VendorView {
    /// Vendor name, in lower case.
    pub name: String,
    /// Site ID; null for all sites.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// Approved source prefixes.
    pub sources: Vec<String>,
    /// Maintenance windows.
    pub windows: Vec<String>,
    /// Approved tools.
    pub tools: Vec<String>,
    /// Classes of the devices that the vendor may reach.
    pub classes: Vec<String>,
    /// Manufacturers of the devices that the vendor may reach.
    pub manufacturers: Vec<String>,
    /// The caller who set these terms.
    pub approved_by: String,
    /// Time when they were set.
    #[schema(value_type = String, format = DateTime)]
    pub approved_at: Time,
}

/// Terms to approve. An omitted list allows any value.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRemoteVendor {
    /// Site ID; omit it for all sites.
    pub site: Option<String>,
    /// Addresses or prefixes of the remote end; at least one.
    pub sources: Vec<String>,
    /// Such as `Tue 02:00-04:00` (UTC), `Tue 02:00-04:00 Europe/Berlin`, `Mon-Fri 22:00-06:00 +01:00`, or `START/END` in RFC 3339.
    #[serde(default)]
    pub windows: Vec<String>,
    /// Approved tools.
    #[serde(default)]
    #[schema(inline, value_type = Vec<RemoteTools>)]
    pub tools: Vec<String>,
    /// Device classes.
    #[serde(default)]
    pub classes: Vec<String>,
    /// Device manufacturers, by the first words of their names.
    #[serde(default)]
    pub manufacturers: Vec<String>,
    /// Reason for the audit log.
    #[serde(default)]
    pub reason: String,
}
