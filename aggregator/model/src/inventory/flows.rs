//! Traffic totals between hosts and groups.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{DeviceId, SiteId};

use crate::ToSchema;
use crate::members::Time;

/// Totals over the span.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = TrafficTotals)]
pub struct TotalsView {
    /// The ten busiest services, such as `dicom tcp/104`.
    pub services: Vec<String>,
    /// Number of services.
    pub service_count: usize,
    /// Number of flow intervals with traffic.
    pub flows: u64,
    /// Packets in both directions.
    pub packets: u64,
    /// Bytes in both directions.
    pub bytes: u64,
    /// Time of the first packet.
    #[schema(value_type = String, format = DateTime)]
    pub first_seen: Time,
    /// Time of the last packet.
    #[schema(value_type = String, format = DateTime)]
    pub last_seen: Time,
}

/// The flows that one group opened to another.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = FlowMatrixCell)]
pub struct CellView {
    /// The initiators' class, zone, VLAN or site; or `external` or `unknown`.
    pub from: String,
    /// The responders' group; also `multicast` or `broadcast`.
    pub to: String,
    /// Number of hosts that opened flows.
    pub clients: usize,
    /// Number of hosts that they contacted.
    pub servers: usize,
    /// Whether any flow was answered.
    pub answered: bool,
    /// The services whose protocol carries patient data without encryption.
    pub patient_data_in_clear: Vec<String>,
    /// The services that are TLS on a port of DICOM or HL7.
    pub encrypted_patient_data: Vec<String>,
    /// The services of remote administration, such as RDP, SSH, and SMB with an admin share or service control.
    pub administration: Vec<String>,
    #[serde(flatten)]
    pub totals: TotalsView,
}

/// A host that relies on a server.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Dependent)]
pub struct DependentView {
    #[serde(flatten)]
    pub host: HostView,
    /// The host's site, or the server's if the caller may not see that.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// `inbound` if the host connects to the server, `outbound` if only the server connects to it.
    #[schema(value_type = String, example = "inbound")]
    pub direction: FlowDirection,
    #[serde(flatten)]
    pub totals: TotalsView,
}

/// The flows that one host opened to another.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = HostPair)]
pub struct PairView {
    /// The host that opened the flows.
    pub client: HostView,
    /// The host that it contacted.
    pub server: HostView,
    /// The site whose sensor saw them.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// Whether any flow was answered.
    pub answered: bool,
    #[serde(flatten)]
    pub totals: TotalsView,
}

/// One end of a flow.
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = FlowHost)]
pub struct HostView {
    /// ID of the device that held the address at the time, if any.
    #[schema(value_type = Option<String>)]
    pub id: Option<DeviceId>,
    /// Device name, DNS or TLS name, or else the address.
    pub name: String,
    /// IP address used.
    pub ip: String,
    /// Device class.
    pub class: Option<String>,
    /// Whether the address is outside the tenant's networks.
    pub external: bool,
}

/// Traffic between a device and a peer over one service, for one hour or day.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = FlowSum)]
pub struct FlowView {
    /// Start of the hour or day.
    #[schema(value_type = String, format = DateTime)]
    pub from: Time,
    /// ID of the device that opened the flow, or that an external peer connected to.
    #[schema(value_type = Option<String>)]
    pub device: Option<DeviceId>,
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// IP address of the end that is not `device`.
    pub peer: Option<String>,
    /// Name of `peer`: the DNS or TLS name of a public host, or the name of a device.
    pub peer_name: Option<String>,
    /// Whether the peer is outside the tenant's networks.
    pub external: bool,
    /// The inside address that an external peer connected to; null if the device opened the flow.
    pub inbound_to: Option<String>,
    /// Same as `external`.
    pub outside: bool,
    /// Transport: `tcp`, `udp`, `icmp`, `link` or `ip-<number>`.
    pub transport: Option<String>,
    /// Server port.
    pub port: Option<u16>,
    /// Application protocol, if recognised from the payload.
    pub protocol: Option<String>,
    /// Number of flow intervals with traffic.
    pub flows: u64,
    /// Packets in both directions.
    pub packets: u64,
    /// Bytes in both directions.
    pub bytes: u64,
    /// The device that the filters selected; without such a filter, the same as `device`.
    pub local: HostView,
    /// The other end.
    pub remote: HostView,
    /// `outbound` if `local` opened the flow, otherwise `inbound`.
    #[schema(value_type = String, example = "inbound")]
    pub direction: FlowDirection,
    /// Bytes that `local` sent.
    pub bytes_sent: u64,
    /// Bytes that `local` received.
    pub bytes_received: u64,
    /// Whether the server answered. A TCP reset is no answer.
    pub answered: bool,
    /// Time of the first packet.
    #[schema(value_type = String, format = DateTime)]
    pub first_seen: Time,
    /// Time of the last packet.
    #[schema(value_type = String, format = DateTime)]
    pub last_seen: Time,
    /// Community ID of one of its connections. Null on a page of more than 200 totals, and if the
    /// event archive does not give one quickly.
    pub community_id: Option<String>,
}

wardmesh_common::closed_set! {
    pub enum FlowDirection { Inbound = "inbound", Outbound = "outbound" }
}
