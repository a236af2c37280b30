//! CycloneDX 1.x, with embedded or separate VEX.

use serde_json::Value;
use wardmesh_domain::state::vulnerabilities::publications::ProductStatus;
use wardmesh_domain::state::vulnerabilities::sboms::{Component, Sbom, Statement};

use super::{add_component, add_statement, items, prefer_cve, prose, text};
use crate::advisories::tenths;

pub(super) fn read(document: &Value, sbom: &mut Sbom) -> Result<(), String> {
    sbom.format = format!("CycloneDX {:.16}", text(document, &["/specVersion"]));
    let root = &document["metadata"]["component"];
    sbom.roots = references(root);
    components(root, sbom)?;
    components(document, sbom)?;
    items(document, "vulnerabilities").iter().try_for_each(|one| statements(one, sbom))
}

fn references(component: &Value) -> Vec<String> {
    let mut all =
        Vec::from(["/bom-ref", "/purl", "/cpe"].map(|pointer| text(component, &[pointer])));
    // The first package URL counts.
    all.splice(..0, with_source(component));
    all
}

/// The package URL with the source package, which Trivy gives as a property.
fn with_source(component: &Value) -> Option<String> {
    let mut properties = items(component, "properties").iter();
    let source =
        text(properties.find(|one| one["name"] == "aquasecurity:trivy:SrcName")?, &["/value"]);
    let purl = text(component, &["/purl"]);
    let source: String = url::form_urlencoded::byte_serialize(source.as_bytes()).collect();
    let separator = if purl.contains('?') { '&' } else { '?' };
    (!purl.is_empty() && !purl.contains("upstream="))
        .then(|| format!("{purl}{separator}upstream={source}"))
}

fn components(parent: &Value, sbom: &mut Sbom) -> Result<(), String> {
    // Excluded components are not in the product.
    for one in items(parent, "components").iter().filter(|one| one["scope"] != "excluded") {
        let supplier = text(one, &["/manufacturer/name", "/publisher", "/supplier/name"]);
        let (name, version) = (text(one, &["/name", "/purl"]), text(one, &["/version"]));
        if one["type"] != "file" || !version.is_empty() {
            add_component(
                sbom,
                Component { name, version, supplier, references: references(one) },
            )?;
        }
        components(one, sbom)?;
    }
    Ok(())
}

fn statements(vulnerability: &Value, sbom: &mut Sbom) -> Result<(), String> {
    let names = [vulnerability].into_iter().chain(items(vulnerability, "references"));
    let ratings = items(vulnerability, "ratings")
        .iter()
        .filter(|one| one["method"].as_str().is_none_or(|method| method.starts_with("CVSS")));
    let template = Statement {
        vulnerability: prefer_cve(names.map(|one| text(one, &["/id"]))),
        status: match text(vulnerability, &["/analysis/state"]).as_str() {
            "exploitable" => ProductStatus::Affected,
            "in_triage" => ProductStatus::UnderInvestigation,
            "resolved" | "resolved_with_pedigree" => ProductStatus::Fixed,
            "not_affected" | "false_positive" => ProductStatus::NotAffected,
            "" => ProductStatus::Unstated,
            other => return Err(format!("'{other:.40}' is not a CycloneDX analysis state")),
        },
        justification: prose(vulnerability, &["/analysis/justification", "/analysis/detail"]),
        remedy: prose(vulnerability, &["/recommendation", "/workaround"]),
        cvss: ratings
            .filter_map(|one| Some((tenths(&one["score"])?, text(one, &["/vector"]))))
            .max(),
        ..Statement::default()
    };
    for affected in or_one(items(vulnerability, "affects")) {
        let reference = text(affected, &["/ref"]);
        // A BOM-Link has the reference as its URL-encoded fragment.
        let target = match reference.strip_prefix("urn:cdx:") {
            Some(link) => {
                link.split_once('#').map_or_else(String::new, |(_, fragment)| decoded(fragment))
            }
            None if sbom.roots.contains(&reference) => String::new(),
            None => reference,
        };
        for version in or_one(items(affected, "versions")) {
            let status = if version["status"] == "unaffected" {
                ProductStatus::NotAffected
            } else {
                template.status
            };
            let versions = text(version, &["/version", "/range"]);
            add_statement(
                sbom,
                Statement { target: target.clone(), versions, status, ..template.clone() },
            )?;
        }
    }
    Ok(())
}

/// An empty list restricts nothing, like one item without members.
fn or_one(list: &[Value]) -> &[Value] {
    if list.is_empty() { &[Value::Null] } else { list }
}

fn decoded(fragment: &str) -> String {
    let escaped = format!("={}", fragment.replace('+', "%2B").replace('&', "%26"));
    url::form_urlencoded::parse(escaped.as_bytes()).map(|(_, value)| value).collect()
}
