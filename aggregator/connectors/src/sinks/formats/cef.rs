//! ArcSight's Common Event Format, version 0.

use serde_json::json;
use wardmesh_domain::state::detection::findings::{Severity, Status};

use super::text::{fields, line, plain};
use super::{PRODUCT, VERSION};
use crate::sinks::message::{Kind, Message};

/// The limits of the name and of `msg` in the CEF dictionary.
const NAME_BYTES_MAX: usize = 512;
const VALUE_BYTES_MAX: usize = 1_023;

pub(super) fn event(message: &Message) -> String {
    let header = |text: &str| line(text, NAME_BYTES_MAX).replace('\\', "\\\\").replace('|', "\\|");
    let severity = match message.severity {
        Severity::Informational => 1,
        Severity::Low => 3,
        Severity::Medium => 5,
        Severity::High => 8,
        Severity::Critical => 10,
    };
    let (rule, title) = (header(&message.rule), header(&message.title));
    format!("CEF:0|{PRODUCT}|{PRODUCT}|{VERSION}|{rule}|{title}|{severity}|{}", extension(message))
}

fn extension(message: &Message) -> String {
    let (facts, device) = (&message.facts, json!(message.devices.first()));
    let mut pairs = Vec::new();
    let mut put = |key: &str, label: Option<&str>, value: String| {
        if !value.is_empty() {
            pairs.extend(label.map(|label| format!("{key}Label={label}")));
            let value = line(&value, VALUE_BYTES_MAX).replace('\\', "\\\\").replace('=', "\\=");
            pairs.push(format!("{key}={value}"));
        }
    };
    put("rt", None, message.at.as_millis().to_string());
    put("externalId", None, message.id.clone());
    put("cat", None, message.kind.as_str().to_owned());
    put("act", None, message.status.map(Status::as_str).unwrap_or_default().to_owned());
    let source = if message.kind == Kind::Audit { &facts["from"] } else { &device["ip"] };
    for (ip, v4, v6, label) in [
        (plain(source), "src", "c6a2", "Source IPv6 Address"),
        (plain(&facts["peer"]["ip"]), "dst", "c6a3", "Destination IPv6 Address"),
    ] {
        if ip.contains(':') { put(v6, Some(label), ip) } else { put(v4, None, ip) }
    }
    for (key, value) in [
        ("shost", &device["name"]),
        ("smac", &device["mac"]),
        ("suser", &facts["by"]),
        ("dhost", &facts["peer"]["name"]),
        ("dpt", &facts["port"]),
        ("proto", &facts["transport"]),
        ("app", &facts["protocol"]),
        ("cnt", &facts["count"]),
        ("reason", &facts["reason"]),
        ("start", &json!(message.millis("first_seen"))),
        ("end", &json!(message.millis("last_seen"))),
    ] {
        put(key, None, plain(value));
    }
    put("cn1", Some("sequence"), message.sequence.to_string());
    put("cs1", Some("site"), message.sites.join(","));
    put("cs2", Some("deviceClass"), plain(&device["class"]));
    put("cs3", Some("technique"), plain(&facts["techniques"]));
    put("cs4", Some("firstStep"), message.first_step.clone());
    put("cs5", Some("patientSafety"), message.patient_safety.clone());
    put("cs6", Some("key"), message.key.clone());
    put("flexString1", Some("link"), message.link.clone());
    put("msg", None, remaining_facts(message));
    pairs.join(" ")
}

/// The facts that have no CEF key.
fn remaining_facts(message: &Message) -> String {
    if message.kind == Kind::Audit {
        return plain(&message.facts);
    }
    let has_key = |label: &str| {
        matches!(label, "Site" | "First step" | "Patient safety" | "Technique" | "Last seen")
    };
    // A receiver gets each step as a finding.
    let rest = fields(message).into_iter().skip(message.finding.story().len());
    let rest = rest.filter(|(label, _)| !has_key(label));
    rest.map(|(label, text)| format!("{label}: {text}")).collect::<Vec<_>>().join(". ")
}
