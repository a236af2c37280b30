//! RFC 5424 records.

use serde_json::Value;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::sinks::Format;

use super::text::line;
use crate::sinks::message::Message;

/// rsyslog splits a record over 8,096 bytes into broken ones.
pub(in crate::sinks) const RECORD_BYTES_MAX: usize = 8_000;

const LOCAL0: u8 = 16 * 8;

/// Limits on the items of a list and the bytes of a text, tried in turn until a record fits.
const REDUCTIONS: [(usize, usize); 4] = [(16, 512), (8, 256), (2, 128), (1, 64)];

pub(in crate::sinks) fn record(format: Format, message: &Message, node: &str) -> String {
    let level = match message.severity {
        Severity::Critical => 2,
        Severity::High => 3,
        Severity::Medium => 4,
        Severity::Low => 5,
        Severity::Informational => 6,
    };
    let (time, kind) = (message.at.to_rfc3339_millis(), message.kind.as_str());
    let header = format!("<{}>1 {time} {node:.255} wardmesh - {kind} -", LOCAL0 + level);
    let render = |message: &Message| {
        format!("{header} {}", super::render(format, std::slice::from_ref(message)))
    };
    let mut record = render(message);
    for (items, bytes) in REDUCTIONS {
        if record.len() > RECORD_BYTES_MAX {
            record = render(&reduced(message.clone(), items, bytes));
        }
    }
    record
}

/// Shortens the content and not the rendered text, which must stay valid JSON or CEF.
fn reduced(mut message: Message, items: usize, bytes: usize) -> Message {
    message.title = line(&message.title, 2 * bytes);
    message.sites.truncate(8 * items);
    message.devices.truncate(items);
    message.finding.medical_reached.truncate(items);
    for name in message.devices.iter_mut().filter_map(|host| host.name.as_mut()) {
        *name = line(name, bytes);
    }
    if let Some(Value::Object(detail)) = message.facts.get_mut("detail") {
        *detail = std::mem::take(detail).into_iter().take(items).collect();
    }
    shorten(&mut message.facts, items, bytes);
    message.facts["truncated"] = true.into();
    message
}

fn shorten(value: &mut Value, items: usize, bytes: usize) {
    match value {
        Value::String(text) => *text = line(text, bytes),
        Value::Array(list) => {
            list.truncate(items);
            list.iter_mut().for_each(|item| shorten(item, items, bytes));
        }
        Value::Object(members) => {
            members.values_mut().for_each(|member| shorten(member, items, bytes))
        }
        _ => {}
    }
}
