//! Pure renderers. Names and titles come from the network, so each format escapes them for its own syntax.
//!
//! ```text
//! messages ─► render ─► the text that a transport sends
//! ```

use serde_json::{Value, json};
use wardmesh_domain::state::detection::sinks::Format;

use super::message::Message;

pub(super) mod alertmanager;
mod cef;
mod chat;
mod ecs;
mod ocsf;
pub(super) mod splunk;
pub mod stix;
pub(super) mod syslog;
pub(super) mod text;

pub use text::line;

const PRODUCT: &str = "Wardmesh";
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// One digest for mail and chat; one line for each message otherwise.
pub fn render(format: Format, batch: &[Message]) -> String {
    let lines =
        |line: fn(&Message) -> String| batch.iter().map(line).collect::<Vec<_>>().join("\n");
    match format {
        Format::Ocsf => lines(|message| ocsf::event(message).to_string()),
        Format::Ecs => lines(|message| ecs::event(message).to_string()),
        Format::CloudEvents => lines(|message| cloud_event(message).to_string()),
        Format::Cef => lines(cef::event),
        Format::Slack => chat::slack(batch).to_string(),
        Format::Teams => chat::teams(batch).to_string(),
        Format::Text => text::digest(batch),
        // JSON. A test checks that no other format gets here.
        _ => lines(|message| json!(message).to_string()),
    }
}

/// Identifies a batch by both ends, so that a receiver does not drop a longer batch as a repeat.
pub(super) fn batch_key(batch: &[Message]) -> String {
    match batch {
        [] => String::new(),
        [only] => only.key.clone(),
        [first, .., last] => format!("{}-{}", first.key, last.key),
    }
}

fn cloud_event(message: &Message) -> Value {
    json!({
        "specversion": "1.0",
        "id": message.key,
        "source": format!("/wardmesh/{}", message.tenant),
        "type": format!("wardmesh.{}", message.kind.as_str()),
        "subject": message.id,
        "time": message.at.to_rfc3339_millis(),
        "datacontenttype": "application/json",
        "data": message,
    })
}

/// Removes null and empty members, which the outside schemas do not allow.
fn pruned(value: Value) -> Value {
    match value {
        Value::Object(members) => {
            let members = members.into_iter().map(|(name, value)| (name, pruned(value)));
            Value::Object(members.filter(|(_, value)| !is_empty(value)).collect())
        }
        Value::Array(items) => {
            items.into_iter().map(pruned).filter(|item| !is_empty(item)).collect()
        }
        other => other,
    }
}

fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(members) => members.is_empty(),
        Value::Bool(_) | Value::Number(_) => false,
    }
}
