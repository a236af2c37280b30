//! Elastic Common Schema 8.11. Facts that have no ECS field are under `wardmesh`.

use serde_json::{Value, json};
use wardmesh_domain::state::detection::findings::{Severity, Status};

use super::text::plain;
use super::{PRODUCT, VERSION, pruned};
use crate::sinks::message::{Kind, Message};

pub(super) fn event(message: &Message) -> Value {
    let (facts, device) = (&message.facts, json!(message.devices.first()));
    let (kind, category, dataset) = match message.kind {
        Kind::Finding(_) | Kind::Test => ("alert", Some("intrusion_detection"), "findings"),
        Kind::Exposure => ("alert", Some("vulnerability"), "exposures"),
        Kind::Audit => ("event", Some("configuration"), "audit"),
        Kind::Notice(_) => ("event", None, "work"),
        Kind::Heartbeat => ("state", None, "feed"),
        Kind::Gap(_) => ("pipeline_error", None, "feed"),
    };
    // The scale of Elastic Security.
    let severity = match message.severity {
        Severity::Informational => 1,
        Severity::Low => 21,
        Severity::Medium => 47,
        Severity::High => 73,
        Severity::Critical => 99,
    };
    let mac = |host: &Value| plain(&host["mac"]).to_uppercase().replace(':', "-");
    let source = if message.kind == Kind::Audit { &facts["from"] } else { &facts["source"]["ip"] };
    // Elasticsearch fixes a field's type, and reads dots in names as nesting.
    let mut flat = facts.clone();
    flat["detail"] = plain(&facts["detail"]).into();
    pruned(json!({
        "@timestamp": message.at.to_rfc3339_millis(),
        "ecs": {"version": "8.11.0"},
        "message": message.title,
        "event": {
            "id": message.key,
            "sequence": message.sequence,
            "kind": kind,
            "category": [category],
            "type": ["info"],
            "action": message.kind.as_str(),
            "module": "wardmesh",
            "dataset": format!("wardmesh.{dataset}"),
            "severity": severity,
            "start": facts["first_seen"],
            "end": facts["last_seen"],
            "url": message.link,
        },
        "observer": {"vendor": PRODUCT, "product": PRODUCT, "version": VERSION, "type": "ids"},
        "organization": {"id": message.tenant},
        "rule": {"name": message.rule},
        "host": {"id": device["device"], "name": device["name"], "ip": [device["ip"]], "mac": [mac(&device)], "type": device["class"]},
        "source": {"ip": source, "mac": mac(&facts["source"])},
        "destination": {"ip": facts["peer"]["ip"], "mac": mac(&facts["peer"]), "port": facts["port"]},
        "network": {"transport": facts["transport"], "protocol": facts["protocol"]},
        "threat": {
            "framework": message.list("techniques").first().map(|_| "MITRE ATT&CK"),
            "technique": {"id": facts["techniques"]},
        },
        "vulnerability": {"id": facts["cves"], "description": facts["advisory_title"]},
        "user": {"name": facts["by"]},
        "wardmesh": {
            "id": message.id,
            "severity": message.severity.as_str(),
            "status": message.status.map(Status::as_str),
            "sites": message.sites,
            "devices": message.devices,
            "first_step": message.first_step,
            "patient_safety": message.patient_safety,
            dataset: flat,
        },
    }))
}
