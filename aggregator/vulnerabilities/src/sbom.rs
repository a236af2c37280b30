//! Reads SBOMs (CycloneDX, SPDX 2 and 3) and VEX documents (CycloneDX, SPDX 3, OpenVEX, CSAF).

mod cyclonedx;
mod spdx;
#[cfg(test)]
mod tests;
mod vex;
mod xml;

use std::collections::BTreeSet;

use serde_json::Value;
use wardmesh_domain::state::vulnerabilities::sboms::{Component, Model, Sbom, Statement};
use wardmesh_inventory::words::{fold, is_among};

use super::advisories::identifier::Identifier;

/// Components, and statements, of one document.
const ITEMS_MAX: usize = 20_000;

/// Characters that are kept of a justification or remedy.
const PROSE_MAX: usize = 1_000;

/// Bytes of a name, version or reference.
const NAME_BYTES_MAX: usize = 2_048;

/// Reads a document about a model.
pub fn read(bytes: &[u8], model: Model) -> Result<Sbom, String> {
    let content = wardmesh_files::text(bytes).map_err(|cause| cause.to_string())?;
    if let Some(form) = spdx::unsupported_form(&content) {
        return Err(format!("SPDX in {form} is not supported: convert it to JSON or tag-value"));
    }
    let document = match content.trim_start().chars().next() {
        Some('{' | '[') => {
            wardmesh_files::json(content.as_bytes()).map_err(|cause| cause.to_string())?
        }
        Some('<') => xml::to_json(content.trim_start())?,
        _ => spdx::tags_to_json(&content)?,
    };
    let has = |member: &str| document.get(member).is_some();
    let mut sbom = Sbom { model, ..Sbom::default() };
    match () {
        () if has("bomFormat") => cyclonedx::read(&document, &mut sbom),
        () if has("spdxVersion") => spdx::read_2(&document, &mut sbom),
        () if has("@graph") => spdx::read_3(&document, &mut sbom),
        () if has("statements") => vex::read_openvex(&document, &mut sbom),
        () if has("document") => vex::read_csaf(bytes, &mut sbom),
        () => Err(
            "the file is not CycloneDX (JSON or XML), SPDX (JSON or tag-value), OpenVEX or CSAF"
                .to_owned(),
        ),
    }?;
    let is_embedded = !sbom.components.is_empty();
    if !is_embedded && sbom.statements.is_empty() {
        return Err(format!(
            "the {} document has no components and no VEX statements",
            sbom.format
        ));
    }
    sbom.statements.iter_mut().for_each(|one| one.is_embedded = is_embedded);
    Ok(sbom)
}

/// Drops the components of a VEX document that lists only those it refers to.
pub fn only_vex(mut sbom: Sbom) -> Result<Sbom, String> {
    if sbom.statements.is_empty() {
        return Err(format!("the {} document has no VEX statements", sbom.format));
    }
    let components = std::mem::take(&mut sbom.components);
    for statement in &mut sbom.statements {
        statement.is_embedded = false;
        if let Some(own) = components.iter().find(|one| one.references.contains(&statement.target))
        {
            statement.target.clone_from(
                own.references.iter().find(|one| one.starts_with("pkg:")).unwrap_or(&own.name),
            );
            if statement.versions.is_empty() {
                statement.versions.clone_from(&own.version);
            }
        }
    }
    Ok(sbom)
}

fn check(kind: &str, count: usize, texts: [&String; 3]) -> Result<(), String> {
    match texts.iter().find(|text| text.len() > NAME_BYTES_MAX) {
        _ if count >= ITEMS_MAX => {
            Err(format!("the document exceeds the limit of {ITEMS_MAX} {kind}s"))
        }
        _ if texts[0].is_empty() => Err(format!("{kind} {} has no name or ID", count + 1)),
        Some(long) => Err(format!("'{long:.40}…' exceeds the limit of {NAME_BYTES_MAX} bytes")),
        None => Ok(()),
    }
}

