//! The body of a request to Splunk's HTTP Event Collector: one JSON envelope a line.

use serde_json::{Value, json};
use wardmesh_domain::state::detection::sinks::Format;

use crate::sinks::message::Message;

pub(in crate::sinks) fn events(format: Format, batch: &[Message], node: &str) -> String {
    let envelope = |message: &Message| {
        let text = super::render(format, std::slice::from_ref(message));
        // CEF is not JSON, and stays a string.
        let event = serde_json::from_str(&text).unwrap_or(Value::String(text));
        let envelope = json!({
            "time": message.at.as_millis() as f64 / 1_000.0,
            "host": node,
            "source": "wardmesh",
            "sourcetype": format!("wardmesh:{format}"),
            "event": event,
        });
        format!("{envelope}\n")
    };
    batch.iter().map(envelope).collect()
}
