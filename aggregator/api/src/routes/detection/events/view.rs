//! An event as the API shows it: where it came from, then the one JSON form of its contents.

use wardmesh_common::event::json;
use wardmesh_store::StoredEvent;

use crate::query::format::hex;
use crate::query::inventory::connections::Connection;
use crate::routes::prelude::*;

/// Appends an event as one JSON object.
pub(super) fn write(stored: &StoredEvent, out: &mut Vec<u8>) -> serde_json::Result<()> {
    let origin = Origin {
        id: stored.reference.to_string(),
        site: stored.site.as_str(),
        sensor: stored.sensor.to_string(),
        epoch: hex(stored.epoch),
        lane: stored.lane.as_str(),
        seq: stored.seq,
        position: stored.reference.position,
        received_at: time(stored.received_at),
        index: stored.reference.index,
        community_id: Connection::of(&stored.event).map(|one| one.community_id()),
    };
    serde_json::to_writer(&mut *out, &origin)?;
    // What was seen goes on where the object would end.
    out.pop();
    out.push(b',');
    json::write_members(&stored.event, out);
    out.push(b'}');
    Ok(())
}

/// Where an event came from.
#[derive(Serialize)]
struct Origin<'a> {
    id: String,
    site: &'a str,
    sensor: String,
    epoch: String,
    lane: &'static str,
    seq: u64,
    position: u32,
    received_at: String,
    index: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    community_id: Option<String>,
}

/// An event reported by a sensor.
#[derive(Serialize, ToSchema)]
#[schema(as = Event)]
pub(super) struct EventSchema {
    /// Event ID, derived from the log position and equal on all nodes.
    id: String,
    /// Site ID.
    site: String,
    /// ID of the reporting sensor.
    sensor: String,
    /// Sensor epoch, as 16 hexadecimal digits.
    epoch: String,
    /// Delivery lane: `urgent` or `bulk`.
    lane: String,
    /// Sequence number of the batch within the lane.
    seq: u64,
    /// Position within the batch.
    position: u32,
    /// Commit time of the batch, by the leader's clock.
    received_at: String,
    /// Log index of the batch.
    index: u64,
    /// Community ID of a flow event that describes one TCP or UDP connection.
    #[serde(skip_serializing_if = "Option::is_none")]
    community_id: Option<String>,
    /// Observation time, by the sensor's clock (RFC 3339 UTC, nanoseconds).
    observed_at: String,
    /// Event type: `sighting`, `observation`, `flow`, `health` or `signal`.
    kind: String,
    /// The endpoint that the event describes.
    device: PartySchema,
    /// The remote endpoint.
    peer: Option<PeerSchema>,
    /// The network service between the endpoints.
    service: Option<ServiceSchema>,
    /// Protocol attributes: each is a string, or an array of strings if repeated.
    attributes: std::collections::BTreeMap<String, ValuesSchema>,
    /// Counters for the event's interval.
    counters: std::collections::BTreeMap<String, u64>,
}

/// The endpoint that the event describes.
#[derive(Serialize, ToSchema)]
#[schema(as = Party)]
struct PartySchema {
    /// MAC address.
    mac: Option<String>,
    /// IP address.
    ip: Option<String>,
    /// VLAN ID; null if untagged.
    vlan: Option<u16>,
}

/// The remote endpoint.
#[derive(Serialize, ToSchema)]
#[schema(as = Peer)]
struct PeerSchema {
    /// MAC address.
    mac: Option<String>,
    /// IP address.
    ip: Option<String>,
    /// TCP or UDP port.
    port: Option<u16>,
}

/// The network service between the endpoints.
#[derive(Serialize, ToSchema)]
#[schema(as = Service)]
struct ServiceSchema {
    /// Transport: `tcp`, `udp`, `icmp`, `link` or `ip-<number>`.
    transport: String,
    /// Server port.
    port: Option<u16>,
    /// Application protocol, if recognised from the payload.
    protocol: Option<String>,
}

/// One or more attribute values.
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
#[schema(as = Values)]
#[expect(dead_code, reason = "describes the JSON form of `Attributes`")]
enum ValuesSchema {
    /// A single value.
    #[schema(title = "one")]
    One(String),
    /// Multiple values, in the order observed.
    #[schema(title = "several")]
    Several(Vec<String>),
}
