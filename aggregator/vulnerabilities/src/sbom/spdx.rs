//! SPDX 2 as JSON or tag-value, and SPDX 3 as JSON-LD.

use std::collections::HashMap;

use serde_json::{Value, json};
use wardmesh_domain::state::vulnerabilities::publications::ProductStatus;
use wardmesh_domain::state::vulnerabilities::sboms::{Component, Sbom, Statement};
use wardmesh_files::lines;

use super::{ITEMS_MAX, add_component, add_statement, items, prefer_cve, prose, text};
use crate::advisories::identifier::Identifier;

/// Package URLs and CPE names of one package.
const REFERENCES_MAX: usize = 256;

/// The name of a form of SPDX that is not read, if the text has it.
pub(super) fn unsupported_form(content: &str) -> Option<&'static str> {
    match content.trim_start().chars().next()? {
        '{' | '[' => None,
        '<' if content.contains("<spdxVersion>") => Some("XML"),
        '<' => content.contains("spdx.org/rdf/terms").then_some("RDF"),
        _ => lines(content).any(|line| line.starts_with("spdxVersion:")).then_some("YAML"),
    }
}

/// Converts the packages of a tag-value document to their JSON form.
pub(super) fn tags_to_json(content: &str) -> Result<Value, String> {
    let (mut document, mut packages) = (json!({}), Vec::<Value>::new());
    let (mut open_text, mut in_package) = (None, false);
    for (number, line) in (1..).zip(lines(content)) {
        let is_text = open_text.is_some() || line.trim_start().starts_with('#');
        open_text = open_text
            .or((!is_text && line.contains("<text>")).then_some(number))
            .filter(|_| !line.contains("</text>"));
        let Some((tag, value)) = line.split_once(':').filter(|_| !is_text) else { continue };
        let (value, has_room) = (value.trim(), packages.len() <= ITEMS_MAX);
        match (tag.trim(), packages.last_mut().filter(|_| in_package)) {
            ("SPDXVersion", _) => document["spdxVersion"] = value.into(),
            ("PackageName", _) if has_room => {
                packages.push(json!({"name": value, "externalRefs": []}));
                in_package = true;
            }
            ("FileName" | "SnippetSPDXID", _) => in_package = false,
            ("SPDXID", Some(package)) => package["SPDXID"] = value.into(),
            ("PackageVersion", Some(package)) => package["versionInfo"] = value.into(),
            ("PackageOriginator", Some(package)) => package["originator"] = value.into(),
            ("PackageSupplier", Some(package)) => package["supplier"] = value.into(),
            ("ExternalRef", Some(package)) => match package["externalRefs"].as_array_mut() {
                Some(all) if all.len() < REFERENCES_MAX => {
                    all.push(value.split_whitespace().nth(2).into())
                }
                _ => {
                    return Err(format!(
                        "line {number}: a package has more than {REFERENCES_MAX} external references"
                    ));
                }
            },
            _ => {}
        }
    }
    if let Some(number) = open_text {
        return Err(format!("line {number}: <text> is not closed"));
    }
    document["packages"] = packages.into();
    Ok(document)
}

/// A package's ID, followed by the package URLs and CPE names among some texts.
fn references(id: String, others: impl Iterator<Item = String>) -> Vec<String> {
    [id].into_iter().chain(others.filter(|other| Identifier::read(other).is_some())).collect()
}

pub(super) fn read_2(document: &Value, sbom: &mut Sbom) -> Result<(), String> {
    sbom.format = format!("{:.20}", text(document, &["/spdxVersion"]).replace('-', " "));
    items(document, "packages").iter().try_for_each(|package| {
        // `Organization: Example (mail address)`
        let agent = text(package, &["/originator", "/supplier"]);
        let supplier = agent
            .strip_prefix("Organization:")
            .and_then(|rest| rest.split('(').next())
            .unwrap_or_default();
        let locators =
            items(package, "externalRefs").iter().map(|one| text(one, &["/referenceLocator", ""]));
        let component = Component {
            name: text(package, &["/name", "/SPDXID"]),
            version: text(package, &["/versionInfo"]),
            supplier: supplier.trim().to_owned(),
            references: references(text(package, &["/SPDXID"]), locators),
        };
        add_component(sbom, component)
    })
}

pub(super) fn read_3(document: &Value, sbom: &mut Sbom) -> Result<(), String> {
    sbom.format = "SPDX 3".to_owned();
    let (graph, id) =
        (items(document, "@graph"), |element: &Value| text(element, &["/spdxId", "/@id"]));
    if graph.iter().any(|element| items(element, "externalIdentifier").len() > REFERENCES_MAX) {
        return Err(format!(
            "an element exceeds the limit of {REFERENCES_MAX} external identifiers"
        ));
    }
    let elements: HashMap<_, _> = graph.iter().map(|element| (id(element), element)).collect();
    let follow = |element: &Value, pointers: &[&str]| {
        elements.get(&text(element, pointers)).copied().unwrap_or(&Value::Null)
    };
    for element in graph {
        let status = match text(element, &["/type", "/@type"]).as_str() {
            "software_Package" => {
                let component = Component {
                    name: text(element, &["/name", "/spdxId"]),
                    version: text(element, &["/software_packageVersion"]),
                    supplier: text(
                        follow(element, &["/originatedBy/0", "/suppliedBy"]),
                        &["/name"],
                    ),
                    references: references(id(element), names(element, "/software_packageUrl")),
                };
                add_component(sbom, component)?;
                continue;
            }
            "software_Sbom" => {
                if let [root] = items(element, "rootElement") {
                    sbom.roots.push(text(root, &[""]));
                }
                continue;
            }
            "security_VexAffectedVulnAssessmentRelationship" => ProductStatus::Affected,
            "security_VexFixedVulnAssessmentRelationship" => ProductStatus::Fixed,
            "security_VexNotAffectedVulnAssessmentRelationship" => ProductStatus::NotAffected,
            "security_VexUnderInvestigationVulnAssessmentRelationship" => {
                ProductStatus::UnderInvestigation
            }
            _ => continue,
        };
        let template = Statement {
            vulnerability: prefer_cve(names(follow(element, &["/from"]), "/name")),
            status,
            justification: prose(
                element,
                &["/security_justificationType", "/security_impactStatement"],
            ),
            remedy: prose(element, &["/security_actionStatement"]),
            ..Statement::default()
        };
        for target in element
            .get("security_assessedElement")
            .map_or(items(element, "to"), std::slice::from_ref)
        {
            add_statement(
                sbom,
                Statement { target: text(target, &["", "/spdxId"]), ..template.clone() },
            )?;
        }
    }
    Ok(())
}

/// One member of an element, and its external identifiers.
fn names(element: &Value, pointer: &str) -> impl Iterator<Item = String> {
    let external =
        items(element, "externalIdentifier").iter().map(|one| text(one, &["/identifier"]));
    [text(element, &[pointer])].into_iter().chain(external)
}
