//! Feeds and queries a state machine in the benchmark's own process.

use std::time::{Duration, Instant};

use anyhow::Context;
use serde_json::Value;
use wardmesh_api::http::LocalApi;
use wardmesh_common::event::Event;
use wardmesh_common::id::SensorId;
use wardmesh_common::wire::Lane;
use wardmesh_common::wire::v1::BatchBuilder;
use wardmesh_node::offline::Offline;

/// Applies a sensor's events in full batches.
///
/// # Errors
/// A batch is rejected.
pub fn ingest(
    offline: &mut Offline,
    sensor: SensorId,
    events: impl IntoIterator<Item = Event>,
) -> anyhow::Result<()> {
    let mut events = events.into_iter().peekable();
    while events.peek().is_some() {
        let mut batch = BatchBuilder::new(sensor, &["eth0".to_owned()]);
        while let Some(event) = events.next_if(|event| batch.has_room(event)) {
            batch.push_owned(event);
        }
        let (bytes, count) = batch.finish()?;
        offline.ingest(sensor, Lane::Bulk, &bytes, count)?;
    }
    Ok(())
}

/// The items of a list, and the time that the API took.
///
/// # Errors
/// The answer is not a list.
pub fn get(api: &LocalApi, path: &str) -> anyhow::Result<(Vec<Value>, Duration)> {
    let began = Instant::now();
    let response = api.get(&format!("/api/v1/{path}"))?;
    let (took, body): (_, Value) = (began.elapsed(), serde_json::from_slice(response.body())?);
    Ok((body["data"].as_array().with_context(|| format!("{path}: {body}"))?.clone(), took))
}

/// The items of every page of a filtered list. A page may be empty and still have a successor.
///
/// # Errors
/// An answer is not a list.
pub fn all_pages(api: &LocalApi, path: &str) -> anyhow::Result<Vec<Value>> {
    let (mut items, mut cursor) = (Vec::new(), String::new());
    loop {
        let body: Value =
            serde_json::from_slice(api.get(&format!("/api/v1/{path}{cursor}"))?.body())?;
        items
            .extend_from_slice(body["data"].as_array().with_context(|| format!("{path}: {body}"))?);
        let Some(next) = body["page"]["next"].as_str() else { return Ok(items) };
        cursor = format!("&cursor={next}");
    }
}
