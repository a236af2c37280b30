//! The events that sensors report.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::ToSchema;
use crate::members::Time;

/// An event reported by a sensor.
#[derive(Deserialize, Serialize, ToSchema)]
#[schema(as = Event)]
pub struct EventSchema {
    /// Event ID, derived from the log position and equal on all nodes.
    pub id: String,
    /// Site ID.
    pub site: String,
    /// ID of the reporting sensor.
    pub sensor: String,
    /// Sensor epoch, as 16 hexadecimal digits.
    pub epoch: String,
    /// Delivery lane: `urgent` or `bulk`.
    pub lane: String,
    /// Sequence number of the batch within the lane.
    pub seq: u64,
    /// Position within the batch.
    pub position: u32,
    /// Commit time of the batch, by the leader's clock.
    #[schema(value_type = String, format = DateTime)]
    pub received_at: Time,
    /// Log index of the batch.
    pub index: u64,
    /// Community ID of a flow event that describes one TCP or UDP connection.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub community_id: Option<String>,
    /// Observation time, by the sensor's clock (RFC 3339 UTC, nanoseconds).
    pub observed_at: String,
    /// Event type: `sighting`, `observation`, `flow`, `health` or `signal`.
    pub kind: String,
    /// The endpoint that the event describes.
    pub device: PartySchema,
    /// The remote endpoint.
    pub peer: Option<PeerSchema>,
    /// The network service between the endpoints.
    pub service: Option<ServiceSchema>,
    /// Protocol attributes: each is a string, or an array of strings if repeated.
    #[schema(value_type = BTreeMap<String, ValuesSchema>)]
    pub attributes: Map<String, Value>,
    /// Counters for the event's interval.
    #[schema(value_type = BTreeMap<String, u64>)]
    pub counters: Map<String, Value>,
}

/// The endpoint that the event describes.
#[derive(Deserialize, Serialize, ToSchema)]
#[schema(as = Party)]
pub struct PartySchema {
    /// MAC address.
    pub mac: Option<String>,
    /// IP address.
    pub ip: Option<String>,
    /// VLAN ID; null if untagged.
    pub vlan: Option<u16>,
}

/// The remote endpoint.
#[derive(Deserialize, Serialize, ToSchema)]
#[schema(as = Peer)]
pub struct PeerSchema {
    /// MAC address.
    pub mac: Option<String>,
    /// IP address.
    pub ip: Option<String>,
    /// TCP or UDP port.
    pub port: Option<u16>,
}

/// The network service between the endpoints.
#[derive(Deserialize, Serialize, ToSchema)]
#[schema(as = Service)]
pub struct ServiceSchema {
    /// Transport: `tcp`, `udp`, `icmp`, `link` or `ip-<number>`.
    pub transport: String,
    /// Server port.
    pub port: Option<u16>,
    /// Application protocol, if recognised from the payload.
    pub protocol: Option<String>,
}

/// One or more attribute values.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
#[schema(as = Values)]
pub enum ValuesSchema {
    /// A single value.
    #[schema(title = "one")]
    One(String),
    /// Multiple values, in the order observed.
    #[schema(title = "several")]
    Several(Vec<String>),
}
