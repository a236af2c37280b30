//! Open Cybersecurity Schema Framework 1.8.0, without profiles. Facts that have no attribute are under `unmapped`.

use serde_json::{Value, json};
use wardmesh_detection::findings::Host;
use wardmesh_domain::state::detection::changes::Transition;
use wardmesh_domain::state::detection::findings::{Severity, Status};

use super::text::plain;
use super::{PRODUCT, VERSION, pruned};
use crate::sinks::message::{Kind, Message};

/// The ID of "Other" in every enumeration.
const OTHER: u32 = 99;

pub(super) fn event(message: &Message) -> Value {
    let (class, class_name, specific) = match message.kind {
        Kind::Finding(_) | Kind::Test => (2004, "Detection Finding", detection(message)),
        Kind::Exposure => (2002, "Vulnerability Finding", vulnerability(message)),
        Kind::Audit => (6003, "API Activity", api_activity(&message.facts)),
        Kind::Gap(_) | Kind::Heartbeat | Kind::Notice(_) => (0, "Base Event", json!({})),
    };
    let (activity, activity_name) = match message.kind {
        Kind::Finding(Transition::Created) | Kind::Exposure | Kind::Test => (1, "Create"),
        Kind::Finding(Transition::Resolved) => (3, "Close"),
        Kind::Finding(_) => (2, "Update"),
        Kind::Notice(occasion) => (OTHER, occasion.as_str()),
        Kind::Heartbeat => (OTHER, "Heartbeat"),
        Kind::Audit | Kind::Gap(_) => (OTHER, message.facts["what"].as_str().unwrap_or("Gap")),
    };
    let (severity_id, severity) = match message.severity {
        Severity::Informational => (1, "Informational"),
        Severity::Low => (2, "Low"),
        Severity::Medium => (3, "Medium"),
        Severity::High => (4, "High"),
        Severity::Critical => (5, "Critical"),
    };
    let labels: Vec<_> = message.sites.iter().map(|site| format!("site:{site}")).collect();
    let mut event = json!({
        "category_uid": class / 1_000,
        "class_uid": class,
        "class_name": class_name,
        "activity_id": activity,
        "activity_name": activity_name,
        "type_uid": class * 100 + activity,
        "time": message.at.as_millis(),
        "severity_id": severity_id,
        "severity": severity,
        "message": message.title,
        "metadata": {
            "version": "1.8.0",
            "product": {"name": PRODUCT, "vendor_name": PRODUCT, "version": VERSION},
            "uid": message.key,
            "sequence": message.sequence,
            "tenant_uid": message.tenant,
            "labels": labels,
        },
        "unmapped": {"wardmesh": {"sites": message.sites, "patient_safety": message.patient_safety, "facts": message.facts}},
    });
    if let (Value::Object(event), Value::Object(specific)) = (&mut event, specific) {
        event.extend(specific);
    }
    pruned(event)
}

fn finding(message: &Message) -> Value {
    let status = message.status.map(|status| match status {
        Status::Open => 1,
        Status::Ack | Status::InProgress => 2,
        Status::Suppressed => 3,
        Status::Resolved => 4,
    });
    let attack = |technique: &Value| match plain(technique).split_once('.') {
        Some((parent, _)) => {
            json!({"technique": {"uid": parent}, "sub_technique": {"uid": technique}})
        }
        None => json!({"technique": {"uid": technique}}),
    };
    let resource = |host: &Host| json!({"uid": host.device, "name": name(host), "ip": host.ip, "type": host.class});
    let device = message.devices.first().map(|host| {
        let mut device = endpoint(host);
        device["type_id"] = host.class.as_ref().map_or(0, |_| OTHER).into();
        device["type"] = json!(host.class);
        device
    });
    json!({
        "status_id": status,
        "device": device,
        "resources": message.devices.iter().map(resource).collect::<Value>(),
        "finding_info": {
            "uid": message.id,
            "title": message.title,
            "src_url": message.link,
            "analytic": {"name": message.rule, "type_id": 1},
            "attacks": message.list("techniques").iter().map(attack).collect::<Value>(),
            "first_seen_time": message.millis("first_seen"),
            "last_seen_time": message.millis("last_seen"),
        },
    })
}

/// An endpoint must have more than a MAC address.
fn name(host: &Host) -> Option<&String> {
    host.name.as_ref().or(host.ip.as_ref()).or(host.mac.as_ref())
}

fn endpoint(host: &Host) -> Value {
    json!({"uid": host.device, "name": name(host), "ip": host.ip, "mac": host.mac})
}

fn detection(message: &Message) -> Value {
    let mut peer = message.finding.peer.as_ref().map(endpoint);
    if let Some(peer) = &mut peer {
        peer["port"] = message.facts["port"].clone();
    }
    let mut event = finding(message);
    event["is_alert"] = (message.status == Some(Status::Open) && message.kind != Kind::Test).into();
    event["count"] = message.facts["count"].clone();
    event["evidences"] = json!([{"src_endpoint": message.finding.source.as_ref().map(endpoint), "dst_endpoint": peer}]);
    event["remediation"] = json!({"desc": message.first_step});
    event
}

/// A vulnerability has either an advisory or a CVE.
fn vulnerability(message: &Message) -> Value {
    let facts = &message.facts;
    let advisory = json!({
        "advisory": {"uid": facts["advisory"], "title": facts["advisory_title"]},
        "is_exploit_available": facts["known_exploited"].as_bool().filter(|known| *known),
        "remediation": {"desc": message.first_step},
    });
    let cves = message.list("cves").iter().map(|cve| json!({"cve": {"uid": cve}}));
    let mut event = finding(message);
    event["vulnerabilities"] = std::iter::once(advisory).chain(cves).collect();
    event
}

fn api_activity(entry: &Value) -> Value {
    let is_refused = matches!(entry["what"].as_str(), Some("denied" | "unauthorized"));
    let ip = entry["from"].as_str().and_then(|from| from.parse::<std::net::IpAddr>().ok());
    json!({
        "status_id": if is_refused { 2 } else { 1 },
        "actor": {"user": {"name": entry["by"].as_str().filter(|by| !by.is_empty()).unwrap_or("unknown")}},
        "api": {"operation": entry["what"]},
        "src_endpoint": {"ip": ip, "name": ip.is_none().then_some("unknown")},
        "resources": [{"uid": entry["about"]}],
    })
}
