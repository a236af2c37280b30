//! A campaign or another finding as a STIX 2.1 bundle. IDs are derived, so a later export updates the same objects.

use std::collections::BTreeMap;
use std::net::IpAddr;

use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use serde_json::{Value, json};
use uuid::{Builder, Variant, Version};
use wardmesh_common::indicator::Indicator;
use wardmesh_common::rule::RuleName;
use wardmesh_detection::findings::{FindingFacts, Host};
use wardmesh_domain::state::detection::findings::Finding;

use super::{PRODUCT, pruned};

/// The UUIDv5 namespace of observables (STIX 2.1 section 2.9).
const NAMESPACE: u128 = 0x00ab_edb4_aa42_466c_9c01_fed2_3315_a9b7;

/// TLP:AMBER (section 7.2.1.4).
const AMBER: &str = "marking-definition--f88d31f6-486f-44da-b317-01333bde0b82";

/// `members` are the findings of a campaign. `redact` leaves out site names, devices and their addresses.
pub fn bundle(
    root: &(Finding, FindingFacts),
    members: &[(Finding, FindingFacts)],
    redact: bool,
) -> Value {
    let (finding, facts) = root;
    let all = || std::iter::once(root).chain(members);
    let modified =
        all().map(|(one, _)| one.changed_at.max(one.last_seen)).fold(finding.raised_at, Ord::max);
    let mut bundle = Bundle {
        seed: format!("{} {redact}", finding.id),
        created: finding.raised_at.to_rfc3339_millis(),
        modified: modified.to_rfc3339_millis(),
        objects: BTreeMap::new(),
    };
    let is_campaign = finding.rule == RuleName::Campaign;
    let name = if redact {
        format!("{} at {} healthcare sites", finding.rule, finding.sites.len())
    } else {
        facts.title.clone()
    };
    let subject = bundle.add(
        if is_campaign { "campaign" } else { "incident" },
        "",
        json!({
            "name": name,
            "first_seen": is_campaign.then(|| finding.first_seen.to_rfc3339_millis()),
            "last_seen": is_campaign.then(|| finding.last_seen.max(finding.first_seen).to_rfc3339_millis()),
            "external_references": [{"source_name": PRODUCT, "external_id": finding.id.to_string()}],
        }),
    );
    // STIX defines no specific relationships for an incident.
    let verb = |verb| if is_campaign { verb } else { "related-to" };
    for (number, site) in (1..).zip(&finding.sites) {
        let name = if redact { format!("Site {number}") } else { site.to_string() };
        let identity =
            json!({"name": name, "identity_class": "organization", "sectors": ["healthcare"]});
        let identity = bundle.add("identity", &name, identity);
        bundle.relate(&subject, verb("targets"), &identity);
    }
    for (member, facts) in all() {
        for technique in &facts.techniques {
            let pattern = bundle.attack_pattern(technique);
            bundle.relate(&subject, verb("uses"), &pattern);
        }
        if let Some(indicator) = bundle.indicator(member) {
            bundle.relate(&indicator, verb("indicates"), &subject);
        }
        if let Some(host) = facts.source.as_ref().filter(|_| !redact) {
            let source = bundle.source(member, &facts.title, host);
            bundle.relate(&subject, verb("uses"), &source);
        }
    }
    let id = identifier("bundle", &format!("{} {}", bundle.seed, bundle.modified), Version::Random);
    json!({"type": "bundle", "id": id, "objects": bundle.objects.into_values().collect::<Value>()})
}

struct Bundle {
    seed: String,
    created: String,
    modified: String,
    objects: BTreeMap<String, Value>,
}

impl Bundle {
    fn add(&mut self, kind: &str, key: &str, mut object: Value) -> String {
        object["created"] = json!(self.created);
        object["modified"] = json!(self.modified);
        self.insert(
            kind,
            identifier(kind, &format!("{} {kind} {key}", self.seed), Version::Random),
            object,
        )
    }

    fn insert(&mut self, kind: &str, id: String, mut object: Value) -> String {
        object["type"] = json!(kind);
        object["spec_version"] = json!("2.1");
        object["id"] = json!(id);
        object["object_marking_refs"] = json!([AMBER]);
        self.objects.insert(id.clone(), pruned(object));
        id
    }

    fn relate(&mut self, source: &str, verb: &str, target: &str) {
        let relationship =
            json!({"source_ref": source, "relationship_type": verb, "target_ref": target});
        self.add("relationship", &format!("{source} {target}"), relationship);
    }

    fn attack_pattern(&mut self, technique: &str) -> String {
        let reference = json!({"source_name": "mitre-attack", "external_id": technique});
        self.add(
            "attack-pattern",
            technique,
            json!({"name": technique, "external_references": [reference]}),
        )
    }

    fn indicator(&mut self, finding: &Finding) -> Option<String> {
        let value = (finding.rule == RuleName::IndicatorSeen).then_some(&finding.cause.subject)?;
        let indicator = json!({
            "name": value,
            "description": "Seen in network traffic.",
            "indicator_types": ["malicious-activity"],
            "pattern_type": "stix",
            "pattern": pattern(value)?,
            "valid_from": finding.first_seen.to_rfc3339_millis(),
        });
        Some(self.add("indicator", value, indicator))
    }

    fn source(&mut self, finding: &Finding, title: &str, host: &Host) -> String {
        let source = json!({
            "name": host.label(),
            "description": title,
            "first_seen": finding.first_seen.to_rfc3339_millis(),
            "last_seen": finding.last_seen.to_rfc3339_millis(),
        });
        let source = self.add("infrastructure", &finding.id.to_string(), source);
        for address in host.ip.iter().chain(&host.mac) {
            let (kind, observable) =
                (address.parse().map_or("mac-addr", address_type), json!({"value": address}));
            let observable = self.insert(
                kind,
                identifier(kind, &observable.to_string(), Version::Sha1),
                observable,
            );
            self.relate(&source, "consists-of", &observable);
        }
        source
    }
}

const fn address_type(ip: IpAddr) -> &'static str {
    if ip.is_ipv4() { "ipv4-addr" } else { "ipv6-addr" }
}

fn pattern(value: &str) -> Option<String> {
    let comparison = match (value.parse::<ipnet::IpNet>(), value.parse()) {
        (Ok(network), _) => format!("{}:value ISSUBSET", address_type(network.addr())),
        (_, Ok(Indicator::Address(ip))) => format!("{}:value =", address_type(ip)),
        (_, Ok(Indicator::Domain(_))) => "domain-name:value =".to_owned(),
        (_, Ok(Indicator::Certificate(_))) => "x509-certificate:hashes.'SHA-256' =".to_owned(),
        (_, Ok(Indicator::Client(_))) => "network-traffic:x_ja4 =".to_owned(),
        _ if value.contains("://") => "url:value =".to_owned(),
        _ => return None,
    };
    Some(format!("[{comparison} '{}']", value.replace('\\', "\\\\").replace('\'', "\\'")))
}

/// A name-based UUID. STIX asks for version 5 in observables and for version 4 elsewhere.
fn identifier(kind: &str, name: &str, version: Version) -> String {
    let hash =
        digest(&SHA1_FOR_LEGACY_USE_ONLY, &[&NAMESPACE.to_be_bytes(), name.as_bytes()].concat());
    let bytes = hash.as_ref().first_chunk().copied().unwrap_or_default();
    let uuid = Builder::from_bytes(bytes).with_variant(Variant::RFC4122).with_version(version);
    format!("{kind}--{}", uuid.into_uuid())
}
