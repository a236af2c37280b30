//! Applies a manufacturer's VEX statements: they clear a component's CVEs, or report CVEs that no advisory does.

use std::collections::BTreeMap;
use std::sync::Arc;

use wardmesh_domain::state::vulnerabilities::advisories::{AdvisedProduct, Notice};
use wardmesh_domain::state::vulnerabilities::publications::{
    ProductDetails, ProductStatus, Remediation, Score,
};
use wardmesh_domain::state::vulnerabilities::sboms::{Component, Sbom, Statement, StoredSbom};

use super::software::{self, Software};
use super::stated::Described;
use super::verdict::{Pairing, Verdict};
use super::{Advised, Catalogue, Standing};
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

/// The verdicts of an SBOM's open statements.
pub(super) fn evaluate(catalogue: &Catalogue, described: &Described) -> Vec<Verdict> {
    let (at, device) = (described.sbom, &described.model);
    let (sbom, mut verdicts) = (&catalogue.sboms[at].sbom, Vec::new());
    for (advisory, advised) in catalogue.vex() {
        for (product, (_, number)) in
            advised.statements.iter().enumerate().filter(|(_, (own, _))| *own == at)
        {
            let statement = &sbom.statements[*number];
            let position = sbom.components.iter().position(|one| targets_component(statement, one));
            let component = position.map(|position| &sbom.components[position]);
            let software =
                position.map_or(device, |position| &catalogue.components_of(at)[position]);
            let (standing, reason) =
                match (software.has_version(&statement.versions), statement.status) {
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
            let mut verdict = Pairing { advised, position: (advisory, product), software }
                .verdict(standing, reason);
            if let Some(component) = component {
                apply(sbom, (device, component), advised, &mut verdict);
            }
            verdicts.push(verdict);
        }
    }
    verdicts
}

/// The latest statement on a component and a CVE, if it clears them.
pub(super) fn clearing<'a>(
    sbom: &'a Sbom,
    (device, component): (&Software, &Component),
    cve: &str,
) -> Option<&'a Statement> {
    let versions = Vec::from_iter(Some(component.version.clone()).filter(|one| !one.is_empty()));
    let latest = sbom.statements.iter().filter(|one| one.vulnerability == cve).rfind(|one| {
        targets_component(one, component)
            && software::contains(&one.versions, &versions) == Membership::Inside
            || targets_product(one, sbom) && device.has_version(&one.versions) == Membership::Inside
    });
    latest.filter(|one| clears(one))
}

/// The status and reason that a clearing statement gives.
pub(super) fn cleared(statement: &Statement) -> (Standing, String) {
    let standing = if statement.status == ProductStatus::Fixed {
        Standing::Fixed
    } else {
        Standing::NotAffected
    };
    let reason = format!("VEX: {}, {}", statement.status, statement.justification);
    (standing, reason.trim_end_matches(", ").to_owned())
}

/// Removes from a component's verdict the CVEs that the latest applicable statement clears.
pub(super) fn apply(
    sbom: &Sbom,
    subject: (&Software, &Component),
    advised: &Advised,
    verdict: &mut Verdict,
) {
    let clearing = |vulnerability: &u32| clearing(sbom, subject, advised.cve(*vulnerability)?);
    if verdict.vulnerabilities.iter().any(|at| clearing(at).is_none()) {
        verdict.vulnerabilities.retain(|at| clearing(at).is_none());
    } else if let Some(statement) =
        verdict.vulnerabilities.first().and_then(clearing).filter(|_| verdict.standing.is_open())
    {
        (verdict.standing, verdict.reason) = cleared(statement);
    }
}