fn add_component(sbom: &mut Sbom, mut component: Component) -> Result<(), String> {
    check(
        "component",
        sbom.components.len(),
        [&component.name, &component.version, &component.supplier],
    )?;
    component.references.retain(|reference| !reference.is_empty());
    component.references.dedup();
    if component.version.is_empty() {
        component.version = component
            .references
            .iter()
            .find_map(|one| Identifier::read(one)?.version)
            .unwrap_or_default();
    }
    sbom.components.push(component);
    Ok(())
}

fn add_statement(sbom: &mut Sbom, mut statement: Statement) -> Result<(), String> {
    let vector = statement.cvss.as_ref().map_or(&statement.target, |(_, vector)| vector);
    for text in [vector, &statement.target] {
        check(
            "VEX statement",
            sbom.statements.len(),
            [&statement.vulnerability, &statement.versions, text],
        )?;
    }
    statement.vulnerability.make_ascii_uppercase();
    sbom.statements.push(statement);
    Ok(())
}

/// Whether a statement is about a component, by reference, package or name.
pub(crate) fn targets_component(statement: &Statement, component: &Component) -> bool {
    let is_package = |named: Identifier| {
        let mut own = component.references.iter().filter_map(|one| Identifier::read(one));
        named.version.is_none_or(|version| version == component.version)
            && own.any(|own| own.package == named.package)
    };
    component.references.contains(&statement.target)
        || component.name.eq_ignore_ascii_case(&statement.target)
        || Identifier::read(&statement.target).is_some_and(is_package)
}

/// Whether a statement is about the model as a whole.
pub(crate) fn targets_product(
    Statement { target, .. }: &Statement,
    Sbom { roots, model, .. }: &Sbom,
) -> bool {
    let is_model = || {
        let name = match Identifier::read(target) {
            Some(named)
                if named.version.as_ref().is_none_or(|version| *version == model.firmware) =>
            {
                fold(named.name())
            }
            _ => fold(target),
        };
        name.strip_suffix(&fold(&model.name))
            .is_some_and(|vendor| fold(&model.vendor).starts_with(vendor))
    };
    target.is_empty() || roots.contains(target) || is_model()
}

/// The parts of a stored SBOM that cannot be matched.
pub fn warnings(sbom: &Sbom) -> Vec<String> {
    let unversioned = sbom.components.iter().filter(|one| one.version.is_empty()).count();
    let mut warnings = Vec::from_iter(
        (unversioned > 0).then(|| format!("components without a version: {unversioned}")),
    );
    let mut seen: BTreeSet<_> = sbom.components.iter().flat_map(|one| &one.references).collect();
    for statement in sbom.statements.iter().filter(|one| seen.insert(&one.target)) {
        if !targets_product(statement, sbom)
            && !sbom.components.iter().any(|one| targets_component(statement, one))
        {
            warnings.push(format!(
                "VEX about '{}' clears nothing: the SBOM has no such component",
                statement.target
            ));
        }
    }
    warnings
}

/// The first value among some JSON pointers; empty for SPDX's placeholders.
fn text(value: &Value, pointers: &[&str]) -> String {
    let mut texts = pointers.iter().filter_map(|pointer| match value.pointer(pointer)? {
        Value::Number(number) => Some(number.to_string()),
        other => Some(other.as_str()?.trim().to_owned()),
    });
    texts
        .find(|text| !text.is_empty() && !is_among(text, "NOASSERTION NONE UNKNOWN"))
        .unwrap_or_default()
}

fn prose(value: &Value, pointers: &[&str]) -> String {
    super::recalls::abridged(&text(value, pointers), PROSE_MAX)
}

fn items<'a>(value: &'a Value, member: &str) -> &'a [Value] {
    value[member].as_array().map_or(&[], Vec::as_slice)
}

/// The CVE ID among a vulnerability's names, or else its first name.
fn prefer_cve(names: impl Iterator<Item = String>) -> String {
    names
        .filter(|name| !name.is_empty())
        .min_by_key(|name| !name.to_ascii_uppercase().starts_with("CVE-"))
        .unwrap_or_default()
}
