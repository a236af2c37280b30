//! The body of `POST /api/v2/alerts`.

use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::findings::Status;

use super::pruned;
use super::text::{body, by_urgency, fields};
use crate::sinks::message::{Kind, Message};

/// An alert ends by itself after this time. The worker repeats pending findings and exposures long before.
const LIFETIME: Duration = Duration::from_mins(15);

pub(in crate::sinks) fn alerts(batch: &[Message], now: Timestamp) -> Value {
    let current = by_urgency(batch);
    // Labels identify an alert, so one whose severity or sites have changed must be ended.
    let replaced = batch.iter().filter_map(|message| {
        let (severity, sites) = message.former.clone()?;
        let is_back = current
            .iter()
            .any(|one| (&one.id, one.severity, &one.sites) == (&message.id, severity, &sites));
        (!is_back).then(|| Message {
            severity,
            sites,
            status: Some(Status::Resolved),
            ..message.clone()
        })
    });
    replaced
        .map(|ended| alert(&ended, now))
        .chain(current.iter().map(|message| alert(message, now)))
        .collect()
}

fn alert(message: &Message, now: Timestamp) -> Value {
    let is_over = message.status.is_some_and(|status| !status.is_pending());
    let device = fields(message).into_iter().find(|(label, _)| *label == "Device");
    pruned(json!({
        "labels": {
            "alertname": message.rule,
            "service": "wardmesh",
            "tenant": message.tenant,
            "id": identity(message),
            "severity": message.severity.as_str(),
            "site": message.sites.join(","),
        },
        "annotations": {
            "summary": message.title,
            "description": body(message),
            "device": device.map(|(_, text)| text),
            "first_step": message.first_step,
            "patient_safety": message.patient_safety,
        },
        "startsAt": message.at.min(now).to_rfc3339_millis(),
        "endsAt": if is_over { now } else { now.plus(LIFETIME) }.to_rfc3339_millis(),
        "generatorURL": message.link,
    }))
}

/// An exposure keeps its identity when it is repeated.
fn identity(message: &Message) -> String {
    let fact = |name: &str| message.facts[name].as_str().unwrap_or_default();
    match message.kind {
        Kind::Exposure => format!("{} {} {}", fact("advisory"), fact("state"), fact("product")),
        _ => message.id.clone(),
    }
}
