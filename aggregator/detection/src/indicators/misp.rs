//! Attributes in the MISP core format (<https://misp-project.org/datamodels>).

use serde_json::Value;
use wardmesh_domain::state::detection::indicator_terms::Terms;

use super::IndicatorList;

const TYPES: [&str; 8] =
    ["domain", "hostname", "ip", "ip-dst", "ip-src", "uri", "url", "x509-fingerprint-sha256"];

/// A boolean, which some exports write as a number or a string.
pub(super) fn flag(value: &Value) -> Option<bool> {
    let number = value.as_u64().or_else(|| value.as_str()?.parse().ok());
    value.as_bool().or(number.map(|number| number != 0)).or_else(|| value.as_str()?.parse().ok())
}

pub(super) fn read(attribute: &Value, list: &mut IndicatorList) {
    let text = |member: &str| attribute[member].as_str().unwrap_or_default();
    let (kind, value) = (text("type"), text("value"));
    if flag(&attribute["deleted"]) == Some(true) {
        return list.skip(value, "deleted");
    }
    if flag(&attribute["to_ids"]) == Some(false) {
        return list.skip(value, "to_ids is false");
    }
    let terms = Terms::default();
    match kind.split_once('|').zip(value.split_once('|')) {
        Some((("domain", "ip"), (domain, ip))) => {
            [domain, ip].into_iter().for_each(|part| list.add_or_skip(part, terms.clone()))
        }
        Some(((kind, "port"), (host, port))) if TYPES.contains(&kind) => {
            list.add_or_skip(host, Terms { port: port.trim().parse().ok(), ..terms })
        }
        _ if TYPES.contains(&kind) || text("object_relation") == "ja4-fingerprint" => {
            list.add_or_skip(value, terms)
        }
        _ => list.skip(value, &format!("sensors do not record the type {kind:.40}")),
    }
}
