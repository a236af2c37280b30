//! VEX documents that are not part of an SBOM format: OpenVEX and CSAF.

use serde_json::Value;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::vulnerabilities::publications::{ProductStatus, Publication};
use wardmesh_domain::state::vulnerabilities::sboms::{Sbom, Statement};

use super::{PROSE_MAX, add_statement, items, prefer_cve, prose, text};
use crate::advisories::identifier::Identifier;
use crate::advisories::range::{Membership, Range};
use crate::{advisories, recalls};

pub(super) fn read_openvex(document: &Value, sbom: &mut Sbom) -> Result<(), String> {
    sbom.format = "OpenVEX".to_owned();
    let time = |value: &Value| value["timestamp"].as_str()?.parse::<Timestamp>().ok();
    let mut statements: Vec<_> = items(document, "statements").iter().collect();
    statements.sort_by_key(|one| time(one).or_else(|| time(document)));
    for one in statements {
        let (word, vulnerability) = (text(one, &["/status"]), &one["vulnerability"]);
        let status = ProductStatus::ALL.iter().find(|status| status.as_str() == word);
        let names = [vulnerability].into_iter().chain(items(vulnerability, "aliases"));
        let template = Statement {
            vulnerability: prefer_cve(names.map(|name| text(name, &["/name", ""]))),
            status: *status.ok_or_else(|| format!("'{word:.40}' is not an OpenVEX status"))?,
            justification: prose(one, &["/justification", "/impact_statement"]),
            remedy: prose(one, &["/action_statement"]),
            ..Statement::default()
        };
        let targets = items(one, "products").iter().flat_map(|product| {
            match items(product, "subcomponents") {
                // A statement about another release must not clear this one's components.
                components if components.is_empty() || is_other_release(product, sbom) => {
                    std::slice::from_ref(product)
                }
                components => components,
            }
        });
        for target in targets.map(reference).collect::<Vec<_>>() {
            // A later statement supersedes an earlier one.
            sbom.statements.retain(|old| {
                old.target != target
                    || !old.vulnerability.eq_ignore_ascii_case(&template.vulnerability)
            });
            add_statement(sbom, Statement { target, ..template.clone() })?;
        }
    }
    Ok(())
}

fn reference(product: &Value) -> String {
    text(product, &["/identifiers/purl", "/identifiers/cpe23", "/@id", ""])
}

fn is_other_release(product: &Value, sbom: &Sbom) -> bool {
    let version = Identifier::read(&reference(product)).and_then(|named| named.version);
    version.is_some_and(|version| {
        Range::read(&sbom.model.firmware).contains(&version) == Membership::Outside
    })
}

pub(super) fn read_csaf(bytes: &[u8], sbom: &mut Sbom) -> Result<(), String> {
    sbom.format = "CSAF".to_owned();
    let csaf = advisories::read(bytes).map_err(|cause| cause.to_string())?;
    // A statement clears devices, so it counts only with all of its restrictions.
    if let Some(omission) = csaf.omissions.first() {
        return Err(format!(
            "a VEX document is imported only whole, and this one would lack {omission}"
        ));
    }
    let Publication { notice, details } = csaf.publication;
    let unaffected = details.unaffected.iter().map(|(product, more)| (product, more));
    for (product, more) in unaffected.chain(notice.products.iter().zip(&details.products)) {
        let mut target = more
            .identifiers
            .iter()
            .find(|one| one.starts_with("pkg:"))
            .unwrap_or(&product.name)
            .clone();
        if let Some(host) = &more.host {
            let is_model = super::targets_product(
                &Statement { target: host.name.clone(), ..Statement::default() },
                sbom,
            );
            let is_release = host.versions.is_empty()
                || Range::read(&host.versions).contains(&sbom.model.firmware) == Membership::Inside;
            if !(is_model && is_release) {
                target = format!("{} in {} {}", product.name, host.name, host.versions);
            }
        }
        let remedy =
            more.remediations.first().map_or("", |at| &details.remediations[*at as usize].details);
        for at in &more.vulnerabilities {
            let scores = details.scores.iter().filter(|score| score.vulnerability == *at);
            let statement = Statement {
                vulnerability: prefer_cve(
                    [details.vulnerabilities[*at as usize].clone(), notice.id.clone()].into_iter(),
                ),
                target: target.clone(),
                versions: product.versions.clone(),
                status: more.status,
                remedy: recalls::abridged(remedy, PROSE_MAX),
                cvss: scores.map(|score| (score.base, score.vector.clone())).max(),
                ..Statement::default()
            };
            add_statement(sbom, statement)?;
        }
    }
    Ok(())
}
