//! Applies a manufacturer's VEX statements: they clear a component's CVEs, or report CVEs that no advisory does.

use std::collections::BTreeMap;
use std::sync::Arc;

use wardmesh_domain::state::advisories::{AdvisedProduct, Notice};
use wardmesh_domain::state::publications::{ProductDetails, ProductStatus, Remediation, Score};
use wardmesh_domain::state::sboms::{Component, Sbom, Statement, StoredSbom};

use super::assessment::has_firmware;
use super::verdict::{Pairing, Verdict};
use super::{Advised, Catalogue, Installed, Standing, components};
use crate::advisories::range::Membership;
use crate::sbom::{targets_component, targets_product};

const fn clears(statement: &Statement) -> bool {
    matches!(statement.status, ProductStatus::Fixed | ProductStatus::NotAffected)
}

/// Makes an advisory `VEX-CVE-…` for each vulnerability that a statement leaves open.
pub(super) fn advisories(sboms: &[Arc<StoredSbom>]) -> Vec<Advised> {
    let mut all = BTreeMap::new();
    for (at, Sbom { model, statements, .. }) in sboms.iter().map(|row| &row.sbom).enumerate() {
        for (number, statement) in statements.iter().enumerate().filter(|(_, one)| !clears(one)) {
            let cve = &statement.vulnerability;
            let Advised { notice, details, statements, since, .. } =
                all.entry(cve).or_insert_with(|| {
                    let (id, title) = (format!("VEX-{cve}"), format!("{cve}, reported in VEX"));
                    Advised::new(
                        Notice { id, title, cves: vec![cve.clone()], products: Vec::new() },
                        None,
                        (sboms[at].created_at, None),
                    )
                });
            since.0 = since.0.min(sboms[at].created_at);
            let mut product = ProductDetails {
                status: statement.status,
                vulnerabilities: vec![0],
                ..ProductDetails::default()
            };
            if let Some((base, vector)) = statement.cvss.clone() {
                product.scores.push(details.scores.len() as u32);
                details.scores.push(Score { vulnerability: 0, base, vector });
            }
            if !statement.remedy.is_empty() {
                product.remediations.push(details.remediations.len() as u32);
                details.remediations.push(Remediation {
                    category: "mitigation".to_owned(),
                    details: statement.remedy.clone(),
                    url: None,
                });
            }
            let (vendor, name, versions) =
                (model.vendor.clone(), model.name.clone(), model.firmware.clone());
            notice.products.push(AdvisedProduct { vendor, name, versions, understood: true });
            details.products.push(product);
            statements.push((at, number));
        }
    }
    all.into_values().collect()
}

/// The verdicts of the open statements of the SBOM at a position.
pub(super) fn evaluate(catalogue: &Catalogue, at: usize, device: &Installed) -> Vec<Verdict> {
    let (sbom, mut verdicts) = (&catalogue.sboms[at].sbom, Vec::new());
    for (advisory, advised) in catalogue.advisories.iter().enumerate() {
        for (product, (_, number)) in
            advised.statements.iter().enumerate().filter(|(_, (own, _))| *own == at)
        {
            let statement = &sbom.statements[*number];
            let component = sbom.components.iter().find(|one| targets_component(statement, one));
            let installed = &component.map_or_else(|| device.clone(), components::installed);
            let (standing, reason) =
                match (has_firmware(installed, &statement.versions), statement.status) {
                    (Membership::Outside, _) => continue,
                    _ if component.is_none() && !targets_product(statement, sbom) => {
                        (Standing::Unknown, format!("check this part: {}", statement.target))
                    }
                    (_, ProductStatus::UnderInvestigation) => {
                        (Standing::Unknown, "VEX: under_investigation".to_owned())
                    }
                    (_, ProductStatus::Unstated) => (
                        Standing::Likely,
                        "the SBOM lists the vulnerability without an analysis".to_owned(),
                    ),
                    (Membership::Undecided(why), _) => (Standing::Likely, why.to_owned()),
                    (Membership::Inside, _) => (Standing::Affected, "VEX: affected".to_owned()),
                };
            let mut verdict = Pairing { advised, position: (advisory, product), installed }
                .verdict(standing, reason);
            if let Some(component) = component {
                apply(sbom, (device, component), advised, &mut verdict);
            }
            verdicts.push(verdict);
        }
    }
    verdicts
}

/// Removes from a component's verdict the CVEs that the latest applicable statement clears.
pub(super) fn apply(
    sbom: &Sbom,
    (device, component): (&Installed, &Component),
    advised: &Advised,
    verdict: &mut Verdict,
) {
    let installed = components::installed(component);
    let clearing = |vulnerability: &u32| {
        let cve = advised.cve(*vulnerability)?;
        let latest = sbom.statements.iter().filter(|one| one.vulnerability == *cve).rfind(|one| {
            let has =
                |subject: &Installed| has_firmware(subject, &one.versions) == Membership::Inside;
            targets_component(one, component) && has(&installed)
                || targets_product(one, sbom) && has(device)
        });
        latest.filter(|one| clears(one))
    };
    if verdict.vulnerabilities.iter().any(|at| clearing(at).is_none()) {
        verdict.vulnerabilities.retain(|at| clearing(at).is_none());
    } else if let Some(statement) =
        verdict.vulnerabilities.first().and_then(clearing).filter(|_| verdict.standing.is_open())
    {
        verdict.standing = if statement.status == ProductStatus::Fixed {
            Standing::Fixed
        } else {
            Standing::NotAffected
        };
        verdict.reason = format!("VEX: {}, {}", statement.status, statement.justification)
            .trim_end_matches(", ")
            .to_owned();
    }
}
