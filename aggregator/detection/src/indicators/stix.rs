//! STIX 2 indicators (STIX 2.1, section 4.7): their versions, and the terms on which their values are listed.

use std::collections::HashMap;

use serde_json::Value;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::indicator_terms::Terms;

use super::{IndicatorList, listing, pattern};

/// A pattern's tokens take up to 32 times its size.
const PATTERN_BYTES_MAX: usize = 8 << 20;

/// The characters of a threat's name that are kept.
const THREAT_LENGTH_MAX: usize = 100;

/// The marking definitions of TLP 1.0 (STIX 2.1, section 7.2.1.4), TLP 2.0 and OpenCTI, the strictest first.
const MARKINGS: [(&str, &str); 10] = [
    ("5e57c739-391a-4eb3-b6be-7d15ca92d5ed", "RED"),
    ("e828b379-4e03-4974-9ac4-e53a884c97c1", "RED"),
    ("939a9414-2ddd-4d32-a0cd-375ea402b003", "AMBER+STRICT"),
    ("826578e1-40ad-459f-bc73-ede076f81f37", "AMBER+STRICT"),
    ("f88d31f6-486f-44da-b317-01333bde0b82", "AMBER"),
    ("55d920b0-5e8b-4f79-9ee9-91f868d9b421", "AMBER"),
    ("34098fce-860f-48ae-8e50-ebd3cc5e41da", "GREEN"),
    ("bab4a63c-aed9-4cf5-a766-dfca5abac2bb", "GREEN"),
    ("613f2e26-407d-48c7-9eca-b8e91df99dc9", "WHITE"),
    ("94868c89-83c2-464b-929b-a1a8aa3c8487", "CLEAR"),
];

/// Whether an object is an address or name that a bundle merely mentions.
pub(super) fn is_observable(object: &Value) -> bool {
    object["value"].is_string() && object["id"].as_str().is_some_and(|id| id.contains("--"))
}

fn time(value: &Value) -> Option<Timestamp> {
    value.as_str()?.parse().ok()
}

/// Of the objects with one ID, the greatest counts. STIX makes a revocation final, but OpenCTI revokes an indicator
/// when it expires, and takes that back when it is reported again.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Version {
    pub(super) modified: Option<Timestamp>,
    pub(super) is_revoked: bool,
}

impl Version {
    pub(super) fn of(object: &Value) -> Self {
        Self { is_revoked: object["revoked"] == true, modified: time(&object["modified"]) }
    }
}

/// Leaves out the indicators that another of the objects supersedes.
pub(super) fn latest_versions(objects: &[Value]) -> impl Iterator<Item = &Value> {
    let mut latest = HashMap::<_, Version>::new();
    for object in objects.iter().filter(|one| one["type"] == "indicator" && one["id"].is_string()) {
        let known = latest.entry(object["id"].as_str()).or_default();
        *known = Version::of(object).max(*known);
    }
    objects.iter().filter(move |one| {
        latest.get(&one["id"].as_str()).is_none_or(|known| *known == Version::of(one))
    })
}

/// The first of an indicator's name and description that says more than its pattern, on one line.
fn threat(indicator: &Value, pattern: &str) -> String {
    let texts = ["name", "description"].into_iter().filter_map(|member| indicator[member].as_str());
    let text = texts.map(str::trim).find(|text| !pattern.contains(text)).unwrap_or_default();
    let words = text.split(|letter: char| letter.is_whitespace() || letter.is_control());
    let line = Vec::from_iter(words.filter(|word| !word.is_empty())).join(" ");
    match line.char_indices().nth(THREAT_LENGTH_MAX) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}

fn texts<'a>(indicator: &'a Value, member: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    indicator[member].as_array().into_iter().flatten().filter_map(Value::as_str)
}

/// OpenCTI rates an indicator by its own score, and exports a `confidence` that is about the source. The lower one counts.
fn confidence(indicator: &Value) -> Option<f64> {
    let extensions = indicator["extensions"].as_object().into_iter().flatten();
    let scores = extensions.map(|(_, extension)| &extension["score"]);
    let all = scores.chain([&indicator["x_opencti_score"], &indicator["confidence"]]);
    all.filter_map(Value::as_f64).reduce(f64::min)
}

fn terms(indicator: &Value, pattern: &str) -> Terms {
    let from = time(&indicator["valid_from"]);
    let is_marked = |id: &str| texts(indicator, "object_marking_refs").any(|own| own.ends_with(id));
    let marking = MARKINGS.iter().find(|(id, _)| is_marked(id));
    Terms {
        period: time(&indicator["valid_until"]).map(|until| listing::period(from, until)),
        confidence: confidence(indicator).map(|own| own.clamp(0.0, 100.0) as u8),
        marking: marking.map(|(_, level)| (*level).to_owned()).unwrap_or_default(),
        threat: threat(indicator, pattern),
        ..Terms::default()
    }
}

pub(super) fn read(indicator: &Value, list: &mut IndicatorList) {
    let pattern = indicator["pattern"].as_str().unwrap_or_default();
    // STIX 2.0 has the types in `labels`.
    let mut types = texts(indicator, "indicator_types").chain(texts(indicator, "labels"));
    if indicator["revoked"] == true {
        return list.skip(pattern, "revoked");
    }
    if types.any(|kind| kind.eq_ignore_ascii_case("benign")) {
        return list.skip(pattern, "benign");
    }
    if pattern.len() > PATTERN_BYTES_MAX {
        return list.skip(pattern, "the pattern exceeds the limit of 8 MiB");
    }
    let is_stix = indicator["pattern_type"].as_str().is_none_or(|kind| kind == "stix");
    let Some(branches) = pattern::branches(pattern).filter(|_| is_stix) else {
        return list.skip(pattern, "not a STIX pattern");
    };
    let terms = terms(indicator, pattern);
    if terms.period.is_none() && !indicator["valid_until"].is_null() {
        list.widen(pattern, "valid_until is unreadable, so it does not expire");
    }
    for branch in &branches {
        let terms = Terms { unseen: branch.unseen.clone(), ..terms.clone() };
        let ports =
            branch.ports.iter().copied().map(Some).chain(branch.ports.is_empty().then_some(None));
        for port in ports {
            for value in &branch.values {
                list.add_or_skip(value, Terms { port, ..terms.clone() });
            }
        }
    }
    let (used, unused): (Vec<_>, Vec<_>) = branches.iter().partition(|one| !one.values.is_empty());
    if used.is_empty() {
        list.skip(pattern, "no address, domain, URL, JA4 or certificate hash to search for");
    } else if used.iter().any(|one| !one.unseen.is_empty()) {
        list.widen(pattern, "each network value matches alone");
    } else if !unused.is_empty() {
        list.skip(pattern, "in part: only its network values are searched for");
    }
}
