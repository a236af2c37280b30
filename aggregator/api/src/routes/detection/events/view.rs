//! An event as the API shows it: where it came from, then the one JSON form of its contents.

use wardmesh_common::event::json;
use wardmesh_model::members::Time;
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
    received_at: Time,
    index: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    community_id: Option<String>,
}
